/* Asks an executor whose attempts outlive their node whether this node would start a job. Loop thread. */
#ifndef CHRONOS_RUN_CHECK_HERE_H
#define CHRONOS_RUN_CHECK_HERE_H

#include "base/error.h"

#define NODE_REFUSES_WORDS "this node cannot run it: "

struct plugin_params;
struct runner;
/* Calls validate() with the trigger "check" and the team ("": none). True: it refuses, and `err` says why. False also
 * for other executors, and for one that does not validate quickly. */
bool runner_refuses_here(const struct runner *runner, const char *executor, const struct plugin_params *params,
                         const char *team, struct error *err);

#endif
