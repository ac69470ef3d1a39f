/* One LMDB environment that implements chronos/storage.h. Private to this plugin.
 *
 * Threads: reader_lock protects the members under "readers". Everything else belongs to the writer thread, except env,
 * table_count and the definitions of the tables, which never change after the first transaction has begun. */
#ifndef STORAGE_LMDB_STORE_H
#define STORAGE_LMDB_STORE_H

#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <chronos/plugin.h>
#include <chronos/storage_rules.h>

#include "../storage_ops.h"

/* CMake checks the version only once, and the system may upgrade the library later. */
#if MDB_VERSION_MAJOR != 0
#error "Chronos needs LMDB 0.9, because format.c reads the file header of that version"
#endif

enum {
    STORE_FORMAT_VERSION = 1,
    STORE_MAX_KEY = 511,
    STORE_MAX_VALUE = 16 * 1024 * 1024,
    STORE_MAX_TABLES = 64,
    STORE_TABLE_NAME_SIZE = 64,
    STORE_MAX_READERS = 4096,
    STORE_SPARE_READERS = 8 /* slots for mdb_stat, mdb_copy and the opening of tables */
};

struct store_table {
    MDB_dbi dbi;
    uint32_t flags;        /* CHRONOS_TABLE_*, as the table was created */
    uint32_t append_pause; /* number of puts before MDB_APPEND is tried again without a hint */
    char name[STORE_TABLE_NAME_SIZE];
    MDB_cursor *position; /* [writer] at the last get or put of the open WRITE transaction; may be NULL */
};

struct chronos_txn {
    struct store *store;
    MDB_txn *handle;
    uint32_t flags;        /* CHRONOS_TXN_* */
    int32_t failed;        /* status of a failed write: the transaction can only be aborted */
    uint64_t change_bytes; /* bytes of the keys and values that were put */
    /* Number of successful puts and deletes; when it changes, a cursor must search its position again. */
    uint64_t change_count;
    struct chronos_txn *next; /* in the list of idle readers */
};

struct store {
    const struct chronos_host *host;
    uint64_t map_size; /* value of the option map_size */
    MDB_env *env;      /* NULL while closed */
    MDB_dbi meta;
    int witness_fd; /* data.mdb, opened but never written: it shows whether a sync failed or the disk is full */
    int dir_fd;
    int32_t role;
    bool is_cache;                  /* the host deletes the store after a power failure */
    int32_t final;                  /* not 0: an error that ended all writing; every later call returns it */
    bool writing;                   /* a write transaction is open */
    bool lazy_pending;              /* STATE: a commit since the last sync */
    atomic_bool damage_told;        /* the damage was logged already */
    int64_t readers_checked;        /* time on the host's monotonic clock, ns */
    _Atomic uint64_t commits_begun; /* readers load it */
    struct chronos_txn writer;
    uint32_t table_count;
    struct store_table tables[STORE_MAX_TABLES];

    pthread_mutex_t reader_lock;
    struct chronos_txn *readers; /* array of reader_max transactions */
    struct chronos_txn *idle;    /* transactions to reuse: mdb_txn_renew needs no system call and no reader slot */
    uint32_t reader_max;
    uint32_t reader_made; /* number of elements of `readers` that were ever used */
};

/* fault.c: converts a return code of LMDB (or an errno) to a status and sets err. `doing` names the operation that
 * failed. */
int32_t fault_lmdb(struct chronos_error *err, int rc, const char *doing);

/* damage.c: handles failed assertions of liblmdb. */
#define DAMAGE_REMEDY "see docs/operation/troubleshooting.md#damaged-data"
/* Runs `read` and returns its result, or MDB_CORRUPTED if it met a damaged page. `read` may only look up or move in a
 * READ transaction: there liblmdb holds no lock and no memory, so that a longjmp out of it is safe. */
int damage_read(int (*read)(void *arg), void *arg);
/* After this call, an assertion that fails outside of damage_read logs the damage and ends the process with 65. */
int damage_watch(struct store *store, MDB_env *env);

/* format.c: checks the files before LMDB maps them. */
int32_t format_prepare(struct store *store, const char *dir, uint64_t map_size, uint32_t reader_slots,
                       struct chronos_error *err);
int32_t format_verify(struct store *store, struct chronos_error *err);
int32_t format_sync_directory(const char *dir, struct chronos_error *err);

/* readers.c: the READ transactions. */
int32_t readers_begin(struct store *store, struct chronos_txn **out, struct chronos_error *err);
void readers_end(struct chronos_txn *txn);
/* [writer] Gives each idle reader the snapshot of the commit that has just ended. */
void readers_follow_commit(struct store *store);

/* store.c */
/* [writer] Frees the slots of readers whose process was killed; otherwise LMDB could not reuse the pages of their
 * snapshots. */
int store_check_readers(struct store *store);

/* table.c */
/* The table with this id; NULL with MISUSE in err if there is none. */
struct store_table *table_of(struct chronos_txn *txn, uint32_t id, struct chronos_error *err);

#endif
