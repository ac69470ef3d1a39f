/* The leader: proposes the scheduler's commands and returns their results, acts as client, and ends lost sessions. */
#include "stack_internal.h"

#include <stdio.h>
#include <string.h>

#include "lib/schedule/schedule.h"
#include "state/scheduler/offers.h"

enum {
    CALLS_MAX = 64,
    TOLERANCE_MS = 5000 /* clocks differ by up to four seconds, see world.c */,
    LEASE_TICKS_MIN = 30,
    BACKLOG_MAX = 60
};

static bool propose(struct sim *sim, struct node *node, struct bytes command, struct raft_log_id *ret_at)
{
    enum status status = raft_propose(node->raft, &command, 1, ret_at);
    sim->stats.events++;
    node_settle_later(sim, node);
    return status == STATUS_OK;
}

/* A new cluster is at level 1 until its first leader has raised it. */
static bool is_working(const struct node *node)
{
    return state_feature_level(node->stack->state) >= LEVEL_FLOOR;
}

static void stamp(struct sim *sim, struct node *node, struct buffer *command)
{
    int64_t stamp_ms = stack_stamp(sim, node);
    if (is_working(node) && command_format_of(buffer_bytes(command)) == COMMAND_FORMAT)
        command_raise(command, NULL);
    command_stamp(command->data, stamp_ms);
    if (command_format_of(buffer_bytes(command)) == COMMAND_FORMAT_TAGGED)
        command_set_wall(command->data, stack_now(sim, node));
    stack_stamp_seen(sim, node, stamp_ms);
}

void stack_noop(struct sim *sim, const struct node *node, uint8_t out[STACK_NOOP_SIZE])
{
    struct buffer buffer;
    buffer_init(&buffer, STACK_NOOP_SIZE);
    noop_encode(&buffer);
    sim_require(sim, buffer.size == STACK_NOOP_SIZE, "stack: the size of a command that does nothing", node);
    memcpy(out, buffer.data, STACK_NOOP_SIZE);
    command_stamp(out, stack_stamp(sim, node));
    buffer_deinit(&buffer);
}

static void schedule_due(struct sim *sim, struct node *node);

static bool is_member(const struct node *leader, const struct node *node)
{
    for (uint32_t i = 0; i < leader->status.peer_count; i++)
        if (leader->status.peers[i].id == node->id)
            return true;
    return node == leader;
}

bool leader_forward(struct sim *sim, const struct node *from, struct buffer *command, struct raft_log_id *ret_at)
{
    struct node *leader = leader_node(sim);
    struct raft_log_id at;
    sim_require(sim, command->failed == STATUS_OK, "stack: a command fits its buffer", from);
    if (leader == NULL || leader->paused_until > sim->now || leader->disk.full_until > sim->now)
        return false;
    if (leader->status.last.index > leader->status.commit + BACKLOG_MAX)
        return false;
    if (!is_working(leader) && command_type_of(buffer_bytes(command)) != COMMAND_FEATURE_LEVEL)
        return false;
    if (from != NULL && (from->broken || (sim->client_quiet && !is_member(leader, from))))
        return false; /* a removed node never learns that its report was accepted, and would repeat it for ever */
    if (from != NULL && from != leader && sim->network.cut_until[from->slot][leader->slot] > sim->now)
        return false;
    stamp(sim, leader, command);
    TRACE(sim, leader, "command %d of %s", (int)command_type_of(buffer_bytes(command)),
          from != NULL ? node_name(sim, from->id) : "a user");
    if (!propose(sim, leader, buffer_bytes(command), &at))
        return false;
    if (ret_at != NULL)
        *ret_at = at;
    const struct stack *stack = leader->stack;
    if (stack != NULL && stack->scheduler != NULL && stack->lead_term == at.term &&
        scheduler_appended(stack->scheduler, buffer_bytes(command), at.index, stack->state) && sim_below(sim, 4) > 0)
        schedule_due(sim, leader); /* otherwise other entries may come between the report and its offers */
    return true;
}

/* --- the scheduler --- */

static bool begin_view(void *stack, struct state_view *ret)
{
    return state_view_begin(((struct stack *)stack)->state, ret, &stack_error) == STATUS_OK;
}

