/* The replicated state machine on a storage backend (docs/internals/formats.md, "State store").
 *
 * One writer (the applier's thread) applies entries in order; readers use views. Apply uses no clock, random number,
 * schedule or time zone, so the same entries give the same state on every node and backend. */
#ifndef CHRONOS_STATE_STATE_H
#define CHRONOS_STATE_STATE_H

#include "lib/plugin/store.h"
#include "state/command.h"
#include "state/rounds/rows.h"

struct state;
struct row_key;  /* state/table.h */
struct row_copy; /* state/table.c */

struct state_position {
    uint64_t index, term;
};

/* Opens the tables in a store of role STATE, or creates them. CORRUPT and NOT_IMPLEMENTED ("written by a newer
 * version") are permanent. [writer] The store is borrowed until the state is closed. */
must_use enum status state_new(struct store *store, struct state **ret, struct error *err);
/* As state_new, but NOT_FOUND if the store has no state. */
must_use enum status state_open(struct store *store, struct state **ret, struct error *err);
void state_free(struct state *state);
struct state_position state_applied(const struct state *state); /* [writer] */
uint32_t state_feature_level(const struct state *state);        /* [writer] level in force */
int64_t state_last_stamp(const struct state *state);            /* [writer] newest applied stamp; 0: none */

/* --- apply --- */

/* A log entry. An empty command belongs to consensus: only the position changes. */
struct state_entry {
    uint64_t index, term;
    struct bytes command;
};

/* The result of an entry. OK: it took effect. STALE: the compare-and-set failed. NOT_FOUND, NAME_TAKEN,
 * VERSION_MISMATCH, CONFLICT, TOO_MANY, EXISTS, IDEMPOTENCY_KEY_REUSED, IDEMPOTENCY_KEYS_FULL: refused. A refused or
 * stale entry changes nothing, except that expired idempotency keys may be deleted. */
struct apply_result {
    uint64_t index;
    enum status status;
    struct id id;     /* the job or execution */
    uint32_t version; /* the job's version afterwards; 0 with replayed_status */
    /* Not 0: an earlier command with the same key took effect, and its response had this HTTP status. */
    uint16_t replayed_status;
    uint32_t stale_count; /* DECIDE, ASSIGN, REPORT ...: number of void items */
    struct id sweep_next; /* SWEEP: zero at the end of the table */
    uint32_t sweep_deleted, sweep_examined;
    /* A new job about which the state holds no more than the command, so that the answer needs no read; otherwise 0.
     * Not sent to other nodes. */
    uint64_t plain_serial;
    int64_t created_ms;
};

