/* Proposes joins, presence and reports in batches, and settles them once this node has applied them. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/agent_server/server_internal.h"

enum { PRESENCES_MAX = 256 }; /* with the longest facts, they fill half a log entry */

void lane_add(struct hub *hub, enum lane_kind kind, struct hub_place *place)
{
    hub_queue_add(&hub->lanes[kind].waiting, place);
    hub_wake(hub);
}

struct hub_place *lane_take(struct lane *lane)
{
    struct hub_place *place = lane->sent.count < HOST_BATCH_MAX ? lane->waiting.first : NULL;
    if (place != NULL)
        hub_queue_add(&lane->sent, place);
    return place;
}

/* --- joins --- */

static void encode_joins(struct hub *hub, struct lane *lane, struct buffer *out)
{
    struct host_join *items = malloc(HOST_BATCH_MAX * sizeof *items);
    struct hub_place *place;
    uint32_t count = 0;
    (void)hub;
    while (items != NULL && (place = lane_take(lane)) != NULL)
        items[count++] = OWNER_OF(place, agent, place)->identity;
    if (count > 0) {
        host_join_encode(items, count, out);
        LOG_INFO("hosts join", LOG_U64("count", count), LOG_STRING("first", items[0].name));
    }
    free(items);
}

static void judge_again(struct hub *hub, struct hub_place *place, bool has_failed)
{
    struct agent *agent = OWNER_OF(place, agent, place);
    if (has_failed) {
        agent_refuse(hub, agent, LINK_REFUSED_ELSEWHERE, "this node cannot reach the leader, or its disk is full");
        return;
    }
    agent->is_confirmed = true;
    agent_set_stage(hub, agent, AGENT_NEW);
    agent_wake(hub, agent);
}

/* --- presence --- */

static struct bytes texts_of_list(const char *list, char out[LINK_LIST_SIZE])
{
    size_t size = 0;
    while (size < LINK_LIST_SIZE && link_list_next(&list, out + size, LINK_LIST_SIZE - size))
        size += strlen(out + size) + 1;
    return (struct bytes){out, size};
}

static void describe(const struct hub *hub, struct agent *agent, struct host_presence *ret,
                     char lists[2][LINK_LIST_SIZE])
{
    *ret = (struct host_presence){.kind = PRESENCE_LOST, .host = agent->serial, .link = agent->number};
    if (agent->stage == AGENT_GONE) {
        if (hub->now_ms - agent->heard_ms < LINK_SILENCE_MS)
            ret->kind = PRESENCE_AWAY;
        ret->sent_until_ms = agent->sent_until_ms;
        return;
    }
    ret->kind = agent->stage == AGENT_SERVED ? PRESENCE_FACTS : PRESENCE_UP;
    ret->facts = (struct host_facts){.feature_level = agent->level,
                                     .is_paused = agent->facts.is_paused,
                                     .executors = texts_of_list(agent->facts.executors, lists[0]),
                                     .users = texts_of_list(agent->facts.users, lists[1])};
    memcpy(ret->facts.system, agent->facts.system, LINK_FACT_SIZE);
    memcpy(ret->facts.architecture, agent->facts.architecture, LINK_FACT_SIZE);
    memcpy(ret->facts.version, agent->facts.version, LINK_FACT_SIZE);
    agent->is_new_facts = false;
    if (ret->kind != PRESENCE_UP)
        return;
    memcpy(ret->public_key, agent->identity.public_key, HOST_KEY_SIZE);
    (void)snprintf(ret->node, sizeof ret->node, "%s", cluster_node_id(hub->config.cluster));
    memcpy(ret->address, agent->channel->arrival.peer, ACCEPTOR_PEER_SIZE);
    ret->session = (int64_t)hub_session(hub);
    ret->incarnation = agent->incarnation;
    ret->grace_ms = hub->config.grace_ms;
}

static void encode_presence(struct hub *hub, struct lane *lane, struct buffer *out)
{
    struct {
        struct host_presence items[PRESENCES_MAX];
        char lists[PRESENCES_MAX][2][LINK_LIST_SIZE];
    } *batch = malloc(sizeof *batch);
    struct hub_place *place;
    uint32_t count = 0;
    for (; batch != NULL && count < PRESENCES_MAX && (place = lane_take(lane)) != NULL; count++)
        describe(hub, OWNER_OF(place, agent, place), &batch->items[count], batch->lists[count]);
    if (count > 0)
        host_presence_encode(batch->items, count, out);
    free(batch);
}

/* The next tick repeats a failed `away` or `lost`. */
static void settle_presence(struct hub *hub, struct hub_place *place, bool has_failed)
{
    struct agent *agent = OWNER_OF(place, agent, place);
    if (agent->stage == AGENT_ANNOUNCING && !agent->is_up)
        agent_refuse(hub, agent, LINK_REFUSED_ELSEWHERE, "the leader has not accepted this link");
    agent->is_new_facts |= has_failed;
}

