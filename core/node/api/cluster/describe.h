/* Writes the cluster and its members into answers. Loop thread. */
#ifndef CHRONOS_NODE_API_CLUSTER_DESCRIBE_H
#define CHRONOS_NODE_API_CLUSTER_DESCRIBE_H

#include "node/api/request/context.h"

/* The event of topic `cluster`: a JSON object without anything that changes all the time. It has
 * the pauses that a caller with this scope may see. */
void cluster_event_write(struct api *api, const struct scope *scope, struct buffer *out);

void cluster_members_sort(struct cluster_status *status); /* by name */
/* Writes members into an object that was begun: id, address, state, reachable; with `has_match` also match_index. */
void cluster_member_write(struct json_writer *w, const struct cluster_member *member, bool has_match);
/* Writes the whole object, including the data that the node reported when it started. */
void cluster_node_write(struct json_writer *w, const struct cluster_member *member, bool has_match,
                        struct state_view *view, const struct scheduler *scheduler);

#endif
