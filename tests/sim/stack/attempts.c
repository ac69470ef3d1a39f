/* A simple runner: starts the runs that the state assigns to its session, once, and repeats its reports until the
 * state has them. */
#include "stack_internal.h"

#include <stdio.h>
#include <string.h>

#include <chronos/executor.h>

enum { CLAIM_EVERY = 200 };

static struct attempt *find(struct stack *stack, const struct id *execution)
{
    for (uint32_t i = 0; i < stack->attempt_count; i++)
        if (id_compare(&stack->attempts[i].execution, execution) == 0)
            return &stack->attempts[i];
    return NULL;
}

/* Rows from before the node's new session say nothing about a survivor. */
static bool is_awaited(const struct attempt *attempt)
{
    return attempt != NULL && attempt->is_named;
}

static void forget(struct sim *sim, struct node *node, struct attempt *attempt)
{
    if (attempt == NULL || is_awaited(attempt))
        return;
    leases_give_up(sim, node, attempt);
    *attempt = node->stack->attempts[--node->stack->attempt_count];
}

static enum run_status draw_outcome(struct sim *sim)
{
    uint64_t dice = sim_below(sim, sim->options.orderly ? 95 : 100);
    return dice < 75 || sim->calm ? RUN_SUCCESS : dice < 90 ? RUN_FAILED : dice < 95 ? RUN_TIMEOUT : RUN_LOST;
}

/* With leases, most processes live longer than a lease, because only those can overlap their successors. */
static uint64_t draw_duration(struct sim *sim)
{
    static const uint64_t longest[] = {50, 2000, 10000, 40000}, longest_with_leases[] = {2000, 40000, 120000, 120000};
    if (sim->options.leases && !sim->calm)
        return 1 + sim_below(sim, longest_with_leases[sim_below(sim, 4)]);
    return 1 + sim_below(sim, longest[sim_below(sim, sim->calm || sim->options.items ? 2 : 4)]);
}

static void start(struct sim *sim, struct node *node, const struct open_run *run)
{
    struct stack *stack = node->stack;
    if (stack->attempt_count == RUNNING_MAX || !leases_allow_start(sim, node))
        return; /* seen again with the next change */
    leases_check_start(sim, node, run);
    model_start(sim, node, &run->execution, run->attempt);
    notices_start(sim, run);
    stack->attempts[stack->attempt_count++] =
        (struct attempt){.execution = run->execution,
                         .attempt = run->attempt,
                         .is_bound = run->extras.is_bound != 0,
                         .has_lock = run->extras.locks.size > 0,
                         .lease_extra = (uint64_t)run->extras.lease.extra_ms,
                         .started_at = sim->now,
                         .finish_at = sim->now + draw_duration(sim),
                         .outcome = draw_outcome(sim),
                         .retry = sim_below(sim, 2) == 0 ? CHRONOS_RETRY_NO : CHRONOS_RETRY_BY_OUTCOME};
    receiver_request(sim, &stack->attempts[stack->attempt_count - 1]);
}

static void give_back(struct stack *stack, const struct open_run *run)
{
    if (stack->attempt_count < RUNNING_MAX)
        stack->attempts[stack->attempt_count++] =
            (struct attempt){.execution = run->execution, .attempt = run->attempt, .is_given_back = true};
}

static bool is_mine(const struct sim *sim, const struct node *node, const struct open_run *run)
{
    (void)sim;
    return run->session == node->stack->session && (run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING);
}

/* Depends only on the current row, not on earlier ones. */
static void look_at(struct sim *sim, struct node *node, const struct open_run *run)
{
    struct stack *stack = node->stack;
    struct attempt *attempt = find(stack, &run->execution);
    bool mine = is_mine(sim, node, run);
    if (is_awaited(attempt))
        return;
    if (attempt != NULL && (!mine || attempt->attempt != run->attempt)) {
        forget(sim, node, attempt);
        attempt = NULL;
    }
    if (!mine)
        return;
    if (attempt == NULL && run->phase == PHASE_ASSIGNED && stack->stop.is_asked)
        give_back(stack, run);
    else if (attempt == NULL && open_run_is_unclaimed(run))
        stack->claim_at = stack->claim_at != 0 ? stack->claim_at : sim->now;
    else if (attempt == NULL && run->phase == PHASE_ASSIGNED)
        start(sim, node, run);
    attempt = find(stack, &run->execution);
    if (attempt == NULL || attempt->is_given_back)
        return;
    attempt->started_seen = attempt->started_seen || run->phase == PHASE_RUNNING;
    if (run->cancel != REASON_NONE && attempt->outcome != RUN_CANCELLED) {
        attempt->outcome = RUN_CANCELLED;
        attempt->finish_at = sim->now + 50;
        attempt->sent_at = 0;
    }
}

