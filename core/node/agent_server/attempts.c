/* Compares the attempts of an agent with the state, and sends assignments and cancels. */
#include <stdlib.h>

#include "exec/attempt/assignment.h"
#include "node/agent_server/server_internal.h"
#include "state/hosts/old_agent.h"
#include "state/trials/trials.h"

enum {
    WALKED_MAX = 4 * PROTOCOL_OPEN_MAX,         /* open host runs of one host, with those that wait */
    LEASE_USEFUL_MS = 1500,                     /* that a new attempt must have besides its grace period */
    LEASE_GRACE_MAX_MS = HOST_LEASE_MAX_MS / 2, /* the lease of a node may be much longer than that of a host */
    SMALL_ASSIGNMENT = 4096, /* bytes; it is sent also while slow readers use up CHANNELS_UNSENT_MAX */
    DEFERRED_AT_ONCE = 512,  /* reports that one step tries in vain; an honest agent has fewer results without an ACK */
};

static bool is_same(const struct protocol_attempt *a, const struct protocol_attempt *b)
{
    return a->number == b->number && id_compare(&a->run, &b->run) == 0;
}

struct assigned *assigned_find(const struct agent *agent, const struct protocol_attempt *id)
{
    for (struct server_place *place = agent->attempts.first; place != NULL; place = place->next)
        if (is_same(&OWNER_OF(place, assigned, of_agent)->id, id))
            return OWNER_OF(place, assigned, of_agent);
    return NULL;
}

struct assigned *assigned_new(struct agent *agent, const struct protocol_attempt *id)
{
    struct assigned *assigned = malloc(sizeof *assigned);
    if (assigned == NULL)
        return NULL;
    *assigned = (struct assigned){.agent = agent, .id = *id, .is_stale = true};
    server_queue_add(&agent->attempts, &assigned->of_agent);
    return assigned;
}

static bool has_room(const struct agent *agent)
{
    return agent->attempts.count - agent->decided < PROTOCOL_OPEN_MAX;
}

struct assigned *assigned_add(struct agent *agent, const struct protocol_attempt *id)
{
    struct assigned *assigned = assigned_find(agent, id);
    return assigned == NULL && has_room(agent) ? assigned_new(agent, id) : assigned;
}

bool attempts_take_list(struct agent_server *server, struct agent *agent, struct bytes open)
{
    for (uint32_t i = 0; i < open.size / PROTOCOL_OPEN_SIZE; i++) {
        struct protocol_attempt id = protocol_open_at(open, i);
        struct assigned *assigned = assigned_add(agent, &id);
        if (assigned == NULL)
            return false;
        server->stats.attempts += !assigned->is_known;
        assigned->is_known = true;
    }
    return true;
}

void assigned_free(struct agent_server *server, struct assigned *assigned)
{
    reports_drop_output(server, assigned);
    server->stats.attempts -= assigned->is_known;
    assigned->agent->decided -= assigned->is_decided;
    server_queue_leave(&assigned->of_agent);
    server_queue_leave(&assigned->place);
    free(assigned->texts);
    free(assigned->stray);
    line_verdict_free(assigned->verdict);
    free(assigned);
}

void attempts_changed(struct agent_server *server, const struct state_change *change)
{
    struct agent *agent = map_get(&server->by_serial, &change->host, sizeof change->host);
    if (agent == NULL || agent->stage != AGENT_SERVED)
        return;
    for (struct server_place *place = agent->attempts.first; place != NULL; place = place->next) {
        struct assigned *assigned = OWNER_OF(place, assigned, of_agent);
        assigned->is_stale |= id_compare(&assigned->id.run, &change->execution) == 0;
    }
    if (change->host_phase != HOST_ENDED &&
        assigned_add(agent, &(struct protocol_attempt){change->execution, (uint32_t)change->count}) == NULL)
        agent->needs_walk = true;
    agent_wake(server, agent);
}

/* --- assignments --- */

void attempts_forget_assignment(struct agent_server *server)
{
    struct buffer *bytes = &server->assignment.bytes;
    if (bytes->size > 0)
        explicit_bzero(bytes->data, bytes->size);
    buffer_deinit(bytes);
    server->assignment = (struct cached_assignment){0};
}