static void lead(struct sim *sim, struct node *node)
{
    struct stack *stack = node->stack;
    char name[NODE_TEXT_SIZE];
    (void)snprintf(name, sizeof name, "node-%u", node->slot + 1U);
    struct scheduler_config config = {
        .zones = {.load = NULL},
        .node_id = name,
        .misfire_threshold_ms = 10000,
        .retention_ms = INT64_C(30) * 86400000,
        .executions_per_job = sim->options.reworks ? 1 + (uint32_t)(sim->seed % 7) : 100000,
        .executions_max_bytes = UINT64_C(1) << 40,
        .wait_divisor = WAIT_DIVISOR,
        .begin_view = sim->options.items ? begin_view : NULL,
        .arg = stack,
        .seed = random_next(&sim->random) | 1};
    struct state_view view;
    STACK_OK(sim, scheduler_new(&config, &stack->scheduler, &stack_error));
    STACK_OK(sim, state_view_begin(stack->state, &view, &stack_error));
    STACK_OK(sim, scheduler_load(stack->scheduler, &view, &stack_error));
    failover_lead(sim, node, &view);
    state_view_end(&view);
    scheduler_lead(stack->scheduler, true);
    stack->lead_term = node->status.term;
    stack->lead_since = sim->now;
    if (stack->lead_term > sim->model->newest_lead_term)
        sim->model->newest_lead_term = stack->lead_term;
    memset(stack->follows_at, 0, sizeof stack->follows_at);
    memset(stack->follows_match, 0, sizeof stack->follows_match);
    stack->pending_count = 0;
}

void leader_end(struct node *node)
{
    struct stack *stack = node->stack;
    if (stack == NULL || stack->scheduler == NULL)
        return;
    scheduler_free(stack->scheduler);
    stack->scheduler = NULL;
    stack->pending_count = 0;
}

void leader_applied(struct sim *sim, struct node *node, const struct blob *blob, const struct apply_result *result)
{
    struct stack *stack = node->stack;
    if (stack->scheduler == NULL)
        return;
    for (uint32_t i = 0; i < stack->changes.count; i++)
        scheduler_change(stack->scheduler, &stack->changes.items[i]);
    for (uint32_t i = 0; i < stack->pending_count; i++) {
        struct pending pending = stack->pending[i];
        if (pending.index != blob->entry.id.index)
            continue;
        bool same = pending.term == blob->entry.id.term;
        stack->pending[i] = stack->pending[--stack->pending_count];
        scheduler_result(stack->scheduler, pending.token, same ? STATUS_OK : STATUS_NO_LEADER, same ? result : NULL,
                         stack_now(sim, node));
        return;
    }
}

static bool propose_command(struct sim *sim, struct node *node, const struct scheduler_command *command)
{
    struct stack *stack = node->stack;
    struct buffer buffer;
    struct raft_log_id at;
    bool taken = false;
    buffer_init(&buffer, COMMAND_BYTES_MAX);
    buffer_append(&buffer, command->command.data, command->command.size);
    /* The nodes here are too small for a burst, in which the scheduler would ask for claims by itself. */
    const bool has_claims = state_feature_level(stack->state) >= LEVEL_CLAIMS;
    const enum command_type type = command_type_of(command->command);
    if (has_claims && (type == COMMAND_DECIDE || type == COMMAND_ASSIGN) && sim->now / 1000 % 2 == 0)
        command_set_needs_claims(buffer.data);
    stamp(sim, node, &buffer);
    failover_check(sim, node, buffer_bytes(&buffer));
    if (stack->pending_count < PENDING_MAX && node->disk.full_until <= sim->now)
        taken = propose(sim, node, buffer_bytes(&buffer), &at);
    buffer_deinit(&buffer);
    TRACE(sim, node, "scheduler's command %d: %s", (int)command_type_of(command->command), taken ? "taken" : "refused");
    if (taken)
        stack->pending[stack->pending_count++] = (struct pending){at.index, at.term, command->token};
    else
        scheduler_result(stack->scheduler, command->token, STATUS_OVERLOADED, NULL, stack_now(sim, node));
    return taken;
}

