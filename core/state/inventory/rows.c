/* Keys, rows and readers of the inventory. */
#include "state/inventory/keys_internal.h"

#include "state/tables.h"

static const struct member_field head_fields[] = {
    INT(1, inventory_head, version), ID(2, inventory_head, digest), INT(3, inventory_head, changed_ms),
    INT(4, inventory_head, entries), INT(5, inventory_head, bytes), INT(6, inventory_head, left_out),
    INT(7, inventory_head, upload),
};

static void places_write(const void *decoded, struct buffer *out)
{
    const struct entry_places *row = decoded;
    put_u8(out, ROW_FORMAT);
    put_u32(out, row->entry_size);
    buffer_append(out, row->places.data, row->places.size);
}

static enum status places_read(const struct row_key *key, struct bytes bytes, void *ret, struct error *err)
{
    struct entry_places *row = ret;
    struct reader r = reader_of(bytes.data, bytes.size);
    if (row_open(&r, key->table->name, err))
        return err->code;
    row->entry_size = take_u32(&r);
    row->places = (struct bytes){r.at, (size_t)(r.end - r.at)};
    do
        (void)take_blob(&r); /* any bytes */
    while (!r.failed && r.at < r.end);
    return row_close(&r, key->table->name, err);
}

/* --- readers --- */

/* --- readers --- */

enum status state_get_inventory(struct state_view *view, uint32_t host, struct inventory_head *ret, struct error *err)
{
    return row_get(view, KEY(&inventories_table, host), ret, err);
}

enum status state_get_inventory_notes(struct state_view *view, uint32_t host, struct bytes *ret, struct error *err)
{
    return row_get(view, KEY(&inventory_notes_table, host), ret, err);
}

enum status state_get_entry(struct state_view *view, const struct id *id, struct bytes *ret, struct error *err)
{
    return row_get(view, KEY(&entries_table, id), ret, err);
}

enum status state_get_entry_places(struct state_view *view, uint32_t host, const struct id *id, struct bytes *ret,
                                   struct error *err)
{
    struct entry_places row;
    enum status status = row_get(view, KEY(&entry_places_table, host, id), &row, err);
    if (status)
        return status;
    *ret = row.places;
    return STATUS_OK;
}

enum status state_next_entry(struct state_view *view, struct id *id, uint32_t *ret_hosts, struct error *err)
{
    struct rows rows = rows_after(view, KEY(&entry_counts_table), KEY(&entry_counts_table, id), err);
    enum status status = rows_first(&rows, ret_hosts);
    if (status)
        return status;
    *id = key_id(&rows.key, 0);
    return STATUS_OK;
}

enum status state_next_entry_of_host(struct state_view *view, uint32_t host, struct id *id, struct error *err)
{
    struct rows rows = rows_after(view, KEY(&entry_places_table, host), KEY(&entry_places_table, host, id), err);
    enum status status = rows_first_key(&rows);
    if (status)
        return status;
    *id = key_id(&rows.key, 1);
    return STATUS_OK;
}

enum status state_next_host_of_entry(struct state_view *view, const struct id *id, uint32_t *host, struct error *err)
{
    struct rows rows = rows_after(view, KEY(&entry_hosts_table, id), KEY(&entry_hosts_table, id, *host), err);
    enum status status = rows_first_key(&rows);
    if (status)
        return status;
    *host = (uint32_t)key_number(&rows.key, 1);
    return STATUS_OK;
}

enum status state_list_adopted_jobs(struct state_view *view, struct buffer *out, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&adopted_jobs_table), err);
    while (rows_next_key(&rows))
        buffer_append(out, key_value(&rows.key, 1).data, ID_SIZE);
    return rows_end(&rows, STATUS_OK);
}

/* --- tables --- */

/* Key: host. */
const struct row_table inventories_table = {
    .name = "inventories",
    .store = STATE_COPIES,
    .key = {KEY_KIND(64), KEY_U32},
    ROW_FIELDS(inventory_head, head_fields),
    .limit = {LIMIT_OWNER, "its host", &hosts_table},
    .needs = {&hosts_table, {0}, NULL},
};

/* Key: host. */
const struct row_table inventory_notes_table = {
    .name = "inventory_notes",
    .store = STATE_COPIES,
    .key = {KEY_KIND(65), KEY_U32},
    ROW_TEXT,
    .limit = {LIMIT_OWNER, "its host", &hosts_table},
    .needs = {&inventories_table, {0}, NULL},
};

/* Key: id of an entry. */
const struct row_table entries_table = {
    .name = "entries",
    .store = STATE_COPIES,
    .key = {KEY_KIND(66), KEY_ID},
    ROW_TEXT,
    .limit = {LIMIT_OWNER, "the last host that has it", &entry_places_table},
    .needs = {&entry_counts_table, {0}, NULL},
};

/* Key: id of an entry. Row: the hosts that have it. */
const struct row_table entry_counts_table = {
    .name = "entry_counts",
    .store = STATE_COPIES,
    .key = {KEY_KIND(67), KEY_ID},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "its entry", &entries_table},
    .needs = {&entries_table, {0}, NULL},
};

/* Key: host, id of an entry. */
const struct row_table entry_places_table = {
    .name = "entry_places",
    .store = STATE_COPIES,
    .key = {KEY_KIND(68), KEY_U32, KEY_ID},
    ROW_CODEC(struct entry_places, places),
    .limit = {LIMIT_COUNT | LIMIT_OWNER, "INVENTORY_HOST_ITEMS_MAX for its host", &hosts_table},
    .needs = {&entry_counts_table, {1}, NULL},
};

/* Key: id of an entry, host. The row is 0. */
const struct row_table entry_hosts_table = {
    .name = "entry_hosts",
    .store = STATE_COPIES,
    .key = {KEY_KIND(69), KEY_ID, KEY_U32},
    ROW_NUMBER,
    .limit = {LIMIT_OWNER, "its row of entry_places", &entry_places_table},
    .needs = {&entry_places_table, {1, 0}, NULL},
};

/* Key: host: it is removed, and its entries are not freed. The row is 0. */
const struct row_table removed_inventories_table = {
    .name = "removed_inventories",
    .store = STATE_COPIES,
    .key = {KEY_KIND(70), KEY_U32},
    ROW_NUMBER,
    .limit = {LIMIT_WORK, "the steps that free the entries of the host", NULL},
};
