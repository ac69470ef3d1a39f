/* Removal of members (docs/internals/adr/0019-removal-drains.md). Loop thread.
 *
 * A probe first shows that the other voters can continue alone. Then DRAIN marks the member as leaving, and writes the
 * audit entry. From then on the removal takes effect, even under a new leader: the member gets no new runs, and leaves
 * once its runs have ended, or after a lease. Only a recent probe lets it leave.
 *
 * The state also has the names of removed nodes: such a node is admitted again only by an invitation. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_REMOVAL_H
#define CHRONOS_REPLICATION_MEMBERSHIP_REMOVAL_H

#include "replication/consensus/probe.h"
#include "state/nodes/requester.h"
#include "state/outcome.h"

struct membership;

enum { REMOVALS_ASKED_MAX = COMMAND_NODES_MAX, REMOVAL_REASON_MAX = 512, REMOVALS_REFUSED_MAX = 16 };

/* A request to the leader that has no response yet. */
struct removal_request {
    struct waiter waiter; /* no callback: the element is free */
    enum { REMOVAL_PROBING, REMOVAL_MARKING, REMOVAL_MARKED } step;
    uint64_t node;
    bool is_replacement;
    bool has_runs;            /* when it was marked */
    struct apply_result mark; /* of DRAIN */
    struct raft_probe probe;
    struct requester requester;
};

struct removals {
    struct leaving {
        uint64_t node, since_ns; /* since_ns: when this leader began to wait for its runs; 0: not yet */
        struct raft_probe probe;
        bool is_refusal_logged;
    } leaving[COMMAND_NODES_MAX]; /* from the state */
    uint32_t count;
    uint32_t forgetting; /* proposals that delete a member which has left from that list */
    struct removal_request asked[REMOVALS_ASKED_MAX];
    struct refused_node {
        uint64_t name_hash, told_ns;
    } refused[REMOVALS_REFUSED_MAX]; /* removed nodes that ask for admission; logged once an hour */
    /* This node led and is itself to be removed: it asks the next leader to do that. */
    struct {
        struct waiter waiter;
        struct requester requester;
        uint64_t deadline_ns;
        bool is_asked;
        enum status status; /* the last refusal of the next leader; OK: none yet */
        char reason[REMOVAL_REASON_MAX];
    } own;
};

/* Leader: removes a member. `done` as for cluster_remove. `requester` is copied, and may be NULL. */
must_use enum status removal_begin(struct membership *membership, const char *name, const struct requester *requester,
                                   struct waiter waiter, struct error *err);
/* Leader: cancels the removal of a draining member. */
must_use enum status removal_undo(struct membership *membership, const struct raft_member *member, struct waiter waiter,
                                  struct error *err);
/* Leader: the member's data is lost and a new node takes over its name. Removes the member without waiting for
 * its runs, and does not record its name as removed. */
must_use enum status removal_replace(struct membership *membership, const struct raft_member *member,
                                     const struct requester *requester, struct waiter waiter, struct error *err);
/* Leader: deletes the mark of a node that has left, if the state still has it. Call it before that node joins again. */
must_use enum status removal_forget(struct membership *membership, uint64_t node, struct error *err);
/* Leader: whether a node that was not invited may join under this name. CONFLICT: it was removed; the message says
 * what to do. */
must_use enum status removal_admits(struct membership *membership, const char *name, const char *address,
                                    struct error *err);
/* Leader: the node is invited. *ret: it was removed before, and `done` is called once the state has deleted that.
 * Otherwise `done` is not called. */
must_use enum status removal_forgive(struct membership *membership, const char *name, bool *ret, struct waiter waiter,
                                     struct error *err);
/* Called a few times a second, on every node. True: it has started a change of membership or a leadership transfer. */
bool removal_look(struct membership *membership);
bool removal_expire(struct membership *membership, uint64_t now_ns); /* true while a request waits */
void removal_abandon(struct membership *membership, const char *message);

#endif
