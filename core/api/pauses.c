/* Pauses, which the state keeps in the table `resources`, and their requests. */
#include <stdio.h>
#include <string.h>

#include "api/job_scope.h"
#include "api/resource.h"
#include "api/resource_document.h"

static const uint8_t pause_front = RESOURCE_PAUSE;

static enum status get_pause(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_PAUSE, name, &ret->row, err);
}

/* Pauses go by names; a request may have ids, too. False: out of memory. */
static bool name_jobs(const struct resource_edit *edit, struct state_view *view)
{
    cJSON *job;
    cJSON_ArrayForEach(job, cJSON_GetObjectItemCaseSensitive(edit->body, "jobs")) {
        const char *text = cJSON_IsString(job) ? job->valuestring : "";
        struct job_row row;
        struct job_spec spec;
        struct error ignored; /* check_jobs refuses what is not found */
        struct id id;
        if (id_parse(JOB_ID_PREFIX, text, strlen(text), &id) && state_get_job(view, &id, &row, &ignored) == STATUS_OK &&
            scope_has_job(view, row.serial, &edit->caller->scope) &&
            state_get_spec(view, row.serial, &spec, &ignored) == STATUS_OK &&
            cJSON_SetValuestring(job, spec.name) == NULL)
            return false;
    }
    return true;
}

/* A misspelt name would pause nothing. */
static bool check_jobs(const struct resource_edit *edit, struct state_view *view, struct resource_next *next)
{
    const cJSON *job;
    int i = 0;
    cJSON_ArrayForEach(job, cJSON_GetObjectItemCaseSensitive(edit->body, "jobs")) {
        char pointer[ERROR_FIELD_SIZE];
        struct id ignored;
        const char *name = job->valuestring;
        enum status status =
            scope_lookup(view, (struct bytes){name, strlen(name)}, &edit->caller->scope, &ignored, &next->err);
        (void)snprintf(pointer, sizeof pointer, "/jobs/%d", i++);
        if (status == STATUS_NOT_FOUND)
            field_errors_add(&next->errors, pointer, "there is no job \"%.*s\"",
                             (int)utf8_cut(name, strlen(name), JOB_NAME_MAX), name);
        else if (status != STATUS_OK)
            return resource_refuse(next, status, true);
    }
    return next->errors.count == 0 || resource_refuse(next, STATUS_INVALID, false);
}

/* A pause must not stop jobs outside of the caller's scope. */
static bool check_reach(const struct resource_edit *edit, struct state_view *view, const cJSON *pause,
                        struct resource_next *next)
{
    char scope[SCOPE_TEXT_SIZE];
    if (scope_reach(view, &edit->caller->scope, pause) == PAUSE_WITHIN)
        return true;
    return resource_refuse(
        next,
        error_set(&next->err, STATUS_FORBIDDEN, "the pause concerns jobs outside of the scope of your token: %s",
                  scope_text(&edit->caller->scope, scope)),
        false);
}

static bool exists_for(struct state_view *view, struct bytes document, const struct scope *scope)
{
    cJSON *pause = NULL;
    struct error ignored; /* a damaged pause is shown to nobody with a scope */
    bool exists = json_parse(document.data, document.size, &pause, &ignored) == STATUS_OK &&
                  scope_reach(view, scope, pause) != PAUSE_OUTSIDE;
    cJSON_Delete(pause);
    return exists;
}

static void build_new_pause(struct resource_edit *edit, struct state_view *view, struct buffer *command,
                            struct resource_next *next)
{
    struct id id = scheduler_new_id(edit->api->config.scheduler, edit->now_ms);
    id_format(PAUSE_ID_PREFIX, &id, edit->name);
    if (!name_jobs(edit, view))
        resource_refuse(next, error_set(&next->err, STATUS_NO_MEMORY, "out of memory"), true);
    else if (!pause_document(edit->body, edit->name, edit->now_ms, &edit->written, &next->errors))
        resource_refuse(next, STATUS_INVALID, true);
    else if (check_jobs(edit, view, next) && check_reach(edit, view, edit->body, next))
        resource_put_written(edit, RESOURCE_PAUSE, NULL, command, next);
}

/* DELETE ends a pause. Its row stays, because a slot that is decided late goes by the pauses of its own time. One that
 * has not begun goes at once. */
static void build_pause(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                        struct buffer *command, struct resource_next *next)
{
    cJSON *document = NULL;
    if (edit->action == RESOURCE_CREATE) {
        build_new_pause(edit, view, command, next);
        return;
    }
    enum status status = json_parse(present->row.document.data, present->row.document.size, &document, &next->err);
    struct pause_times times = pause_document_times(document);
    bool is_allowed = status != STATUS_OK || check_reach(edit, view, document, next);
    cJSON_Delete(document);
    if (!is_allowed)
        return;
    if (status == STATUS_OK && times.until_ms <= edit->now_ms) {
        next->step = RESOURCE_DONE;
        return;
    }
    if (status == STATUS_OK && times.from_ms < edit->now_ms)
        status = pause_document_end(present->row.document, edit->now_ms, &edit->written, &next->err);
    if (status == STATUS_OK)
        resource_put_written(edit, RESOURCE_PAUSE, present, command, next);
    else
        resource_refuse(next, status, true);
}

static enum status add_state(struct json_writer *w, struct state_view *view, const char *name, struct bytes document,
                             const struct resource_reader *reader, struct error *err)
{
    cJSON *json = NULL;
    (void)view;
    (void)name;
    enum status status = json_parse(document.data, document.size, &json, err);
    if (status != STATUS_OK)
        return error_wrap(err, "a stored pause");
    struct pause_times times = pause_document_times(json);
    json_member_string(w, "state",
                       times.until_ms <= reader->now_ms  ? "ended"
                       : times.from_ms <= reader->now_ms ? "active"
                                                         : "planned");
    cJSON_Delete(json);
    return STATUS_OK;
}

static const struct resource_type pauses = {.noun = "pause",
                                            .list = "pauses",
                                            .id_prefix = PAUSE_ID_PREFIX,
                                            .cursor = 'p',
                                            .table = STATE_RESOURCES,
                                            .prefix = {&pause_front, 1},
                                            .most = PAUSES_MAX,
                                            .get = get_pause,
                                            .build = build_pause,
                                            .add = add_state,
                                            .exists_for = exists_for};

/* --- requests --- */

void handle_pause_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    (void)match;
    resource_list(arg, request, &pauses);
}

void handle_pause_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    resource_get(arg, request, &pauses, match->params[0]);
}

void handle_pause_create(void *arg, const struct http_request *request, const struct route_match *match)
{
    (void)match;
    resource_change(arg, request, &pauses, RESOURCE_CREATE, (struct bytes){NULL, 0});
}

void handle_pause_delete(void *arg, const struct http_request *request, const struct route_match *match)
{
    resource_change(arg, request, &pauses, RESOURCE_REMOVE, match->params[0]);
}
