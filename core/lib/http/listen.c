/* Listening sockets. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/base/address.h"
#include "lib/base/logging.h"
#include "lib/http/http_internal.h"

enum { UNIX_SOCKET_MODE = 0660 };

/* --- TCP addresses --- */

static enum status address_parse(const char *text, struct sockaddr_storage *ret, struct error *err)
{
    struct address address;
    const char *wrong = address_split(text, &address);
    if (wrong != NULL || (address.kind != ADDRESS_IPV4 && address.kind != ADDRESS_IPV6))
        return error_set(err, STATUS_INVALID, "\"%s\" is not an address such as 127.0.0.1:8080 or [::1]:8080", text);
    address_to_sockaddr(&address, ret);
    return STATUS_OK;
}

/* --- listeners --- */

static void listener_closed(uv_handle_t *handle)
{
    struct listener *listener = handle->data;
    struct http_server *server = listener->server;
    free(listener->unix_path);
    free(listener);
    server_handle_closed(server);
}

void listeners_close(struct http_server *server)
{
    while (server->listeners != NULL) {
        struct listener *listener = server->listeners;
        server->listeners = listener->next;
        if (listener->unix_path != NULL)
            (void)unlink(listener->unix_path); /* if this fails, the next start finds a stale socket */
        uv_close((uv_handle_t *)&listener->poll, listener_closed);
        (void)close(listener->fd); /* nothing is written to it */
    }
}

static enum status listen_failed(const char *where, int number, struct error *err)
{
    if (number == EADDRINUSE)
        return error_set(err, STATUS_IO, "listen on %s: in use by another program; stop it, or choose another address",
                         where);
    return error_set_errno(err, STATUS_IO, number, "listen on %s", where);
}

/* Takes `fd`, a bound socket, also on failure. `unix_path` is copied; NULL for TCP. */
static enum status listener_start(struct http_server *server, int fd, const char *where, const char *unix_path,
                                  struct error *err)
{
    assert(!server->is_closing && !server->is_draining);
    struct listener *listener = calloc(1, sizeof *listener);
    char *path = unix_path != NULL ? strdup(unix_path) : NULL;
    enum status status = STATUS_OK;
    if (listener == NULL || (unix_path != NULL && path == NULL))
        status = error_no_memory(err);
    else if (listen(fd, LISTEN_BACKLOG) != 0)
        status = listen_failed(where, errno, err);
    int failed = status == STATUS_OK ? uv_poll_init(server->config.loop, &listener->poll, fd) : 0;
    if (failed != 0)
        status = listen_failed(where, -failed, err);
    if (status != STATUS_OK) {
        free(path);
        free(listener);
        (void)close(fd); /* nothing was written to it */
        return status;
    }
    listener->server = server;
    listener->fd = fd;
    listener->unix_path = path;
    listener->poll.data = listener;
    listener->next = server->listeners;
    server->listeners = listener;
    server->handle_count++;
    listener_resume(listener);
    return STATUS_OK;
}

/* SO_REUSEADDR: a restart must not wait for the old process's connections. */
static enum status tcp_bind(const char *where, const struct sockaddr_storage *name, int *ret_fd, int *ret_port,
                            struct error *err)
{
    const int on = 1;
    struct sockaddr_storage bound;
    socklen_t bound_size = sizeof bound;
    socklen_t size = name->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
    int fd = socket(name->ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return error_set_errno(err, STATUS_IO, errno, "open a socket for %s", where);
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        bind(fd, (const struct sockaddr *)name, size) != 0 ||
        getsockname(fd, (struct sockaddr *)&bound, &bound_size) != 0) {
        (void)listen_failed(where, errno, err); /* returned below */
        (void)close(fd);
        return err->code;
    }
    *ret_fd = fd;
    *ret_port = sockaddr_port(&bound);
    return STATUS_OK;
}

enum status http_server_listen(struct http_server *server, const char *address, int *ret_port, struct error *err)
{
    struct sockaddr_storage name;
    int port = 0, fd = -1;
    enum status status = address_parse(address, &name, err);
    if (status == STATUS_OK)
        status = tcp_bind(address, &name, &fd, &port, err);
    if (status == STATUS_OK)
        status = listener_start(server, fd, address, NULL, err);
    if (status == STATUS_OK && ret_port != NULL)
        *ret_port = port;
    return status;
}

/* --- Unix sockets --- */

/* True if a process listens there. A full backlog (EAGAIN) also means yes. */
static bool somebody_listens(const struct sockaddr_un *name)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return true; /* unknown: keep the file */
    bool refused = connect(fd, (const struct sockaddr *)name, sizeof *name) != 0 && errno == ECONNREFUSED;
    (void)close(fd); /* nothing was written to it */
    return !refused;
}

static enum status remove_stale_socket(const struct sockaddr_un *name, struct error *err)
{
    struct stat info;
    if (lstat(name->sun_path, &info) != 0) {
        if (errno == ENOENT)
            return STATUS_OK;
        return error_set_errno(err, STATUS_IO, errno, "look at %s", name->sun_path);
    }
    if (!S_ISSOCK(info.st_mode))
        return error_set(err, STATUS_EXISTS, "%s exists and is not a socket", name->sun_path);
    if (somebody_listens(name))
        return error_set(err, STATUS_BUSY, "another process listens on %s", name->sun_path);
    if (unlink(name->sun_path) != 0 && errno != ENOENT)
        return error_set_errno(err, STATUS_IO, errno, "remove the stale socket %s", name->sun_path);
    return STATUS_OK;
}

/* Linux copies the socket's mode to the file, so it is set before bind: other users can never connect. */
static enum status unix_bind(const struct sockaddr_un *name, int *ret_fd, struct error *err)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return error_set_errno(err, STATUS_IO, errno, "open a unix socket");
    if (fchmod(fd, UNIX_SOCKET_MODE) != 0 || bind(fd, (const struct sockaddr *)name, sizeof *name) != 0) {
        (void)error_set_errno(err, STATUS_IO, errno, "bind %s", name->sun_path); /* returned below */
        (void)close(fd);
        return err->code;
    }
    if (chmod(name->sun_path, UNIX_SOCKET_MODE) != 0) { /* again, because the umask may have removed bits */
        (void)error_set_errno(err, STATUS_IO, errno, "set the mode of %s", name->sun_path); /* returned below */
        (void)close(fd);
        (void)unlink(name->sun_path);
        return err->code;
    }
    *ret_fd = fd;
    return STATUS_OK;
}

enum status http_server_listen_unix(struct http_server *server, const char *path, struct error *err)
{
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    if (path[0] == '\0' || strlen(path) >= sizeof name.sun_path)
        return error_set(err, STATUS_INVALID, "the socket path \"%s\" must be 1 to %zu bytes", path,
                         sizeof name.sun_path - 1);
    memcpy(name.sun_path, path, strlen(path) + 1);
    enum status status = remove_stale_socket(&name, err);
    if (status != STATUS_OK)
        return status;
    int fd = -1;
    status = unix_bind(&name, &fd, err);
    if (status != STATUS_OK)
        return status;
    status = listener_start(server, fd, path, path, err);
    if (status != STATUS_OK)
        (void)unlink(path); /* this call has created it */
    return status;
}
