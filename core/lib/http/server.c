/* Start and end of the server: slots and tokens, the timer for deadlines, draining and closing. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/system_clock.h"
#include "lib/base/timer.h"
#include "lib/http/http_internal.h"
#include "lib/tls/tls.h"

/* --- lists --- */

void list_init(struct list *l)
{
    l->next = l->previous = l;
}

void list_remove(struct list *node)
{
    node->previous->next = node->next;
    node->next->previous = node->previous;
    list_init(node);
}

void list_append(struct list *l, struct list *node)
{
    list_remove(node);
    node->previous = l->previous;
    node->next = l;
    l->previous->next = node;
    l->previous = node;
}

bool list_is_empty(const struct list *l)
{
    return l->next == l;
}

#define CONNECTION_OF(link_, member)                                                                                   \
    ((struct connection *)(void *)((char *)(link_)-offsetof(struct connection, member)))

/* --- slots and tokens --- */

static bool slots_grow(struct http_server *server)
{
    uint32_t count = server->slot_count == 0 ? 64 : server->slot_count * 2;
    if (!ARRAY_RESIZE(&server->slots, count))
        return false;
    for (uint32_t i = server->slot_count; i < count; i++)
        server->slots[i] = (struct slot){.next_free = i + 1};
    server->slot_free = server->slot_count;
    server->slot_count = count;
    return true;
}

bool server_slot_take(struct http_server *server, struct connection *connection)
{
    if (server->slot_free == server->slot_count && !slots_grow(server))
        return false;
    connection->slot = server->slot_free;
    struct slot *slot = &server->slots[connection->slot];
    server->slot_free = slot->next_free;
    slot->connection = connection;
    return true;
}

void server_slot_give(struct http_server *server, struct connection *connection)
{
    struct slot *slot = &server->slots[connection->slot];
    assert(slot->connection == connection);
    slot->connection = NULL;
    slot->generation++;
    slot->next_free = server->slot_free;
    server->slot_free = connection->slot;
}

struct connection *server_find(const struct http_server *server, struct http_token token, enum connection_state state)
{
    if (token.slot >= server->slot_count || server->slots[token.slot].generation != token.generation)
        return NULL;
    struct connection *connection = server->slots[token.slot].connection;
    return connection != NULL && connection->state == state ? connection : NULL;
}

bool http_token_live(const struct http_server *server, struct http_token token)
{
    return server_find(server, token, CONNECTION_WAITING) != NULL;
}

void http_respond(struct http_server *server, struct http_token token, const struct http_response *response)
{
    struct connection *connection = server_find(server, token, CONNECTION_WAITING);
    if (connection == NULL) {
        free(response->body_owned);
        if (response->has_file)
            (void)close(response->file); /* opened read-only */
        return;
    }
    if (!response->compresses || !compress_answer(connection, response))
        connection_answer(connection, response);
}

/* --- the tick --- */

static void expire_in_order(struct http_server *server, enum connection_state state, uint64_t now)
{
    struct list *l = &server->deadlines[state];
    while (!list_is_empty(l)) {
        struct connection *connection = CONNECTION_OF(l->next, deadline_link);
        if (connection->deadline_ms > now)
            return;
        /* Removes the connection from the list, or moves it to the end with a later deadline. */
        connection_expire(connection);
    }
}

/* Progress extends the deadlines of bodies and writes, so these lists are unsorted; they are short. */
static void expire_bodies(struct http_server *server, uint64_t now)
{
    struct list *l = &server->deadlines[CONNECTION_BODY];
    for (struct list *at = l->next, *next; at != l; at = next) {
        struct connection *connection = CONNECTION_OF(at, deadline_link);
        next = at->next;
        if (connection->deadline_ms + (connection->body.size + connection->body_left_out) * 1000 / HTTP_BODY_RATE_MIN <=
            now)
            connection_expire(connection);
    }
}

static void expire_writes(struct http_server *server, uint64_t now)
{
    struct list *l = &server->write_deadlines;
    for (struct list *at = l->next, *next; at != l; at = next) {
        struct connection *connection = CONNECTION_OF(at, write_link);
        next = at->next;
        connection_output_tick(connection);
        if (connection->write_deadline_ms <= now)
            connection_write_expire(connection);
    }
}

static void expire_lifetimes(struct http_server *server, uint64_t now)
{
    const uint64_t lifetime_ms = (uint64_t)server->config.limits.lifetime_ms;
    for (uint32_t i = 0; lifetime_ms > 0 && i < server->slot_count; i++) {
        struct connection *connection = server->slots[i].connection;
        if (connection != NULL && now - connection->accepted_ms >= lifetime_ms)
            connection_close(connection);
    }
}

