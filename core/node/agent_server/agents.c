/* The life of a link: its messages, beats and leases, and the loss of its host. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/logging.h"
#include "node/agent_server/server_internal.h"

enum {
    RETRY_AFTER_MS = 2000,
    BEAT_GRID_MS = 100, /* beats come in groups, so that the loop wakes ten times a second for any number of them */
};
static_assert((int)LINK_SILENCE_MS >= HOST_LEASE_MAX_MS + HOST_LEASE_MAX_MS / 10, "a lost host has no lease");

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

void agent_set_stage(struct hub *hub, struct agent *agent, enum agent_stage stage)
{
    assert((next_stages[agent->stage] & 1u << stage) != 0);
    hub->stats.hosts += (uint32_t)((stage == AGENT_SERVED) - (agent->stage == AGENT_SERVED));
    hub->links += (uint32_t)(is_link(stage) - is_link(agent->stage));
    hub->strangers += (uint32_t)(is_stranger(stage) - is_stranger(agent->stage));
    agent->stage = stage;
}

static struct agent *agent_new(struct hub *hub, int64_t number)
{
    struct agent *agent = calloc(1, sizeof *agent);
    if (agent == NULL)
        return NULL;
    agent->number = number;
    while (agent->number == 0)
        random_bytes_secure(&agent->number, sizeof agent->number);
    agent->heard_ms = hub->now_ms;
    map_init(&agent->copies.by_job);
    if (map_put(&hub->by_number, &agent->number, sizeof agent->number, agent, NULL) != STATUS_OK) {
        free(agent);
        return NULL;
    }
    hub_queue_add(&hub->agents, &agent->all);
    return agent;
}

void agent_free(struct hub *hub, struct agent *agent)
{
    assert(agent->stage == AGENT_GONE);
    if (map_get(&hub->by_serial, &agent->serial, sizeof agent->serial) == agent)
        (void)map_remove(&hub->by_serial, &agent->serial, sizeof agent->serial);
    (void)map_remove(&hub->by_number, &agent->number, sizeof agent->number);
    hub_queue_leave(&agent->all);
    hub_queue_leave(&agent->place);
    hub_queue_leave(&agent->due);
    free(agent);
}

/* The agent still has each result and its output, and sends them again on its next link. */
static void detach(struct hub *hub, struct agent *agent)
{
    agent->channel->owner = NULL;
    agent->channel = NULL;
    agent->closed_ms = hub->now_ms;
    agent_set_stage(hub, agent, AGENT_GONE);
    hub_queue_leave(&agent->place);
    hub_queue_leave(&agent->due);
    buffer_deinit(&agent->open);
    while (agent->attempts.first != NULL)
        held_free(hub, OWNER_OF(agent->attempts.first, held, of_agent));
    copies_forget(hub, agent);
    transfers_forget(hub, agent);
    if (agent->serial == 0)
        agent->heard_ms = INT32_MIN; /* the next tick frees it */
}

void agent_closed(void *hub, struct channel *channel)
{
    detach(hub, channel->owner);
}

void agent_drained(void *hub, struct channel *channel)
{
    agent_wake(hub, channel->owner);
}

void agent_wake(struct hub *hub, struct agent *agent)
{
    hub_queue_add(&hub->due, &agent->due);
    hub_wake(hub);
}

void agent_send(struct hub *hub, struct agent *agent, enum link_type type, const void *body)
{
    channel_send(&hub->channels, agent->channel, type, body);
}

void agent_refuse(struct hub *hub, struct agent *agent, enum link_refusal_code code, const char *text)
{
    struct link_refusal refusal = {.code = code, .retry_after_ms = code == LINK_REFUSED_ELSEWHERE ? 0 : RETRY_AFTER_MS};
    bool is_routine = code == LINK_REFUSED_ELSEWHERE || code == LINK_REFUSED_SUPERSEDED;
    if (agent->stage == AGENT_GONE)
        return;
    if (!is_routine && hub_may_log(hub, &hub->refusal_logged_ms))
        LOG_WARN("agent refused; for 10s, further ones are only counted", LOG_STRING("name", agent->identity.name),
                 LOG_STRING("from", agent->channel->arrival.peer), LOG_STRING("reason", text));
    hub->stats.refusals[code]++;
    (void)snprintf(refusal.text, sizeof refusal.text, "%s", text);
    agent_send(hub, agent, LINK_REFUSAL, &refusal);
    channel_close(&hub->channels, agent->channel);
    detach(hub, agent);
    hub_wake(hub);
}

