/* The items of a plan. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "node/api/plans/plan.h"
#include "node/api/request/answer.h"
#include "node/api/request/problem.h"

enum { PROBLEM_BYTES_MAX = 16 * 1024, DETAILS_BYTES_MAX = API_ANSWER_MAX / 2 };

const struct plan_kind_words plan_kinds[PLAN_KIND_COUNT] = {
    [PLAN_TEAM] = {"team", "teams", MANAGED_RESOURCE(RESOURCE_TEAM)},
    [PLAN_CALENDAR] = {"calendar", "calendars", MANAGED_RESOURCE(RESOURCE_CALENDAR)},
    [PLAN_LOCK] = {"lock", "locks", MANAGED_RESOURCE(RESOURCE_LOCK)},
    [PLAN_VARIABLE] = {"variable", "variables", MANAGED_RESOURCE(RESOURCE_VARIABLE)},
    [PLAN_NOTIFIER] = {"notifier", "notifiers", MANAGED_RESOURCE(RESOURCE_NOTIFIER)},
    [PLAN_JOB] = {"job", "jobs", MANAGED_JOB},
};

/* The route of each list has its type. */
void plan_find_types(const struct api *api, const struct resource_type *ret[PLAN_JOB])
{
    for (const struct route *route = api->routes; route < api->routes + api->route_count; route++)
        for (enum plan_kind kind = 0; kind < PLAN_JOB && route->handle == resource_list; kind++)
            if (strcmp(((const struct resource_type *)route->data)->list, plan_kinds[kind].list) == 0)
                ret[kind] = route->data;
}

void plan_stop(struct plan *plan, enum status code, const char *format, ...)
{
    va_list args;
    if (plan->error.code != STATUS_OK)
        return;
    plan->error.code = code;
    va_start(args, format);
    (void)vsnprintf(plan->error.message, sizeof plan->error.message, format, args); /* may be cut */
    va_end(args);
}

char *plan_copy(struct plan *plan, struct bytes text)
{
    char *copy = strndup(text.size > 0 ? text.data : "", text.size);
    if (copy == NULL)
        plan_stop(plan, STATUS_NO_MEMORY, "out of memory");
    return copy;
}

char *plan_copy_detail(struct plan *plan, struct bytes text)
{
    if (plan->answer_bytes + text.size > DETAILS_BYTES_MAX) {
        plan->is_cut = true;
        return NULL;
    }
    plan->answer_bytes += text.size;
    return plan_copy(plan, text);
}

struct plan_item *plan_find(const struct plan *plan, enum plan_kind kind, const char *name)
{
    return map_get(&plan->names[kind], name, strlen(name));
}

struct plan_item *plan_find_renamed(const struct plan *plan, const char *previous_name)
{
    return map_get(&plan->previous_names, previous_name, strlen(previous_name));
}

struct plan_item *plan_find_named(const struct plan *plan, enum plan_kind kind, const char *name)
{
    struct plan_item *item = plan_find(plan, kind, name);
    return item == NULL && kind == PLAN_JOB ? plan_find_renamed(plan, name) : item;
}

enum status plan_find_job(const struct plan *plan, struct state_view *view, const char *name, struct id *ret_id,
                          struct job_row *ret, struct error *err)
{
    if (job_name_is_hidden(name))
        return STATUS_NOT_FOUND;

    TRY(state_find_job(view, name, strlen(name), ret_id, err));
    TRY(state_get_job(view, ret_id, ret, err));
    return scope_has_job(view, ret->serial, &plan_caller(plan)->scope) ? STATUS_OK : STATUS_NOT_FOUND;
}

int64_t plan_fingerprint(const struct plan_item *item)
{
    return (int64_t)(hash64(0, item->text.data, item->text.size) >> 1);
}

