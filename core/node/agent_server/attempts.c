/* Compares the attempts of an agent with the state, and sends assignments and cancels. */
#include <stdlib.h>

#include "exec/attempt/assignment.h"
#include "node/agent_server/server_internal.h"

enum {
    WALKED_MAX = 4 * LINK_OPEN_MAX,             /* open host runs of one host, with those that wait */
    LEASE_USEFUL_MS = 1500,                     /* that a new attempt must have besides its grace period */
    LEASE_GRACE_MAX_MS = HOST_LEASE_MAX_MS / 2, /* the lease of a node may be much longer than that of a host */
    SMALL_ASSIGNMENT = 4096, /* bytes; it is sent also while slow readers use up CHANNELS_UNSENT_MAX */
    DEFERRED_AT_ONCE = 512,  /* reports that one step tries in vain; an honest agent has fewer results without an ACK */
};

static bool is_same(const struct link_attempt *a, const struct link_attempt *b)
{
    return a->number == b->number && id_compare(&a->run, &b->run) == 0;
}

struct held *held_find(const struct agent *agent, const struct link_attempt *id)
{
    for (struct hub_place *place = agent->attempts.first; place != NULL; place = place->next)
        if (is_same(&OWNER_OF(place, held, of_agent)->id, id))
            return OWNER_OF(place, held, of_agent);
    return NULL;
}

struct held *held_new(struct agent *agent, const struct link_attempt *id)
{
    struct held *held = malloc(sizeof *held);
    if (held == NULL)
        return NULL;
    *held = (struct held){.agent = agent, .id = *id, .is_stale = true};
    hub_queue_add(&agent->attempts, &held->of_agent);
    return held;
}

static bool has_room(const struct agent *agent)
{
    return agent->attempts.count - agent->decided < LINK_OPEN_MAX;
}

struct held *held_add(struct agent *agent, const struct link_attempt *id)
{
    struct held *held = held_find(agent, id);
    return held == NULL && has_room(agent) ? held_new(agent, id) : held;
}

void held_free(struct hub *hub, struct held *held)
{
    reports_drop_output(hub, held);
    hub->stats.attempts -= held->is_known;
    held->agent->decided -= held->is_decided;
    hub_queue_leave(&held->of_agent);
    hub_queue_leave(&held->place);
    free(held->texts);
    free(held);
}

void attempts_changed(struct hub *hub, const struct state_change *change)
{
    struct agent *agent = map_get(&hub->by_serial, &change->host, sizeof change->host);
    if (agent == NULL || agent->stage != AGENT_SERVED)
        return;
    for (struct hub_place *place = agent->attempts.first; place != NULL; place = place->next) {
        struct held *held = OWNER_OF(place, held, of_agent);
        held->is_stale |= id_compare(&held->id.run, &change->execution) == 0;
    }
    if (change->host_phase != HOST_ENDED &&
        held_add(agent, &(struct link_attempt){change->execution, (uint32_t)change->count}) == NULL)
        agent->needs_walk = true;
    agent_wake(hub, agent);
}

/* --- assignments --- */

void attempts_forget_assignment(struct hub *hub)
{
    struct buffer *bytes = &hub->assignment.bytes;
    if (bytes->size > 0)
        explicit_bzero(bytes->data, bytes->size);
    buffer_deinit(bytes);
    hub->assignment = (struct cached_assignment){0};
}

