/* Whether a row is valid for its table and key. For tables that others wrote: snapshots, `chronos store check`. */
#include <stdalign.h>

#include "state/state_internal.h"

#define X(table) &table,
const struct row_table *const row_tables[] = {ROW_TABLES(X) NULL};
#undef X

enum status state_parse_key(enum state_table store, struct bytes key, struct row_key *ret, struct error *err)
{
    for (const struct row_table *const *table = row_tables; *table != NULL; table++)
        if ((*table)->store == store && key_parse(*table, key, ret))
            return STATUS_OK;
    return error_set(err, STATUS_CORRUPT, "the key has an impossible size or value");
}

enum status state_parse_row(const struct row_key *key, struct bytes row, void *ret, struct error *err)
{
    const struct row_table *table = key->table;
    assert(table->row_size <= ROW_STRUCT_MAX);
    enum status status = row_decode_sized(table, key, row, ret, table->row_size, err);
    if (status)
        return status;
    if (table->is_valid != NULL && !table->is_valid(key, ret))
        return error_set(err, STATUS_CORRUPT, "a row of %s holds an impossible value, or belongs to another key",
                         table->name);
    return STATUS_OK;
}

enum status state_check_row(enum state_table table, struct bytes key, struct bytes row, struct error *err)
{
    alignas(max_align_t) uint8_t decoded[ROW_STRUCT_MAX];
    struct row_key parsed;
    assert(table < STATE_TABLE_COUNT);
    enum status status = state_parse_key(table, key, &parsed, err);
    if (status)
        return status;
    return state_parse_row(&parsed, row, decoded, err);
}