static enum status load_assignment(struct agent_server *server, const struct protocol_attempt *id,
                                   bool is_for_old_agent, struct error *err)
{
    struct cached_assignment *cached = &server->assignment;
    struct rollout_row rollout;
    struct open_run run;
    struct run_assignment assignment;
    struct buffer memory;
    struct id saved_job = {{0}};
    if (cached->bytes.size > 0 && is_same(&cached->id, id) && cached->is_for_old_agent == is_for_old_agent)
        return STATUS_OK;
    attempts_forget_assignment(server);
    enum status status = state_get_rollout(&server->view, &id->run, &rollout, err);
    if (status == STATUS_OK)
        status = or_absent(state_find_saved_job(&server->view, (uint64_t)rollout.serial, &saved_job, err));
    if (status == STATUS_OK)
        status = state_get_open(&server->view, &id->run, &run, err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_STALE : status;
    status = runner_assignment(server->config.runner, &run, id->number, is_for_old_agent, &assignment, &memory, err);
    if (status == STATUS_OK) {
        assignment.saved_job = saved_job;
        assignment.is_on_all = rollout.is_all != 0;
        if (assignment.lease_grace_ms > LEASE_GRACE_MAX_MS)
            assignment.lease_grace_ms = LEASE_GRACE_MAX_MS;
        buffer_init(&cached->bytes, RUN_ASSIGNMENT_MAX);
        run_assignment_encode(&assignment, &cached->bytes);
        cached->lease_grace_ms = assignment.lease_grace_ms;
        cached->is_for_old_agent = is_for_old_agent;
        if (cached->bytes.failed == STATUS_OK)
            cached->id = *id;
        else
            status = error_set(err, cached->bytes.failed, "the job and its variables are too large for an agent");
        runner_assignment_deinit(&memory);
    }
    return status;
}

/* An attempt that was sent to a dead host may have begun, for all that the cluster knows. So attempts are sent only in
 * response to a beat, and the beat after them shows that the agent has taken them. */
static bool take_turn_to_assign(struct agent_server *server, struct agent *agent)
{
    if (agent->assignable > 0) {
        agent->assignable--;
        return true;
    }

    if (!agent->awaits_beat)
        agent_send(server, agent, PROTOCOL_PROBE, &(struct protocol_attempt){.number = 0});
    agent->awaits_beat = true;
    return false;
}

/* False: not now. */
static bool assign(struct agent_server *server, struct assigned *assigned, const struct host_run *run,
                   int64_t start_within_ms)
{
    struct agent *agent = assigned->agent;
    struct error err = {.message = ""};
    int64_t lease_ms = agent_lease_ms(server, agent), age_ms = server->now_ms - agent->heard_ms;
    assigned->is_unsent = true;
    if (lease_ms == 0 || channel_is_congested(agent->channel) || !take_turn_to_assign(server, agent))
        return false;
    enum status status =
        load_assignment(server, &assigned->id, agent_version_is_before_0_10(agent->facts.version), &err);
    if (status == STATUS_BUSY || status == STATUS_NO_MEMORY)
        return false;
    if (status != STATUS_OK) {
        reports_make(server, assigned, RUN_FAILED, status == STATUS_STALE ? NULL : err.message);
        return true;
    }
    struct protocol_assign message = {.attempt = assigned->id,
                                      .latest_start_boot_ms = agent->beat.now_boot_ms + age_ms + start_within_ms,
                                      .lease_boot_ms = run->is_movable ? agent->beat.now_boot_ms + lease_ms : 0,
                                      .assignment = buffer_bytes(&server->assignment.bytes)};
    if ((run->is_movable && lease_ms - age_ms < server->assignment.lease_grace_ms + LEASE_USEFUL_MS) ||
        (server->channels.unsent > CHANNELS_UNSENT_MAX && message.assignment.size > SMALL_ASSIGNMENT))
        return false;
    agent_send(server, agent, PROTOCOL_ASSIGN, &message);
    if (agent->sent_until_ms < assigned->assigned_stamp_ms)
        agent->sent_until_ms = assigned->assigned_stamp_ms;
    assigned->is_known = true;
    server->stats.attempts++;
    server->stats.assignments++;
    return true;
}

/* Whether the host has rebooted, and its journal would have the attempt if that had started. */
static bool journal_survived_boot(const struct agent *agent, const struct host_run *run)
{
    enum { AT = INCARNATION_BOOT_SIZE };
    if (run->is_movable || id_is_zero(&agent->whole_journal))
        return false;

    const bool has_rebooted = memcmp(&run->incarnation, &agent->incarnation, INCARNATION_BOOT_SIZE) != 0;
    return has_rebooted &&
           memcmp(run->incarnation.bytes + AT, agent->whole_journal.bytes + AT, sizeof(struct id) - AT) == 0;
}

/* The state has sent the attempt, and the agent's journal lacks it. False: look again later. */
static bool supply(struct agent_server *server, struct assigned *assigned, const struct host_run *run)
{
    const struct agent *agent = assigned->agent;
    int64_t start_within_ms = run->latest_start_ms - cluster_now_ms(server->config.cluster);
    bool has_started = run->phase == HOST_RUNNING || (run->phase == HOST_UNKNOWN && run->started_ms != 0);
    bool is_same_journal = id_compare(&run->incarnation, &agent->incarnation) == 0;
    if (restore_awaits_report(assigned))
        return false;
    const bool would_know = is_same_journal || journal_survived_boot(agent, run);
    if (has_started || (!would_know && assigned->assigned_stamp_ms <= agent->unsent_after_ms)) {
        if (run->is_movable && server->now_ms < agent->old_leases_ms)
            return false; /* its supervisor, or a clone, may live until the lease ends */
        reports_make(server, assigned, RUN_LOST,
                     "the host has restarted or lost its journal; the command may have run");
    } else if (is_same_journal && run->phase == HOST_ASSIGNED && run->cancel == REASON_NONE && start_within_ms > 0) {
        return assign(server, assigned, run, start_within_ms);
    } else {
        reports_make(server, assigned, RUN_PENDING, NULL);
    }
    return true;
}

static bool is_run_open(const struct assigned *assigned)
{
    return assigned->stage == ASSIGNED_OPEN || (assigned->is_decided && assigned->due.retry_at_ms != 0);
}

static void cancel(struct agent_server *server, struct assigned *assigned, enum reason reason)
{
    if (assigned->is_known && !assigned->is_cancelled && is_run_open(assigned))
        agent_send(server, assigned->agent, PROTOCOL_CANCEL, &(struct protocol_cancel){assigned->id, reason});
    assigned->is_cancelled = true;
}

static bool is_cancelled_on_agent(const struct host_run *run)
{
    return run->is_autonomous && run->phase == HOST_RUNNING && run->cancel != REASON_NONE;
}

/* False: the state does not want the attempt from this host. */
static bool compare(struct agent_server *server, struct assigned *assigned)
{
    struct host_run run;
    struct error ignored; /* it stays stale */
    enum status status = state_get_host_run(&server->view, &assigned->id.run, assigned->agent->serial, &run, &ignored);
    if (status != STATUS_OK)
        return status != STATUS_NOT_FOUND;
    if (is_cancelled_on_agent(&run)) /* no attempt of it is open here: it waits for a retry */
        agent_send(server, assigned->agent, PROTOCOL_CANCEL, &(struct protocol_cancel){assigned->id, run.cancel});
    bool is_sent = host_run_is_sent(&run);
    if (run.is_autonomous || run.attempt != assigned->id.number ||
        !(is_sent || (run.is_unanswered && assigned->is_known)))
        return false;
    assigned->is_granted = true;
    if (is_sent && !assigned->is_stray)
        assigned->assigned_stamp_ms = run.latest_start_ms - HOST_START_WITHIN_MS;
    assigned->is_stale = assigned->stage == ASSIGNED_OPEN && !assigned->is_known && !supply(server, assigned, &run);
    if (assigned->is_known && run.cancel != REASON_NONE)
        cancel(server, assigned, run.cancel);
    else if (!is_sent && run.is_movable && run.reason != REASON_RESTORED)
        cancel(server, assigned, REASON_NODE_LOSS);
    return true;
}

/* The state may know nothing of it; only a cancel counts. */
static void compare_decided(struct agent_server *server, struct assigned *assigned)
{
    struct host_run run;
    struct error ignored; /* it stays stale */
    enum status status = is_run_open(assigned) ? state_get_host_run(&server->view, &assigned->id.run,
                                                                    assigned->agent->serial, &run, &ignored)
                                               : STATUS_NOT_FOUND;
    assigned->is_stale = status != STATUS_OK && status != STATUS_NOT_FOUND;
    if (status == STATUS_OK && run.is_autonomous && run.cancel != REASON_NONE)
        cancel(server, assigned, run.cancel);
}

void attempts_probe(struct agent_server *server, struct agent *agent)
{
    if (agent->attempts.count == 0 ||
        (agent->compared_ms != 0 && server->now_ms - agent->compared_ms < SERVER_COMPARE_MS))
        return;
    for (struct server_place *place = agent->attempts.first; place != NULL; place = place->next) {
        const struct assigned *assigned = OWNER_OF(place, assigned, of_agent);
        if (!assigned->is_known || assigned->is_decided || assigned->stage != ASSIGNED_OPEN)
            continue;

        agent_send(server, agent, PROTOCOL_PROBE, &assigned->id);
        agent->compared_ms = server->now_ms; /* not for the beat that precedes the first assignment */
    }
}

static void walk(struct agent_server *server, struct agent *agent)
{
    struct open_host_cursor cursor = {0};
    struct host_run run;
    struct error ignored; /* it walks again within a second */
    enum status status = STATUS_OK;
    for (int i = 0; i < WALKED_MAX && status == STATUS_OK; i++) {
        status = state_next_open_host_run(&server->view, agent->serial, &cursor, &run, &ignored);
        if (status == STATUS_OK && (host_run_is_sent(&run) || is_cancelled_on_agent(&run)) &&
            assigned_add(agent, &(struct protocol_attempt){run.execution, run.attempt}) == NULL)
            return;
    }
    agent->needs_walk = status != STATUS_NOT_FOUND && status != STATUS_OK;
}

void attempts_work(struct agent_server *server, struct agent *agent)
{
    uint32_t deferred = 0;
    if (agent->needs_walk && has_room(agent))
        walk(server, agent);
    agent->has_waiting = false;
    for (struct server_place *place = agent->attempts.first, *next; place != NULL; place = next) {
        struct assigned *assigned = OWNER_OF(place, assigned, of_agent);
        next = place->next;
        if (decided_give_back(server, assigned))
            continue;
        if (assigned->is_deferred && deferred < DEFERRED_AT_ONCE) {
            decided_propose(server, assigned);
            deferred += assigned->is_deferred;
        }
        if (assigned->is_stale && assigned->is_decided) {
            compare_decided(server, assigned);
        } else if (assigned->is_stale && !compare(server, assigned)) {
            assigned->is_stale = false;
            assigned->is_granted = assigned->is_stray = assigned->is_stray || restore_spares(server, assigned);
            if (assigned->is_stray && assigned->stage != ASSIGNED_DONE)
                continue;
            cancel(server, assigned, REASON_NODE_LOSS);
            if (assigned->stage == ASSIGNED_OPEN ||
                assigned->stage == ASSIGNED_DONE) { /* the others get their ACK first */
                assigned_free(server, assigned);
                continue;
            }
        }
        if (assigned->stage == ASSIGNED_FETCHING)
            reports_store(server, assigned);
        if (assigned->stage == ASSIGNED_UPLOADING)
            reports_upload(server);
        agent->has_waiting |=
            assigned->is_stale || assigned->stage == ASSIGNED_FETCHING || assigned->stage == ASSIGNED_UPLOADING;
    }
    agent->assignable = 0;
}