void agents_refuse_all(struct hub *hub, enum link_refusal_code code, const char *text)
{
    for (struct hub_place *place = hub->channels.all.first; place != NULL; place = place->next) {
        struct agent *agent = OWNER_OF(place, channel, all)->owner;
        if (agent != NULL)
            agent_refuse(hub, agent, code, text);
    }
}

bool agent_may_change(const struct hub *hub, struct agent *agent)
{
    return hub_may_spend(hub, &agent->spent.changes_ms, HUB_CHANGES_BURST, HUB_CHANGE_EVERY_MS);
}

/* --- beats --- */

int64_t agent_lease_ms(const struct hub *hub, const struct agent *agent)
{
    if (hub->lease_until_ms <= hub->now_ms)
        return 0;
    int64_t rest_ms = hub->lease_until_ms - agent->heard_ms;
    return rest_ms < HOST_LEASE_MAX_MS ? rest_ms : HOST_LEASE_MAX_MS;
}

static void send_lease(struct hub *hub, struct agent *agent)
{
    int64_t lease_ms = agent_lease_ms(hub, agent);
    struct link_lease lease = {.beat_boot_ms = agent->beat.now_boot_ms,
                               .until_boot_ms = lease_ms > 0 ? agent->beat.now_boot_ms + lease_ms : 0,
                               .next_ms = (uint32_t)(LINK_BEAT_MS - hub->now_ms % BEAT_GRID_MS)};
    agent_send(hub, agent, LINK_LEASE, &lease);
}

void agent_send_welcome(struct hub *hub, struct agent *agent, enum link_type type)
{
    memcpy(hub->welcome.host, agent->identity.name, sizeof hub->welcome.host);
    hub->welcome.wall_ms = cluster_wall_ms(hub->config.cluster);
    agent->welcome_version = hub->welcome_version;
    agent_send(hub, agent, type, &hub->welcome);
}

static void propose_facts(struct hub *hub, struct agent *agent)
{
    if (agent->is_new_facts && agent->place.queue == NULL && agent_may_change(hub, agent))
        lane_add(hub, LANE_PRESENCE, &agent->place);
}

static void serve(struct hub *hub, struct agent *agent, const struct link_message *message)
{
    if (message->type == LINK_BEAT) {
        agent->beat = message->beat;
        agent->heard_ms = hub->now_ms;
        agent->probed_ms = 0;
        send_lease(hub, agent);
        attempts_probe(hub, agent);
    } else if (message->type == LINK_REPORT) {
        (id_is_zero(&message->report.job) ? reports_take : decided_take_report)(hub, agent, &message->report);
    } else if (message->type == LINK_RANGE) {
        decided_take_range(hub, agent, &message->range);
    } else if (message->type == LINK_COPY) {
        copies_take(hub, agent, &message->copy);
    } else if (message->type == LINK_LISTED && !agent->copies.is_listed) {
        agent->copies.is_listed = agent->copies.needs_walk = true;
        agent_wake(hub, agent);
    } else if (message->type == LINK_INVENTORY) {
        transfers_take_inventory(hub, agent, &message->piece);
    } else if (message->type == LINK_PIECE) {
        transfers_take_piece(hub, agent, &message->piece);
    } else if (message->type == LINK_OUTPUT) {
        reports_take_output(hub, agent, &message->output);
    } else if (message->type == LINK_FACTS) {
        agent->is_new_facts |= memcmp(&agent->facts, &message->facts, sizeof agent->facts) != 0;
        agent->facts = message->facts;
        propose_facts(hub, agent);
    } else if (message->type != LINK_UNKNOWN) {
        agent_refuse(hub, agent, LINK_REFUSED_PROTOCOL, "the agent sent a message out of order");
    }
}

