#include "store.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/plugin_log.h>

enum { PAGE_SIZE_ASSUMED = 4096 }; /* SQLite's default page size, to convert options from bytes to pages */

static int32_t check_arguments(const struct store *store, const struct chronos_storage_open *open,
                               struct chronos_error *err)
{
    if (store->open) {
        return storage_fault(err, CHRONOS_MISUSE, 0, "this instance is open already");
    }
    if (open->role != CHRONOS_STORAGE_LOG && open->role != CHRONOS_STORAGE_STATE) {
        return storage_fault(err, CHRONOS_INVALID, 0, "unknown storage role %d", open->role);
    }
    if (open->dir == NULL || open->dir[0] == '\0') {
        return storage_fault(err, CHRONOS_INVALID, 0, "no directory given");
    }
    if (open->max_readers > STORE_MAX_READERS) {
        return storage_fault(err, CHRONOS_INVALID, 0, "max_readers %u is above %d", open->max_readers,
                             STORE_MAX_READERS);
    }
    return CHRONOS_OK;
}

static int32_t limit_size(struct store *store, uint64_t max_bytes, struct chronos_error *err)
{
    int64_t page_size = 0;
    int64_t pages = 0;
    char sql[64];
    int rc;

    if (max_bytes == 0) {
        return CHRONOS_OK;
    }
    rc = connection_number(&store->connection, "PRAGMA page_size", &page_size);
    if (rc == SQLITE_OK && page_size > 0) {
        uint64_t limit = max_bytes / (uint64_t)page_size;
        const uint64_t most = UINT32_MAX - 1; /* SQLite's own limit */

        limit = limit < 1 ? 1 : limit > most ? most : limit;
        (void)sqlite3_snprintf(sizeof(sql), sql, "PRAGMA max_page_count=%llu", (unsigned long long)limit);
        /* Returns a larger number if the file is larger already. */
        rc = connection_number(&store->connection, sql, &pages);
    }
    return rc == SQLITE_OK ? CHRONOS_OK : fault_sqlite(err, store->connection.db, rc, "PRAGMA max_page_count");
}

/* SQLite does not sync a truncation. If a power cut left the beginning of the old WAL, the next start would replay it
 * over the newer pages of the database. */
static int sync_truncation(sqlite3 *db)
{
    sqlite3_file *wal = NULL;
    const int rc = sqlite3_file_control(db, NULL, SQLITE_FCNTL_JOURNAL_POINTER, &wal);

    if (rc != SQLITE_OK || wal == NULL || wal->pMethods == NULL) {
        return rc;
    }
    return wal->pMethods->xSync(wal, SQLITE_SYNC_NORMAL);
}

/* Starts with an empty WAL. BUSY: an operator's sqlite3 reads it; the next start can do it. */
static int32_t truncate_wal(struct store *store, struct chronos_error *err)
{
    int rc = sqlite3_wal_checkpoint_v2(store->connection.db, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);

    if ((rc & 0xff) == SQLITE_BUSY || (rc & 0xff) == SQLITE_FULL) {
        plugin_log(store->host, CHRONOS_LOG_WARN, "store.db: the write-ahead log could not be emptied: %s",
                   sqlite3_errstr(rc));
        return CHRONOS_OK;
    }
    if (rc == SQLITE_OK) {
        rc = sync_truncation(store->connection.db);
    }
    return rc == SQLITE_OK ? CHRONOS_OK : fault_sqlite(err, store->connection.db, rc, "checkpoint at start");
}

static int32_t open_parts(struct store *store, const struct chronos_storage_open *open, struct chronos_error *err)
{
    int32_t status = schema_prepare_files(store, open->dir, err);

    if (status == CHRONOS_OK) {
        status = connection_open_writer(store, err);
    }
    if (status == CHRONOS_OK) {
        status = schema_check(store, err);
    }
    if (status == CHRONOS_OK) {
        status = truncate_wal(store, err);
    }
    return status == CHRONOS_OK ? limit_size(store, open->max_map_bytes, err) : status;
}

