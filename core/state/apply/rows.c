/* How apply reads and writes typed tables, and publishes their changes. */
#include <stdalign.h>

#include "state/apply/apply_internal.h"

enum status apply_buffer_failed(struct apply *a, const struct buffer *buffer, const char *what)
{
    return error_set(a->err, buffer->failed, "%s: %s", what,
                     buffer->failed == STATUS_NO_MEMORY ? "out of memory" : "larger than a row can be");
}

enum status apply_keep(struct apply *a, struct buffer *buffer, struct bytes row)
{
    buffer_clear(buffer);
    buffer_append(buffer, row.data, row.size);
    return buffer->failed ? apply_buffer_failed(a, buffer, "a row") : STATUS_OK;
}

enum status apply_missing(struct apply *a, const struct row_key *key)
{
    (void)error_set(a->err, STATUS_CORRUPT, "the row is missing"); /* returned below, with table and key */
    return key_wrap_error(key, a->err);
}

static uint32_t store_of(const struct apply *a, const struct row_key *key)
{
    return a->state->tables[key->table->store];
}

/* --- read --- */

enum status apply_need_sized(struct apply *a, const struct row_key *key, void *ret, size_t size)
{
    enum status status = row_get_sized(&a->view, key, ret, size, a->err);
    if (status == STATUS_NOT_FOUND)
        return apply_missing(a, key);
    return status;
}

static enum status take_first_key(struct rows *rows, struct row_key *ret)
{
    enum status status = rows_first_key(rows);
    if (status)
        return status;
    *ret = rows->key;
    return STATUS_OK;
}

enum status apply_first_key(struct apply *a, const struct row_key *prefix, struct row_key *ret)
{
    struct rows rows = apply_rows(a, prefix);
    return take_first_key(&rows, ret);
}

enum status apply_next_key(struct apply *a, const struct row_key *prefix, const struct row_key *after,
                           struct row_key *ret)
{
    struct rows rows = rows_after(&a->view, prefix, after, a->err);
    return take_first_key(&rows, ret);
}

static enum status list_keys(struct apply *a, const struct row_table *table, struct buffer *out)
{
    struct rows rows = apply_rows(a, KEY(table));
    while (rows_next_key(&rows))
        put_blob(out, rows.key.bytes, rows.key.size);
    return rows_end(&rows, out->failed ? apply_buffer_failed(a, out, "a list of keys") : STATUS_OK);
}

enum status apply_each_key(struct apply *a, const struct row_table *table,
                           enum status (*step)(struct apply *a, const struct row_key *key))
{
    struct buffer keys;
    struct row_key key;
    buffer_init(&keys, UINT32_MAX);
    enum status status = list_keys(a, table, &keys);
    struct reader r = reader_of(keys.data, keys.size);
    while (!status && key_parse(table, take_blob(&r), &key))
        status = step(a, &key);
    buffer_deinit(&keys);
    return status;
}

/* --- write --- */

struct buffer *apply_new_row(struct apply *a)
{
    buffer_clear(&a->state->row);
    return &a->state->row;
}

struct bytes apply_written(const struct apply *a)
{
    return (struct bytes){a->state->row.data, a->state->row.size};
}

static enum status put_encoded(struct apply *a, const struct row_key *key, uint32_t flags)
{
    if (a->state->row.failed)
        return apply_buffer_failed(a, &a->state->row, key->table->name);
    enum status status = store_put(&a->view.txn, store_of(a, key), key_bytes(key), apply_written(a), flags, a->err);
    if (status == STATUS_EXISTS)
        (void)error_set(a->err, STATUS_CORRUPT, "there is such a row already"); /* returned below, with table and key */
    return status ? key_wrap_error(key, a->err) : STATUS_OK;
}

enum status apply_put_row(struct apply *a, const struct row_key *key)
{
    return put_encoded(a, key, 0);
}

