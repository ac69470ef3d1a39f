/* What this node knows of the others from their links: when it last had contact with them, and where their HTTP API is.
 * Loop thread. */
#ifndef CHRONOS_REPLICATION_CLUSTER_HEARD_H
#define CHRONOS_REPLICATION_CLUSTER_HEARD_H

#include "lib/transport/hello.h"
#include "replication/cluster/cluster.h"

struct heard_node {
    uint64_t node;    /* raft id; 0: the element is free */
    int64_t heard_ms; /* monotonic */
    char http_address[HELLO_HTTP_SIZE];

    /* presence.c keeps these. */
    bool answers_presence; /* its version knows FRAME_PRESENCE */
    bool has_disk_trouble; /* as its newest FRAME_PRESENCE says */
    int64_t silent_ms;     /* for which this node has run, and has waited in vain for any frame of that node */
};

struct heard {
    struct heard_node nodes[2 * CLUSTER_MEMBERS_MAX];
    int64_t asked_ms; /* monotonic: the newest round of FRAME_PRESENCE */
};
void heard_note(struct heard *heard, const struct hello *remote, int64_t now_ms);
const struct heard_node *heard_find(const struct heard *heard, uint64_t node); /* NULL: not since the start */

#endif
