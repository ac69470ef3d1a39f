#include "replication/membership/voters.h"

#include "lib/base/logging.h"
#include "replication/membership/membership_internal.h"

uint32_t membership_even_voters(const struct membership *membership)
{
    const struct voters *voters = &membership->voters;
    struct raft_status status = standing(membership)->core;
    /* The number has changed; a single node has no periodic check. */
    if (raft_conf_voters(status.conf) != voters->count)
        return 0;
    bool has_lasted = membership_now_ms(membership) - voters->since_ms >= VOTERS_EVEN_MS;
    return voters->count > 0 && voters->count % 2 == 0 && has_lasted ? voters->count : 0;
}

void voters_look(struct membership *membership)
{
    struct voters *voters = &membership->voters;
    struct raft_status status = standing(membership)->core;
    uint32_t count = raft_conf_voters(status.conf);
    if (count != voters->count)
        *voters = (struct voters){.count = count, .since_ms = membership_now_ms(membership)};
    if (!standing(membership)->is_leader || voters->is_said || membership_even_voters(membership) == 0)
        return;
    voters->is_said = true;
    LOG_WARN("an even number of nodes votes: the cluster tolerates no more failures than with one node fewer",
             LOG_U64("voters", count), LOG_HINT("let another node join, or remove one"));
}
