/* A disk that goes back to an earlier copy of itself, as with a snapshot of a virtual machine. Nothing on the copy
 * shows the loss. Until a leader tells the node, Raft guarantees nothing about its votes, so the simulator keeps it out
 * of elections and away from older leaders for that time. Afterwards the core alone must keep it from voting. */
#include "sim.h"

static void take_copy(struct sim *sim, struct node *node)
{
    struct disk *copy = sim_alloc(sim, sizeof *copy);
    *copy = node->disk;
    copy->log = (struct log_image){.count = 0};
    log_image_copy(sim, &copy->log, &node->disk.log);
    copy->first = copy->last = NULL;
    copy->pending = 0;
    copy->busy = false;
    node->copy = copy;
    TRACE(sim, node, "disk is copied at entry %llu", (unsigned long long)log_image_last(&copy->log).index);
}

static bool is_only_voter(const struct raft_conf *conf, uint64_t id)
{
    uint32_t own = 0, others = 0;
    for (uint32_t i = 0; conf != NULL && i < conf->count; i++)
        if ((conf->members[i].role & RAFT_VOTER) != 0)
            *(conf->members[i].id == id ? &own : &others) += 1;
    return own > 0 && others == 0;
}

/* Such a node elects itself without a message, so nothing can keep it out of an election. While it catches up, it also
 * passes through the configurations that were committed after the copy. */
static bool copy_leads_alone(const struct sim *sim, const struct node *node)
{
    const struct disk *copy = node->copy;
    bool is_alone = is_only_voter(copy->machine.conf, node->id);
    for (uint32_t i = 0; i < copy->log.count; i++)
        is_alone |= is_only_voter(copy->log.entries[i]->conf, node->id);
    for (uint64_t i = copy->machine.applied.index; i < sim->oracle.commit; i++)
        is_alone |= is_only_voter(sim->oracle.log[i].blob->conf, node->id);
    return is_alone;
}

static bool may_go_back(struct sim *sim, const struct node *node)
{
    const struct node *leader = leader_node(sim);
    return leader != NULL && node->disk.hard.term == leader->status.term && node->disk.suspect_until == 0 &&
           sim->damaged_count + NODES_MAX <= DAMAGED_MAX && cluster_good(sim, node, UINT32_MAX) &&
           !copy_leads_alone(sim, node);
}

static void go_back(struct sim *sim, struct node *node)
{
    const uint64_t last = log_image_last(&node->disk.log).index, term = node->disk.hard.term;
    node->disk = *node->copy;
    node->disk.suspect_until = last;
    node->disk.lost_term = term;
    node->copy = NULL;
    if (!disk_was_damaged(sim, node->id))
        sim->damaged[sim->damaged_count++] = node->id;
    TRACE(sim, node, "disk goes back from entry %llu to %llu", (unsigned long long)last,
          (unsigned long long)log_image_last(&node->disk.log).index);
}

void going_back_strike(struct sim *sim, struct node *node, uint64_t until)
{
    if (node->disk.suspect_until > 0 || node->disk.removed)
        return;
    if (node->copy == NULL) {
        take_copy(sim, node);
    } else if (node->up && may_go_back(sim, node)) {
        node_crash(sim, node, until);
        go_back(sim, node);
    }
}

static bool is_of_election(const struct raft_message *m)
{
    return m->type == RAFT_PRE_VOTE || m->type == RAFT_VOTE || m->type == RAFT_TIMEOUT_NOW;
}

static bool is_unnoticed(const struct node *node)
{
    return node != NULL && node->disk.lost_term != 0 && !node->disk.is_told;
}

bool going_back_drops(struct sim *sim, const struct raft_message *m)
{
    const struct node *to = node_of(sim, m->to);
    if (to != NULL && m->term < to->disk.lost_term)
        return true;
    return is_of_election(m) && (is_unnoticed(to) || is_unnoticed(node_of(sim, m->from)));
}

void going_back_check_leaves(struct sim *sim, struct node *node, const struct raft_message *m)
{
    struct disk *disk = &node->disk;
    bool votes = m->type == RAFT_PRE_VOTE || m->type == RAFT_VOTE ||
                 ((m->type == RAFT_PRE_VOTE_RESPONSE || m->type == RAFT_VOTE_RESPONSE) && !m->reject);
    if (disk->lost_term == 0)
        return;
    if (disk->is_told && votes)
        sim_fail(sim, "disk went back: %s takes part in an election before it has entry %llu again",
                 node_name(sim, node->id), (unsigned long long)disk->suspect_until);
    if (m->lost && node->status.suspect_until >= disk->suspect_until && disk->hard.suspect_until == 0)
        sim_fail(sim, "disk went back: %s tells the leader before it has stored that", node_name(sim, node->id));
    disk->is_told |= m->lost && disk->hard.suspect_until >= disk->suspect_until;
}

void going_back_check_node(struct node *node)
{
    struct disk *disk = &node->disk;
    const uint64_t held = node->status.commit < node->status.persisted ? node->status.commit : node->status.persisted;
    /* A copy with all entries may still lack a vote. */
    const bool repeats_election = node->status.term == disk->lost_term && node->status.role == RAFT_CANDIDATE;
    if (disk->hard.term < disk->lost_term || repeats_election)
        return;
    if (held < disk->suspect_until && raft_term_at(node->raft, held) <= disk->lost_term)
        return;
    disk->suspect_until = disk->lost_term = 0;
    disk->is_told = false;
}