static void tick(uv_timer_t *timer)
{
    struct http_server *server = timer->data;
    uint64_t now = timer_now_ms(server->config.loop);
    if (server->is_accept_owed)
        listeners_retry(server);
    expire_in_order(server, CONNECTION_IDLE, now);
    expire_in_order(server, CONNECTION_SECURING, now);
    expire_in_order(server, CONNECTION_HEADER, now);
    expire_in_order(server, CONNECTION_DRAINING, now);
    expire_bodies(server, now);
    expire_writes(server, now);
    expire_lifetimes(server, now);
}

void server_start_tick(struct http_server *server)
{
    if (server->is_tick_running || server->is_closing)
        return;
    server->is_tick_running = true;
    timer_start(&server->tick, tick, TICK_MS, TICK_MS);
}

/* --- connections whose next request may be parsed --- */

/* Of several equal ones, the connection that has waited longest. */
static struct connection *slowest_reader(struct http_server *server)
{
    struct connection *slowest = NULL;
    for (struct list *at = server->write_deadlines.next; at != &server->write_deadlines; at = at->next) {
        struct connection *connection = CONNECTION_OF(at, write_link);
        if (slowest == NULL || connection->taken_lately < slowest->taken_lately)
            slowest = connection;
    }
    return slowest;
}

static void shed_output(struct http_server *server)
{
    while (server->output_bytes > server->config.limits.max_output_total_bytes) {
        struct connection *slowest = slowest_reader(server);
        assert(slowest != NULL);
        server->stats.connections_shed++;
        connection_close(slowest);
    }
}

bool server_has_time(struct http_server *server)
{
    uint64_t now_ns = clock_monotonic_ns();
    if (server->turn_ends_ns == 0)
        server->turn_ends_ns = now_ns + HTTP_TURN_MS * UINT64_C(1000000);
    return now_ns < server->turn_ends_ns;
}

/* After a pause of the whole process the requests are old, but soon done: they are late only if others were late for
 * LATE_GRACE_MS without a break. Then the server handles one of two, and of those that have waited longer one of four,
 * eight and so on. So the queue stops growing, however cheap a refusal is. */
bool server_is_late(struct http_server *server)
{
    const uint64_t now = timer_now_ms(server->config.loop);
    if (server->waited_ms <= HTTP_WAIT_MAX_MS) {
        server->late_since_ms = 0;
        return false;
    }
    if (server->late_since_ms == 0)
        server->late_since_ms = now;
    if (now - server->late_since_ms < LATE_GRACE_MS)
        return false;
    const uint64_t halvings = 1 + (server->waited_ms - HTTP_WAIT_MAX_MS) / LATE_STEP_MS;
    return server->late_count++ % (1U << (halvings < LATE_HALVINGS_MAX ? halvings : LATE_HALVINGS_MAX)) != 0;
}

static void end_turn(uv_check_t *check)
{
    struct http_server *server = check->data;
    server->turn_ends_ns = 0;
}

static void run_ready(uv_idle_t *idle)
{
    struct http_server *server = idle->data;
    shed_output(server);
    while (!list_is_empty(&server->ready) && server_has_time(server)) {
        struct connection *connection = CONNECTION_OF(server->ready.next, ready_link);
        list_remove(&connection->ready_link);
        server->waited_ms = timer_now_ms(server->config.loop) - connection->ready_since_ms;
        connection_resume(connection);
    }
    server->waited_ms = 0;
    if (list_is_empty(&server->ready))
        (void)uv_idle_stop(idle); /* always 0 */
}

/* Deferred to the next turn, because the caller may be iterating over the connections. */
void server_output_grown(struct http_server *server)
{
    if (server->output_bytes > server->config.limits.max_output_total_bytes && !server->is_closing)
        (void)uv_idle_start(&server->resume, run_ready); /* fails only without a callback */
}

void server_make_ready(struct http_server *server, struct connection *connection)
{
    if (!list_is_empty(&connection->ready_link))
        return;
    list_append(&server->ready, &connection->ready_link);
    connection->ready_since_ms = connection_now(connection);
    if (!server->is_closing)
        (void)uv_idle_start(&server->resume, run_ready); /* fails only without a callback */
}

/* --- life --- */

static bool limits_are_sound(const struct http_limits *l)
{
    return l->header_timeout_ms > 0 && l->body_timeout_ms > 0 && l->idle_timeout_ms > 0 && l->write_timeout_ms > 0 &&
           l->max_connections > 0 && l->max_connections_per_ip > 0;
}

