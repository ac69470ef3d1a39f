/* The due times of a parent that another job waits for. A step has the due times of its rounds. Loop thread. */
#ifndef CHRONOS_STATE_SCHEDULER_PARENTS_DUE_TIMES_H
#define CHRONOS_STATE_SCHEDULER_PARENTS_DUE_TIMES_H

#include "state/rounds/awaited.h"
#include "state/scheduler/scheduler_internal.h"

/* The reads for one job that waits. */
struct parent_search {
    struct scheduler *s;
    struct state_view *view;
    struct error *err;
    uint32_t work; /* rows and due times that it has read */

    /* The last parent, and the jobs above it whose due times it has: */
    uint32_t count;
    struct job_above {
        struct job *job;
        int64_t until_ms, latest_ms; /* the last result of parent_latest_due_time */
    } above[AWAITED_JOBS_ABOVE_MAX];
};

enum { NO_DUE_TIME_YET = 0, NEVER_DUE = -1 };

/* Finds the parent's latest due time up to `until_ms`, or one of the two values above, and fills in `above`. A time
 * that a calendar excludes is no due time, but one at which the job was paused or disabled is. */
must_use enum status parent_latest_due_time(struct parent_search *search, struct job *parent, int64_t until_ms,
                                            int64_t *ret_ms);

bool job_has_schedule(const struct job *job); /* one that this node can read, other than @manually */

#endif
