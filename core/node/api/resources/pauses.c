/* Pauses, which the state keeps in the table `resources`, and their requests. */
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "node/api/hosts/copies.h"
#include "node/api/request/context.h"
#include "node/api/request/pause_reach.h"
#include "node/api/request/planned_stop.h"
#include "node/api/request/route.h"
#include "node/api/resources/job_pauses.h"
#include "node/api/resources/resource.h"
#include "model/resource_document.h"
#include "model/resource_scope.h"
#include "model/watched/fields.h"
#include "state/jobs/selection.h"

static enum status get_pause(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    return state_get_resource(view, RESOURCE_PAUSE, name, &ret->row, err);
}

/* Pauses go by names; a request may have ids, too. False: out of memory. */
static bool name_jobs(const struct resource_edit *edit, struct state_view *view)
{
    cJSON *job;
    cJSON_ArrayForEach(job, json_get(edit->change.json, "jobs")) {
        const char *text = cJSON_IsString(job) ? job->valuestring : "";
        struct job_spec spec;
        struct error ignored; /* check_jobs refuses what is not found */
        struct id id;
        if (id_parse(JOB_ID_PREFIX, text, strlen(text), &id) &&
            state_get_spec_by_id(view, &id, &spec, &ignored) == STATUS_OK &&
            scope_has_job(view, spec.serial, &edit->change.caller->scope) &&
            cJSON_SetValuestring(job, spec.name) == NULL)
            return false;
    }
    return true;
}

/* A misspelt name would pause nothing. */
static enum status check_jobs(const struct resource_edit *edit, struct state_view *view, struct error *err)
{
    const cJSON *job;
    int i = 0;
    cJSON_ArrayForEach(job, json_get(edit->change.json, "jobs")) {
        char pointer[ERROR_FIELD_SIZE];
        struct job_row row;
        struct id id;
        const char *name = job->valuestring;
        enum status status =
            scope_lookup(view, (struct bytes){name, strlen(name)}, &edit->change.caller->scope, &id, err);
        if (status == STATUS_OK)
            status = state_get_job(view, &id, &row, err);
        (void)snprintf(pointer, sizeof pointer, "/jobs/%d", i++);
        if (status == STATUS_NOT_FOUND) {
            field_errors_add(edit->change.body.errors, pointer, "there is no job \"%.*s\"",
                             (int)utf8_cut(name, strlen(name), JOB_NAME_MAX), name);
            field_errors_set_cause(edit->change.body.errors, "reference_missing", SUBJECT("job", name));
        } else if (status != STATUS_OK)
            return status;
        else if (document_is_watched(row.document))
            field_errors_add(edit->change.body.errors, pointer, WATCHED_REFUSAL);
    }
    return edit->change.body.errors->count == 0 ? STATUS_OK : STATUS_INVALID;
}

static enum status set_out_of_reach(const struct resource_edit *edit, const char *advice, struct error *err)
{
    char scope[SCOPE_TEXT_SIZE];
    return error_set(err, STATUS_FORBIDDEN, "the pause concerns jobs outside of the scope of your token: %s%s",
                     scope_text(&edit->change.caller->scope, scope), advice);
}

/* check_jobs has found each named job in the scope. */
static enum status check_tags(const struct resource_edit *edit, struct error *err)
{
    const cJSON *jobs = json_get(edit->change.json, "jobs");
    const cJSON *tags = json_get(edit->change.json, "tags");
    const struct scope *scope = &edit->change.caller->scope;
    char flags[SCOPE_TEXT_SIZE], advice[SCOPE_TEXT_SIZE + 32];
    if (cJSON_GetArraySize(jobs) > 0 || pause_tags_are_within(tags, scope))
        return STATUS_OK;
    if (scope->name_prefix[0] != '\0')
        return set_out_of_reach(edit, "; name the jobs", err);
    (void)snprintf(advice, sizeof advice, "; %s pauses all of your jobs", scope_tag_flags(scope, flags)); /* fits */
    return set_out_of_reach(edit, advice, err);
}

