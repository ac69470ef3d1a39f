/* Decides on JOIN and HELLO. The key that the agent has proved is its identity; the name in HELLO counts for nothing.
 */
#include <assert.h>
#include <stdio.h>

#include "node/agent_server/server_internal.h"
#include "state/copies/read.h"

static_assert((int)LINK_NAME_SIZE == HOST_NAME_TEXT_SIZE && (int)LINK_KEY_SIZE == HOST_KEY_SIZE &&
                  (int)LINK_DIGEST_SIZE == HOST_DIGEST_SIZE && (int)LINK_FACT_SIZE == HOST_FACT_TEXT_SIZE,
              "link and state agree");

static void take_hello(struct agent *agent, const struct link_hello *hello)
{
    static const uint8_t no_secret[LINK_SECRET_SIZE];
    uint8_t digest[LINK_DIGEST_SIZE];
    struct host_join *identity = &agent->identity;
    memcpy(identity->name, hello->name, sizeof identity->name);
    memcpy(identity->public_key, link_session_peer(agent->channel->arrival.session), HOST_KEY_SIZE);
    memcpy(identity->machine, hello->machine, HOST_DIGEST_SIZE);
    link_digest(hello->secret, LINK_SECRET_SIZE, identity->token);
    identity->is_local =
        agent->channel->arrival.is_privileged && memcmp(hello->secret, no_secret, LINK_SECRET_SIZE) == 0;
    link_digest(hello->journal_id, sizeof hello->journal_id, digest);
    memcpy(&agent->incarnation, digest, sizeof agent->incarnation);
    link_digest(hello->boot_id, sizeof hello->boot_id, digest);
    memcpy(&agent->incarnation, digest, HUB_INCARNATION_BOOT_SIZE);
    agent->level = hello->level;
    agent->facts = hello->facts;
    agent->beat.now_boot_ms = hello->now_boot_ms;
}

static bool keep_open(struct agent *agent, struct bytes open)
{
    buffer_init(&agent->open, LINK_HELLO_MAX);
    if (open.size > 0)
        buffer_append(&agent->open, open.data, open.size);
    return agent->open.failed == STATUS_OK;
}

static bool take_open(struct hub *hub, struct agent *agent)
{
    const struct bytes open = buffer_bytes(&agent->open);
    for (uint32_t i = 0; i < open.size / LINK_OPEN_SIZE; i++) {
        struct link_attempt id = link_open_at(open, i);
        struct held *held = held_add(agent, &id);
        if (held == NULL)
            return false;
        hub->stats.attempts += !held->is_known;
        held->is_known = true;
    }
    buffer_deinit(&agent->open);
    return true;
}

void admission_begin(struct hub *hub, struct agent *agent, const struct link_message *message)
{
    if (agent->stage != AGENT_NEW)
        agent_set_stage(hub, agent, AGENT_NEW);
    agent->is_join = message->type == LINK_JOIN;
    agent->heard_ms = hub->now_ms;
    take_hello(agent, &message->hello);
    memcpy(agent->identity.address, agent->channel->arrival.peer, ACCEPTOR_PEER_SIZE);
    (void)snprintf(agent->identity.node, sizeof agent->identity.node, "%s", cluster_node_id(hub->config.cluster));
    if (agent->level < LINK_LEVEL - LINK_LEVELS_AHEAD)
        agent_refuse(hub, agent, LINK_REFUSED_LEVEL, "this agent is too old for the cluster; upgrade it");
    else if (!agent->is_join && !keep_open(agent, message->hello.open))
        agent_refuse(hub, agent, LINK_REFUSED_BUSY, "this node is out of memory");
    else
        agent_wake(hub, agent);
}

static uint32_t callers_max(const struct hub *hub)
{
    uint32_t share = hub->config.max_connections / 4 + 16;
    return share < HUB_CALLERS_MAX ? share : HUB_CALLERS_MAX;
}

