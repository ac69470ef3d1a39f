/* Valid changes that look like slips: a rename without previous_name, and a mistyped lock. Nothing here depends on
 * what the caller cannot read. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/nearest.h"
#include "node/api/plans/plan.h"
#include "lib/base/text/json_slice.h"
#include "model/resource_scope.h"
#include "state/jobs/selection.h"
#include "state/tables.h"

enum {
    DELETED_MAX = 32,      /* jobs whose names are compared with a previous_name */
    COMPARED_MAX = 1000000 /* pairs of names of locks */
};

void plan_keep_looks(struct plan *plan, struct plan_item *item, struct bytes shown)
{
    const struct bytes config = document_member(shown, "config"), schedule = document_member(shown, "schedule"),
                       locks = document_member(shown, "locks");
    item->looks.config = config.size > sizeof "{}" ? hash64(0, config.data, config.size) : 0;
    item->looks.schedule = hash64(0, schedule.data, schedule.size);
    if (item->action != ACTION_DELETE && locks.size > sizeof "[]")
        item->locks = plan_copy(plan, locks);
}

/* --- renames --- */

struct deletions {
    struct map by_config; /* looks.config: item */
    const char *names[DELETED_MAX + 1];
    struct plan_item *last;
    uint32_t count, created;
};

static bool is_job(const struct plan_item *item, enum plan_action action)
{
    return item->kind == PLAN_JOB && item->action == action;
}

/* The name of the deleted job that a new one seems to replace; NULL: none. */
static const char *find_replaced(const struct deletions *all, const struct plan_item *added)
{
    const char *near = added->previous_name != NULL ? nearest_word(added->previous_name, all->names) : NULL;
    const struct plan_item *twin = map_get(&all->by_config, &added->looks.config, sizeof added->looks.config);
    if (near != NULL || twin != NULL)
        return near != NULL ? near : twin->name;
    const bool is_only_pair = all->count == 1 && all->created == 1;
    const bool is_alike = is_only_pair && (added->looks.schedule == all->last->looks.schedule ||
                                           nearest_word(added->name, all->names) != NULL);
    return is_alike || added->previous_name != NULL ? all->last->name : NULL;
}

static enum status warn_of_replacements(struct plan *plan, struct error *err)
{
    struct deletions all = {.count = 0};
    enum status status = STATUS_OK;
    map_init(&all.by_config);
    for (uint32_t i = 0; i < plan->count && status == STATUS_OK; i++) {
        struct plan_item *item = plan->items[i];
        all.created += is_job(item, ACTION_CREATE);
        if (!is_job(item, ACTION_DELETE))
            continue;
        if (all.count < DELETED_MAX)
            all.names[all.count] = item->name;
        all.count++;
        all.last = item;
        if (item->looks.config != 0)
            status = map_put(&all.by_config, &item->looks.config, sizeof item->looks.config, item, NULL);
    }
    for (uint32_t i = 0; i < plan->count && all.count > 0; i++) {
        struct plan_item *item = plan->items[i];
        const char *old = is_job(item, ACTION_CREATE) ? find_replaced(&all, item) : NULL;
        if (old != NULL && item->previous_name != NULL)
            warnings_add_about(&item->warnings, "possible_rename", "/previous_name", SUBJECT("job", old),
                               "there is no job \"%s\", and the job \"%s\" is deleted with its history; did you "
                               "mean previous_name: %s?",
                               item->previous_name, old, old);
        else if (old != NULL)
            warnings_add_about(
                &item->warnings, "possible_rename", "", SUBJECT("job", old),
                "it looks like the job \"%s\", which is deleted with its history; to rename that job, add "
                "previous_name: %s",
                old, old);
    }
    map_deinit(&all.by_config);
    return status ? error_no_memory(err) : STATUS_OK;
}

/* --- locks: a job may name one that has no document, so a typo would silently make a second lock --- */

