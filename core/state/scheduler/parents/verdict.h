/* Whether a due time of a job with `start_when: both` can run. Loop thread. */
#ifndef CHRONOS_STATE_SCHEDULER_PARENTS_VERDICT_H
#define CHRONOS_STATE_SCHEDULER_PARENTS_VERDICT_H

#include "state/scheduler/parents/due_times.h"

struct due_verdict {
    enum parent_wait wait; /* PENDING, BLOCKED or OVER */
    /* Unless the wait is over: */
    uint64_t parent;    /* the first one that blocks, or else the first one that is pending */
    int64_t awaited_ms; /* the due time of that parent */
    char why[ERROR_TEXT_SIZE];
    uint64_t wakers; /* job_bit of each job whose change can give another verdict */
};

static inline uint64_t job_bit(uint64_t serial)
{
    return UINT64_C(1) << serial % 64;
}

/* `blocker`: the parent that has blocked this due time so far; 0: none. It blocks until it has ended as asked, so that
 * a retry which fails again is no new problem. */
must_use enum status due_verdict_find(struct parent_search *search, uint64_t serial, int64_t due_ms, uint64_t blocker,
                                      struct due_verdict *ret);

#endif
