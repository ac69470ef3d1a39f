/* The roll call, drains, unfit nodes and `failover_after`, in the seeds from FAILOVER_SEEDS_FROM on. The rules judge
 * each assignment when the leader proposes it, because its state then has exactly what the leader knew. */
#include "stack_internal.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/time_order.h"
#include "state/command_decode.h"
#include "state/homes/homes.h"
#include "state/nodes/maintenance.h"
#include "state/scheduler/nodes/roll_call.h"

#define FAILOVER_SEEDS_FROM UINT64_C(5000000000000)

static bool is_on(const struct sim *sim)
{
    return sim->options.leases && sim->seed >= FAILOVER_SEEDS_FROM;
}

static void name_node(uint32_t slot, char out[NODE_TEXT_SIZE])
{
    (void)snprintf(out, NODE_TEXT_SIZE, "node-%u", slot + 1U);
}

static uint32_t slot_of(struct sim *sim, const char *name)
{
    for (uint32_t slot = 0; slot < sim->node_count; slot++) {
        char other[NODE_TEXT_SIZE];
        name_node(slot, other);
        if (strcmp(name, other) == 0)
            return slot;
    }
    sim_fail(sim, "stack: no node is named %s", name);
}

static struct node_row row_of(struct sim *sim, struct state_view *view, uint32_t slot)
{
    char name[NODE_TEXT_SIZE];
    struct node_row row;
    name_node(slot, name);
    STACK_OK(sim, row_get_or_zeros(view, KEY(&nodes_table, name), &row, &stack_error));
    return row;
}

static bool is_unfit(struct sim *sim, struct state_view *view, uint64_t job, const char *node)
{
    struct unfit_nodes unfit;
    STACK_OK(sim, row_get_or_zeros(view, KEY(&unfit_nodes_table, job), &unfit, &stack_error));
    return node_pairs_find(unfit.causes, node) != NULL;
}

/* --- the roll call --- */

void failover_lead(struct sim *sim, struct node *leader, struct state_view *view)
{
    struct roll *roll = &leader->stack->roll;
    *roll = (struct roll){.number = 0};
    for (uint32_t slot = 0; slot < sim->node_count; slot++) {
        const int64_t absent_ms = row_of(sim, view, slot).absent_ms;
        roll->present_ms[slot] = earlier(absent_ms != 0 ? absent_ms : INT64_MAX, stack_now(sim, leader));
    }
}

static bool responds(const struct sim *sim, const struct node *leader, const struct node *node)
{
    const bool is_cut = sim->network.cut_until[node->slot][leader->slot] > sim->now ||
                        sim->network.cut_until[leader->slot][node->slot] > sim->now;
    const bool runs = node->stack != NULL && !node->broken && node->paused_until <= sim->now;
    return runs && !is_cut;
}

void failover_call_roll(struct sim *sim, struct node *leader)
{
    struct roll *roll = &leader->stack->roll;
    if (!is_on(sim))
        return;

    char names[NODES_MAX][NODE_TEXT_SIZE];
    struct roll_member members[NODES_MAX];
    uint32_t count = 0;
    for (uint32_t slot = 0; slot < sim->node_count; slot++) {
        name_node(slot, names[slot]);
        if (responds(sim, leader, &sim->nodes[slot]))
            roll->responses[slot] = roll->number;
        if (leader_has_member(sim, leader, slot))
            members[count++] = (struct roll_member){names[slot], roll->responses[slot]};
    }
    scheduler_hear_members(leader->stack->scheduler, members, count);

    if (scheduler_wants_roll_call(leader->stack->scheduler))
        scheduler_roll_called(leader->stack->scheduler, ++roll->number);
}

/* --- users --- */

void failover_draw(struct sim *sim, struct job_spec *spec)
{
    if (is_on(sim) && sim_below(sim, 4) > 0)
        spec->rules.failover_after = (struct failover_after){.is_set = 1, .ms = 1000 * (int64_t)sim_below(sim, 25)};
}

/* In the end each run must find a node. */
static bool mend(struct sim *sim, struct state_view *view, struct buffer *command)
{
    for (uint32_t slot = 0; slot < sim->node_count; slot++) {
        const struct node_row row = row_of(sim, view, slot);
        if (row.drained_ms != 0) {
            node_maintenance_encode(row.name, false, command);
            return true;
        }
        for (uint32_t i = 0; i < sim->model->job_count; i++) {
            if (is_unfit(sim, view, sim->model->jobs[i].serial, row.name)) {
                unfit_node_encode(sim->model->jobs[i].serial, row.name, "", command);
                return true;
            }
        }
    }
    return false;
}

