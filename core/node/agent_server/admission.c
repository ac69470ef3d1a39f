/* Decides on JOIN and HELLO. The key that the agent has proved is its identity; the name in HELLO counts for nothing.
 */
#include <assert.h>
#include <stdio.h>

#include "node/agent_server/server_internal.h"
#include "replication/cluster/disk_faults.h"
#include "state/copies/read.h"
#include "state/hosts/old_agent.h"

static_assert((int)PROTOCOL_NAME_SIZE == HOST_NAME_TEXT_SIZE && (int)PROTOCOL_KEY_SIZE == HOST_KEY_SIZE &&
                  (int)PROTOCOL_DIGEST_SIZE == HOST_DIGEST_SIZE && (int)PROTOCOL_FACT_SIZE == HOST_FACT_TEXT_SIZE,
              "link and state agree");

static void take_hello(struct agent *agent, const struct protocol_hello *hello)
{
    static const uint8_t no_secret[PROTOCOL_SECRET_SIZE];
    uint8_t digest[PROTOCOL_DIGEST_SIZE];
    struct host_join *identity = &agent->identity;
    memcpy(identity->name, hello->name, sizeof identity->name);
    memcpy(identity->public_key, protocol_session_peer(agent->channel->arrival.session), HOST_KEY_SIZE);
    memcpy(identity->machine, hello->machine, HOST_DIGEST_SIZE);
    protocol_digest(hello->secret, PROTOCOL_SECRET_SIZE, identity->token);
    identity->is_local =
        agent->channel->arrival.is_privileged && memcmp(hello->secret, no_secret, PROTOCOL_SECRET_SIZE) == 0;
    protocol_digest(hello->journal_id, sizeof hello->journal_id, digest);
    memcpy(&agent->incarnation, digest, sizeof agent->incarnation);
    protocol_digest(hello->boot_id, sizeof hello->boot_id, digest);
    memcpy(&agent->incarnation, digest, INCARNATION_BOOT_SIZE);
    protocol_digest(hello->whole_journal_id, sizeof hello->whole_journal_id, digest);
    memcpy(&agent->whole_journal, digest, sizeof agent->whole_journal);
    agent->level = hello->level;
    agent->facts = hello->facts;
    agent->beat.now_boot_ms = hello->now_boot_ms;
}

static bool keep_open(struct agent *agent, struct bytes open)
{
    buffer_init(&agent->open, PROTOCOL_HELLO_MAX);
    if (open.size > 0)
        buffer_append(&agent->open, open.data, open.size);
    return agent->open.failed == STATUS_OK;
}

static bool take_open(struct agent_server *server, struct agent *agent)
{
    const bool fits = attempts_take_list(server, agent, buffer_bytes(&agent->open));
    buffer_deinit(&agent->open);
    return fits;
}

void admission_begin(struct agent_server *server, struct agent *agent, const struct protocol_message *message)
{
    if (agent->stage != AGENT_NEW)
        agent_set_stage(server, agent, AGENT_NEW);
    agent->is_join = message->type == PROTOCOL_JOIN;
    agent->heard_ms = server->now_ms;
    take_hello(agent, &message->hello);
    memcpy(agent->identity.address, agent->channel->arrival.peer, ACCEPTOR_PEER_SIZE);
    (void)snprintf(agent->identity.node, sizeof agent->identity.node, "%s", cluster_node_id(server->config.cluster));
    if (!agent->is_join && !keep_open(agent, message->hello.open))
        agent_refuse(server, agent, PROTOCOL_REFUSED_BUSY, "this node is out of memory");
    else
        agent_wake(server, agent);
}

static uint32_t callers_max(const struct agent_server *server)
{
    uint32_t share = server->config.max_connections / 4 + 16;
    return share < SERVER_CALLERS_MAX ? share : SERVER_CALLERS_MAX;
}

/* This node may not have applied the token or the join yet, so a refusal for good needs a current state. */
static void refuse_for_good(struct agent_server *server, struct agent *agent, enum protocol_refusal_code code,
                            const char *text)
{
    if (agent->is_confirmed) {
        agent_refuse(server, agent, code, text);
    } else if (server->strangers >= callers_max(server) / 2) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_BUSY, "too many unknown agents call this node");
    } else {
        agent_set_stage(server, agent, AGENT_CONFIRMING);
        outbox_add(server, OUTBOX_READ, &agent->place);
    }
}

