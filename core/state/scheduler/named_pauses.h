/* The pauses that list a job by its name. A user can end these for one job, unlike pauses of tags or of all jobs. */
#ifndef CHRONOS_STATE_SCHEDULER_NAMED_PAUSES_H
#define CHRONOS_STATE_SCHEDULER_NAMED_PAUSES_H

#include "state/scheduler/pause_table.h"

/* Returns the next such pause that holds the job at `at_ms`, or NULL. Start with *cursor 0. Loop thread. */
const struct pause *named_pauses_next(const struct pause_table *table, const struct job_label *job, int64_t at_ms,
                                      uint32_t *cursor);

#endif
