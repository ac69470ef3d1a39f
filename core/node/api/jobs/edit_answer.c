/* Answers a change with the job as this change left it. The state may be newer, because a whole batch is applied at
 * once, or older, on a node that learned the result from the leader and cannot catch up. */
#include "node/api/jobs/edit.h"

#include <string.h>

#include "lib/base/json_members.h"
#include "node/api/hosts/copies.h"
#include "node/api/jobs/jobs.h"
#include "node/api/request/answer.h"
#include "node/index/problem_list.h"
#include "model/dependencies.h"
#include "node/job/masks.h"
#include "model/references.h"
#include "node/views/outdated_runs.h"
#include "state/jobs/selection.h"
#include "state/rows/members.h"
#include "node/views/retry/warnings.h"

/* --- the job --- */

static void use_written(const struct edit *edit, int64_t updated_ms, struct job_row *ret)
{
    ret->version = edit->change.result.version;
    ret->enabled = edit->written.enabled;
    ret->updated_ms = updated_ms;
    ret->document = buffer_bytes(&edit->written.document);
    ret->updated_by = (struct bytes){edit->change.caller->name, strlen(edit->change.caller->name)};
    ret->disabled_reason = edit->written.enabled                ? DISABLED_NONE
                           : document_is_watched(ret->document) ? DISABLED_RETIRED
                                                                : DISABLED_USER;
}

/* Reads the current job if it has the version that was written; otherwise uses the written document. */
static enum status read_written(const struct edit *edit, struct state_view *view, struct job_row *ret,
                                struct error *err)
{
    enum status status = state_get_job(view, &edit->job, ret, err);
    if (status == STATUS_OK && ret->version == edit->change.result.version)
        return STATUS_OK;
    if (status == STATUS_NOT_FOUND)
        *ret = (struct job_row){.created_ms = edit->written.created_ms};
    else if (status != STATUS_OK)
        return status;
    use_written(edit, edit->change.now_ms, ret); /* an estimate: only the state has the leader's time */
    return STATUS_OK;
}

/* NOT_FOUND also if the job has left the caller's scope since the first answer. */
static enum status read_replayed(const struct edit *edit, struct state_view *view, struct job_row *ret,
                                 struct error *err)
{
    const struct scope *scope = &edit->change.caller->scope;
    TRY(state_get_job(view, &edit->job, ret, err));
    return scope_is_all(scope) || scope_has_job(view, ret->serial, scope) ? STATUS_OK : STATUS_NOT_FOUND;
}

/* `view` NULL: the job has a plain_serial. */
static enum status read_job(const struct edit *edit, struct state_view *view, struct job_row *ret, struct error *err)
{
    if (view != NULL)
        return edit->change.is_replay ? read_replayed(edit, view, ret, err) : read_written(edit, view, ret, err);
    *ret = (struct job_row){.serial = edit->change.result.plain_serial, .created_ms = edit->change.result.created_ms};
    use_written(edit, ret->created_ms, ret);
    return STATUS_OK;
}

/* The reader has no pauses: they hide no problem that a disabled job has. */
static enum status warn_of_problems(const struct edit *edit, struct state_view *view, uint64_t serial,
                                    struct warnings *warnings, struct error *err)
{
    const struct health_reader reader = {.now_ms = edit->change.now_ms, .scope = &edit->change.caller->scope};
    struct problem_list list = {.count = 0};
    const enum status status = problem_list_add_job(&list, &reader, view, serial, true, err);
    if (status == STATUS_OK && list.count == 1)
        warnings_add(warnings, "problem_stays_open", "", "its problem stays open; solve or dismiss it");
    else if (status == STATUS_OK && list.count > 1)
        warnings_add(warnings, "problem_stays_open", "", "its %u problems stay open; solve or dismiss them",
                     list.count);
    problem_list_deinit(&list);
    return status;
}

