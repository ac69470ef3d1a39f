/* Names of removed members: one row of `meta` each, with the index of the removing entry. The number is limited; the
 * oldest one is deleted. */

#include "state/apply/apply_internal.h"
#include "state/nodes/maintenance.h"
#include "state/nodes/replacement.h"

/* Deletes the oldest name if there are REMOVED_NODES_MAX. */
static enum status make_space(struct apply *a)
{
    const struct row_key all = removed_key("");
    struct rows rows = apply_rows(a, &all);
    struct row_key oldest = all;
    uint64_t oldest_index = 0;
    uint32_t count = 0;
    struct bytes row;
    while (rows_next(&rows, &row)) {
        if (count++ > 0 && load_le64(row.data) >= oldest_index)
            continue;
        oldest_index = load_le64(row.data);
        oldest = rows.key;
    }
    enum status status = rows_end(&rows, STATUS_OK);
    if (status || count < REMOVED_NODES_MAX)
        return status;
    return apply_delete(a, &oldest);
}

enum status note_removed(struct apply *a, const char *name, bool is_removed)
{
    const struct row_key key = removed_key(name);
    uint8_t row[META_REMOVED_SIZE];
    if (!is_removed)
        return apply_drop(a, &key);
    TRY(node_end_drain(a, name));
    if (has_rule(a, RULE_HOMES))
        TRY(replacement_forget_heir(a, name));
    enum status status = apply_find(a, &key);
    if (status == STATUS_NOT_FOUND)
        status = make_space(a);
    if (status)
        return status;
    store_le64(row, a->result->index);
    return apply_put(a, &key, &(struct bytes){row, sizeof row});
}