/* --- all lanes --- */

static const struct {
    enum proposal_class class;
    void (*encode)(struct hub *hub, struct lane *lane, struct buffer *out); /* NULL: a linearizable read */
    void (*settle)(struct hub *hub, struct hub_place *place, bool has_failed);
} kinds[LANE_COUNT] = {
    [LANE_READ] = {.settle = judge_again},
    [LANE_JOIN] = {PROPOSE_CLIENT, encode_joins, judge_again},
    [LANE_PRESENCE] = {PROPOSE_REPORT, encode_presence, settle_presence},
    [LANE_REPORT] = {PROPOSE_REPORT, reports_encode, reports_settle},
    [LANE_SETUP] = {PROPOSE_REPORT, setup_encode, setup_settle},
    [LANE_COPY] = {PROPOSE_REPORT, confirmations_encode, confirmations_settle},
    [LANE_DECIDED] = {PROPOSE_REPORT, decided_encode, decided_settle},
    [LANE_BACKLOG] = {PROPOSE_DECISION, decided_encode, decided_settle},
};

static void on_outcome(void *arg, uint64_t kind, const struct outcome *outcome)
{
    struct hub *hub = arg;
    struct lane *lane = &hub->lanes[kind];
    lane->stage = LANE_ANSWERED;
    lane->has_failed = outcome->status != STATUS_OK;
    lane->is_void = !lane->has_failed && kind != LANE_READ && outcome->result.status != STATUS_OK;
    lane->index = lane->has_failed || kind == LANE_READ ? 0 : outcome->result.index;
    hub_wake(hub);
}

static void send_batch(struct hub *hub, enum lane_kind kind)
{
    struct lane *lane = &hub->lanes[kind];
    struct waiter waiter = {on_outcome, hub, kind};
    struct buffer command;
    struct error ignored; /* the cluster logs why it takes nothing */
    enum status status;
    buffer_init(&command, ENTRY_SIZE_MAX);
    lane->is_needless = false;
    lane->sent_ms = hub->now_ms;
    if (kinds[kind].encode == NULL) {
        while (lane_take(lane) != NULL)
            continue;
        status = cluster_read_index(hub->config.cluster, waiter, &ignored);
    } else {
        kinds[kind].encode(hub, lane, &command);
        status =
            command.failed != STATUS_OK || command.size == 0
                ? STATUS_NOT_READY
                : cluster_propose(hub->config.cluster, kinds[kind].class, buffer_bytes(&command), waiter, &ignored);
    }
    if (kind == LANE_SETUP && command.size > 0)
        explicit_bzero(command.data, command.size);
    buffer_deinit(&command);
    lane->stage = lane->sent.count > 0 || status == STATUS_OK ? LANE_SENT : LANE_IDLE;
    if (status != STATUS_OK && lane->stage == LANE_SENT)
        on_outcome(hub, kind, &(struct outcome){.status = lane->is_needless ? STATUS_OK : status});
}

void lanes_send(struct hub *hub)
{
    for (int kind = 0; kind < LANE_COUNT; kind++) {
        const struct lane *lane = &hub->lanes[kind];
        if (lane->stage == LANE_IDLE && lane->waiting.count > 0 && hub->now_ms >= lane->retry_ms)
            send_batch(hub, kind);
    }
}

static void on_pause_over(uv_timer_t *timer)
{
    struct hub *hub = timer->data;
    hub->lanes[LANE_BACKLOG].retry_ms = 0;
    hub_wake(hub);
}

/* Backlogs leave the log to other work for as long as their last batch has taken. */
static void pause_backlogs(struct hub *hub, struct lane *lane)
{
    const int64_t taken_ms = hub->now_ms - lane->sent_ms, pause_ms = taken_ms < HUB_TICK_MS ? taken_ms : HUB_TICK_MS;
    lane->retry_ms = hub->now_ms + pause_ms;
    timer_start(&hub->pause, on_pause_over, (uint64_t)pause_ms, 0);
}

void lanes_settle(struct hub *hub)
{
    for (int kind = 0; kind < LANE_COUNT; kind++) {
        struct lane *lane = &hub->lanes[kind];
        if (lane->stage != LANE_ANSWERED || lane->index > hub->applied_index)
            continue;
        lane->stage = LANE_IDLE;
        lane->retry_ms = lane->has_failed ? hub->now_ms + HUB_TICK_MS / 2 : 0;
        if (kind == LANE_BACKLOG && !lane->has_failed)
            pause_backlogs(hub, lane);
        for (struct hub_place *place; (place = lane->sent.first) != NULL;) {
            hub_queue_leave(place);
            kinds[kind].settle(hub, place, lane->has_failed);
        }
    }
}

bool lanes_are_idle(const struct hub *hub)
{
    for (int kind = 0; kind < LANE_COUNT; kind++)
        if (hub->lanes[kind].stage != LANE_IDLE || hub->lanes[kind].waiting.count > 0)
            return false;
    return true;
}
