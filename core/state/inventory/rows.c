/* Keys, rows and readers of the inventory. */
#include "state/inventory/keys_internal.h"

#include "state/copies/keys_internal.h"

static const struct member_field head_fields[] = {
    INT(1, inventory_head, version), ID(2, inventory_head, digest), INT(3, inventory_head, changed_ms),
    INT(4, inventory_head, entries), INT(5, inventory_head, bytes), INT(6, inventory_head, left_out),
    INT(7, inventory_head, upload),
};

struct fleet_key inventory_key(enum inventory_kind kind, uint32_t host, const struct id *id)
{
    struct fleet_key key = {.bytes = {(uint8_t)kind}, .size = 1};
    if (host != 0 && kind != INVENTORY_USE)
        key_add_number(&key, host, 4);
    if (id != NULL)
        key_add_bytes(&key, id->bytes, ID_SIZE);
    if (host != 0 && kind == INVENTORY_USE)
        key_add_number(&key, host, 4);
    return key;
}

void inventory_head_encode(const struct inventory_head *head, struct buffer *out)
{
    put_fields_row(out, head, head_fields, COUNT(head_fields));
}

static enum status head_decode(struct bytes row, struct inventory_head *ret, struct error *err)
{
    *ret = (struct inventory_head){.version = 0};
    return take_fields_row(row, "inventory", ret, head_fields, COUNT(head_fields), err);
}

/* --- the check --- */

static bool has_places(struct bytes row)
{
    struct reader r = reader_of(row.data, row.size);
    const bool has_format = take_u8(&r) == ROW_FORMAT;
    (void)take_u32(&r); /* any size */
    do
        (void)take_blob(&r); /* any bytes */
    while (!r.failed && r.at < r.end);
    return has_format && !r.failed;
}

enum status inventory_check_row(struct bytes key, struct bytes row, struct error *err)
{
    static const uint8_t sizes[INVENTORY_KIND_END] = {
        [INVENTORY_HEAD] = 5,    [INVENTORY_NOTES] = 5, [INVENTORY_ENTRY] = 17, [INVENTORY_COUNT] = 17,
        [INVENTORY_PLACES] = 21, [INVENTORY_USE] = 21,  [INVENTORY_GONE] = 5};
    const uint8_t kind = key.size > 0 ? *(const uint8_t *)key.data : 0;
    struct inventory_head head;
    uint32_t number;
    if (kind < INVENTORY_KIND_END && key.size == sizes[kind]) {
        if (kind == INVENTORY_HEAD)
            return head_decode(row, &head, err);
        if (kind == INVENTORY_COUNT || kind == INVENTORY_USE || kind == INVENTORY_GONE)
            return number_row_decode(row, &number, err);
        if (kind == INVENTORY_PLACES ? has_places(row) : row.size > 1 && *(const uint8_t *)row.data == ROW_FORMAT)
            return STATUS_OK;
    }
    return error_set(err, STATUS_CORRUPT, "the key or the row has an impossible size or value");
}

bool inventory_row_needs(struct bytes key, enum state_table *ret_table, struct fleet_key *ret_key)
{
    const uint8_t *at = key.data;
    const bool is_of_host = *at == INVENTORY_HEAD || *at == INVENTORY_NOTES || *at == INVENTORY_PLACES;
    const uint32_t host = (uint32_t)key_number(is_of_host ? at + 1 : at + key.size - 4, 4);
    struct id id = {{0}};
    if (key.size > ID_SIZE)
        memcpy(id.bytes, at + (is_of_host ? 5 : 1), ID_SIZE);
    *ret_table = *at == INVENTORY_HEAD ? STATE_HOSTS : STATE_INVENTORY;
    *ret_key = *at == INVENTORY_HEAD    ? host_key(host)
               : *at == INVENTORY_NOTES ? inventory_key(INVENTORY_HEAD, host, NULL)
               : *at == INVENTORY_USE   ? inventory_key(INVENTORY_PLACES, host, &id)
               : *at == INVENTORY_COUNT ? inventory_key(INVENTORY_ENTRY, 0, &id)
                                        : inventory_key(INVENTORY_COUNT, 0, &id);
    return *at != INVENTORY_GONE;
}

