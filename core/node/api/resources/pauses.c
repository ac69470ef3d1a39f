/* Pauses, which the state keeps in the table `resources`, and their requests. */
#include <stdio.h>
#include <string.h>

#include "node/api/hosts/copies.h"
#include "node/api/request/context.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/pause_reach.h"
#include "node/api/request/route.h"
#include "node/api/resources/resource.h"
#include "node/job/resource_document.h"
#include "node/job/resource_scope.h"
#include "state/jobs/selection.h"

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

static bool refuse_reach(const struct resource_edit *edit, const char *advice, struct resource_next *next)
{
    char scope[SCOPE_TEXT_SIZE];
    return resource_refuse(
        next,
        error_set(&next->err, STATUS_FORBIDDEN, "the pause concerns jobs outside of the scope of your token: %s%s",
                  scope_text(&edit->caller->scope, scope), advice),
        false);
}

/* check_jobs has found each named job in the scope. */
static bool check_tags(const struct resource_edit *edit, struct resource_next *next)
{
    const cJSON *jobs = cJSON_GetObjectItemCaseSensitive(edit->body, "jobs");
    const cJSON *tags = cJSON_GetObjectItemCaseSensitive(edit->body, "tags");
    const struct scope *scope = &edit->caller->scope;
    char flags[SCOPE_TEXT_SIZE], advice[SCOPE_TEXT_SIZE + 32];
    if (cJSON_GetArraySize(jobs) > 0 || pause_tags_are_within(tags, scope))
        return true;
    if (scope->name_prefix[0] != '\0')
        return refuse_reach(edit, "; name the jobs", next);
    (void)snprintf(advice, sizeof advice, "; %s pauses all of your jobs", scope_tag_flags(scope, flags)); /* fits */
    return refuse_reach(edit, advice, next);
}

/* Apply checks it again, for requests that come at the same time. */
static bool check_team(const struct resource_edit *edit, const struct team *team, struct resource_next *next)
{
    const struct pause_list *all = pause_table_list(scheduler_pause_table(edit->api->config.scheduler));
    uint32_t count = 0;
    if (team == NULL || team->max_pauses == 0)
        return true;
    for (uint32_t i = 0; i < all->count; i++)
        count += all->items[i]->until_ms > edit->now_ms && scope_is_within(&all->items[i]->owner.scope, &team->scope);
    return count < team->max_pauses ||
           resource_refuse(next,
                           error_set(&next->err, STATUS_TOO_MANY,
                                     "the team \"%s\" has %u pauses that have not ended, and its max_pauses is %u; "
                                     "end one first",
                                     team->name, count, team->max_pauses),
                           false);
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
    struct pause_owner owner = {edit->caller->scope, edit->caller->role == ROLE_ADMINISTRATOR, ""};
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

static void build_new_pause(struct resource_edit *edit, struct state_view *view, struct buffer *command,
                            struct resource_next *next)
{
    const struct team *team = teams_of_scope(&edit->api->indexes.teams, &edit->caller->scope);
    struct id id = scheduler_new_id(edit->api->config.scheduler, edit->now_ms);
    id_format(PAUSE_ID_PREFIX, &id, edit->name);
    cJSON_DeleteItemFromObjectCaseSensitive(edit->body, "owner"); /* a client may send back what it got */
    if (!name_jobs(edit, view)) {
        resource_refuse(next, error_set(&next->err, STATUS_NO_MEMORY, "out of memory"), true);
    } else if (!pause_document(edit->body, edit->name, edit->now_ms, &edit->written, &next->errors)) {
        resource_refuse(next, STATUS_INVALID, true);
    } else if (check_jobs(edit, view, next) && check_tags(edit, next) && check_team(edit, team, next)) {
        if (cluster_feature_level_agreed(edit->api->config.cluster) >= 3)
            add_owner(edit, team);
        if (edit->written.failed == STATUS_OK)
            copies_warn_of_pause(edit->api, view, &edit->caller->scope, buffer_bytes(&edit->written), &edit->warnings);
        resource_put_written(edit, RESOURCE_PAUSE, NULL, command, next);
    }
}

static bool exists_for(struct state_view *view, struct bytes document, const struct scope *scope)
{
    return pause_reach_of_document(view, scope, document) != PAUSE_OUTSIDE;
}

static bool check_end(const struct resource_edit *edit, struct state_view *view, struct bytes document,
                      struct resource_next *next)
{
    struct pause_owner owner;
    if (scope_is_all(&edit->caller->scope))
        return true;
    if (!pause_owner_read(document_member(document, "owner"), &owner) ||
        pause_reach_of_document(view, &edit->caller->scope, document) != PAUSE_WITHIN)
        return refuse_reach(edit, "", next);
    return !owner.is_administrator ||
           resource_refuse(next,
                           error_set(&next->err, STATUS_FORBIDDEN,
                                     "an administrator made this pause; only a token for all jobs can end it"),
                           true);
}

/* DELETE ends a pause. Its row stays, because a due time that is decided late goes by the pauses of its own time. One
 * that has not begun goes at once. */
static void build_pause(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                        struct buffer *command, struct resource_next *next)
{
    enum status status = STATUS_OK;
    if (edit->action == RESOURCE_CREATE) {
        build_new_pause(edit, view, command, next);
        return;
    }
    if (!check_end(edit, view, present->row.document, next))
        return;
    if (pause_time(present->row.document, "until", INT64_MAX) <= edit->now_ms) {
        next->step = RESOURCE_DONE;
        return;
    }
    if (pause_time(present->row.document, "from", 0) < edit->now_ms)
        status = pause_document_end(present->row.document, edit->now_ms, &edit->written, &next->err);
    if (status == STATUS_OK)
        resource_put_written(edit, RESOURCE_PAUSE, present, command, next);
    else
        resource_refuse(next, status, true);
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
                                            .table = STATE_RESOURCES,
                                            .prefix = {&pause_front, 1},
                                            .most = PAUSES_MAX,
                                            .get = get_pause,
                                            .build = build_pause,
                                            .add = add_state,
                                            .exists_for = exists_for};

/* --- requests --- */

const struct route pause_routes[] = {
    {METHOD_GET, "/api/v1/pauses", resource_list, ROLE_VIEWER, &pauses},
    {METHOD_POST, "/api/v1/pauses", resource_create, ROLE_OPERATOR, &pauses},
    {METHOD_GET, "/api/v1/pauses/:pause", resource_get, ROLE_VIEWER, &pauses},
    {METHOD_DELETE, "/api/v1/pauses/:pause", resource_delete, ROLE_OPERATOR, &pauses},
    {.pattern = NULL},
};
