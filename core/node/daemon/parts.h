/* Creates the parts of a node from its configuration, connects them, and frees them. Main thread. */
#ifndef CHRONOS_NODE_DAEMON_PARTS_H
#define CHRONOS_NODE_DAEMON_PARTS_H

#include "node/daemon/node_internal.h"

/* The callbacks of struct cluster_config that end the node. Their argument is the node. */
struct parts_endings {
    void (*superseded)(void *arg, const char *address);
    void (*second)(void *arg);
    void (*invited)(void *arg);
    void (*trust)(void *arg, enum trust_event event);
};

/* Needs the loop and the plugins. After a failure some parts may exist; the process then ends. */
must_use enum status parts_open(struct node *node, const struct parts_endings *endings, struct error *err);
must_use enum status parts_listen(struct node *node, struct error *err); /* for agents and clients */
void parts_attach(struct node *node); /* tells the cluster whom to call; before cluster_start */
void parts_free(struct node *node);   /* after the loop has ended */

#endif
