/* What the cluster offers to the owner of pinned keys and shared secrets (node/trust/trust.h). Loop thread. */
#ifndef CHRONOS_REPLICATION_CLUSTER_PINNING_H
#define CHRONOS_REPLICATION_CLUSTER_PINNING_H

#include "lib/transport/transport.h"
#include "replication/cluster/cluster.h"

struct pinning_ops {
    /* These two as in struct transport_ops. */
    bool (*trusts)(void *arg, const char *name, const uint8_t key[TLS_KEY_SIZE]);
    void (*visited)(void *arg, const uint8_t key[TLS_KEY_SIZE], struct bytes request, struct buffer *response);
    /* A control link to this node has opened. A notice that the callback sends arrives before any log entry. */
    void (*reached)(void *arg, const char *name);
    /* A node has sent a notice over TLS. It belongs to this node's cluster, unless this node has none yet. */
    void (*noticed)(void *arg, const struct hello *remote, struct bytes notice);
    void (*roster_changed)(void *arg);
    void (*look)(void *arg); /* ten times a second, while the node has links with TLS */
    void *arg;               /* NULL: there are no callbacks */
};

/* Before cluster_start. `seed` is this node's private key, and is borrowed; NULL: the links use no pinned keys. */
void cluster_attach_pinning(struct cluster *cluster, struct pinning_ops ops, const uint8_t *seed);
/* Makes the links of a running single node use pinned keys. If it has no links, it begins to listen on `address`. All
 * arguments are borrowed. */
must_use enum status cluster_pin_links(struct cluster *cluster, const uint8_t *seed, const char *address,
                                       const char *advertise, struct error *err);
/* Stops listening, so that cluster_pin_links can listen at another address. Only for the sole member of a cluster. */
void cluster_close_links(struct cluster *cluster);
const char *cluster_advertised(const struct cluster *cluster); /* only for links with pinned keys */
void cluster_check_pins(struct cluster *cluster);              /* closes the links of nodes whose keys are revoked */
bool cluster_links_are_secure(const struct cluster *cluster);  /* by mutual TLS, with pinned keys or a CA */
/* False: dropped. A notice goes only to a member, and never over a plain link. */
bool cluster_send_notice(struct cluster *cluster, const char *name, struct bytes notice);

#endif
