/* Turns the inventory of a host into commands. Entries that go or shrink come first, so the host stays within its
 * limits also if an upload ends halfway. */
#include <stdlib.h>

#include "lib/base/array.h"
#include "state/inventory/keys_internal.h"

enum { READS_MAX = 2048, CHANGES_BYTES_MAX = 192 * 1024 /* no further change is added beyond it */ };

/* Sorted by id. The first item of an id stands for all. */
struct sorted_item {
    struct inventory_item item;
    uint32_t index;  /* in the caller's array */
    bool is_settled; /* the state has it, or a command does */
};

struct inventory_upload {
    struct inventory_command command; /* `version` is that which the head should have */
    uint8_t digest[INVENTORY_DIGEST_SIZE];
    struct bytes notes;
    enum { UPLOAD_NEW, UPLOAD_STORED_ENTRIES, UPLOAD_OTHER_ENTRIES, UPLOAD_SENT } stage;
    bool has_written; /* since it began */
    struct id stored; /* cursor of the first pass */
    uint32_t at;      /* of the second */
    struct buffer changes, places;
    uint32_t change_count, count;
    struct sorted_item items[];
};

static int by_id(const void *a, const void *b)
{
    const struct sorted_item *x = a, *y = b;
    const int order = id_compare(&x->item.id, &y->item.id);
    return order != 0 ? order : (x->index > y->index) - (x->index < y->index);
}

static bool continues_entry(const struct inventory_upload *u, uint32_t at, const struct id *id)
{
    return at < u->count && id_compare(&u->items[at].item.id, id) == 0;
}

static void drop_excess(struct inventory_upload *u)
{
    size_t host_size = 0, entry_size = 0;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < u->count; i++) {
        const struct inventory_item *item = &u->items[i].item;
        const bool is_first = kept == 0 || !continues_entry(u, kept - 1, &item->id);
        const size_t size = (is_first ? item->entry.size : 0) + 4 + item->place.size;
        const size_t with_it = (is_first ? 0 : entry_size) + size;
        if (item->entry.size == 0 || id_is_zero(&item->id) || with_it > INVENTORY_ITEM_BYTES_MAX ||
            host_size + size > INVENTORY_HOST_BYTES_MAX)
            continue;
        entry_size = with_it;
        host_size += size;
        u->items[kept++] = u->items[i];
    }
    u->count = kept;
}

struct inventory_upload *inventory_upload_new(uint32_t host, const uint8_t digest[INVENTORY_DIGEST_SIZE],
                                              const struct inventory_item *items, uint32_t count, struct bytes notes)
{
    const uint32_t taken = count < INVENTORY_HOST_ITEMS_MAX ? count : INVENTORY_HOST_ITEMS_MAX;
    struct inventory_upload *u = calloc(1, sizeof *u + taken * sizeof *u->items);
    if (u == NULL)
        return NULL;
    for (uint32_t i = 0; i < taken; i++)
        u->items[i] = (struct sorted_item){.item = items[i], .index = i};
    u->count = taken;
    qsort(u->items, taken, sizeof *u->items, by_id);
    drop_excess(u);
    u->command = (struct inventory_command){.host = host, .left_out = count - u->count};
    random_bytes_secure(&u->command.upload, sizeof u->command.upload);
    memcpy(u->digest, digest, sizeof u->digest);
    u->notes = notes.size <= INVENTORY_NOTES_BYTES_MAX ? notes : (struct bytes){NULL, 0};
    buffer_init(&u->changes, ENTRY_SIZE_MAX);
    buffer_init(&u->places, ENTRY_SIZE_MAX);
    return u;
}

void inventory_upload_free(struct inventory_upload *upload)
{
    if (upload == NULL)
        return;
    buffer_deinit(&upload->changes);
    buffer_deinit(&upload->places);
    free(upload);
}

/* --- the command --- */

static void add_change(struct inventory_upload *u, const struct inventory_change *change)
{
    put_id(&u->changes, &change->id);
    put_blob(&u->changes, change->entry.data, change->entry.size);
    put_blob(&u->changes, change->places.data, change->places.size);
    u->change_count++;
}

struct inventory_change take_inventory_change(struct reader *r)
{
    struct inventory_change change = {.id = take_id(r)};
    change.entry = take_blob(r);
    change.places = take_blob(r);
    return change;
}

static void encode(const struct inventory_command *command, const struct buffer *changes, struct buffer *out)
{
    put_tagged_header(out, COMMAND_INVENTORY);
    put_u32(out, command->host);
    put_u32(out, command->left_out);
    put_i64(out, command->version);
    put_i64(out, command->upload);
    buffer_append(out, command->digest, sizeof command->digest);
    put_u8(out, command->sets_notes);
    put_blob(out, command->notes.data, command->notes.size);
    buffer_append(out, changes->data, changes->size);
    fields_end(out, fields_begin(out));
}

void take_inventory_command(struct reader *r, struct inventory_command *ret)
{
    ret->host = take_u32(r);
    ret->left_out = take_u32(r);
    ret->version = take_i64(r);
    ret->upload = take_i64(r);
    take_raw(r, ret->digest, sizeof ret->digest);
    ret->sets_notes = take_bool(r);
    ret->notes = take_blob(r);
}