static void schedule_due(struct sim *sim, struct node *node)
{
    struct stack *stack = node->stack;
    const struct scheduler_command *commands;
    for (uint32_t calls = 0; calls < CALLS_MAX; calls++) {
        struct scheduler_clock clock = {.stamp_ahead_ms = stack_stamp(sim, node) - stack_now(sim, node),
                                        .tolerance_ms = TOLERANCE_MS,
                                        .feature_level = state_feature_level(stack->state)};
        scheduler_follow_clock(stack->scheduler, &clock);
        failover_call_roll(sim, node);
        uint32_t count = scheduler_run(stack->scheduler, stack_now(sim, node), true, &commands);
        bool taken = true;
        for (uint32_t i = 0; i < count; i++)
            taken = propose_command(sim, node, &commands[i]) && taken;
        if (count < SCHEDULER_COMMANDS_MAX || !taken)
            return;
    }
}

/* --- lost nodes: their open attempts are closed once their lease must have ended --- */

struct closing {
    struct sim *sim;
    struct node *leader;
    uint32_t lost; /* by due time */
    struct close_attempt items[64];
    uint32_t count;
};

static bool close_open(void *arg, struct bytes key, struct bytes row)
{
    struct closing *closing = arg;
    struct open_run run;
    struct id execution;
    unsigned due_time = 0;
    memcpy(execution.bytes, key.data, sizeof execution.bytes);
    STACK_OK(closing->sim, open_run_decode(&execution, row, &run, &stack_error));
    bool given = run.phase == PHASE_ASSIGNED || run.phase == PHASE_RUNNING;
    if ((!given && !run.pinned) || sscanf(run.node, "node-%u", &due_time) != 1 ||
        (closing->lost & 1U << (due_time - 1)) == 0)
        return true;
    closing->items[closing->count++] = (struct close_attempt){
        .execution = execution, .attempt = run.attempt, .session = given ? run.session : 0, .reason = REASON_NODE_LOSS};
    return closing->count < 64;
}

static const struct raft_peer_status *peer_of(const struct node *leader, uint64_t id)
{
    for (uint32_t j = 0; j < leader->status.peer_count; j++)
        if (leader->status.peers[j].id == id)
            return &leader->status.peers[j];
    return NULL;
}

uint64_t leader_lease(const struct sim *sim)
{
    return (LEASE_TICKS_MIN + 2U * sim->options.core.election_ticks) * (uint64_t)TICK;
}

bool leader_has_member(const struct sim *sim, const struct node *leader, uint32_t slot)
{
    return slot == leader->slot || peer_of(leader, sim->nodes[slot].id) != NULL;
}

/* A node keeps its lease only while it follows the log: one whose disk hangs still answers heartbeats, but applies
 * nothing. */
bool leader_is_followed_by(struct sim *sim, struct node *leader, uint32_t slot)
{
    const uint64_t lease = leader_lease(sim);
    struct stack *stack = leader->stack;
    const struct raft_peer_status *peer = peer_of(leader, sim->nodes[slot].id);
    if (slot == leader->slot)
        return true;
    if (peer == NULL || peer->silent_ticks * (uint64_t)TICK >= lease)
        return false;
    if (peer->match > stack->follows_match[slot] || peer->match >= leader->status.commit)
        stack->follows_at[slot] = sim->now;
    stack->follows_match[slot] = peer->match;
    uint64_t since = stack->follows_at[slot] > stack->lead_since ? stack->follows_at[slot] : stack->lead_since;
    return sim->now - since < lease;
}

static uint32_t lost_nodes(struct sim *sim, struct node *leader)
{
    const uint64_t lease = leader_lease(sim);
    uint32_t lost = 0;
    for (uint32_t i = 0; i < sim->node_count; i++)
        lost |= leader_is_followed_by(sim, leader, i) ? 0 : 1U << i;
    return sim->now - leader->stack->lead_since < lease ? 0 : lost;
}