int32_t store_open(void *self, const struct chronos_storage_open *open, struct chronos_error *err)
{
    struct store *store = self;
    int32_t status = check_arguments(store, open, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    store->open = true;
    store->role = open->role;
    store->is_cache = CHRONOS_HAS(open, struct chronos_storage_open, is_cache) && open->is_cache != 0;
    store->checkpoint_pages = (int)(store->checkpoint_size / PAGE_SIZE_ASSUMED);
    store->checkpoint_at = store->checkpoint_pages;
    /* LOG has one connection, and so one transaction at a time. */
    store->reader_max = open->role == CHRONOS_STORAGE_LOG || open->max_readers == 0 ? 1 : open->max_readers;
    store->readers = calloc(store->reader_max, sizeof(*store->readers));
    if (store->readers == NULL) {
        store_close(store);
        return storage_fault(err, CHRONOS_NOMEM, 0, "no memory for %u readers", open->max_readers);
    }
    status = open_parts(store, open, err);
    if (status == CHRONOS_IO && err->sys_errno == ENOSPC) { /* SQLite reports some full disks as I/O errors */
        err->code = status = CHRONOS_NOSPACE;
    }
    if (status != CHRONOS_OK) {
        store_close(store);
    }
    return status;
}

void store_limits(void *self, struct chronos_storage_limits *out)
{
    (void)self; /* all stores have the same limits */
    out->max_key = STORE_MAX_KEY;
    out->max_value = STORE_MAX_VALUE;
    out->max_tables = STORE_MAX_TABLES;
    out->max_txn_bytes = 0; /* no limit: changes that do not fit in the cache go to the WAL early */
}

void store_make_room(struct store *store)
{
    struct chronos_error ignored = {.struct_size = sizeof(ignored)};

    (void)store_checkpoint(store, 0, &ignored); /* a final error is stored in `final` */
}

int32_t store_checkpoint(struct store *store, int at, struct chronos_error *err)
{
    int rc;

    if (store->wal_pages < at) {
        return CHRONOS_OK;
    }
    store->copy_pending = store->copy_pending || (store->is_cache && !store->full);
    rc = sqlite3_wal_checkpoint_v2(store->connection.db, NULL, SQLITE_CHECKPOINT_PASSIVE, NULL, NULL);
    /* The WAL keeps all data, and is only larger than intended. */
    if ((rc & 0xff) == SQLITE_FULL || (rc & 0xff) == SQLITE_BUSY) {
        plugin_log(store->host, CHRONOS_LOG_WARN, "store.db: checkpoint postponed: %s", sqlite3_errstr(rc));
    } else if (rc != SQLITE_OK) {
        store->final = fault_sqlite(err, store->connection.db, rc, "checkpoint");
        return store->final;
    }
    /* The next commit starts the WAL again, which on_commit notices. If a reader prevents that, the WAL grows: then try
     * again after another quarter and not at every commit, because each try syncs. */
    store->checkpoint_at = store->wal_pages + store->checkpoint_pages / 4;
    return CHRONOS_OK;
}

static int commit_bookkeeping_row(struct store *store)
{
    int rc = connection_set_full(store, true);

    if (rc == SQLITE_OK) {
        rc = connection_execute(&store->connection,
                                "BEGIN IMMEDIATE; UPDATE chronos_meta SET value=value+1 WHERE key='syncs'; COMMIT");
    }
    return rc;
}

int32_t store_sync_copy(struct store *store, struct chronos_error *err)
{
    sqlite3_file *file = NULL;
    int rc;

    if (!store->copy_pending) {
        return CHRONOS_OK;
    }
    rc = sqlite3_file_control(store->connection.db, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    if (rc == SQLITE_OK) {
        rc = file->pMethods->xSync(file, SQLITE_SYNC_NORMAL);
    }
    if (rc != SQLITE_OK) {
        store->final = fault_sqlite(err, NULL, rc, "sync store.db");
        return store->final;
    }
    store->copy_pending = false;
    return CHRONOS_OK;
}

int32_t store_sync(void *self, struct chronos_error *err)
{
    struct store *store = self;
    int rc;

    if (store->final != 0) {
        return storage_fault(err, store->final, 0, "an earlier write failed; this store must be reopened");
    }
    if (store->writing || !store->open) {
        return storage_fault(err, CHRONOS_MISUSE, 0, "sync inside a transaction, or before open");
    }
    if (!store->lazy_pending && !store->copy_pending) {
        return CHRONOS_OK;
    }
    rc = commit_bookkeeping_row(store);
    if ((rc & 0xff) == SQLITE_FULL) { /* the disk is full: nothing was synced, and nothing was lost */
        int32_t status = fault_sqlite(err, store->connection.db, rc, "sync");

        if (sqlite3_get_autocommit(store->connection.db) == 0) {
            (void)connection_execute(&store->connection, "ROLLBACK"); /* the next BEGIN reports a failure */
        }
        store_make_room(store);
        return status;
    }
    if (rc != SQLITE_OK) {
        /* The kernel reports a failed write only once and then drops the data: a second sync would wrongly succeed. */
        store->final = fault_sqlite(err, store->connection.db, rc, "sync");
        (void)connection_execute(&store->connection, "ROLLBACK"); /* fails if SQLite has rolled back already */
        return store->final;
    }
    txn_set_read_mark(store);
    if (store_sync_copy(store, err) != CHRONOS_OK) {
        return store->final;
    }
    store->lazy_pending = false;
    return store_checkpoint(store, store->checkpoint_at / 2, err); /* a good moment: no commit is waiting */
}

void store_close(void *self)
{
    struct store *store = self;

    /* Closing copies the WAL into store.db and deletes it. Synced data must stay durable. */
    if (store->connection.db != NULL && !store->lazy_pending && !store->copy_pending) {
        (void)connection_set_full(store, true); /* fails only without memory */
    }
    /* Closes the readers first, because closing the last connection empties the WAL, and only the writer can do
     * that. */
    for (uint32_t i = 0; store->readers != NULL && i < store->reader_made; i++) {
        if (store->readers[i].connection != &store->connection && store->readers[i].connection != NULL) {
            connection_close(store->readers[i].connection);
            free(store->readers[i].connection);
        }
    }
    connection_close(&store->connection);
    free(store->readers);
    store->readers = NULL;
    store->idle = NULL;
    store->reader_max = 0;
    store->reader_made = 0;
    store->table_count = 0;
    store->final = 0;
    store->open = false;
    store->writing = false;
    store->full = false;
    store->lazy_pending = false;
    store->copy_pending = false;
    store->wal_pages = 0;
}
