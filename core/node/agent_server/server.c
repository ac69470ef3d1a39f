/* The agent server on the loop: sockets, timers, and the callbacks of the cluster. */
#include "node/agent_server/server.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "lib/base/address.h"
#include "lib/base/clock.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/agent_server/checks.h"
#include "node/agent_server/downloads.h"
#include "node/agent_server/listen.h"
#include "node/agent_server/server_internal.h"
#include "replication/cluster/members.h"

enum { STALL_MS = 2000, STARTING_MAX_MS = 2000, LOG_EVERY_MS = 10 * 1000 };
static const char work_name[] = "agents";

/* A turn has several of them, and the start of any run needs several turns on two nodes. */
static struct turn_slice begin_slice(void)
{
    return turn_slice_of(1000);
}

static void update_now(struct agent_server *server)
{
    server->now_ms = clock_read_monotonic_ms(server->config.clock);
}

uint64_t agent_server_session(const struct agent_server *server)
{
    bool is_announced;
    uint64_t session = server->runner.session(server->runner.arg, &is_announced);
    return is_announced ? session : 0;
}

enum protocol_refusal_code agent_server_obstacle(struct agent_server *server, int64_t leaderless_ms,
                                                 const char **ret_text)
{
    struct cluster_status status;
    struct twin twin;
    cluster_status_get(server->config.cluster, &status);
    if (status.is_ready)
        server->led_ms = server->now_ms;
    *ret_text = "the cluster holds its jobs, because another cluster of the same origin runs them";
    if (status.is_held || (cluster_twin(server->config.cluster, &twin) && twin.has_precedence))
        return PROTOCOL_REFUSED_HELD;
    *ret_text = status.is_removed ? "this node was removed from its cluster" : "this node has no leader";
    if (status.is_removed || (!status.is_ready && server->now_ms - server->led_ms >= leaderless_ms))
        return PROTOCOL_REFUSED_ELSEWHERE;
    return 0;
}

bool agent_server_may_spend(const struct agent_server *server, int64_t *spent_until_ms, int64_t burst, int64_t every_ms)
{
    int64_t until_ms = *spent_until_ms > server->now_ms ? *spent_until_ms : server->now_ms;
    if (until_ms - server->now_ms >= burst * every_ms)
        return false;
    *spent_until_ms = until_ms + every_ms;
    return true;
}

bool agent_server_may_log(const struct agent_server *server, int64_t *logged_ms)
{
    if (*logged_ms != 0 && server->now_ms - *logged_ms < LOG_EVERY_MS)
        return false;
    *logged_ms = server->now_ms;
    return true;
}

static bool is_busy(const struct agent_server *server)
{
    return !outboxes_are_idle(server) || server->transfers.count > 0 || server->stale_jobs.count > 0;
}

/* --- the loop --- */

static void take_arrivals(struct agent_server *server, struct turn_slice slice)
{
    struct arrival arrival;
    while (server->acceptor != NULL && !turn_slice_is_over(slice) && acceptor_take(server->acceptor, &arrival)) {
        if (arrival.is_download) {
            downloads_take(server->downloads, arrival.fd);
            continue;
        }
        if (protocol_session_is_resumed(arrival.session))
            server->stats.handshakes_resumed++;
        else
            server->stats.handshakes_full++;
        channel_open(&server->channels, &arrival, server->now_ms);
    }
}

static void on_tick(uv_timer_t *timer);

/* Each part has its own slice, so that none starves. */
static bool step(struct agent_server *server)
{
    if (server->is_setup_stale)
        setup_read(server);
    outboxes_settle(server);
    struct turn_slice slice = begin_slice();
    copies_refresh_jobs(server, slice);
    bool has_more = turn_slice_is_over(slice);
    slice = begin_slice();
    while (server->due.first != NULL && !turn_slice_is_over(slice)) {
        struct agent *agent = OWNER_OF(server->due.first, agent, due);
        server_queue_leave(&agent->due);
        agent_work(server, agent);
        channels_flush(&server->channels, slice);
    }
    attempts_forget_assignment(server);
    outboxes_send(server);
    has_more |= transfers_work(server, begin_slice());
    slice = begin_slice();
    take_arrivals(server, slice);
    channels_flush(&server->channels, slice);
    return has_more || turn_slice_is_over(slice) || server->due.count > 0 || server->channels.dirty.count > 0;
}

