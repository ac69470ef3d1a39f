/* The leader's offers for the steps below a run whose end is on its way into the log (state/rounds/offers.h). */
#ifndef CHRONOS_STATE_SCHEDULER_OFFERS_H
#define CHRONOS_STATE_SCHEDULER_OFFERS_H

#include "state/scheduler/scheduler.h"

/* The leader has appended this command at `index`; any command is accepted. True: call scheduler_run before the log is
 * written, so that the offers share the commit. Reads `state` only if a run of a job with dependents ends. */
bool scheduler_appended(struct scheduler *scheduler, struct bytes command, uint64_t index, const struct state *state);

#endif
