#include "state/resources/rows.h"

#include "lib/base/codec.h"
#include "state/tables.h"

enum status resource_rows_change(struct bytes change, resource_row_function take, void *table, struct error *err)
{
    struct reader r = reader_of(change.data, change.size);
    struct bytes key = take_blob(&r), row = {r.at, (size_t)(r.end - r.at)};
    return take(table, key, row, err);
}

enum status resource_rows_load(struct state_view *view, enum resource_kind kind, resource_row_function take,
                               void *table, struct error *err)
{
    struct error later;
    struct rows rows = rows_of(view, KEY(&resources_table, kind), &later);
    enum status first = STATUS_OK;
    while (rows_next_key(&rows)) {
        const enum status status = take(table, key_bytes(&rows.key), rows.bytes, first ? &later : err);
        if (!first)
            first = status;
    }
    if (rows_end(&rows, STATUS_OK) == STATUS_OK)
        return first;
    *err = later;
    return err->code;
}
