/* Tells an outage from an election or a start, for /health. Loop thread. */
#ifndef CHRONOS_REPLICATION_CLUSTER_UNSERVED_H
#define CHRONOS_REPLICATION_CLUSTER_UNSERVED_H

#include <stdint.h>

struct cluster;

/* Returns for how long no leader has taken this node's proposals, at most since the start. Messages of a leader that
 * the node cannot reach do not count, and neither does a won election before its first commit. Returns 0 while the node
 * belongs to no cluster yet. The value can be a tenth of a second old. */
int64_t cluster_unserved_ms(const struct cluster *cluster);

#endif
