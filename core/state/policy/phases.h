/* The only functions that change a phase. Each has a table of the allowed moves; staying is always allowed, and a new
 * run has the phase 0. Another move violates an invariant (lib/base/invariant.h). */
#ifndef CHRONOS_STATE_POLICY_PHASES_H
#define CHRONOS_STATE_POLICY_PHASES_H

#include "state/hosts/rollout.h"

/* `reason`: why it waits, or why it has its status. */
void run_move(struct open_run *run, enum run_phase phase, enum reason reason);
void host_run_move(struct host_run *run, enum host_phase phase, enum reason reason);
void rollout_move(struct rollout_row *row, enum rollout_stage stage);

#endif
