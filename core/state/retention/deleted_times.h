/* The due times of deleted runs that a backfill must know of (level 5). A scheduled run usually succeeds, so a job
 * stores only the exceptions, in two rows: scheduled runs without a success, and successes of backfills and retries.
 * A row is exact, apart from the period that it has had to forget. Conventions: state/state.h. */
#ifndef CHRONOS_STATE_RETENTION_DELETED_TIMES_H
#define CHRONOS_STATE_RETENTION_DELETED_TIMES_H

#include "state/state.h"

enum { DELETED_SERIES_MAX = 128 };

/* Due times at equal distances. */
struct time_series {
    uint64_t values; /* values_key; for the success of a job without sets, deleted_times_digest */
    int64_t first_ms, last_ms;
    int64_t step_ms; /* 0: it has one time */
};
struct deleted_times {
    int64_t forgotten_from_ms, forgotten_to_ms; /* the second 0: it has forgotten nothing */
    uint32_t count;
    struct time_series series[DELETED_SERIES_MAX]; /* in the order of their creation */
};

must_use enum status deleted_times_read(struct state_view *view, uint64_t serial, bool of_successes,
                                        struct deleted_times *ret, struct error *err);
/* A full row forgets its oldest series. */
void deleted_times_add(struct deleted_times *times, uint64_t values, int64_t due_ms);
bool deleted_times_have(const struct deleted_times *times, uint64_t values, int64_t due_ms);
bool deleted_times_may_lack(const struct deleted_times *times, int64_t due_ms);
/* Unlike values_key it covers the defaults, which an edit can change. The order of the values does not count. */
uint64_t deleted_times_digest(struct bytes params);

#endif
