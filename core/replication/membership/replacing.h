/* Members whose data is lost. A node without data asks for admission under the name of a member that does not
 * answer. If an operator invites that name, the leader removes the member, and the node joins. Loop thread of the
 * leader. */
#ifndef CHRONOS_REPLICATION_MEMBERSHIP_REPLACING_H
#define CHRONOS_REPLICATION_MEMBERSHIP_REPLACING_H

#include <stdbool.h>
#include <stdint.h>

#include "replication/raft/conf.h"

struct membership;

struct replacing {
    struct {
        uint64_t member, heard_ns;
    } claims[RAFT_MEMBERS_MAX];
};

/* Another node asks for admission under the member's name. Called for each request, about once a second. */
void replacing_asked(struct membership *membership, const struct raft_member *member);
/* True if that happened in the last seconds. */
bool replacing_is_asked(const struct membership *membership, const struct raft_member *member);

#endif
