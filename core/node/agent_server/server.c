/* The hub on the loop: sockets, timers, and the callbacks of the cluster. */
#include "node/agent_server/server.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "lib/base/address.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/agent_server/listen.h"
#include "node/agent_server/server_internal.h"
#include "replication/cluster/members.h"

enum { STALL_MS = 2000, STARTING_MAX_MS = 2000, LOG_EVERY_MS = 10 * 1000 };
static const char work_name[] = "agents";

static int64_t read_clock(const struct hub *hub)
{
    return (int64_t)(hub->config.clock->monotonic_ns(hub->config.clock->arg) / 1000000);
}

static void update_now(struct hub *hub)
{
    hub->now_ms = read_clock(hub);
}

uint64_t hub_session(const struct hub *hub)
{
    bool is_announced;
    uint64_t session = hub->runner.session(hub->runner.arg, &is_announced);
    return is_announced ? session : 0;
}

enum link_refusal_code hub_obstacle(struct hub *hub, int64_t leaderless_ms, const char **ret_text)
{
    struct cluster_status status;
    struct twin twin;
    cluster_status_get(hub->config.cluster, &status);
    if (status.is_ready)
        hub->led_ms = hub->now_ms;
    *ret_text = "the cluster holds its jobs, because another cluster of the same origin runs them";
    if (status.is_held || (cluster_twin(hub->config.cluster, &twin) && twin.has_precedence))
        return LINK_REFUSED_HELD;
    *ret_text = status.is_removed ? "this node was removed from its cluster" : "this node has no leader";
    if (status.is_removed || (!status.is_ready && hub->now_ms - hub->led_ms >= leaderless_ms))
        return LINK_REFUSED_ELSEWHERE;
    return 0;
}

bool hub_may_spend(const struct hub *hub, int64_t *spent_until_ms, int64_t burst, int64_t every_ms)
{
    int64_t until_ms = *spent_until_ms > hub->now_ms ? *spent_until_ms : hub->now_ms;
    if (until_ms - hub->now_ms >= burst * every_ms)
        return false;
    *spent_until_ms = until_ms + every_ms;
    return true;
}

bool hub_may_log(const struct hub *hub, int64_t *logged_ms)
{
    if (*logged_ms != 0 && hub->now_ms - *logged_ms < LOG_EVERY_MS)
        return false;
    *logged_ms = hub->now_ms;
    return true;
}

static bool is_busy(const struct hub *hub)
{
    return !lanes_are_idle(hub) || hub->transfers.count > 0 || hub->stale_jobs.count > 0;
}

/* --- the loop --- */

static void take_arrivals(struct hub *hub, struct turn_slice slice)
{
    struct arrival arrival;
    while (hub->acceptor != NULL && !turn_slice_is_over(slice) && acceptor_take(hub->acceptor, &arrival)) {
        if (link_session_is_resumed(arrival.session))
            hub->stats.handshakes_resumed++;
        else
            hub->stats.handshakes_full++;
        channel_open(&hub->channels, &arrival, hub->now_ms);
    }
}

static void on_tick(uv_timer_t *timer);

/* Each part has its own slice, so that none starves. */
static bool step(struct hub *hub)
{
    if (hub->is_setup_stale)
        setup_read(hub);
    lanes_settle(hub);
    struct turn_slice slice = turn_slice_begin();
    copies_refresh_jobs(hub, slice);
    bool has_more = turn_slice_is_over(slice);
    slice = turn_slice_begin();
    while (hub->due.first != NULL && !turn_slice_is_over(slice)) {
        struct agent *agent = OWNER_OF(hub->due.first, agent, due);
        hub_queue_leave(&agent->due);
        agent_work(hub, agent);
        channels_flush(&hub->channels, slice);
    }
    attempts_forget_assignment(hub);
    lanes_send(hub);
    has_more |= transfers_work(hub, turn_slice_begin());
    slice = turn_slice_begin();
    take_arrivals(hub, slice);
    channels_flush(&hub->channels, slice);
    return has_more || turn_slice_is_over(slice) || hub->due.count > 0 || hub->channels.dirty.count > 0;
}