/* Changes in order, for the indexes in memory. Rows are borrowed until state_changes_clear. */
enum state_change_kind {
    CHANGE_JOB = 1,     /* created or edited: `row` = sched row, `marks`, `is_new` */
    CHANGE_JOB_DELETED, /* serial; `row` = id as a blob, then the row of jobs */
    CHANGE_MARKS,       /* serial, `marks` */
    CHANGE_OPEN,        /* execution, serial, `row` = open row: created or changed; trigger, status, `is_new_status` */
    /* execution, serial, status, trigger, reason, times: ended, or skipped at once; `row` = name of the newest
     * attempt's node, without NUL; empty: it never got one */
    CHANGE_CLOSED,
    CHANGE_DROPPED,   /* serial, reason, count: due times from scheduled_ms to completed_ms that will not run */
    CHANGE_NODE,      /* `row` = node row */
    CHANGE_NODE_GONE, /* `row` = name of a node that has left the cluster */
    /* Feature level 2. `row` is a key as a blob, then the row; only a key: the row is deleted. */
    CHANGE_TALLY,    /* serial, `row` = row of tallies alone */
    CHANGE_RESOURCE, /* row of resources */
    CHANGE_EVENT,    /* row of events */
    CHANGE_BACKFILL, /* row of backfills */
    CHANGE_CLOCK,    /* `clock_behind_ms`; `scheduled_ms` is restores_dropped_ms */
    CHANGE_PLUGIN,   /* row of strikes of a plugin that is quarantined; gone: it is released */
    /* Feature level 3 */
    CHANGE_HEALTH, /* serial, `count` = its troubles, `row` = row of health alone; empty: no trouble */
    CHANGE_ALERT,  /* key and row of alerts. The deletion of a notifier ends its alerts without such a change */
    /* key = name of a job that pauses list; row = its new name, empty: it is deleted. It stands for the changes of
     * their rows, which can be many and large. */
    CHANGE_PAUSED_NAME,
    CHANGE_HOST,       /* host, `row` = row of hosts; empty: it is removed */
    CHANGE_HOST_SETUP, /* the cluster's key for hosts, or the addresses of a node: read them again */
    CHANGE_CENSUS,     /* `row` = struct host_census, encoded */
    CHANGE_ROLLOUT,    /* execution, serial, `row` = struct rollout_row, encoded; empty: it is deleted */
    /* host, execution, serial, `host_phase`, `count` = attempt, `reason` = its `cancel`; no row. It comes when an
     * attempt is assigned or is to be cancelled, and when the host run becomes unknown or ends. Then `status` and
     * `reason` are those of the end, and `is_new_status` is false if it had ended before, or if the run moves to
     * another host. */
    CHANGE_HOST_RUN,
    /* host, `execution` = id of the job, serial (0: the job is deleted or unknown), `row` = struct copy_row, encoded;
     * empty: it is deleted */
    CHANGE_COPY,
    CHANGE_CALLS, /* serial, `row` = struct call_counts, encoded; empty: the job has no calls */
    /* `execution` = a listed round that begins, is open again or has ended; serial of its first job, round_status */
    CHANGE_ROUND,
    /* `execution` = a round, serial of a job whose deadline in it is open (`count` 1), or is open no more (0) */
    CHANGE_DEADLINE,
    /* Feature level 6 (state/homes/homes.h). The deletion of a job ends both without such a change. */
    CHANGE_HOME,          /* serial, `row` = row of homes alone */
    CHANGE_UNFIT_NODES,   /* serial, `row` = row of unfit_nodes alone; empty: it is deleted */
    CHANGE_EARLY_WARNING, /* level 6: serial of a job whose early warning is new or has changed */
    CHANGE_RUN_WARNING,   /* level 8: serial of a job that has a warning of a success (state/warnings/warnings.h) */
};
struct state_change {
    enum state_change_kind kind;
    uint64_t index; /* of the log entry; the changes of an entry are the same on all nodes */
    uint64_t serial;
    struct id execution;
    struct job_marks marks;
    enum run_status status;
    enum run_trigger trigger;
    enum reason reason;
    uint64_t count;
    int64_t scheduled_ms, started_ms, completed_ms;
    int64_t clock_behind_ms;
    uint32_t host;      /* serial */
    uint8_t host_phase; /* enum host_phase */
    bool was_open;      /* CLOSED: the run was in `open` */
    bool is_new;        /* JOB: created */
    bool is_new_status; /* OPEN: created, or its status (pending, running) was another one */
    bool is_trial;      /* CLOSED, HOST_RUN: statistics leave the run out */
    struct bytes row;
};
struct state_changes {
    struct state_change *items;
    uint32_t count, capacity;
    struct buffer rows; /* holds the rows' bytes */
    uint64_t index;     /* of the entry that is being applied */
    bool draining;      /* the result of state_get_draining has changed */
    bool roster;        /* the row of state/nodes/roster.h has changed */
    bool settings;      /* a row of state/nodes/settings.h has changed */
};
void state_changes_init(struct state_changes *changes);
void state_changes_clear(struct state_changes *changes); /* keeps a limited amount of memory */
void state_changes_deinit(struct state_changes *changes);

/* Applies `count` entries and the new position in one transaction, committed LAZY. `results` has `count` elements.
 * NO_SPACE: nothing changed, and the caller keeps the batch and tries again. After any other error the caller ends
 * the process. [writer] */
must_use enum status state_apply(struct state *state, const struct state_entry *entries, uint32_t count,
                                 struct apply_result *results, struct state_changes *changes, struct error *err);
must_use enum status state_sync(struct state *state, struct error *err); /* [writer] makes everything applied durable */

