/* What a start does so that no stranger runs a command, and the node's owner still gets in. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_DOORS_H
#define CHRONOS_NODE_DAEMON_DOORS_H

#include "node/config/config.h"

struct node;

/* INVALID: the node requires tokens, but every caller of its cluster port could join. Only a new node is refused, so
 * that an existing cluster can be upgraded. */
must_use enum status doors_check_cluster_port(const struct config *config, bool is_new, struct error *err);

/* Writes the token file of lib/auth/owner_token.h, if the node listens on this port and cannot recognize its owner. */
void doors_offer_token(struct node *node, int port);

#endif