void agent_received(void *arg, struct channel *channel, const struct link_message *message)
{
    struct hub *hub = arg;
    struct agent *agent = channel->owner;
    bool is_first = agent == NULL;
    if (is_first && (agent = channel->owner = agent_new(hub, 0)) == NULL) {
        channel_close(&hub->channels, channel);
        return;
    }
    agent->channel = channel;
    if (message != NULL && agent->stage == AGENT_SERVED)
        serve(hub, agent, message);
    else if (message != NULL && ((message->type == LINK_JOIN && is_first) ||
                                 (message->type == LINK_HELLO && (is_first || agent->stage == AGENT_JOINED))))
        admission_begin(hub, agent, message);
    else
        agent_refuse(hub, agent, LINK_REFUSED_PROTOCOL, "the agent sent a message that is not valid, or out of order");
}

/* --- the state --- */

void agent_follow_row(struct hub *hub, struct agent *agent, const struct host_row *row)
{
    if (row != NULL && !agent->is_up && row->link != agent->previous) { /* admission saw an outdated row */
        agent->unsent_after_ms = INT64_MAX;
        agent->old_leases_ms = hub->now_ms + LINK_SILENCE_MS;
    }
    if (row != NULL && agent->stage != AGENT_GONE && agent->copies.is_drained != (row->is_draining != 0)) {
        agent->copies.is_drained = row->is_draining != 0;
        copies_mark_all(hub, agent);
    }
    if (row == NULL)
        agent_refuse(hub, agent, LINK_REFUSED_REMOVED, "an administrator has removed this host");
    else if (row->awaits_replacement || memcmp(row->public_key, agent->identity.public_key, HOST_KEY_SIZE) != 0)
        agent_refuse(hub, agent, LINK_REFUSED_REMOVED, "an administrator has replaced this host");
    else if (agent->is_up && row->link != agent->number)
        agent_refuse(hub, agent, LINK_REFUSED_SUPERSEDED, "the host has a newer link");
    else if (agent->is_up && !row->is_up)
        agent_refuse(hub, agent, LINK_REFUSED_ELSEWHERE, "the cluster has given this link up");
}

/* An `up` may be applied long after its link was closed. Some node must still report the loss. */
static void note_up(struct hub *hub, const struct host_row *row)
{
    struct agent *agent = map_get(&hub->by_number, &row->link, sizeof row->link);
    if (agent == NULL && (uint64_t)row->session == hub_session(hub) && (agent = agent_new(hub, row->link)) != NULL) {
        agent->serial = row->serial;
        agent_set_stage(hub, agent, AGENT_GONE);
        hub_wake(hub);
    }
    if (agent != NULL)
        agent->is_away = row->is_away != 0;
    if (agent == NULL || agent->is_up)
        return;
    agent->is_up = true;
    if (agent->stage == AGENT_GONE)
        agent->heard_ms = hub->now_ms;
    else
        agent_wake(hub, agent);
}

void agents_host_changed(struct hub *hub, uint32_t serial, struct bytes bytes)
{
    struct host_row row;
    struct error ignored; /* apply has just written it */
    struct agent *agent = map_get(&hub->by_serial, &serial, sizeof serial);
    if (bytes.size > 0 && host_row_decode(serial, bytes, &row, &ignored) != STATUS_OK)
        return;
    if (bytes.size > 0 && row.is_up && strcmp(row.node, cluster_node_id(hub->config.cluster)) == 0)
        note_up(hub, &row);
    if (agent != NULL)
        agent_follow_row(hub, agent, bytes.size > 0 ? &row : NULL);
}

static bool is_newly_away(const struct hub *hub, const struct agent *agent)
{
    return agent->stage == AGENT_GONE && agent->is_up && !agent->is_away &&
           hub->now_ms - agent->closed_ms >= HUB_AWAY_MS;
}

