#include "lib/base/jobs/job_file.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/map.h"
#include "lib/base/scalar.h"

const char *job_file_reference_name(const cJSON *reference)
{
    return cJSON_IsString(reference) ? reference->valuestring : json_get_string(reference, "job");
}

/* --- cutting references --- */

static bool is_condition(const cJSON *on)
{
    static const char *const words[] = {"success", "failed", "any", "always", "not_failed"};
    for (size_t i = 0; cJSON_IsString(on) && i < sizeof words / sizeof *words; i++)
        if (strcmp(on->valuestring, words[i]) == 0)
            return true;
    return cJSON_IsNull(on);
}

static bool is_well_formed(const cJSON *reference, bool is_dependency)
{
    const cJSON *on = json_get(reference, "on");
    if (cJSON_IsString(reference))
        return true;
    return is_dependency && json_get_string(reference, "job") != NULL &&
           cJSON_GetArraySize(reference) == (on != NULL ? 2 : 1) && (on == NULL || is_condition(on));
}

/* Moves the references from `list` to `cut`, which keeps their names alive for the search of repeated ones. */
static bool move_references(cJSON *list, bool is_dependency, job_file_test is_cut, const void *arg, cJSON *cut)
{
    struct map seen;
    bool done = true;
    map_init(&seen);
    for (cJSON *at = list->child, *next; at != NULL && done; at = next) {
        const char *name = job_file_reference_name(at);
        next = at->next;
        if (is_well_formed(at, is_dependency) && map_get(&seen, name, strlen(name)) == NULL && is_cut(arg, name))
            done = cJSON_AddItemToArray(cut, cJSON_DetachItemViaPointer(list, at)) &&
                   map_put(&seen, name, strlen(name), at, NULL) == STATUS_OK;
    }
    map_deinit(&seen);
    return done;
}

static bool add_manual_schedule(cJSON *job)
{
    const cJSON *schedule = json_get(job, "schedule");
    const cJSON *every = json_get(json_get(job, "ping"), "every");
    if ((schedule != NULL && !cJSON_IsNull(schedule)) || (every != NULL && !cJSON_IsNull(every)))
        return true;
    cJSON_DeleteItemFromObjectCaseSensitive(job, "schedule");
    return cJSON_AddStringToObject(job, "schedule", "@manually") != NULL;
}

/* Removes what only a step can have. Without parents, only a list of maps is valid in `each`. */
static void drop_step_fields(cJSON *job)
{
    const cJSON *each = json_get(job, "each");
    if (!cJSON_IsArray(each) || !cJSON_IsObject(each->child))
        cJSON_DeleteItemFromObjectCaseSensitive(job, "each");
    cJSON_DeleteItemFromObjectCaseSensitive(job, "gather");
}

bool job_file_cut(cJSON *job, const char *member, job_file_test is_cut, const void *arg, bool *is_changed)
{
    const bool is_dependency = strcmp(member, "depends_on") == 0;
    cJSON *value = json_get(job, member), cut = {.type = cJSON_Array};
    bool done = true, is_empty;

    /* The server does not see the parents as the file has them, so it must not judge the names of parameters. */
    const bool has_parents = is_dependency && value != NULL;
    if (has_parents && json_get(job, "changing") == NULL && cJSON_AddArrayToObject(job, "changing") == NULL)
        return false;

    if (cJSON_IsArray(value)) {
        done = move_references(value, is_dependency, is_cut, arg, &cut);
        is_empty = cut.child != NULL && value->child == NULL;
    } else {
        is_empty = is_well_formed(value, is_dependency) && is_cut(arg, job_file_reference_name(value));
    }
    *is_changed |= is_empty || cut.child != NULL;
    cJSON_Delete(cut.child);
    if (!done || !is_empty)
        return done;
    cJSON_DeleteItemFromObjectCaseSensitive(job, member);
    if (!is_dependency)
        return true;

    drop_step_fields(job);
    return add_manual_schedule(job);
}

/* --- other members --- */

void job_file_drop_enabled(cJSON *job)
{
    cJSON *enabled = json_get(job, "enabled");
    scalar_make_bool(enabled);
    if (cJSON_IsTrue(enabled))
        cJSON_Delete(cJSON_DetachItemViaPointer(job, enabled));
}

static int compare_references(const void *a, const void *b)
{
    const char *x = job_file_reference_name(*(cJSON *const *)a), *y = job_file_reference_name(*(cJSON *const *)b);
    return strcmp(x != NULL ? x : "", y != NULL ? y : "");
}

bool job_file_sort_depends(cJSON *job)
{
    cJSON *list = json_get(job, "depends_on");
    const size_t count = cJSON_IsArray(list) ? (size_t)cJSON_GetArraySize(list) : 0;
    if (count < 2)
        return true;
    cJSON **references = calloc(count, sizeof *references);
    if (references == NULL)
        return false;
    for (size_t i = 0; i < count; i++)
        references[i] = cJSON_DetachItemViaPointer(list, list->child);
    qsort(references, count, sizeof *references, compare_references);
    for (size_t i = 0; i < count; i++)
        (void)cJSON_AddItemToArray(list, references[i]); /* allocates nothing */
    free(references);
    return true;
}

/* --- answers --- */

bool job_file_is_cycle(const cJSON *problem)
{
    const cJSON *first = cJSON_GetArrayItem(json_get(problem, "errors"), 0);
    return json_has_string(first, "cause", "dependency_cycle");
}

static const char *key_of(const char *url)
{
    const char *slash = strrchr(url, '/');
    return slash != NULL ? slash + 1 : url;
}

const char *job_file_url(const cJSON *job)
{
    const char *url = json_get_string(job, "ping_url");
    return url != NULL ? url : json_get_string(job, "hook_url");
}

const char *job_file_url_member(const char *url)
{
    static const char path[] = "/hook/";
    const char *key = key_of(url);
    const bool is_hook = (size_t)(key - url) >= strlen(path) && strncmp(key - strlen(path), path, strlen(path)) == 0;
    return is_hook ? "hook_url" : "ping_url";
}

const char *job_file_new_url(const cJSON *answer, const char *before)
{
    const char *url = job_file_url(answer);
    return url != NULL && (before == NULL || strcmp(key_of(url), key_of(before)) != 0) ? url : NULL;
}

const char *job_file_zone(const cJSON *job)
{
    const char *of_round = json_get_string(job, "round_timezone");
    return of_round != NULL ? of_round : json_get_string(job, "timezone");
}

bool job_file_is_exported(const cJSON *job)
{
    static const char *const defaults[] = {"dst_gap", "day_match", "catchup_limit", "max_concurrent"};
    for (size_t i = 0; i < sizeof defaults / sizeof *defaults; i++)
        if (json_get(job, defaults[i]) == NULL)
            return false;
    return true;
}