/* A drain aims at a home, because otherwise few runs would have a reason to move. */
static bool disturb(struct sim *sim, struct state_view *view, struct buffer *command)
{
    const uint64_t job = sim->model->jobs[sim_below(sim, sim->model->job_count)].serial;
    struct job_home home;
    STACK_OK(sim, row_get_or_zeros(view, KEY(&homes_table, job), &home, &stack_error));
    const struct node_row row = row_of(sim, view, (uint32_t)sim_below(sim, sim->node_count));
    if (home.node[0] == '\0' || row.name[0] == '\0')
        return false;

    if (row.drained_ms != 0)
        node_maintenance_encode(row.name, false, command);
    else if (sim_below(sim, 2) == 0)
        node_maintenance_encode(home.node, true, command);
    else
        unfit_node_encode(job, row.name, sim_below(sim, 2) == 0 ? "no script" : "", command);
    return true;
}

bool failover_command(struct sim *sim, struct node *leader, struct buffer *command)
{
    if (!is_on(sim) || sim->model->job_count == 0)
        return false;

    struct state_view view;
    STACK_OK(sim, state_view_begin(leader->stack->state, &view, &stack_error));
    const bool has_command = sim->calm ? mend(sim, &view, command) : disturb(sim, &view, command);
    state_view_end(&view);
    return has_command;
}

/* --- the rules --- */

struct proposal {
    struct sim *sim;
    struct node *leader;
    struct state_view view;
};

static bool is_member(const struct proposal *p, uint32_t slot)
{
    const bool was_removed = p->sim->model->sites[slot].removed_at >= p->leader->stack->lead_since;
    return !was_removed && leader_has_member(p->sim, p->leader, slot);
}

static void check_assignment(struct proposal *p, const struct open_run *run, const char *node)
{
    struct sim *sim = p->sim;
    int64_t *present_ms = p->leader->stack->roll.present_ms;
    const int64_t now_ms = stack_now(sim, p->leader);
    present_ms[slot_of(sim, node)] = now_ms;

    struct job_home home = {.node = ""};
    if (run->extras.parent_node.size > 0)
        (void)snprintf(home.node, sizeof home.node, "%s", (const char *)run->extras.parent_node.data);
    else
        STACK_OK(sim, row_get_or_zeros(&p->view, KEY(&homes_table, run->serial), &home, &stack_error));
    if (home.node[0] == '\0' || strcmp(home.node, node) == 0)
        return;

    struct job_spec spec;
    STACK_OK(sim, state_get_spec(&p->view, run->serial, &spec, &stack_error));
    const uint32_t slot = slot_of(sim, home.node);
    const struct node_row row = row_of(sim, &p->view, slot);
    const bool keeps_home = spec.rules.tells == 0 && spec.node_tag_count <= row.tag_count && is_member(p, slot);
    if (!keeps_home)
        return;

    if (run->trigger != TRIGGER_MANUAL && is_unfit(sim, &p->view, run->serial, node))
        sim_fail(sim, "failover: a run moves to a node that cannot start it: %s, from %s to %s", spec.name, home.node,
                 node);

    const int64_t away_ms = now_ms - earlier(present_ms[slot], row.drained_ms != 0 ? row.drained_ms : INT64_MAX);
    if (!sim->model->sets_clock && away_ms < spec.rules.failover_after.ms)
        sim_fail(sim, "failover: a run moves before its wait has ended: %s leaves %s after at most %lld ms", spec.name,
                 home.node, (long long)away_ms);
}

static void check_decision(struct proposal *p, struct reader *body, const struct placement_node *nodes,
                           uint32_t node_count)
{
    struct decision_reader decision;
    take_decision(body, &decision);
    for (uint32_t i = 0; i < decision.decision.due_time_count; i++) {
        const struct decided_due_time due_time = take_due_time(&decision.due_times, node_count);
        const struct open_run run = {.serial = decision.decision.serial, .trigger = due_time.trigger};
        const bool follows_parent = model_job_of(p->sim, run.serial)->parent_count > 0; /* apply chooses its node */
        if (due_time.node != NODE_NONE && !follows_parent)
            check_assignment(p, &run, nodes[due_time.node].name);
    }
}

void failover_check(struct sim *sim, struct node *leader, struct bytes command)
{
    const enum command_type type = command_type_of(command);
    const bool assigns = type == COMMAND_DECIDE || type == COMMAND_ASSIGN;
    if (!assigns || !is_on(sim))
        return;

    struct proposal p = {.sim = sim, .leader = leader};
    struct placement_node nodes[COMMAND_NODES_MAX];
    struct reader body = command_body(command);
    const uint32_t node_count = take_nodes(&body, nodes);
    STACK_OK(sim, state_view_begin(leader->stack->state, &p.view, &stack_error));
    for (uint32_t count = take_u32(&body); count > 0; count--) {
        if (type == COMMAND_DECIDE) {
            check_decision(&p, &body, nodes, node_count);
            continue;
        }
        const struct assignment item = take_assignment(&body, node_count);
        struct open_run run;
        STACK_OK(sim, row_get(&p.view, KEY(&open_table, &item.execution), &run, &stack_error));
        check_assignment(&p, &run, nodes[item.node].name);
    }
    state_view_end(&p.view);
}