static void close_lost(struct sim *sim, struct node *node)
{
    struct closing closing = {.sim = sim, .leader = node, .lost = lost_nodes(sim, node)};
    struct state_view view;
    struct buffer command;
    if (closing.lost == 0 || sim_below(sim, 10) > 0)
        return;
    STACK_OK(sim, state_view_begin(node->stack->state, &view, &stack_error));
    STACK_OK(sim,
             state_walk_table(&view, STATE_OPEN, (struct bytes){NULL, 0}, false, close_open, &closing, &stack_error));
    state_view_end(&view);
    if (closing.count == 0)
        return;
    buffer_init(&command, COMMAND_BYTES_MAX);
    close_encode(closing.items, closing.count, &command);
    (void)leader_forward(sim, node, &command, NULL);
    buffer_deinit(&command);
}

static void raise_level(struct sim *sim, struct node *node)
{
    struct buffer command;
    const uint32_t level = sim->now >= sim->model->upgrades_at ? FEATURE_LEVEL : LEVEL_FLOOR;
    if (state_feature_level(node->stack->state) >= level || sim_below(sim, 10) > 0)
        return;
    buffer_init(&command, COMMAND_BYTES_MAX);
    feature_level_encode(level, &command);
    (void)leader_forward(sim, node, &command, NULL);
    buffer_deinit(&command);
}

/* A leader decides nothing before it has applied its term's no-op. */
void leader_run(struct sim *sim, struct node *node)
{
    struct stack *stack = node->stack;
    bool leads = node->status.role == RAFT_LEADER;
    if (stack->scheduler != NULL && (!leads || stack->lead_term != node->status.term))
        leader_end(node);
    if (!leads || node->machine.applied.term != node->status.term)
        return;
    if (stack->scheduler == NULL && is_working(node))
        lead(sim, node);
    raise_level(sim, node);
    if (stack->scheduler == NULL || node->status.last.index > node->status.commit + BACKLOG_MAX)
        return;
    if (sim->options.leases)
        leases_watch(sim, node);
    schedule_due(sim, node);
    if (!sim->options.leases)
        close_lost(sim, node);
}

/* --- clients --- */

struct job_spec leader_draw_spec(struct sim *sim, uint32_t number)
{
    static const char *const schedules[] = {"*/2 * * * * *", "*/5 * * * * *", "*/10 * * * * *", "@every 3s",
                                            "@every 7s",     "* * * * *",     "@manually",      "30 9 * * *"};
    struct job_spec spec = {.enabled = true,
                            .concurrency = (enum concurrency)sim_below(sim, CONCURRENCY_COUNT),
                            .missed_policy = (enum missed_policy)sim_below(sim, MISSED_POLICY_COUNT),
                            .on_node_loss = (enum node_loss_policy)sim_below(sim, NODE_LOSS_COUNT),
                            .max_concurrent = 1 + (uint32_t)sim_below(sim, 6),
                            .catchup_limit = 1 + (uint32_t)sim_below(sim, 20),
                            .timeout_ms = 60000,
                            .retry = {.max_attempts = 1 + (uint32_t)sim_below(sim, 3),
                                      .initial_interval_ms = 1000,
                                      .max_interval_ms = 60000,
                                      .multiplier_thousandths = 2000},
                            .executor = "shell",
                            .timezone = "UTC",
                            .schedule_count = 1,
                            .schedules = {schedules[sim_below(sim, 8)]}};
    (void)snprintf(spec.name, sizeof spec.name, "job-%u", number);
    static const enum placement placements[6] = {PLACEMENT_LEADER, PLACEMENT_ALL};
    spec.placement = placements[sim_below(sim, 6)];
    return spec;
}

static void user_create(struct sim *sim, struct node *node, struct buffer *command)
{
    struct job_spec spec = leader_draw_spec(sim, (uint32_t)sim_below(sim, DRAWN_JOBS_MAX));
    duties_draw(sim, &spec);
    leases_draw(sim, &spec);
    failover_draw(sim, &spec);
    struct job_put put = {.id = id_next(&sim->model->ids, stack_now(sim, node)),
                          .mark_ms = stack_now(sim, node),
                          .spec = spec,
                          .document = {"{\"name\":\"a\"}", 12}};
    job_put_encode(&put, command);
}

