/* Makes the copies of autonomous jobs (execute/job_copy.h) and their stamps. Loop thread.
 *
 * A stamp is a hash of the versions of all that goes into a copy, never of a secret. All nodes compute the same. */
#ifndef CHRONOS_RUN_COPIES_H
#define CHRONOS_RUN_COPIES_H

#include "run/run.h"

/* The part that all hosts share: the job, its calendars, variables, pauses and team. It is cached until one of them
 * changes. NOT_FOUND: the job is deleted. */
must_use enum status runner_job_stamp(struct runner *runner, struct state_view *view, uint64_t serial, uint64_t *ret,
                                      struct error *err);
/* The stamp of one host's copy; never 0. The host lags if it has confirmed another one. Pure. */
uint64_t copy_stamp(uint64_t job_stamp, int64_t start_after_ms, bool is_host_drained);

#endif
