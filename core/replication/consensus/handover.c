#include "replication/consensus/handover.h"

#include "lib/base/logging.h"
#include "replication/consensus/consensus_internal.h"

#define HANDOVER_AGAIN_NS UINT64_C(10000000000)

static const char not_taken_over[] = "the other node did not take over in time: this node still leads";

enum status consensus_transfer(struct consensus *consensus, const char *name, struct waiter waiter, struct error *err)
{
    struct raft_status status;
    uint64_t to = 0;
    raft_status(consensus->raft, &status);
    if (name[0] != '\0') {
        const struct raft_member *member = consensus_member_called(status.conf, name);
        if (member == NULL)
            return error_set(err, STATUS_NOT_FOUND, "no member of the cluster is called \"%s\"", name);
        if (member->id == consensus->node)
            return error_set(err, STATUS_CONFLICT, "node \"%s\" leads already", name);
        to = member->id;
    }
    if (consensus->handover.waiter.done != NULL)
        return error_set(err, STATUS_CONFLICT, "a leadership transfer is already running");
    if (to != 0 && !transport_is_up(consensus->transport, to, CHANNEL_CONTROL))
        return error_set(err, STATUS_CONFLICT, "node \"%s\" cannot be reached", name);
    switch (raft_transfer(consensus->raft, to)) {
    case STATUS_OK:
        break;
    case STATUS_INVALID:
        return error_set(err, STATUS_CONFLICT, "there is no other node that could lead: it must be a voter");
    case STATUS_CONFLICT:
        return error_set(err, STATUS_CONFLICT, "a leadership transfer is already running");
    default:
        return error_set(err, STATUS_NO_LEADER, "no leader is known yet; try again in a second");
    }
    LOG_INFO("handing over leadership",
             LOG_STRING("to", name[0] != '\0' ? name : "the node with the most complete log"));
    consensus->handover.waiter = waiter;
    consensus->handover.deadline_ns = consensus_deadline_ns(consensus);
    return STATUS_OK;
}

static void on_tried(void *arg, uint64_t token, const struct outcome *outcome)
{
    (void)arg;
    (void)token;
    if (outcome->status != STATUS_OK)
        LOG_WARN("leadership is not handed over", LOG_STRING("reason", outcome->message));
}

bool consensus_let_lead(struct consensus *consensus, uint64_t to)
{
    const struct raft_member *member = consensus_member(consensus, to);
    uint64_t now = consensus_monotonic_ns(consensus);
    struct error err;
    if (member == NULL || consensus->handover.waiter.done != NULL || consensus->handover.next_ns > now)
        return false;
    consensus->handover.next_ns = now + HANDOVER_AGAIN_NS;
    if (consensus_transfer(consensus, member->name, (struct waiter){on_tried, NULL, 0}, &err) == STATUS_OK)
        return true;
    LOG_WARN("leadership is not handed over", LOG_ERROR_FIELD(&err));
    return false;
}

void handover_follow(struct consensus *consensus)
{
    uint64_t leader = raft_leader(consensus->raft);
    if (consensus->handover.waiter.done != NULL && leader != 0 && leader != consensus->node)
        waiter_tell(&consensus->handover.waiter, STATUS_OK, "");
}

/* --- answering the waiting request --- */

void handover_look(struct consensus *consensus)
{
    struct raft_status status;
    raft_status(consensus->raft, &status);
    if (consensus->handover.waiter.done != NULL && status.role == RAFT_LEADER && status.transfer_to == 0)
        waiter_tell(&consensus->handover.waiter, STATUS_TIMEOUT, not_taken_over);
}

bool handover_expire(struct consensus *consensus, uint64_t now_ns)
{
    if (consensus->handover.waiter.done != NULL && consensus->handover.deadline_ns <= now_ns)
        waiter_tell(&consensus->handover.waiter, STATUS_TIMEOUT, not_taken_over);
    return consensus->handover.waiter.done != NULL;
}

void handover_abandon(struct consensus *consensus)
{
    waiter_tell(&consensus->handover.waiter, STATUS_OUTCOME_UNKNOWN,
                "this node is shutting down; whether the transfer succeeded is unknown");
}