/* --- reading: on any thread. A view is a snapshot of the state, belongs to one thread, and should be short --- */

struct state_view {
    const struct state *state;
    struct store_txn txn;
    struct state_position applied;
    int64_t stamp_ms;        /* the newest applied stamp */
    struct buffer completed; /* the newest row that a read has completed (struct partial_rows) */
    struct row_copy *copies; /* the bytes of the rows that own them (state/table.h) */
};
must_use enum status state_view_begin(const struct state *state, struct state_view *ret, struct error *err);
/* Saves the read of `applied` and `stamp_ms`, which stay zero. Only for gets and scans of rows, on the path of each
 * run. */
must_use enum status state_view_begin_without_position(const struct state *state, struct state_view *ret,
                                                       struct error *err);
void state_view_end(struct state_view *view); /* accepts a closed view */

/* NOT_FOUND leaves err unchanged. A spec, a job row and an open run stay valid as long as their variable and the view.
 * So do the rows of other tables with `owns_bytes`; the rest is borrowed until the next read (state/table.h). */
must_use enum status state_find_job(struct state_view *view, const char *name, size_t size, struct id *ret,
                                    struct error *err);
/* The job with this ping_key. Takes no longer for a key that is nearly right. */
must_use enum status state_find_ping(struct state_view *view, struct bytes key, uint64_t *ret_serial,
                                     struct error *err);
must_use enum status state_get_job(struct state_view *view, const struct id *id, struct job_row *ret,
                                   struct error *err);
must_use enum status state_get_marks(struct state_view *view, uint64_t serial, struct job_marks *ret,
                                     struct error *err);
must_use enum status state_get_spec(struct state_view *view, uint64_t serial, struct job_spec *ret, struct error *err);
/* Each of these reads both rows, because job rows are stored by id and specs by serial. */
must_use enum status state_get_spec_by_id(struct state_view *view, const struct id *id, struct job_spec *ret,
                                          struct error *err);
must_use enum status state_get_job_by_serial(struct state_view *view, uint64_t serial, struct job_row *ret,
                                             struct error *err);
/* The current or an old version of a job, as runs refer to it. */
must_use enum status state_get_version(struct state_view *view, uint64_t serial, uint32_t version, struct job_row *ret,
                                       struct error *err);
/* Only an old version, as it was in `jobs`. */
must_use enum status state_get_version_row(struct state_view *view, uint64_t serial, uint32_t version,
                                           struct job_row *ret, struct error *err);
must_use enum status state_get_open(struct state_view *view, const struct id *execution, struct open_run *ret,
                                    struct error *err);
must_use enum status state_get_execution(struct state_view *view, const struct id *execution, struct execution_row *ret,
                                         struct error *err);
/* NOT_FOUND also for an expired key. */
must_use enum status state_get_idempotency(struct state_view *view, const uint8_t key[IDEMPOTENCY_DIGEST_SIZE],
                                           struct idempotency_row *ret, struct error *err);
must_use enum status state_get_node(struct state_view *view, const char *name, struct node_row *ret, struct error *err);
uint64_t state_count_jobs(struct state_view *view);
uint64_t state_count_executions(struct state_view *view);
uint64_t state_executions_bytes(struct state_view *view);

/* Feature level 2: a calendar, lock or pause. */
must_use enum status state_get_resource(struct state_view *view, enum resource_kind kind, const char *name,
                                        struct resource_row *ret, struct error *err);

/* Feature level 3. Zeros where the job has no such row. */
must_use enum status state_get_health(struct state_view *view, uint64_t serial, struct health_row *ret,
                                      struct error *err);
must_use enum status state_get_tally(struct state_view *view, uint64_t serial, struct job_tally *ret,
                                     struct error *err);
must_use enum status state_get_step(struct state_view *view, const struct id *round, uint64_t serial,
                                    struct step_row *ret, struct error *err); /* NOT_FOUND */

/* Crashes of the job's runs, or of the plugin. NOT_FOUND: none. */
must_use enum status state_get_strikes(struct state_view *view, const struct row_key *key, struct strike_row *ret,
                                       struct error *err);

