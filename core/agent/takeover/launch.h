/* Starts a line as cron does. Nothing that agent.yaml allows or sets for jobs applies to it. */
#ifndef CHRONOS_AGENT_TAKEOVER_LAUNCH_H
#define CHRONOS_AGENT_TAKEOVER_LAUNCH_H

#include "agent/supervisor/supervisor.h"

struct keeper;

/* As `launch` of struct copies_host. `lines`: of the last survey. */
must_use enum status line_launch(const struct keeper *keeper, struct bytes lines, struct supervisor_slot slot,
                                 const struct run_assignment *run, int *ret_watch, struct error *err);

#endif
