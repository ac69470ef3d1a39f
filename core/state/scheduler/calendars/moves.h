/* What the index of any node knows about moved due times. */
#ifndef CHRONOS_STATE_SCHEDULER_CALENDARS_MOVES_H
#define CHRONOS_STATE_SCHEDULER_CALENDARS_MOVES_H

#include "state/scheduler/scheduler.h"

/* Returns the time from which `on_excluded` has moved this due time of the job. 0: it has not moved, or the job cannot
 * be read. */
int64_t scheduler_moved_from(struct scheduler *s, const struct id *job_id, int64_t due_ms);

struct job;
/* As schedule_find_missing_day, within start_at and end_at. */
bool job_find_missing_day(const struct job *job, int64_t after_ms, int64_t until_ms, int64_t *ret_ms);
/* Returns when a job with moves needs its next decision, if its next due time is due_ms. */
int64_t job_next_decision_ms(const struct job *job, int64_t due_ms);

#endif
