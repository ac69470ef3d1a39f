/* Reads requests that change a job or run. */
#include "node/api/jobs/edit.h"

#include <stdlib.h>
#include <string.h>

#include "exec/trace/context.h"
#include "lib/base/scalar.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/query.h"
#include "node/api/runs/runs.h"
#include "node/job/dependencies.h"
#include "node/job/version.h"

struct edit *edit_new(struct api *api, enum edit_kind kind)
{
    struct edit *edit = calloc(1, sizeof *edit);
    if (edit == NULL)
        return NULL;
    edit->kind = kind;
    edit->api = api;
    buffer_init(&edit->text, (size_t)api->config.config->server.max_body_bytes);
    buffer_init(&edit->overrides, JOB_DOCUMENT_MAX);
    given_init(&edit->given);
    buffer_init(&edit->written.document, JOB_DOCUMENT_MAX);
    buffer_init(&edit->depends, DEPENDS_BYTES_MAX);
    return edit;
}

void edit_free(struct edit *edit)
{
    team_census_unreserve(edit->api->indexes.team_census, &edit->reservation);
    cJSON_Delete(edit->body);
    edit->api->edits_bytes -= edit->text.size;
    buffer_deinit(&edit->text);
    buffer_deinit(&edit->overrides);
    given_deinit(&edit->given);
    buffer_deinit(&edit->written.document);
    buffer_deinit(&edit->depends);
    long_depends_forget(&edit->long_depends);
    job_warnings_deinit(&edit->warnings);
    free(edit);
}

static enum status read_copy(const struct http_request *request, struct edit *edit, struct error *err)
{
    char text[ID_TEXT_SIZE];
    const enum status status = query_text(request, "copy", text, sizeof text, err);
    if (status != STATUS_OK || text[0] == '\0')
        return status;
    if (edit->api->caller.role != ROLE_ADMINISTRATOR)
        return error_set(err, STATUS_FORBIDDEN, "only an administrator may take over a copy");
    if (!id_parse(JOB_ID_PREFIX, text, strlen(text), &edit->copy))
        return error_set(err, STATUS_MALFORMED, "query parameter copy is a job_id from GET /api/v1/host-jobs");
    return STATUS_OK;
}

static enum status read_queries(const struct http_request *request, struct edit *edit, struct error *err)
{
    static const char *const with_preview[] = {"dry_run", NULL},
                             *const with_delete[] = {"cancel", "keep_cron_line", NULL}, *const others[] = {NULL};
    static const char *const with_job[] = {"dry_run", "allow_past", "copy", NULL};
    bool has_preview = edit->kind <= EDIT_ROLLBACK || edit->kind == EDIT_REPLAY;
    const char *const *known = has_preview ? with_preview : edit->kind == EDIT_DELETE ? with_delete : others;
    enum status status = query_check(request, edit->kind <= EDIT_PUT ? with_job : known, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "dry_run", &edit->dry_run, &status, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "allow_past", &edit->allows_past, &status, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "cancel", &edit->cancel, &status, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "keep_cron_line", &edit->keeps_cron_line, &status, err);
    return status == STATUS_OK ? read_copy(request, edit, err) : status;
}

static enum status read_if_match(const struct http_request *request, struct edit *edit, struct error *err)
{
    struct bytes value = http_header_get(request, "If-Match");
    bool ignored;
    if (value.data == NULL)
        return STATUS_OK;
    if (value.size >= sizeof edit->if_match)
        return error_set(err, STATUS_MALFORMED, "If-Match is longer than %zu bytes", sizeof edit->if_match - 1);
    memcpy(edit->if_match, value.data, value.size);
    edit->if_match[value.size] = '\0';
    return etag_matches(value, false, 0, &ignored, err); /* checks only the form; the version does not matter here */
}

/* A PUT with If-None-Match: * creates the job that its path names. */
static enum status read_if_none_match(const struct http_request *request, struct edit *edit, struct error *err)
{
    struct bytes value = http_header_get(request, "If-None-Match");
    if (value.data == NULL || edit->kind != EDIT_PUT)
        return STATUS_OK;
    if (value.size != 1 || *(const char *)value.data != '*')
        return error_set(err, STATUS_MALFORMED,
                         "a PUT takes If-None-Match: * alone, which creates the job; If-Match names a version");
    if (edit->if_match[0] != '\0')
        return error_set(err, STATUS_MALFORMED, "If-Match and If-None-Match exclude each other");
    edit->kind = EDIT_CREATE;
    return STATUS_OK;
}

static enum status read_body(const struct http_request *request, struct edit *edit, struct error *err)
{
    bool has_document = edit->kind == EDIT_CREATE || edit->kind == EDIT_PUT || edit->kind == EDIT_PATCH;
    if (request->body.size == 0)
        return has_document ? error_set(err, STATUS_MALFORMED, "send the job as a JSON object") : STATUS_OK;
    if (edit->api->edits_bytes > 0 && edit->api->edits_bytes + request->body.size > EDIT_BYTES_MAX)
        return error_set(err, STATUS_OVERLOADED, "changes of %d MiB are being processed already; try again in a second",
                         EDIT_BYTES_MAX >> 20);
    enum status status = json_parse_request(request->body.data, request->body.size, &edit->body, err);
    if (status != STATUS_OK)
        return status;
    if (!cJSON_IsObject(edit->body))
        return error_set(err, STATUS_MALFORMED, "the body must be a JSON object");
    if (!has_document && !edit_starts_run(edit->kind) && edit->body->child != NULL)
        return body_refuse_field(edit->body->child->string, err);
    buffer_append(&edit->text, request->body.data, request->body.size);
    edit->api->edits_bytes += edit->text.size;
    return edit->text.failed == STATUS_OK ? STATUS_OK : error_set(err, edit->text.failed, "out of memory");
}

