/* The life of a link: its messages, beats and leases, and the loss of its host. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/logging.h"
#include "node/agent_server/checks.h"
#include "node/agent_server/server_internal.h"
#include "state/runs/claims.h"
#include "state/tables.h"

enum {
    RETRY_AFTER_MS = 2000,
    BEAT_GRID_MS = 100, /* beats come in groups, so that the loop wakes ten times a second for any number of them */
};
static_assert((int)PROTOCOL_SILENCE_MS >= HOST_LEASE_MAX_MS + HOST_LEASE_MAX_MS / 10, "a lost host has no lease");

#define BIT(stage) (1u << AGENT_##stage)
static const uint8_t next_stages[] = {
    [AGENT_NEW] = BIT(CONFIRMING) | BIT(JOINING) | BIT(JOINED) | BIT(ANNOUNCING) | BIT(GONE),
    [AGENT_CONFIRMING] = BIT(NEW) | BIT(GONE),
    [AGENT_JOINING] = BIT(NEW) | BIT(GONE),
    [AGENT_JOINED] = BIT(NEW) | BIT(GONE),
    [AGENT_ANNOUNCING] = BIT(SERVED) | BIT(GONE),
    [AGENT_SERVED] = BIT(GONE),
    [AGENT_GONE] = 0,
};

static bool is_stranger(enum agent_stage stage)
{
    return stage == AGENT_CONFIRMING || stage == AGENT_JOINED;
}

static bool is_link(enum agent_stage stage)
{
    return stage == AGENT_ANNOUNCING || stage == AGENT_SERVED;
}

void agent_set_stage(struct agent_server *server, struct agent *agent, enum agent_stage stage)
{
    assert((next_stages[agent->stage] & 1u << stage) != 0);
    server->stats.hosts += (uint32_t)((stage == AGENT_SERVED) - (agent->stage == AGENT_SERVED));
    server->links += (uint32_t)(is_link(stage) - is_link(agent->stage));
    server->strangers += (uint32_t)(is_stranger(stage) - is_stranger(agent->stage));
    agent->stage = stage;
}

static struct agent *agent_new(struct agent_server *server, int64_t number)
{
    struct agent *agent = calloc(1, sizeof *agent);
    if (agent == NULL)
        return NULL;
    agent->number = number;
    while (agent->number == 0)
        random_bytes_secure(&agent->number, sizeof agent->number);
    agent->heard_ms = server->now_ms;
    map_init(&agent->copies.by_job);
    map_init(&agent->lines.by_job);
    if (map_put(&server->by_number, &agent->number, sizeof agent->number, agent, NULL) != STATUS_OK) {
        free(agent);
        return NULL;
    }
    server_queue_add(&server->agents, &agent->all);
    return agent;
}

void agent_free(struct agent_server *server, struct agent *agent)
{
    assert(agent->stage == AGENT_GONE);
    if (map_get(&server->by_serial, &agent->serial, sizeof agent->serial) == agent)
        (void)map_remove(&server->by_serial, &agent->serial, sizeof agent->serial);
    (void)map_remove(&server->by_number, &agent->number, sizeof agent->number);
    server_queue_leave(&agent->all);
    server_queue_leave(&agent->place);
    server_queue_leave(&agent->due);
    buffer_deinit(&agent->unsent);
    free(agent);
}

/* Lists the attempts that waited to be sent. Without memory, they count as sent. */
static void note_unsent(const struct agent_server *server, struct agent *agent)
{
    if (cluster_feature_level(server->config.cluster) < LEVEL_CLAIMS)
        return;

    buffer_init(&agent->unsent, (size_t)PROTOCOL_OPEN_MAX * HOST_UNSENT_SIZE);
    for (struct server_place *place = agent->attempts.first; place != NULL; place = place->next) {
        const struct assigned *assigned = OWNER_OF(place, assigned, of_agent);
        if (!assigned->is_unsent || assigned->is_known)
            continue;
        buffer_append(&agent->unsent, assigned->id.run.bytes, sizeof assigned->id.run.bytes);
        put_u32(&agent->unsent, assigned->id.number);
    }
}

