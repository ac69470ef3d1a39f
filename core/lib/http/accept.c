/* Accepts connections and limits their number. */
#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/logging.h"
#include "lib/base/process/socket_owner.h"
#include "lib/base/timer.h"
#include "lib/http/http_internal.h"

enum { ACCEPT_WARN_INTERVAL_MS = 10 * 1000, ACCEPTS_PER_TURN = 64 };

/* --- number of connections from one address --- */

struct address_count {
    uint8_t address[16];
    uint32_t count;
};

static bool address_take(struct http_server *server, struct connection *connection)
{
    struct address_count *entry = map_get(&server->addresses, connection->address, sizeof connection->address);
    if (entry == NULL) {
        entry = calloc(1, sizeof *entry);
        if (entry == NULL)
            return false;
        memcpy(entry->address, connection->address, sizeof entry->address);
        if (map_put(&server->addresses, entry->address, sizeof entry->address, entry, NULL) != STATUS_OK) {
            free(entry);
            return false;
        }
    }
    if (entry->count >= server->config.limits.max_connections_per_ip)
        return false;
    entry->count++;
    connection->has_address = true;
    return true;
}

void server_address_unref(struct http_server *server, struct connection *connection)
{
    if (!connection->has_address)
        return;
    connection->has_address = false;
    struct address_count *entry = map_get(&server->addresses, connection->address, sizeof connection->address);
    assert(entry != NULL && entry->count > 0);
    if (--entry->count > 0)
        return;
    (void)map_remove(&server->addresses, entry->address, sizeof entry->address); /* removes `entry` */
    free(entry);
}

static void note_user(struct connection *connection)
{
    uv_os_fd_t fd;
    if (uv_fileno(&connection->uv.handle, &fd) == 0)
        connection->has_user = socket_peer_owner(fd, &connection->user);
}

static void note_peer(struct connection *connection)
{
    static const uint8_t v4_prefix[12] = {[10] = 0xff, [11] = 0xff};
    static const uint8_t v6_loopback[16] = {[15] = 1};
    struct sockaddr_storage name;
    int size = sizeof name;
    if (connection->is_pipe) {
        connection->is_loopback = true; /* the peer of a Unix socket is on this machine */
        return;
    }
    if (uv_tcp_getpeername(&connection->uv.tcp, (struct sockaddr *)&name, &size) != 0)
        return; /* the peer has gone: counted under ::, and the first read closes the connection */
    if (name.ss_family == AF_INET6) {
        memcpy(connection->address, &((struct sockaddr_in6 *)(void *)&name)->sin6_addr, 16);
    } else {
        memcpy(connection->address, v4_prefix, 12);
        memcpy(connection->address + 12, &((struct sockaddr_in *)(void *)&name)->sin_addr, 4);
    }
    connection->is_loopback = memcmp(connection->address, v6_loopback, 16) == 0 ||
                              (memcmp(connection->address, v4_prefix, 12) == 0 && connection->address[12] == 127);
}

/* --- admission --- */

static const struct request_reject too_many_in_all = {STATUS_OVERLOADED, 503, "too many connections"};
static const struct request_reject too_many_of_one = {STATUS_TOO_MANY, 429, "too many connections from this address"};

static const struct request_reject *admit(struct http_server *server, struct connection *connection)
{
    if (server->admitted_count >= server->config.limits.max_connections)
        return &too_many_in_all;
    if (!connection->is_loopback && !address_take(server, connection))
        return &too_many_of_one;
    connection->is_admitted = true;
    server->admitted_count++;
    return NULL;
}

static struct connection *connection_new(struct http_server *server, bool is_pipe)
{
    struct connection *connection = calloc(1, sizeof *connection);
    if (connection == NULL)
        return NULL;
    connection->server = server;
    connection->is_pipe = is_pipe;
    connection->accepted_ms = connection_now(connection);
    if (!server_slot_take(server, connection)) {
        free(connection);
        return NULL;
    }
    list_init(&connection->deadline_link);
    list_init(&connection->write_link);
    list_init(&connection->ready_link);
    if (is_pipe)
        (void)uv_pipe_init(server->config.loop, &connection->uv.pipe, 0); /* both always 0 */
    else
        (void)uv_tcp_init(server->config.loop, &connection->uv.tcp);
    connection->uv.handle.data = connection;
    server->handle_count++;
    server->stats.connections_open++;
    return connection;
}

/* --- file descriptors ---
 *
 * The server keeps a few in reserve. When the process has no others left, each takes one connection, which gets a 503
 * instead of a reset; further connections wait in the kernel's queue. */

static void spares_fill(struct http_server *server)
{
    while (server->spare_count < SPARE_DESCRIPTORS) {
        int fd = eventfd(0, EFD_CLOEXEC); /* the cheapest kind of descriptor */
        if (fd < 0)
            return; /* the server tries again when a connection closes */
        server->spares[server->spare_count++] = fd;
    }
}

void server_spares_init(struct http_server *server)
{
    spares_fill(server);
}

