#include "store.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

enum { APPEND_PAUSE = 64 };
static const int64_t READERS_CHECK_NS = 10 * INT64_C(1000000000);

static int32_t begin_write(struct store *store, uint32_t flags, struct chronos_txn **out, struct chronos_error *err)
{
    struct chronos_txn *txn = &store->writer;
    bool lazy = (flags & CHRONOS_TXN_LAZY) != 0 && store->role == CHRONOS_STORAGE_STATE;
    int rc;

    if (store->writing) {
        return storage_fault(err, CHRONOS_MISUSE, 0, "a WRITE transaction is open already");
    }
    if (store->final != 0) {
        return storage_fault(err, store->final, 0, "an earlier write failed; this store must be reopened");
    }
    if (store->host->ops->now(store->host, CHRONOS_CLOCK_MONOTONIC) - store->readers_checked >= READERS_CHECK_NS) {
        (void)store_check_readers(store); /* on failure the file may grow until the next check */
    }
    *txn = (struct chronos_txn){.store = store, .flags = CHRONOS_TXN_WRITE | (lazy ? CHRONOS_TXN_LAZY : 0u)};
    rc = mdb_txn_begin(store->env, NULL, 0, &txn->handle);
    if (rc != 0) {
        return fault_lmdb(err, rc, "begin a WRITE transaction");
    }
    for (uint32_t i = 0; i < store->table_count; i++) {
        store->tables[i].position = NULL; /* LMDB has freed it with the previous transaction */
    }
    store->writing = true;
    *out = txn;
    return CHRONOS_OK;
}

int32_t txn_begin(void *self, uint32_t flags, struct chronos_txn **out, struct chronos_error *err)
{
    struct store *store = self;

    if (store->env == NULL) {
        return storage_fault(err, CHRONOS_MISUSE, 0, "the store is not open");
    }
    return (flags & CHRONOS_TXN_WRITE) != 0 ? begin_write(store, flags, out, err) : readers_begin(store, out, err);
}

void txn_abort(struct chronos_txn *txn)
{
    if ((txn->flags & CHRONOS_TXN_WRITE) != 0) {
        mdb_txn_abort(txn->handle);
        txn->store->writing = false;
        return;
    }
    readers_end(txn);
}

/* True if a failed write changed nothing. If a sync failed, the kernel also reports it for witness_fd; if the meta page
 * failed, LMDB refuses every further transaction. */
static bool nothing_was_lost(struct store *store)
{
    MDB_txn *probe;

    if (fdatasync(store->witness_fd) != 0 || mdb_txn_begin(store->env, NULL, MDB_RDONLY, &probe) != 0) {
        return false;
    }
    mdb_txn_abort(probe);
    return true;
}

/* LMDB returns EIO for an incomplete write, which a full disk causes too. So this tries to allocate as much space as
 * the transaction may need. */
