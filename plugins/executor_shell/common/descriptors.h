/* Sends descriptors with messages over a SOCK_SEQPACKET socket. */
#ifndef EXECUTOR_SHELL_DESCRIPTORS_H
#define EXECUTOR_SHELL_DESCRIPTORS_H

#include <stddef.h>
#include <sys/types.h>

enum { DESCRIPTORS_MAX = 5 };

/* Sends one complete message, or returns -1 with errno. `flags` as for send(2); a closed peer causes no signal. */
ssize_t descriptors_send(int socket, const void *data, size_t size, int flags, const int *fds, size_t fd_count);
/* As recv(2). The caller owns the received descriptors, which have FD_CLOEXEC. */
ssize_t descriptors_receive(int socket, void *data, size_t size, int flags, int fds[DESCRIPTORS_MAX],
                            size_t *ret_count);

#endif
