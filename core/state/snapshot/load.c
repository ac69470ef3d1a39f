/* Loads a file into an empty store: one transaction per block without syncing, and at the end a synced one with all
 * rows of `meta`. Until then the row `format` says that there is no state yet. Another thread reads and checks the
 * file.
 */
#include <pthread.h>

#include "lib/base/relay.h"
#include "state/snapshot/format.h"

struct loader {
    struct store *store;
    uint32_t tables[STATE_TABLE_COUNT];
    struct store_txn txn; /* for the current block */
    struct buffer meta;   /* rows of `meta`, kept for the end */
};

static struct bytes format_key(void)
{
    return (struct bytes){"format", 6};
}

static enum status begin_block(struct loader *l, struct error *err)
{
    enum status status = store_begin(l->store, CHRONOS_TXN_WRITE | CHRONOS_TXN_LAZY, &l->txn, err);
    return status == STATUS_OK ? status : error_wrap(err, "begin to write");
}

static enum status load_row(struct loader *l, enum state_table table, struct bytes key, struct bytes row,
                            struct error *err)
{
    if (table != STATE_META)
        return store_put(&l->txn, l->tables[table], key, row, CHRONOS_PUT_APPEND, err);
    snapshot_row_encode(table, key, row, &l->meta);
    return l->meta.failed == STATUS_OK ? STATUS_OK : error_set(err, l->meta.failed, "out of memory");
}

static enum status load_block(struct loader *l, struct bytes rows, struct error *err)
{
    while (rows.size > 0) {
        enum state_table table = STATE_META;
        struct bytes key = {NULL, 0}, row;
        enum status status = snapshot_row_decode(&rows, &table, &key, &row, err);
        if (status == STATUS_OK)
            status = load_row(l, table, key, row, err);
        if (status != STATUS_OK)
            return state_wrap_row(err, table, key);
    }
    enum status status = store_commit(&l->txn, err);
    return status == STATUS_OK ? begin_block(l, err) : error_wrap(err, "commit");
}

/* --- the file, on its own thread --- */

struct reading {
    const char *path;
    const struct snapshot_watch *watch;
    struct relay relay;
    struct buffer block; /* rows that were checked */
    struct snapshot_info info;
    struct snapshot_summary summary;
    enum status status;
    struct error err;
};

static enum status add_row(void *arg, enum state_table table, struct bytes key, struct bytes row, struct error *err)
{
    struct reading *reading = arg;
    snapshot_row_encode(table, key, row, &reading->block);
    return reading->block.failed == STATUS_OK ? STATUS_OK : error_set(err, reading->block.failed, "out of memory");
}

static enum status send_block(void *arg, struct error *err)
{
    struct reading *reading = arg;
    return relay_send(&reading->relay, &reading->block) ? STATUS_OK
                                                        : error_set(err, STATUS_CANCELLED, "its rows are not stored");
}

static void *read_file(void *arg)
{
    struct reading *reading = arg;
    const struct snapshot_visitor visitor = {.row = add_row, .block = send_block, .arg = reading};
    reading->status =
        snapshot_read(reading->path, &visitor, reading->watch, &reading->info, &reading->summary, &reading->err);
    relay_close(&reading->relay);
    return NULL;
}

static enum status take_blocks(struct loader *l, struct relay *relay, struct error *err)
{
    struct buffer block;
    enum status status = STATUS_OK;
    buffer_init(&block, SNAPSHOT_ROWS_MAX);
    while (status == STATUS_OK && relay_receive(relay, &block))
        status = load_block(l, buffer_bytes(&block), err);
    relay_stop(relay);
    buffer_deinit(&block);
    return status;
}

static enum status load_file(struct loader *l, struct reading *reading, struct error *err)
{
    pthread_t thread;
    relay_init(&reading->relay, SNAPSHOT_ROWS_MAX);
    buffer_init(&reading->block, SNAPSHOT_ROWS_MAX);
    enum status status = pthread_create(&thread, NULL, read_file, reading) == 0
                             ? STATUS_OK
                             : error_set(err, STATUS_NO_MEMORY, "the system cannot start another thread");
    if (status == STATUS_OK) {
        status = take_blocks(l, &reading->relay, err);
        (void)pthread_join(thread, NULL); /* cannot fail: it was started and is joined once */
        if (status == STATUS_OK && reading->status != STATUS_OK) {
            status = reading->status;
            *err = reading->err;
        }
    }
    buffer_deinit(&reading->block);
    relay_deinit(&reading->relay);
    return status;
}

