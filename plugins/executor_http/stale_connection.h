/* libcurl can reuse a connection that the server has closed: versions from 8.15 do not check one that was in use within
 * the last second, and version 7.88 takes the closing alert of TLS for a sign of life. They rely on sending the request
 * again, which Chronos forbids because the receiver may have acted on it. So Chronos checks.
 *
 * Older versions do not name the socket of a request, so `watch_fd`, an epoll descriptor, has all sockets. */
#ifndef EXECUTOR_HTTP_STALE_CONNECTION_H
#define EXECUTOR_HTTP_STALE_CONNECTION_H

#include <stdbool.h>

#include <curl/curl.h>

/* Returns `watch_fd`, which the caller closes, or -1 with errno. */
int stale_connection_open_watch(void);
/* Call it for each new socket. The socket leaves the watch when it is closed. */
void stale_connection_watch(int watch_fd, int fd);

/* Call it just before libcurl sends a request between these ports. True: the server had already closed this reused
 * connection, and the socket is now shut down, so no byte of the request can leave on it. */
bool stale_connection_shut_down(int watch_fd, CURL *easy, int local_port, int remote_port);

#endif
