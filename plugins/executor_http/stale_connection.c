/* Finds a reused connection that the server has closed. In doubt, a connection counts as open. */
#include "stale_connection.h"

#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>

/* Each epoll_wait returns other sockets than the one before, so all rounds cover more sockets than an engine has. */
enum { SOCKETS_PER_ROUND = 256, ROUNDS_MAX = 256 };

int stale_connection_open_watch(void)
{
    return epoll_create1(EPOLL_CLOEXEC);
}

void stale_connection_watch(int watch_fd, int fd)
{
    struct epoll_event hangup = {.events = EPOLLRDHUP, .data.fd = fd};
    (void)epoll_ctl(watch_fd, EPOLL_CTL_ADD, fd, &hangup);
}

static bool connects_ports(int fd, int local_port, int remote_port)
{
    struct sockaddr_in6 address = {0}; /* An IPv4 address has its port at the same place. */
    socklen_t size = sizeof address;
    if (getsockname(fd, (struct sockaddr *)&address, &size) != 0)
        return false;
    if (ntohs(address.sin6_port) != local_port)
        return false;

    size = sizeof address;
    if (getpeername(fd, (struct sockaddr *)&address, &size) != 0)
        return true; /* After a reset, a socket has no peer. */
    return ntohs(address.sin6_port) == remote_port;
}

/* Returns the socket between these ports if the server has closed it, and otherwise -1. */
static int find_closed_socket(int watch_fd, int local_port, int remote_port)
{
    struct epoll_event closed[SOCKETS_PER_ROUND];
    int count = SOCKETS_PER_ROUND;

    for (int round = 0; round < ROUNDS_MAX && count == SOCKETS_PER_ROUND; round++) {
        count = epoll_wait(watch_fd, closed, SOCKETS_PER_ROUND, 0);
        for (int i = 0; i < count; i++) {
            if (connects_ports(closed[i].data.fd, local_port, remote_port))
                return closed[i].data.fd;
        }
    }
    return -1;
}

bool stale_connection_shut_down(int watch_fd, CURL *easy, int local_port, int remote_port)
{
    long new_connections = 1;
    (void)curl_easy_getinfo(easy, CURLINFO_NUM_CONNECTS, &new_connections);
    if (new_connections > 0)
        return false;

    const int fd = find_closed_socket(watch_fd, local_port, remote_port);
    if (fd < 0)
        return false;

    (void)shutdown(fd, SHUT_WR); /* It fails only after a reset, which also prevents sending. */
    return true;
}
