/* Sends requests that only the leader can handle to the leader, and returns its answers (docs/internals/formats.md,
 * "Requests"). A request is sent once and never repeated: if its answer is lost, the caller learns that the outcome
 * is unknown. This module also reads the output of runs that other nodes keep. Loop thread. */
#ifndef CHRONOS_REPLICATION_FORWARD_FORWARD_H
#define CHRONOS_REPLICATION_FORWARD_FORWARD_H

#include "lib/transport/hello.h"
#include "replication/consensus/consensus.h"
#include "state/nodes/requester.h"
#include "state/outcome.h"

#define COMES_NS UINT64_C(10000000000) /* time for an invited node to stop and start again in this cluster */

struct forward;

/* Requests to the leader. Nodes send these numbers: never renumber. */
enum request_kind {
    REQUEST_PROPOSE = 1,  /* a command, see forward_propose */
    REQUEST_JOIN = 2,     /* id, name, address */
    REQUEST_INVITE = 3,   /* name, address, requester */
    REQUEST_REMOVE = 4,   /* name, requester */
    REQUEST_TRANSFER = 5, /* name, or "" */
};
struct member_request {
    enum request_kind kind;
    uint64_t id;                       /* unused fields are 0 or "" */
    const char *name, *address;        /* borrowed for the call */
    const struct requester *requester; /* borrowed for the call; NULL: the leader writes no audit entry */
};

struct forward_ops {
    /* On the leader: handles a request of another node. */
    enum status (*ask)(void *arg, const struct member_request *request, struct waiter waiter, struct error *err);
    bool (*is_draining)(void *arg, uint64_t node); /* the member leaves once its runs have ended */
    void *arg;
};

struct forward_config {
    struct consensus *consensus;
    uint64_t node; /* this node's raft id */
    struct forward_ops ops;
};

must_use enum status forward_open(const struct forward_config *config, struct forward **ret, struct error *err);
void forward_free(struct forward *forward); /* accepts NULL; waiters get no answer */

/* --- requests of this node --- */
/* Appends the command if this node leads, else sends it to the leader. `command` is copied and stamped. The answer
 * comes once this node has applied the entry. NO_LEADER, NO_QUORUM: no leader is known or reachable. */
must_use enum status forward_propose(struct forward *forward, enum proposal_class class, struct bytes command,
                                     struct waiter waiter, struct error *err);
/* Sends a membership request to the leader; not for the leader itself. */
must_use enum status forward_ask(struct forward *forward, const struct member_request *request, struct waiter waiter,
                                 struct error *err);
/* Reads a part of the output of an attempt that member `node` ran. NOT_FOUND: the node has no such output, or is not
 * a member. OUTPUT_UNAVAILABLE: the node cannot be reached or does not answer in time. BUSY: OUTPUT_REQUESTS_MAX
 * requests wait. */
must_use enum status forward_read_output(struct forward *forward, const char *node, const struct output_range *range,
                                         struct waiter waiter, struct error *err);
/* Passes a client's request to a member, whose answer comes as outcome->output->piece. NOT_FOUND: it is not a member.
 * NOT_READY: it cannot be reached. BUSY: as above. OUTCOME_UNKNOWN, in the outcome: there was no answer. */
must_use enum status forward_pass(struct forward *forward, const char *node, struct bytes request, struct waiter waiter,
                                  struct error *err);
/* `handle` gets the requests that other members pass to this node, and answers them with forward_answer_passed. */
typedef void (*passed_handle)(void *arg, uint64_t node, uint64_t id, struct bytes request);
void forward_attach_passed(struct forward *forward, passed_handle handle, void *arg);
void forward_answer_passed(struct forward *forward, uint64_t node, uint64_t id, struct bytes answer);
/* `read` reads this node's output for other nodes. */
void forward_attach_output(struct forward *forward, output_read read, void *arg);

/* --- events --- */
void forward_applied(struct forward *forward); /* this node has applied entries up to applied_index */
/* The control link to `node` is down: the outcome of requests to it is unknown. Removals keep waiting, because the
 * configuration shows their outcome. */
void forward_link_lost(struct forward *forward, uint64_t node);
void forward_bulk_lost(struct forward *forward, uint64_t node); /* a bulk link to or from `node` is down */
/* Ends requests after their deadline; true while others with a deadline wait. */
bool forward_look(struct forward *forward, uint64_t now_ns);
void forward_abandon(struct forward *forward);         /* ends all requests, because this node stops */
uint32_t forward_count(const struct forward *forward); /* waiting requests to the leader */

/* Handles FRAME_REQUEST, FRAME_ANSWER, FRAME_OUTPUT_WANTED, FRAME_OUTPUT or FRAME_PASSED of a node of this cluster;
 * FRAME_REQUEST, FRAME_OUTPUT_WANTED and FRAME_PASSED only of a member. False and `err`: the frame is malformed. */
must_use bool forward_receive(struct forward *forward, const struct hello *remote, enum cluster_frame type,
                              struct bytes payload, struct error *err);

#endif