static bool disk_is_full(const struct chronos_txn *txn)
{
    const uint64_t page = 4096;
    uint64_t needed = 2 * txn->change_bytes + 8 * page * (txn->change_count + 32);
    int fd = openat(txn->store->dir_fd, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    int rc;

    if (fd < 0) {
        return errno == ENOSPC || errno == EDQUOT;
    }
    rc = posix_fallocate(fd, 0, (off_t)needed);
    (void)close(fd); /* a temporary file without a name and content */
    return rc == ENOSPC || rc == EDQUOT || rc == EFBIG;
}

/* Returns the status of a failed put or commit: NOSPACE if the store is unchanged. */
static int32_t write_failed(struct chronos_txn *txn, int rc, const char *doing, struct chronos_error *err)
{
    int32_t status = fault_lmdb(err, rc, doing);

    if (rc == MDB_MAP_FULL) {
        return status;
    }
    if (rc == EIO && disk_is_full(txn)) {
        status = fault_lmdb(err, ENOSPC, doing);
    }
    if (status == CHRONOS_NOSPACE && !nothing_was_lost(txn->store)) {
        status = storage_fault(err, CHRONOS_IO, rc, "%s: the disk lost data that it had accepted: %s", doing,
                               mdb_strerror(rc));
    }
    return status;
}

/* LOG: LMDB has synced the meta page. STATE: the page is in the kernel's cache, because MDB_NOMETASYNC or MDB_NOSYNC
 * applies to the whole environment. So a durable commit syncs again, which also covers the LAZY ones before it. */
static int32_t settle_commit(struct store *store, bool lazy, bool changed, struct chronos_error *err)
{
    if (store->role == CHRONOS_STORAGE_LOG) {
        return CHRONOS_OK;
    }
    store->lazy_pending = store->lazy_pending || changed;
    return lazy || !store->lazy_pending ? CHRONOS_OK : store_sync(store, err);
}

int32_t txn_commit(struct chronos_txn *txn, struct chronos_error *err)
{
    struct store *store = txn->store;
    int rc;

    if ((txn->flags & CHRONOS_TXN_WRITE) == 0) {
        txn_abort(txn);
        return storage_fault(err, CHRONOS_MISUSE, 0, "a READ transaction ends with abort");
    }
    if (txn->failed != 0) {
        int32_t status = txn->failed;

        txn_abort(txn);
        if (status != CHRONOS_NOSPACE && status != CHRONOS_TOOBIG) {
            store->final = status;
        }
        return storage_fault(err, status, 0, "commit: a put or del of this transaction failed; nothing was stored");
    }
    atomic_fetch_add(&store->commits_begun, 1);
    rc = mdb_txn_commit(txn->handle);
    store->writing = false;
    readers_follow_commit(store);
    if (rc != 0) {
        int32_t status = write_failed(txn, rc, "commit", err);

        if (status != CHRONOS_NOSPACE) {
            store->final = status;
        }
        return status;
    }
    return settle_commit(store, (txn->flags & CHRONOS_TXN_LAZY) != 0, txn->change_count > 0, err);
}

static MDB_val value_of(const struct chronos_bytes *bytes)
{
    return (MDB_val){.mv_size = bytes->size, .mv_data = (void *)(uintptr_t)bytes->data};
}

static bool key_can_exist(const struct store_table *table, const struct chronos_bytes *key)
{
    return key->size > 0 && key->size <= STORE_MAX_KEY &&
           ((table->flags & CHRONOS_TABLE_SEQUENTIAL) == 0 || key->size == 8);
}

/* A batch mostly reads and writes neighbouring rows. A cursor finds those without a search from the root. */
static int open_position(MDB_txn *handle, struct store_table *table)
{
    return table->position != NULL ? 0 : mdb_cursor_open(handle, table->dbi, &table->position);
}

/* Call this before each write that does not use the position, because such a write can move or free its page. */
static void close_position(struct store_table *table)
{
    if (table->position != NULL) {
        mdb_cursor_close(table->position);
        table->position = NULL;
    }
}

struct lookup {
    MDB_txn *txn;
    MDB_dbi table;
    MDB_val key, value;
};

static int look_up(void *arg)
{
    struct lookup *lookup = arg;

    return mdb_get(lookup->txn, lookup->table, &lookup->key, &lookup->value);
}

static int look_up_nearby(struct store_table *table, struct lookup *lookup)
{
    const int rc = open_position(lookup->txn, table);

    return rc != 0 ? rc : mdb_cursor_get(table->position, &lookup->key, &lookup->value, MDB_SET);
}

int32_t txn_get(struct chronos_txn *txn, uint32_t table_id, const struct chronos_bytes *key,
                struct chronos_bytes *out_value, struct chronos_error *err)
{
    struct store_table *table = table_of(txn, table_id, err);
    struct lookup lookup = {.txn = txn->handle, .key = value_of(key)};
    int rc;

    if (table == NULL) {
        return CHRONOS_MISUSE;
    }
    if (!key_can_exist(table, key)) {
        return CHRONOS_NOTFOUND;
    }
    lookup.table = table->dbi;
    rc = (txn->flags & CHRONOS_TXN_WRITE) != 0 ? look_up_nearby(table, &lookup) : damage_read(look_up, &lookup);
    if (rc == MDB_NOTFOUND) {
        return CHRONOS_NOTFOUND;
    }
    if (rc != 0) {
        return fault_lmdb(err, rc, "get");
    }
    *out_value = (struct chronos_bytes){.data = lookup.value.mv_data, .size = lookup.value.mv_size};
    return CHRONOS_OK;
}

/* Appending fills pages completely, while a normal insert splits them in half. LMDB returns KEYEXIST if the key is not
 * above all others. After that, a SEQUENTIAL table pauses appending, because each try costs a search for the last
 * page. */
static bool should_append(struct store_table *table, uint32_t flags)
{
    if ((flags & CHRONOS_PUT_APPEND) != 0) {
        return true;
    }
    if ((table->flags & CHRONOS_TABLE_SEQUENTIAL) == 0) {
        return false;
    }
    if (table->append_pause > 0) {
        table->append_pause--;
        return false;
    }
    return true;
}

static int put_row(MDB_txn *handle, struct store_table *table, MDB_val *key, const MDB_val *value, uint32_t flags)
{
    unsigned int options = (flags & CHRONOS_PUT_NOOVERWRITE) != 0 ? MDB_NOOVERWRITE : 0;
    MDB_val copy = *value; /* on KEYEXIST LMDB writes the existing value into it */
    int rc;

    if (should_append(table, flags)) {
        close_position(table);
        rc = mdb_put(handle, table->dbi, key, &copy, MDB_APPEND);
        if (rc != MDB_KEYEXIST) {
            return rc;
        }
        table->append_pause = APPEND_PAUSE;
        copy = *value;
    }
    rc = open_position(handle, table);
    return rc != 0 ? rc : mdb_cursor_put(table->position, key, &copy, options);
}

int32_t txn_put(struct chronos_txn *txn, uint32_t table_id, const struct chronos_bytes *key,
                const struct chronos_bytes *value, uint32_t flags, struct chronos_error *err)
{
    struct store_table *table = table_of(txn, table_id, err);
    MDB_val name = value_of(key);
    MDB_val data = value_of(value);
    int32_t status;
    int rc;

    if (table == NULL) {
        return CHRONOS_MISUSE;
    }
    status = storage_check_writable(txn->flags, txn->failed, err);
    if (status == CHRONOS_OK) {
        status = storage_check_row(table->name, table->flags, key, STORE_MAX_KEY, value, STORE_MAX_VALUE, err);
    }
    if (status != CHRONOS_OK) {
        return status;
    }
    rc = put_row(txn->handle, table, &name, &data, flags);
    if (rc == MDB_KEYEXIST) {
        return storage_fault(err, CHRONOS_EXISTS, 0, "table \"%s\": the key exists", table->name);
    }
    if (rc != 0) {
        txn->failed = write_failed(txn, rc, "put", err);
        return txn->failed;
    }
    txn->change_count++;
    txn->change_bytes += key->size + value->size;
    return CHRONOS_OK;
}

int32_t txn_del(struct chronos_txn *txn, uint32_t table_id, const struct chronos_bytes *key, struct chronos_error *err)
{
    struct store_table *table = table_of(txn, table_id, err);
    MDB_val name = value_of(key);
    int32_t status;
    int rc;

    if (table == NULL) {
        return CHRONOS_MISUSE;
    }
    status = storage_check_writable(txn->flags, txn->failed, err);
    if (status != CHRONOS_OK) {
        return status;
    }
    if (!key_can_exist(table, key)) {
        return CHRONOS_NOTFOUND;
    }
    close_position(table);
    rc = mdb_del(txn->handle, table->dbi, &name, NULL);
    if (rc == MDB_NOTFOUND) {
        return CHRONOS_NOTFOUND;
    }
    if (rc != 0) {
        txn->failed = write_failed(txn, rc, "del", err);
        return txn->failed;
    }
    txn->change_count++;
    return CHRONOS_OK;
}

static bool key_is_below(const MDB_val *key, const struct chronos_bytes *end)
{
    size_t common = key->mv_size < end->size ? key->mv_size : end->size;
    int order = memcmp(key->mv_data, end->data, common);

    return order < 0 || (order == 0 && key->mv_size < end->size);
}

static int delete_from(MDB_cursor *cursor, const struct chronos_bytes *from, const struct chronos_bytes *to,
                       uint64_t max, uint64_t *count)
{
    MDB_val key = value_of(from);
    MDB_val value;
    int rc = mdb_cursor_get(cursor, &key, &value, from->size > 0 ? MDB_SET_RANGE : MDB_FIRST);

    while (rc == 0 && *count < max && (to->size == 0 || key_is_below(&key, to))) {
        rc = mdb_cursor_del(cursor, 0);
        if (rc == 0) {
            (*count)++;
            rc = mdb_cursor_get(cursor, &key, &value, MDB_NEXT);
        }
    }
    return rc == MDB_NOTFOUND ? 0 : rc;
}

int32_t txn_del_range(struct chronos_txn *txn, uint32_t table_id, const struct chronos_bytes *from,
                      const struct chronos_bytes *to, uint64_t max, uint64_t *out_n, struct chronos_error *err)
{
    struct store_table *table = table_of(txn, table_id, err);
    MDB_cursor *cursor;
    uint64_t count = 0;
    int32_t status;
    int rc;

    if (table == NULL) {
        return CHRONOS_MISUSE;
    }
    status = storage_check_writable(txn->flags, txn->failed, err);
    if (status != CHRONOS_OK) {
        return status;
    }
    close_position(table);
    rc = mdb_cursor_open(txn->handle, table->dbi, &cursor);
    if (rc == 0) {
        rc = delete_from(cursor, from, to, max, &count);
        mdb_cursor_close(cursor);
    }
    if (rc != 0) {
        txn->failed = write_failed(txn, rc, "del_range", err);
        return txn->failed;
    }
    txn->change_count += count;
    *out_n = count;
    return CHRONOS_OK;
}

int32_t txn_stat(struct chronos_txn *txn, uint32_t table_id, struct chronos_storage_stat *out,
                 struct chronos_error *err)
{
    const struct store_table *table = table_of(txn, table_id, err);
    MDB_stat stat;
    int rc;

    if (table == NULL) {
        return CHRONOS_MISUSE;
    }
    rc = mdb_stat(txn->handle, table->dbi, &stat);
    if (rc != 0) {
        return fault_lmdb(err, rc, "stat");
    }
    out->entries = stat.ms_entries;
    out->bytes = (uint64_t)stat.ms_psize * (stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages);
    return CHRONOS_OK;
}
