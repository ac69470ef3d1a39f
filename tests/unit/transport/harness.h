/* Several nodes on one loop that the test runs itself. It records the links over loopback and the callbacks of each
 * node. */
#ifndef CHRONOS_TESTS_UNIT_TRANSPORT_HARNESS_H
#define CHRONOS_TESTS_UNIT_TRANSPORT_HARNESS_H

#include "lib/transport/transport.h"

#include "../base/check.h"

enum { NODES_MAX = 4, KEPT_MAX = 1 << 22 };

struct side { /* links that are up, according to the callbacks */
    uint32_t up[CHANNEL_COUNT], ups, downs, downs_since_up;
    struct transport_link newest[CHANNEL_COUNT];
};

struct node {
    struct transport *transport;
    struct hello self;
    int port;
    const char *host; /* NULL: 127.0.0.1 */
    char address[32];
    struct side dialled, accepted;
    uint64_t frames;
    uint8_t newest_type;
    uint64_t newest_from;
    struct buffer kept; /* received payloads, one after the other */
    const char *refuse; /* not NULL: refuse all nodes with this text */
    bool rejects_frames, is_closed;
    struct id newest_cluster;
};

struct harness {
    uv_loop_t loop;
    struct node nodes[NODES_MAX];
    uint32_t link_age_ms; /* for nodes started after this; 0: a day */
    uint64_t sessions;    /* each start counts as another process */
};

void harness_begin(struct harness *h);
void harness_end(struct harness *h); /* closes everything; asserts that nothing is left open */
/* Starts node `i`, named "chronos-<i + 1>" with id i + 1. It listens on 127.0.0.1, and keeps its port after a
 * restart. */
void node_start(struct harness *h, int i, const struct tls_files *tls);
/* With the introduction `self`; NULL: as node_start. */
void node_start_as(struct harness *h, int i, const struct tls_files *tls, const struct hello *self,
                   uint32_t handshake_ms);
void node_stop(struct harness *h, int i);
/* Node `i` connects to the nodes whose bits are set in `mask`. */
void node_dials(struct harness *h, int i, unsigned mask);
struct transport_stats node_stats(struct harness *h, int i);
uint64_t node_refused(struct harness *h, int i); /* refused connections, for all reasons */

void turn(struct harness *h); /* runs the loop once, waiting at most 20 ms */
/* Runs the loop until the condition holds; fails after 30 s. */
#define AWAIT(h, condition)                                                                                            \
    do {                                                                                                               \
        uint64_t until_ = uv_hrtime() + UINT64_C(30000000000);                                                         \
        while (!(condition)) {                                                                                         \
            turn(h);                                                                                                   \
            if (uv_hrtime() > until_)                                                                                  \
                fail_msg("never came true: %s", #condition);                                                           \
        }                                                                                                              \
    } while (0)
bool are_linked(struct harness *h, int a, int b); /* in both directions, on both channels */

#endif