static enum status warn_of_switch(const struct edit *edit, struct state_view *view, uint64_t serial, struct buffer *job,
                                  struct error *err)
{
    struct warnings warnings;
    struct job_marks marks;
    enum status status = state_get_marks(view, serial, &marks, err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    warnings_init(&warnings);
    if (edit->kind == EDIT_DISABLE && (marks.flags & MARKS_HAS_DEPENDENTS) != 0)
        warnings_add(&warnings, "dependents_stop", "", "other jobs depend on this one, and stop with it");
    if (edit->kind == EDIT_DISABLE)
        status = warn_of_problems(edit, view, serial, &warnings, err);
    copies_warn_of_absent(edit->change.api, &edit->change.caller->scope, &edit->job, &warnings);
    if (!warnings_empty(&warnings))
        warnings_append(&warnings, job);
    warnings_deinit(&warnings);
    return status;
}

static enum status write_job(struct edit *edit, struct state_view *view, struct error *err)
{
    struct change *change = &edit->change;
    struct job_row row;
    enum status status = read_job(edit, view, &row, err);
    if (status == STATUS_NOT_FOUND) { /* deleted in the meantime */
        answer_write_id(JOB_ID_PREFIX, &edit->job, change->out);
        return STATUS_OK;
    }
    if (status == STATUS_OK)
        status = job_write(change->api, change->caller, view, &edit->job, &row, change->out, err);
    if (status)
        return status;
    change_set_etag(change, row.version);
    if (edit->kind == EDIT_DISABLE || edit->kind == EDIT_ENABLE)
        return warn_of_switch(edit, view, row.serial, change->out, err);
    if (view != NULL)
        TRY(or_absent(warn_of_uncounted_steps(&edit->warnings, view, row.serial, err)));
    if (view != NULL && row.version > 1 && edit->written.document.size > 0)
        TRY(outdated_runs_warn(view, row.serial, buffer_bytes(&edit->written.document), &edit->warnings, err));
    if (!warnings_empty(&edit->warnings))
        warnings_append(&edit->warnings, change->out);
    return STATUS_OK;
}

enum status edit_answer_job(struct change *change, struct state_view *unused, struct error *err)
{
    struct edit *edit = edit_of(change);
    char id[ID_TEXT_SIZE];
    struct state_view view;
    (void)unused;
    if (change->is_replay)
        edit->job = change->result.id;
    if (change->http_status == 201) {
        id_format(JOB_ID_PREFIX, &edit->job, id);
        change_set_location(change, "jobs", id);
    }
    if (change->result.plain_serial != 0)
        return write_job(edit, NULL, err);
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    if (id_is_zero(&edit->job)) /* the first request has changed nothing */
        status = job_lookup(&view, edit->reference, &edit->job, err);
    if (status == STATUS_OK)
        status = write_job(edit, &view, err);
    state_view_end(&view);
    return status;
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
static bool add_disabled_reason(cJSON *json, const struct edit *edit, const struct job_current *before)
{
    bool is_shown = before != NULL && !before->row.enabled && !edit->written.enabled &&
                    before->row.disabled_reason != DISABLED_NONE;
    return !is_shown ||
           cJSON_AddStringToObject(json, "disabled_reason", disabled_reason_name(before->row.disabled_reason)) != NULL;
}

static bool add_secret_url(cJSON *json, const struct edit *edit)
{
    char url[PING_URL_TEXT_SIZE];
    job_secret_url(edit->change.api, edit->has_hook, edit->ping_key, url);
    return edit->ping_key[0] == '\0' ||
           cJSON_AddStringToObject(json, edit->has_hook ? "hook_url" : "ping_url", url) != NULL;
}

/* By name, as GET shows them. */
static bool add_depends(cJSON *json, const struct edit *edit)
{
    struct state_view view;
    struct error ignored;
    if (edit->depends.size == 0)
        return true;
    if (state_view_begin(edit_state(edit), &view, &ignored) != STATUS_OK)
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
    if (state_view_begin(edit_state(edit), &view, &ignored) != STATUS_OK)
        return false;
    references_show_names(&view, body, 0);
    state_view_end(&view);
    return true;
}

static bool write_masked(const struct edit *edit, const struct job_current *before, cJSON *json, bool differs,
                         struct buffer *body)
{
    const struct plugin_registry *registry = edit->change.api->config.registry;
    const bool done =
        masks_apply(registry, json, PLUGIN_READER_KNOWN) &&
        (!differs || tell_hidden_change(registry, json, before->document)) &&
        (edit->kind == EDIT_REPLAY ||
         (cJSON_AddBoolToObject(json, "enabled", edit->written.enabled) != NULL &&
          add_disabled_reason(json, edit, before) && add_depends(json, edit) && add_secret_url(json, edit)));
    if (done)
        json_print(body, json);
    return done && show_names(edit, body);
}

bool edit_depends_differ(const struct edit *edit, const struct job_current *present)
{
    return !texts_equal(buffer_bytes(&edit->depends), buffer_bytes(&present->depends));
}

static enum status preview_open_runs(struct edit *edit, uint64_t serial, struct error *err)
{
    struct state_view view;
    TRY(state_view_begin(edit_state(edit), &view, err));
    const enum status status =
        outdated_runs_warn(&view, serial, buffer_bytes(&edit->written.document), &edit->warnings, err);
    state_view_end(&view);
    return status;
}

/* Writes the document with secrets masked. If nothing would change, adds the job's ETag, because the client sees only
 * masks and cannot compare. That answer has no warnings: chronosctl 0.1.0 compares its members with those of the
 * job. */
enum status edit_preview(struct edit *edit, const struct job_current *before, struct error *err)
{
    const struct buffer *document = &edit->written.document;
    const bool is_brief = edit->is_brief && edit->ping_key[0] == '\0';
    struct buffer *body = edit->change.out;
    cJSON *json = NULL;
    if (document->failed)
        return error_no_memory(err);
    if (!is_brief && json_parse(document->data, document->size, &json, err) != STATUS_OK)
        return error_no_memory(err);
    const bool differs = /* for a blind caller, `before` lacks its secrets */
        before != NULL && !(is_brief ? edit->differences.are_equal : json_equal(json, before->document));
    const bool is_same = before != NULL && !differs && !edit_depends_differ(edit, before) &&
                         before->row.enabled == edit->written.enabled;
    bool is_written = true;
    if (is_brief)
        buffer_append_string(body, "{}");
    else
        is_written = write_masked(edit, before, json, differs, body);
    cJSON_Delete(json);
    if (!is_written)
        return error_no_memory(err);
    if (differs && edit->kind != EDIT_REPLAY)
        TRY(preview_open_runs(edit, before->row.serial, err));
    if (is_same)
        change_set_etag(&edit->change, before->row.version);
    if ((!is_same || edit->change.part != NULL) && !warnings_empty(&edit->warnings))
        warnings_append(&edit->warnings, body);
    return STATUS_OK;
}
