/* Founding a cluster. A node waits a few seconds first. If it is a member of an existing cluster and has lost its
 * data, that cluster's nodes connect in this time, and it founds no second cluster. If they connect later, and the
 * node is still alone in its new cluster, it stops.
 *
 * With cluster.raft.bootstrap_expect only one node can found the cluster: the one whose address is the first of
 * those in cluster.raft.peers. It does so once all of them have connected, with the same list and without data; the
 * others ask it for admission. Loop thread. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_FOUNDING_H
#define CHRONOS_REPLICATION_MEMBERSHIP_FOUNDING_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/limits.h"
#include "lib/transport/hello.h"

struct membership;

/* Another node without data that has connected to this one. */
struct companion {
    uint64_t node, heard_ns, founders;
    char name[NODE_NAME_MAX + 1], address[HELLO_ADDRESS_SIZE];
};
enum { COMPANIONS_MAX = 16 };

struct founding {
    bool is_pending;
    bool is_expecting;          /* cluster.raft.bootstrap_expect is set */
    uint64_t began_ns, said_ns; /* said_ns: last log line about what founding waits for */
    struct companion companions[COMPANIONS_MAX];
    uint32_t companion_count;
    uint64_t due_ns;                   /* monotonic */
    bool is_contradicted;              /* logged that another cluster has this node as a member */
    char called_by[NODE_NAME_MAX + 1]; /* name of a node of an existing cluster that has connected; "": none */
};

void founding_begin(struct membership *membership); /* starts founding, if consensus says that it is to be done */
void founding_called(struct membership *membership, const struct hello *remote);
/* A node has connected that belongs to no cluster either. */
void founding_waits_too(struct membership *membership, const struct hello *remote);
uint64_t founding_group(const struct membership *membership); /* for hello.founders */
/* A node of another cluster has connected. */
void founding_contradicted(struct membership *membership, const struct hello *remote);
void founding_look(struct membership *membership); /* called several times a second */

#endif
