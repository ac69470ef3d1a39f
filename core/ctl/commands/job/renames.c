/* Files name jobs, so a job with another name is a new job. In a pipeline the old one would run beside it. */
#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/job/apply.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"

static const struct manifest_item *find_job(const struct manifest *manifest, const char *name)
{
    return name != NULL ? map_get(&manifest->names[KIND_JOB], name, strlen(name)) : NULL;
}

static bool has_parent(const cJSON *job, const char *name)
{
    const cJSON *parent;
    cJSON_ArrayForEach(parent, json_get(job, "depends_on")) {
        const char *own = job_file_reference_name(parent);
        if (own != NULL && name != NULL && strcmp(own, name) == 0)
            return true;
    }
    return false;
}

/* --- whether the new job is a copy of the old one --- */

static bool has_same_member(const cJSON *x, const cJSON *y, const char *name)
{
    const cJSON *own = json_get(x, name), *other = json_get(y, name);
    const bool has_none = cJSON_GetArraySize(own) + cJSON_GetArraySize(other) == 0 && !cJSON_IsString(own);
    return has_none || cJSON_Compare(own, other, true);
}

static bool has_same_parents(const cJSON *job, const cJSON *old)
{
    const cJSON *parents = json_get(job, "depends_on"), *parent;
    cJSON_ArrayForEach(parent, parents)
        if (!has_parent(old, job_file_reference_name(parent)))
            return false;
    return cJSON_GetArraySize(parents) == cJSON_GetArraySize(json_get(old, "depends_on"));
}

/* The server adds defaults to `config`, and has the short forms there. */
static bool does_the_same(const cJSON *job, const cJSON *old)
{
    const cJSON *config = json_get(old, "config"), *option;
    if (cJSON_HasObjectItem(job, "command"))
        return has_same_member(job, config, "command");
    if (cJSON_HasObjectItem(job, "webhook"))
        return cJSON_Compare(json_get(job, "webhook"), json_get(config, "url"), true);
    cJSON_ArrayForEach(option, json_get(job, "config"))
        if (!cJSON_Compare(option, json_get(config, option->string), true))
            return false;
    return cJSON_HasObjectItem(job, "config");
}

/* If the files have the parent, a step with the same tags was probably in them too, whatever it does. */
static bool may_replace(const struct manifest *manifest, const cJSON *job, const cJSON *old)
{
    const cJSON *parent = cJSON_GetArrayItem(json_get(job, "depends_on"), 0);
    if (!has_same_parents(job, old))
        return false;
    if (parent == NULL)
        return has_same_member(job, old, "schedule") && does_the_same(job, old);
    return does_the_same(job, old) ||
           (find_job(manifest, job_file_reference_name(parent)) != NULL && has_same_member(job, old, "tags"));
}

/* --- the warnings --- */

struct search {
    struct invocation *invocation;
    const struct manifest *manifest;
    const cJSON *pruned;
    cJSON *list; /* of the server's jobs; NULL: not read, or that has failed */
    bool has_read;
};

static bool is_pruned(const struct search *search, const char *name)
{
    const cJSON *job;
    cJSON_ArrayForEach(job, search->pruned)
        if (json_has_string(job, "name", name))
            return true;
    return false;
}

static void warn_of_old_job(struct search *search, const struct manifest_item *item)
{
    const cJSON *old;
    if (!search->has_read) /* it reports its error, which does not change what was applied */
        (void)rest_list(search->invocation, "/api/v1/jobs?fields=name,enabled,schedule,depends_on,config,tags", "jobs",
                        0, &search->list);
    search->has_read = true;
    cJSON_ArrayForEach(old, json_get(search->list, "jobs")) {
        const char *name = json_get_string(old, "name");
        if (name == NULL || find_job(search->manifest, name) != NULL || !json_has_true(old, "enabled") ||
            !may_replace(search->manifest, item->json, old) || is_pruned(search, name))
            continue;
        complain(item->label,
                 "warning: job \"%s\" is in no file, and keeps running beside this new job. If you have renamed it, "
                 "%s chronosctl job %s %s%s%s",
                 name, item->is_coming ? "first run:" : "run:", item->is_coming ? "update" : "delete", name,
                 item->is_coming ? " --name " : "", item->is_coming ? json_get_text(item->json, "name") : "");
        return;
    }
}

static bool is_first_job(const struct manifest_item *item)
{
    return cJSON_GetArraySize(json_get(item->json, "depends_on")) == 0;
}

/* Only a link between a new job and one that the server had leads to a request. */
void renames_warn(struct invocation *invocation, const struct manifest *manifest, const cJSON *pruned)
{
    struct search search = {.invocation = invocation, .manifest = manifest, .pruned = pruned};
    const struct manifest_item *warned = NULL;
    for (const struct manifest_item *item = manifest->items; item < manifest->items + manifest->count; item++) {
        const cJSON *references = json_get(item->json, "depends_on"), *reference;
        cJSON_ArrayForEach(reference, references) {
            const struct manifest_item *parent = find_job(manifest, job_file_reference_name(reference));
            const bool has_new_parent = parent != NULL && parent->is_new;
            const struct manifest_item *added = item->is_new ? item : parent;
            if (item->is_new == has_new_parent || added == warned || (has_new_parent && !is_first_job(parent)))
                continue;
            warn_of_old_job(&search, added);
            warned = added;
        }
    }
    cJSON_Delete(search.list);
}