static void on_work(uv_idle_t *idle)
{
    struct agent_server *server = idle->data;
    struct error ignored; /* all views are in use: the next tick tries again */
    const char *before = turn_switch(work_name);
    (void)uv_idle_stop(idle); /* none of these calls can fail */
    update_now(server);
    if (state_view_begin(cluster_state(server->config.cluster), &server->view, &ignored) == STATUS_OK) {
        if (step(server))
            agent_server_wake(server);
        state_view_end(&server->view);
    }
    if (!uv_is_active((uv_handle_t *)&server->tick)) {
        server->ticked_ms = server->now_ms;
        timer_start(&server->tick, on_tick, SERVER_TICK_MS, SERVER_TICK_MS);
    }
    turn_switch(before);
}

void agent_server_wake(struct agent_server *server)
{
    if (!server->is_stopped)
        (void)uv_idle_start(&server->work, on_work);
}

static void on_tick(uv_timer_t *timer)
{
    struct agent_server *server = timer->data;
    const char *text, *before = turn_switch(work_name);
    update_now(server);
    if (server->now_ms - server->ticked_ms > STALL_MS)
        server->judges_from_ms = server->now_ms + STALL_MS;
    server->ticked_ms = server->now_ms;
    enum protocol_refusal_code obstacle = agent_server_obstacle(server, SERVER_LEADERLESS_MS, &text);
    if (obstacle != 0)
        agents_refuse_all(server, obstacle, text);
    channels_resume(&server->channels, server->now_ms);
    agents_tick(server);
    if (server->is_setup_stale || is_busy(server) || server->due.count > 0 || server->channels.dirty.count > 0)
        agent_server_wake(server);
    else if (server->agents.count == 0)
        (void)uv_timer_stop(timer);
    turn_switch(before);
}

/* A beat needs no step of work, and no view of the state. */
static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct agent_server *server = poll->data;
    const char *before = turn_switch(work_name);
    (void)status, (void)events;
    update_now(server);
    channels_read(&server->channels, server->now_ms, begin_slice());
    channels_flush(&server->channels, begin_slice());
    if (server->channels.dirty.count > 0)
        agent_server_wake(server);
    turn_switch(before);
}

static void on_wakeup(uv_async_t *async)
{
    struct agent_server *server = async->data;
    if (server->context_version == 0)
        outbox_add(server, OUTBOX_SETUP, &server->setup);
    agent_server_wake(server);
}

static void wake_from_thread(void *arg)
{
    (void)uv_async_send(&((struct agent_server *)arg)->wakeup);
}

/* --- callbacks of the cluster --- */

void agent_server_keys_changed(struct agent_server *server)
{
    server->is_setup_stale = true;
    agent_server_wake(server);
}

static void on_changes(void *arg, const struct state_changes *changes, struct state_position applied)
{
    struct agent_server *server = arg;
    server->runner.changes(server->runner.arg, changes, applied);
    const char *before = turn_switch(work_name);
    update_now(server);
    for (uint32_t i = 0; i < changes->count; i++) {
        const struct state_change *change = &changes->items[i];
        if (change->kind == CHANGE_HOST_RUN)
            attempts_changed(server, change);
        else if (change->kind == CHANGE_HOST && server->acceptor != NULL)
            agents_host_changed(server, change->host, change->row);
        else if (change->kind == CHANGE_HOST_SETUP || change->kind == CHANGE_NODE || change->kind == CHANGE_NODE_GONE)
            agent_server_keys_changed(server);
        else
            copies_changed(server, change);
    }
    server->applied_index = applied.index;
    if (changes->draining)
        agent_server_keys_changed(server);
    if (is_busy(server))
        agent_server_wake(server);
    turn_switch(before);
}

/* The first leader has brought this node beyond all that an earlier process can have applied. */
static int64_t newest_stamp_ms(const struct agent_server *server)
{
    struct state_view view;
    struct error ignored; /* all attempts count as sent */
    if (state_view_begin(cluster_state(server->config.cluster), &view, &ignored) != STATUS_OK)
        return INT64_MAX;
    int64_t stamp_ms = view.stamp_ms;
    state_view_end(&view);
    return stamp_ms;
}

static void on_lead(void *arg, bool leading)
{
    struct agent_server *server = arg;
    server->runner.lead(server->runner.arg, leading);
    if (leading && server->first_led_ms == 0) {
        server->first_led_ms = clock_read_monotonic_ms(server->config.clock);
        server->started_stamp_ms = newest_stamp_ms(server);
    }
    agent_server_keys_changed(server);
}

