/* A planned stop, in the order of core/node/runner/drain.c and core/node/daemon/shutdown_handover.c: the node announces
 * that it accepts no runs, gives back those that have not started, transfers leadership, and stops once its runs have
 * ended. */
#include "stack_internal.h"

enum { GIVE_UP_AFTER = 60000, AWAY_MAX = 1500 /* shorter than any lease */ };

static bool is_stopping(const struct node *node)
{
    return node->stack != NULL && node->stack->stop.is_asked;
}

bool stop_is_any(const struct sim *sim)
{
    bool is_any = false;
    for (uint32_t i = 0; i < sim->node_count; i++)
        is_any |= is_stopping(&sim->nodes[i]);
    return is_any;
}

static bool all_are_up(const struct sim *sim)
{
    uint32_t up = 0;
    for (uint32_t i = 0; i < sim->node_count; i++)
        up += sim->nodes[i].up && (sim->nodes[i].stack->session_known || !sim->options.orderly);
    return up == sim->node_count;
}

void stop_begin(struct sim *sim)
{
    if (!sim->model->stops_nodes || sim->calm || sim_below(sim, 8) > 0 || stop_is_any(sim) || !all_are_up(sim))
        return;
    struct node *node = &sim->nodes[sim_below(sim, sim->node_count)];
    node->stack->stop = (struct stop){.is_asked = true, .give_up_at = sim->now + GIVE_UP_AFTER};
    TRACE(sim, node, "is to stop");
}

/* --- announcing the stop --- */

/* A proposer gets its result once both the leader that accepted the entry and this node have applied it. */
static bool is_answered(struct sim *sim, const struct node *node)
{
    const struct raft_log_id *at = &node->stack->stop.at;
    const struct node *leader = leader_node(sim);
    return at->index > 0 && leader != NULL && leader->status.term == at->term &&
           leader->machine.applied.index >= at->index && node->machine.applied.index >= at->index &&
           sim->network.cut_until[leader->slot][node->slot] <= sim->now;
}

static void withdraw(struct sim *sim, struct node *node)
{
    struct stop *stop = &node->stack->stop;
    if (is_answered(sim, node)) {
        stop->withdrawals++;
        stop->at.index = stop->sent_at = 0;
    }
    bool waits = stop->sent_at > 0 && sim->now - stop->sent_at < RESEND_AFTER;
    if (stop->withdrawals >= withdrawals_needed || waits)
        return;
    const char *version = stop->withdrawals + 1 == withdrawals_needed ? LAST_WITHDRAWAL : "first";
    if (attempts_announce(sim, node, 0, version, &stop->at))
        stop->sent_at = sim->now;
    else
        stop->at.index = 0;
}

/* A session that was never announced never got a run. */
static bool is_withdrawn(const struct node *node)
{
    return node->stack->stop.withdrawals >= withdrawals_needed || node->stack->up_sent_at == 0;
}

/* --- leadership transfer --- */

static const struct raft_peer_status *find_successor(struct sim *sim, const struct node *node)
{
    const struct raft_peer_status *best = NULL;
    for (uint32_t i = 0; i < node->status.peer_count; i++) {
        const struct raft_peer_status *peer = &node->status.peers[i];
        const struct node *other = node_of(sim, peer->id);
        bool may_lead = other != NULL && other->up && !is_stopping(other) && raft_conf_is_voter(node->conf, peer->id);
        if (may_lead && (best == NULL || peer->match > best->match))
            best = peer;
    }
    return best;
}

/* False: the node leads, and another one could. */
static bool hand_over(struct sim *sim, struct node *node)
{
    const struct raft_peer_status *successor = node->status.role == RAFT_LEADER ? find_successor(sim, node) : NULL;
    if (successor == NULL)
        return true;
    enum status status = raft_transfer(node->raft, successor->id);
    TRACE(sim, node, "hands over: %s", status_name(status));
    node_settle_later(sim, node);
    return false;
}

/* --- stopping --- */

static void leave(struct sim *sim, struct node *node)
{
    TRACE(sim, node, "has stopped");
    disk_sync_state(sim, node);
    node_crash(sim, node, sim->now + 1 + sim_below(sim, sim->calm ? 1 : AWAY_MAX));
}

bool stop_run(struct sim *sim, struct node *node)
{
    struct stop *stop = &node->stack->stop;
    if (!stop->is_asked)
        return true;
    if (stop->give_up_at <= sim->now) {
        sim_require(sim, !sim->options.orderly, "stops: where nothing fails, they come to their end", node);
        leave(sim, node);
        return false;
    }
    if (!is_withdrawn(node))
        withdraw(sim, node);
    if (!is_withdrawn(node) || !hand_over(sim, node) || node->stack->attempt_count > 0)
        return true;
    rules_left(sim, node);
    sim->model->stops++;
    leave(sim, node);
    return false;
}
