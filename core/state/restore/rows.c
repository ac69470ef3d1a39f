#include "state/restore/rows.h"

#include <string.h>

#include "lib/base/codec.h"

enum { ITEM_SIZE = RESTORES_SIZE / RESTORES_KEPT };

void restores_add(struct restores *restores, struct past_restore restore)
{
    struct past_restore *items = restores->items;
    if (restores->count == RESTORES_KEPT) {
        if (items[1].dropped_ms < items[0].dropped_ms)
            items[1].dropped_ms = items[0].dropped_ms;
        memmove(items, items + 1, --restores->count * sizeof *items);
    }
    items[restores->count++] = restore;
}

int64_t restores_dropped_ms(const struct restores *restores)
{
    int64_t latest_ms = 0;
    for (uint32_t i = 0; i < restores->count; i++)
        if (restores->items[i].dropped_ms > latest_ms)
            latest_ms = restores->items[i].dropped_ms;
    return latest_ms;
}

int64_t restores_newest_ms(const struct restores *restores)
{
    return restores->count > 0 ? restores->items[restores->count - 1].restored_ms : 0;
}

bool restore_lacks_report(int64_t restored_ms, const struct host_row *host)
{
    return restored_ms != 0 && host->link != 0 && !host->awaits_replacement && host->joined_ms <= restored_ms &&
           host->facts.restore_ms != restored_ms;
}

const struct past_restore *restores_find_dropping(const struct restores *restores, int64_t due_time_ms,
                                                  int64_t decided_ms)
{
    for (uint32_t i = 0; i < restores->count; i++)
        if (restores->items[i].dropped_ms >= due_time_ms)
            return restores->items[i].dropped_ms <= decided_ms ? &restores->items[i] : NULL;
    return NULL;
}

const struct past_restore *restores_find_before(const struct restores *restores, int64_t at_ms)
{
    for (uint32_t i = restores->count; i-- > 0;)
        if (restores->items[i].restored_ms <= at_ms)
            return &restores->items[i];
    return NULL;
}

void restores_encode(const struct restores *restores, uint8_t out[RESTORES_SIZE])
{
    memset(out, 0, RESTORES_SIZE);
    for (uint32_t i = 0; i < restores->count; i++, out += ITEM_SIZE) {
        store_le64(out, (uint64_t)restores->items[i].snapshot_ms);
        store_le64(out + 8, (uint64_t)restores->items[i].restored_ms);
        store_le64(out + 16, (uint64_t)restores->items[i].dropped_ms);
    }
}

enum status restores_decode(struct bytes row, struct restores *ret, struct error *err)
{
    if (row.size != 0 && row.size != RESTORES_SIZE)
        return error_set(err, STATUS_CORRUPT, "table meta: the row \"restores\" has %zu bytes instead of %d", row.size,
                         RESTORES_SIZE);
    ret->count = 0;
    for (size_t at = 0; at < row.size; at += ITEM_SIZE) {
        const uint8_t *item = (const uint8_t *)row.data + at;
        struct past_restore restore = {(int64_t)load_le64(item), (int64_t)load_le64(item + 8),
                                       (int64_t)load_le64(item + 16)};
        if (restore.restored_ms != 0)
            ret->items[ret->count++] = restore;
    }
    return STATUS_OK;
}
