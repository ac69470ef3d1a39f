/* Leases and processes, if options.leases is set. The scheduler's watch over leases is the real one. Each machine has
 * a monotonic clock that drifts, and a supervisor: its processes outlive the node, and end when the lease ends. */
#include "stack_internal.h"

#include <stdio.h>
#include <string.h>

#include <chronos/executor.h>

#include "lib/base/codec.h"

enum {
    DRIFT_PER_MILLE = 40, /* the leader's extra tenth covers 47 in both directions */
    BEAT_EVERY = 500,
    ANSWER_LOST_ONE_IN = 10,
    NEW_TAGS_ONE_IN = 400,      /* of the steps of a node */
    SUPERVISOR_DIES_ONE_IN = 4, /* of the crashes */
};

static const char special_tag[] = "special=yes";

static struct site *site_of(struct sim *sim, const struct node *node)
{
    return &sim->model->sites[node->slot];
}

static void name_node(uint32_t slot, char out[NODE_TEXT_SIZE])
{
    (void)snprintf(out, NODE_TEXT_SIZE, "node-%u", slot + 1U);
}

/* --- clocks --- */

static int64_t monotonic_ms(struct sim *sim, const struct node *node)
{
    return (int64_t)sim->now * (1000 + site_of(sim, node)->drift_per_mille) / 1000;
}

/* How long a lease really lasts on the node's clock. */
static uint64_t real_lease(struct sim *sim, const struct node *node)
{
    return leader_lease(sim) * 1000 / (uint64_t)(1000 + site_of(sim, node)->drift_per_mille);
}

static uint64_t grace(const struct sim *sim)
{
    return leader_lease(sim) / 4;
}

/* --- processes --- */

/* When the supervisor kills the process, unless the lease is renewed. */
static uint64_t cut_off_at(const struct site *site, const struct attempt *attempt)
{
    if (attempt->is_bound && attempt->lease_extra == 0)
        return UINT64_MAX;
    return site->lease_until + attempt->lease_extra * 1000 / (uint64_t)(1000 + site->drift_per_mille);
}

static bool is_alive(const struct sim *sim, const struct site *site, const struct attempt *attempt)
{
    const bool is_cut_off = cut_off_at(site, attempt) <= sim->now;
    return attempt->finish_at > sim->now && !attempt->is_given_back && !is_cut_off;
}

/* Records what the supervisor did at the end of the lease. */
static void cut_off(const struct sim *sim, const struct site *site, struct attempt *attempts, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t at = cut_off_at(site, &attempts[i]);
        if (at > sim->now || attempts[i].finish_at <= at)
            continue;
        attempts[i].finish_at = at;
        attempts[i].outcome = RUN_LOST;
        attempts[i].retry = CHRONOS_RETRY_BY_OUTCOME;
    }
}

static void forget_ended(struct sim *sim, struct site *site)
{
    for (uint32_t i = site->ending_count; i-- > 0;)
        if (!is_alive(sim, site, &site->ending[i]))
            site->ending[i] = site->ending[--site->ending_count];
}

void leases_give_up(struct sim *sim, struct node *node, const struct attempt *attempt)
{
    struct site *site = site_of(sim, node);
    if (!sim->options.leases || !is_alive(sim, site, attempt))
        return;

    sim_require(sim, site->ending_count < RUNNING_MAX, "stack: few processes end at once", node);
    struct attempt *ending = &site->ending[site->ending_count++];
    *ending = *attempt;
    if (ending->finish_at > sim->now + grace(sim))
        ending->finish_at = sim->now + grace(sim);
}

/* --- the rule --- */

static void check_beside(struct sim *sim, const struct node *node, const struct open_run *run, uint32_t slot,
                         const struct attempt *others, uint32_t count)
{
    const struct site *site = &sim->model->sites[slot];
    for (const struct attempt *other = others; other < others + count; other++) {
        if (!is_alive(sim, site, other))
            continue;

        /* The exception: an operator has removed the node on which a bound attempt ran. */
        const bool is_excused = other->is_bound && other->started_at <= site->removed_at;
        if (id_compare(&other->execution, &run->execution) == 0 && !is_excused)
            sim_fail(sim, "overlap: two attempts of a run: %s starts %u, node-%u still runs %u",
                     node_name(sim, node->id), run->attempt, slot + 1U, other->attempt);
        if (other->has_lock && run->extras.locks.size > 0)
            sim_fail(sim, "overlap: two holders of a lock: %s starts one, node-%u still runs one",
                     node_name(sim, node->id), slot + 1U);
    }
}

