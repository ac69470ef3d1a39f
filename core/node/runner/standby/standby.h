/* A trial (runner.h) that the loop prepares in advance, so that another thread can run it later. That thread needs
 * neither the loop nor the state, because the standby has copies of the config and of its variables. */
#ifndef CHRONOS_NODE_RUNNER_STANDBY_STANDBY_H
#define CHRONOS_NODE_RUNNER_STANDBY_STANDBY_H

#include "node/runner/runner.h"

struct attempt;
struct standby;

/* Uses `name`, `document`, `timeout_ms` and `must_leave_sandbox` of the trial. If this node cannot run the config, each
 * start returns the reason. An error is temporary. Loop thread. */
must_use enum status standby_new(struct runner *runner, const struct trial *trial, struct standby **ret,
                                 struct error *err);

/* --- on one other thread at a time, until runner_free --- */

void standby_free(struct standby *standby); /* accepts NULL; its runs continue */

/* Starts a run with the context of a notification. Pass it to standby_release in the end. */
must_use enum status standby_start(const struct standby *standby, const struct id *id, struct bytes context,
                                   struct attempt **ret, struct error *err);
/* OK: the run has succeeded. BUSY: it has not ended. Otherwise `err` says why it has failed. */
must_use enum status standby_poll(struct attempt *attempt, struct error *err);
/* Cancels the run unless it has ended. The caller must not use it afterwards. */
void standby_release(struct attempt *attempt);

#endif