/* --- the differences --- */

static bool differ(struct bytes a, struct bytes b)
{
    return a.size != b.size || (a.size > 0 && memcmp(a.data, b.data, a.size) != 0);
}

/* The first item whose id is not below `id`. */
static uint32_t find_item(const struct inventory_upload *u, const struct id *id)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, u->count, id_compare(&u->items[at].item.id, id) >= 0);
    return at;
}

/* Puts the places of the entry into u->places, and returns the position after them. */
static uint32_t collect_places(struct inventory_upload *u, uint32_t at, const struct id *id)
{
    buffer_clear(&u->places);
    for (; continues_entry(u, at, id); at++)
        put_blob(&u->places, u->items[at].item.place.data, u->items[at].item.place.size);
    if (u->places.failed)
        u->changes.failed = u->places.failed;
    return at;
}

static enum status compare_stored(struct inventory_upload *u, struct state_view *view, struct error *err)
{
    struct bytes stored = {NULL, 0};
    enum status status = state_next_entry_of_host(view, u->command.host, &u->stored, err);
    if (status == STATUS_NOT_FOUND) {
        u->stage = UPLOAD_OTHER_ENTRIES;
        return STATUS_OK;
    }
    if (!status)
        status = state_get_entry_places(view, u->command.host, &u->stored, &stored, err);
    const uint32_t at = find_item(u, &u->stored), end = collect_places(u, at, &u->stored);
    if (status || u->places.size > stored.size)
        return status;
    if (end > at)
        u->items[at].is_settled = true;
    if (differ(stored, buffer_bytes(&u->places)))
        add_change(u, &(struct inventory_change){.id = u->stored, .places = buffer_bytes(&u->places)});
    return STATUS_OK;
}

static enum status finish(struct inventory_upload *u, struct state_view *view, struct error *err)
{
    struct bytes stored = {NULL, 0};
    const enum status status = state_get_inventory_notes(view, u->command.host, &stored, err);
    u->stage = UPLOAD_SENT;
    memcpy(u->command.digest, u->digest, sizeof u->digest);
    u->command.sets_notes = differ(stored, u->notes);
    if (u->command.sets_notes)
        u->command.notes = u->notes;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status add_other(struct inventory_upload *u, struct state_view *view, struct error *err)
{
    if (u->at == u->count)
        return finish(u, view, err);
    const struct sorted_item *first = &u->items[u->at];
    struct inventory_change change = {.id = first->item.id};
    struct bytes stored;
    u->at = collect_places(u, u->at, &change.id);
    if (first->is_settled)
        return STATUS_OK;
    const enum status status = state_get_entry(view, &change.id, &stored, err);
    if (status == STATUS_NOT_FOUND)
        change.entry = first->item.entry;
    change.places = buffer_bytes(&u->places);
    add_change(u, &change);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static void begin(struct inventory_upload *u, const struct inventory_head *head)
{
    u->command = (struct inventory_command){u->command.host, u->command.left_out, head->version, u->command.upload,
                                            .sets_notes = false};
    u->stage = UPLOAD_STORED_ENTRIES;
    u->has_written = false;
    u->stored = (struct id){{0}};
    u->at = 0;
    for (uint32_t i = 0; i < u->count; i++)
        u->items[i].is_settled = false;
}

static enum status write_next(struct inventory_upload *u, struct state_view *view, struct buffer *out,
                              struct error *err)
{
    enum status status = STATUS_OK;
    buffer_clear(&u->changes);
    u->change_count = 0;
    for (uint32_t i = 0; i < READS_MAX && !status && u->stage != UPLOAD_SENT && u->change_count < HOST_BATCH_MAX &&
                         u->changes.size < CHANGES_BYTES_MAX;
         i++)
        status = u->stage == UPLOAD_STORED_ENTRIES ? compare_stored(u, view, err) : add_other(u, view, err);
    if (!status && (u->change_count > 0 || u->stage == UPLOAD_SENT)) {
        encode(&u->command, &u->changes, out);
        u->command.version++;
        u->has_written = true;
    }
    if (!status && (u->changes.failed || out->failed))
        status = error_set(err, STATUS_NO_MEMORY, "out of memory for the inventory of a host");
    if (status)
        u->stage = UPLOAD_NEW;
    return status;
}

enum status inventory_upload_next(struct inventory_upload *upload, struct state_view *view, struct buffer *out,
                                  bool *ret_is_done, struct error *err)
{
    struct inventory_head head = {.version = 0};
    struct host_row host;
    enum status status = state_get_host(view, upload->command.host, &host, err);
    if (status)
        return status;
    status = state_get_inventory(view, upload->command.host, &head, err);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    *ret_is_done = !status && memcmp(head.digest, upload->digest, sizeof head.digest) == 0;
    if (*ret_is_done)
        return STATUS_OK;
    if (upload->stage == UPLOAD_NEW || upload->stage == UPLOAD_SENT || head.version != upload->command.version ||
        (upload->has_written && head.upload != upload->command.upload))
        begin(upload, &head);
    return write_next(upload, view, out, err);
}
