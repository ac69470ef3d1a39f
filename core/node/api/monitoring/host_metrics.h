/* The metrics of hosts, and of this node's links to their agents. No series is about a single host. Loop thread. */
#ifndef CHRONOS_NODE_API_MONITORING_HOST_METRICS_H
#define CHRONOS_NODE_API_MONITORING_HOST_METRICS_H

#include "node/api/request/context.h"

/* Takes each CHANGE_HOST_RUN, and counts those that end a host run. */
void host_metrics_count(struct api *api, const struct state_change *change);

/* Appends all series, also on a node that takes no agents. If the state cannot be read, logs that and leaves out the
 * count of open host runs. */
void host_metrics_write(const struct api *api, struct buffer *out);

#endif