static enum status read_target(const struct route_match *match, struct edit *edit, struct error *err)
{
    if (edit->kind == EDIT_CREATE)
        return STATUS_OK;
    if (edit->kind == EDIT_REPLAY) /* the run names its job */
        return execution_parse(match, &edit->old_run, err);
    if (edit->kind == EDIT_ROLLBACK && job_version_parse(match->params[1], &edit->old_version, err) != STATUS_OK)
        return err->code;
    struct bytes text = edit->kind == EDIT_CANCEL ? execution_job(match) : match->params[0];
    if (edit->kind == EDIT_CANCEL && text.size == 0)
        return STATUS_OK;
    if (text.size == 0 || text.size >= sizeof edit->job_text)
        return error_set(err, STATUS_NOT_FOUND, "there is no job of this name: a name has 1 to %d bytes", JOB_NAME_MAX);
    memcpy(edit->job_text, text.data, text.size);
    edit->job_text[text.size] = '\0';
    return STATUS_OK;
}

/* Reads "config", "force" and "dependents" from the body. A replay has its config and values already. The values of
 * a trigger are read with the job. */
static enum status read_trigger(struct edit *edit, struct error *err)
{
    static const char *const known[] = {"params", "outputs", "config", "force", "dependents", NULL};
    const bool is_replay = edit->kind == EDIT_REPLAY;
    cJSON *member;
    cJSON_ArrayForEach(member, edit->body) {
        const bool is_force = strcmp(member->string, "force") == 0;
        const bool is_choice = is_force || strcmp(member->string, "dependents") == 0;
        const bool is_config = !is_replay && strcmp(member->string, "config") == 0;
        if (!is_replay && (strcmp(member->string, "params") == 0 || strcmp(member->string, "outputs") == 0))
            continue;
        if (is_choice)
            scalar_make_bool(member);
        char pointer[ERROR_FIELD_SIZE] = "";
        pointer_append(pointer, sizeof pointer, member->string);
        if (is_force && cJSON_IsBool(member)) {
            edit->force = cJSON_IsTrue(member);
        } else if (is_choice && cJSON_IsBool(member)) {
            edit->no_dependents = !cJSON_IsTrue(member);
        } else if (is_config && cJSON_IsObject(member)) {
            if (member->child != NULL)
                json_print(&edit->overrides, member);
        } else if (is_replay && strcmp(member->string, "hosts") == 0) {
            if (!cJSON_IsString(member) || strcmp(member->valuestring, "failed") != 0)
                return error_set_field(err, STATUS_INVALID, pointer, "must be \"failed\"");
            edit->only_failed_hosts = true;
        } else if (is_choice) {
            return error_set_field(err, STATUS_INVALID, pointer, "must be true or false");
        } else if (is_config) {
            return error_set_field(err, STATUS_INVALID, pointer, "must be an object, laid over the job's config");
        } else {
            const char *near = nearest_word(member->string, is_replay ? known + 3 : known);
            if (near != NULL)
                return error_set_field(err, STATUS_INVALID, pointer, "unknown field; did you mean \"%s\"", near);
            return error_set_field(
                err, STATUS_INVALID, pointer, "unknown field; a %s \"force\" and \"dependents\"",
                is_replay ? "replay takes \"hosts\"," : "trigger takes \"params\", \"outputs\", \"config\",");
        }
    }
    if (edit->overrides.failed != STATUS_OK)
        return error_set_field(err, STATUS_INVALID, "/config", "is larger than %d KiB", JOB_DOCUMENT_MAX / 1024);
    return STATUS_OK;
}

static int http_status_of(enum edit_kind kind)
{
    return kind == EDIT_CREATE                            ? 201
           : edit_starts_run(kind) || kind == EDIT_CANCEL ? 202
           : kind == EDIT_DELETE                          ? 204
                                                          : 200;
}

static enum status read_fields(struct edit *edit, const struct http_request *request, struct error *err)
{
    enum status status = read_queries(request, edit, err);
    if (status == STATUS_OK)
        status = read_if_match(request, edit, err);
    if (status == STATUS_OK)
        status = read_if_none_match(request, edit, err);
    if (status == STATUS_OK)
        status = read_body(request, edit, err);
    if (status == STATUS_OK && edit_starts_run(edit->kind)) {
        edit->has_link = trace_parent_read(http_header_get(request, "traceparent"), edit->link);
        status = read_trigger(edit, err);
    }
    return status;
}

enum status edit_read(struct edit *edit, const struct http_request *request, const struct route_match *match,
                      struct error *err)
{
    enum status status = edit->kind == EDIT_CANCEL ? execution_parse(match, &edit->execution, err) : STATUS_OK;
    if (status == STATUS_OK)
        status = read_target(match, edit, err);
    if (status == STATUS_OK && edit->kind != EDIT_CANCEL) /* a cancellation ignores its body */
        status = read_fields(edit, request, err);
    edit->http_status = http_status_of(edit->kind);
    if (status == STATUS_OK && request->method == METHOD_POST && !edit->dry_run)
        status = idempotency_read(edit->api, request, edit->http_status, &edit->key, &edit->has_key, err);
    return status;
}
