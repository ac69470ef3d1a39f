/* Reports the third-party executors without which this node has started. Only a restart loads them again. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_BROKEN_PLUGINS_H
#define CHRONOS_NODE_DAEMON_CONDITION_BROKEN_PLUGINS_H

#include "node/daemon/condition/checks.h"
#include "node/daemon/plugins.h"

/* Adds a finding for each of them. */
void condition_check_plugins(const struct condition_facts *facts, const struct plugins *plugins,
                             struct findings *findings);
/* Whether this node opens and ends the problem with this subject. */
bool broken_plugin_is_judged(const struct condition_facts *facts, const char *subject);

#endif
