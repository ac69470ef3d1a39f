/* Answers a change with the job as this change left it. The state may be newer, because a whole batch is applied at
 * once, or older, on a node that learned the result from the leader and cannot catch up. */
#include "node/api/jobs/edit.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/json_members.h"
#include "node/api/hosts/copies.h"
#include "node/api/jobs/jobs.h"
#include "node/api/request/answer.h"
#include "node/api/request/job_scope.h"
#include "node/job/dependencies.h"
#include "node/job/masks.h"
#include "node/job/references.h"
#include "node/views/run_json.h"

static_assert(EDIT_HEADERS_SIZE >= ETAG_HEADER_SIZE + sizeof "Location: /api/v1/jobs/\r\n" + ID_TEXT_SIZE +
                                       sizeof "Idempotency-Replayed: true\r\n",
              "the headers of an answer fit");

/* --- the job --- */

static void use_written(const struct edit *edit, int64_t updated_ms, struct job_row *ret)
{
    ret->version = edit->written.version;
    ret->enabled = edit->written.enabled;
    ret->updated_ms = updated_ms;
    ret->document = buffer_bytes(&edit->written.document);
    ret->updated_by = (struct bytes){edit->written.by, strlen(edit->written.by)};
    ret->disabled_reason = edit->written.enabled ? DISABLED_NONE : DISABLED_USER;
}

/* Reads the current job if it has the version that was written; otherwise uses the written document. */
static enum status read_written(const struct edit *edit, struct state_view *view, struct job_row *ret,
                                struct error *err)
{
    enum status status = state_get_job(view, &edit->job, ret, err);
    if (status == STATUS_OK && ret->version == edit->written.version)
        return STATUS_OK;
    if (status == STATUS_NOT_FOUND)
        *ret = (struct job_row){.created_ms = edit->written.created_ms};
    else if (status != STATUS_OK)
        return status;
    use_written(edit, edit->now_ms, ret); /* an estimate: only the state has the leader's time */
    return STATUS_OK;
}

/* NOT_FOUND also if the job has left the caller's scope since the first answer. */
static enum status read_replayed(const struct edit *edit, struct state_view *view, struct job_row *ret,
                                 struct error *err)
{
    enum status status = state_get_job(view, &edit->job, ret, err);
    if (status != STATUS_OK || scope_is_all(&edit->caller->scope))
        return status;
    if (!scope_has_job(view, ret->serial, &edit->caller->scope))
        return STATUS_NOT_FOUND;
    return state_get_job(view, &edit->job, ret, err); /* the lookup has ended the loan of its document */
}

/* `view` NULL: the job has a plain_serial. */
static enum status read_job(const struct edit *edit, struct state_view *view, struct job_row *ret, struct error *err)
{
    if (view != NULL)
        return edit->is_replay ? read_replayed(edit, view, ret, err) : read_written(edit, view, ret, err);
    *ret = (struct job_row){.serial = edit->written.plain_serial, .created_ms = edit->written.created_ms};
    use_written(edit, edit->written.created_ms, ret);
    return STATUS_OK;
}

static bool has_document(enum edit_kind kind)
{
    return kind <= EDIT_ROLLBACK;
}