/* Apply checks it again, for requests that come at the same time. */
static enum status check_team(const struct resource_edit *edit, const struct team *team, struct error *err)
{
    const struct pause_list *all = pause_table_list(scheduler_pause_table(edit->change.api->config.scheduler));
    uint32_t count = 0;
    if (team == NULL || team->max_pauses == 0)
        return STATUS_OK;
    for (uint32_t i = 0; i < all->count; i++)
        count +=
            all->items[i]->until_ms > edit->change.now_ms && scope_is_within(&all->items[i]->owner.scope, &team->scope);
    if (count < team->max_pauses)
        return STATUS_OK;
    return error_set(
        err, STATUS_TOO_MANY,
        "the team \"%s\" has %u pauses that have not ended, and its max_pauses is %u; end one, or ask an administrator",
        team->name, count, team->max_pauses);
}

static void copy_member(struct json_writer *w, struct bytes document, const char *key)
{
    const struct bytes value = document_member(document, key);
    json_key(w, key);
    if (value.size > 0)
        json_raw(w, value.data, value.size);
    else
        json_null(w);
}

/* The list of jobs comes last, so that readers of the other members need not pass it. */
static void add_owner(struct resource_edit *edit, const struct team *team)
{
    static const char *const first[] = {"id", "from", "until"}, *const last[] = {"tags", "reason", "jobs"};
    struct pause_owner owner = {edit->change.caller->scope, edit->change.caller->role == ROLE_ADMINISTRATOR, ""};
    struct buffer plain = edit->written;
    if (team != NULL)
        memcpy(owner.team, team->name, sizeof owner.team);
    buffer_init(&edit->written, ENTRY_SIZE_MAX);
    struct json_writer w = json_writer_on(&edit->written);
    json_object_begin(&w);
    for (size_t i = 0; i < sizeof first / sizeof first[0]; i++)
        copy_member(&w, buffer_bytes(&plain), first[i]);
    json_key(&w, "owner");
    pause_owner_write(&owner, &w);
    for (size_t i = 0; i < sizeof last / sizeof last[0]; i++)
        copy_member(&w, buffer_bytes(&plain), last[i]);
    json_object_end(&w);
    buffer_deinit(&plain);
}

static enum status build_new_pause(struct resource_edit *edit, struct state_view *view, struct error *err)
{
    const struct team *team = teams_of_scope(&edit->change.api->indexes.teams, &edit->change.caller->scope);
    struct id id = scheduler_new_id(edit->change.api->config.scheduler, edit->change.now_ms);
    id_format(PAUSE_ID_PREFIX, &id, edit->name);
    cJSON_DeleteItemFromObjectCaseSensitive(edit->change.json, "owner"); /* a client may send back what it got */
    if (!name_jobs(edit, view))
        return error_no_memory(err);
    if (!pause_document(edit->change.json, edit->name, edit->change.now_ms, &edit->written, edit->change.body.errors))
        return resource_reject_body(edit);
    enum status status = check_jobs(edit, view, err);
    if (status == STATUS_OK)
        status = check_tags(edit, err);
    if (status == STATUS_OK)
        status = check_team(edit, team, err);
    if (status)
        return status;
    add_owner(edit, team);
    if (edit->written.failed == STATUS_OK)
        copies_warn_of_pause(edit->change.api, view, &edit->change.caller->scope, buffer_bytes(&edit->written),
                             &edit->warnings);
    if (edit->written.failed == STATUS_OK)
        TRY(planned_stop_warn_of_pause(&edit->change, view, buffer_bytes(&edit->written), &edit->warnings, err));
    change_disrupts(&edit->change, DISRUPTION_PAUSE, buffer_bytes(&edit->written));
    resource_put_written(edit, RESOURCE_PAUSE, NULL);
    return STATUS_OK;
}

