/* Whether a job runs so rarely that a warning must not wait for its next run. Pure; any thread. Apply uses it, so a
 * change of the result needs a feature level. That includes a change of the times that a schedule has in UTC. */
#ifndef CHRONOS_STATE_WARNINGS_RARE_H
#define CHRONOS_STATE_WARNINGS_RARE_H

#include "state/rows/record.h"

/* Finds whether the job's own schedule leaves at least a week between its due times from `now_ms` on. That holds for a
 * schedule with a single due time, and not for one without any, such as @manually. NO_MEMORY. */
must_use enum status job_is_rare(const struct job_spec *spec, int64_t now_ms, bool *ret, struct error *err);

#endif
