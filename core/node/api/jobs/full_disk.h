/* Decides whether a trigger with `on_full_disk` is accepted (state/scheduler/nodes/full_disk.h). Loop thread. */
#ifndef CHRONOS_NODE_API_JOBS_FULL_DISK_H
#define CHRONOS_NODE_API_JOBS_FULL_DISK_H

#include "node/api/request/change.h"

/* Refuses a run that could not start or could not be recorded, and says what to do instead. */
must_use enum status full_disk_check_trigger(const struct change *change, const struct job_spec *job, bool is_forced,
                                             struct error *err);

#endif
