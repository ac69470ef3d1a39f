/* The setting for the waits of commands (state/homes/failover.h). */
#ifndef CHRONOS_STATE_SCHEDULER_NODES_ABSENCES_H
#define CHRONOS_STATE_SCHEDULER_NODES_ABSENCES_H

#include "state/scheduler/scheduler.h"

void scheduler_set_failover_after(struct scheduler *scheduler, int64_t ms); /* -1: `auto`, as in a new scheduler */

#endif
