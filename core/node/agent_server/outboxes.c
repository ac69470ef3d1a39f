/* Proposes joins, presence and reports in batches, and settles them once this node has applied them. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/agent_server/server_internal.h"

enum { PRESENCES_MAX = 256 }; /* with the longest facts, they fit into a log entry */

void outbox_add(struct agent_server *server, enum outbox_kind kind, struct server_place *place)
{
    server_queue_add(&server->outboxes[kind].waiting, place);
    agent_server_wake(server);
}

struct server_place *outbox_take(struct outbox *outbox)
{
    struct server_place *place = outbox->sent.count < HOST_BATCH_MAX ? outbox->waiting.first : NULL;
    if (place != NULL)
        server_queue_add(&outbox->sent, place);
    return place;
}

/* --- joins --- */

static void encode_joins(struct agent_server *server, struct outbox *outbox, struct buffer *out)
{
    struct host_join *items = malloc(HOST_BATCH_MAX * sizeof *items);
    struct server_place *place;
    uint32_t count = 0;
    (void)server;
    while (items != NULL && (place = outbox_take(outbox)) != NULL)
        items[count++] = OWNER_OF(place, agent, place)->identity;
    if (count > 0) {
        host_join_encode(items, count, out);
        LOG_INFO("hosts join", LOG_U64("count", count), LOG_STRING("first", items[0].name));
    }
    free(items);
}

static void judge_again(struct agent_server *server, struct server_place *place, bool has_failed)
{
    struct agent *agent = OWNER_OF(place, agent, place);
    if (has_failed) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_ELSEWHERE,
                     "this node cannot reach the leader, or its disk is full");
        return;
    }
    agent->is_confirmed = true;
    agent_set_stage(server, agent, AGENT_NEW);
    agent_wake(server, agent);
}

/* --- presence --- */

static struct bytes texts_of_list(const char *list, char out[PROTOCOL_LIST_SIZE])
{
    size_t size = 0;
    while (size < PROTOCOL_LIST_SIZE && protocol_list_next(&list, out + size, PROTOCOL_LIST_SIZE - size))
        size += strlen(out + size) + 1;
    return (struct bytes){out, size};
}

static void describe(const struct agent_server *server, struct agent *agent, struct host_presence *ret,
                     char lists[3][PROTOCOL_LIST_SIZE])
{
    *ret = (struct host_presence){.kind = PRESENCE_LOST, .host = agent->serial, .link = agent->number};
    if (agent->stage == AGENT_GONE) {
        if (server->now_ms - agent->heard_ms < PROTOCOL_SILENCE_MS)
            ret->kind = PRESENCE_AWAY;
        ret->sent_until_ms = agent->sent_until_ms;
        if (!agent->is_away)
            ret->unsent = buffer_bytes(&agent->unsent);
        return;
    }
    ret->kind = agent->stage == AGENT_SERVED ? PRESENCE_FACTS : PRESENCE_UP;
    ret->facts = (struct host_facts){.feature_level = agent->level,
                                     .is_paused = agent->facts.is_paused,
                                     .skew_ms = agent->clock.skew_ms,
                                     .restore_ms = agent->restore.reported_ms,
                                     .executors = texts_of_list(agent->facts.executors, lists[0]),
                                     .users = texts_of_list(agent->facts.users, lists[1]),
                                     .units = texts_of_list(agent->facts.units, lists[2]),
                                     .exposes_data = agent->facts.exposes_data,
                                     .is_booting = agent->facts.is_booting,
                                     .syncs_journal = agent->facts.syncs_journal};
    memcpy(ret->facts.system, agent->facts.system, PROTOCOL_FACT_SIZE);
    memcpy(ret->facts.architecture, agent->facts.architecture, PROTOCOL_FACT_SIZE);
    memcpy(ret->facts.version, agent->facts.version, PROTOCOL_FACT_SIZE);
    if (agent->clones.has_proved)
        ret->clone_boot = (struct bytes){agent->clones.proved, sizeof agent->clones.proved};
    agent->clones.has_proved = false;
    agent->is_new_facts = false;
    if (ret->kind != PRESENCE_UP)
        return;
    memcpy(ret->public_key, agent->identity.public_key, HOST_KEY_SIZE);
    (void)snprintf(ret->node, sizeof ret->node, "%s", cluster_node_id(server->config.cluster));
    memcpy(ret->address, agent->channel->arrival.peer, ACCEPTOR_PEER_SIZE);
    ret->session = (int64_t)agent_server_session(server);
    ret->incarnation = agent->incarnation;
    ret->grace_ms = server->config.grace_ms;
}

static void encode_presence(struct agent_server *server, struct outbox *outbox, struct buffer *out)
{
    struct {
        struct host_presence items[PRESENCES_MAX];
        char lists[PRESENCES_MAX][3][PROTOCOL_LIST_SIZE];
    } *batch = malloc(sizeof *batch);
    struct server_place *place;
    uint32_t count = 0;
    size_t work = 0; /* of apply: hosts and their unsent attempts */
    for (; batch != NULL && work < PRESENCES_MAX && (place = outbox_take(outbox)) != NULL; count++) {
        describe(server, OWNER_OF(place, agent, place), &batch->items[count], batch->lists[count]);
        work += 1 + batch->items[count].unsent.size / HOST_UNSENT_SIZE;
    }
    if (count > 0)
        host_presence_encode(batch->items, count, out);
    free(batch);
}

/* The next tick repeats a failed `away` or `lost`. */
static void settle_presence(struct agent_server *server, struct server_place *place, bool has_failed)
{
    struct agent *agent = OWNER_OF(place, agent, place);
    if (agent->stage == AGENT_ANNOUNCING && !agent->is_up)
        agent_refuse(server, agent, PROTOCOL_REFUSED_ELSEWHERE, "the leader has not accepted this link");
    agent->is_new_facts |= has_failed;
}