static enum status check_empty(struct loader *l, struct error *err)
{
    struct store_txn txn;
    enum status status = store_begin(l->store, CHRONOS_TXN_READ, &txn, err);
    if (status != STATUS_OK)
        return status;
    for (int table = 0; table < STATE_TABLE_COUNT && status == STATUS_OK; table++) {
        struct store_cursor cursor;
        struct bytes key, row;
        status = store_cursor_open(&txn, l->tables[table], &cursor, err);
        if (status != STATUS_OK)
            break;
        status = store_cursor_move(&cursor, CHRONOS_CURSOR_FIRST, (struct bytes){NULL, 0}, &key, &row, err);
        store_cursor_close(&cursor);
        if (status == STATUS_OK)
            status = error_set(err, STATUS_EXISTS, "the store is not empty: there are rows of %s",
                               state_table_name((enum state_table)table));
        else if (status == STATUS_NOT_FOUND)
            status = STATUS_OK;
    }
    store_abort(&txn);
    return status;
}

/* Synced, so that the mark is on disk before the first row. */
static enum status mark_loading(struct loader *l, struct error *err)
{
    uint8_t format[4];
    store_le32(format, STATE_FORMAT_LOADING);
    enum status status = store_begin(l->store, CHRONOS_TXN_WRITE, &l->txn, err);
    if (status != STATUS_OK)
        return status;
    status = store_put(&l->txn, l->tables[STATE_META], format_key(), (struct bytes){format, sizeof format}, 0, err);
    return status == STATUS_OK ? store_commit(&l->txn, err) : status;
}

/* All other rows are in the store; the rows of `meta` complete the state. */
static enum status load_meta(struct loader *l, struct error *err)
{
    struct bytes rows = buffer_bytes(&l->meta);
    store_abort(&l->txn); /* begun for a block that did not follow */
    enum status status = store_begin(l->store, CHRONOS_TXN_WRITE, &l->txn, err);
    while (rows.size > 0 && status == STATUS_OK) {
        enum state_table table;
        struct bytes key, row;
        status = snapshot_row_decode(&rows, &table, &key, &row, err);
        if (status == STATUS_OK)
            status = store_put(&l->txn, l->tables[STATE_META], key, row, 0, err);
    }
    if (status == STATUS_OK)
        status = store_commit(&l->txn, err);
    return status == STATUS_OK ? store_sync(l->store, err) : status;
}

static enum status load(struct loader *l, struct reading *reading, struct error *err)
{
    enum status status = state_open_tables(l->store, l->tables, err);
    if (status == STATUS_OK)
        status = check_empty(l, err);
    if (status == STATUS_OK)
        status = mark_loading(l, err);
    if (status == STATUS_OK) {
        /* A rebuilt state must fit into the space of the one before it. */
        state_pack_tables(l->store, l->tables, snapshot_peek_level(reading->path));
        status = begin_block(l, err);
    }
    if (status == STATUS_OK)
        status = load_file(l, reading, err);
    return status == STATUS_OK ? load_meta(l, err) : status;
}

enum status snapshot_load(const char *path, struct store *store, const struct snapshot_watch *watch,
                          struct snapshot_info *ret_info, struct snapshot_summary *ret, struct error *err)
{
    struct loader l = {.store = store};
    struct reading reading = {.path = path, .watch = watch};
    buffer_init(&l.meta, SNAPSHOT_BLOCK_BYTES);
    enum status status = load(&l, &reading, err);
    store_abort(&l.txn);
    buffer_deinit(&l.meta);
    if (status != STATUS_OK)
        return error_wrap(err, "load a snapshot");
    *ret_info = reading.info;
    *ret = reading.summary;
    return STATUS_OK;
}
