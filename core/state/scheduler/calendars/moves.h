/* What the index of any node knows about moved due times. */
#ifndef CHRONOS_STATE_SCHEDULER_CALENDARS_MOVES_H
#define CHRONOS_STATE_SCHEDULER_CALENDARS_MOVES_H

#include "state/scheduler/scheduler.h"

/* Returns the time from which `on_excluded` has moved this due time of the job. 0: it has not moved, or the job cannot
 * be read. */
int64_t scheduler_moved_from(struct scheduler *s, const struct id *job_id, int64_t due_ms);

#endif