void server_spares_close(struct http_server *server)
{
    while (server->spare_count > 0)
        (void)close(server->spares[--server->spare_count]); /* nothing was written to it */
}

/* --- the loop --- */

static void accept_failed(struct http_server *server, int number)
{
    uint64_t now = timer_now_ms(server->config.loop);
    if (server->accept_warned_ms != 0 && now - server->accept_warned_ms < ACCEPT_WARN_INTERVAL_MS)
        return;
    server->accept_warned_ms = now;
    if (number == EMFILE || number == ENFILE)
        LOG_WARN("no file descriptor is free: HTTP connections are refused", LOG_STRING("reason", strerror(number)),
                 LOG_HINT("raise LimitNOFILE= of the service (ulimit -n), "
                          "or lower server.http.max_connections"));
    else
        LOG_WARN("HTTP connection not accepted", LOG_STRING("reason", strerror(number)));
}

/* Pauses until a connection closes or until the next tick: polling is level-triggered, so the loop would spin. */
static void listener_pause(struct listener *listener)
{
    (void)uv_poll_stop(&listener->poll); /* always 0 */
    listener->is_paused = listener->server->is_accept_owed = true;
    server_start_tick(listener->server);
}

void listeners_retry(struct http_server *server)
{
    server->is_accept_owed = false;
    for (struct listener *listener = server->listeners; listener != NULL; listener = listener->next) {
        if (listener->is_paused)
            listener_resume(listener);
    }
}

void server_descriptor_freed(struct http_server *server)
{
    if (server->is_closing || server->spare_count == SPARE_DESCRIPTORS)
        return;
    spares_fill(server);
    if (server->is_accept_owed && server->spare_count > 0)
        listeners_retry(server);
}

static bool accept_is_hopeless(const struct http_server *server)
{
    uint32_t refused = server->stats.connections_open - server->admitted_count;
    return refused > HTTP_REFUSED_MAX;
}

/* `why` NULL: refuse the connection only if there are too many. */
static void take(struct http_server *server, int fd, bool is_pipe, const struct request_reject *why)
{
    struct connection *connection = connection_new(server, is_pipe);
    if (connection == NULL) {
        server->stats.connections_refused++;
        accept_failed(server, ENOMEM);
        (void)close(fd); /* nothing was written to it */
        return;
    }
    int failed = is_pipe ? uv_pipe_open(&connection->uv.pipe, fd) : uv_tcp_open(&connection->uv.tcp, fd);
    if (failed != 0) {
        server->stats.connections_refused++;
        accept_failed(server, -failed);
        (void)close(fd); /* nothing was written to it */
        connection_close(connection);
        return;
    }
    server_start_tick(server);
    note_peer(connection);
    if (why == NULL)
        why = admit(server, connection);
    if (why == NULL) {
        server->stats.connections_accepted++;
        if (is_pipe || server->config.finds_tcp_users)
            note_user(connection);
        connection_begin(connection, NULL);
        return;
    }
    server->stats.connections_refused++;
    if (accept_is_hopeless(server))
        connection_close(connection);
    else
        connection_begin(connection, why);
}

void http_server_take(struct http_server *server, int fd)
{
    take(server, fd, false, NULL);
}

static int accept_next(const struct listener *listener)
{
    return accept4(listener->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
}

static bool accept_with_spare(struct listener *listener)
{
    static const struct request_reject no_descriptor = {STATUS_OVERLOADED, 503, "the node has no free file descriptor"};
    struct http_server *server = listener->server;
    int fd = -1;
    if (server->spare_count > 0) {
        (void)close(server->spares[--server->spare_count]); /* nothing was written to it */
        fd = accept_next(listener);
    }
    if (fd < 0) {
        spares_fill(server);
        listener_pause(listener);
        return false;
    }
    take(server, fd, listener->unix_path != NULL, &no_descriptor);
    return true;
}

/* False: no further connection can be accepted at present. */
static bool accept_one(struct listener *listener)
{
    int fd = accept_next(listener);
    if (fd >= 0) {
        take(listener->server, fd, listener->unix_path != NULL, NULL);
        return true;
    }
    switch (errno) {
    case EAGAIN:
        return false;
    case EMFILE:
    case ENFILE:
        accept_failed(listener->server, errno);
        return accept_with_spare(listener);
    case ENOMEM:
    case ENOBUFS:
        accept_failed(listener->server, errno);
        listener_pause(listener);
        return false;
    default:
        return true; /* accept(2): errors of a single connection */
    }
}

static void on_connections(uv_poll_t *poll, int status, int events)
{
    struct listener *listener = poll->data;
    (void)events;
    if (status != 0) {
        accept_failed(listener->server, -status);
        listener_pause(listener);
        return;
    }
    for (int i = 0; i < ACCEPTS_PER_TURN && accept_one(listener); i++) {
    }
}

void listener_resume(struct listener *listener)
{
    listener->is_paused = false;
    (void)uv_poll_start(&listener->poll, UV_READABLE, on_connections); /* fails only for a closing handle */
}