static enum status load_assignment(struct hub *hub, const struct link_attempt *id, struct error *err)
{
    struct cached_assignment *cached = &hub->assignment;
    struct rollout_row rollout;
    struct open_run run;
    struct run_assignment assignment;
    struct buffer memory;
    if (cached->bytes.size > 0 && is_same(&cached->id, id))
        return STATUS_OK;
    attempts_forget_assignment(hub);
    enum status status = state_get_rollout(&hub->view, &id->run, &rollout, err);
    if (status == STATUS_OK)
        status = state_get_open(&hub->view, &id->run, &run, err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_STALE : status;
    status = runner_assignment(hub->config.runner, &run, id->number, &assignment, &memory, err);
    if (status == STATUS_OK) {
        assignment.is_on_all = rollout.is_all != 0;
        if (assignment.lease_grace_ms > LEASE_GRACE_MAX_MS)
            assignment.lease_grace_ms = LEASE_GRACE_MAX_MS;
        buffer_init(&cached->bytes, RUN_ASSIGNMENT_MAX);
        run_assignment_encode(&assignment, &cached->bytes);
        cached->lease_grace_ms = assignment.lease_grace_ms;
        if (cached->bytes.failed == STATUS_OK)
            cached->id = *id;
        else
            status = error_set(err, cached->bytes.failed, "the job and its variables are too large for an agent");
        runner_assignment_release(&memory);
    }
    return status;
}

/* False: not now. */
static bool assign(struct hub *hub, struct held *held, const struct host_run *run, int64_t start_within_ms)
{
    struct agent *agent = held->agent;
    struct error err = {.message = ""};
    int64_t lease_ms = agent_lease_ms(hub, agent), age_ms = hub->now_ms - agent->heard_ms;
    if (lease_ms == 0 || channel_is_congested(agent->channel))
        return false;
    enum status status = load_assignment(hub, &held->id, &err);
    if (status == STATUS_BUSY || status == STATUS_NO_MEMORY)
        return false;
    if (status != STATUS_OK) {
        reports_make(hub, held, RUN_FAILED, status == STATUS_STALE ? NULL : err.message);
        return true;
    }
    struct link_assign message = {.attempt = held->id,
                                  .latest_start_boot_ms = agent->beat.now_boot_ms + age_ms + start_within_ms,
                                  .lease_boot_ms = run->is_movable ? agent->beat.now_boot_ms + lease_ms : 0,
                                  .assignment = buffer_bytes(&hub->assignment.bytes)};
    if ((run->is_movable && lease_ms - age_ms < hub->assignment.lease_grace_ms + LEASE_USEFUL_MS) ||
        (hub->channels.unsent > CHANNELS_UNSENT_MAX && message.assignment.size > SMALL_ASSIGNMENT))
        return false;
    agent_send(hub, agent, LINK_ASSIGN, &message);
    if (agent->sent_until_ms < held->assigned_stamp_ms)
        agent->sent_until_ms = held->assigned_stamp_ms;
    held->is_known = true;
    hub->stats.attempts++;
    hub->stats.assignments++;
    return true;
}

/* The state has sent the attempt, and the agent's journal lacks it. False: look again later. */
static bool supply(struct hub *hub, struct held *held, const struct host_run *run)
{
    const struct agent *agent = held->agent;
    int64_t start_within_ms = run->latest_start_ms - cluster_now_ms(hub->config.cluster);
    bool has_started = run->phase == HOST_RUNNING || (run->phase == HOST_UNKNOWN && run->started_ms != 0);
    bool is_same_journal = id_compare(&run->incarnation, &agent->incarnation) == 0;
    if (has_started || (!is_same_journal && held->assigned_stamp_ms <= agent->unsent_after_ms)) {
        if (run->is_movable && hub->now_ms < agent->old_leases_ms)
            return false; /* its supervisor, or a clone, may live until the lease ends */
        reports_make(hub, held, RUN_LOST, "the host has restarted or lost its journal; the command may have run");
    } else if (is_same_journal && run->phase == HOST_ASSIGNED && run->cancel == REASON_NONE && start_within_ms > 0) {
        return assign(hub, held, run, start_within_ms);
    } else {
        reports_make(hub, held, RUN_PENDING, NULL);
    }
    return true;
}

static bool is_run_open(const struct held *held)
{
    return held->stage == HELD_OPEN || (held->is_decided && held->due.retry_at_ms != 0);
}

static void cancel(struct hub *hub, struct held *held, enum reason reason)
{
    if (held->is_known && !held->is_cancelled && is_run_open(held))
        agent_send(hub, held->agent, LINK_CANCEL, &(struct link_cancel){held->id, reason});
    held->is_cancelled = true;
}

static bool is_cancelled_on_agent(const struct host_run *run)
{
    return run->is_autonomous && run->phase == HOST_RUNNING && run->cancel != REASON_NONE;
}

/* False: the state does not want the attempt from this host. */
static bool compare(struct hub *hub, struct held *held)
{
    struct host_run run;
    struct error ignored; /* it stays stale */
    enum status status = state_get_host_run(&hub->view, &held->id.run, held->agent->serial, &run, &ignored);
    if (status != STATUS_OK)
        return status != STATUS_NOT_FOUND;
    if (is_cancelled_on_agent(&run)) /* no attempt of it is open here: it waits for a retry */
        agent_send(hub, held->agent, LINK_CANCEL, &(struct link_cancel){held->id, run.cancel});
    bool is_sent = host_run_is_sent(&run);
    if (run.is_autonomous || run.attempt != held->id.number || !(is_sent || (run.is_unanswered && held->is_known)))
        return false;
    held->is_granted = true;
    if (is_sent)
        held->assigned_stamp_ms = run.latest_start_ms - HOST_START_WITHIN_MS;
    held->is_stale = held->stage == HELD_OPEN && !held->is_known && !supply(hub, held, &run);
    if (held->is_known && run.cancel != REASON_NONE)
        cancel(hub, held, run.cancel);
    else if (!is_sent && run.is_movable)
        cancel(hub, held, REASON_NODE_LOSS);
    return true;
}

/* The state may know nothing of it; only a cancel counts. */
static void compare_decided(struct hub *hub, struct held *held)
{
    struct host_run run;
    struct error ignored; /* it stays stale */
    enum status status = is_run_open(held)
                             ? state_get_host_run(&hub->view, &held->id.run, held->agent->serial, &run, &ignored)
                             : STATUS_NOT_FOUND;
    held->is_stale = status != STATUS_OK && status != STATUS_NOT_FOUND;
    if (status == STATUS_OK && run.is_autonomous && run.cancel != REASON_NONE)
        cancel(hub, held, run.cancel);
}

void attempts_probe(struct hub *hub, struct agent *agent)
{
    if (agent->attempts.count == 0 || (agent->compared_ms != 0 && hub->now_ms - agent->compared_ms < HUB_COMPARE_MS))
        return;
    agent->compared_ms = hub->now_ms;
    for (struct hub_place *place = agent->attempts.first; place != NULL; place = place->next) {
        const struct held *held = OWNER_OF(place, held, of_agent);
        if (held->is_known && !held->is_decided && held->stage == HELD_OPEN)
            agent_send(hub, agent, LINK_PROBE, &held->id);
    }
}

static void walk(struct hub *hub, struct agent *agent)
{
    struct open_host_cursor cursor = {0};
    struct host_run run;
    struct error ignored; /* it walks again within a second */
    enum status status = STATUS_OK;
    for (int i = 0; i < WALKED_MAX && status == STATUS_OK; i++) {
        status = state_next_open_host_run(&hub->view, agent->serial, &cursor, &run, &ignored);
        if (status == STATUS_OK && (host_run_is_sent(&run) || is_cancelled_on_agent(&run)) &&
            held_add(agent, &(struct link_attempt){run.execution, run.attempt}) == NULL)
            return;
    }
    agent->needs_walk = status != STATUS_NOT_FOUND && status != STATUS_OK;
}

void attempts_work(struct hub *hub, struct agent *agent)
{
    uint32_t deferred = 0;
    if (agent->needs_walk && has_room(agent))
        walk(hub, agent);
    agent->has_waiting = false;
    for (struct hub_place *place = agent->attempts.first, *next; place != NULL; place = next) {
        struct held *held = OWNER_OF(place, held, of_agent);
        next = place->next;
        if (decided_give_back(hub, held))
            continue;
        if (held->is_deferred && deferred < DEFERRED_AT_ONCE) {
            decided_propose(hub, held);
            deferred += held->is_deferred;
        }
        if (held->is_stale && held->is_decided) {
            compare_decided(hub, held);
        } else if (held->is_stale && !compare(hub, held)) {
            held->is_stale = held->is_granted = false;
            cancel(hub, held, REASON_NODE_LOSS);
            if (held->stage == HELD_OPEN || held->stage == HELD_DONE) { /* the others get their ACK first */
                held_free(hub, held);
                continue;
            }
        }
        if (held->stage == HELD_FETCHING)
            reports_store(hub, held);
        agent->has_waiting |= held->is_stale || held->stage == HELD_FETCHING;
    }
}
