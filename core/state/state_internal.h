/* Shared by state.c, read.c and apply/. */
#ifndef CHRONOS_STATE_STATE_INTERNAL_H
#define CHRONOS_STATE_STATE_INTERNAL_H

#include "state/command_decode.h"
#include "state/restore/rows.h"
#include "state/rows/record_internal.h"
#include "state/state.h"
#include "state/tables.h"

enum {
    STATE_FORMAT = 1,
    STATE_FORMAT_LOADING = 0, /* a snapshot is being loaded, or loading it failed: the store has no state */
    META_APPLIED_SIZE = 24,   /* index, term, last stamp */
    META_RESTORED_SIZE = ID_SIZE + RESTORE_DIGEST_SIZE,
    META_FEATURE_LEVEL_SIZE = 4,
    META_DRAINING_SIZE = 8 * COMMAND_NODES_MAX, /* raft ids; 0: a free element */
    META_CLOCK_BEHIND_SIZE = 8,
    META_FENCING_SIZE = 8,
    META_REMOVED_SIZE = 8, /* index of the entry that removed the node */
};

/* All kinds of rows in `meta`. */
enum state_meta_row {
    META_FORMAT,
    META_APPLIED,
    META_NEXT_SERIAL,
    META_EXECUTIONS_BYTES,
    META_EXECUTIONS_COUNT,
    META_JOBS_COUNT,
    META_IDEMPOTENCY_COUNT,
    META_RANGES_CURSOR,
    META_RESTORED,
    META_FEATURE_LEVEL,
    META_DRAINING,
    META_CLOCK_BEHIND,
    META_RESTORES,
    META_FENCING,
    META_TRENDS_BYTES,
    META_REMOVED /* one for each name */,
    META_ROW_COUNT
};

/* The rows of `meta` that any batch may change; written once, at its end. */
struct state_meta {
    struct state_position applied;
    int64_t last_stamp;
    uint64_t next_serial;
    uint64_t executions_bytes;
    uint64_t executions_count;
    uint64_t jobs_count;
    uint64_t idempotency_count;
    uint64_t trends_bytes;   /* no row: 0 */
    uint32_t feature_level;  /* in force; the entry that raises it writes the row; no row: level 1 */
    uint32_t notifier_count; /* in no row: counted in `names` when the state is opened */
    int64_t clock_behind_ms; /* the entry that changes it writes the row; no row: no REWIND yet */
};

/* An open run and the version of its job. */
struct job_open_run {
    struct id execution;
    uint32_t job_version;
};

struct state {
    struct store *store;
    uint32_t tables[STATE_TABLE_COUNT];
    struct state_meta meta;    /* as committed */
    const struct draft *draft; /* NULL: it is the real state (state/draft.h) */

    /* Used by the writer only, and reused for each entry. */
    struct state_meta work;           /* with the changes of the current batch */
    struct buffer row;                /* a row that is being written */
    struct buffer json, scratch;      /* the JSON of a run */
    struct buffer context;            /* of a run that events start */
    struct buffer alerted;            /* of such a run: run_extras.alerts */
    struct buffer params, people;     /* the run that is being created borrows from them */
    struct buffer own_params, inputs; /* likewise */
    struct buffer document;           /* of the JOB_PUT that is being applied, unpacked */
    struct row_copy *copies;          /* the memory of state_view.copies, between two batches */
    struct job_open_run *open_runs;
    uint32_t open_run_capacity;
};

#define META_KEY(row) KEY(&meta_table, meta_row_name(row))
const char *meta_row_name(enum state_meta_row row); /* not META_REMOVED */
/* "removed/" and the name of a removed node, which has at most NODE_NAME_MAX bytes; "": the prefix of all of them. */
struct row_key removed_key(const char *name);
enum { REMOVED_KEY_MAX = 8 + NODE_NAME_MAX };

DECLARE_CODEC(open_run);
struct row_key principal_key(const char *principal); /* of idempotency_counts_table */
/* Checks that the row may be in the table: size of the key, format and values of the row, and that key and row
 * agree. CORRUPT: not; the caller adds the row's name (state_wrap_row). */
must_use enum status state_check_row(enum state_table table, struct bytes key, struct bytes row, struct error *err);
/* As state_check_row, after state_parse_key. `ret` has space for ROW_STRUCT_MAX bytes, and gets the decoded row. */
must_use enum status state_parse_row(const struct row_key *key, struct bytes row, void *ret, struct error *err);
/* As state_check_row, for a row of `meta`; returns its kind. */
must_use enum status state_check_meta_row(struct bytes key, struct bytes row, enum state_meta_row *ret,
                                          struct error *err);
/* Puts the table's name and the key, in hexadecimal, in front of the message. */
enum status state_wrap_row(struct error *err, enum state_table table, struct bytes key);

must_use enum status state_read_meta(const struct state *state, struct store_txn *txn, struct state_meta *ret,
                                     struct error *err);
must_use enum status state_write_meta(const struct state *state, struct store_txn *txn, const struct state_meta *meta,
                                      struct error *err);

#define ID_BYTES(id) ((struct bytes){(id).bytes, sizeof(id).bytes})

/* --- changes --- */

/* Appends a change, zeroed except for `kind` and `serial`; NULL: out of memory. */
struct state_change *state_changes_add(struct state_changes *changes, enum state_change_kind kind, uint64_t serial);
/* Copies the row for the newest change. state_changes_link sets its address. */
void state_changes_row(struct state_changes *changes, struct state_change *change, struct bytes row);
/* The same with a key in front of the row, as a blob. False: out of memory. */
must_use bool state_changes_keyed_row(struct state_changes *changes, struct state_change *change, struct bytes key,
                                      struct bytes row);
struct state_changes_mark {
    uint32_t count;
    size_t rows_size;
};
struct state_changes_mark state_changes_mark(const struct state_changes *changes);
void state_changes_rewind(struct state_changes *changes, struct state_changes_mark mark);
void state_changes_link(struct state_changes *changes);

#endif
