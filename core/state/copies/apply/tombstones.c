/* The keys of removed and replaced hosts: their agents learn of it however long they were away. */
#include "state/copies/apply/copies_internal.h"
#include "state/copies/read.h"

static enum status remove_tombstone(struct apply *a, struct copy_census *census, const uint8_t key[HOST_KEY_SIZE])
{
    uint32_t number;
    enum status status = apply_get(a, KEY(&tombstones_table, key), &number);
    if (status)
        return or_absent(status);
    census->tombstones--;
    status = apply_drop(a, KEY(&tombstones_table, key));
    if (status)
        return status;
    return apply_drop(a, KEY(&tombstone_order_table, number, key));
}

static enum status add_tombstone(struct apply *a, struct copy_census *census, const uint8_t key[HOST_KEY_SIZE])
{
    const uint32_t number = (uint32_t)++census->newest_tombstone;
    const int64_t most = has_rule(a, RULE_MORE_HOSTS) ? HOST_TOMBSTONES_MAX : OLD_HOST_TOMBSTONES_MAX;
    struct row_key oldest;
    enum status status = apply_put_number(a, KEY(&tombstones_table, key), number);
    if (status)
        return status;
    status = apply_put_key(a, KEY(&tombstone_order_table, number, key));
    if (status || ++census->tombstones <= most)
        return status;
    status = apply_first_key(a, KEY(&tombstone_order_table), &oldest);
    if (status)
        return status;
    return remove_tombstone(a, census, key_value(&oldest, 1).data);
}

enum status tombstones_follow_host(struct apply *a, const struct host_row *before, const struct host_row *after)
{
    struct copy_census census;
    if (before != NULL && after != NULL && memcmp(before->public_key, after->public_key, HOST_KEY_SIZE) == 0)
        return STATUS_OK;
    enum status status = state_get_copy_census(&a->view, &census, a->err);
    const int64_t count = census.tombstones;
    if (!status && after != NULL)
        status = remove_tombstone(a, &census, after->public_key);
    if (!status && before != NULL)
        status = add_tombstone(a, &census, before->public_key);
    return status || (before == NULL && count == census.tombstones) ? status : save_copy_census(a, &census);
}