/* The agent keeps its jobs and results, and calls again. */
static void refuse_version(struct agent_server *server, struct agent *agent)
{
    char text[PROTOCOL_TEXT_SIZE];
    (void)snprintf(text, sizeof text,
                   "the agent has version %.16s, but the cluster needs " OLDEST_AGENT_VERSION
                   " or later; upgrade chronos-agent on this host",
                   agent->facts.version);
    agent_refuse(server, agent, PROTOCOL_REFUSED_LEVEL, text);
}

static void judge_join(struct agent_server *server, struct agent *agent)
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
    if (state_judge_join(&server->view, &agent->identity, cluster_wall_ms(server->config.cluster),
                         cluster_feature_level(server->config.cluster), &verdict, &err) != STATUS_OK) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_ELSEWHERE, "this node cannot read its state");
    } else if (verdict == JOIN_DONE) {
        agent_set_stage(server, agent, AGENT_JOINED);
        agent_send_welcome(server, agent, PROTOCOL_JOINED);
        if (server->strangers > callers_max(server) / 4) /* a host must not fill the places by repeating its join */
            channel_close(&server->channels, agent->channel);
    } else if (verdict == JOIN_POSSIBLE && agent_may_change(server, agent)) {
        agent_set_stage(server, agent, AGENT_JOINING);
        outbox_add(server, OUTBOX_JOIN, &agent->place);
    } else if (verdict == JOIN_POSSIBLE) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_ELSEWHERE, "the leader has refused the join");
    } else if (verdict == JOIN_NAME_TAKEN && agent->identity.is_local) {
        refuse_for_good(
            server, agent, PROTOCOL_REFUSED_NAME,
            "another host has this name; if that was this machine, remove it with `chronosctl host delete`");
    } else {
        refuse_for_good(server, agent,
                        verdict == JOIN_KEY_TAKEN                                    ? PROTOCOL_REFUSED_MACHINE
                        : verdict >= JOIN_NAME_INVALID && verdict <= JOIN_NAME_TAKEN ? PROTOCOL_REFUSED_NAME
                                                                                     : PROTOCOL_REFUSED_TOKEN,
                        texts[verdict]);
    }
}

/* Another boot id means a reboot or a clone. It gets in once the old link is known to have ended. */
static bool is_duplicate(const struct agent_server *server, const struct agent *agent, const struct host_row *row,
                         const struct agent *old)
{
    bool may_be_elsewhere = !row->is_away && strcmp(row->node, cluster_node_id(server->config.cluster)) != 0;
    /* The state must first learn which attempts the old link never sent, because the new boot cannot prove that. */
    const bool is_old_open = old != NULL && (old->stage != AGENT_GONE || (old->unsent.size > 0 && !old->is_away));
    return row->is_up && memcmp(&row->incarnation, &agent->incarnation, INCARNATION_BOOT_SIZE) != 0 &&
           (may_be_elsewhere || is_old_open);
}

/* A machine that has crashed did not close its link. */
static void probe(struct agent_server *server, struct agent *old)
{
    if (old == NULL || old->stage != AGENT_SERVED || old->probed_ms != 0)
        return;
    old->probed_ms = server->now_ms;
    agent_send(server, old, PROTOCOL_PROBE, &(struct protocol_attempt){.number = 0});
}

/* Notes what the host's previous link can have sent and granted. That link has ended. */
static void inherit(const struct agent_server *server, struct agent *agent, const struct host_row *row,
                    const struct agent *old)
{
    bool is_known = old != NULL && old->number == row->link;
    bool has_restarted = strcmp(row->node, cluster_node_id(server->config.cluster)) == 0 &&
                         (uint64_t)row->session != agent_server_session(server);
    int64_t sent_ms = is_known        ? old->sent_until_ms
                      : row->is_away  ? 0
                      : has_restarted ? server->started_stamp_ms
                                      : INT64_MAX;
    agent->previous = row->link;
    if (!row->facts.syncs_journal)
        agent->whole_journal = (struct id){{0}};
    agent->unsent_after_ms = sent_ms > row->sent_until_ms ? sent_ms : row->sent_until_ms;
    agent->old_leases_ms = (is_known ? old->heard_ms : server->now_ms) + PROTOCOL_SILENCE_MS;
}

