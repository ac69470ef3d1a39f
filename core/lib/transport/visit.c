#include "lib/transport/visit.h"

#include <errno.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/fd.h"
#include "lib/base/system_clock.h"
#include "lib/transport/source_address.h"
#include "lib/transport/transport_internal.h"

enum { PIECE_SIZE = 16 * 1024, PLAIN_MAX = 2 * VISIT_RESPONSE_MAX };

/* The libuv of RHEL 9 lacks uv_ip_name. Each address fits. */
static void format_host(const void *address, int family, char ret[ADDRESS_HOST_SIZE])
{
    if (family == AF_INET6)
        (void)uv_ip6_name(address, ret, ADDRESS_HOST_SIZE);
    else
        (void)uv_ip4_name(address, ret, ADDRESS_HOST_SIZE);
}

/* Returns 0 or an errno. With a time limit, even SIGSTOP and SIGCONT interrupt connect(2); a repeated call waits for
 * the same connection. */
static int connect_in_time(int fd, const struct addrinfo *to)
{
    const struct timeval limit = {.tv_sec = CONNECT_MS / 1000};
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit); /* it also limits connect(2) */
    while (connect(fd, to->ai_addr, to->ai_addrlen) != 0) {
        if (errno == EINPROGRESS || errno == EALREADY)
            return ETIMEDOUT;
        if (errno != EINTR)
            return errno;
    }
    return 0;
}

static enum status connect_to(struct visit *visit, const struct addrinfo *to, struct error *err)
{
    visit_close(visit);
    visit->fd = socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (visit->fd < 0)
        return error_set_errno(err, STATUS_IO, errno, "open a socket");

    source_address_prefer_stable(visit->fd);
    const int failed = connect_in_time(visit->fd, to);
    if (failed != 0)
        return error_set_errno(err, STATUS_IO, failed, "connect");

    struct sockaddr_storage own;
    socklen_t size = sizeof own;
    if (getsockname(visit->fd, (struct sockaddr *)&own, &size) != 0)
        return error_set_errno(err, STATUS_IO, errno, "read the address of this machine");

    char other[ADDRESS_HOST_SIZE] = "";
    format_host(&own, to->ai_family, visit->own_host);
    format_host(to->ai_addr, to->ai_family, other);
    visit->is_same_machine = strcmp(other, visit->own_host) == 0;
    return STATUS_OK;
}

static enum status dial(struct visit *visit, const char *text, struct error *err)
{
    struct address address;
    if (address_split(text, &address) != NULL)
        return error_set(err, STATUS_INVALID, "this is not an address");

    char port[DECIMAL_TEXT_SIZE];
    struct addrinfo *list = NULL;
    (void)decimal_format(address.port, port);
    const int failed = getaddrinfo(address.host, port, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &list);
    if (failed != 0)
        return error_set(err, STATUS_IO, "%s", gai_strerror(failed));

    enum status status = STATUS_IO;
    for (const struct addrinfo *to = list; to != NULL && status != STATUS_OK; to = to->ai_next)
        status = connect_to(visit, to, err);
    freeaddrinfo(list);
    return status;
}

static enum status send_wire(const struct visit *visit, const struct buffer *wire, struct error *err)
{
    if (!fd_write_all(visit->fd, buffer_bytes(wire)))
        return error_set_errno(err, STATUS_IO, errno, "send");
    return STATUS_OK;
}

static enum status feed(struct visit *visit, struct bytes received, struct buffer *plain, struct error *err)
{
    auto_buffer struct buffer wire = {.limit = PLAIN_MAX};
    bool has_ended = false; /* the next read finds the end too */
    TRY(tls_session_receive(visit->tls, received, plain, &wire, &has_ended, err));
    return send_wire(visit, &wire, err);
}

static enum status receive(struct visit *visit, struct buffer *plain, struct error *err)
{
    const int64_t left_ms = visit->deadline_ms - clock_monotonic_ms();
    if (left_ms <= 0)
        return error_set(err, STATUS_IO, "no response");
    if (clock_poll(&(struct pollfd){.fd = visit->fd, .events = POLLIN}, 1, left_ms) <= 0)
        return STATUS_OK;

    char piece[PIECE_SIZE];
    const ssize_t size = read(visit->fd, piece, sizeof piece);
    if (size <= 0)
        return error_set(err, STATUS_IO, "the node has closed the connection");
    return feed(visit, (struct bytes){piece, (size_t)size}, plain, err);
}

enum status visit_open(struct visit *visit, struct tls_context *tls, const char *address,
                       const uint8_t key[TLS_KEY_SIZE], struct error *err)
{
    *visit = (struct visit){.fd = -1};
    TRY(dial(visit, address, err));

    auto_buffer struct buffer unasked = {.limit = PLAIN_MAX};
    visit->deadline_ms = clock_monotonic_ms() + HANDSHAKE_MS;
    TRY(tls_session_new(tls, true, &visit->tls, err));
    TRY(feed(visit, (struct bytes){NULL, 0}, &unasked, err));
    while (!tls_session_is_ready(visit->tls))
        TRY(receive(visit, &unasked, err));

    uint8_t proven[TLS_KEY_SIZE];
    const bool has_key = tls_session_peer_key(visit->tls, proven);
    if (!has_key || memcmp(proven, key, sizeof proven) != 0)
        return error_set(err, STATUS_UNAUTHENTICATED, "the node there has another key than the token names");
    return STATUS_OK;
}

enum status visit_ask(struct visit *visit, struct bytes request, struct buffer *response, struct error *err)
{
    auto_buffer struct buffer plain = {.limit = PLAIN_MAX};
    const size_t begun = frame_begin(&plain, FRAME_VISIT, 0);
    buffer_append(&plain, request.data, request.size);
    frame_end(&plain, begun);
    if (plain.failed != STATUS_OK)
        return error_no_memory(err);

    auto_buffer struct buffer wire = {.limit = PLAIN_MAX};
    TRY(tls_session_send(visit->tls, buffer_bytes(&plain), &wire, err));
    TRY(send_wire(visit, &wire, err));

    struct frame frame = {.type = 0};
    enum frame_found found = FRAME_PARTIAL;
    buffer_clear(&plain);
    while (found == FRAME_PARTIAL) {
        size_t size = 0;
        TRY(receive(visit, &plain, err));
        found = frame_scan(buffer_bytes(&plain), VISIT_RESPONSE_MAX, &frame, &size, err);
    }
    if (found == FRAME_BAD || frame.type != FRAME_VISIT)
        return error_set(err, STATUS_MALFORMED, "the response is damaged");

    buffer_append(response, frame.payload.data, frame.payload.size);
    return response->failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

void visit_close(struct visit *visit)
{
    tls_session_free(visit->tls);
    if (visit->fd >= 0)
        (void)close(visit->fd); /* the response, or its absence, has told the outcome */
    visit->tls = NULL;
    visit->fd = -1;
}
