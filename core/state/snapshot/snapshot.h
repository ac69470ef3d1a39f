/* A snapshot: the whole state at one position of the log, in a file that any storage backend can load
 * (docs/internals/formats.md, "Snapshot file").
 *
 * Every byte is checked: the functions find changed, missing and additional bytes, and the message says where. They
 * use the memory of a few blocks (SNAPSHOT_BLOCK_BYTES), whatever the size of the state. All of them block: do not
 * call them on the loop. */
#ifndef CHRONOS_STATE_SNAPSHOT_SNAPSHOT_H
#define CHRONOS_STATE_SNAPSHOT_SNAPSHOT_H

#include "state/state.h"

enum { SNAPSHOT_DIGEST_SIZE = 32, SNAPSHOT_VERSION_TEXT_SIZE = 32 };

/* The head of the file. The state does not interpret the configuration: the caller passes the one in force at
 * `last`. */
struct snapshot_info {
    struct id cluster_id;
    struct state_position last; /* the newest entry that the state has applied */
    uint64_t hash;              /* running hash of the log at `last` */
    uint64_t conf_index;        /* index of the configuration's entry */
    uint32_t conf_size;
    uint8_t conf[SNAPSHOT_CONF_MAX]; /* encoded by raft_conf_encode */
    int64_t created_ms;
    char node[NODE_TEXT_SIZE];                /* the node that wrote it */
    char version[SNAPSHOT_VERSION_TEXT_SIZE]; /* version of Chronos */
    uint32_t state_format;
};

/* What was written or read. */
struct snapshot_summary {
    uint64_t size;                        /* of the file */
    uint8_t digest[SNAPSHOT_DIGEST_SIZE]; /* SHA-256 of the whole file */
    uint64_t rows, row_bytes;             /* row_bytes: keys and rows, uncompressed */
    uint64_t table_rows[STATE_TABLE_COUNT];
    int64_t last_stamp_ms; /* the time of the newest entry; 0: none has a time */
};

/* Called between blocks, on the working thread; `bytes`: size of the file so far. False: stop with CANCELLED. */
struct snapshot_watch {
    bool (*go_on)(void *arg, uint64_t bytes);
    void *arg;
};

/* Writes the state of the view to a file. Any thread but the loop. The caller opens the view first, finds out what
 * is in force at view->applied, and puts that into `info`; its `last`, `version` and `state_format` are ignored.
 * `ret_info` (may be NULL) gets the head as written. The file appears under `path` only when it is complete and
 * durable; a failure leaves no file. NO_SPACE is an ordinary failure. `watch` may be NULL. */
must_use enum status snapshot_write(struct state_view *view, const struct snapshot_info *info, const char *path,
                                    const struct snapshot_watch *watch, struct snapshot_info *ret_info,
                                    struct snapshot_summary *ret, struct error *err);

/* Reads and checks only the head. CORRUPT: damaged, or not a snapshot; NOT_IMPLEMENTED: written by a newer version. */
must_use enum status snapshot_read_info(const char *path, struct snapshot_info *ret, struct error *err);

/* Reads and checks the whole file: checksums, order, counts, and each row by itself. Errors as above, with table and
 * key of a damaged row. */
must_use enum status snapshot_verify(const char *path, const struct snapshot_watch *watch,
                                     struct snapshot_info *ret_info, struct snapshot_summary *ret, struct error *err);

/* As snapshot_verify, and calls `row` for each row, in the order of the tables and their keys. Rows are borrowed for
 * the call. */
struct snapshot_rows {
    void (*row)(void *arg, enum state_table table, struct bytes key, struct bytes row);
    void *arg;
};
must_use enum status snapshot_walk(const char *path, const struct snapshot_rows *rows,
                                   const struct snapshot_watch *watch, struct snapshot_info *ret_info,
                                   struct snapshot_summary *ret, struct error *err);

/* As snapshot_verify, and writes the rows to `store`, an empty store of role STATE. Afterwards the store is synced,
 * and state_new opens the state. If loading stops for any reason, state_new refuses the store, and the caller
 * deletes it. EXISTS: the store is not empty, and stays unchanged. [writer] of the store; no state may be open on
 * it. */
must_use enum status snapshot_load(const char *path, struct store *store, const struct snapshot_watch *watch,
                                   struct snapshot_info *ret_info, struct snapshot_summary *ret, struct error *err);

#endif
