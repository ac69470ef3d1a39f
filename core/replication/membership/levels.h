/* Feature levels (docs/internals/adr/0017-feature-level.md): which level each node supports, and the log entry that
 * raises the level in force once all members support a newer one. Loop thread. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_LEVELS_H
#define CHRONOS_REPLICATION_MEMBERSHIP_LEVELS_H

#include "lib/transport/hello.h"
#include "replication/raft/raft.h"

struct membership;

enum { LEVELS_MAX = 2 * RAFT_MEMBERS_MAX };

struct levels {
    struct {
        uint64_t node;
        uint32_t level;
    } heard[LEVELS_MAX]; /* from introductions since the start of this process; kept while the node is down */
    uint32_t count;
    uint32_t reached; /* a level known to be in force, to avoid reading the state */
    bool is_rising;   /* the entry is proposed and not decided yet */
};

/* CONFLICT: the node is too old for this cluster. A node whose level is unknown here is admitted, and checks the
 * level itself. */
must_use enum status levels_admit(const struct membership *membership, uint64_t node, const char *name,
                                  struct error *err);
/* CONFLICT: the node does not know LEVEL_FLOOR, so it gets no link. */
must_use enum status levels_check_link(const struct hello *remote, struct error *err);
/* Called for every new link. */
void levels_heard(struct membership *membership, const struct hello *remote);

#endif
