/* The executor "systemd" in a supervisor, which has one attempt. It runs as root, and takes nothing from the job but
 * the name of the unit: the caller must have found that in agent.yaml. */
#ifndef CHRONOS_AGENT_UNIT_EXECUTOR_H
#define CHRONOS_AGENT_UNIT_EXECUTOR_H

#include "lib/plugin/registry.h"

/* The component lives as long as the process. */
must_use enum status unit_executor_new(const struct plugin_component **ret, struct error *err);

#endif
