/* Nonblocking sockets, and their buffers. */
#ifndef CHRONOS_AGENT_SOCKETS_H
#define CHRONOS_AGENT_SOCKETS_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/buffer.h"

/* Waits for poll(2) events until `deadline_ms` of clock_boot_ms. False: the time is over. */
bool fd_wait(int fd, short events, int64_t deadline_ms);
/* Sends all bytes on a nonblocking socket. False sets errno, to ETIMEDOUT at the deadline. */
bool fd_send_all(int fd, struct bytes data, int64_t deadline_ms);
/* Sends what a nonblocking socket takes, and removes it with buffer_drop. False: the socket is broken. */
bool fd_send_some(int fd, struct buffer *out);
void fd_close(int *fd); /* accepts -1, and sets it */

/* As buffer_consume and buffer_deinit, for buffers with secrets: they overwrite the bytes. */
void buffer_drop(struct buffer *buffer, size_t size);
void buffer_erase(struct buffer *buffer);

#endif