static uint64_t on_session(void *arg, bool *ret_is_announced)
{
    const struct agent_server *server = arg;
    return server->runner.session(server->runner.arg, ret_is_announced);
}

static void on_lease(void *arg, int64_t until_ms)
{
    struct agent_server *server = arg;
    server->runner.lease(server->runner.arg, until_ms);
    if (until_ms > server->lease_until_ms || server->lease_until_ms == INT64_MAX)
        server->lease_until_ms = until_ms;
}

/* The agent server has missed changes; each agent compares its attempts anew. */
static void on_reload(void *arg)
{
    struct agent_server *server = arg;
    struct cluster_status status;
    server->runner.reload(server->runner.arg);
    cluster_status_get(server->config.cluster, &status);
    server->applied_index = status.applied_index;
    agents_refuse_all(server, PROTOCOL_REFUSED_ELSEWHERE, "this node was behind its cluster");
    agent_server_keys_changed(server);
}

static void on_session_over(void *arg)
{
    struct agent_server *server = arg;
    server->runner.session_over(server->runner.arg);
    server->lease_until_ms = 0;
    server->started_stamp_ms = INT64_MAX;
    agents_refuse_all(server, PROTOCOL_REFUSED_ELSEWHERE, "the lease of this node has ended");
}

struct runner_ops agent_server_runner_ops(struct agent_server *server)
{
    return (struct runner_ops){.changes = on_changes,
                               .lead = on_lead,
                               .session = on_session,
                               .lease = on_lease,
                               .reload = on_reload,
                               .session_over = on_session_over,
                               .arg = server};
}

/* --- start and stop --- */

enum status agent_server_new(const struct agent_server_config *config, struct agent_server **ret, struct error *err)
{
    struct agent_server *server = calloc(1, sizeof *server);
    if (server == NULL || uv_async_init(config->loop, &server->wakeup, on_wakeup) != 0) {
        free(server);
        return error_no_memory(err);
    }
    server->config = *config;
    server->started_stamp_ms = INT64_MAX;
    server->runner = runner_ops(config->runner);
    server->listeners[0] = server->listeners[1] = -1;
    server->channels = (struct channels){
        .epoll_fd = -1, .received = agent_received, .drained = agent_drained, .closed = agent_closed, .arg = server};
    (void)uv_idle_init(config->loop, &server->work);
    (void)uv_timer_init(config->loop, &server->tick);
    (void)uv_timer_init(config->loop, &server->pause);
    server->wakeup.data = server->pause.data = server->work.data = server->tick.data = server;
    map_init(&server->by_number);
    map_init(&server->by_serial);
    map_init(&server->copied_jobs);
    agent_server_keys_changed(server);
    *ret = server;
    return STATUS_OK;
}

/* False for an address that only says "listen everywhere". */
static bool names_a_machine(const struct address *address)
{
    return address_is_callable(address) && strcmp(address->host, "0.0.0.0") != 0 && strcmp(address->host, "::") != 0;
}

static void find_own_addresses(struct agent_server *server, uint16_t port)
{
    const struct agent_server_config *config = &server->config;
    struct address own, raft;
    for (uint32_t i = 0; i < config->public_address_count; i++)
        (void)protocol_list_add(server->own_addresses, sizeof server->own_addresses,
                                config->public_addresses[i]); /* they fit */
    if (config->public_address_count > 0 || address_split(config->address, &own) != NULL)
        return;
    own.port = port;
    if (!names_a_machine(&own) && config->raft_advertise != NULL &&
        address_split(config->raft_advertise, &raft) == NULL && names_a_machine(&raft))
        own = raft;
    else if (!names_a_machine(&own))
        own.kind = gethostname(own.host, sizeof own.host - 1) == 0 ? ADDRESS_NAME : own.kind;
    (void)snprintf(server->own_addresses, sizeof server->own_addresses, own.kind == ADDRESS_IPV6 ? "[%s]:%u" : "%s:%u",
                   own.host, port);
    if (!protocol_addresses_valid(server->own_addresses))
        server->own_addresses[0] = '\0';
}

void agent_server_follow_address(struct agent_server *server)
{
    struct address old;
    const bool is_derived = server->config.public_address_count == 0 && server->config.raft_advertise != NULL;
    if (!is_derived || address_split(server->own_addresses, &old) != NULL)
        return;

    char before[sizeof server->own_addresses];
    memcpy(before, server->own_addresses, sizeof before);
    find_own_addresses(server, old.port);
    if (strcmp(before, server->own_addresses) == 0)
        return;
    server->is_setup_stale = true;
    agent_server_wake(server);
}