static bool exists_for(struct state_view *view, struct bytes document, const struct scope *scope)
{
    return pause_reach_of_document(view, scope, document) != PAUSE_OUTSIDE;
}

static enum status check_end(struct resource_edit *edit, struct state_view *view, struct bytes document,
                             struct error *err)
{
    struct pause_owner owner;
    if (scope_is_all(&edit->change.caller->scope))
        return STATUS_OK;
    if (!pause_owner_read(document_member(document, "owner"), &owner) ||
        pause_reach_of_document(view, &edit->change.caller->scope, document) != PAUSE_WITHIN)
        return set_out_of_reach(edit, "", err);
    if (!owner.is_administrator)
        return STATUS_OK;
    return change_final(
        &edit->change,
        error_set(err, STATUS_FORBIDDEN, "an administrator made this pause; only a token for all jobs can end it"));
}

/* --- taking one job out (state/resources/apply/pauses.h) --- */

/* Makes the command that stores the time which the job has spent in the pause. */
static enum status put_past_of_job(struct resource_edit *edit, struct bytes shared, const char *job, struct error *err)
{
    const int64_t now_ms = edit->change.now_ms, from_ms = pause_time(shared, "from", 0);
    const struct id id = scheduler_new_id(edit->change.api->config.scheduler, now_ms);
    struct resource_put put = {.kind = RESOURCE_PAUSE};
    id_format(PAUSE_ID_PREFIX, &id, put.name);

    auto_buffer struct buffer document = {.limit = ENTRY_SIZE_MAX};
    struct json_writer w = json_writer_on(&document);
    json_object_begin(&w);
    json_member_string(&w, "id", put.name);
    json_key(&w, "from");
    json_time(&w, from_ms < now_ms ? from_ms : now_ms);
    json_key(&w, "until");
    json_time(&w, now_ms);
    if (document_member(shared, "owner").size > 0)
        copy_member(&w, shared, "owner");
    copy_member(&w, shared, "tags");
    copy_member(&w, shared, "reason");
    json_member_string(&w, "taken_from", edit->name);
    json_key(&w, "jobs");
    json_array_begin(&w);
    json_string(&w, job);
    json_array_end(&w);
    json_object_end(&w);
    if (document.failed != STATUS_OK)
        return error_no_memory(err);

    put.document = buffer_bytes(&document);
    resource_put_encode(&put, edit->change.command);
    return STATUS_OK;
}

/* It makes no command for the last job, because the pause then ends. */
static enum status take_job_out(struct resource_edit *edit, struct state_view *view, struct bytes document,
                                bool *ret_is_last, struct error *err)
{
    struct id id;
    struct job_spec spec;
    const struct route_match *match = &edit->change.match;
    TRY(scope_lookup(view, match->params[match->param_count - 1], &edit->change.caller->scope, &id, err));
    TRY(state_get_spec_by_id(view, &id, &spec, err));

    auto_json cJSON *pause = NULL;
    TRY(json_parse(document.data, document.size, &pause, err));
    cJSON *jobs = json_get(pause, "jobs");
    const int count = cJSON_GetArraySize(jobs);
    for (cJSON *job = cJSON_GetArrayItem(jobs, 0), *next; job != NULL; job = next) {
        next = job->next;
        if (cJSON_IsString(job) && strcmp(job->valuestring, spec.name) == 0)
            cJSON_Delete(cJSON_DetachItemViaPointer(jobs, job));
    }
    if (cJSON_GetArraySize(jobs) == count)
        return error_set(err, STATUS_NOT_FOUND, "the pause does not name the job \"%s\"", spec.name);

    *ret_is_last = cJSON_GetArraySize(jobs) == 0;
    if (*ret_is_last)
        return STATUS_OK;
    json_print(&edit->written, pause); /* for the audit log */
    return put_past_of_job(edit, document, spec.name, err);
}

static const struct change_type taking_out, resuming;

/* DELETE ends a pause. Its row stays, because a due time that is decided late goes by the pauses of its own time. One
 * that has not begun goes at once. */