static void server_init(struct http_server *server, const struct http_server_config *config)
{
    static const uint64_t time_bounds_us[] = {500,    1000,   2500,    5000,    10000,   25000,    50000,        100000,
                                              250000, 500000, 1000000, 2500000, 5000000, 10000000, HISTOGRAM_END};
    server->config = *config;
    if (config->limits.max_files == 0)
        server->config.limits.max_files = HTTP_FILES_MAX;
    for (int i = 0; i < CONNECTION_STATE_COUNT; i++)
        list_init(&server->deadlines[i]);
    list_init(&server->write_deadlines);
    list_init(&server->ready);
    map_init(&server->addresses);
    /* The batch is sent at BATCH_FLUSH_SIZE; the rest is space for the one response that exceeds it. */
    buffer_init(&server->batch, 1 << 20);
    buffer_init(&server->single, 1 << 20);
    buffer_init(&server->problem, 64 * 1024);
    buffer_init(&server->plain, 2 * READ_BUFFER_SIZE); /* one read, with space for the next record */
    buffer_init(&server->wire, 2 * READ_BUFFER_SIZE);
    server->stats.certificate_expires_s = INT64_MAX;
    server->stats.request_times.bounds_us = time_bounds_us;
    id_source_init(&server->ids, 0);
    server->date_second = INT64_MIN;
}

enum status http_server_new(const struct http_server_config *config, struct http_server **ret, struct error *err)
{
    assert(config->loop != NULL && config->handler != NULL);
    if (!limits_are_sound(&config->limits))
        return error_set(err, STATUS_INVALID, "HTTP limits: time-outs and connection counts must be above zero");
    struct http_server *server = calloc(1, sizeof *server);
    if (server == NULL)
        return error_set(err, STATUS_NO_MEMORY, "HTTP server: out of memory");
    server_init(server, config);
    (void)uv_timer_init(config->loop, &server->tick); /* all always 0 */
    (void)uv_idle_init(config->loop, &server->resume);
    (void)uv_check_init(config->loop, &server->turn);
    (void)uv_check_start(&server->turn, end_turn);
    uv_unref((uv_handle_t *)&server->turn);
    server->tick.data = server->resume.data = server->turn.data = server;
    server->handle_count = 3;
    server_spares_init(server);
    *ret = server;
    return STATUS_OK;
}

void http_server_set_tls(struct http_server *server, struct tls_context *tls)
{
    assert(server->config.limits.handshake_timeout_ms > 0);
    tls_context_free(server->tls);
    server->tls = tls;
    server->stats.certificate_expires_s = tls_context_expires_s(tls);
    server->stats.certificate_begins_s = tls_context_begins_s(tls);
}

void http_server_drain(struct http_server *server)
{
    if (server->is_draining || server->is_closing)
        return;
    server->is_draining = true;
    listeners_close(server);
    for (uint32_t i = 0; i < server->slot_count; i++) {
        if (server->slots[i].connection != NULL)
            connection_drain(server->slots[i].connection);
    }
}

static void server_free(struct http_server *server)
{
    server_spares_close(server);
    map_deinit(&server->addresses);
    buffer_deinit(&server->batch);
    buffer_deinit(&server->single);
    buffer_deinit(&server->problem);
    buffer_deinit(&server->plain);
    buffer_deinit(&server->wire);
    tls_context_free(server->tls);
    free(server->slots);
    free(server);
}

void server_handle_closed(struct http_server *server)
{
    assert(server->handle_count > 0);
    server->handle_count--;
    if (server->stats.connections_open == 0 && server->is_tick_running && !server->is_accept_owed &&
        !server->is_closing) {
        server->is_tick_running = false;    /* an idle daemon must not wake up */
        (void)uv_timer_stop(&server->tick); /* always 0 */
    }
    if (server->handle_count > 0)
        return;
    server->closed(server->closed_arg);
    server_free(server);
}

static void own_handle_closed(uv_handle_t *handle)
{
    server_handle_closed(handle->data);
}

void http_server_close(struct http_server *server, void (*closed)(void *arg), void *arg)
{
    assert(!server->is_closing && closed != NULL);
    server->is_closing = true;
    server->closed = closed;
    server->closed_arg = arg;
    listeners_close(server);
    for (uint32_t i = 0; i < server->slot_count; i++) {
        if (server->slots[i].connection != NULL)
            connection_close(server->slots[i].connection);
    }
    uv_close((uv_handle_t *)&server->tick, own_handle_closed);
    uv_close((uv_handle_t *)&server->resume, own_handle_closed);
    uv_close((uv_handle_t *)&server->turn, own_handle_closed);
}

void http_server_stats(const struct http_server *server, struct http_stats *ret)
{
    *ret = server->stats;
}
