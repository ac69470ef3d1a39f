/* A plugin in the daemon that crashes or calls exit() ends the node. These handlers first record which plugin it
 * was, in which function and with which run (exec/attempt/crash_notes.h), and log it. Then the process ends as it would
 * have. */
#ifndef CHRONOS_NODE_DAEMON_CRASH_HANDLERS_H
#define CHRONOS_NODE_DAEMON_CRASH_HANDLERS_H

#include "lib/plugin/registry.h"

/* Call it once, when all plugins are loaded. exit() in a plugin ends the process with EXIT_PLUGIN, because a supervisor
 * would mistake 0 for an orderly stop. */
enum { EXIT_PLUGIN = 70 /* EX_SOFTWARE */ };
void crash_handlers_install(const struct plugin_registry *registry);

#endif