bool leader_enable(struct sim *sim, struct node *node, const struct model_job *job, bool enabled,
                   struct buffer *command)
{
    struct decision decision;
    bool any = false;
    struct job_enable enable = {.id = job->id, .enabled = enabled, .mark_ms = stack_now(sim, node)};
    if (!enabled &&
        scheduler_due(node->stack->scheduler, job->serial, stack_now(sim, node), &decision, &any) != STATUS_OK)
        return false;
    enable.due = any ? &decision : NULL;
    job_enable_encode(&enable, command);
    return true;
}

static void user_trigger(struct sim *sim, struct node *node, const struct model_job *job, struct buffer *command)
{
    struct trigger_run trigger = {.job = job->id,
                                  .execution = scheduler_new_id(node->stack->scheduler, stack_now(sim, node)),
                                  .reason = REASON_CAPACITY};
    struct placement_node nodes[COMMAND_NODES_MAX] = {{.name = ""}};
    if (job->on_all) {
        uint32_t count = scheduler_homes(node->stack->scheduler, job->serial, nodes);
        trigger.home_count = count > 0 ? count : 1;
    }
    for (uint32_t i = 0; i < trigger.home_count; i++) {
        trigger.homes[i].execution =
            i == 0 ? trigger.execution : scheduler_new_id(node->stack->scheduler, stack_now(sim, node));
        memcpy(trigger.homes[i].node, nodes[i].name, sizeof trigger.homes[i].node);
    }
    trigger_run_encode(&trigger, command);
}

/* In the end all jobs are disabled, so that all runs can end. */
static bool user_command(struct sim *sim, struct node *node, struct buffer *command)
{
    struct model *model = sim->model;
    const struct model_job *job = model->job_count > 0 ? &model->jobs[sim_below(sim, model->job_count)] : NULL;
    if (failover_command(sim, node, command))
        return true;
    if (duties_command(sim, node, command))
        return true;
    if (flow_command(sim, node, command))
        return true;
    if (job != NULL && duties_stay(sim, job))
        return false;
    if (sim->calm)
        return job != NULL && job->enabled && leader_enable(sim, node, job, false, command);
    if (model->job_count - model->flow.job_count < model->wanted && sim_below(sim, 3) == 0) {
        user_create(sim, node, command);
        return true;
    }
    if (job == NULL || job->deleted)
        return false;
    if (sim_below(sim, 2) == 0) {
        user_trigger(sim, node, job, command);
        return true;
    }
    return sim_below(sim, 6) == 0 && leader_enable(sim, node, job, !job->enabled, command);
}

/* All wall clocks are wrong for a while, as if all nodes ran on one host. */
static void set_clocks(struct sim *sim)
{
    static const int64_t ahead_ms[] = {30000, 7200000, 18000000, -30000, -7200000, -18000000};
    struct model *model = sim->model;
    if (sim->calm && model->clock_ms == 0)
        return;
    if (sim->calm || (model->clock_ms != 0 && sim_below(sim, 3) == 0))
        model->clock_ms = 0;
    else if (model->sets_clock && model->clock_ms == 0 && sim_below(sim, 15) == 0)
        model->clock_ms = ahead_ms[sim_below(sim, 6)];
    else
        return;
    TRACE(sim, NULL, "the clocks are %+lld ms ahead", (long long)model->clock_ms);
}

void stack_user(struct sim *sim)
{
    struct node *node = leader_node(sim);
    struct buffer command;
    if (sim->users_quiet)
        return;
    event_push(sim,
               sim->now + sim_about(sim, sim->calm           ? 100
                                         : flow_is_busy(sim) ? 750
                                                             : 1500),
               EVENT_USER, NULL, NULL, 0, 0);
    set_clocks(sim);
    stop_begin(sim);
    receiver_disturb(sim);
    if (node == NULL || node->stack->scheduler == NULL || node->paused_until > sim->now)
        return;
    buffer_init(&command, COMMAND_BYTES_MAX);
    if (user_command(sim, node, &command))
        (void)leader_forward(sim, node, &command, NULL);
    buffer_deinit(&command);
}