static enum status open_listeners(struct agent_server *server, struct error *err)
{
    const struct agent_server_config *config = &server->config;
    uint16_t port = 0;
    enum status status =
        config->socket != NULL ? agent_server_listen_unix(config->socket, &server->listeners[1], err) : STATUS_OK;
    if (status != STATUS_OK || config->address == NULL)
        return status;
    status = agent_server_listen_tcp(config->address, &server->listeners[0], &port, err);
    if (status != STATUS_OK)
        return status;
    find_own_addresses(server, port);
    LOG_INFO("agents can connect", LOG_STRING("address", config->address),
             LOG_STRING("public_address", server->own_addresses));
    const uint32_t downloads = config->max_connections / 16 + 2;
    return downloads_new(config->loop, config->install_directory, downloads < DOWNLOADS_MAX ? downloads : DOWNLOADS_MAX,
                         &server->downloads, err);
}

enum status agent_server_listen(struct agent_server *server, struct error *err)
{
    const struct agent_server_config *config = &server->config;
    if (config->address == NULL && config->socket == NULL)
        return STATUS_OK;
    enum status status = open_listeners(server, err);
    if (status != STATUS_OK)
        return status;
    server->channels.epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    if (server->channels.epoll_fd < 0 || uv_poll_init(config->loop, &server->poll, server->channels.epoll_fd) != 0)
        return error_set_errno(err, STATUS_IO, errno, "watch the sockets of agents");
    server->poll.data = server;
    (void)uv_poll_start(&server->poll, UV_READABLE, on_readable);
    uint32_t pending = config->max_connections / 8 + 8;
    struct acceptor_config acceptor = {.listeners = {server->listeners[0], server->listeners[1]},
                                       .pending_max = pending < ACCEPTOR_PENDING_MAX ? pending : ACCEPTOR_PENDING_MAX,
                                       .wake = wake_from_thread,
                                       .arg = server};
    return acceptor_start(&acceptor, &server->acceptor, err);
}

void agent_server_stop(struct agent_server *server)
{
    if (server->is_stopped)
        return;
    server->is_stopped = true;
    agent_checks_expire(server, INT64_MAX);
    acceptor_free(server->acceptor);
    server->acceptor = NULL;
    downloads_stop(server->downloads);
    if (server->listeners[1] >= 0)
        (void)unlink(server->config.socket); /* otherwise the next start replaces it */
    for (int i = 0; i < ACCEPTOR_LISTENERS_MAX; i++)
        if (server->listeners[i] >= 0)
            (void)close(server->listeners[i]);
    agents_refuse_all(server, PROTOCOL_REFUSED_ELSEWHERE, "this node is stopping");
    while (server->channels.all.count > 0) {
        channel_close(&server->channels, OWNER_OF(server->channels.all.first, channel, all));
        channels_flush(&server->channels, begin_slice());
    }
    uv_close((uv_handle_t *)&server->wakeup, NULL);
    uv_close((uv_handle_t *)&server->work, NULL);
    uv_close((uv_handle_t *)&server->tick, NULL);
    uv_close((uv_handle_t *)&server->pause, NULL);
    if (server->poll.data != NULL)
        uv_close((uv_handle_t *)&server->poll, NULL);
}

void agent_server_free(struct agent_server *server)
{
    if (server == NULL)
        return;
    while (server->agents.first != NULL)
        agent_free(server, OWNER_OF(server->agents.first, agent, all));
    if (server->channels.epoll_fd >= 0)
        (void)close(server->channels.epoll_fd);
    downloads_free(server->downloads);
    map_deinit(&server->by_number);
    map_deinit(&server->by_serial);
    map_deinit(&server->copied_jobs);
    free(server);
}

/* --- for the API --- */

bool agent_server_is_starting(const struct agent_server *server)
{
    return server != NULL && server->config.address != NULL && !server->is_published &&
           clock_read_monotonic_ms(server->config.clock) - server->first_led_ms < STARTING_MAX_MS;
}

const char *agent_server_addresses(const struct agent_server *server)
{
    return server != NULL && !server->is_stopped ? server->own_addresses : "";
}

void agent_server_stats_get(const struct agent_server *server, struct agent_server_stats *ret)
{
    *ret = server->stats;
    ret->is_listening = server->acceptor != NULL;
    ret->connections = server->channels.all.count;
    ret->connections_max = server->config.max_connections;
    ret->handshakes_failed = server->acceptor != NULL ? acceptor_failures(server->acceptor) : 0;
}
