/* While this node stops or is drained, hands leadership to a member that takes runs. */
#ifndef CHRONOS_NODE_DAEMON_SHUTDOWN_HANDOVER_H
#define CHRONOS_NODE_DAEMON_SHUTDOWN_HANDOVER_H

#include <uv.h>

#include "replication/cluster/cluster.h"

struct shutdown_handover {
    struct cluster *cluster; /* borrowed */
    uv_timer_t timer;
    bool is_under_way, is_stopping;
};

void shutdown_handover_init(struct shutdown_handover *handover, uv_loop_t *loop, struct cluster *cluster);
/* After this call, whenever this node is the leader, it hands over to a member that is not stopping. If there is none,
 * it remains the leader until the cluster part stops. */
void shutdown_handover_begin(struct shutdown_handover *handover);
/* Call it when this node becomes the leader, and when the row of a node changes while it leads. */
void shutdown_handover_follow_drain(struct shutdown_handover *handover);
void shutdown_handover_close(struct shutdown_handover *handover); /* call it after the cluster has stopped */

#endif