/* The agent still has each result and its output, and sends them again on its next link. */
static void detach(struct agent_server *server, struct agent *agent)
{
    agent->channel->owner = NULL;
    agent->channel = NULL;
    agent->closed_ms = server->now_ms;
    agent_set_stage(server, agent, AGENT_GONE);
    server_queue_leave(&agent->place);
    server_queue_leave(&agent->due);
    buffer_deinit(&agent->open);
    note_unsent(server, agent);
    while (agent->attempts.first != NULL)
        assigned_free(server, OWNER_OF(agent->attempts.first, assigned, of_agent));
    copies_forget(server, agent);
    lines_forget(agent);
    transfers_forget(server, agent);
    clocks_forget(server, agent);
    server_queue_leave(&agent->differences.place);
    differences_deinit(&agent->differences.set);
    if (agent->serial == 0)
        agent->heard_ms = INT32_MIN; /* the next tick frees it */
}

void agent_closed(void *server, struct channel *channel)
{
    detach(server, channel->owner);
}

void agent_drained(void *server, struct channel *channel)
{
    agent_wake(server, channel->owner);
}

void agent_wake(struct agent_server *server, struct agent *agent)
{
    server_queue_add(&server->due, &agent->due);
    agent_server_wake(server);
}

void agent_send(struct agent_server *server, struct agent *agent, enum protocol_type type, const void *body)
{
    channel_send(&server->channels, agent->channel, type, body);
}

void agent_refuse(struct agent_server *server, struct agent *agent, enum protocol_refusal_code code, const char *text)
{
    struct protocol_refusal refusal = {.code = code,
                                       .retry_after_ms = code == PROTOCOL_REFUSED_ELSEWHERE ? 0 : RETRY_AFTER_MS};
    bool is_routine = code == PROTOCOL_REFUSED_ELSEWHERE || code == PROTOCOL_REFUSED_SUPERSEDED;
    if (agent->stage == AGENT_GONE)
        return;
    if (!is_routine && agent_server_may_log(server, &server->refusal_logged_ms))
        LOG_WARN("agent refused; for 10s, further ones are only counted", LOG_STRING("name", agent->identity.name),
                 LOG_STRING("from", agent->channel->arrival.peer), LOG_STRING("reason", text));
    server->stats.refusals[code]++;
    refusal.may_return = agent->is_being_replaced;
    (void)snprintf(refusal.text, sizeof refusal.text, "%s", text);
    agent_send(server, agent, PROTOCOL_REFUSAL, &refusal);
    channel_close(&server->channels, agent->channel);
    detach(server, agent);
    agent_server_wake(server);
}

void agents_refuse_all(struct agent_server *server, enum protocol_refusal_code code, const char *text)
{
    for (struct server_place *place = server->channels.all.first; place != NULL; place = place->next) {
        struct agent *agent = OWNER_OF(place, channel, all)->owner;
        if (agent != NULL)
            agent_refuse(server, agent, code, text);
    }
}

bool agent_may_change(const struct agent_server *server, struct agent *agent)
{
    return agent_server_may_spend(server, &agent->spent.changes_ms, SERVER_CHANGES_BURST, SERVER_CHANGE_EVERY_MS);
}

/* --- beats --- */

int64_t agent_lease_ms(const struct agent_server *server, const struct agent *agent)
{
    if (server->lease_until_ms <= server->now_ms)
        return 0;
    int64_t rest_ms = server->lease_until_ms - agent->heard_ms;
    return rest_ms < HOST_LEASE_MAX_MS ? rest_ms : HOST_LEASE_MAX_MS;
}

