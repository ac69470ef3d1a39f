/* Leadership transfer (Thesis 3.10): to a named peer, or to any peer when this node's disk hangs. */
#include "replication/raft/raft_internal.h"

static uint64_t best_target(const struct raft *r)
{
    const struct raft_conf *conf = raft_active_conf(r);
    uint64_t best = 0, match = 0;
    for (uint32_t i = 0; i < conf->count; i++) {
        const struct raft_progress *p = &r->progress[i];
        if (p->id != 0 && (conf->members[i].role & RAFT_VOTER) != 0 && p->state == RAFT_REPLICATE &&
            p->silent_ticks < r->config.election_ticks && (best == 0 || p->match > match)) {
            best = p->id;
            match = p->match;
        }
    }
    return best;
}

enum status raft_transfer(struct raft *r, uint64_t to)
{
    if (r->role != RAFT_LEADER)
        return STATUS_NO_LEADER;
    if (r->transfer_to != 0)
        return STATUS_CONFLICT;
    uint64_t target = to != 0 ? to : best_target(r);
    const struct raft_member *member = raft_conf_find(raft_active_conf(r), target);
    if (member == NULL || (member->role & RAFT_VOTER) == 0 || target == r->config.id)
        return STATUS_INVALID;
    r->transfer_to = target;
    r->transfer_elapsed = 0;
    r->transfer_sent = false;
    raft_transfer_step(r);
    return STATUS_OK;
}

/* The target's match is what it has durable. TimeoutNow is sent once that is the whole log; meanwhile nothing is
 * appended. */
void raft_transfer_step(struct raft *r)
{
    const struct raft_progress *p = raft_progress_of(r, r->transfer_to);
    if (r->transfer_to == 0 || p == NULL || p->match < r->log.last.index || r->transfer_sent)
        return;
    r->transfer_sent = true;
    raft_send(r, (struct raft_message){.type = RAFT_TIMEOUT_NOW, .to = r->transfer_to, .term = r->term});
}

void raft_transfer_tick(struct raft *r)
{
    if (r->transfer_to == 0 || ++r->transfer_elapsed < r->config.election_ticks)
        return;
    r->transfer_to = 0;
    r->transfer_sent = false;
}

static bool is_durable_elsewhere(const struct raft *r, uint64_t index)
{
    const struct raft_conf *conf = raft_active_conf(r);
    for (uint32_t i = 0; i < conf->count; i++) {
        const bool is_voting_peer = r->progress[i].id != 0 && (conf->members[i].role & RAFT_VOTER) != 0;
        if (is_voting_peer && r->progress[i].match >= index)
            return true;
    }
    return false;
}

/* Counts this tick, and returns whether a peer has stored the oldest write in a quarter of the time that it has waited
 * here. Equal disks differ by at most a half, because a write can queue behind one sync. */
static bool is_outpaced(struct raft *r, uint64_t waited)
{
    if (r->role != RAFT_LEADER || r->batch_count == 0)
        return false;

    struct unstable_batch *oldest = &r->batches[r->batch_head];
    oldest->outpaced_ticks += is_durable_elsewhere(r, oldest->last_index);
    return 4 * oldest->outpaced_ticks >= 3 * waited;
}

/* A leader whose disk hangs applies nothing, but its heartbeats would keep it in office. If all disks are slow, as on
 * shared storage, it stays for much longer, because no successor would do better. */
void raft_disk_tick(struct raft *r)
{
    enum { SHARED_STALL_TIMEOUTS = 10 }; /* the peers may also wait for entries that only this disk has */
    uint64_t waited = r->batch_count > 0 ? r->ticks - r->batches[r->batch_head].taken_at : 0;
    r->disk_stalled = r->batch_count > 0 && waited >= r->config.election_ticks;
    const bool has_faster_peer = is_outpaced(r, waited);
    if (!r->disk_stalled || r->role != RAFT_LEADER)
        return;
    if (!has_faster_peer && waited < (uint64_t)SHARED_STALL_TIMEOUTS * r->config.election_ticks)
        return;
    /* First try to transfer leadership to another voter; after a further timeout step down. */
    bool handed = waited < 2u * r->config.election_ticks && (r->transfer_to != 0 || raft_transfer(r, 0) == STATUS_OK);
    if (!handed)
        raft_become_follower(r, 0);
}