void leases_check_start(struct sim *sim, const struct node *node, const struct open_run *run)
{
    for (uint32_t slot = 0; sim->options.leases && slot < sim->node_count; slot++) {
        const struct site *site = &sim->model->sites[slot];
        const struct stack *stack = sim->nodes[slot].stack;
        check_beside(sim, node, run, slot, site->survivors, site->survivor_count);
        check_beside(sim, node, run, slot, site->ending, site->ending_count);
        if (stack != NULL)
            check_beside(sim, node, run, slot, stack->attempts, stack->attempt_count);
    }
}

/* --- a node --- */

static void begin_session(struct sim *sim, struct node *node)
{
    struct stack *stack = node->stack;
    stack->session = ++sim->model->next_session;
    stack->session_known = false;
    stack->up_sent_at = 0;
    stack->lease_until = 0;
    stack->has_tag = sim->calm || sim_below(sim, 3) == 0;
    for (uint32_t i = 0; i < stack->attempt_count; i++) {
        stack->attempts[i].is_named = true;
        stack->attempts[i].sent_at = 0;
    }
}

void leases_boot(struct sim *sim, struct node *node)
{
    struct site *site = site_of(sim, node);
    struct stack *stack = node->stack;
    if (!sim->options.leases)
        return;

    if (site->drift_per_mille == 0)
        site->drift_per_mille = sim_below(sim, 2) == 0 ? DRIFT_PER_MILLE : -DRIFT_PER_MILLE;
    const bool lost_all = site->disk_id != node->id || sim_below(sim, SUPERVISOR_DIES_ONE_IN) == 0;
    stack->attempt_count = lost_all ? 0 : site->survivor_count;
    memcpy(stack->attempts, site->survivors, stack->attempt_count * sizeof *stack->attempts);
    site->survivor_count = 0;
    site->disk_id = node->id;
    stack->site = site;
    stack->confirmed_at = sim->now;
    begin_session(sim, node);
}

void leases_crash(const struct stack *stack)
{
    if (stack->site == NULL)
        return;
    stack->site->survivor_count = stack->attempt_count;
    memcpy(stack->site->survivors, stack->attempts, stack->attempt_count * sizeof *stack->attempts);
}

void leases_announce(struct sim *sim, const struct node *node, struct node_row *row)
{
    if (!sim->options.leases)
        return;
    row->lease_ms = (int64_t)leader_lease(sim);
    row->tag_count = node->stack->has_tag;
    (void)snprintf(row->tags[0], sizeof row->tags[0], "%s", special_tag);
}

void leases_name_survivors(const struct stack *stack, struct buffer *command)
{
    struct buffer found;
    buffer_init(&found, COMMAND_BYTES_MAX);
    for (uint32_t i = 0; i < stack->attempt_count; i++) {
        if (!stack->attempts[i].is_named)
            continue;
        buffer_append(&found, stack->attempts[i].execution.bytes, sizeof stack->attempts[i].execution.bytes);
        put_u32(&found, stack->attempts[i].attempt);
    }
    if (found.size > 0)
        command_add_field(command, COMMAND_FIELD_FOUND, buffer_bytes(&found));
    buffer_deinit(&found);
}

void leases_draw(struct sim *sim, struct job_spec *spec)
{
    if (!sim->options.leases || spec->placement == PLACEMENT_ALL || sim_below(sim, 2) == 0)
        return;
    spec->placement = PLACEMENT_ANY;
    spec->node_tags[spec->node_tag_count++] = special_tag;
}

bool leases_allow_start(struct sim *sim, struct node *node)
{
    struct site *site = site_of(sim, node);
    if (!sim->options.leases)
        return true;

    forget_ended(sim, site);
    const bool is_allowed =
        node->stack->session_known && site->lease_until > sim->now + grace(sim) && site->ending_count == 0;
    node->stack->holds_starts |= !is_allowed;
    return is_allowed;
}

