/* The node's sentence for the reason `no_node` lists each possible cause. People get the cause that applies now. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_NO_NODE_H
#define CHRONOS_CTL_COMMANDS_JOB_NO_NODE_H

#include "ctl/client/invocation.h"

struct needed_node {
    const char *name;     /* borrowed from details_get */
    const char *obstacle; /* such as "is drained" */
    bool is_unknown;      /* the cluster has no such node */
};

/* The node that `job` names in its placement, if that node takes no runs. Otherwise all
 * fields are zero. `job` is a name, an id or NULL. */
struct needed_node no_node_find(const struct invocation *invocation, const char *job);
/* Writes "the job needs node db1, which is drained" to `room`, and returns it. */
const char *no_node_describe(struct needed_node node, struct buffer *room);

#endif
