/* The jobs that need a review after a change of pauses or calendars, so that nobody has to review all jobs.
 * It is a ring in memory. Each reader keeps its own position, and reviews all jobs if it has fallen behind. A change
 * whose jobs are not known for certain puts all readers behind. Loop thread. */
#ifndef CHRONOS_STATE_SCHEDULER_INDEX_STALE_JOBS_H
#define CHRONOS_STATE_SCHEDULER_INDEX_STALE_JOBS_H

#include "state/scheduler/scheduler.h"

struct pause;

void stale_jobs_add(struct scheduler *s, uint64_t serial);
void stale_jobs_add_all(struct scheduler *s);
void stale_jobs_add_pause(struct scheduler *s, const struct pause *pause); /* accepts NULL */

/* The position of a reader that has seen all changes so far. */
uint64_t stale_jobs_end(const struct scheduler *s);
/* Whether the reader must review all jobs. If so, it moves the position to the end. */
bool stale_jobs_take_all(const struct scheduler *s, uint64_t *position);
/* Call it after stale_jobs_take_all. A job may come twice, and may be deleted. False: there is no further one. */
bool stale_jobs_next(const struct scheduler *s, uint64_t *position, uint64_t *ret_serial);

#endif
