#include "replication/consensus/probe.h"

#include "replication/consensus/consensus_internal.h"

/* Long enough for slow disks, and short enough that a client gets the refusal before its deadline. */
enum { PROBE_MS = 3000 };

static enum status refuse(const struct consensus *consensus, uint64_t missing, struct error *err)
{
    const struct raft_member *member = consensus_member(consensus, missing != 0 ? missing : consensus->node);
    return error_set(err, STATUS_NO_QUORUM,
                     "too few of the remaining nodes answer, so all jobs would stop: node \"%s\" is unreachable or "
                     "cannot write to its disk; repair that node, or delete it first",
                     member != NULL ? member->name : "");
}

enum status consensus_probe(struct consensus *consensus, const struct raft_conf_change *change,
                            struct raft_probe *probe, struct error *err)
{
    switch (raft_probe_change(consensus->raft, change, PROBE_MS / CORE_TICK_MS, probe)) {
    case STATUS_OK:
        return STATUS_OK;
    case STATUS_BUSY:
        return error_set(err, STATUS_BUSY, "the leader waits for the other nodes");
    case STATUS_NO_QUORUM:
        return refuse(consensus, probe->missing, err);
    case STATUS_NOT_READY:
        return error_set(err, STATUS_NOT_READY, "node \"%s\" has not caught up yet", change->member.name);
    case STATUS_INVALID:
        return error_set(err, STATUS_CONFLICT, "this membership change is not possible");
    case STATUS_NO_MEMORY:
        return error_no_memory(err);
    default:
        return error_set(err, STATUS_NO_LEADER, "the leader is changing; try again in a second");
    }
}
