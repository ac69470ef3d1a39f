/* Locks that jobs share: an attempt takes all of its job's locks with its assignment, and frees them when it ends. */

#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "state/rows/members.h"
#include "state/runs/apply/runs_internal.h"

/* {"capacity": n}; the API has checked it. Without memory the entry fails: another capacity than on other nodes would
 * make the states differ. */
static enum status read_capacity(struct apply *a, struct bytes document, int64_t *ret)
{
    cJSON *json = NULL;
    enum status status = json_parse(document.data, document.size, &json, a->err);
    if (status)
        return status == STATUS_NO_MEMORY ? error_wrap(a->err, "the capacity of a lock") : STATUS_OK;
    const cJSON *value = json_get(json, "capacity");
    if (cJSON_IsNumber(value) && value->valuedouble >= 1 && value->valuedouble <= LOCK_CAPACITY_MAX)
        *ret = (int64_t)value->valuedouble;
    cJSON_Delete(json);
    return STATUS_OK;
}

/* 1 unless the lock was given another one. */
static enum status capacity_of(struct apply *a, const char *lock, int64_t *ret)
{
    struct resource_row resource;
    *ret = 1;
    enum status status = apply_get(a, KEY(&resources_table, RESOURCE_LOCK, lock), &resource);
    if (status)
        return or_absent(status);
    return read_capacity(a, resource.document, ret);
}

enum status take_locks(struct apply *a, const struct job_spec *spec, struct open_run *run, bool *ret)
{
    enum status status = STATUS_OK;
    *ret = true;
    for (const char *lock = NULL; !status && *ret && (lock = texts_next(spec->rules.locks, lock)) != NULL;) {
        uint32_t held = 0;
        int64_t capacity = 0;
        status = rows_count(&a->view, KEY(&holders_table, lock), UINT32_MAX, &held, a->err);
        if (!status)
            status = capacity_of(a, lock, &capacity);
        *ret = !status && policy_grants_lock(held, capacity, false); /* the leader keeps the order */
    }
    return status || !*ret ? status : hold_locks(a, spec, run);
}

enum status hold_locks(struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    enum status status = STATUS_OK;
    for (const char *lock = NULL; !status && (lock = texts_next(spec->rules.locks, lock)) != NULL;)
        status = apply_insert_key(a, KEY(&holders_table, lock, &run->execution));
    run->extras.locks = spec->rules.locks;
    bool is_fenced = has_rule(a, RULE_FENCING) && spec->rules.locks.size > 0;
    return status || !is_fenced ? status : next_fencing_number(a, &run->extras.fencing_number);
}

enum status free_locks(struct apply *a, struct open_run *run)
{
    enum status status = STATUS_OK;
    for (const char *lock = NULL; !status && (lock = texts_next(run->extras.locks, lock)) != NULL;)
        status = apply_delete(a, KEY(&holders_table, lock, &run->execution));
    run->extras.locks = (struct bytes){NULL, 0};
    return status;
}