static void on_work(uv_idle_t *idle)
{
    struct hub *hub = idle->data;
    struct error ignored; /* all views are in use: the next tick tries again */
    const char *before = turn_switch(work_name);
    (void)uv_idle_stop(idle); /* none of these calls can fail */
    update_now(hub);
    if (state_view_begin(cluster_state(hub->config.cluster), &hub->view, &ignored) == STATUS_OK) {
        if (step(hub))
            hub_wake(hub);
        state_view_end(&hub->view);
    }
    if (!uv_is_active((uv_handle_t *)&hub->tick)) {
        hub->ticked_ms = hub->now_ms;
        timer_start(&hub->tick, on_tick, HUB_TICK_MS, HUB_TICK_MS);
    }
    turn_switch(before);
}

void hub_wake(struct hub *hub)
{
    if (!hub->is_stopped)
        (void)uv_idle_start(&hub->work, on_work);
}

static void on_tick(uv_timer_t *timer)
{
    struct hub *hub = timer->data;
    const char *text, *before = turn_switch(work_name);
    update_now(hub);
    if (hub->now_ms - hub->ticked_ms > STALL_MS)
        hub->judges_from_ms = hub->now_ms + STALL_MS;
    hub->ticked_ms = hub->now_ms;
    enum link_refusal_code obstacle = hub_obstacle(hub, HUB_LEADERLESS_MS, &text);
    if (obstacle != 0)
        agents_refuse_all(hub, obstacle, text);
    channels_resume(&hub->channels, hub->now_ms);
    agents_tick(hub);
    if (hub->is_setup_stale || is_busy(hub) || hub->due.count > 0 || hub->channels.dirty.count > 0)
        hub_wake(hub);
    else if (hub->agents.count == 0)
        (void)uv_timer_stop(timer);
    turn_switch(before);
}

/* A beat needs no step of work, and no view of the state. */
static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct hub *hub = poll->data;
    const char *before = turn_switch(work_name);
    (void)status, (void)events;
    update_now(hub);
    channels_read(&hub->channels, hub->now_ms, turn_slice_begin());
    channels_flush(&hub->channels, turn_slice_begin());
    if (hub->channels.dirty.count > 0)
        hub_wake(hub);
    turn_switch(before);
}

static void on_wakeup(uv_async_t *async)
{
    struct hub *hub = async->data;
    if (hub->context_version == 0)
        lane_add(hub, LANE_SETUP, &hub->setup);
    hub_wake(hub);
}

static void wake_from_thread(void *arg)
{
    (void)uv_async_send(&((struct hub *)arg)->wakeup);
}

/* --- callbacks of the cluster --- */

void hub_keys_changed(struct hub *hub)
{
    hub->is_setup_stale = true;
    hub_wake(hub);
}

static void on_changes(void *arg, const struct state_changes *changes, struct state_position applied)
{
    struct hub *hub = arg;
    hub->runner.changes(hub->runner.arg, changes, applied);
    const char *before = turn_switch(work_name);
    update_now(hub);
    for (uint32_t i = 0; i < changes->count; i++) {
        const struct state_change *change = &changes->items[i];
        if (change->kind == CHANGE_HOST_RUN)
            attempts_changed(hub, change);
        else if (change->kind == CHANGE_HOST && hub->acceptor != NULL)
            agents_host_changed(hub, change->host, change->row);
        else if (change->kind == CHANGE_HOST_SETUP || change->kind == CHANGE_NODE || change->kind == CHANGE_NODE_GONE)
            hub_keys_changed(hub);
        else
            copies_changed(hub, change);
    }
    hub->applied_index = applied.index;
    if (changes->draining)
        hub_keys_changed(hub);
    if (is_busy(hub))
        hub_wake(hub);
    turn_switch(before);
}

/* The first leader has brought this node beyond all that an earlier process can have applied. */
static int64_t newest_stamp_ms(const struct hub *hub)
{
    struct state_view view;
    struct error ignored; /* all attempts count as sent */
    if (state_view_begin(cluster_state(hub->config.cluster), &view, &ignored) != STATUS_OK)
        return INT64_MAX;
    int64_t stamp_ms = view.stamp_ms;
    state_view_end(&view);
    return stamp_ms;
}

static void on_lead(void *arg, bool leading)
{
    struct hub *hub = arg;
    hub->runner.lead(hub->runner.arg, leading);
    if (leading && hub->first_led_ms == 0) {
        hub->first_led_ms = read_clock(hub);
        hub->started_stamp_ms = newest_stamp_ms(hub);
    }
    hub_keys_changed(hub);
}

