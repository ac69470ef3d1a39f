/* Locks that jobs share: an attempt takes all of its job's locks with its assignment, and frees them when it ends. */
#include <string.h>

#include "lib/base/json.h"
#include "state/apply/apply_internal.h"
#include "state/rows/members.h"

static enum status count_holders(struct apply *a, const char *lock, int64_t *ret)
{
    struct store_cursor cursor;
    struct holder_key front = holder_key(lock, NULL);
    struct bytes from = {front.bytes, front.size};
    enum status status = store_cursor_open(&a->txn, a->state->tables[STATE_HOLDERS], &cursor, a->err);
    if (status)
        return error_wrap(a->err, "table holders");
    *ret = 0;
    for (int32_t op = CHRONOS_CURSOR_SEEK_GE; !status; op = CHRONOS_CURSOR_NEXT) {
        struct bytes key, row;
        status = store_cursor_move(&cursor, op, from, &key, &row, a->err);
        if (status || key.size < front.size || memcmp(key.data, front.bytes, front.size) != 0)
            break;
        ++*ret;
    }
    store_cursor_close(&cursor);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* {"capacity": n}; the API has checked it. Without memory the entry fails: another capacity than on other nodes would
 * make the states differ. */
static enum status read_capacity(struct apply *a, struct bytes document, int64_t *ret)
{
    cJSON *json = NULL;
    enum status status = json_parse(document.data, document.size, &json, a->err);
    if (status)
        return status == STATUS_NO_MEMORY ? error_wrap(a->err, "the capacity of a lock") : STATUS_OK;
    const cJSON *value = cJSON_GetObjectItemCaseSensitive(json, "capacity");
    if (cJSON_IsNumber(value) && value->valuedouble >= 1 && value->valuedouble <= LOCK_CAPACITY_MAX)
        *ret = (int64_t)value->valuedouble;
    cJSON_Delete(json);
    return STATUS_OK;
}

/* 1 unless the lock was given another one. */
static enum status capacity_of(struct apply *a, const char *lock, int64_t *ret)
{
    struct resource_key key = resource_key(RESOURCE_LOCK, lock);
    struct bytes row;
    struct resource_row resource;
    *ret = 1;
    enum status status = apply_get(a, STATE_RESOURCES, (struct bytes){key.bytes, key.size}, &row);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    status = resource_row_decode(row, &resource, a->err);
    if (status)
        return state_wrap_row(a->err, STATE_RESOURCES, (struct bytes){key.bytes, key.size});
    return read_capacity(a, resource.document, ret);
}

enum status take_locks(struct apply *a, const struct job_spec *spec, struct open_run *run, bool *ret)
{
    static const uint8_t row[] = {ROW_FORMAT};
    enum status status = STATUS_OK;
    *ret = true;
    for (const char *lock = NULL; !status && *ret && (lock = texts_next(spec->rules.locks, lock)) != NULL;) {
        int64_t held = 0, capacity = 0;
        status = count_holders(a, lock, &held);
        if (!status)
            status = capacity_of(a, lock, &capacity);
        *ret = !status && held < capacity;
    }
    if (status || !*ret)
        return status;
    for (const char *lock = NULL; !status && (lock = texts_next(spec->rules.locks, lock)) != NULL;) {
        struct holder_key key = holder_key(lock, &run->execution);
        status = apply_insert(a, STATE_HOLDERS, (struct bytes){key.bytes, key.size}, (struct bytes){row, sizeof row});
    }
    run->extras.locks = spec->rules.locks;
    bool is_fenced = has_rule(a, RULE_FENCING) && spec->rules.locks.size > 0;
    return status || !is_fenced ? status : next_fencing_number(a, &run->extras.fencing_number);
}

enum status free_locks(struct apply *a, struct open_run *run)
{
    enum status status = STATUS_OK;
    for (const char *lock = NULL; !status && (lock = texts_next(run->extras.locks, lock)) != NULL;) {
        struct holder_key key = holder_key(lock, &run->execution);
        status = apply_delete(a, STATE_HOLDERS, (struct bytes){key.bytes, key.size});
    }
    run->extras.locks = (struct bytes){NULL, 0};
    return status;
}
