/* An operator deletes, drains, replaces and adds members while other members fail, in the seeds from MEMBER_SEEDS_FROM
 * on. The steps are those of core/replication/membership, with the real probe. The rule: the voters after a change have
 * a majority without the nodes that have been unable to commit since the leader got the request. */
#include "sim.h"

#include <stdio.h>

enum { PROBE_TIMEOUTS = 3, TASK_TIMEOUTS = 20 }; /* in election timeouts */

/* --- the rule --- */

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Records which members cannot commit for this leader, and for how long that is certain. */
static void note_outages(struct sim *sim, const struct node *leader)
{
    struct member_task *task = &sim->member_task;
    task->term = leader->status.term;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        const struct node *node = &sim->nodes[i];
        const uint64_t cut_until =
            later(sim->network.cut_until[leader->slot][i], sim->network.cut_until[i][leader->slot]);
        task->outages[i] = (struct outage){.id = node->id,
                                           .life = node->life,
                                           .until = node->up ? later(cut_until, node->paused_until) : UINT64_MAX,
                                           .disk_until = later(node->disk.stalled_until, node->disk.full_until)};
    }
}

static bool has_been_out(struct sim *sim, uint64_t id)
{
    for (uint32_t i = 0; i < sim->node_count; i++) {
        const struct node *node = &sim->nodes[i];
        const struct outage *outage = &sim->member_task.outages[i];
        if (outage->id != id)
            continue;

        /* A later fault can end a stall early. */
        const bool is_same_stall = outage->disk_until == later(node->disk.stalled_until, node->disk.full_until);
        const uint64_t until = later(outage->until, is_same_stall ? outage->disk_until : 0);
        return outage->life == node->life && until > sim->now;
    }
    return node_of(sim, id) == NULL; /* its disk was lost before the request */
}

static void check_quorum(struct sim *sim, const struct raft_conf *next)
{
    uint32_t able = 0;
    for (uint32_t i = 0; i < next->count; i++)
        able += (next->members[i].role & RAFT_VOTER) != 0 && !has_been_out(sim, next->members[i].id);

    if (able <= raft_conf_voters(next) / 2)
        sim_fail(sim, "members: after the change of %s, only %u of %u voters can commit",
                 node_name(sim, sim->member_task.member), able, raft_conf_voters(next));
}

/* --- the steps --- */

static void begin_step(struct sim *sim, enum member_step step, uint64_t member)
{
    struct member_task *task = &sim->member_task;
    task->step = member != 0 ? step : MEMBER_IDLE;
    task->member = member;
    task->term = 0;
    task->probe = (struct raft_probe){.missing = 0};
}

static struct raft_conf_change change_of(const struct member_task *task)
{
    struct raft_conf_change change = {.type = RAFT_REMOVE, .member = {.id = task->member}};
    if (task->step == MEMBER_ADD)
        change.type = RAFT_ADD_LEARNER;
    else if (task->step == MEMBER_PROMOTE)
        change.type = RAFT_ADD_VOTER;
    snprintf(change.member.name, sizeof change.member.name, "node-%llu", (unsigned long long)task->member);
    return change;
}

static void propose(struct sim *sim, struct node *leader, const struct raft_conf_change *change,
                    const struct raft_conf *next)
{
    const struct member_task *task = &sim->member_task;
    struct raft_log_id at;
    if (raft_propose_conf(leader->raft, change, &at) != STATUS_OK)
        return;

    TRACE(sim, leader, "change %d of %s at %llu", change->type, node_name(sim, task->member),
          (unsigned long long)at.index);
    sim->stats.conf_changes++;
    if (task->step == MEMBER_ADD) {
        begin_step(sim, MEMBER_PROMOTE, task->member);
        return;
    }

    check_quorum(sim, next);
    const bool adds_heir = task->step == MEMBER_REMOVE && task->is_replacement;
    begin_step(sim, MEMBER_ADD, adds_heir ? stranger(sim, next) : 0);
}

static void take_step(struct sim *sim, struct node *leader)
{
    struct member_task *task = &sim->member_task;
    const struct raft_conf_change change = change_of(task);
    struct raft_conf next;
    const bool is_possible = raft_conf_simple(leader->status.conf, &change, 1, &next) == STATUS_OK;
    if (!is_possible || !conf_good(sim, &next, NULL, UINT32_MAX)) {
        task->step = MEMBER_IDLE;
        return;
    }
    if (task->term != leader->status.term)
        note_outages(sim, leader);

    enum status status = STATUS_OK;
    if (task->step != MEMBER_ADD)
        status = raft_probe_change(leader->raft, &change, PROBE_TIMEOUTS * (uint32_t)sim->options.core.election_ticks,
                                   &task->probe);
    TRACE(sim, leader, "probe for change %d of %s: %s", change.type, node_name(sim, task->member), status_name(status));

    if (status == STATUS_NO_QUORUM && task->step == MEMBER_CHECK) {
        task->step = MEMBER_IDLE; /* refused; a node that has begun to leave or to join keeps waiting instead */
    } else if (status != STATUS_OK) {
        return;
    } else if (change.type == RAFT_REMOVE && task->member == leader->id) {
        (void)!raft_transfer(leader->raft, 0); /* if no other node takes over, this step is repeated */
        begin_step(sim, task->step, task->member);
    } else if (task->step == MEMBER_CHECK && task->runs_end > sim->now) {
        begin_step(sim, MEMBER_REMOVE, task->member);
    } else {
        if (task->step == MEMBER_CHECK)
            task->step = MEMBER_REMOVE;
        propose(sim, leader, &change, &next);
    }
}

void members_event(struct sim *sim)
{
    struct member_task *task = &sim->member_task;
    struct node *leader = leader_node(sim);
    if (sim->calm || sim->now > task->until)
        task->step = MEMBER_IDLE;

    const bool awaits_runs = task->step == MEMBER_REMOVE && task->runs_end > sim->now;
    const bool is_due = task->step != MEMBER_IDLE && !awaits_runs;
    if (is_due && leader != NULL && leader->paused_until <= sim->now) {
        take_step(sim, leader);
        node_settle_later(sim, leader);
    }
    if (task->step != MEMBER_IDLE)
        event_push(sim, sim->now + sim_about(sim, TICK), EVENT_MEMBERS, NULL, NULL, 0, 0);
}

void members_begin(struct sim *sim)
{
    struct member_task *task = &sim->member_task;
    const struct node *leader = leader_node(sim);
    if (task->step != MEMBER_IDLE || leader == NULL)
        return;

    const uint64_t timeout = (uint64_t)sim->options.core.election_ticks * TICK;
    *task = (struct member_task){.until = sim->now + TASK_TIMEOUTS * timeout, .is_replacement = sim_below(sim, 2) == 0};
    if (sim_below(sim, 3) == 0)
        task->runs_end = sim->now + sim_about(sim, 3 * timeout);

    const struct raft_conf *conf = leader->conf;
    const uint64_t newcomer = stranger(sim, conf);
    const struct raft_member *member = &conf->members[sim_below(sim, conf->count)];
    if (newcomer != 0 && raft_conf_voters(conf) < sim->options.voters)
        begin_step(sim, MEMBER_ADD, newcomer);
    else
        begin_step(sim, MEMBER_CHECK, member->id);

    if (sim_below(sim, 2) == 0)
        fault_one_node(sim);
    event_push(sim, sim->now + 1 + sim_below(sim, TICK), EVENT_MEMBERS, NULL, NULL, 0, 0);
}
