/* The newest runs of one job, along their chain. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_RUN_HISTORY_H
#define CHRONOS_NODE_VIEWS_RUN_HISTORY_H

#include "state/state.h"

struct run_history {
    struct state_view *view;
    int64_t clock_behind_ms;
    struct id next;
    struct buffer open; /* JSON of an open run */
    /* the run of the last run_history_next() */
    struct id execution;
    enum run_status status;
    int64_t scheduled_ms, started_ms; /* started_ms: only of a run that has not ended; 0: it has not started */
    struct bytes json;                /* as in the API; borrowed until the next read of the view */
};
must_use enum status run_history_begin(struct run_history *history, struct state_view *view, uint64_t serial,
                                       struct error *err);
/* The next older run. *ret false: there is none, or retention has deleted it. */
must_use enum status run_history_next(struct run_history *history, bool *ret, struct error *err);
void run_history_end(struct run_history *history);

/* Appends the newest 20 runs as a JSON array of their most important members. */
must_use enum status run_history_write(struct state_view *view, uint64_t serial, struct buffer *out, struct error *err);

/* Appends the member `typical_ms` after a comma. */
void typical_write(int64_t typical_ms, struct buffer *out);
/* The same for the estimate of state/runs/typical.h. */
must_use enum status typical_append(struct state_view *view, uint64_t serial, int64_t due_ms, struct buffer *out,
                                    struct error *err);

#endif
