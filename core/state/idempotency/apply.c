/* Idempotency keys: a request with a key takes effect once, and a repetition gets the same response while the key is
 * kept (docs/guides/clients.md, "Idempotency"). Keys expire by log time, so every node deletes a key with
 * the same entry; an index by time limits the work. */
#include <string.h>

#include "state/idempotency/apply_internal.h"

/* --- number of keys per principal --- */

static enum status load_count(struct apply *a, const char *principal, uint32_t *ret)
{
    const struct row_key key = principal_key(principal);
    return apply_get_or_zeros(a, &key, ret);
}

static enum status save_count(struct apply *a, const char *principal, uint32_t count)
{
    const struct row_key key = principal_key(principal);
    return count > 0 ? apply_put_number(a, &key, count) : apply_delete(a, &key);
}

/* --- expired keys --- */

static enum status remove_row(struct apply *a, const uint8_t *digest, const struct idempotency_row *row)
{
    uint32_t count;
    enum status status = load_count(a, row->principal, &count);
    if (status)
        return status;
    if (count == 0 || a->state->work.idempotency_count == 0)
        return error_set(a->err, STATUS_CORRUPT, "table idempotency holds more than is counted");
    a->state->work.idempotency_count--;
    status = save_count(a, row->principal, count - 1);
    if (status)
        return status;
    status = apply_delete(a, KEY(&idempotency_by_time_table, row->created_ms, digest));
    if (status)
        return status;
    return apply_delete(a, KEY(&idempotency_table, digest));
}

/* Deletes the row of `idempotency` that this key of `idempotency_by_time` refers to, if it has expired; otherwise
 * NOT_FOUND. */
static enum status expire_listed(struct apply *a, const struct row_key *listed)
{
    const int64_t created_ms = (int64_t)key_number(listed, 0);
    const uint8_t *digest = key_value(listed, 1).data;
    struct idempotency_row row;
    if (created_ms >= 0 && !idempotency_is_over(created_ms, a->now_ms))
        return STATUS_NOT_FOUND;
    enum status status = apply_need(a, KEY(&idempotency_table, digest), &row);
    if (status)
        return status;
    if (row.created_ms != created_ms)
        return apply_missing(a, KEY(&idempotency_table, digest));
    return remove_row(a, digest, &row);
}

enum status idempotency_expire(struct apply *a, uint32_t max, bool *ret_more)
{
    struct rows rows = apply_rows(a, KEY(&idempotency_by_time_table));
    enum status status = STATUS_OK;
    for (uint32_t count = 0; !status && count < max && rows_next_key(&rows); count++)
        status = expire_listed(a, &rows.key);
    *ret_more = status == STATUS_OK && rows.status == STATUS_OK;
    return or_absent(rows_end(&rows, status));
}

enum status idempotency_forget(struct apply *a)
{
    static const struct row_table *const tables[] = {&idempotency_table, &idempotency_by_time_table,
                                                     &idempotency_counts_table};
    for (size_t i = 0; i < COUNT(tables); i++) {
        enum status status = apply_delete_all(a, KEY(tables[i]));
        if (status)
            return status;
    }
    a->state->work.idempotency_count = 0;
    return STATUS_OK;
}

/* --- a command with a key --- */

/* Returns the result of the first command with this key. */
static enum status replay(struct apply *a, const struct idempotency *idempotency, const struct idempotency_row *row)
{
    if (memcmp(idempotency->request, row->request, sizeof row->request) != 0)
        return apply_refuse(a, STATUS_IDEMPOTENCY_KEY_REUSED);
    a->result->id = row->resource;
    a->result->replayed_status = row->http_status;
    return STATUS_OK;
}

static bool is_of_hook(const struct apply *a, const struct idempotency *idempotency)
{
    return has_rule(a, RULE_HOOKS) && principal_is_hook(idempotency->principal);
}

/* *ret: one more key fits. Hooks leave half of all keys to tokens, because strangers decide how many events come. */
static enum status has_room(struct apply *a, const struct idempotency *idempotency, bool *ret)
{
    uint32_t count = 0;
    bool ignored;
    enum status status = idempotency_expire(a, IDEMPOTENCY_EXPIRE_MAX, &ignored);
    if (!status)
        status = load_count(a, idempotency->principal, &count);
    const uint64_t all = a->state->work.idempotency_count;
    *ret = is_of_hook(a, idempotency) ? count < HOOK_DELIVERIES_MAX && all < IDEMPOTENCY_ROWS_MAX / 2
                                      : count < IDEMPOTENCY_ROWS_OF_ONE_MAX && all < IDEMPOTENCY_ROWS_MAX;
    return status;
}

enum status idempotency_look(struct apply *a, const struct idempotency *idempotency, bool *ret_decided)
{
    struct idempotency_row row;
    bool fits;
    enum status status = apply_get(a, KEY(&idempotency_table, idempotency->key), &row);
    *ret_decided = status == STATUS_OK && !idempotency_is_over(row.created_ms, a->now_ms);
    if (*ret_decided)
        return replay(a, idempotency, &row);
    if (!status)
        status = remove_row(a, idempotency->key, &row);
    if (!status || status == STATUS_NOT_FOUND)
        status = has_room(a, idempotency, &fits);
    if (status || fits)
        return status;
    *ret_decided = true;
    return apply_refuse(a, STATUS_IDEMPOTENCY_KEYS_FULL);
}

enum status idempotency_keep(struct apply *a, const struct idempotency *idempotency)
{
    struct idempotency_row item = {
        .http_status = idempotency->http_status, .resource = a->result->id, .created_ms = a->now_ms};
    uint32_t count;
    if (is_of_hook(a, idempotency))
        item.created_ms += (HOOK_DELIVERY_KEPT_HOURS - IDEMPOTENCY_KEPT_HOURS) * INT64_C(3600000);
    memcpy(item.principal, idempotency->principal, sizeof item.principal);
    memcpy(item.request, idempotency->request, sizeof item.request);
    enum status status = apply_insert(a, KEY(&idempotency_table, idempotency->key), &item);
    if (status)
        return status;
    status = apply_insert_key(a, KEY(&idempotency_by_time_table, item.created_ms, idempotency->key));
    if (status)
        return status;
    status = load_count(a, idempotency->principal, &count);
    if (status)
        return status;
    a->state->work.idempotency_count++;
    return save_count(a, idempotency->principal, count + 1);
}
