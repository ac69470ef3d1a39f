#include "lib/base/fd.h"

#include <errno.h>
#include <unistd.h>

enum { PIECE_SIZE = 64 << 10, NO_OFFSET = -1 };

static ssize_t read_full(int fd, char *out, size_t size, off_t offset)
{
    size_t done = 0;
    while (done < size) {
        const ssize_t got = offset == NO_OFFSET ? read(fd, out + done, size - done)
                                                : pread(fd, out + done, size - done, offset + (off_t)done);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return -1;
        if (got == 0)
            break;
        done += (size_t)got;
    }
    return (ssize_t)done;
}

ssize_t fd_read_full(int fd, void *out, size_t size)
{
    return read_full(fd, out, size, NO_OFFSET);
}

ssize_t fd_read_full_at(int fd, void *out, size_t size, uint64_t offset)
{
    if (offset > INT64_MAX) {
        errno = EINVAL;
        return -1;
    }
    return read_full(fd, out, size, (off_t)offset);
}

/* Reads straight into the buffer, so that no copy of a secret stays on the stack. */
enum status fd_read_to_end(int fd, struct buffer *out)
{
    while (out->size < out->limit) {
        const size_t left = out->limit - out->size, wanted = left < PIECE_SIZE ? left : PIECE_SIZE;
        char *space = buffer_reserve(out, wanted);
        if (space == NULL)
            return out->failed;
        const ssize_t got = fd_read_full(fd, space, wanted);
        buffer_commit(out, got > 0 ? (size_t)got : 0);
        if (got < 0)
            return STATUS_IO;
        if ((size_t)got < wanted)
            return STATUS_OK;
    }
    char beyond; /* tells a file that just fits from a larger one */
    const ssize_t got = fd_read_full(fd, &beyond, 1);
    if (got < 0)
        return STATUS_IO;
    if (got > 0)
        out->failed = STATUS_TOO_LARGE;
    return out->failed;
}

static bool write_all(int fd, const char *data, size_t size, off_t offset)
{
    size_t done = 0;
    while (done < size) {
        const ssize_t put = offset == NO_OFFSET ? write(fd, data + done, size - done)
                                                : pwrite(fd, data + done, size - done, offset + (off_t)done);
        if (put < 0 && errno == EINTR)
            continue;
        if (put == 0)
            errno = ENOSPC;
        if (put <= 0)
            return false;
        done += (size_t)put;
    }
    return true;
}

bool fd_write_all(int fd, struct bytes bytes)
{
    return write_all(fd, bytes.data, bytes.size, NO_OFFSET);
}

bool fd_write_all_at(int fd, struct bytes bytes, uint64_t offset)
{
    if (offset > INT64_MAX) {
        errno = EINVAL;
        return false;
    }
    return write_all(fd, bytes.data, bytes.size, (off_t)offset);
}
