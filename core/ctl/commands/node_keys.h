/* node key list and rotate, advice about keys, and helpers of all commands for nodes. Functions return an exit code
 * unless they say otherwise. */
#ifndef CHRONOS_CTL_COMMANDS_NODE_KEYS_H
#define CHRONOS_CTL_COMMANDS_NODE_KEYS_H

#include "ctl/client/listing.h"

#define CLUSTER_KEYS_PATH "/api/v1/cluster/keys"

/* A GET that reports nothing. Returns the HTTP status, or 0 without a response. Only 200 sets *ret. */
int node_peek(struct invocation *invocation, const char *path, cJSON **ret);
const cJSON *node_in_list(const cJSON *nodes, const char *name); /* NULL: the list lacks it */
/* Prints a list without pages. The first column has the names. */
int node_show_list(struct invocation *invocation, const char *path, const char *field, const struct column *columns);
/* In cluster.c: removes a member, and names the secrets that it knew. */
int node_remove(struct invocation *invocation, const char *node, bool waits, bool *ret_is_draining);

/* `keys`: the response of CLUSTER_KEYS_PATH before the removal; may be NULL. */
void node_keys_tell_removed(const cJSON *keys, const char *name);
void node_keys_tell_to_save(struct invocation *invocation); /* if the cluster has generated its key for secrets */
int node_keys_rotate_secrets(struct invocation *invocation);

#endif
