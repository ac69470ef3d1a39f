#include "descriptors.h"

#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

union control {
    char bytes[CMSG_SPACE(sizeof(int) * DESCRIPTORS_MAX)];
    struct cmsghdr align;
};

ssize_t descriptors_send(int socket, const void *data, size_t size, int flags, const int *fds, size_t fd_count)
{
    struct iovec part = {.iov_base = (void *)(uintptr_t)data, .iov_len = size}; /* sendmsg does not write to it */
    union control control = {0};
    struct msghdr header = {.msg_iov = &part, .msg_iovlen = 1};

    if (fd_count > 0) {
        header.msg_control = control.bytes;
        header.msg_controllen = CMSG_SPACE(sizeof(int) * fd_count);
        struct cmsghdr *c = CMSG_FIRSTHDR(&header);
        c->cmsg_level = SOL_SOCKET;
        c->cmsg_type = SCM_RIGHTS;
        c->cmsg_len = CMSG_LEN(sizeof(int) * fd_count);
        memcpy(CMSG_DATA(c), fds, sizeof(int) * fd_count);
    }
    return sendmsg(socket, &header, flags | MSG_NOSIGNAL);
}

static size_t take(struct msghdr *header, int *fds)
{
    size_t count = 0;

    for (struct cmsghdr *c = CMSG_FIRSTHDR(header); c != NULL; c = CMSG_NXTHDR(header, c)) {
        if (c->cmsg_level != SOL_SOCKET || c->cmsg_type != SCM_RIGHTS) {
            continue;
        }
        size_t n = (c->cmsg_len - CMSG_LEN(0)) / sizeof(int);
        for (size_t i = 0; i < n; i++) {
            int fd;
            memcpy(&fd, CMSG_DATA(c) + i * sizeof(int), sizeof(int));
            if (count < DESCRIPTORS_MAX) {
                fds[count++] = fd;
            } else {
                (void)close(fd); /* the padding of the buffer holds one more */
            }
        }
    }
    return count;
}

ssize_t descriptors_receive(int socket, void *data, size_t size, int flags, int fds[DESCRIPTORS_MAX], size_t *ret_count)
{
    struct iovec part = {.iov_base = data, .iov_len = size};
    union control control;
    struct msghdr header = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = control.bytes, .msg_controllen = sizeof(control.bytes)};
    ssize_t got = recvmsg(socket, &header, flags | MSG_CMSG_CLOEXEC);

    *ret_count = got < 0 ? 0 : take(&header, fds);
    return got;
}
