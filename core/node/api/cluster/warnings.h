/* The sentences in `warnings` of the cluster's status that do not depend on the caller. */
#ifndef CHRONOS_NODE_API_CLUSTER_WARNINGS_H
#define CHRONOS_NODE_API_CLUSTER_WARNINGS_H

#include "node/api/request/context.h"
#include "lib/base/messages/warnings.h"

/* Appends them to the list, the most urgent first. */
void cluster_warnings_write(const struct api *api, const struct cluster_status *status, struct warnings *w);
/* status.c: appends these and all others except those about pauses, for the caller of the request. */
void cluster_warnings_find(const struct api *api, const struct cluster_status *status, struct state_view *view,
                           struct warnings *warnings);
/* drain.c */
void warn_of_drained_nodes(const struct cluster *cluster, const struct cluster_status *status, struct state_view *view,
                           struct warnings *w);

#endif
