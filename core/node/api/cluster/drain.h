/* Keeps leadership away from drained nodes, which would hand it over again at once. */
#ifndef CHRONOS_NODE_API_CLUSTER_DRAIN_H
#define CHRONOS_NODE_API_CLUSTER_DRAIN_H

#include "replication/cluster/cluster.h"

/* `name` is the target of a transfer of leadership. While a member is drained, an empty name becomes that of another
 * member. CONFLICT: only a drained node could take over. */
must_use enum status drain_choose_leader(const struct cluster *cluster, char name[NODE_NAME_MAX + 1],
                                         struct error *err);

#endif