/* This node may not have applied the token or the join yet, so a refusal for good needs a current state. */
static void refuse_for_good(struct hub *hub, struct agent *agent, enum link_refusal_code code, const char *text)
{
    if (agent->is_confirmed) {
        agent_refuse(hub, agent, code, text);
    } else if (hub->strangers >= callers_max(hub) / 2) {
        agent_refuse(hub, agent, LINK_REFUSED_BUSY, "too many unknown agents call this node");
    } else {
        agent_set_stage(hub, agent, AGENT_CONFIRMING);
        lane_add(hub, LANE_READ, &agent->place);
    }
}

static void judge_join(struct hub *hub, struct agent *agent)
{
    static const char *const texts[] = {
        [JOIN_TOKEN_UNKNOWN] = "the cluster does not know this token; without one, only root may join, on a node",
        [JOIN_TOKEN_EXPIRED] = "the token has expired; `chronosctl host token create` makes a new one",
        [JOIN_TOKEN_USED_UP] = "the token has no uses left; `chronosctl host token create` makes a new one",
        [JOIN_NAME_INVALID] = "the name is not valid; use letters, digits, \"-\", \"_\" and \".\"",
        [JOIN_NAME_REFUSED] = "the token does not allow this name",
        [JOIN_NAME_TAKEN] = "another host has this name; for a reinstalled machine use `chronosctl host replace`",
        [JOIN_KEY_TAKEN] = "the key of this agent belongs to another host or machine; join with a new key",
        [JOIN_TOO_MANY] = "the cluster has the largest number of hosts; remove some",
    };
    enum join_verdict verdict;
    struct error err;
    if (state_judge_join(&hub->view, &agent->identity, cluster_wall_ms(hub->config.cluster), &verdict, &err) !=
        STATUS_OK) {
        agent_refuse(hub, agent, LINK_REFUSED_ELSEWHERE, "this node cannot read its state");
    } else if (verdict == JOIN_DONE) {
        agent_set_stage(hub, agent, AGENT_JOINED);
        agent_send_welcome(hub, agent, LINK_JOINED);
        if (hub->strangers > callers_max(hub) / 4) /* a host must not fill the places by repeating its join */
            channel_close(&hub->channels, agent->channel);
    } else if (verdict == JOIN_POSSIBLE && agent_may_change(hub, agent)) {
        agent_set_stage(hub, agent, AGENT_JOINING);
        lane_add(hub, LANE_JOIN, &agent->place);
    } else if (verdict == JOIN_POSSIBLE) {
        agent_refuse(hub, agent, LINK_REFUSED_ELSEWHERE, "the leader has refused the join");
    } else {
        refuse_for_good(hub, agent,
                        verdict == JOIN_KEY_TAKEN                                    ? LINK_REFUSED_MACHINE
                        : verdict >= JOIN_NAME_INVALID && verdict <= JOIN_NAME_TAKEN ? LINK_REFUSED_NAME
                                                                                     : LINK_REFUSED_TOKEN,
                        texts[verdict]);
    }
}

/* Another boot id means a reboot or a clone. It gets in once the old link is known to have ended. */
static bool is_duplicate(const struct hub *hub, const struct agent *agent, const struct host_row *row,
                         const struct agent *old)
{
    bool may_be_elsewhere = !row->is_away && strcmp(row->node, cluster_node_id(hub->config.cluster)) != 0;
    return row->is_up && memcmp(&row->incarnation, &agent->incarnation, HUB_INCARNATION_BOOT_SIZE) != 0 &&
           (may_be_elsewhere || (old != NULL && old->stage != AGENT_GONE));
}

/* A machine that has crashed did not close its link. */
static void probe(struct hub *hub, struct agent *old)
{
    if (old == NULL || old->stage != AGENT_SERVED || old->probed_ms != 0)
        return;
    old->probed_ms = hub->now_ms;
    agent_send(hub, old, LINK_PROBE, &(struct link_attempt){.number = 0});
}

/* Notes what the host's previous link can have sent and granted. That link has ended. */
static void inherit(const struct hub *hub, struct agent *agent, const struct host_row *row, const struct agent *old)
{
    bool is_known = old != NULL && old->number == row->link;
    bool has_restarted =
        strcmp(row->node, cluster_node_id(hub->config.cluster)) == 0 && (uint64_t)row->session != hub_session(hub);
    int64_t sent_ms = is_known        ? old->sent_until_ms
                      : row->is_away  ? 0
                      : has_restarted ? hub->started_stamp_ms
                                      : INT64_MAX;
    agent->previous = row->link;
    agent->unsent_after_ms = sent_ms > row->sent_until_ms ? sent_ms : row->sent_until_ms;
    agent->old_leases_ms = (is_known ? old->heard_ms : hub->now_ms) + LINK_SILENCE_MS;
}

