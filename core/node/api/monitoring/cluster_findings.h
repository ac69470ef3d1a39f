/* The finders that need more than the state: the node's view of the cluster, its tables in memory, or the API's rules.
 */
#ifndef CHRONOS_NODE_API_MONITORING_CLUSTER_FINDINGS_H
#define CHRONOS_NODE_API_MONITORING_CLUSTER_FINDINGS_H

#include "node/api/request/context.h"
#include "node/views/findings/findings.h"

/* Adds the findings about nodes, hosts and copies, with a view of its own. Call it in the handler of a request. */
/* *ret_is_outdated: this node cannot write, so the caller must not add findings from its state. */
must_use enum status cluster_find(const struct api *api, struct finding_list *findings, bool *ret_is_outdated);
/* Adds the pauses in force. Any thread. */
must_use enum status pauses_find(struct finding_list *findings);

#endif
