/* INVENTORY, and the entries of removed hosts. */
#include "state/inventory/apply_internal.h"

#include "state/hosts/apply/hosts_internal.h"
#include "state/inventory/keys_internal.h"

/* The first host that has an entry stores it. */
static enum status add_use(struct apply *a, uint32_t host, const struct inventory_change *change)
{
    const struct row_key *count = KEY(&entry_counts_table, &change->id);
    uint32_t hosts;
    enum status status = apply_get_or_zeros(a, count, &hosts);
    if (status)
        return status;
    status = apply_put_key(a, KEY(&entry_hosts_table, &change->id, host));
    if (status)
        return status;
    status = apply_put_number(a, count, hosts + 1);
    if (status || hosts > 0)
        return status;
    return apply_put(a, KEY(&entries_table, &change->id), &change->entry);
}

/* The last host that has an entry frees it. */
static enum status drop_use(struct apply *a, uint32_t host, const struct id *id)
{
    const struct row_key *count = KEY(&entry_counts_table, id);
    uint32_t hosts;
    enum status status = apply_get_or_zeros(a, count, &hosts);
    if (status)
        return status;
    status = apply_drop(a, KEY(&entry_hosts_table, id, host));
    if (status)
        return status;
    if (hosts > 1)
        return apply_put_number(a, count, hosts - 1);
    status = apply_drop(a, KEY(&entries_table, id));
    if (status)
        return status;
    return apply_drop(a, count);
}

static enum status drop_places(struct apply *a, uint32_t host, const struct id *id)
{
    enum status status = apply_drop(a, KEY(&entry_places_table, host, id));
    if (status)
        return status;
    return drop_use(a, host, id);
}

static enum status apply_change(struct apply *a, uint32_t host, const struct inventory_change *change,
                                struct inventory_head *head)
{
    const struct row_key *key = KEY(&entry_places_table, host, &change->id);
    struct entry_places stored;
    struct bytes entry = change->entry;
    enum status status = apply_get(a, key, &stored);
    if (or_absent(status))
        return status;
    const bool was_there = status == STATUS_OK;
    if (was_there) {
        head->entries--;
        head->bytes -= (int64_t)(stored.places.size + stored.entry_size);
    }
    if (change->places.size == 0)
        return was_there ? drop_places(a, host, &change->id) : STATUS_OK;
    status = or_absent(apply_get(a, KEY(&entries_table, &change->id), &entry));
    if (status)
        return status;
    head->entries++;
    head->bytes += (int64_t)(entry.size + change->places.size);
    status = apply_put(a, key, &(struct entry_places){(uint32_t)entry.size, change->places});
    if (status || was_there)
        return status;
    return add_use(a, host, change);
}

/* NOT_FOUND: an entry that the command does not bring has gone with its last host. */
static enum status check_changes(struct apply *a)
{
    struct reader r = a->body;
    struct bytes entry;
    enum status status = STATUS_OK;
    while (!status && !r.failed && r.at < r.end) {
        const struct inventory_change change = take_inventory_change(&r);
        if (!r.failed && change.places.size > 0 && change.entry.size == 0)
            status = state_get_entry(&a->view, &change.id, &entry, a->err);
    }
    return r.failed ? apply_malformed(a) : status;
}

static enum status write_rest(struct apply *a, const struct inventory_command *command, struct inventory_head *head)
{
    const struct row_key *notes = KEY(&inventory_notes_table, command->host);
    head->version++;
    head->upload = command->upload;
    head->changed_ms = a->wall_ms;
    head->left_out = command->left_out;
    memcpy(head->digest, command->digest, sizeof head->digest);
    enum status status = apply_put(a, KEY(&inventories_table, command->host), head);
    if (status || !command->sets_notes)
        return status;
    return command->notes.size > 0 ? apply_put(a, notes, &command->notes) : apply_drop(a, notes);
}

enum status apply_inventory(struct apply *a)
{
    struct inventory_command command;
    struct inventory_head head = {.version = 0};
    struct host_row host;
    take_inventory_command(&a->body, &command);
    if (a->body.failed)
        return apply_malformed(a);
    enum status status = state_get_host(&a->view, command.host, &host, a->err);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    status = or_absent(state_get_inventory(&a->view, command.host, &head, a->err));
    if (!status)
        status = head.version == command.version ? check_changes(a) : STATUS_NOT_FOUND;
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, STATUS_STALE) : status;
    while (!status && a->body.at < a->body.end) {
        const struct inventory_change change = take_inventory_change(&a->body);
        status = apply_change(a, command.host, &change, &head);
    }
    return status ? status : write_rest(a, &command, &head);
}

/* --- removed hosts --- */

static enum status ask_for_step(struct apply *a)
{
    struct host_census census;
    enum status status = load_census(a, &census);
    census.visit_ms = a->now_ms;
    return status ? status : save_census(a, &census);
}

enum status inventory_forget_host(struct apply *a, uint32_t host)
{
    struct inventory_head head;
    enum status status = state_get_inventory(&a->view, host, &head, a->err);
    if (status)
        return or_absent(status);
    status = apply_drop(a, KEY(&inventories_table, host));
    if (!status)
        status = apply_drop(a, KEY(&inventory_notes_table, host));
    if (!status)
        status = apply_put_key(a, KEY(&removed_inventories_table, host));
    return status ? status : ask_for_step(a);
}

enum status inventory_free_removed(struct apply *a)
{
    struct row_key gone;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < HOST_BATCH_MAX && !status; i++) {
        struct id id = {{0}};
        status = apply_first_key(a, KEY(&removed_inventories_table), &gone);
        if (status)
            return or_absent(status);
        const uint32_t host = (uint32_t)key_number(&gone, 0);
        status = state_next_entry_of_host(&a->view, host, &id, a->err);
        if (status == STATUS_NOT_FOUND)
            status = apply_drop(a, &gone);
        else if (!status)
            status = drop_places(a, host, &id);
    }
    return status ? status : ask_for_step(a);
}