static uint64_t on_session(void *arg, bool *ret_is_announced)
{
    const struct hub *hub = arg;
    return hub->runner.session(hub->runner.arg, ret_is_announced);
}

static void on_lease(void *arg, int64_t until_ms)
{
    struct hub *hub = arg;
    hub->runner.lease(hub->runner.arg, until_ms);
    if (until_ms > hub->lease_until_ms || hub->lease_until_ms == INT64_MAX)
        hub->lease_until_ms = until_ms;
}

/* The hub has missed changes; each agent compares its attempts anew. */
static void on_reload(void *arg)
{
    struct hub *hub = arg;
    struct cluster_status status;
    hub->runner.reload(hub->runner.arg);
    cluster_status_get(hub->config.cluster, &status);
    hub->applied_index = status.applied_index;
    agents_refuse_all(hub, LINK_REFUSED_ELSEWHERE, "this node was behind its cluster");
    hub_keys_changed(hub);
}

static void on_session_over(void *arg)
{
    struct hub *hub = arg;
    hub->runner.session_over(hub->runner.arg);
    hub->lease_until_ms = 0;
    hub->started_stamp_ms = INT64_MAX;
    agents_refuse_all(hub, LINK_REFUSED_ELSEWHERE, "the lease of this node has ended");
}

struct runner_ops hub_runner_ops(struct hub *hub)
{
    return (struct runner_ops){.changes = on_changes,
                               .lead = on_lead,
                               .session = on_session,
                               .lease = on_lease,
                               .reload = on_reload,
                               .session_over = on_session_over,
                               .arg = hub};
}

/* --- start and stop --- */

enum status hub_new(const struct hub_config *config, struct hub **ret, struct error *err)
{
    struct hub *hub = calloc(1, sizeof *hub);
    if (hub == NULL || uv_async_init(config->loop, &hub->wakeup, on_wakeup) != 0) {
        free(hub);
        return error_set(err, STATUS_NO_MEMORY, "out of memory");
    }
    hub->config = *config;
    hub->started_stamp_ms = INT64_MAX;
    hub->runner = runner_ops(config->runner);
    hub->listeners[0] = hub->listeners[1] = -1;
    hub->channels = (struct channels){
        .epoll_fd = -1, .received = agent_received, .drained = agent_drained, .closed = agent_closed, .arg = hub};
    (void)uv_idle_init(config->loop, &hub->work);
    (void)uv_timer_init(config->loop, &hub->tick);
    (void)uv_timer_init(config->loop, &hub->pause);
    hub->wakeup.data = hub->pause.data = hub->work.data = hub->tick.data = hub;
    map_init(&hub->by_number);
    map_init(&hub->by_serial);
    map_init(&hub->copied_jobs);
    hub_keys_changed(hub);
    *ret = hub;
    return STATUS_OK;
}

/* False for an address that only says "listen everywhere". */
static bool names_a_machine(const struct address *address)
{
    return address_is_callable(address) && strcmp(address->host, "0.0.0.0") != 0 && strcmp(address->host, "::") != 0;
}

static void find_own_addresses(struct hub *hub, uint16_t port)
{
    const struct hub_config *config = &hub->config;
    struct address own, raft;
    for (uint32_t i = 0; i < config->public_address_count; i++)
        (void)link_list_add(hub->own_addresses, sizeof hub->own_addresses, config->public_addresses[i]); /* they fit */
    if (config->public_address_count > 0 || address_split(config->address, &own) != NULL)
        return;
    own.port = port;
    if (!names_a_machine(&own) && config->raft_advertise != NULL &&
        address_split(config->raft_advertise, &raft) == NULL && names_a_machine(&raft))
        own = raft;
    else if (!names_a_machine(&own))
        own.kind = gethostname(own.host, sizeof own.host - 1) == 0 ? ADDRESS_NAME : own.kind;
    (void)snprintf(hub->own_addresses, sizeof hub->own_addresses, own.kind == ADDRESS_IPV6 ? "[%s]:%u" : "%s:%u",
                   own.host, port);
    if (!link_addresses_valid(hub->own_addresses))
        hub->own_addresses[0] = '\0';
}