/* Proposes `away` or `lost`. */
static void give_up(struct hub *hub, struct agent *agent)
{
    struct host_row row;
    struct error ignored; /* the next tick tries again */
    bool is_lost = hub->now_ms - agent->heard_ms >= LINK_SILENCE_MS;
    if (!is_lost && !is_newly_away(hub, agent))
        return;
    enum status status = state_get_host(&hub->view, agent->serial, &row, &ignored);
    if (status == STATUS_OK && row.is_up && row.link == agent->number)
        lane_add(hub, LANE_PRESENCE, &agent->place);
    else if ((status == STATUS_OK || status == STATUS_NOT_FOUND) && is_lost)
        agent_free(hub, agent);
    else if (status == STATUS_OK || status == STATUS_NOT_FOUND)
        agent->is_away = true; /* it stays, for the limit of hellos */
}

void agent_work(struct hub *hub, struct agent *agent)
{
    if (agent->stage == AGENT_NEW) {
        admission_judge(hub, agent);
    } else if (agent->stage == AGENT_ANNOUNCING && agent->is_up) {
        agent_set_stage(hub, agent, AGENT_SERVED);
        agent_send_welcome(hub, agent, LINK_WELCOME);
        agent->needs_walk = true;
        attempts_work(hub, agent); /* its cancels come before the first lease */
        send_lease(hub, agent);
    } else if (agent->stage == AGENT_SERVED) {
        attempts_work(hub, agent);
        copies_work(hub, agent);
        transfers_look(hub, agent);
    } else if (agent->stage == AGENT_GONE) {
        give_up(hub, agent);
    }
}

static void tick(struct hub *hub, struct agent *agent)
{
    int64_t patience_ms = agent->stage >= AGENT_SERVED ? LINK_SILENCE_MS : LINK_WELCOME_MS;
    if (hub->now_ms - agent->heard_ms >= patience_ms && hub->now_ms >= hub->judges_from_ms) {
        agent_refuse(hub, agent, LINK_REFUSED_ELSEWHERE, "the link was silent for too long");
        if (agent->serial == 0)
            agent_free(hub, agent);
        else if (agent->place.queue == NULL)
            agent_wake(hub, agent);
    } else if (is_newly_away(hub, agent) && agent->place.queue == NULL) {
        agent_wake(hub, agent);
    } else if (agent->stage == AGENT_SERVED && agent->probed_ms != 0 &&
               hub->now_ms - agent->probed_ms >= HUB_PROBE_MS && hub->now_ms >= hub->judges_from_ms) {
        agent_refuse(hub, agent, LINK_REFUSED_ELSEWHERE, "the link did not answer a probe");
    } else if (agent->stage == AGENT_SERVED && agent->leaves_ms != 0 && hub->now_ms >= agent->leaves_ms) {
        agent_refuse(hub, agent, LINK_REFUSED_ELSEWHERE, "this node cannot store output; its disk may be full");
    } else if (agent->stage == AGENT_SERVED) {
        if (agent->welcome_version != hub->welcome_version)
            agent_send_welcome(hub, agent, LINK_UPDATE);
        if (agent->copies.recheck_ms != 0 && hub->now_ms >= agent->copies.recheck_ms) {
            agent->copies.recheck_ms = 0;
            agent->has_waiting = true;
            copies_mark_all(hub, agent);
        }
        if (agent->has_waiting || agent->needs_walk)
            agent_wake(hub, agent);
        propose_facts(hub, agent);
    }
}

/* Looks at each agent once a second. */
void agents_tick(struct hub *hub)
{
    for (uint32_t left = hub->agents.count * HUB_TICK_MS / 1000 + 1; left > 0 && hub->agents.count > 0; left--) {
        struct agent *agent = OWNER_OF(hub->agents.first, agent, all);
        hub_queue_leave(&agent->all);
        hub_queue_add(&hub->agents, &agent->all);
        tick(hub, agent);
    }
}
