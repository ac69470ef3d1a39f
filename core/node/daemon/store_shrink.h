/* At the start of a node whose disk is low: deletes the output that retention does not keep, and returns its space
 * to the file system. By itself, a store only reuses freed space. */
#ifndef CHRONOS_NODE_DAEMON_STORE_SHRINK_H
#define CHRONOS_NODE_DAEMON_STORE_SHRINK_H

#include "node/config/config.h"
#include "state/state.h"

/* Call it before the runner opens the output. A failure is only logged. Blocks. */
void store_shrink_output(const struct config *config, const struct plugin_component *backend, const struct clock *clock,
                         const struct state *state);

#endif