/* --- readers --- */

static enum status get_bytes(struct state_view *view, struct fleet_key key, size_t front, struct bytes *ret,
                             struct error *err)
{
    struct bytes row;
    enum status status = fleet_get(view, STATE_INVENTORY, &key, &row, err);
    if (status)
        return status;
    if (inventory_check_row(FLEET_BYTES(key), row, err))
        return state_wrap_row(err, STATE_INVENTORY, FLEET_BYTES(key));
    *ret = (struct bytes){(const char *)row.data + front, row.size - front};
    return STATUS_OK;
}

enum status state_get_inventory(struct state_view *view, uint32_t host, struct inventory_head *ret, struct error *err)
{
    struct bytes row = {NULL, 0};
    enum status status = get_bytes(view, inventory_key(INVENTORY_HEAD, host, NULL), 0, &row, err);
    return status ? status : head_decode(row, ret, err);
}

enum status state_get_inventory_notes(struct state_view *view, uint32_t host, struct bytes *ret, struct error *err)
{
    return get_bytes(view, inventory_key(INVENTORY_NOTES, host, NULL), 1, ret, err);
}

enum status state_get_entry(struct state_view *view, const struct id *id, struct bytes *ret, struct error *err)
{
    return get_bytes(view, inventory_key(INVENTORY_ENTRY, 0, id), 1, ret, err);
}

enum status state_get_entry_places(struct state_view *view, uint32_t host, const struct id *id, struct bytes *ret,
                                   struct error *err)
{
    return get_bytes(view, inventory_key(INVENTORY_PLACES, host, id), PLACES_FRONT_SIZE, ret, err);
}

/* The row after `after`, whose key differs from it only in its last `size` bytes; these go to `out`. */
static enum status seek_after(struct state_view *view, struct fleet_key after, size_t size, void *out,
                              struct found_row *ret, struct error *err)
{
    const size_t front = after.size - size;
    key_add_number(&after, 0, 1);
    enum status status = fleet_seek(view, STATE_INVENTORY, &after, front, false, ret, err);
    if (!status)
        memcpy(out, ret->key.bytes + front, size);
    return status;
}

enum status state_next_entry(struct state_view *view, struct id *id, uint32_t *ret_hosts, struct error *err)
{
    struct found_row found;
    enum status status = seek_after(view, inventory_key(INVENTORY_COUNT, 0, id), ID_SIZE, id->bytes, &found, err);
    if (!status)
        *ret_hosts = load_le32(found.row + 1);
    return status;
}

enum status state_next_entry_of_host(struct state_view *view, uint32_t host, struct id *id, struct error *err)
{
    struct found_row found;
    return seek_after(view, inventory_key(INVENTORY_PLACES, host, id), ID_SIZE, id->bytes, &found, err);
}

enum status state_next_host_of_entry(struct state_view *view, const struct id *id, uint32_t *host, struct error *err)
{
    struct fleet_key after = inventory_key(INVENTORY_USE, 0, id);
    struct found_row found;
    uint8_t serial[4];
    key_add_number(&after, *host, sizeof serial);
    enum status status = seek_after(view, after, sizeof serial, serial, &found, err);
    if (!status)
        *host = (uint32_t)key_number(serial, sizeof serial);
    return status;
}

static bool add_adopted_job(void *arg, struct bytes key, struct bytes row)
{
    const bool is_one = *(const uint8_t *)key.data == COPIES_ENTRY && key.size > ID_SIZE;
    (void)row; /* the key has the job */
    if (is_one)
        buffer_append(arg, (const char *)key.data + key.size - ID_SIZE, ID_SIZE);
    return is_one;
}

enum status state_list_adopted_jobs(struct state_view *view, struct buffer *out, struct error *err)
{
    static const uint8_t from = COPIES_ENTRY;
    return state_walk_table(view, STATE_COPIES, (struct bytes){&from, 1}, false, add_adopted_job, out, err);
}
