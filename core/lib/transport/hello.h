/* The introduction of a node: the first frame that each side of a link sends (docs/internals/formats.md, "Node links").
 */
#ifndef CHRONOS_LIB_TRANSPORT_HELLO_H
#define CHRONOS_LIB_TRANSPORT_HELLO_H

#include "lib/base/address.h"
#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/id.h"
#include "lib/base/limits.h"

/* Protocol versions of this build. Each build must support the newest version of the previous one. */
enum { PROTOCOL_MIN = 1, PROTOCOL_MAX = 1 };

/* Each peer has two links, so that a snapshot cannot delay a heartbeat. */
enum transport_channel { CHANNEL_CONTROL, CHANNEL_BULK, CHANNEL_COUNT };

enum { HELLO_ADDRESS_SIZE = NODE_ADDRESS_MAX + 1, HELLO_HTTP_SIZE = sizeof "https://" + NODE_ADDRESS_MAX };

/* Features. Other nodes read these bits: never renumber. */
enum {
    /* The node opened the link, and its cluster has a member at the address that it connects to. */
    HELLO_CALLS_MEMBER = 1,
    HELLO_ASKS_PEERS = 2,     /* the node asks its cluster.raft.peers for admission, and accepts no other invitation */
    HELLO_INVITES = 4,        /* the node opened the link, and its cluster invites the other node */
    HELLO_PROBES = 8,         /* the node opened the link only to exchange introductions */
    HELLO_TELLS_RUNNING = 16, /* `running_since_ms` is set */
    HELLO_HELD = 32,          /* its cluster holds its jobs, because it has detected a twin */
    HELLO_PONGS = 64,         /* the node responds to a PING */
    HELLO_IS_CLONE = 128,     /* the node knows that it is a clone, and calls only to be reported */
    HELLO_REFUSES_KEY = 256,  /* the node does not accept the caller's key, and so ignores the caller's cluster */
};

struct hello {
    uint16_t protocol_min, protocol_max;
    enum transport_channel channel;
    struct id cluster_id;             /* zero: the node belongs to no cluster yet */
    uint64_t node;                    /* its raft id, never 0 */
    uint64_t session;                 /* another one for each start of the process */
    uint32_t feature_level;           /* the newest that the node supports */
    uint32_t features;                /* HELLO_... bits; unknown ones are ignored */
    char name[NODE_NAME_MAX + 1];     /* its node_id */
    char address[HELLO_ADDRESS_SIZE]; /* where other nodes reach its node link; "" is valid for tools */
    struct id restored_from;          /* the cluster whose snapshot this cluster was founded from; zero: none */
    /* Hash of the addresses of the nodes that found a cluster together; 0: none. */
    uint64_t founders;
    /* Of its HTTP API: "https://10.0.0.1:8080"; without a host it is that of `address`. "": unknown. */
    char http_address[HELLO_HTTP_SIZE];
    int64_t restored_ms;      /* wall clock of the restore that founded its cluster; 0: none, or unknown */
    int64_t running_since_ms; /* since when its cluster runs jobs without a break, wall clock; 0: it does not */
    /* Not sent: the node's certificate has its name. Always true without TLS, which proves nothing. */
    bool is_name_proven;
};

void hello_encode(const struct hello *hello, struct buffer *out);
/* MALFORMED: damaged, or invalid values. Fields that a newer version appended are skipped. */
must_use enum status hello_decode(struct bytes encoded, struct hello *ret, struct error *err);
/* The newest protocol version that both support; 0: none. */
uint16_t hello_protocol(const struct hello *a, const struct hello *b);

#endif
