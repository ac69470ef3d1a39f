#ifndef CHRONOS_TESTS_SCHEDULER_LOAD_H
#define CHRONOS_TESTS_SCHEDULER_LOAD_H

#include "scheduler/scheduler.h"

/* scheduler_load from the newest state, after loads that have failed at each new place (../state/faults.h). */
enum status load_with_faults(struct scheduler *scheduler, const struct state *state, struct error *err);

#endif