static void send_lease(struct agent_server *server, struct agent *agent)
{
    int64_t lease_ms = agent_lease_ms(server, agent);
    struct protocol_lease lease = {.beat_boot_ms = agent->beat.now_boot_ms,
                                   .until_boot_ms = lease_ms > 0 ? agent->beat.now_boot_ms + lease_ms : 0,
                                   .next_ms = (uint32_t)(PROTOCOL_BEAT_MS - server->now_ms % BEAT_GRID_MS)};
    agent_send(server, agent, PROTOCOL_LEASE, &lease);
}

void agent_send_welcome(struct agent_server *server, struct agent *agent, enum protocol_type type)
{
    memcpy(server->welcome.host, agent->identity.name, sizeof server->welcome.host);
    server->welcome.wall_ms = cluster_wall_ms(server->config.cluster);
    server->welcome.recall_acked_after_ms = agent->restore.recall_acked_after_ms;
    server->welcome.recall_runs_until_ms = agent->restore.recall_runs_until_ms;
    agent->welcome_version = server->welcome_version;
    if (type == PROTOCOL_WELCOME)
        channel_take_long_reports(agent->channel);
    agent_send(server, agent, type, &server->welcome);
}

static void propose_facts(struct agent_server *server, struct agent *agent)
{
    if (agent->is_new_facts && agent->place.queue == NULL && agent_may_change(server, agent))
        outbox_add(server, OUTBOX_PRESENCE, &agent->place);
}

static void serve(struct agent_server *server, struct agent *agent, const struct protocol_message *message)
{
    if (message->type == PROTOCOL_BEAT) {
        agent->beat = message->beat;
        agent->heard_ms = server->now_ms;
        agent->probed_ms = 0;
        if (agent->awaits_beat) {
            agent->awaits_beat = false;
            agent->assignable = SERVER_ASSIGNS_MAX;
            agent_wake(server, agent);
        }
        clocks_take_beat(server, agent);
        send_lease(server, agent);
        attempts_probe(server, agent);
    } else if (message->type == PROTOCOL_REPORT) {
        (id_is_zero(&message->report.job) ? reports_take : decided_take_report)(server, agent, &message->report);
    } else if (message->type == PROTOCOL_RANGE) {
        decided_take_range(server, agent, &message->range);
    } else if (message->type == PROTOCOL_COPY) {
        (message->copy.entry.size > 0 ? lines_take : copies_take)(server, agent, &message->copy);
    } else if (message->type == PROTOCOL_RECALLED && !agent->copies.is_listed) {
        (void)attempts_take_list(server, agent, message->recalled.open); /* the others get only an ACK */
    } else if (message->type == PROTOCOL_LISTED && !agent->copies.is_listed) {
        agent->copies.is_listed = agent->copies.needs_walk = true;
        agent_wake(server, agent);
    } else if (message->type == PROTOCOL_INVENTORY) {
        transfers_take_inventory(server, agent, &message->piece);
    } else if (message->type == PROTOCOL_PIECE) {
        transfers_take_piece(server, agent, &message->piece);
    } else if (message->type == PROTOCOL_OUTPUT) {
        reports_take_output(server, agent, &message->output);
    } else if (message->type == PROTOCOL_RECENT) {
        reports_take_recent(server, agent, &message->output);
    } else if (message->type == PROTOCOL_DIFFERENCES) {
        differences_take(server, agent, &message->differences);
    } else if (message->type == PROTOCOL_CHECKED) {
        agent_checks_take(server, agent->serial, &message->checked);
    } else if (message->type == PROTOCOL_FACTS) {
        agent->is_new_facts |= memcmp(&agent->facts, &message->facts, sizeof agent->facts) != 0;
        agent->facts = message->facts;
        propose_facts(server, agent);
    } else if (message->type != PROTOCOL_UNKNOWN) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_PROTOCOL, "the agent sent a message out of order");
    }
}