static enum status warn_of_switch(const struct edit *edit, struct state_view *view, uint64_t serial, struct buffer *job,
                                  struct error *err)
{
    struct job_warnings warnings;
    struct job_marks marks;
    enum status status = state_get_marks(view, serial, &marks, err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    job_warnings_init(&warnings);
    if (edit->kind == EDIT_DISABLE && (marks.flags & MARKS_HAS_DEPENDENTS) != 0)
        job_warnings_add(&warnings, "", "other jobs depend on this one, and stop with it");
    copies_warn_of_absent(edit->api, &edit->caller->scope, &edit->job, &warnings);
    if (!job_warnings_empty(&warnings))
        job_warnings_append(&warnings, job);
    job_warnings_deinit(&warnings);
    return STATUS_OK;
}

static enum status write_job(const struct edit *edit, struct state_view *view, struct buffer *body,
                             char headers[EDIT_HEADERS_SIZE], struct error *err)
{
    struct job_row row;
    char id[ID_TEXT_SIZE], etag[ETAG_HEADER_SIZE] = "";
    enum status status = read_job(edit, view, &row, err);
    if (status == STATUS_OK) {
        status = job_write(edit->api, edit->caller, view, &edit->job, &row, body, err);
        etag_header(row.version, etag);
        if (status == STATUS_OK && has_document(edit->kind) && !job_warnings_empty(&edit->warnings))
            job_warnings_append(&edit->warnings, body);
        if (status == STATUS_OK && (edit->kind == EDIT_DISABLE || edit->kind == EDIT_ENABLE) && view != NULL)
            status = warn_of_switch(edit, view, row.serial, body, err);
    } else if (status == STATUS_NOT_FOUND) { /* deleted in the meantime */
        answer_write_id(JOB_ID_PREFIX, &edit->job, body);
        status = STATUS_OK;
    }
    bool is_new = edit->http_status == 201;
    id_format(JOB_ID_PREFIX, &edit->job, id);
    char *at = stpcpy(headers, etag); /* EDIT_HEADERS_SIZE is enough for all of them */
    if (is_new)
        at = stpcpy(stpcpy(stpcpy(at, "Location: /api/v1/jobs/"), id), "\r\n");
    if (edit->is_replay)
        (void)stpcpy(at, idempotency_replayed);
    return status;
}

/* --- the run --- */

/* Adds the runs on all nodes after the fields of the first one. */
static void append_executions(const struct edit *edit, struct buffer *body)
{
    char id[ID_TEXT_SIZE];
    if (edit->execution_count == 0 || body->failed != STATUS_OK)
        return;
    body->size--; /* removes the closing brace */
    for (uint32_t i = 0; i < edit->execution_count; i++) {
        id_format(EXECUTION_ID_PREFIX, &edit->executions[i], id);
        buffer_appendf(body, "%s\"%s\"", i == 0 ? ",\"executions\":[" : ",", id);
    }
    buffer_append(body, "]}", 2);
}

static enum status write_run(const struct edit *edit, struct state_view *view, struct buffer *body,
                             char headers[EDIT_HEADERS_SIZE], struct error *err)
{
    char id[ID_TEXT_SIZE];
    bool is_new = edit_starts_run(edit->kind);
    enum status status = execution_write(view, &edit->execution, body, err);
    if (status == STATUS_OK)
        append_executions(edit, body);
    if (status == STATUS_OK && edit->kind == EDIT_REPLAY && !job_warnings_empty(&edit->warnings))
        job_warnings_append(&edit->warnings, body);
    if (status == STATUS_NOT_FOUND && edit->is_replay) { /* retention has deleted the run */
        answer_write_id(EXECUTION_ID_PREFIX, &edit->execution, body);
        status = STATUS_OK;
    }
    id_format(EXECUTION_ID_PREFIX, &edit->execution, id);
    (void)snprintf(headers, EDIT_HEADERS_SIZE, "%s%s%s%s", is_new ? "Location: /api/v1/executions/" : "",
                   is_new ? id : "", is_new ? "\r\n" : "", edit->is_replay ? idempotency_replayed : "");
    return status;
}

enum status edit_write_answer(const struct edit *edit, struct buffer *body, char headers[EDIT_HEADERS_SIZE],
                              struct error *err)
{
    struct state_view view;
    enum status status = STATUS_OK;
    if (edit->written.plain_serial != 0) {
        status = write_job(edit, NULL, body, headers, err);
    } else if ((status = state_view_begin(cluster_state(edit->api->config.cluster), &view, err)) == STATUS_OK) {
        status = edit_starts_run(edit->kind) || edit->kind == EDIT_CANCEL ? write_run(edit, &view, body, headers, err)
                                                                          : write_job(edit, &view, body, headers, err);
        state_view_end(&view);
    }
    if (status == STATUS_OK && body->failed != STATUS_OK)
        status = error_set(err, body->failed, "it does not fit into memory");
    if (status == STATUS_OK)
        return STATUS_OK;
    err->code = STATUS_INTERNAL; /* a 503 or 404 would wrongly say that the change was not made */
    return error_wrap(err, edit->kind == EDIT_CANCEL ? "the run was cancelled, but cannot be shown"
                                                     : "the change was made, but cannot be shown");
}

/* --- a dry run --- */

/* Two masked documents may look equal although a secret changes. This member shows the client that there is a
 * change. */
static bool tell_hidden_change(const struct plugin_registry *registry, cJSON *masked, const cJSON *before)
{
    cJSON *shown = cJSON_Duplicate(before, true);
    bool done = shown != NULL && masks_apply(registry, shown, PLUGIN_READER_KNOWN) &&
                (!json_equal(masked, shown) || cJSON_AddTrueToObject(masked, "secrets_differ") != NULL);
    cJSON_Delete(shown);
    return done;
}

/* Of a job that stays disabled, GET shows the reason, and chronosctl 0.1.0 compares the two answers. */
static bool add_disabled_reason(cJSON *json, const struct edit *edit, const struct edit_next *next)
{
    bool is_shown = next->before.document != NULL && !next->before.enabled && !edit->written.enabled &&
                    next->before.disabled_reason != DISABLED_NONE;
    return !is_shown ||
           cJSON_AddStringToObject(json, "disabled_reason", disabled_reason_name(next->before.disabled_reason)) != NULL;
}

static bool add_ping_url(cJSON *json, const struct edit *edit)
{
    char url[PING_URL_TEXT_SIZE];
    job_ping_url(edit->api, edit->ping_key, url);
    return edit->ping_key[0] == '\0' || cJSON_AddStringToObject(json, "ping_url", url) != NULL;
}

/* By name, as GET shows them. */
static bool add_depends(cJSON *json, const struct edit *edit)
{
    struct state_view view;
    struct error ignored;
    if (edit->depends.size == 0)
        return true;
    if (state_view_begin(cluster_state(edit->api->config.cluster), &view, &ignored) != STATUS_OK)
        return false;
    cJSON *list = depends_list(&view, buffer_bytes(&edit->depends));
    state_view_end(&view);
    return list != NULL && cJSON_AddItemToObject(json, "depends_on", list);
}

static bool show_names(const struct edit *edit, struct buffer *body)
{
    struct state_view view;
    struct error ignored;
    if (edit->depends.size == 0 && edit->kind != EDIT_REPLAY)
        return true;
    if (state_view_begin(cluster_state(edit->api->config.cluster), &view, &ignored) != STATUS_OK)
        return false;
    references_show_names(&view, body, 0);
    state_view_end(&view);
    return true;
}

static bool write_masked(const struct edit *edit, const struct edit_next *next, cJSON *json, bool differs,
                         struct buffer *body)
{
    const struct plugin_registry *registry = edit->api->config.registry;
    const bool done = masks_apply(registry, json, PLUGIN_READER_KNOWN) &&
                      (!differs || tell_hidden_change(registry, json, next->before.document)) &&
                      (edit->kind == EDIT_REPLAY ||
                       (cJSON_AddBoolToObject(json, "enabled", edit->written.enabled) != NULL &&
                        add_disabled_reason(json, edit, next) && add_depends(json, edit) && add_ping_url(json, edit)));
    if (done)
        json_print(body, json);
    return done && show_names(edit, body);
}

/* Writes the document with secrets masked. If nothing would change, adds the job's ETag, because the client sees only
 * masks and cannot compare. That answer has no warnings: chronosctl 0.1.0 compares its members with those of the
 * job. */
bool edit_write_preview(const struct edit *edit, const struct edit_next *next, struct buffer *body,
                        char headers[EDIT_HEADERS_SIZE])
{
    const struct buffer *document = &edit->written.document;
    const cJSON *before = next->before.document;
    struct error err;
    cJSON *json = NULL;
    headers[0] = '\0';
    const bool is_brief = edit->is_brief && edit->ping_key[0] == '\0';
    bool done = document->failed == STATUS_OK &&
                ((is_brief && before == NULL) || json_parse(document->data, document->size, &json, &err) == STATUS_OK);
    bool differs = done && before != NULL && !json_equal(json, before);
    if (done && before != NULL && !differs && !next->before.depends_differ &&
        next->before.enabled == edit->written.enabled)
        etag_header(next->before.version, headers);
    if (is_brief)
        buffer_append_string(body, "{}");
    else
        done = done && write_masked(edit, next, json, differs, body);
    if (done && headers[0] == '\0' && !job_warnings_empty(&edit->warnings))
        job_warnings_append(&edit->warnings, body);
    cJSON_Delete(json);
    return done;
}
