/* Storage: ordered tables of bytes, one writer thread, many readers.
 *
 * Keys are compared as unsigned bytes; a key sorts before a longer one that begins with it. Every backend supports at
 * least keys of 1 to 511 bytes, values up to 1 MiB and 32 tables. One transaction covers all tables. */
#ifndef CHRONOS_STORAGE_H
#define CHRONOS_STORAGE_H

#include "abi.h"

#ifdef __cplusplus
extern "C" {
#endif

enum chronos_storage_role {
    CHRONOS_STORAGE_LOG = 1,  /* written continuously, and each commit is synced; few reads, on the writer thread */
    CHRONOS_STORAGE_STATE = 2 /* many readers; LAZY commits, of which a power failure may lose the last ones */
};

enum chronos_table_flags {
    CHRONOS_TABLE_SEQUENTIAL = 1, /* keys are 8 bytes big-endian and mostly appended */
    CHRONOS_TABLE_SMALL_ROWS = 2  /* values of at most about 100 bytes */
};

enum chronos_txn_flags {
    CHRONOS_TXN_READ = 0,
    CHRONOS_TXN_WRITE = 1,
    CHRONOS_TXN_LAZY = 2 /* with WRITE: the commit does not wait for the disk */
};

enum chronos_put_flags {
    CHRONOS_PUT_NOOVERWRITE = 1,
    CHRONOS_PUT_APPEND = 2 /* a hint that the key is above all others */
};

enum chronos_cursor_op {
    CHRONOS_CURSOR_FIRST = 1,
    CHRONOS_CURSOR_LAST = 2,
    CHRONOS_CURSOR_SEEK_GE = 3, /* the first key >= seek */
    CHRONOS_CURSOR_SEEK_LE = 4, /* the last key <= seek */
    CHRONOS_CURSOR_NEXT = 5,
    CHRONOS_CURSOR_PREV = 6
};

struct chronos_storage_open {
    uint32_t struct_size;
    int32_t role;         /* enum chronos_storage_role */
    const char *dir;      /* exists, belongs to this instance alone, and is locked by the host */
    uint32_t max_readers; /* maximum number of READ transactions at the same time */
    uint32_t reserved0;
    uint64_t max_map_bytes; /* maximum size of the store; 0: the backend's default */
    /* 1: after a power failure the host deletes this store instead of opening it. So LAZY commits may leave
     * a mixture on the disk. All else is as ever; after `sync` the store is whole and durable. */
    uint32_t is_cache;
    uint32_t reserved1;
};

struct chronos_storage_limits {
    uint32_t struct_size;
    uint32_t max_key;
    uint64_t max_value;
    uint32_t max_tables;
    uint32_t reserved0;
    uint64_t max_txn_bytes; /* 0: unlimited */
};

struct chronos_storage_stat {
    uint32_t struct_size;
    uint32_t reserved0;
    uint64_t entries; /* both may be estimates */
    uint64_t bytes;
};

/* Handles of the plugin; the host never reads them. One thread at a time uses a handle. */
struct chronos_txn;
struct chronos_cursor;

struct chronos_storage_ops {
    uint32_t struct_size;
    uint32_t reserved0;

    /* [writer] The first call, once. CORRUPT is final: never repair data silently. UNSUPPORTED: a newer version of the
     * backend has written the directory. */
    int32_t (*open)(void *self, const struct chronos_storage_open *open, struct chronos_error *err);
    /* [writer] Called after open. */
    void (*limits)(void *self, struct chronos_storage_limits *out);
    /* [writer] Called before any transaction. Creates the table if it does not exist, with these flags. The id is valid
     * until close. */
    int32_t (*table)(void *self, const char *name, uint32_t flags, uint32_t *out_id, struct chronos_error *err);

    /* WRITE: [writer], one at a time. READ: [readers], a snapshot of the last commit. Readers and the writer never
     * block each other. BUSY: more than max_readers. */
    int32_t (*begin)(void *self, uint32_t flags, struct chronos_txn **out, struct chronos_error *err);
    /* Ends the handle in every case. OK: the commit is atomic, and durable unless LAZY. After a power failure a store
     * with LAZY commits equals the result of one commit, which is not older than the last sync or durable commit; it is
     * never a mixture (except with is_cache). NOSPACE: nothing was changed, and the instance stays usable. Any other
     * error is final for the instance. */
    int32_t (*commit)(struct chronos_txn *txn, struct chronos_error *err);
    /* Cannot fail. The only way to end a READ transaction. */
    void (*abort)(struct chronos_txn *txn);

    /* NOTFOUND leaves err unchanged. The value is borrowed until the next get, put or del in this transaction, or its
     * end. A WRITE transaction sees its own writes. */
    int32_t (*get)(struct chronos_txn *txn, uint32_t table, const struct chronos_bytes *key,
                   struct chronos_bytes *out_value, struct chronos_error *err);
    /* Copies key and value. EXISTS with NOOVERWRITE. After NOSPACE the transaction can only be aborted. TOOBIG: beyond
     * the limits. INVALID: an empty key. */
    int32_t (*put)(struct chronos_txn *txn, uint32_t table, const struct chronos_bytes *key,
                   const struct chronos_bytes *value, uint32_t flags, struct chronos_error *err);
    /* NOTFOUND: there is no such key. */
    int32_t (*del)(struct chronos_txn *txn, uint32_t table, const struct chronos_bytes *key, struct chronos_error *err);
    /* Optional. Deletes at most `max` keys of [from, to), the lowest first; *out_n is their number. An empty `from`
     * means the beginning, an empty `to` the end. */
    int32_t (*del_range)(struct chronos_txn *txn, uint32_t table, const struct chronos_bytes *from,
                         const struct chronos_bytes *to, uint64_t max, uint64_t *out_n, struct chronos_error *err);

    /* A transaction may have any number of cursors; the host closes them before it ends. */
    int32_t (*cursor_open)(struct chronos_txn *txn, uint32_t table, struct chronos_cursor **out,
                           struct chronos_error *err);
    void (*cursor_close)(struct chronos_cursor *cursor);
    /* NOTFOUND at either end. Only SEEK_* read `seek`. Key and value are borrowed until the next move or close of this
     * cursor, or the next put or del in the transaction. After a put or del, NEXT means the first key greater than the
     * last one returned (PREV the last key smaller), even if that one was deleted. On a new cursor NEXT means FIRST and
     * PREV means LAST. */
    int32_t (*cursor_move)(struct chronos_cursor *cursor, int32_t op, const struct chronos_bytes *seek,
                           struct chronos_bytes *out_key, struct chronos_bytes *out_value, struct chronos_error *err);

    /* [readers] Estimates for display and metrics. */
    int32_t (*stat)(struct chronos_txn *txn, uint32_t table, struct chronos_storage_stat *out,
                    struct chronos_error *err);
    /* [writer] Makes all LAZY commits durable. NOSPACE: they are not durable yet, nothing is lost, and the host may
     * call again. Any other error is final. */
    int32_t (*sync)(void *self, struct chronos_error *err);
    /* [writer] Called when no transaction is open. */
    void (*close)(void *self);
};

/* An extension. If get_extension(self, CHRONOS_VOLATILE) returns a table, the store keeps nothing: each open() finds it
 * empty. The node then rebuilds its state at each start, and chronos-plugin-check omits the cases for files. */
#define CHRONOS_VOLATILE "chronos.storage.volatile/1"
struct chronos_volatile {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
};

#ifdef __cplusplus
}
#endif

#endif