/* `names` owns its values, which are also its keys. */
static enum status add_name(struct map *names, const char *name, struct error *err)
{
    if (map_get(names, name, strlen(name)) != NULL)
        return STATUS_OK;
    char *copy = strdup(name);
    if (copy != NULL && map_put(names, copy, strlen(copy), copy, NULL) == STATUS_OK)
        return STATUS_OK;
    free(copy);
    return error_no_memory(err);
}

static enum status add_locks_of_jobs(const struct plan *plan, struct state_view *view, struct map *names,
                                     struct error *err)
{
    struct rows rows = rows_of(view, KEY(&sched_table), err);
    enum status status = STATUS_OK;
    for (struct job_spec spec; status == STATUS_OK && rows_next_borrowed(&rows, &spec);) {
        if (spec.rules.locks.size == 0 || !scope_has_job(view, key_number(&rows.key, 0), &plan_caller(plan)->scope))
            continue;
        for (const char *name = NULL; status == STATUS_OK && (name = texts_next(spec.rules.locks, name)) != NULL;)
            status = add_name(names, name, err);
    }
    return rows_end(&rows, status);
}

static enum status add_lock_documents(const struct plan *plan, struct state_view *view, struct map *names,
                                      struct error *err)
{
    struct rows rows = rows_of(view, KEY(&resources_table, RESOURCE_LOCK), err);
    enum status status = STATUS_OK;
    for (struct resource_row row; status == STATUS_OK && rows_next(&rows, &row);)
        if (scope_sees_resource(view, row.document, &plan_caller(plan)->scope))
            status = add_name(names, key_text(&rows.key, 1), err);
    for (uint32_t i = 0; i < plan->count && status == STATUS_OK; i++)
        if (plan->items[i]->kind == PLAN_LOCK)
            status = add_name(names, plan->items[i]->name, err);
    return rows_end(&rows, status);
}

static void warn_of_lock(struct plan_item *item, const char *name, const struct map *names, uint32_t *compared)
{
    uint32_t cursor = 0;
    const char *meant = NULL;
    if (map_get(names, name, strlen(name)) != NULL)
        return;
    for (const char *known; *compared < COMPARED_MAX && (known = map_next(names, &cursor)) != NULL; ++*compared)
        if (is_typo_of(name, known) && (meant == NULL || strcmp(known, meant) < 0))
            meant = known;
    if (meant != NULL)
        warnings_add_about(&item->warnings, "lock_mistyped", "/locks", SUBJECT("lock", name),
                           "\"%s\" is a new lock; did you mean \"%s\"?", name, meant);
}

static enum status warn_of_locks(struct plan *plan, struct state_view *view, struct error *err)
{
    uint32_t first = 0, compared = 0, cursor = 0;
    struct map names;
    while (first < plan->count && plan->items[first]->locks == NULL)
        first++;
    if (first == plan->count)
        return STATUS_OK;
    map_init(&names);
    enum status status = add_lock_documents(plan, view, &names, err);
    if (status == STATUS_OK)
        status = add_locks_of_jobs(plan, view, &names, err);
    for (uint32_t i = first; i < plan->count && status == STATUS_OK; i++) {
        struct plan_item *item = plan->items[i];
        cJSON *locks = NULL, *lock;
        if (item->locks != NULL)
            status = json_parse(item->locks, strlen(item->locks), &locks, err);
        cJSON_ArrayForEach(lock, locks)
            if (cJSON_IsString(lock))
                warn_of_lock(item, lock->valuestring, &names, &compared);
        cJSON_Delete(locks);
    }
    for (void *name; (name = map_next(&names, &cursor)) != NULL;)
        free(name);
    map_deinit(&names);
    return status;
}

enum status plan_warn_of_slips(struct plan *plan, struct state_view *view, struct error *err)
{
    const enum status status = warn_of_replacements(plan, err);
    return status ? status : warn_of_locks(plan, view, err);
}
