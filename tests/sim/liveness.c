/* The liveness phase, after the faults: a random part of the cluster that can elect a leader is healed, and the rest
 * stays broken. The healed part must elect a leader, commit what is pending, and reach one state in limited time. */
#include "stack.h"

#include <string.h>

enum {
    HEAL_TIMEOUTS = 60,   /* election timeouts for an election and a new commit */
    SETTLE_TIMEOUTS = 60, /* further timeouts until all nodes have the same state */
};

/* --- choosing the healed nodes --- */

static bool worth(const struct node *node)
{
    return !node->disk.removed;
}

/* Adds random nodes until every configuration in use has a quorum among them; 0: there is no such set. */
static uint32_t choose(struct sim *sim)
{
    uint8_t order[NODES_MAX];
    uint32_t chosen = 0;
    if (sim->options.orderly)
        return (1U << sim->node_count) - 1;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        uint64_t j = sim_below(sim, i + 1);
        order[i] = order[j];
        order[j] = (uint8_t)i;
    }
    for (uint32_t i = 0; i < sim->node_count; i++) {
        chosen |= worth(&sim->nodes[order[i]]) ? 1U << order[i] : 0;
        if (cluster_good(sim, NULL, chosen))
            return chosen;
    }
    return 0;
}

/* --- healing --- */

static void mend_disk(struct sim *sim, struct node *node)
{
    node->disk.stalled_until = node->disk.full_until = 0;
    if (node->up && node->disk.busy)
        event_push(sim, sim->now + 1, EVENT_DISK, node, NULL, 0, 0); /* earlier than planned */
}

static void break_for_good(struct sim *sim, struct node *node)
{
    uint64_t ever = UINT64_MAX, how = sim_below(sim, 5);
    node->broken = true;
    if (how == 0 || !node->up) {
        node_crash(sim, node, 0);
        node->life++; /* cancels planned restarts */
        return;
    }
    mend_disk(sim, node); /* otherwise it would send old decisions much later */
    if (how == 1) {
        node->disk.stalled_until = UINT64_MAX / 2;
        node->broken = false; /* it may lead until it has to write something */
    }
    for (uint32_t i = 0; i < sim->node_count; i++) {
        if (how != 2 && how != 1)
            network_cut(sim, i, node->slot, ever); /* receives nothing */
        if (how != 3 && how != 1)
            network_cut(sim, node->slot, i, ever); /* cannot send */
    }
}

/* Messages for a paused node arrive when it continues. */
static void wait_for_paused(struct sim *sim)
{
    sim->calm = true;
    for (uint32_t i = 0; i < sim->node_count; i++)
        if (sim->nodes[i].paused_until > sim->now)
            sim_run_until(sim, sim->nodes[i].paused_until + 1);
}

static void mend(struct sim *sim, struct node *node)
{
    mend_disk(sim, node);
    if (!node->up) {
        node->life++;
        node_boot(sim, node);
    }
}

/* The choice must consider what the cores have decided and not handed out yet, such as a change of membership. */
static void hand_out(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->node_count; i++)
        if (sim->nodes[i].up)
            node_settle(sim, &sim->nodes[i]);
}

/* Liveness is only guaranteed if the election timeout fits the network and the disk. */
static void quicken(struct sim *sim)
{
    struct options *o = &sim->options;
    uint32_t most = o->core.election_ticks * TICK / 20;
    o->capacity = UINT32_MAX; /* packets from before are still on their way */
    memset(sim->network.last_at, 0, sizeof sim->network.last_at);
    o->delay_spread = o->delay_spread < most ? o->delay_spread : most;
    o->disk_delay = o->disk_delay < most ? o->disk_delay : most;
}

/* Finding out three times that a large file is damaged takes longer than the time limit. */
static void mend_large_snapshot(struct sim *sim, struct disk *disk)
{
    enum { CHUNKS_MAX = 50 };
    if (disk->snapshot != NULL && disk->snapshot->meta.size / sim->options.chunk_bytes > CHUNKS_MAX)
        disk->snapshot_bad = false;
}

static void heal(struct sim *sim, uint32_t chosen)
{
    sim->calm = true;
    quicken(sim);
    network_heal(sim);
    memset(sim->fault_until, 0, sizeof sim->fault_until);
    for (uint32_t i = 0; i < sim->node_count; i++)
        mend_large_snapshot(sim, &sim->nodes[i].disk);
    for (uint32_t i = 0; i < sim->node_count; i++)
        if ((chosen & 1U << i) != 0)
            mend(sim, &sim->nodes[i]);
        else
            break_for_good(sim, &sim->nodes[i]);
}

/* --- the expected result --- */

