/* The numbers of calls, which the scheduler of each node keeps. Loop thread. */
#ifndef CHRONOS_STATE_SCHEDULER_CALLS_H
#define CHRONOS_STATE_SCHEDULER_CALLS_H

#include "state/calls/calls.h"
#include "state/scheduler/scheduler.h"

/* NULL: the job has no calls. Borrowed until the next change. */
const struct call_counts *scheduler_job_calls(const struct scheduler *s, uint64_t serial);
struct call_counts scheduler_all_calls(const struct scheduler *s); /* only `of` */

#endif