/* --- all outboxes --- */

static const struct {
    enum proposal_class class;
    void (*encode)(struct agent_server *server, struct outbox *outbox,
                   struct buffer *out); /* NULL: a linearizable read */
    void (*settle)(struct agent_server *server, struct server_place *place, bool has_failed);
} kinds[OUTBOX_COUNT] = {
    [OUTBOX_READ] = {.settle = judge_again},
    [OUTBOX_JOIN] = {PROPOSE_CLIENT, encode_joins, judge_again},
    [OUTBOX_PRESENCE] = {PROPOSE_REPORT, encode_presence, settle_presence},
    [OUTBOX_REPORT] = {PROPOSE_REPORT, reports_encode, reports_settle},
    [OUTBOX_SETUP] = {PROPOSE_REPORT, setup_encode, setup_settle},
    [OUTBOX_COPY] = {PROPOSE_REPORT, confirmations_encode, confirmations_settle},
    [OUTBOX_DECIDED] = {PROPOSE_REPORT, decided_encode, decided_settle},
    [OUTBOX_BACKLOG] = {PROPOSE_DECISION, decided_encode, decided_settle},
    [OUTBOX_DIFFERENCES] = {PROPOSE_REPORT, differences_encode_batch, differences_settle},
    [OUTBOX_STRAY] = {PROPOSE_REPORT, strays_encode, strays_settle},
    [OUTBOX_LINES] = {PROPOSE_REPORT, lines_encode, lines_settle},
};

static void on_outcome(void *arg, uint64_t kind, const struct outcome *outcome)
{
    struct agent_server *server = arg;
    struct outbox *outbox = &server->outboxes[kind];
    outbox->stage = OUTBOX_ANSWERED;
    outbox->has_failed = outcome->status != STATUS_OK;
    outbox->is_void = !outbox->has_failed && kind != OUTBOX_READ && outcome->result.status != STATUS_OK;
    outbox->index = outbox->has_failed || kind == OUTBOX_READ ? 0 : outcome->result.index;
    agent_server_wake(server);
}

static void send_batch(struct agent_server *server, enum outbox_kind kind)
{
    struct outbox *outbox = &server->outboxes[kind];
    struct waiter waiter = {on_outcome, server, kind};
    struct buffer command;
    struct error ignored; /* the cluster logs why it takes nothing */
    enum status status;
    buffer_init(&command, ENTRY_SIZE_MAX);
    outbox->is_needless = false;
    outbox->sent_ms = server->now_ms;
    if (kinds[kind].encode == NULL) {
        while (outbox_take(outbox) != NULL)
            continue;
        status = cluster_read_index(server->config.cluster, waiter, &ignored);
    } else {
        kinds[kind].encode(server, outbox, &command);
        status =
            command.failed != STATUS_OK || command.size == 0
                ? STATUS_NOT_READY
                : cluster_propose(server->config.cluster, kinds[kind].class, buffer_bytes(&command), waiter, &ignored);
    }
    if (kind == OUTBOX_SETUP && command.size > 0)
        explicit_bzero(command.data, command.size);
    buffer_deinit(&command);
    outbox->stage = outbox->sent.count > 0 || status == STATUS_OK ? OUTBOX_SENT : OUTBOX_IDLE;
    if (status != STATUS_OK && outbox->stage == OUTBOX_SENT)
        on_outcome(server, kind, &(struct outcome){.status = outbox->is_needless ? STATUS_OK : status});
}

void outboxes_send(struct agent_server *server)
{
    for (int kind = 0; kind < OUTBOX_COUNT; kind++) {
        const struct outbox *outbox = &server->outboxes[kind];
        if (outbox->stage == OUTBOX_IDLE && outbox->waiting.count > 0 && server->now_ms >= outbox->retry_ms)
            send_batch(server, kind);
    }
}

static void on_pause_over(uv_timer_t *timer)
{
    struct agent_server *server = timer->data;
    server->outboxes[OUTBOX_BACKLOG].retry_ms = 0;
    agent_server_wake(server);
}

/* Backlogs leave the log to other work for a quarter of the time that their last batch has taken. */
static void pause_backlogs(struct agent_server *server, struct outbox *outbox)
{
    const int64_t share_ms = (server->now_ms - outbox->sent_ms) / 4,
                  pause_ms = share_ms < SERVER_TICK_MS ? share_ms : SERVER_TICK_MS;
    outbox->retry_ms = server->now_ms + pause_ms;
    timer_start(&server->pause, on_pause_over, (uint64_t)pause_ms, 0);
}

void outboxes_settle(struct agent_server *server)
{
    for (int kind = 0; kind < OUTBOX_COUNT; kind++) {
        struct outbox *outbox = &server->outboxes[kind];
        if (outbox->stage != OUTBOX_ANSWERED || outbox->index > server->applied_index)
            continue;
        outbox->stage = OUTBOX_IDLE;
        outbox->retry_ms = outbox->has_failed ? server->now_ms + SERVER_TICK_MS / 2 : 0;
        if (kind == OUTBOX_BACKLOG && !outbox->has_failed)
            pause_backlogs(server, outbox);
        for (struct server_place *place; (place = outbox->sent.first) != NULL;) {
            server_queue_leave(place);
            kinds[kind].settle(server, place, outbox->has_failed);
        }
    }
}

bool outboxes_are_idle(const struct agent_server *server)
{
    for (int kind = 0; kind < OUTBOX_COUNT; kind++)
        if (server->outboxes[kind].stage != OUTBOX_IDLE || server->outboxes[kind].waiting.count > 0)
            return false;
    return true;
}
