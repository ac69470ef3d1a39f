/* The node's sentence for the reason `no_node` lists each possible cause. People get the cause that applies now. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_NO_NODE_H
#define CHRONOS_CTL_COMMANDS_JOB_NO_NODE_H

#include "ctl/client/invocation.h"

/* `text` is about `job`, a name or an id; both may be NULL. Returns the text of `room`, which must be empty. Returns
 * `text` itself in the plain layout, if it has another reason, and if the cause is unknown. */
const char *no_node_reword(const struct invocation *invocation, const char *job, const char *text, struct buffer *room);

/* Why the node takes no runs, such as "is drained". NULL: the list of nodes shows no obstacle. */
const char *no_node_obstacle(struct invocation *reader, const char *name);

#endif
