/* INVENTORY, and the entries of removed hosts. */
#include "state/inventory/apply_internal.h"

#include "state/hosts/apply/hosts_internal.h"
#include "state/inventory/keys_internal.h"

static enum status put_bytes(struct apply *a, struct fleet_key key, struct bytes front, struct bytes bytes)
{
    struct buffer *row = apply_new_row(a);
    put_u8(row, ROW_FORMAT);
    buffer_append(row, front.data, front.size);
    buffer_append(row, bytes.data, bytes.size);
    return put_new_row(a, STATE_INVENTORY, key);
}

/* Adds the host to the users of the entry, or takes it away. The first one stores the entry, the last one frees it. */
static enum status count_use(struct apply *a, uint32_t host, const struct inventory_change *change, bool adds)
{
    const struct fleet_key count = inventory_key(INVENTORY_COUNT, 0, &change->id),
                           entry = inventory_key(INVENTORY_ENTRY, 0, &change->id),
                           use = inventory_key(INVENTORY_USE, host, &change->id);
    struct state_view view = apply_view(a);
    uint32_t hosts = 0;
    enum status status = or_absent(fleet_get_number(&view, STATE_INVENTORY, &count, &hosts, a->err));
    if (!status)
        status = adds ? put_number(a, STATE_INVENTORY, use, 0) : drop_row(a, STATE_INVENTORY, use);
    if (!status && adds && hosts == 0)
        status = put_bytes(a, entry, (struct bytes){NULL, 0}, change->entry);
    if (status || adds || hosts > 1)
        return status ? status : put_number(a, STATE_INVENTORY, count, adds ? hosts + 1 : hosts - 1);
    status = drop_row(a, STATE_INVENTORY, entry);
    return status ? status : drop_row(a, STATE_INVENTORY, count);
}

static enum status drop_places(struct apply *a, uint32_t host, const struct id *id)
{
    enum status status = drop_row(a, STATE_INVENTORY, inventory_key(INVENTORY_PLACES, host, id));
    return status ? status : count_use(a, host, &(struct inventory_change){.id = *id}, false);
}

static enum status apply_change(struct apply *a, uint32_t host, const struct inventory_change *change,
                                struct inventory_head *head)
{
    const struct fleet_key key = inventory_key(INVENTORY_PLACES, host, &change->id);
    struct state_view view = apply_view(a);
    struct bytes stored, entry = change->entry;
    uint8_t entry_size[4];
    enum status status = state_get_entry_places(&view, host, &change->id, &stored, a->err);
    const bool was_there = !status;
    if (was_there) {
        head->entries--;
        head->bytes -= (int64_t)(stored.size + load_le32((const char *)stored.data - sizeof entry_size));
    }
    if (or_absent(status) || change->places.size == 0)
        return was_there ? drop_places(a, host, &change->id) : or_absent(status);
    status = or_absent(state_get_entry(&view, &change->id, &entry, a->err));
    head->entries++;
    head->bytes += (int64_t)(entry.size + change->places.size);
    store_le32(entry_size, (uint32_t)entry.size);
    if (!status)
        status = put_bytes(a, key, (struct bytes){entry_size, sizeof entry_size}, change->places);
    return status || was_there ? status : count_use(a, host, change, true);
}

/* NOT_FOUND: an entry that the command does not bring has gone with its last host. */
static enum status check_changes(struct apply *a)
{
    struct state_view view = apply_view(a);
    struct reader r = a->body;
    struct bytes entry;
    enum status status = STATUS_OK;
    while (!status && !r.failed && r.at < r.end) {
        const struct inventory_change change = take_inventory_change(&r);
        if (!r.failed && change.places.size > 0 && change.entry.size == 0)
            status = state_get_entry(&view, &change.id, &entry, a->err);
    }
    return r.failed ? apply_malformed(a) : status;
}

static enum status write_rest(struct apply *a, const struct inventory_command *command, struct inventory_head *head)
{
    const struct fleet_key notes = inventory_key(INVENTORY_NOTES, command->host, NULL);
    head->version++;
    head->upload = command->upload;
    head->changed_ms = a->wall_ms;
    head->left_out = command->left_out;
    memcpy(head->digest, command->digest, sizeof head->digest);
    inventory_head_encode(head, apply_new_row(a));
    enum status status = put_new_row(a, STATE_INVENTORY, inventory_key(INVENTORY_HEAD, command->host, NULL));
    if (status || !command->sets_notes)
        return status;
    return command->notes.size > 0 ? put_bytes(a, notes, (struct bytes){NULL, 0}, command->notes)
                                   : drop_row(a, STATE_INVENTORY, notes);
}

enum status apply_inventory(struct apply *a)
{
    struct state_view view = apply_view(a);
    struct inventory_command command;
    struct inventory_head head = {.version = 0};
    struct host_row host;
    take_inventory_command(&a->body, &command);
    if (a->body.failed)
        return apply_malformed(a);
    enum status status = state_get_host(&view, command.host, &host, a->err);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    status = or_absent(state_get_inventory(&view, command.host, &head, a->err));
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
    struct state_view view = apply_view(a);
    struct inventory_head head;
    enum status status = state_get_inventory(&view, host, &head, a->err);
    if (status)
        return or_absent(status);
    status = drop_row(a, STATE_INVENTORY, inventory_key(INVENTORY_HEAD, host, NULL));
    if (!status)
        status = drop_row(a, STATE_INVENTORY, inventory_key(INVENTORY_NOTES, host, NULL));
    if (!status)
        status = put_number(a, STATE_INVENTORY, inventory_key(INVENTORY_GONE, host, NULL), 0);
    return status ? status : ask_for_step(a);
}

enum status inventory_free_removed(struct apply *a)
{
    struct state_view view = apply_view(a);
    struct found_row gone;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < HOST_BATCH_MAX && !status; i++) {
        struct id id = {{0}};
        status = first_row(a, STATE_INVENTORY, inventory_key(INVENTORY_GONE, 0, NULL), &gone);
        if (status)
            return or_absent(status);
        const uint32_t host = (uint32_t)key_number(gone.key.bytes + 1, 4);
        status = state_next_entry_of_host(&view, host, &id, a->err);
        if (status == STATUS_NOT_FOUND)
            status = drop_row(a, STATE_INVENTORY, gone.key);
        else if (!status)
            status = drop_places(a, host, &id);
    }
    return status ? status : ask_for_step(a);
}
