#include "ctl/commands/locks.h"

#include <string.h>

#include "ctl/client/rest.h"
#include "ctl/commands/resources.h"
#include "lib/base/json_get.h"
#include "lib/base/nearest.h"

/* The first lock with this name or a later one. */
static cJSON *find_from(const cJSON *locks, const char *name)
{
    cJSON *lock = locks->child;
    while (lock != NULL && strcmp(json_get_text(lock, "name"), name) < 0)
        lock = lock->next;
    return lock;
}

cJSON *locks_find(const cJSON *locks, const char *name)
{
    cJSON *lock = find_from(locks, name);
    return json_has_string(lock, "name", name) ? lock : NULL;
}

/* NULL: no memory. Keeps the order of names. */
static cJSON *find_or_imply(cJSON *locks, const char *name)
{
    cJSON *later = find_from(locks, name);
    if (json_has_string(later, "name", name))
        return later;
    cJSON *lock = cJSON_CreateObject();
    if (!cJSON_AddItemToArray(locks, lock) || cJSON_AddStringToObject(lock, "name", name) == NULL ||
        cJSON_AddNumberToObject(lock, "capacity", 1) == NULL)
        return NULL;
    for (cJSON *next; later != NULL && later != lock; later = next) {
        next = later->next;
        (void)cJSON_AddItemToArray(locks, cJSON_DetachItemViaPointer(locks, later)); /* allocates nothing */
    }
    return lock;
}

static bool add_job(cJSON *locks, const cJSON *job)
{
    const cJSON *name;
    cJSON_ArrayForEach(name, json_get(job, "locks")) {
        if (!cJSON_IsString(name))
            continue;
        cJSON *lock = find_or_imply(locks, name->valuestring), *jobs = json_get(lock, "jobs");
        if (jobs == NULL && (jobs = cJSON_AddArrayToObject(lock, "jobs")) == NULL)
            return false;
        if (!cJSON_AddItemToArray(jobs, cJSON_CreateString(json_get_text(job, "name"))))
            return false;
    }
    return true;
}

int locks_read_with_jobs(struct invocation *invocation, cJSON **ret)
{
    const cJSON *job;
    cJSON *answer, *jobs = NULL;
    int code = resource_get_list(invocation, KIND_LOCK, &answer);
    if (code != EXIT_CODE_OK)
        return code;
    cJSON *locks = cJSON_DetachItemFromObjectCaseSensitive(answer, "locks");
    cJSON_Delete(answer);
    code = locks != NULL ? rest_list(invocation, "/api/v1/jobs?fields=name,locks", "jobs", 0, &jobs)
                         : complain_no_memory();
    cJSON_ArrayForEach(job, json_get(jobs, "jobs"))
        if (code == EXIT_CODE_OK && !add_job(locks, job))
            code = complain_no_memory();
    cJSON_Delete(jobs);
    if (code == EXIT_CODE_OK)
        *ret = locks;
    else
        cJSON_Delete(locks);
    return code;
}

/* Whether somebody has set the lock, or another job names it. `lock` may be NULL. */
static bool is_known(const cJSON *lock, const char *job)
{
    const cJSON *name;
    cJSON_ArrayForEach(name, json_get(lock, "jobs"))
        if (strcmp(name->valuestring, job) != 0)
            return true;
    return json_get_int(lock, "version", 0) > 0;
}

void locks_warn_of_typos(struct invocation *invocation, const cJSON *job)
{
    const char *own = json_get_text(job, "name");
    const cJSON *name, *other;
    cJSON *locks;
    if (!(arguments_has(&invocation->arguments, "lock") || arguments_has(&invocation->arguments, "add-lock")) ||
        locks_read_with_jobs(invocation, &locks) != EXIT_CODE_OK) /* it reports its error */
        return;
    cJSON_ArrayForEach(name, json_get(job, "locks")) {
        if (!cJSON_IsString(name) || is_known(locks_find(locks, name->valuestring), own))
            continue;
        cJSON_ArrayForEach(other, locks) {
            if (!is_typo_of(name->valuestring, json_get_text(other, "name")) || !is_known(other, own))
                continue;
            complain(NULL, "advice: no other job has the lock \"%s\"; did you mean \"%s\"?", name->valuestring,
                     json_get_text(other, "name"));
            break;
        }
    }
    cJSON_Delete(locks);
}
