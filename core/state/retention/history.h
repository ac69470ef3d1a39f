/* Which old runs retention keeps: the newest ones of each existing job, and its newest success and failure. From level
 * 4 on also the runs that problems name, and a job's failures apart from its other runs. From level 5 on, its skipped
 * runs count apart, too. */
#ifndef CHRONOS_STATE_RETENTION_HISTORY_H
#define CHRONOS_STATE_RETENTION_HISTORY_H

#include "state/state.h"

/* histories_table (level 4), key = serial: of a job that has had a failure, a skipped run or a backfill, or whose chain
 * has a gap. The job 0 stands for all, and has only the two times. */
struct history_row {
    int64_t failures; /* among the job's ended runs */
    int64_t deleted_ms,
        deleted_failure_ms; /* the newest due time of a deleted run, and of a deleted failure; 0: none */
    struct id floor;        /* no older run is of the class ORDINARY; zero: unknown */
    /* Level 5, the same for the class SKIP: */
    int64_t skips;
    struct id skips_floor;
    int64_t backfills; /* level 10: how many have begun */
};

/* The limit of a job counts for each class by itself, so that no class pushes another out of the history. A run that
 * was skipped below level 5 is ORDINARY, because no row has counted it. */
enum history_class { HISTORY_ORDINARY, HISTORY_FAILURE, HISTORY_SKIP };
enum history_class history_class_of(const struct execution_row *run);

/* sweep_walks_table (level 4), key = name of a table that is too large for one SWEEP. */
struct sweep_walk {
    struct bytes at;        /* the key at which the walk continues; empty: the first one. Borrowed */
    int64_t rests_until_ms; /* a stamp */
};
struct row_table;
bool sweep_has_table(const struct row_table *table); /* whether SWEEP enforces its age */

/* The due time from which on retention has deleted no run of the job, or with `only_failures` no failure. Serial 0: of
 * any job. *ret_ms 0: it has deleted none, as far as the state knows. */
must_use enum status history_complete_since(struct state_view *view, uint64_t serial, bool only_failures,
                                            int64_t *ret_ms, struct error *err);

/* Finds the `number` for a new backfill of the job (struct backfill_row). */
must_use enum status history_next_backfill(struct state_view *view, uint64_t serial, int64_t *ret, struct error *err);

/* One run of a job's chain. An open run has the status PENDING, and only `trigger`, `previous` and `scheduled_ms`.
 * NOT_FOUND: retention has deleted it. */
must_use enum status history_read_run(struct state_view *view, const struct id *at, struct execution_row *ret,
                                      struct error *err);

/* The place of an ended run in the chain of its job. */
struct history_place {
    bool is_found;          /* it is among the newest HISTORY_SEARCH_MAX runs; otherwise the rest is not set */
    bool is_newest_of_kind; /* the newest success, or the newest run that failed, timed out or was lost */
    uint32_t newer;         /* ended runs after it; skipped ones count only for a skipped run */
    struct id next;         /* the run that names it as `previous`; zero: it is the newest */
    uint32_t reads;         /* rows that the search has read */
};

/* Walks the chain from `newest` to the run.  `only_newest`: gives up as soon as it is
 * clear that the run is not the newest of its kind. */
must_use enum status history_find(struct state_view *view, const struct id *newest, const struct id *execution,
                                  enum run_status status, bool only_newest, struct history_place *ret,
                                  struct error *err);

/* Whether the output of the run must stay at any age: a problem names its round, it is the newest success or failure of
 * an existing job, or this state does not know yet how it ends. */
must_use enum status history_needs_output(struct state_view *view, const struct id *execution, bool *ret,
                                          struct error *err);
/* Whether it stays beyond the age limit of the node: it is needed, or within its job's own retention. */
must_use enum status history_keeps_output(struct state_view *view, const struct id *execution, bool *ret,
                                          struct error *err);

#endif
