/* What the history of a job says about a due time and the times after it. Loop thread. */
#ifndef CHRONOS_STATE_SCHEDULER_PARENTS_RESULTS_H
#define CHRONOS_STATE_SCHEDULER_PARENTS_RESULTS_H

#include "state/scheduler/parents/due_times.h"

struct results_query {
    const struct job *job;
    uint64_t sets_of; /* the job whose sets must all have a result; 0: none */
    int64_t from_ms;
    enum link_on on;
};
struct results {
    bool is_as_asked;      /* for a due time from `from_ms` on */
    struct step_end other; /* otherwise the earliest other end from then on; status PENDING: there is none */
};

/* Only runs with the usual values and config count. It reads a limited number of runs, the newest first. */
must_use enum status results_find(struct parent_search *search, const struct results_query *query, struct results *ret);

#endif