enum status apply_put_sized(struct apply *a, const struct row_key *key, const void *row, size_t size, uint32_t flags)
{
    row_encode_sized(key->table, row, size, apply_new_row(a));
    return put_encoded(a, key, flags);
}

static enum status put_zeros(struct apply *a, const struct row_key *key, uint32_t flags)
{
    static const alignas(max_align_t) uint8_t zeros[256];
    assert(key->table->row_size <= sizeof zeros);
    return apply_put_sized(a, key, zeros, key->table->row_size, flags);
}

enum status apply_put_key(struct apply *a, const struct row_key *key)
{
    return put_zeros(a, key, 0);
}

enum status apply_insert_key(struct apply *a, const struct row_key *key)
{
    return put_zeros(a, key, CHRONOS_PUT_NOOVERWRITE);
}

enum status apply_put_number(struct apply *a, const struct row_key *key, uint32_t number)
{
    return apply_put(a, key, &number);
}

/* --- delete --- */

enum status apply_delete(struct apply *a, const struct row_key *key)
{
    enum status status = store_delete(&a->view.txn, store_of(a, key), key_bytes(key), a->err);
    if (status == STATUS_NOT_FOUND)
        return apply_missing(a, key);
    return status ? key_wrap_error(key, a->err) : STATUS_OK;
}

enum status apply_drop(struct apply *a, const struct row_key *key)
{
    enum status status = or_absent(store_delete(&a->view.txn, store_of(a, key), key_bytes(key), a->err));
    return status ? key_wrap_error(key, a->err) : STATUS_OK;
}

/* The lowest key above all that have the prefix; empty: there is none. */
static struct row_key key_behind(const struct row_key *prefix)
{
    struct row_key key = *prefix;
    while (key.size > 0 && key.bytes[key.size - 1] == UINT8_MAX)
        key.size--;
    if (key.size > 0)
        key.bytes[key.size - 1]++;
    return key;
}

enum status apply_delete_range(struct apply *a, const struct row_key *first, const struct row_key *last, uint64_t max,
                               uint64_t *ret_count)
{
    const struct row_key end = key_behind(last);
    uint64_t count = 0;
    assert(first->table->store == last->table->store);
    if (store_delete_range(&a->view.txn, store_of(a, first), key_bytes(first), key_bytes(&end), max, &count, a->err))
        return key_wrap_error(first, a->err);
    if (ret_count != NULL)
        *ret_count = count;
    return STATUS_OK;
}

enum status apply_delete_all(struct apply *a, const struct row_key *prefix)
{
    return apply_delete_range(a, prefix, prefix, UINT64_MAX, NULL);
}

/* --- publish --- */

static enum status no_memory_for_changes(struct apply *a)
{
    return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the changes of a batch");
}

struct state_change *apply_add_change(struct apply *a, enum state_change_kind kind, uint64_t serial, struct bytes row)
{
    struct state_change *change = state_changes_add(a->changes, kind, serial);
    if (change == NULL)
        (void)no_memory_for_changes(a); /* the caller returns it */
    else if (row.size > 0)
        state_changes_row(a->changes, change, row);
    return change;
}

enum status apply_publish(struct apply *a, enum state_change_kind kind, const struct row_key *key, struct bytes row)
{
    struct state_change *change = state_changes_add(a->changes, kind, 0);
    if (change == NULL || !state_changes_keyed_row(a->changes, change, key_bytes(key), row))
        return no_memory_for_changes(a);
    return STATUS_OK;
}

enum status apply_put_published_sized(struct apply *a, enum state_change_kind kind, const struct row_key *key,
                                      const void *row, size_t size)
{
    enum status status = apply_put_sized(a, key, row, size, 0);
    if (status)
        return status;
    return apply_publish(a, kind, key, apply_written(a));
}

enum status apply_delete_published(struct apply *a, enum state_change_kind kind, const struct row_key *key)
{
    enum status status = apply_delete(a, key);
    if (status)
        return status;
    return apply_publish(a, kind, key, NO_BYTES);
}
