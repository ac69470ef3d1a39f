/* The keys of removed and replaced hosts: their agents learn of it however long they were away. */
#include "state/copies/apply/copies_internal.h"

static struct fleet_key key_of(enum copies_kind kind, uint32_t number, const uint8_t public_key[HOST_KEY_SIZE])
{
    struct fleet_key key = copies_host_key(kind, number, NULL);
    key_add_bytes(&key, public_key, HOST_KEY_SIZE);
    return key;
}

static enum status remove_tombstone(struct apply *a, struct copy_census *census, const uint8_t key[HOST_KEY_SIZE])
{
    struct state_view view = apply_view(a);
    const struct fleet_key tombstone = key_of(COPIES_TOMBSTONE, 0, key);
    uint32_t number = 0;
    enum status status = fleet_get_number(&view, STATE_COPIES, &tombstone, &number, a->err);
    if (status)
        return or_absent(status);
    census->tombstones--;
    status = drop_row(a, STATE_COPIES, tombstone);
    return status ? status : drop_row(a, STATE_COPIES, key_of(COPIES_GRAVE, number, key));
}

static enum status add_tombstone(struct apply *a, struct copy_census *census, const uint8_t key[HOST_KEY_SIZE])
{
    const uint32_t number = (uint32_t)++census->newest_tombstone;
    struct found_row oldest;
    enum status status = put_number(a, STATE_COPIES, key_of(COPIES_TOMBSTONE, 0, key), number);
    if (!status)
        status = put_number(a, STATE_COPIES, key_of(COPIES_GRAVE, number, key), 0);
    if (status || ++census->tombstones <= HOST_TOMBSTONES_MAX)
        return status;
    status = first_row(a, STATE_COPIES, copies_key(COPIES_GRAVE, NULL, 0), &oldest);
    return status ? status : remove_tombstone(a, census, oldest.key.bytes + 5);
}

enum status tombstones_follow_host(struct apply *a, const struct host_row *before, const struct host_row *after)
{
    struct state_view view = apply_view(a);
    struct copy_census census;
    if (before != NULL && after != NULL && memcmp(before->public_key, after->public_key, HOST_KEY_SIZE) == 0)
        return STATUS_OK;
    enum status status = state_get_copy_census(&view, &census, a->err);
    const int64_t count = census.tombstones;
    if (!status && after != NULL)
        status = remove_tombstone(a, &census, after->public_key);
    if (!status && before != NULL)
        status = add_tombstone(a, &census, before->public_key);
    return status || (before == NULL && count == census.tombstones) ? status : save_copy_census(a, &census);
}
