/* Names of removed members: one row of `meta` each, with the index of the removing entry. The number is limited; the
 * oldest one is deleted. */
#include <string.h>

#include "state/apply/apply_internal.h"

struct listed {
    uint32_t count;
    uint64_t oldest;               /* index of its entry */
    struct removed_key oldest_key; /* valid if count > 0 */
};

static enum status look(struct apply *a, struct bytes key, struct bytes row, struct listed *ret)
{
    enum state_meta_row which;
    enum status status = state_check_meta_row(key, row, &which, a->err);
    if (status)
        return state_wrap_row(a->err, STATE_META, key);
    uint64_t entry = load_le64(row.data);
    if (ret->count++ == 0 || entry < ret->oldest) {
        ret->oldest = entry;
        ret->oldest_key.size = key.size;
        memcpy(ret->oldest_key.text, key.data, key.size); /* state_check_meta_row has checked the size */
    }
    return STATUS_OK;
}

static enum status list(struct apply *a, struct listed *ret)
{
    struct store_cursor cursor;
    struct removed_key first = removed_key("");
    enum status status = store_cursor_open(&a->txn, a->state->tables[STATE_META], &cursor, a->err);
    if (status)
        return error_wrap(a->err, "table meta");
    *ret = (struct listed){.count = 0};
    for (int32_t op = CHRONOS_CURSOR_SEEK_GE; !status; op = CHRONOS_CURSOR_NEXT) {
        struct bytes key, row;
        status = store_cursor_move(&cursor, op, (struct bytes){first.text, first.size}, &key, &row, a->err);
        if (status || !is_removed_key(key))
            break;
        status = look(a, key, row, ret);
    }
    store_cursor_close(&cursor);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status note_removed(struct apply *a, const char *name, bool is_removed)
{
    struct removed_key key = removed_key(name);
    struct bytes known, row_key = {key.text, key.size};
    struct listed listed = {.count = 0};
    uint8_t row[META_REMOVED_SIZE];
    enum status status = apply_get(a, STATE_META, row_key, &known);
    bool is_known = status == STATUS_OK;
    if (status && status != STATUS_NOT_FOUND)
        return status;
    if (!is_removed)
        return is_known ? apply_delete(a, STATE_META, row_key) : STATUS_OK;
    status = is_known ? STATUS_OK : list(a, &listed);
    if (!status && listed.count >= REMOVED_NODES_MAX)
        status = apply_delete(a, STATE_META, (struct bytes){listed.oldest_key.text, listed.oldest_key.size});
    store_le64(row, a->result->index);
    return status ? status : apply_put(a, STATE_META, row_key, (struct bytes){row, sizeof row});
}
