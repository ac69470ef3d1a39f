#include "replication/log/released.h"

#include <stdlib.h>

#include "lib/base/codec.h"
#include "lib/base/limits.h"
#include "replication/log/format.h"
#include "replication/log/store_internal.h"

enum { BATCH_ENTRIES = 4096, BATCH_BYTES = 8 << 20 };

struct copying {
    struct store_txn txn;
    uint32_t entries, meta;
    struct log_hard_state hard;
    bool removed;
    struct log_position last; /* of the old log: offsets differ in the copy */
    struct log_store *to;     /* NULL: the log is only verified */
    uint64_t wanted;
    struct log_position found; /* of the entry `wanted` */
    struct log_entry *batch;
    struct buffer bytes; /* their data */
    uint32_t count;
};

static enum status read_hard_state(struct copying *c, struct error *err)
{
    static const struct bytes hard_key = {"hard", 4}, removed_key = {"removed", 7};
    struct bytes row;
    enum status status = store_get(&c->txn, c->meta, hard_key, &row, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, status, "the store holds no log");
    if (status == STATUS_OK)
        status = log_hard_decode(row, &c->hard, err);
    if (status != STATUS_OK)
        return status;
    status = store_get(&c->txn, c->meta, removed_key, &row, err); /* the row exists while the node is removed */
    c->removed = status == STATUS_OK;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status flush(struct copying *c, struct error *err)
{
    const char *data = c->bytes.size > 0 ? c->bytes.data : "";
    for (uint32_t i = 0; i < c->count; data += c->batch[i].data.size, i++)
        c->batch[i].data.data = data;
    enum status status = log_store_append(c->to, c->batch, c->count, NULL, err);
    c->count = 0;
    buffer_clear(&c->bytes);
    return status;
}

static enum status take_entry(struct copying *c, struct bytes key, struct bytes row, struct error *err)
{
    struct log_entry entry;
    struct log_position at;
    const uint64_t index = key.size == 8 ? load_be64(key.data) : 0;
    if (index != c->last.index + 1)
        return error_set(err, STATUS_CORRUPT, "log entry %llu is missing (found %llu)",
                         (unsigned long long)(c->last.index + 1), (unsigned long long)index);
    enum status status = log_entry_decode(index, row, &entry, &at, err);
    if (status != STATUS_OK)
        return status;
    const struct log_position expected = log_position_after(&c->last, &entry);
    if (entry.term < c->last.term || expected.hash != at.hash || expected.offset != at.offset)
        return error_set(err, STATUS_CORRUPT, "log entry %llu does not continue the log (term, running hash or offset)",
                         (unsigned long long)index);
    c->last = at;
    if (index == c->wanted)
        c->found = at;
    if (c->to == NULL)
        return STATUS_OK;
    if (c->count == BATCH_ENTRIES || c->bytes.size > BATCH_BYTES)
        status = flush(c, err);
    buffer_append(&c->bytes, entry.data.data, entry.data.size);
    c->batch[c->count++] = entry;
    return status == STATUS_OK && c->bytes.failed != STATUS_OK ? error_no_memory(err) : status;
}

static enum status copy_entries(struct copying *c, struct error *err)
{
    struct store_cursor cursor = {0};
    struct bytes key, row, none = {NULL, 0};
    c->last = c->hard.base;
    enum status status = store_cursor_open(&c->txn, c->entries, &cursor, err);
    while (status == STATUS_OK) {
        status = store_cursor_move(&cursor, CHRONOS_CURSOR_NEXT, none, &key, &row, err);
        if (status == STATUS_OK)
            status = take_entry(c, key, row, err);
    }
    store_cursor_close(&cursor);
    if (status != STATUS_NOT_FOUND)
        return status;
    return c->to != NULL ? flush(c, err) : STATUS_OK;
}

static enum status copy(struct copying *c, struct error *err)
{
    enum status status = read_hard_state(c, err);
    if (status == STATUS_OK)
        status = log_store_install(c->to, &c->hard, err);
    if (status == STATUS_OK)
        status = log_store_set_removed(c->to, c->removed, err);
    return status == STATUS_OK ? copy_entries(c, err) : status;
}

static enum status begin(struct copying *c, struct store *store, struct error *err)
{
    enum status status = store_table(store, "entries", CHRONOS_TABLE_SEQUENTIAL, &c->entries, err);
    if (status == STATUS_OK)
        status = store_table(store, "meta", 0, &c->meta, err);
    return status == STATUS_OK ? store_begin(store, CHRONOS_TXN_READ, &c->txn, err) : status;
}

enum status released_log_check(struct store *store, uint64_t index, struct log_hard_state *ret,
                               struct log_position *ret_last, struct log_position *ret_at, struct error *err)
{
    struct copying c = {.wanted = index};
    enum status status = begin(&c, store, err);
    if (status != STATUS_OK)
        return status;
    status = read_hard_state(&c, err);
    if (status == STATUS_OK)
        status = copy_entries(&c, err);
    store_abort(&c.txn);
    *ret = c.hard;
    *ret_last = c.last;
    *ret_at = index == c.hard.base.index ? c.hard.base : c.found;
    return status;
}

enum status released_log_copy(struct store *store, struct log_store *to, struct error *err)
{
    struct copying c = {.to = to};
    enum status status = begin(&c, store, err);
    if (status != STATUS_OK)
        return status;
    c.batch = calloc(BATCH_ENTRIES, sizeof *c.batch);
    buffer_init(&c.bytes, BATCH_BYTES + ENTRY_SIZE_MAX);
    status = c.batch != NULL ? copy(&c, err) : error_no_memory(err);
    free(c.batch);
    buffer_deinit(&c.bytes);
    store_abort(&c.txn);
    return status;
}

/* --- for a repair --- */

struct exporting {
    struct segment segment;
    struct record record; /* the newest one */
    struct buffer body, out;
};

static enum status export_record(struct exporting *e, enum record_type type, struct error *err)
{
    e->record.number++;
    e->record.type = type;
    e->record.body = buffer_bytes(&e->body);
    buffer_clear(&e->out);
    e->record.previous = record_append(&e->out, &e->record);
    if (e->body.failed != STATUS_OK || e->out.failed != STATUS_OK)
        return error_no_memory(err);
    buffer_clear(&e->body);
    return segment_append(&e->segment, buffer_bytes(&e->out), false, err);
}

/* The directory has format 1, so a row that seems to be newer is damaged: its record stays empty. */
static enum status export_entry(struct exporting *e, struct bytes key, struct bytes row, struct error *err)
{
    struct log_entry entry;
    struct log_position at;
    if (key.size == 8 && log_entry_decode(load_be64(key.data), row, &entry, &at, err) == STATUS_OK) {
        put_u64(&e->body, entry.index);
        buffer_append(&e->body, row.data, row.size);
    }
    return export_record(e, RECORD_ENTRY, err);
}

static enum status export_rows(struct copying *c, struct exporting *e, struct error *err)
{
    struct store_cursor cursor = {0};
    struct bytes key, row, none = {NULL, 0};
    if (read_hard_state(c, err) == STATUS_OK)
        hard_body_encode(&c->hard, false, &e->body);
    e->record.node = c->hard.node != 0 ? c->hard.node : 1;
    enum status status = export_record(e, RECORD_BEGIN, err);
    if (status == STATUS_OK)
        status = store_cursor_open(&c->txn, c->entries, &cursor, err);
    while (status == STATUS_OK) {
        status = store_cursor_move(&cursor, CHRONOS_CURSOR_NEXT, none, &key, &row, err);
        if (status == STATUS_OK)
            status = export_entry(e, key, row, err);
    }
    store_cursor_close(&cursor);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status released_log_export(struct store *store, const char *directory, struct error *err)
{
    static const char zeros[RECORD_HEADER_SIZE];
    struct copying c = {.to = NULL};
    struct exporting e = {.segment = {.fd = -1}};
    enum status status = begin(&c, store, err);
    if (status != STATUS_OK)
        return status;
    buffer_init(&e.body, 2 * ENTRY_SIZE_MAX);
    buffer_init(&e.out, 2 * ENTRY_SIZE_MAX);
    status = segment_create(directory, 1, &e.segment, err);
    e.segment.filled = UINT64_MAX; /* zeros behind a record would say that the log ends there */
    if (status == STATUS_OK)
        status = export_rows(&c, &e, err);
    if (status == STATUS_OK)
        status = segment_append(&e.segment, (struct bytes){zeros, sizeof zeros}, false, err);
    segment_close(&e.segment);
    buffer_deinit(&e.body);
    buffer_deinit(&e.out);
    store_abort(&c.txn);
    return status;
}