static bool at_rest(struct sim *sim, const struct node *leader, uint32_t chosen)
{
    for (uint32_t i = 0; i < sim->node_count; i++) {
        const struct node *node = &sim->nodes[i];
        bool sound = (chosen & 1U << i) != 0, member = sound && raft_conf_find(leader->conf, node->id) != NULL;
        if (member &&
            (node->machine.applied.index != leader->status.last.index || node->read_count > 0 || node->status.removed))
            return false;
        /* A removed node that campaigns also asks the leader, which tells it of its removal. */
        bool asks = raft_conf_is_voter(node->conf, node->id) && raft_conf_is_voter(node->conf, leader->id) &&
                    node->status.suspect_until == 0 && node->disk.lost_term == 0;
        if (sound && !member && node->up && asks && !node->status.removed)
            return false;
    }
    /* A leader whose disk hangs has transferred leadership by now. */
    return leader->status.commit == leader->status.last.index &&
           leader->machine.applied.index == leader->status.last.index;
}

/* A higher match counts more than a newer snapshot in transfer, and that counts more than any offset in one. The leader
 * may not know yet that a disk was rolled back, so a match counts only as far as the peer's log reaches. */
static uint64_t peer_progress(struct sim *sim, const struct node *leader, const struct raft_peer_status *peer)
{
    const struct node *node = node_of(sim, peer->id);
    uint64_t match = peer->match;
    if (node != NULL && node->up && node->status.last.index < match)
        match = node->status.last.index;
    const struct raft_snapshot_meta *snapshot = raft_snapshot(leader->raft);
    uint64_t sending = peer->state == RAFT_SEND_SNAPSHOT && snapshot != NULL ? snapshot->last.index : 0;
    uint64_t offset = sending > 0 ? peer->snapshot_offset : 0;
    return match << 40 | (sending & 0x7fff) << 25 | (offset & 0x1ffffff);
}

/* The progress of the leader's peers: it may be slow, but must not stop. */
static uint64_t progress(struct sim *sim)
{
    const struct node *leader = leader_node(sim);
    uint64_t sum = sim->oracle.commit;
    for (uint32_t i = 0; leader != NULL && i < leader->status.peer_count; i++)
        sum += peer_progress(sim, leader, &leader->status.peers[i]);
    for (uint32_t i = 0; i < sim->node_count; i++)
        sum += sim->nodes[i].broken ? 0 : sim->nodes[i].machine.applied.index;
    return sum;
}

struct patience {
    uint64_t term, best, spent, limit;
};

static bool patient(struct sim *sim, struct patience *patience)
{
    uint64_t sum = progress(sim), term = leader_node(sim) != NULL ? leader_node(sim)->status.term : 0;
    if (term != patience->term) { /* a new leader does not know its peers yet, and an election alone is no progress */
        patience->term = term;
        patience->best = sum;
    }
    if (sum > patience->best) {
        patience->best = sum;
        patience->spent = 0;
    }
    return patience->spent++ < patience->limit;
}

static void run_ticks(struct sim *sim, uint64_t ticks)
{
    sim_run_until(sim, sim->now + ticks * TICK);
}

static struct node *elect(struct sim *sim, uint64_t limit)
{
    uint64_t begin = sim->oracle.commit, spent = 0;
    struct patience patience = {.limit = limit};
    for (; patient(sim, &patience); spent++) {
        run_ticks(sim, 1);
        struct node *leader = leader_node(sim);
        if (leader != NULL && sim->oracle.commit > begin && leader->status.commit == sim->oracle.commit) {
            if (sim->stats.worst_heal_ticks < spent)
                sim->stats.worst_heal_ticks = (uint32_t)spent;
            return leader;
        }
    }
    sim_fail(sim, "liveness: nothing is committed, nothing moves for %llu ticks after a quorum was healed (leader %s)",
             (unsigned long long)limit, node_name(sim, leader_node(sim) != NULL ? leader_node(sim)->id : 0));
}

static void describe(struct sim *sim, const struct node *leader)
{
    for (uint32_t i = 0; i < sim->node_count; i++) {
        const struct node *node = &sim->nodes[i];
        TRACE(sim, node, "%s%s: applied %llu, commit %llu, last %llu, reads %u", node->broken ? "broken " : "",
              node->up ? role_name(node->status.role) : "down", (unsigned long long)node->machine.applied.index,
              (unsigned long long)node->status.commit, (unsigned long long)node->status.last.index, node->read_count);
    }
    for (uint32_t i = 0; leader != NULL && i < leader->status.peer_count; i++) {
        const struct raft_peer_status *p = &leader->status.peers[i];
        TRACE(sim, leader, "peer %s: match %llu next %llu state %d inflight %u", node_name(sim, p->id),
              (unsigned long long)p->match, (unsigned long long)p->next, p->state, p->inflight);
    }
}

/* An operator makes a node campaign: with a higher term and without votes, it must still return to the cluster. */
static void disturb(struct sim *sim, uint32_t chosen)
{
    struct node *node = &sim->nodes[sim_below(sim, sim->node_count)];
    if ((chosen & 1U << node->slot) == 0 || sim_below(sim, 2) == 0)
        return;
    enum status status = raft_campaign(node->raft);
    TRACE(sim, node, "told to campaign: %s", status_name(status));
    node_settle(sim, node);
}

