/* The types of calendars, locks and pauses, which the state keeps in the table `resources`, and their requests. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/job_scope.h"
#include "api/resource.h"
#include "api/resource_document.h"
#include "api/resource_users.h"

static const uint8_t calendar_front = RESOURCE_CALENDAR, lock_front = RESOURCE_LOCK, pause_front = RESOURCE_PAUSE;

static bool refuse(struct resource_next *next, enum status code, bool is_final)
{
    next->err.code = code;
    next->step = RESOURCE_REFUSE;
    next->is_final = is_final;
    return false;
}

/* --- calendars --- */

static enum status get_calendar(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_CALENDAR, name, &ret->row, err);
}

static void build_calendar(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                           struct buffer *command, struct resource_next *next)
{
    if (edit->action == RESOURCE_REMOVE) {
        enum status status = resource_check_unused(view, LINK_CALENDAR, "calendar", edit->name, &next->err);
        if (status != STATUS_OK) {
            (void)refuse(next, status, false); /* always false */
            return;
        }
    } else if (!calendar_document(edit->body, edit->name, edit->api->config.scheduler, &edit->written, &next->errors)) {
        (void)refuse(next, STATUS_INVALID, true); /* always false */
        return;
    }
    resource_put_written(edit, RESOURCE_CALENDAR, present, command, next);
}

static const struct resource_type calendars = {.noun = "calendar",
                                               .list = "calendars",
                                               .cursor = 'c',
                                               .table = STATE_RESOURCES,
                                               .prefix = {&calendar_front, 1},
                                               .most = CALENDARS_MAX,
                                               .get = get_calendar,
                                               .build = build_calendar};

/* --- locks --- */

static enum status get_lock(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_LOCK, name, &ret->row, err);
}

static void build_lock(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                       struct buffer *command, struct resource_next *next)
{
    (void)view;
    if (edit->action == RESOURCE_REMOVE || lock_document(edit->body, edit->name, &edit->written, &next->errors))
        resource_put_written(edit, RESOURCE_LOCK, present, command, next);
    else
        (void)refuse(next, STATUS_INVALID, true); /* always false */
}

static void write_ids(struct json_writer *w, const char *key, const struct lock_uses *uses, const char *name,
                      bool are_waiting)
{
    char text[ID_TEXT_SIZE];
    json_key(w, key);
    json_array_begin(w);
    for (uint32_t i = lock_uses_find(uses, name), shown = 0;
         i < uses->count && strcmp(uses->items[i].lock, name) == 0 && shown < LOCK_CAPACITY_MAX; i++) {
        if (uses->items[i].is_waiting != are_waiting)
            continue;
        id_format(EXECUTION_ID_PREFIX, &uses->items[i].execution, text);
        json_string(w, text);
        shown++;
    }
    json_array_end(w);
}

static enum status add_users(struct json_writer *w, struct state_view *view, const char *name, struct bytes document,
                             const struct resource_reader *reader, struct error *err)
{
    struct lock_uses own = {.items = NULL};
    const struct lock_uses *uses = reader->lock_uses != NULL ? reader->lock_uses : &own;
    (void)document;
    enum status status = uses == &own ? lock_uses_read(view, &reader->scope, &own, err) : STATUS_OK;
    write_ids(w, "holders", uses, name, false);
    if (!reader->is_old_chronosctl)
        write_ids(w, "waiters", uses, name, true);
    free(own.items);
    return status;
}

/* Runs hold it or wait for it, so jobs name it; without a PUT its capacity is 1. */
static enum status get_used_lock(struct state_view *view, const char *name, const struct resource_reader *reader,
                                 struct resource *ret, struct error *err)
{
    const struct lock_uses *uses = reader->lock_uses;
    const uint32_t at = lock_uses_find(uses, name);
    if (at == uses->count || strcmp(uses->items[at].lock, name) != 0) {
        struct lock_holders holders; /* outside of the caller's scope */
        enum status status = lock_holders_read(view, name, &holders, err);
        if (status != STATUS_OK || holders.count == 0)
            return status != STATUS_OK ? status : STATUS_NOT_FOUND;
    }
    int size = snprintf(ret->implied, sizeof ret->implied, "{\"name\":\"%s\",\"capacity\":1}", name);
    ret->row = (struct resource_row){.document = {ret->implied, (size_t)size}};
    return STATUS_OK;
}

static const struct resource_type locks = {.noun = "lock",
                                           .list = "locks",
                                           .cursor = 'l',
                                           .table = STATE_RESOURCES,
                                           .prefix = {&lock_front, 1},
                                           .most = LOCKS_MAX,
                                           .get = get_lock,
                                           .get_implied = get_used_lock,
                                           .build = build_lock,
                                           .add = add_users};

/* --- pauses --- */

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
            return refuse(next, status, true);
    }
    return next->errors.count == 0 || refuse(next, STATUS_INVALID, false);
}

/* A pause must not stop jobs outside of the caller's scope. */
static bool check_reach(const struct resource_edit *edit, struct state_view *view, const cJSON *pause,
                        struct resource_next *next)
{
    char scope[SCOPE_TEXT_SIZE];
    if (scope_reach(view, &edit->caller->scope, pause) == PAUSE_WITHIN)
        return true;
    return refuse(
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
        (void)refuse(next, error_set(&next->err, STATUS_NO_MEMORY, "out of memory"), true); /* always false */
    else if (!pause_document(edit->body, edit->name, edit->now_ms, &edit->written, &next->errors))
        (void)refuse(next, STATUS_INVALID, true); /* always false */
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
        (void)refuse(next, status, true); /* always false */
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

static const struct bytes no_name = {NULL, 0};

void handle_calendar_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    (void)match;
    resource_list(arg, request, &calendars);
}

void handle_calendar_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    resource_get(arg, request, &calendars, match->params[0]);
}

void handle_calendar_put(void *arg, const struct http_request *request, const struct route_match *match)
{
    resource_change(arg, request, &calendars, RESOURCE_REPLACE, match->params[0]);
}

void handle_calendar_delete(void *arg, const struct http_request *request, const struct route_match *match)
{
    resource_change(arg, request, &calendars, RESOURCE_REMOVE, match->params[0]);
}

void handle_lock_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    (void)match;
    resource_list(arg, request, &locks);
}

void handle_lock_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    resource_get(arg, request, &locks, match->params[0]);
}

void handle_lock_put(void *arg, const struct http_request *request, const struct route_match *match)
{
    resource_change(arg, request, &locks, RESOURCE_REPLACE, match->params[0]);
}

void handle_lock_delete(void *arg, const struct http_request *request, const struct route_match *match)
{
    resource_change(arg, request, &locks, RESOURCE_REMOVE, match->params[0]);
}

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
    resource_change(arg, request, &pauses, RESOURCE_CREATE, no_name);
}

void handle_pause_delete(void *arg, const struct http_request *request, const struct route_match *match)
{
    resource_change(arg, request, &pauses, RESOURCE_REMOVE, match->params[0]);
}