void agent_received(void *arg, struct channel *channel, const struct protocol_message *message)
{
    struct agent_server *server = arg;
    struct agent *agent = channel->owner;
    bool is_first = agent == NULL;
    if (is_first && (agent = channel->owner = agent_new(server, 0)) == NULL) {
        channel_close(&server->channels, channel);
        return;
    }
    agent->channel = channel;
    if (message != NULL && agent->stage == AGENT_SERVED)
        serve(server, agent, message);
    else if (message != NULL && ((message->type == PROTOCOL_JOIN && is_first) ||
                                 (message->type == PROTOCOL_HELLO && (is_first || agent->stage == AGENT_JOINED))))
        admission_begin(server, agent, message);
    else
        agent_refuse(server, agent, PROTOCOL_REFUSED_PROTOCOL,
                     "the agent sent a message that is not valid, or out of order");
}

/* --- the state --- */

void agent_follow_row(struct agent_server *server, struct agent *agent, const struct host_row *row)
{
    if (row != NULL && !agent->is_up && row->link != agent->previous) { /* admission saw an outdated row */
        agent->unsent_after_ms = INT64_MAX;
        agent->old_leases_ms = server->now_ms + PROTOCOL_SILENCE_MS;
    }
    if (row != NULL && agent->stage != AGENT_GONE && agent->copies.is_drained != (row->is_draining != 0)) {
        agent->copies.is_drained = row->is_draining != 0;
        copies_mark_all(server, agent);
    }
    agent->is_being_replaced = row != NULL && row->awaits_replacement;
    if (row == NULL)
        agent_refuse(server, agent, PROTOCOL_REFUSED_REMOVED, "an administrator has removed this host");
    else if (row->awaits_replacement || memcmp(row->public_key, agent->identity.public_key, HOST_KEY_SIZE) != 0)
        agent_refuse(server, agent, PROTOCOL_REFUSED_REMOVED, "an administrator has replaced this host");
    else if (agent->is_up && row->link != agent->number)
        agent_refuse(server, agent, PROTOCOL_REFUSED_SUPERSEDED, "the host has a newer link");
    else if (agent->is_up && !row->is_up)
        agent_refuse(server, agent, PROTOCOL_REFUSED_ELSEWHERE, "the cluster has given this link up");
}

/* An `up` may be applied long after its link was closed. Some node must still report the loss. */
static void note_up(struct agent_server *server, const struct host_row *row)
{
    struct agent *agent = map_get(&server->by_number, &row->link, sizeof row->link);
    if (agent == NULL && (uint64_t)row->session == agent_server_session(server) &&
        (agent = agent_new(server, row->link)) != NULL) {
        agent->serial = row->serial;
        agent_set_stage(server, agent, AGENT_GONE);
        agent_server_wake(server);
    }
    if (agent != NULL)
        agent->is_away = row->is_away != 0;
    if (agent == NULL || agent->is_up)
        return;
    agent->is_up = true;
    if (agent->stage == AGENT_GONE)
        agent->heard_ms = server->now_ms;
    else
        agent_wake(server, agent);
}

void agents_host_changed(struct agent_server *server, uint32_t serial, struct bytes bytes)
{
    struct host_row row;
    struct error ignored; /* apply has just written it */
    struct agent *agent = map_get(&server->by_serial, &serial, sizeof serial);
    if (bytes.size > 0 && row_decode_at(KEY(&hosts_table, serial), bytes, &row, &ignored) != STATUS_OK)
        return;
    if (bytes.size > 0 && row.is_up && strcmp(row.node, cluster_node_id(server->config.cluster)) == 0)
        note_up(server, &row);
    if (agent != NULL)
        agent_follow_row(server, agent, bytes.size > 0 ? &row : NULL);
}

static bool is_newly_away(const struct agent_server *server, const struct agent *agent)
{
    return agent->stage == AGENT_GONE && agent->is_up && !agent->is_away &&
           server->now_ms - agent->closed_ms >= SERVER_AWAY_MS;
}

