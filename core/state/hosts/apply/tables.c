/* Small helpers for the tables about hosts. */
#include "state/hosts/apply/hosts_internal.h"

struct state_view apply_view(const struct apply *a)
{
    return (struct state_view){.state = a->state, .txn = a->txn, .stamp_ms = a->now_ms};
}

enum status put_number(struct apply *a, enum state_table table, struct fleet_key key, uint32_t number)
{
    uint8_t row[NUMBER_ROW_SIZE] = {ROW_FORMAT};
    store_le32(row + 1, number);
    return apply_put(a, table, FLEET_BYTES(key), (struct bytes){row, sizeof row});
}

enum status drop_row(struct apply *a, enum state_table table, struct fleet_key key)
{
    enum status status = or_absent(store_delete(&a->txn, a->state->tables[table], FLEET_BYTES(key), a->err));
    return status ? state_wrap_row(a->err, table, FLEET_BYTES(key)) : STATUS_OK;
}

enum status put_new_row(struct apply *a, enum state_table table, struct fleet_key key)
{
    return apply_put_row(a, table, FLEET_BYTES(key));
}

enum status follow_index(struct apply *a, struct fleet_key key, bool was_in, bool is_in)
{
    if (was_in == is_in)
        return STATUS_OK;
    return is_in ? put_number(a, STATE_FLEET, key, 0) : apply_delete(a, STATE_FLEET, FLEET_BYTES(key));
}

enum status first_row(struct apply *a, enum state_table table, struct fleet_key front, struct found_row *ret)
{
    struct state_view view = apply_view(a);
    return fleet_seek(&view, table, &front, front.size, false, ret, a->err);
}

struct id found_id(const struct found_row *found)
{
    struct id id = {{0}};
    if (found->key.size >= ID_SIZE)
        memcpy(id.bytes, found->key.bytes + found->key.size - ID_SIZE, ID_SIZE);
    return id;
}

struct state_change *publish_row(struct apply *a, enum state_change_kind kind, uint64_t serial)
{
    struct state_change *change = state_changes_add(a->changes, kind, serial);
    if (change != NULL)
        state_changes_row(a->changes, change, buffer_bytes(&a->state->row));
    else
        (void)error_set(a->err, STATUS_NO_MEMORY,
                        "out of memory for the changes of a batch"); /* the caller returns it */
    return change;
}

enum status load_census(struct apply *a, struct host_census *ret)
{
    struct state_view view = apply_view(a);
    return state_get_census(&view, ret, a->err);
}

enum status save_census(struct apply *a, const struct host_census *census)
{
    host_census_encode(census, apply_new_row(a));
    return publish_row(a, CHANGE_CENSUS, 0) ? put_new_row(a, STATE_FLEET, fleet_key(FLEET_CENSUS, NULL, 0))
                                            : STATUS_NO_MEMORY;
}

enum status ask_for_visit(struct apply *a, uint32_t host, uint64_t job)
{
    static const uint8_t row[VISIT_ROW_SIZE] = {ROW_FORMAT};
    struct fleet_key key = fleet_key_of(FLEET_VISIT, host, 0, NULL);
    struct found_row found;
    enum status status = first_row(a, STATE_FLEET, fleet_key_of(FLEET_LANE, host, job, NULL), &found);
    if (status)
        return or_absent(status);
    key_add_number(&key, job, SERIAL_KEY_SIZE);
    status = apply_put(a, STATE_FLEET, FLEET_BYTES(key), (struct bytes){row, sizeof row});
    return status ? status : ask_for_census_step(a);
}

enum status ask_for_census_step(struct apply *a)
{
    struct host_census census;
    enum status status = load_census(a, &census);
    if (status || census.visit_ms != 0)
        return status;
    census.visit_ms = a->now_ms;
    return save_census(a, &census);
}