static void announce(struct agent_server *server, struct agent *agent, const struct host_row *row)
{
    struct agent *old = map_get(&server->by_serial, &row->serial, sizeof row->serial);
    bool replaces = old != NULL && old->stage != AGENT_GONE;
    memcpy(agent->identity.name, row->name, sizeof row->name);
    agent->spent.changes_ms = 0;
    if (old != NULL)
        agent->spent = old->spent;

    const bool is_clone = host_has_clone_boot(row, &agent->incarnation);
    const bool is_second = is_clone || is_duplicate(server, agent, row, old);
    if (is_second && old != NULL && old->stage == AGENT_SERVED)
        clones_note_call(server, old, agent, row);
    if (is_clone) {
        agent_refuse(
            server, agent, PROTOCOL_REFUSED_DUPLICATE,
            "this machine ran beside another with the same key; a clone must join anew, and the real host with "
            "`chronosctl host replace`");
        return;
    }
    if (is_second) {
        probe(server, old);
        agent_refuse(server, agent, PROTOCOL_REFUSED_DUPLICATE,
                     "the host is connected with another boot id: after a reboot, wait; a clone must join anew");
        return;
    }
    if (!agent_may_change(server, agent)) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_BUSY, "this host connects too often");
        return;
    }
    if (!replaces && server->links >= server->config.max_connections) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_BUSY, "this node has reached agents.max_connections");
        return;
    }
    if (old != NULL)
        agent_refuse(server, old, PROTOCOL_REFUSED_SUPERSEDED, "the host has a newer link");
    inherit(server, agent, row, old);
    restore_begin_link(server, agent, row);
    agent->serial = row->serial;
    agent_set_stage(server, agent, AGENT_ANNOUNCING);
    if (map_put(&server->by_serial, &agent->serial, sizeof agent->serial, agent, NULL) == STATUS_OK &&
        take_open(server, agent))
        outbox_add(server, OUTBOX_PRESENCE, &agent->place);
    else
        agent_refuse(server, agent, PROTOCOL_REFUSED_BUSY, "this node is out of memory");
}

static void judge_hello(struct agent_server *server, struct agent *agent)
{
    struct host_row row;
    struct error err;
    enum status status = state_find_host_by_key(&server->view, agent->identity.public_key, &row, &err);
    bool is_removed = false;
    if (status == STATUS_NOT_FOUND &&
        state_has_tombstone(&server->view, agent->identity.public_key, &is_removed, &err) != STATUS_OK)
        status = err.code;
    agent->is_being_replaced = status == STATUS_OK && row.awaits_replacement;
    if (is_removed) /* the same key may have joined again */
        refuse_for_good(server, agent, PROTOCOL_REFUSED_REMOVED, "an administrator has removed or replaced this host");
    else if (status == STATUS_NOT_FOUND)
        refuse_for_good(server, agent, PROTOCOL_REFUSED_UNKNOWN_KEY,
                        "the cluster does not know this agent: it was restored from an older backup, or the host was "
                        "removed long ago; join again");
    else if (status != STATUS_OK)
        agent_refuse(server, agent, PROTOCOL_REFUSED_ELSEWHERE, "this node cannot read its state");
    else if (row.awaits_replacement)
        agent_refuse(server, agent, PROTOCOL_REFUSED_REMOVED, "an administrator has replaced this host");
    else if (memcmp(row.machine, agent->identity.machine, HOST_DIGEST_SIZE) != 0)
        refuse_for_good(server, agent, PROTOCOL_REFUSED_MACHINE,
                        "the key belongs to another machine; a clone must join anew");
    else if (agent_version_is_refused(agent->facts.version)) /* after the others, so that a removal reaches it */
        refuse_version(server, agent);
    else if (!evacuation_refuses(server, agent, row.serial, strcmp(row.node, agent->identity.node) == 0))
        announce(server, agent, &row);
}

void admission_judge(struct agent_server *server, struct agent *agent)
{
    /* The outdated state of such a node may lack the token or the host. */
    const bool is_stuck = cluster_evacuation(server->config.cluster) == EVACUATION_REQUIRED;
    if (is_stuck && evacuation_refuses(server, agent, 0, false))
        return;

    const char *text;
    enum protocol_refusal_code obstacle = agent_server_obstacle(server, 0, &text);
    if (obstacle != 0)
        agent_refuse(server, agent, obstacle, text);
    else if (server->channels.all.count - server->links > callers_max(server))
        agent_refuse(server, agent, PROTOCOL_REFUSED_BUSY, "too many agents call this node at once");
    else if (agent_server_session(server) == 0)
        agent_refuse(server, agent, PROTOCOL_REFUSED_ELSEWHERE, "this node is starting");
    else if (agent->is_join && agent_version_is_refused(agent->facts.version))
        refuse_version(server, agent);
    else if (agent->is_join)
        judge_join(server, agent);
    else
        judge_hello(server, agent);
}
