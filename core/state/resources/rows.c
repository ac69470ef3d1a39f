#include "state/resources/rows.h"

#include "lib/base/codec.h"

enum status resource_rows_change(struct bytes change, resource_row_function take, void *table, struct error *err)
{
    struct reader r = reader_of(change.data, change.size);
    struct bytes key = take_blob(&r), row = {r.at, (size_t)(r.end - r.at)};
    return take(table, key, row, err);
}

struct loading {
    uint8_t front; /* the first byte of each key */
    resource_row_function take;
    void *table;
    enum status status; /* the first error */
    struct error *err;
};

static bool load_row(void *arg, struct bytes key, struct bytes row)
{
    struct loading *loading = arg;
    struct error err;
    if (key.size == 0 || *(const uint8_t *)key.data != loading->front)
        return false;
    enum status status = loading->take(loading->table, key, row, &err);
    if (loading->status == STATUS_OK && status != STATUS_OK) {
        loading->status = status;
        *loading->err = err;
    }
    return true;
}

enum status resource_rows_load(struct state_view *view, enum resource_kind kind, resource_row_function take,
                               void *table, struct error *err)
{
    struct loading loading = {.front = (uint8_t)kind, .take = take, .table = table, .err = err};
    enum status status =
        state_walk_table(view, STATE_RESOURCES, (struct bytes){&loading.front, 1}, false, load_row, &loading, err);
    return status != STATUS_OK ? status : loading.status;
}
