/* Trouble for the scheduler of a leader. */
#ifndef CHRONOS_TESTS_SCHEDULER_LEADER_H
#define CHRONOS_TESTS_SCHEDULER_LEADER_H

#include "state/scheduler/scheduler.h"

/* scheduler_load from the newest state, after loads that have failed at each new place (../state/faults.h). No
 * allocation fails, because the scheduler then ends the process. */
enum status load_with_faults(struct scheduler *scheduler, const struct state *state, struct error *err);

/* Until its leadership ends, the scheduler can have only one command in flight, as if the others never got a result.
 * Returns their number. */
uint32_t leave_one_flight(struct scheduler *scheduler);

#endif
