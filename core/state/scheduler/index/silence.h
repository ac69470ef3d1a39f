/* Decides whether a job that has done no work for its `max_silence` had a reason to work. Loop thread. */
#ifndef CHRONOS_STATE_SCHEDULER_INDEX_SILENCE_H
#define CHRONOS_STATE_SCHEDULER_INDEX_SILENCE_H

#include "state/scheduler/scheduler.h"

struct job;
/* Returns 0 if the silence is a problem now: since the job's last work, a due time was missed or its run has ended, or
 * a run has lasted for `max_silence`, or the job has no due time left. A step has the due times of the jobs above it.
 * Otherwise it returns the milliseconds after which to ask again. Adds the rows that it has read to *work. */
int64_t silence_wait_ms(struct scheduler *s, struct job *job, uint32_t *work);

#endif