/* Proposes `away` or `lost`. */
static void give_up(struct agent_server *server, struct agent *agent)
{
    struct host_row row;
    struct error ignored; /* the next tick tries again */
    bool is_lost = server->now_ms - agent->heard_ms >= PROTOCOL_SILENCE_MS;
    if (!is_lost && !is_newly_away(server, agent))
        return;
    enum status status = state_get_host(&server->view, agent->serial, &row, &ignored);
    if (status == STATUS_OK && row.is_up && row.link == agent->number)
        outbox_add(server, OUTBOX_PRESENCE, &agent->place);
    else if ((status == STATUS_OK || status == STATUS_NOT_FOUND) && is_lost)
        agent_free(server, agent);
    else if (status == STATUS_OK || status == STATUS_NOT_FOUND)
        agent->is_away = true; /* it stays, for the limit of hellos */
}

void agent_work(struct agent_server *server, struct agent *agent)
{
    if (agent->stage == AGENT_NEW) {
        admission_judge(server, agent);
    } else if (agent->stage == AGENT_ANNOUNCING && agent->is_up) {
        agent_set_stage(server, agent, AGENT_SERVED);
        agent->differences.served_ms = server->now_ms;
        agent_send_welcome(server, agent, PROTOCOL_WELCOME);
        agent->needs_walk = true;
        agent->assignable = SERVER_ASSIGNS_MAX;
        attempts_work(server, agent); /* its cancels come before the first lease */
        send_lease(server, agent);
    } else if (agent->stage == AGENT_SERVED) {
        attempts_work(server, agent);
        copies_work(server, agent);
        lines_work(server, agent);
        transfers_look(server, agent);
        restore_work(agent);
        propose_facts(server, agent);
    } else if (agent->stage == AGENT_GONE) {
        give_up(server, agent);
    }
}

static void tick(struct agent_server *server, struct agent *agent)
{
    int64_t patience_ms = agent->stage >= AGENT_SERVED ? PROTOCOL_SILENCE_MS : PROTOCOL_WELCOME_MS;
    if (server->now_ms - agent->heard_ms >= patience_ms && server->now_ms >= server->judges_from_ms) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_ELSEWHERE, "the link was silent for too long");
        if (agent->serial == 0)
            agent_free(server, agent);
        else if (agent->place.queue == NULL)
            agent_wake(server, agent);
    } else if (is_newly_away(server, agent) && agent->place.queue == NULL) {
        agent_wake(server, agent);
    } else if (agent->stage == AGENT_SERVED && agent->probed_ms != 0 &&
               server->now_ms - agent->probed_ms >= SERVER_PROBE_MS && server->now_ms >= server->judges_from_ms) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_ELSEWHERE, "the link did not answer a probe");
    } else if (agent->stage == AGENT_SERVED && agent->leaves_ms != 0 && server->now_ms >= agent->leaves_ms) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_ELSEWHERE, "this node cannot store output; its disk may be full");
    } else if (is_link(agent->stage) && evacuation_refuses(server, agent, agent->serial, true)) {
        return;
    } else if (agent->stage == AGENT_SERVED) {
        if (agent->welcome_version != server->welcome_version)
            agent_send_welcome(server, agent, PROTOCOL_UPDATE);
        if (agent->copies.recheck_ms != 0 && server->now_ms >= agent->copies.recheck_ms) {
            agent->copies.recheck_ms = 0;
            agent->has_waiting = true;
            copies_mark_all(server, agent);
        }
        if (agent->has_waiting || agent->needs_walk)
            agent_wake(server, agent);
        propose_facts(server, agent);
        clones_tick(server, agent);
        differences_tick(server, agent);
    }
}

/* Looks at each agent once a second. */
void agents_tick(struct agent_server *server)
{
    agent_checks_expire(server, server->now_ms);
    for (uint32_t left = server->agents.count * SERVER_TICK_MS / 1000 + 1; left > 0 && server->agents.count > 0;
         left--) {
        struct agent *agent = OWNER_OF(server->agents.first, agent, all);
        server_queue_leave(&agent->all);
        server_queue_add(&server->agents, &agent->all);
        tick(server, agent);
    }
}
