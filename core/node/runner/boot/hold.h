/* Holds late runs while the machine boots (lib/base/process/boot.h). They are deferred without an attempt, as those of
 * node/runner/jobs_file/held.h are. Loop thread; a view may be open. */
#ifndef CHRONOS_NODE_RUNNER_BOOT_HOLD_H
#define CHRONOS_NODE_RUNNER_BOOT_HOLD_H

#include "state/state.h"

struct runner;

void boot_hold_begin(struct runner *runner);
bool boot_holds(struct runner *runner, const struct open_run *run); /* for a run that would start now */
/* Whether this run is missed, because it has waited for the boot until after its catchup_window. That applies only to a
 * window of at most a minute: such a job must not start together with one that is due a minute later. */
bool boot_outlasted_window(const struct runner *runner, const struct open_run *run);

#endif
