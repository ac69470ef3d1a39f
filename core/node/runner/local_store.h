/* `local/`: data that only this node has: captured output, and the outbox of reports that are not committed yet.
 *
 * Tables (integers are big-endian in keys and little-endian in rows; each row begins with a format byte):
 *   output  execution id, u32 attempt              -> header: u64 bytes kept, u64 bytes in all, u32 chunk size
 *           execution id, u32 attempt, u32 chunk   -> the chunk's bytes
 *           execution id, u32 attempt, u32 2^32-1  -> marks of the lines (output_marks.h), also of output without a
 *                                                     header, which is only in the run's record
 *   outbox  execution id, u32 attempt              -> u32 CRC-32C, a REPORT command of that one attempt
 *   kept    execution id, u32 attempt              -> what finds the run after a restart (reattach.c)
 *   stored  execution id, u32 attempt              -> struct stored_output. Output of 0.5.0 has no such row.
 *
 * Execution ids sort by time, so retention works from the start. */
#ifndef CHRONOS_NODE_RUNNER_LOCAL_STORE_H
#define CHRONOS_NODE_RUNNER_LOCAL_STORE_H

#include "lib/base/id.h"
#include "lib/plugin/store.h"

struct local_store;

enum { LOCAL_KEY_SIZE = 20, LOCAL_CHUNK_SIZE = 512 * 1024, LOCAL_READERS = 4 };

struct local_key {
    uint8_t bytes[LOCAL_KEY_SIZE];
};
struct local_key local_key(const struct id *execution, uint32_t attempt);

/* Lists one text of output, so that it can be deleted with its run, or when the disk is low. */
struct stored_output {
    struct id run; /* the key of a host's output has another id */
    uint64_t kept, total;
    int64_t stored_ms; /* wall clock */
    bool is_file;      /* the text is in output_files.h, and the table `output` has only its marks */
};

/* Opens the tables of a store, or creates them. `ret` has space for LOCAL_TABLES. */
enum { LOCAL_TABLES = 4 };
must_use enum status local_open_tables(struct store *store, uint32_t ret[], uint32_t *ret_count, struct error *err);
/* Opens data_dir/local, or creates it, and stores the journal that a crash has left (output/journal.h). Blocks. */
must_use enum status local_store_open(const struct plugin_component *backend, const cJSON *options,
                                      const struct clock *clock, const char *data_dir, struct local_store **ret,
                                      struct error *err);
void local_store_close(struct local_store *local);         /* accepts NULL */
int64_t local_free_bytes(const struct local_store *local); /* free space of its file system; -1: unknown. [any] */

/* --- [writer]; the caller owns the transaction --- */
must_use enum status local_begin(struct local_store *local, bool is_durable, struct store_txn *ret, struct error *err);
must_use enum status local_put_output(struct local_store *local, struct store_txn *txn, const struct local_key *key,
                                      struct bytes kept, uint64_t total, struct error *err);
/* Stores the text as local_put_output does, or in a file, and lists it. Sets `kept` and `is_file` itself. */
must_use enum status local_put_stored(struct local_store *local, struct store_txn *txn, const struct local_key *key,
                                      struct stored_output stored, struct bytes text, bool is_durable,
                                      struct error *err);
/* Deletes text, marks and that row. The file goes at once, so that the commit has space. */
must_use enum status local_delete_stored(struct local_store *local, struct store_txn *txn, const struct local_key *key,
                                         struct error *err);
/* As output_journal_append and output_journal_remove. They need no transaction. */
must_use bool local_append_journal(struct local_store *local, struct bytes records);
void local_remove_journal(struct local_store *local);
/* Removes the files of output that have no row, because a commit has failed or was lost. Needs no transaction. */
void local_tidy_files(struct local_store *local);
must_use enum status local_put_marks(struct local_store *local, struct store_txn *txn, const struct local_key *key,
                                     struct bytes marks, struct error *err);
/* `row`: from local_outbox_row. */
must_use enum status local_put_outbox(struct local_store *local, struct store_txn *txn, struct bytes key,
                                      struct bytes row, struct error *err);
must_use enum status local_put_kept(struct local_store *local, struct store_txn *txn, struct bytes key,
                                    struct bytes row, struct error *err);
/* Also deletes the row in `kept`. */
must_use enum status local_delete_outbox(struct local_store *local, struct store_txn *txn, struct bytes key,
                                         struct error *err);
/* One pass over old output, in steps. */
struct local_sweep {
    int64_t before_ms; /* of runs before that time */
    struct id from;    /* where the next step begins; zero: at the start */
    /* Whether the run's output stays. NULL: none does. */
    bool (*keeps)(void *arg, const struct id *execution);
    void *arg;
};
/* Checks `max` runs and deletes `max` rows, at most; *ret_count is the number of rows. */
must_use enum status local_sweep_output(struct local_store *local, struct store_txn *txn, struct local_sweep *sweep,
                                        uint64_t max, uint64_t *ret_count, bool *ret_more, struct error *err);
must_use enum status local_sync(struct local_store *local, struct error *err);

/* --- [readers] --- */
/* As runner_output; appends to `out`. NOT_FOUND leaves err unchanged. */
must_use enum status local_read_output(struct local_store *local, const struct local_key *key, uint64_t offset,
                                       size_t max, struct buffer *out, uint64_t *ret_kept, struct error *err);
struct stored_sizes {
    uint64_t kept, written; /* they differ if the middle of the output was not kept */
};
/* The same, with both sizes. */
must_use enum status local_read_kept_part(struct local_store *local, const struct local_key *key, uint64_t offset,
                                          size_t max, struct buffer *out, struct stored_sizes *ret, struct error *err);
/* Appends the marks to `out`. NOT_FOUND leaves err unchanged. */
must_use enum status local_read_marks(struct local_store *local, const struct local_key *key, struct buffer *out,
                                      struct error *err);
/* Walks the table `stored` from the first key after `after`, oldest first, until `walk` returns false. */
typedef bool (*local_stored_walk)(void *arg, const struct local_key *key, const struct stored_output *stored);
must_use enum status local_read_stored(struct local_store *local, const struct local_key *after, local_stored_walk walk,
                                       void *arg, struct error *err);
/* The same for each attempt in the table `output`. One that has only marks, because its run's record has the text, gets
 * a `stored` with only `run`. All others get NULL. */
must_use enum status local_read_lone_marks(struct local_store *local, const struct local_key *after,
                                           local_stored_walk walk, void *arg, struct error *err);
void local_outbox_row(struct bytes command, struct buffer *out);
/* Walks the outbox from the first key after `after` (zero: from the start) until `row` returns false. A damaged row
 * has an empty command. Both arguments are borrowed for the call. */
typedef bool (*local_outbox_walk)(void *arg, const struct local_key *key, struct bytes command);
/* The same for the table `kept`; `command` is the row. */
must_use enum status local_read_kept(struct local_store *local, local_outbox_walk row, void *arg, struct error *err);
must_use enum status local_read_outbox(struct local_store *local, const struct local_key *after, local_outbox_walk row,
                                       void *arg, struct error *err);

#endif
