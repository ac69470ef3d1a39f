#include "replication/membership/replacing.h"

#include "replication/membership/membership_internal.h"

#define CLAIM_LASTS_NS UINT64_C(5000000000)

void replacing_asked(struct membership *membership, const struct raft_member *member)
{
    struct replacing *replacing = &membership->replacing;
    uint32_t place = 0; /* the element of the member, or the oldest */
    for (uint32_t i = 0; i < RAFT_MEMBERS_MAX && replacing->claims[place].member != member->id; i++)
        if (replacing->claims[i].member == member->id ||
            replacing->claims[i].heard_ns < replacing->claims[place].heard_ns)
            place = i;
    replacing->claims[place].member = member->id;
    replacing->claims[place].heard_ns = membership_now_ns(membership);
}

bool replacing_is_asked(const struct membership *membership, const struct raft_member *member)
{
    for (uint32_t i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (membership->replacing.claims[i].member == member->id)
            return membership_now_ns(membership) - membership->replacing.claims[i].heard_ns < CLAIM_LASTS_NS;
    return false;
}