/* The first version of the executor's plugin that is quarantined. NOT_FOUND: none. */
must_use enum status state_find_quarantine(struct state_view *view, const char *executor,
                                           char ret_version[STRIKE_VERSION_SIZE], int64_t *ret_since_ms,
                                           struct error *err);

/* Whether the job has one of the names (texts, state/rows/members.h; empty: any) and all tags ("key=value"). False also
 * for a damaged row, which other reads report. */
bool state_selects_job(struct state_view *view, uint64_t serial, struct bytes names, struct bytes tags);
/* The same for apply, which must stop at an error. NOT_FOUND: it has not. */
must_use enum status state_find_selected(struct state_view *view, uint64_t serial, struct bytes names,
                                         struct bytes tags, struct error *err);

/* The same for the tags in a stored document of a job. */
bool state_document_has_tags(struct bytes document, struct bytes tags);

/* The cluster and the snapshot that this cluster was restored from. NOT_FOUND: it was not restored. */
must_use enum status state_get_restored(struct state_view *view, struct id *ret_cluster,
                                        uint8_t ret_digest[RESTORE_DIGEST_SIZE], struct error *err);

must_use enum status state_get_feature_level(struct state_view *view, uint32_t *ret,
                                             struct error *err); /* in force; at least 1 */

/* How far the leader's wall clock was behind the stamps when it decided: the minimum since the newest REWIND, 0
 * before the first. If the clock is further behind, it was set back since. */
must_use enum status state_get_clock_behind(struct state_view *view, int64_t *ret_ms, struct error *err);

/* Raft ids of the members that are to leave the cluster (command DRAIN); *ret_count is their number. */
must_use enum status state_get_draining(struct state_view *view, uint64_t ret[COMMAND_NODES_MAX], uint32_t *ret_count,
                                        struct error *err);

/* Whether a node of that name was removed and not invited since (command DRAIN with a name). */
must_use enum status state_was_removed(struct state_view *view, const char *node, bool *ret, struct error *err);

/* The tables of the store. Each holds one or several typed tables (state/tables.h). The numbers are stored in snapshots
 * (docs/internals/formats.md), and a backend need not have more than these 32. */
enum state_table {
    STATE_JOBS,
    STATE_NAMES,
    STATE_SCHED,
    STATE_MARKS,
    STATE_OPEN,
    STATE_EXECUTIONS,
    STATE_FAILED,
    STATE_RANGES,
    STATE_VERSIONS,
    STATE_NODES,
    STATE_META,
    STATE_OPEN_BY_JOB, /* key = serial, execution: finds the open runs of a job */
    STATE_IDEMPOTENCY,
    STATE_IDEMPOTENCY_BY_TIME,
    STATE_IDEMPOTENCY_COUNTS,
    /* Feature level 2: state/rows/rules.h */
    STATE_RESOURCES,
    STATE_TALLIES,
    STATE_LINKS,
    STATE_EVENTS,
    STATE_HOLDERS,
    STATE_BACKFILLS,
    STATE_AUDIT, /* state/audit/rows.h */
    STATE_STRIKES,
    /* Feature level 3 */
    STATE_HEALTH,
    STATE_ROUNDS,
    STATE_ALERTS,
    STATE_HOSTS, /* this one and the following: state/hosts/read.h */
    STATE_FLEET,
    STATE_ROLLOUTS,
    STATE_HOST_RUNS,
    STATE_COPIES, /* state/copies/read.h */
    STATE_CALLS,  /* state/calls/calls.h */
    STATE_TABLE_COUNT,
    STATE_TABLES_RELEASED = STATE_RESOURCES /* those of feature level 1 */
};
const char *state_table_name(enum state_table table);
/* For code that handles all rows of a store alike: snapshots, dumps and conversions. Walks a table in key order, from
 * the first key >= `from`, or <= `from` when descending; empty: from the start, or the end. The callback returns false
 * to stop. Rows are borrowed until it returns, and it must not use the view. */
typedef bool (*state_walk)(void *arg, struct bytes key, struct bytes row);
must_use enum status state_walk_table(struct state_view *view, enum state_table table, struct bytes from,
                                      bool descending, state_walk walk, void *arg, struct error *err);

#endif
