/* For attempts that starts.c has prepared, and that the loop holds before their dispatcher gets them. A held attempt
 * has `in_dispatcher`, so nothing frees it. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_STARTS_H
#define CHRONOS_NODE_RUNNER_STARTS_H

#include "node/runner/runner_internal.h"

/* Returns true if the held attempt may still start. Otherwise it ends the attempt or gives it back, and the caller must
 * not use it again. `is_ready` false: what it has waited for has failed. */
must_use bool starts_check_held(struct runner *runner, struct attempt *attempt, bool is_ready);
/* Gives the attempt to its dispatcher. A job's first start outside the sandbox waits for a log entry before that. */
void starts_launch(struct runner *runner, struct attempt *attempt, bool leaves_sandbox_first);

#endif