static void announce(struct hub *hub, struct agent *agent, const struct host_row *row)
{
    struct agent *old = map_get(&hub->by_serial, &row->serial, sizeof row->serial);
    bool replaces = old != NULL && old->stage != AGENT_GONE;
    memcpy(agent->identity.name, row->name, sizeof row->name);
    agent->spent.changes_ms = 0;
    if (old != NULL)
        agent->spent = old->spent;
    if (is_duplicate(hub, agent, row, old)) {
        probe(hub, old);
        agent_refuse(hub, agent, LINK_REFUSED_DUPLICATE,
                     "the host is connected with another boot id: after a reboot, wait; a clone must join anew");
        return;
    }
    if (!agent_may_change(hub, agent)) {
        agent_refuse(hub, agent, LINK_REFUSED_BUSY, "this host connects too often");
        return;
    }
    if (!replaces && hub->links >= hub->config.max_connections) {
        agent_refuse(hub, agent, LINK_REFUSED_BUSY, "this node has reached agents.max_connections");
        return;
    }
    if (old != NULL)
        agent_refuse(hub, old, LINK_REFUSED_SUPERSEDED, "the host has a newer link");
    inherit(hub, agent, row, old);
    agent->serial = row->serial;
    agent_set_stage(hub, agent, AGENT_ANNOUNCING);
    if (map_put(&hub->by_serial, &agent->serial, sizeof agent->serial, agent, NULL) == STATUS_OK &&
        take_open(hub, agent))
        lane_add(hub, LANE_PRESENCE, &agent->place);
    else
        agent_refuse(hub, agent, LINK_REFUSED_BUSY, "this node is out of memory");
}

static void judge_hello(struct hub *hub, struct agent *agent)
{
    struct host_row row;
    struct error err;
    enum status status = state_find_host_by_key(&hub->view, agent->identity.public_key, &row, &err);
    bool is_removed = false;
    if (status == STATUS_NOT_FOUND &&
        state_has_tombstone(&hub->view, agent->identity.public_key, &is_removed, &err) != STATUS_OK)
        status = err.code;
    if (is_removed) /* the same key may have joined again */
        refuse_for_good(hub, agent, LINK_REFUSED_REMOVED, "an administrator has removed or replaced this host");
    else if (status == STATUS_NOT_FOUND)
        refuse_for_good(hub, agent, LINK_REFUSED_UNKNOWN_KEY,
                        "the cluster does not know this agent: it was restored from an older backup, or the host was "
                        "removed long ago; join again");
    else if (status != STATUS_OK)
        agent_refuse(hub, agent, LINK_REFUSED_ELSEWHERE, "this node cannot read its state");
    else if (row.awaits_replacement)
        agent_refuse(hub, agent, LINK_REFUSED_REMOVED, "an administrator has replaced this host");
    else if (memcmp(row.machine, agent->identity.machine, HOST_DIGEST_SIZE) != 0)
        refuse_for_good(hub, agent, LINK_REFUSED_MACHINE, "the key belongs to another machine; a clone must join anew");
    else
        announce(hub, agent, &row);
}

void admission_judge(struct hub *hub, struct agent *agent)
{
    const char *text;
    enum link_refusal_code obstacle = hub_obstacle(hub, 0, &text);
    if (obstacle != 0)
        agent_refuse(hub, agent, obstacle, text);
    else if (hub->channels.all.count - hub->links > callers_max(hub))
        agent_refuse(hub, agent, LINK_REFUSED_BUSY, "too many agents call this node at once");
    else if (hub_session(hub) == 0)
        agent_refuse(hub, agent, LINK_REFUSED_ELSEWHERE, "this node is starting");
    else if (agent->is_join)
        judge_join(hub, agent);
    else
        judge_hello(hub, agent);
}