static enum status build_pause(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                               struct error *err)
{
    const int64_t now_ms = edit->change.now_ms;
    if (edit->action == RESOURCE_CREATE)
        return build_new_pause(edit, view, err);
    enum status status = check_end(edit, view, present->row.document, err);
    if (status || pause_time(present->row.document, "until", INT64_MAX) <= now_ms)
        return status;

    bool ends = true;
    if (edit->change.type == &taking_out || edit->change.type == &resuming)
        TRY(take_job_out(edit, view, present->row.document, &ends, err));
    if (!ends)
        return STATUS_OK;

    if (pause_time(present->row.document, "from", 0) < now_ms)
        status = pause_document_end(present->row.document, now_ms, &edit->written, err);
    if (status == STATUS_OK)
        resource_put_written(edit, RESOURCE_PAUSE, present);
    return status;
}

static enum status add_state(struct json_writer *w, struct state_view *view, const char *name, struct bytes document,
                             const struct resource_reader *reader, struct error *err)
{
    (void)view;
    (void)name;
    (void)err;
    json_member_string(w, "state",
                       pause_time(document, "until", INT64_MAX) <= reader->now_ms ? "ended"
                       : pause_time(document, "from", 0) <= reader->now_ms        ? "active"
                                                                                  : "planned");
    return STATUS_OK;
}

static const struct resource_type pauses = {.noun = "pause",
                                            .list = "pauses",
                                            .id_prefix = PAUSE_ID_PREFIX,
                                            .cursor = 'p',
                                            .kind = RESOURCE_PAUSE,
                                            .most = PAUSES_MAX,
                                            .get = get_pause,
                                            .build = build_pause,
                                            .add = add_state,
                                            .exists_for = exists_for};

/* --- requests --- */

static const struct change_type creation = {RESOURCE_POST(&pauses, "pause"), .is_removal = true};
static const struct change_type taking_out = {RESOURCE_STEPS(&pauses, "pause", RESOURCE_REMOVE),
                                              .action = "pause.update", .http_status = 204};

/* Neither request is optimistic, because each chooses its pause from the state. */
#define OF_JOB                                                                                                         \
    .noun = "pause", .read = resource_read, .size = sizeof(struct resource_edit), .deinit = resource_deinit,           \
    .data = &pauses, .is_removal = true

static const struct change_type pausing = {
    OF_JOB,
    .variant = RESOURCE_CREATE,
    .action = "pause.create",
    .query = CHANGE_NAMES("dry_run"),
    .fields = CHANGE_NAMES("from", "until", "duration", "reason"),
    .http_status = 201,
    .build = job_pause_build,
    .applied = resource_judge,
    .answer = job_pause_answer,
};
static const struct change_type resuming = {
    OF_JOB,
    .variant = RESOURCE_REMOVE,
    .action = "pause.update",
    .http_status = 200,
    .build = job_resume_build,
    .applied = job_resume_applied,
    .answer = job_resume_answer,
};

const struct route pause_routes[] = {
    {METHOD_GET, "/api/v1/pauses", resource_list, ROLE_VIEWER, &pauses},
    {METHOD_POST, "/api/v1/pauses", change_handle, ROLE_OPERATOR, &creation},
    {METHOD_GET, "/api/v1/pauses/:pause", resource_get, ROLE_VIEWER, &pauses},
    {METHOD_DELETE, "/api/v1/pauses/:pause", change_handle, ROLE_OPERATOR, RESOURCE_DELETE_TYPE(&pauses, "pause")},
    {METHOD_DELETE, "/api/v1/pauses/:pause/jobs/:job", change_handle, ROLE_OPERATOR, &taking_out},
    {METHOD_POST, "/api/v1/jobs/:job/pause", change_handle, ROLE_OPERATOR, &pausing},
    {METHOD_POST, "/api/v1/jobs/:job/resume", change_handle, ROLE_OPERATOR, &resuming},
    {.pattern = NULL},
};
