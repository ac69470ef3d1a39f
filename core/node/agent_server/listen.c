#include "node/agent_server/listen.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/base/address.h"

enum { BACKLOG = 8192 }; /* the agents of a failed node come at once */

static enum status listen_failed(int fd, const char *key, const char *where, struct error *err)
{
    enum status status = error_set_errno(err, STATUS_IO, errno, "%s: listen on %s", key, where);
    if (fd >= 0)
        (void)close(fd); /* nothing was written to it */
    return status;
}

enum status agent_server_listen_tcp(const char *address, int *ret_fd, uint16_t *ret_port, struct error *err)
{
    const int on = 1, off = 0;
    struct address parts;
    struct sockaddr_storage name;
    if (address_split(address, &parts) != NULL || (parts.kind != ADDRESS_IPV4 && parts.kind != ADDRESS_IPV6))
        return error_set(err, STATUS_INVALID, "agents.address: \"%s\" is not an IP address with a port", address);
    address_to_sockaddr(&parts, &name);
    socklen_t size = name.ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    int fd = socket(name.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && name.ss_family == AF_INET6)
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off); /* as libuv does for the other ports */
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 || /* accepted sockets inherit it */
        bind(fd, (struct sockaddr *)&name, size) != 0 || listen(fd, BACKLOG) != 0 ||
        getsockname(fd, (struct sockaddr *)&name, &size) != 0)
        return listen_failed(fd, "agents.address", address, err);
    *ret_fd = fd;
    *ret_port = sockaddr_port(&name);
    return STATUS_OK;
}

static void remove_stale_socket(const struct sockaddr_un *name)
{
    struct stat file;
    if (lstat(name->sun_path, &file) != 0 || !S_ISSOCK(file.st_mode))
        return;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return;
    if (connect(fd, (const struct sockaddr *)name, sizeof *name) != 0 && errno == ECONNREFUSED)
        (void)unlink(name->sun_path); /* otherwise bind fails */
    (void)close(fd);
}

enum status agent_server_listen_unix(const char *path, int *ret_fd, struct error *err)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    (void)snprintf(name.sun_path, sizeof name.sun_path, "%s", path); /* the configuration limits it */
    remove_stale_socket(&name);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&name, sizeof name) != 0 || chmod(path, 0666) != 0 ||
        listen(fd, BACKLOG) != 0)
        return listen_failed(fd, "agents.socket", path, err);
    *ret_fd = fd;
    return STATUS_OK;
}
