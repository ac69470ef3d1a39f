/* Shared by the files of this module. */
#ifndef CHRONOS_REPLICATION_FORWARD_FORWARD_INTERNAL_H
#define CHRONOS_REPLICATION_FORWARD_FORWARD_INTERNAL_H

#include "lib/base/limits.h"
#include "replication/forward/forward.h"

/* A request for output that another node has not answered yet. */
struct output_wait {
    struct waiter waiter; /* no callback: the element is free */
    uint64_t node, deadline_ns;
    uint32_t generation;
    struct output_range range;
    bool is_passed;               /* a request of a client, and not for output */
    char name[NODE_NAME_MAX + 1]; /* name of the other node */
};

/* Output of runs: requested from other nodes, and served to them. Serving keeps no state between two requests.
 * Frames use the bulk channel, so that heartbeats do not wait for them. */
struct outputs {
    struct output_wait waits[OUTPUT_REQUESTS_MAX];
    output_read read; /* NULL: this node keeps no output */
    void *arg;
    passed_handle handle; /* NULL: this node answers no clients */
    void *handle_arg;
};

/* A request to the leader that is not answered or not applied yet. */
struct request {
    struct waiter waiter; /* no callback: the element is free */
    enum request_kind kind;
    uint64_t node;        /* raft id of the node that was asked */
    uint64_t deadline_ns; /* 0: none */
    /* The member that the request removes; 0: not a removal, or this node does not know the name. */
    uint64_t removes;
    uint32_t generation;
    uint32_t next;              /* next free element, or next one that waits to be applied */
    struct apply_result result; /* held back until this node has applied its index */
    bool is_decided;
};

/* A request that this node handles for another one. */
struct errand {
    uint64_t node, id; /* node and id of the request; node 0: the element is free */
    uint32_t next;
};

enum { NONE = FORWARDS_MAX };

struct forward {
    struct forward_config config;
    struct request requests[FORWARDS_MAX];
    uint32_t free_request, decided; /* heads of lists through `next` */
    uint32_t count, removals;       /* removals: requests with `removes` set */
    struct errand errands[FORWARDS_MAX];
    uint32_t free_errand;
    struct buffer payload;
    struct outputs outputs;
};

/* The state of consensus, valid until the next call into it. */
static inline const struct consensus_status *standing(const struct forward *forward)
{
    return consensus_status(forward->config.consensus);
}

/* --- forward.c --- */
/* Sends a command to the leader, which is another node. deadline 0: wait until the leader is lost. */
must_use enum status forward_send(struct forward *forward, enum proposal_class class, struct bytes command,
                                  struct waiter waiter, uint64_t deadline_ns, struct error *err);
must_use bool forward_requested(struct forward *forward, const struct hello *remote, struct bytes payload,
                                struct error *err);
must_use bool forward_answered(struct forward *forward, const struct hello *remote, struct bytes payload,
                               struct error *err);
bool forward_expire(struct forward *forward, uint64_t now_ns); /* true while requests with a deadline wait */

/* --- outputs.c --- */
must_use bool outputs_requested(struct forward *forward, const struct hello *remote, struct bytes payload,
                                struct error *err);
must_use bool outputs_answered(struct forward *forward, const struct hello *remote, struct bytes payload,
                               struct error *err);
must_use bool outputs_passed(struct forward *forward, const struct hello *remote, struct bytes payload,
                             struct error *err);
bool outputs_expire(struct forward *forward, uint64_t now_ns); /* true while requests wait */
void outputs_abandon(struct forward *forward);

#endif
