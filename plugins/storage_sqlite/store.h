/* One SQLite database that implements chronos/storage.h. Private to this plugin.
 *
 * Role LOG: one connection in EXCLUSIVE mode for everything. Role STATE: one writing connection, and up to max_readers
 * read-only ones, which are opened when first needed. Only the writing connection writes and checkpoints.
 *
 * Threads: reader_lock protects the members under "readers". One thread at a time uses a connection and passes it on
 * under that lock. Tables never change after the first transaction has begun. The rest belongs to the writer thread. */
#ifndef STORAGE_SQLITE_STORE_H
#define STORAGE_SQLITE_STORE_H

#include <pthread.h>
#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>

#include <chronos/plugin.h>
#include <chronos/storage_rules.h>

#include "../storage_ops.h"

enum {
    STORE_FORMAT_VERSION = 1,          /* PRAGMA user_version */
    STORE_APPLICATION_ID = 0x4368726f, /* "Chro" */
    STORE_MAX_KEY = 511,
    STORE_MAX_VALUE = 16 * 1024 * 1024,
    STORE_MAX_TABLES = 64,
    STORE_TABLE_NAME_SIZE = 64,
    STORE_MAX_READERS = 4096,
    STORE_PATH_SIZE = 4096,
    STORE_BUSY_MS = 5000 /* how long to wait for a lock of another process, such as an operator's sqlite3 */
};

/* The prepared statements of each table and connection. */
enum query {
    QUERY_GET,
    QUERY_PUT,
    QUERY_INSERT,
    QUERY_DELETE,
    QUERY_BOUND, /* finds the first key that a bounded del_range keeps */
    QUERY_DELETE_RANGE,
    QUERY_GE, /* the statements from here on return rows in order, for cursors */
    QUERY_GT,
    QUERY_LE,
    QUERY_LT,
    QUERY_COUNT
};

struct connection {
    sqlite3 *db;
    sqlite3_stmt *snapshot;                               /* keeps a read transaction open while it is on its row */
    sqlite3_stmt *queries[STORE_MAX_TABLES][QUERY_COUNT]; /* NULL: not prepared, or in use by a cursor */
};

struct store_table {
    uint32_t flags; /* CHRONOS_TABLE_*, as the table was created */
    char name[STORE_TABLE_NAME_SIZE];
};

struct chronos_txn {
    struct store *store;
    struct connection *connection;
    sqlite3_stmt *getting; /* still on its row, because the caller may read the value */
    uint32_t flags;        /* CHRONOS_TXN_* */
    int32_t failed;        /* status of a failed write: the transaction can only be aborted */
    /* Number of successful puts and deletes; when it changes, a cursor must search its position again. */
    uint64_t change_count;
    struct chronos_txn *next; /* in the list of idle readers */
};

struct store {
    const struct chronos_host *host;
    int64_t cache_size; /* values of the options, in bytes */
    int64_t checkpoint_size;
    char path[STORE_PATH_SIZE];
    int32_t role;
    bool is_cache; /* the host deletes the store after a power failure */
    int32_t final; /* not 0: an error that ended all writing; every later call returns it */
    bool open;
    bool writing;                 /* a write transaction is open */
    bool full;                    /* PRAGMA synchronous of the writer is FULL; otherwise NORMAL, or OFF for a cache */
    bool lazy_pending;            /* there was a LAZY commit after the last synced one */
    bool copy_pending;            /* a checkpoint has written to store.db without a sync: only in a cache */
    int wal_pages;                /* after the last commit */
    int checkpoint_pages;         /* checkpoint_size in pages */
    int checkpoint_at;            /* the value of wal_pages that causes the next checkpoint */
    struct connection connection; /* the writing connection */
    struct chronos_txn writer;
    uint32_t table_count;
    struct store_table tables[STORE_MAX_TABLES];

    pthread_mutex_t reader_lock;
    struct chronos_txn *readers; /* array of reader_max transactions; their connections stay open */
    struct chronos_txn *idle;
    uint32_t reader_max;
    uint32_t reader_made;
};

/* fault.c: converts the last error of `db` (which may be NULL) to a status and sets err. `doing` names the operation
 * that failed. */
int32_t fault_sqlite(struct chronos_error *err, sqlite3 *db, int rc, const char *doing);

/* connection.c */
int32_t connection_open_writer(struct store *store, struct chronos_error *err);
int32_t connection_open_reader(struct store *store, struct connection *connection, struct chronos_error *err);
/* Accepts a connection that is closed or only partly open. */
void connection_close(struct connection *connection);
int connection_execute(struct connection *connection, const char *sql);
/* Runs a statement that returns one number. */
int connection_number(struct connection *connection, const char *sql, int64_t *ret_number);
/* The prepared statement of the table. A cursor takes it out of its slot and returns it with connection_give_back;
 * otherwise it stays there. */
int connection_query(struct store *store, struct connection *connection, uint32_t table, enum query query, bool take,
                     sqlite3_stmt **ret_statement);
void connection_give_back(struct connection *connection, uint32_t table, enum query query, sqlite3_stmt *statement);
/* Sets synchronous to FULL, or to what LAZY commits use; call it outside of a transaction. */
int connection_set_full(struct store *store, bool full);

/* schema.c: creates or checks the database. */
int32_t schema_prepare_files(struct store *store, const char *dir, struct chronos_error *err);
int32_t schema_check(struct store *store, struct chronos_error *err);
/* Creates an empty database with narrower permissions than SQLite would; the WAL gets the same. */
int32_t schema_create_file(const char *dir, const char *path, struct chronos_error *err);
int32_t schema_sync_directory(const char *dir, struct chronos_error *err);
/* The table with this id; NULL with MISUSE in err if there is none. */
const struct store_table *table_of(const struct chronos_txn *txn, uint32_t id, struct chronos_error *err);

/* store.c */
/* Call it after a commit: copies the WAL into the database if it has more than `at` pages. */
int32_t store_checkpoint(struct store *store, int at, struct chronos_error *err);
/* Call it after NOSPACE, outside of a transaction. After a checkpoint SQLite reuses the WAL from its start, which needs
 * no new blocks. */
void store_make_room(struct store *store);
/* Call it after a durable commit: syncs what checkpoints have written to store.db without a sync. */
int32_t store_sync_copy(struct store *store, struct chronos_error *err);

/* txn.c */
/* [writer] Call it after each commit. The first reader of a commit writes a read mark to the mapping of store.db-shm,
 * and later readers share that mark. Once the kernel has saved the page, such a write waits for a disk that hangs. So
 * the writer is the first reader. */
void txn_set_read_mark(struct store *store);

/* SEQUENTIAL tables store their 8-byte keys as integers. Flipping the sign bit makes the order of signed integers equal
 * to that of the bytes. */
int64_t key_to_integer(const void *key);
void key_from_integer(int64_t integer, unsigned char key[8]);

#endif
