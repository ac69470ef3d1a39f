/* Removal of members. A member that is to leave gets no new runs, and leaves once its runs have ended, or after a
 * lease. The state has the list of these members, so that a new leader continues
 * (docs/internals/adr/0019-removal-drains.md). From feature level 2 on the state also has the names of removed nodes:
 * such a node is admitted again only by an invitation. Loop thread. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_REMOVAL_H
#define CHRONOS_REPLICATION_MEMBERSHIP_REMOVAL_H

#include "replication/raft/conf.h"
#include "state/outcome.h"

struct membership;

enum { REMOVALS_ASKED_MAX = COMMAND_NODES_MAX, REMOVAL_REASON_MAX = 512, REMOVALS_REFUSED_MAX = 16 };

struct removals {
    struct leaving {
        uint64_t node, since_ns;  /* since_ns: when this leader began to wait for its runs; 0: not yet */
    } leaving[COMMAND_NODES_MAX]; /* from the state */
    uint32_t count;
    bool is_forgetting; /* a member has left; the state is about to delete it from the list */
    struct {
        struct waiter waiter;
        uint64_t node;
        char name[NODE_TEXT_SIZE];
    } asked[REMOVALS_ASKED_MAX]; /* the entry for the state is proposed */
    struct refused_node {
        uint64_t name_hash, told_ns;
    } refused[REMOVALS_REFUSED_MAX]; /* removed nodes that ask for admission; logged once an hour */
    /* This node led and is itself to be removed: it asks the next leader to do that. */
    struct {
        struct waiter waiter;
        uint64_t deadline_ns;
        bool is_asked;
        enum status status; /* the last refusal of the next leader; OK: none yet */
        char reason[REMOVAL_REASON_MAX];
    } own;
};

/* Leader: removes a member. `done` as for cluster_remove. */
must_use enum status removal_begin(struct membership *membership, const char *name, struct waiter waiter,
                                   struct error *err);
/* Leader: cancels the removal of a draining member. */
must_use enum status removal_undo(struct membership *membership, const struct raft_member *member, struct waiter waiter,
                                  struct error *err);
/* Leader: the member's data is lost and a new node takes over its name. Removes the member at once and does not
 * record its name as removed. */
must_use enum status removal_replace(struct membership *membership, const struct raft_member *member,
                                     struct waiter waiter, struct error *err);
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
