/* Which old runs retention keeps: the newest ones of each existing job, and its newest success and failure. */
#ifndef CHRONOS_STATE_RETENTION_HISTORY_H
#define CHRONOS_STATE_RETENTION_HISTORY_H

#include "state/state.h"

/* One run of a job's chain. An open run has the status PENDING, and only `trigger`, `previous` and `scheduled_ms`.
 * NOT_FOUND: retention has deleted it. */
must_use enum status history_read_run(struct state_view *view, const struct id *at, struct execution_row *ret,
                                      struct error *err);

/* The place of an ended run in the chain of its job. */
struct history_place {
    bool is_found;          /* it is among the newest HISTORY_SEARCH_MAX runs; otherwise the rest is not set */
    bool is_newest_of_kind; /* the newest success, or the newest run that failed, timed out or was lost */
    uint32_t newer;         /* ended runs after it */
    struct id next;         /* the run that names it as `previous`; zero: it is the newest */
    uint32_t reads;         /* rows that the search has read */
};

/* Walks the chain from `newest` to the run.  `only_newest`: gives up as soon as it is
 * clear that the run is not the newest of its kind. */
must_use enum status history_find(struct state_view *view, const struct id *newest, const struct id *execution,
                                  enum run_status status, bool only_newest, struct history_place *ret,
                                  struct error *err);

/* Whether the output of the run must stay at any age: the run is the newest success or failure of an existing job, or
 * this state does not know yet how it ends. */
must_use enum status history_keeps_output(struct state_view *view, const struct id *execution, bool *ret,
                                          struct error *err);

#endif
