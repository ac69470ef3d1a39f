#include "agent/sockets.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/system_clock.h"

bool fd_wait(int fd, short events, int64_t deadline_ms)
{
    for (int64_t left_ms; (left_ms = deadline_ms - clock_boot_ms()) > 0;)
        if (clock_poll(&(struct pollfd){.fd = fd, .events = events}, 1, left_ms) > 0)
            return true;
    errno = ETIMEDOUT;
    return false;
}

bool fd_send_all(int fd, struct bytes data, int64_t deadline_ms)
{
    for (size_t done = 0; done < data.size;) {
        ssize_t sent = send(fd, (const char *)data.data + done, data.size - done, MSG_NOSIGNAL);
        if (sent >= 0)
            done += (size_t)sent;
        else if ((errno != EAGAIN && errno != EINTR) || !fd_wait(fd, POLLOUT, deadline_ms))
            return false;
    }
    return true;
}

bool fd_send_some(int fd, struct buffer *out)
{
    ssize_t sent = out->size > 0 ? send(fd, out->data, out->size, MSG_NOSIGNAL) : 0;
    if (sent > 0)
        buffer_drop(out, (size_t)sent);
    return sent >= 0 || errno == EAGAIN || errno == EINTR;
}

void fd_close(int *fd)
{
    if (*fd >= 0)
        (void)close(*fd);
    *fd = -1;
}

void buffer_drop(struct buffer *buffer, size_t size)
{
    if (size == 0)
        return;
    buffer_consume(buffer, size);
    explicit_bzero(buffer->data + buffer->size, size);
}

void buffer_erase(struct buffer *buffer)
{
    buffer_drop(buffer, buffer->size);
    buffer_deinit(buffer);
}