static void come_to_rest(struct sim *sim, uint32_t chosen, uint64_t limit)
{
    sim->client_quiet = true;
    struct patience patience = {.limit = limit};
    while (patient(sim, &patience)) {
        run_ticks(sim, 1);
        struct node *leader = leader_node(sim);
        if (leader != NULL && at_rest(sim, leader, chosen))
            return;
    }
    describe(sim, leader_node(sim));
    sim_fail(sim, "liveness: nothing moves for %llu ticks and the healed nodes are not in one state",
             (unsigned long long)limit);
}

static uint32_t replicating(struct sim *sim, const struct node *leader, uint32_t chosen)
{
    uint32_t slots = 0;
    for (uint32_t i = 0; i < leader->status.peer_count; i++) {
        const struct raft_peer_status *peer = &leader->status.peers[i];
        const struct node *node = node_of(sim, peer->id);
        if (node != NULL && peer->state == RAFT_REPLICATE && peer->match == leader->status.last.index)
            slots |= 1U << node->slot;
    }
    return slots & chosen;
}

/* On a network that keeps the order, a follower learns of a commit after one round trip and one tick. */
static void follow(struct sim *sim, uint32_t chosen, uint64_t limit)
{
    struct options *o = &sim->options;
    o->out_of_order = o->duplicate = o->replay = 0;
    run_ticks(sim, limit); /* earlier messages have arrived, and probing has ended */
    struct node *leader = leader_node(sim);
    uint32_t followers = leader != NULL ? replicating(sim, leader, chosen) : 0;
    uint64_t target = leader != NULL ? leader->status.last.index + 1 : 0, spent = 0;
    if (leader == NULL || (chosen & 1U << leader->slot) == 0 || !client_propose(sim, leader, 1))
        return;
    while (leader->status.commit < target && spent++ < limit)
        run_ticks(sim, 1);
    uint64_t tail = 5 * (uint64_t)o->delay_spread, round_trip = 2 * (o->delay_min + tail);
    run_ticks(sim, round_trip / TICK + 3); /* the length of ticks varies */
    if (leader->status.role != RAFT_LEADER || leader->status.commit < target)
        return; /* a hanging disk is tested elsewhere */
    for (uint32_t i = 0; i < sim->node_count; i++)
        if ((followers & 1U << i) != 0 && sim->nodes[i].status.commit < target)
            sim_fail(sim, "liveness: %s does not know in time that %llu is committed", node_name(sim, sim->nodes[i].id),
                     (unsigned long long)target);
}

/* A node that is not needed stops receiving from the leader, while all others still do: it must not cause an
 * election. */
static void deafen_one(struct sim *sim, const struct node *leader, uint32_t chosen)
{
    struct node *node = &sim->nodes[sim_below(sim, sim->node_count)];
    if (node == leader || (chosen & 1U << node->slot) == 0 || !cluster_good(sim, node, chosen))
        return;
    TRACE(sim, node, "hears the leader no more");
    network_cut(sim, leader->slot, node->slot, UINT64_MAX);
}

/* Nothing triggers an election any more, so the leader must stay. */
static void stay(struct sim *sim, uint32_t chosen)
{
    const struct options *o = &sim->options;
    sim->network.epoch++; /* drops all messages, such as late ones of finished transfers */
    run_ticks(sim, 4 * (uint64_t)o->core.election_ticks); /* a running leadership transfer has ended */
    struct node *leader = leader_node(sim);
    uint64_t term = leader != NULL ? leader->status.term : 0;
    if (leader == NULL || (chosen & 1U << leader->slot) == 0)
        return;
    deafen_one(sim, leader, chosen);
    run_ticks(sim, 6 * (uint64_t)sim->options.core.election_ticks);
    if (leader_node(sim) != leader || leader->status.term != term) {
        describe(sim, leader_node(sim));
        sim_fail(sim, "liveness: the leader of term %llu did not stay though nothing failed", (unsigned long long)term);
    }
}

void liveness_run(struct sim *sim)
{
    wait_for_paused(sim);
    if (sim->options.full)
        stack_await_stops(sim);
    hand_out(sim);
    uint32_t chosen = choose(sim);
    if (chosen == 0) {
        sim->stats.liveness_skipped++;
        return;
    }
    TRACE(sim, NULL, "--- liveness: nodes %#x are healed", chosen);
    heal(sim, chosen);
    uint64_t timeout = sim->options.core.election_ticks;
    (void)elect(sim, HEAL_TIMEOUTS * timeout);
    if (sim->options.full)
        stack_liveness(sim);
    sim->users_quiet = true;
    disturb(sim, chosen);
    come_to_rest(sim, chosen, SETTLE_TIMEOUTS * timeout);
    if (sim->options.full)
        stack_compare(sim);
    follow(sim, chosen, 2 * timeout);
    stay(sim, chosen);
}
