/* Reads and writes on a blocking descriptor that go on after a signal and after a partial transfer. Never call them on
 * the running event loop. */
#ifndef CHRONOS_LIB_BASE_FD_H
#define CHRONOS_LIB_BASE_FD_H

#include <sys/types.h>

#include "lib/base/buffer.h"

/* Return the number of bytes, which is below `size` only at the end of the file. -1: see errno. */
must_use ssize_t fd_read_full(int fd, void *out, size_t size);
must_use ssize_t fd_read_full_at(int fd, void *out, size_t size, uint64_t offset);
/* Appends all bytes up to the end of the file. IO: see errno. TOO_LARGE and NO_MEMORY also set out->failed. */
must_use enum status fd_read_to_end(int fd, struct buffer *out);

/* False: see errno. A part may have been written. */
must_use bool fd_write_all(int fd, struct bytes bytes);
must_use bool fd_write_all_at(int fd, struct bytes bytes, uint64_t offset);

#endif
