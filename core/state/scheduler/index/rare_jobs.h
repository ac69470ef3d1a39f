/* Finds the due times that a pause must not drop silently, because the job's next one is far away
 * (policy_pause_owes_time). Loop thread. */
#ifndef CHRONOS_STATE_SCHEDULER_INDEX_RARE_JOBS_H
#define CHRONOS_STATE_SCHEDULER_INDEX_RARE_JOBS_H

#include "state/scheduler/scheduler.h"

struct job;
bool job_is_paused_by_name(struct scheduler *s, uint64_t serial, int64_t at_ms);
/* Whether this due time, which a pause has taken from the job, stays owed. */
bool pause_owes_due_time(struct scheduler *s, struct job *job, int64_t due_ms);
/* The same for a step that is paused now. The nearest schedule above it says when it is due next. */
bool pause_owes_step(struct scheduler *s, uint64_t serial, int64_t due_ms, int64_t now_ms);

enum { FREQUENT_SCHEDULES_KEPT = 64 };
/* A search for the enabled jobs that have such a due time in [from_ms, until_ms). Zero the other members. It is valid
 * until the next change. */
struct rare_job_search {
    int64_t from_ms, until_ms;
    bool is_incomplete; /* it has ended at its limit of work */

    /* Private: */
    uint32_t cursor, work;
    const struct schedule
        *frequent[FREQUENT_SCHEDULES_KEPT]; /* shared schedules without such a time, by their address */
};
/* Returns the serial of the next such job, and that due time. 0: there is no further one. */
uint64_t scheduler_next_rare_job(struct scheduler *s, struct rare_job_search *search, int64_t *ret_due_ms);

#endif
