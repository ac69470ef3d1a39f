/* What a missed-run policy means for lib/schedule/walk.h. */
#ifndef CHRONOS_STATE_JOBS_MISSED_H
#define CHRONOS_STATE_JOBS_MISSED_H

#include "state/rows/record.h"

/* How many of the newest missed due times run. */
static inline uint32_t missed_policy_keeps(enum missed_policy policy, uint32_t catchup_limit)
{
    return policy == MISSED_POLICY_IGNORE ? 0 : policy == MISSED_POLICY_EXECUTE_ONE ? 1 : catchup_limit;
}

/* Why the others do not. */
static inline enum reason missed_policy_reason(enum missed_policy policy)
{
    return policy == MISSED_POLICY_IGNORE        ? REASON_IGNORED
           : policy == MISSED_POLICY_EXECUTE_ALL ? REASON_CATCHUP_LIMIT
                                                 : REASON_MISSED;
}

/* Whether a job wants each of its due times, so that a run which waits does not give way to a newer one. */
static inline bool missed_keeps_each_time(enum missed_policy policy, enum concurrency concurrency,
                                          bool every_run_counts)
{
    return every_run_counts || policy == MISSED_POLICY_EXECUTE_ALL || concurrency == CONCURRENCY_QUEUE_ALL;
}

#endif
