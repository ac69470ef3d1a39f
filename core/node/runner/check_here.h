/* Asks an executor whose attempts outlive their node whether this node would start a job. On a pool. */
#ifndef CHRONOS_NODE_RUNNER_CHECK_HERE_H
#define CHRONOS_NODE_RUNNER_CHECK_HERE_H

#include "lib/base/error.h"

struct plugin_params;
struct runner;
/* Calls validate() with the trigger "check" and the team ("": none). True: it refuses, and `err` says why. False also
 * for other executors. `may_ask`: the executor may wait some seconds for its target. */
bool runner_refuses_here(const struct runner *runner, const char *executor, const struct plugin_params *params,
                         const char *team, bool may_ask, struct error *err);

#endif