static enum status open_listeners(struct hub *hub, struct error *err)
{
    const struct hub_config *config = &hub->config;
    uint16_t port = 0;
    enum status status = config->socket != NULL ? hub_listen_unix(config->socket, &hub->listeners[1], err) : STATUS_OK;
    if (status != STATUS_OK || config->address == NULL)
        return status;
    status = hub_listen_tcp(config->address, &hub->listeners[0], &port, err);
    if (status != STATUS_OK)
        return status;
    find_own_addresses(hub, port);
    LOG_INFO("agents can connect", LOG_STRING("address", config->address),
             LOG_STRING("public_address", hub->own_addresses));
    return STATUS_OK;
}

enum status hub_listen(struct hub *hub, struct error *err)
{
    const struct hub_config *config = &hub->config;
    if (config->address == NULL && config->socket == NULL)
        return STATUS_OK;
    enum status status = open_listeners(hub, err);
    if (status != STATUS_OK)
        return status;
    hub->channels.epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (hub->channels.epoll_fd < 0 || uv_poll_init(config->loop, &hub->poll, hub->channels.epoll_fd) != 0)
        return error_set_errno(err, STATUS_IO, errno, "watch the sockets of agents");
    hub->poll.data = hub;
    (void)uv_poll_start(&hub->poll, UV_READABLE, on_readable);
    uint32_t pending = config->max_connections / 8 + 8;
    struct acceptor_config acceptor = {.listeners = {hub->listeners[0], hub->listeners[1]},
                                       .pending_max = pending < ACCEPTOR_PENDING_MAX ? pending : ACCEPTOR_PENDING_MAX,
                                       .wake = wake_from_thread,
                                       .arg = hub};
    return acceptor_start(&acceptor, &hub->acceptor, err);
}

void hub_stop(struct hub *hub)
{
    if (hub->is_stopped)
        return;
    hub->is_stopped = true;
    acceptor_free(hub->acceptor);
    hub->acceptor = NULL;
    if (hub->listeners[1] >= 0)
        (void)unlink(hub->config.socket); /* otherwise the next start replaces it */
    for (int i = 0; i < ACCEPTOR_LISTENERS_MAX; i++)
        if (hub->listeners[i] >= 0)
            (void)close(hub->listeners[i]);
    agents_refuse_all(hub, LINK_REFUSED_ELSEWHERE, "this node is stopping");
    while (hub->channels.all.count > 0) {
        channel_close(&hub->channels, OWNER_OF(hub->channels.all.first, channel, all));
        channels_flush(&hub->channels, turn_slice_begin());
    }
    uv_close((uv_handle_t *)&hub->wakeup, NULL);
    uv_close((uv_handle_t *)&hub->work, NULL);
    uv_close((uv_handle_t *)&hub->tick, NULL);
    uv_close((uv_handle_t *)&hub->pause, NULL);
    if (hub->poll.data != NULL)
        uv_close((uv_handle_t *)&hub->poll, NULL);
}

void hub_free(struct hub *hub)
{
    if (hub == NULL)
        return;
    while (hub->agents.first != NULL)
        agent_free(hub, OWNER_OF(hub->agents.first, agent, all));
    if (hub->channels.epoll_fd >= 0)
        (void)close(hub->channels.epoll_fd);
    map_deinit(&hub->by_number);
    map_deinit(&hub->by_serial);
    map_deinit(&hub->copied_jobs);
    free(hub);
}

/* --- for the API --- */

bool hub_is_starting(const struct hub *hub)
{
    return hub != NULL && hub->config.address != NULL && !hub->is_published &&
           read_clock(hub) - hub->first_led_ms < STARTING_MAX_MS;
}

void hub_stats_get(const struct hub *hub, struct hub_stats *ret)
{
    *ret = hub->stats;
    ret->is_listening = hub->acceptor != NULL;
    ret->connections = hub->channels.all.count;
    ret->connections_max = hub->config.max_connections;
    ret->handshakes_failed = hub->acceptor != NULL ? acceptor_failures(hub->acceptor) : 0;
}

bool hub_host_load(const struct hub *hub, uint64_t serial, struct hub_load *ret)
{
    const struct agent *agent = map_get(&hub->by_serial, &(uint32_t){(uint32_t)serial}, sizeof(uint32_t));
    if (agent == NULL || agent->stage != AGENT_SERVED)
        return false;
    *ret = (struct hub_load){agent->beat.load_thousandths, agent->beat.running, read_clock(hub) - agent->heard_ms};
    return true;
}