/* Only the newest leader answers: a real one first confirms that it still leads. */
static struct node *answering_leader(struct sim *sim, const struct node *from)
{
    struct node *leader = leader_node(sim);
    if (leader == NULL || leader->stack->scheduler == NULL || leader->paused_until > sim->now || from->broken)
        return NULL;

    const bool is_cut = from != leader && (sim->network.cut_until[from->slot][leader->slot] > sim->now ||
                                           sim->network.cut_until[leader->slot][from->slot] > sim->now);
    const bool is_newest = leader->stack->lead_term == sim->model->newest_lead_term;
    return is_newest && !is_cut && leader_is_followed_by(sim, leader, from->slot) ? leader : NULL;
}

static void beat(struct sim *sim, struct node *node)
{
    struct stack *stack = node->stack;
    const struct node *leader = answering_leader(sim, node);
    char name[NODE_TEXT_SIZE];
    stack->beat_at = sim->now;
    if (leader == NULL)
        return;

    name_node(node->slot, name);
    struct scheduler *scheduler = leader->stack->scheduler;
    (void)scheduler_node_hold(scheduler, name, false); /* the scheduler runs at each step anyway */
    const int64_t leader_ms = monotonic_ms(sim, leader);
    const bool is_granted =
        scheduler_node_beat(scheduler, name, stack->session, stack->session_known, false, leader_ms);
    if (sim_below(sim, ANSWER_LOST_ONE_IN) == 0)
        return;
    if (!is_granted) {
        begin_session(sim, node);
        return;
    }

    if (sim->now - stack->confirmed_at > real_lease(sim, node))
        stack->regain_index = leader->machine.applied.index;
    stack->confirmed_at = sim->now;
    if (node->machine.applied.index >= stack->regain_index)
        stack->lease_until = sim->now + real_lease(sim, node);
}

void leases_run(struct sim *sim, struct node *node)
{
    struct stack *stack = node->stack;
    struct site *site = site_of(sim, node);
    if (!sim->options.leases)
        return;

    cut_off(sim, site, stack->attempts, stack->attempt_count);
    forget_ended(sim, site);
    const bool lacks_tag = sim->calm && !stack->has_tag; /* in the end, each run must find a node */
    const bool changes_tags = !sim->calm && sim_below(sim, NEW_TAGS_ONE_IN) == 0;
    if (lacks_tag || changes_tags)
        begin_session(sim, node);
    if (sim->now - stack->beat_at >= BEAT_EVERY)
        beat(sim, node);

    /* The lease of a session covers the survivors only once the state has moved them to it. */
    if (stack->session_known && stack->lease_until > site->lease_until)
        site->lease_until = stack->lease_until;
    if (stack->holds_starts && leases_allow_start(sim, node)) {
        stack->holds_starts = false;
        attempts_walk(sim, node);
    }
}

/* --- the leader --- */

/* An operator removes a node that will not come back. */
static void remove_dead_nodes(struct sim *sim, struct node *leader)
{
    const char *awaited[COMMAND_NODES_MAX];
    const uint32_t count = scheduler_awaited_nodes(leader->stack->scheduler, awaited);
    for (uint32_t slot = 0; slot < sim->node_count; slot++) {
        char name[NODE_TEXT_SIZE];
        name_node(slot, name);
        const bool hangs_for_good = slot != leader->slot && sim->nodes[slot].disk.stalled_until >= UINT64_MAX / 2;
        const bool is_dead = sim->nodes[slot].broken || hangs_for_good || !leader_has_member(sim, leader, slot);
        for (uint32_t i = 0; is_dead && i < count; i++) {
            if (strcmp(awaited[i], name) != 0)
                continue;
            (void)scheduler_node_hold(leader->stack->scheduler, name, true); /* see beat() */
            sim->model->sites[slot].removed_at = sim->now;
        }
    }
}

void leases_watch(struct sim *sim, struct node *leader)
{
    const char *lost[COMMAND_NODES_MAX];
    const uint32_t count = scheduler_watch_leases(leader->stack->scheduler, monotonic_ms(sim, leader), lost);
    for (uint32_t i = 0; i < count; i++)
        TRACE(sim, leader, "the lease of %s has ended", lost[i]);
    remove_dead_nodes(sim, leader);
}
