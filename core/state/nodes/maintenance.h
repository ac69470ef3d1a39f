/* Drained nodes (feature level 5). A drained node stays a member and finishes its runs. It gets no new runs of users'
 * jobs, and leads only if no other node can. The mark is in the node's row, and outlasts its restarts.
 *
 * The command DRAIN is something else: it marks a member that leaves the cluster. */
#ifndef CHRONOS_STATE_NODES_MAINTENANCE_H
#define CHRONOS_STATE_NODES_MAINTENANCE_H

#include "state/rows/record.h"

/* NODE_MAINTENANCE begins or ends a drain. NOT_FOUND: the node has no row. */
void node_maintenance_encode(const char *node, bool is_drained, struct buffer *out);

struct apply;
/* For NODE_UP: copies the mark of the stored row to the announced one. */
must_use enum status node_keep_drain(struct apply *a, struct node_row *announced);
/* For a removal: the node's row stays, and a new member of that name must not inherit the drain. */
must_use enum status node_end_drain(struct apply *a, const char *name);

#endif