/* Of two items with one name, the map keeps the first. */
struct plan_item *plan_add(struct plan *plan, enum plan_kind kind, const char *name)
{
    struct plan_item *item =
        ARRAY_RESERVE(&plan->items, &plan->capacity, plan->count + 1) ? calloc(1, sizeof *item) : NULL;
    if (item != NULL) {
        plan->items[plan->count++] = item;
        item->kind = kind;
        item->name = strdup(name);
        buffer_init(&item->former_names, ENTRY_SIZE_MAX);
        warnings_init(&item->warnings);
        warnings_init(&item->standing);
    }
    if (item != NULL && item->name != NULL &&
        (plan_find(plan, kind, name) != NULL ||
         map_put(&plan->names[kind], item->name, strlen(name), item, NULL) == STATUS_OK))
        return item;
    plan_stop(plan, STATUS_NO_MEMORY, "out of memory");
    return NULL;
}

void plan_free_items(struct plan *plan)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        struct plan_item *item = plan->items[i];
        free(item->own_text);
        free(item->name);
        free(item->previous_name);
        buffer_deinit(&item->former_names);
        free(item->executor);
        free(item->fields);
        free(item->problem);
        free(item->document);
        free(item->ping_url);
        free(item->locks);
        free(item->prepared);
        warnings_deinit(&item->warnings);
        warnings_deinit(&item->standing);
        free(item);
    }
    free(plan->items);
    plan->items = NULL;
    plan->count = plan->capacity = 0;
    for (int kind = 0; kind < PLAN_KIND_COUNT; kind++)
        map_deinit(&plan->names[kind]);
    map_deinit(&plan->previous_names);
    job_graph_deinit(&plan->graph);
    job_graph_init(&plan->graph);
}

void plan_refuse(struct plan *plan, struct plan_item *item, const struct error *err)
{
    char summary[FIELD_ERRORS_SUMMARY_SIZE];
    struct field_errors errors = {.count = 0};
    struct buffer problem;
    if (err->field[0] != '\0') {
        field_errors_add_error(&errors, err->field, err);
        field_errors_summarize(&errors, summary);
    }
    buffer_init(&problem, PROBLEM_BYTES_MAX);
    problem_write_with_cause(&problem, err->code, status_http(err->code), errors.count > 0 ? summary : err->message,
                             plan->operation->request_id, &errors, &err->cause);
    if (problem.failed)
        plan_stop(plan, STATUS_NO_MEMORY, "out of memory");
    free(item->problem);
    item->problem = plan_copy_detail(plan, buffer_bytes(&problem));
    item->action = ACTION_REFUSE;
    buffer_deinit(&problem);
}

/* A job that disables itself keeps its version. */
uint64_t plan_stamp(const struct plan_item *item)
{
    uint8_t facts[3 + 2 * 8] = {(uint8_t)item->kind, item->text.size == 0, item->stored.is_enabled};
    store_le64(facts + 3, (uint64_t)item->stored.version);
    store_le64(facts + 11, (uint64_t)item->stored.created_ms);
    return hash64(hash64(0, facts, sizeof facts), item->name, strlen(item->name));
}

struct source_row plan_source_of(const struct plan *plan, const struct plan_item *item)
{
    struct source_row source = plan->source;
    if (item->stays_unmanaged || source.source[0] == '\0')
        return (struct source_row){.source = ""};
    if (caller_is_jobs_file(plan_caller(plan)))
        source.revision[0] = '\0'; /* see JOBS_FILE_SOURCE */
    source.disables = item->disables;
    source.declares = plan->has_record && item->declares;
    source.fingerprint = item->fingerprint;
    return source;
}

void plan_check_recorded(struct plan *plan, const struct outcome *outcome)
{
    struct error err;
    if (outcome->status == STATUS_OK && outcome->result.status == STATUS_CANCELLED)
        plan_stop(plan, STATUS_CONFLICT, PLAN_LOST_LOCK);
    else if (operation_check(outcome, "the token has ended", &err) != STATUS_OK)
        plan_stop(plan, err.code, "the source was not recorded: %s", err.message);
}

bool plan_job_was_never_enabled(struct state_view *view, uint64_t serial, uint32_t version)
{
    struct error ignored; /* in doubt, the job stays disabled */
    for (struct job_row older; version > 1; version--)
        if (state_get_version_row(view, serial, version - 1, &older, &ignored) != STATUS_OK || older.enabled)
            return false;
    return true;
}
