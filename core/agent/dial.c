#include "agent/dial.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "agent/proxy.h"
#include "agent/sockets.h"
#include "lib/base/id.h"
#include "lib/base/system_clock.h"

enum { ADDRESSES_MAX = 16, CONNECT_MIN_MS = 1500 /* for each address: one SYN may be lost */ };

/* Returns the socket, or -errno. */
static int connect_to(const struct addrinfo *address, int64_t deadline_ms)
{
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), failure = 0;
    if (fd < 0)
        return -errno;
    if ((connect(fd, address->ai_addr, address->ai_addrlen) != 0 && errno != EINPROGRESS) ||
        !fd_wait(fd, POLLOUT, deadline_ms) ||
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &failure, &(socklen_t){sizeof failure}) != 0)
        failure = errno;
    if (failure != 0) {
        (void)close(fd);
        return -failure;
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    return fd;
}

/* The same for a list. The random start spreads agents over the nodes behind one name. */
static int connect_to_any(const struct addrinfo *list, int64_t deadline_ms)
{
    const struct addrinfo *addresses[ADDRESSES_MAX];
    uint32_t count = 0, first;
    for (; list != NULL && count < ADDRESSES_MAX; list = list->ai_next)
        addresses[count++] = list;
    random_bytes_secure(&first, sizeof first);
    int result = -ENETUNREACH;
    for (uint32_t i = 0; i < count && result < 0 && (i == 0 || clock_boot_ms() < deadline_ms); i++) {
        int64_t now_ms = clock_boot_ms(), share_ms = (deadline_ms - now_ms) / (count - i);
        int fd = connect_to(addresses[(first % count + i) % count],
                            now_ms + (share_ms > CONNECT_MIN_MS ? share_ms : CONNECT_MIN_MS));
        if (fd != -ENETUNREACH && fd != -EADDRNOTAVAIL && fd != -EAFNOSUPPORT) /* a host without IPv6 */
            result = fd;
    }
    return result;
}

static enum status explain_connect(int failure, struct error *err)
{
    if (failure == ECONNREFUSED)
        return error_set(err, STATUS_IO, "connection refused; nothing listens there, or a firewall rejects it");
    if (failure == ETIMEDOUT)
        return error_set(err, STATUS_TIMEOUT, "no answer; the machine is down, or a firewall drops the packets");
    if (failure == ENETUNREACH || failure == EHOSTUNREACH)
        return error_set(err, STATUS_IO, "no route to it; check this host's network, or set a proxy");
    return error_set_errno(err, STATUS_IO, failure, "connect");
}

static enum status dial_address(const struct address *address, int64_t deadline_ms, int *ret_fd, struct error *err)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV}, *list;
    char port[8];
    (void)snprintf(port, sizeof port, "%u", address->port);
    int64_t began_ms = clock_boot_ms();
    int code = getaddrinfo(address->host, port, &hints, &list);
    if (code != 0)
        return error_set(err, STATUS_NOT_FOUND, "the name does not resolve (%s); check DNS", gai_strerror(code));
    int fd = connect_to_any(list, deadline_ms + clock_boot_ms() - began_ms); /* a slow resolver is not a dead node */
    freeaddrinfo(list);
    if (fd < 0)
        return explain_connect(-fd, err);
    *ret_fd = fd;
    return STATUS_OK;
}

/* The node sends nothing before the agent does, so no byte of the tunnel can follow the head. */
static enum status read_proxy_answer(int fd, int64_t deadline_ms, struct error *err)
{
    char head[PROXY_ANSWER_MAX] = "";
    for (size_t size = 0; strstr(head, "\r\n\r\n") == NULL && strstr(head, "\n\n") == NULL;) {
        if (size == sizeof head - 1)
            return error_set(err, STATUS_IO, "its answer is longer than %d bytes", PROXY_ANSWER_MAX);
        if (!fd_wait(fd, POLLIN, deadline_ms))
            return error_set(err, STATUS_TIMEOUT, "no answer to CONNECT");
        ssize_t got = recv(fd, head + size, sizeof head - 1 - size, 0);
        if (got == 0 || (got < 0 && errno != EAGAIN))
            return error_set(err, STATUS_IO, "it closed the connection after CONNECT");
        size += got > 0 ? (size_t)got : 0;
    }
    return proxy_check_answer(head, err);
}

static enum status dial_tunnel(const struct proxy *proxy, const char *target, int64_t deadline_ms, int *ret_fd,
                               struct error *err)
{
    int fd = -1;
    enum status status = dial_address(&proxy->address, deadline_ms, &fd, err);
    if (status != STATUS_OK)
        return status;
    struct buffer request;
    buffer_init(&request, PROXY_ANSWER_MAX);
    proxy_write_request(proxy, target, &request);
    status = fd_send_all(fd, buffer_bytes(&request), deadline_ms) ? read_proxy_answer(fd, deadline_ms, err)
                                                                  : error_set_errno(err, STATUS_IO, errno, "send");
    buffer_deinit(&request);
    if (status == STATUS_OK)
        *ret_fd = fd;
    else
        (void)close(fd);
    return status;
}

enum status dial_tcp(const char *target, const char *proxy_url, int64_t deadline_ms, int *ret_fd, struct error *err)
{
    struct address address;
    struct proxy proxy;
    const char *problem = address_split(target, &address);
    if (problem != NULL || !address_is_callable(&address))
        return error_set(err, STATUS_INVALID, "not an address: %s", problem != NULL ? problem : "write host:port");
    if (proxy_url[0] == '\0')
        return dial_address(&address, deadline_ms, ret_fd, err);
    if (proxy_parse(proxy_url, &proxy, err) != STATUS_OK)
        return err->code;
    if (dial_tunnel(&proxy, target, deadline_ms, ret_fd, err) != STATUS_OK)
        return error_wrap(err, "proxy %s:%u", proxy.address.host, proxy.address.port);
    return STATUS_OK;
}

enum status dial_unix(const char *path, int *ret_fd, struct error *err)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof address.sun_path)
        return error_set(err, STATUS_INVALID, "the path is longer than %zu bytes", sizeof address.sun_path - 1);
    memcpy(address.sun_path, path, strlen(path));
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof address) == 0) {
        *ret_fd = fd;
        return STATUS_OK;
    }
    int failure = errno;
    if (fd >= 0)
        (void)close(fd);
    if (failure == ENOENT || failure == ECONNREFUSED)
        return error_set(err, STATUS_NOT_FOUND, "no node listens there; start the node, and check its agents.socket");
    return error_set_errno(err, failure == EACCES ? STATUS_FORBIDDEN : STATUS_IO, failure, "connect");
}