void attempts_changed(struct sim *sim, struct node *node)
{
    const struct state_changes *changes = &node->stack->changes;
    for (uint32_t i = 0; i < changes->count; i++) {
        const struct state_change *change = &changes->items[i];
        struct open_run run;
        if (change->kind == CHANGE_CLOSED) {
            forget(sim, node, find(node->stack, &change->execution));
        } else if (change->kind == CHANGE_OPEN) {
            STACK_OK(sim, open_run_decode(&change->execution, change->row, &run, &stack_error));
            look_at(sim, node, &run);
        }
    }
}

struct walk {
    struct sim *sim;
    struct node *node;
};

static bool walk_open(void *arg, struct bytes key, struct bytes row)
{
    struct walk *walk = arg;
    struct open_run run;
    struct id execution;
    memcpy(execution.bytes, key.data, sizeof execution.bytes);
    STACK_OK(walk->sim, open_run_decode(&execution, row, &run, &stack_error));
    look_at(walk->sim, walk->node, &run);
    return true;
}

void attempts_walk(struct sim *sim, struct node *node)
{
    struct stack *stack = node->stack;
    struct state_view view;
    struct walk walk = {sim, node};
    STACK_OK(sim, state_view_begin(stack->state, &view, &stack_error));
    for (uint32_t i = stack->attempt_count; i-- > 0;) {
        struct open_run run;
        if (state_get_open(&view, &stack->attempts[i].execution, &run, &stack_error) == STATUS_NOT_FOUND)
            forget(sim, node, &stack->attempts[i]);
    }
    STACK_OK(sim, state_walk_table(&view, STATE_OPEN, (struct bytes){NULL, 0}, false, walk_open, &walk, &stack_error));
    state_view_end(&view);
}

/* --- reports --- */

static bool report(struct sim *sim, struct node *node, struct attempt *attempt, enum report_kind kind)
{
    const struct bytes outputs = sim->options.new_items ? new_items_outputs(sim, attempt) : items_outputs(sim, attempt);
    struct run_report item = {.execution = attempt->execution,
                              .attempt = attempt->attempt,
                              .session = node->stack->session,
                              .kind = kind,
                              .started_ms = stack_now(sim, node),
                              .duration_ms = 5,
                              .outcome = attempt->outcome,
                              .retry = attempt->retry,
                              .outputs = outputs,
                              .exit_code = attempt->outcome == RUN_SUCCESS ? 0 : 1};
    if (attempt->status_code != 0) {
        item.exit_code = -1;
        item.status_code = attempt->status_code;
    }
    if (kind == REPORT_RELEASED)
        item = (struct run_report){.execution = attempt->execution,
                                   .attempt = attempt->attempt,
                                   .session = node->stack->session,
                                   .kind = kind,
                                   .reason = REASON_SHUTDOWN};
    struct buffer command;
    buffer_init(&command, COMMAND_BYTES_MAX);
    report_encode(&item, 1, &command);
    attempt->sent_at = sim->now;
    bool taken = leader_forward(sim, node, &command, NULL);
    buffer_deinit(&command);
    return taken;
}

struct claiming {
    struct sim *sim;
    struct node *node;
    struct run_report items[RUNNING_MAX];
    uint32_t count;
};

static bool claim_open(void *arg, struct bytes key, struct bytes row)
{
    struct claiming *claiming = arg;
    struct open_run run;
    struct id execution;
    memcpy(execution.bytes, key.data, sizeof execution.bytes);
    STACK_OK(claiming->sim, open_run_decode(&execution, row, &run, &stack_error));
    if (is_mine(claiming->sim, claiming->node, &run) && open_run_is_unclaimed(&run))
        claiming->items[claiming->count++] = (struct run_report){
            .execution = execution, .attempt = run.attempt, .session = run.session, .kind = REPORT_CLAIM};
    return claiming->count < RUNNING_MAX;
}

static void claim_all(struct sim *sim, struct node *node)
{
    struct stack *stack = node->stack;
    struct claiming claiming = {.sim = sim, .node = node};
    struct state_view view;
    STACK_OK(sim, state_view_begin(stack->state, &view, &stack_error));
    STACK_OK(sim,
             state_walk_table(&view, STATE_OPEN, (struct bytes){NULL, 0}, false, claim_open, &claiming, &stack_error));
    state_view_end(&view);

    stack->claim_at = claiming.count > 0 ? sim->now + CLAIM_EVERY : 0;
    if (claiming.count == 0)
        return;

    struct buffer command;
    buffer_init(&command, COMMAND_BYTES_MAX);
    report_encode(claiming.items, claiming.count, &command);
    (void)leader_forward(sim, node, &command, NULL); /* it is repeated anyway */
    buffer_deinit(&command);
}

bool attempts_announce(struct sim *sim, struct node *node, uint32_t capacity, const char *version,
                       struct raft_log_id *ret_at)
{
    struct node_row row = {.session = node->stack->session, .capacity = capacity, .executor_count = 1};
    struct buffer command;
    (void)snprintf(row.name, sizeof row.name, "node-%u", node->slot + 1U);
    (void)snprintf(row.version, sizeof row.version, "%s", version);
    (void)snprintf(row.executors[0], sizeof row.executors[0], "shell");
    buffer_init(&command, COMMAND_BYTES_MAX);
    leases_announce(sim, node, &row);
    node_up_encode(&row, &command);
    leases_name_survivors(node->stack, &command);
    bool taken = leader_forward(sim, node, &command, ret_at);
    buffer_deinit(&command);
    return taken;
}

static void announce_session(struct sim *sim, struct node *node)
{
    struct stack *stack = node->stack;
    bool waits = stack->up_sent_at > 0 && sim->now - stack->up_sent_at < RESEND_AFTER;
    if (stack->session_known || waits || stack->stop.is_asked)
        return;
    stack->up_sent_at = sim->now;
    (void)attempts_announce(sim, node, 8, "1", NULL);
}

/* Survivors that the state has not moved to the new session are given up before anything starts. */
static void settle_survivors(struct sim *sim, struct node *node)
{
    struct stack *stack = node->stack;
    struct state_view view;
    STACK_OK(sim, state_view_begin(stack->state, &view, &stack_error));
    for (uint32_t i = stack->attempt_count; i-- > 0;) {
        struct attempt *attempt = &stack->attempts[i];
        struct open_run run;
        if (!attempt->is_named)
            continue;
        attempt->is_named = false;
        const bool is_open = state_get_open(&view, &attempt->execution, &run, &stack_error) == STATUS_OK;
        if (!is_open || !is_mine(sim, node, &run) || run.attempt != attempt->attempt)
            forget(sim, node, attempt);
        stack->holds_starts = true;
    }
    state_view_end(&view);
}

void attempts_run(struct sim *sim, struct node *node)
{
    struct stack *stack = node->stack;
    struct state_view view;
    struct node_row row;
    char name[32];
    (void)snprintf(name, sizeof name, "node-%u", node->slot + 1U);
    if (!stack->session_known) {
        STACK_OK(sim, state_view_begin(stack->state, &view, &stack_error));
        stack->session_known =
            state_get_node(&view, name, &row, &stack_error) == STATUS_OK && row.session == stack->session;
        state_view_end(&view);
        if (stack->session_known)
            settle_survivors(sim, node);
    }
    leases_run(sim, node);
    announce_session(sim, node);

    /* With a hanging disk, it would repeat its claims and reports for ever, and the log would not come to rest. */
    if (sim->users_quiet && node->disk.stalled_until > sim->now)
        return;
    if (stack->claim_at != 0 && stack->claim_at <= sim->now)
        claim_all(sim, node);
    for (uint32_t i = 0; i < stack->attempt_count; i++) {
        struct attempt *attempt = &stack->attempts[i];
        bool over = attempt->finish_at <= sim->now && !attempt->is_given_back;
        bool news = over && attempt->sent_at < attempt->finish_at;
        if (attempt->is_named)
            continue;
        if (attempt->sent_at != 0 && sim->now - attempt->sent_at < RESEND_AFTER && !news)
            continue;
        if (attempt->is_given_back)
            (void)report(sim, node, attempt, REPORT_RELEASED);
        else if (over)
            (void)report(sim, node, attempt, REPORT_FINISHED);
        else if (!attempt->started_seen)
            (void)report(sim, node, attempt, REPORT_STARTED);
    }
}
