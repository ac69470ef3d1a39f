#include "agent/supervisor/recent.h"

#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"

enum {
    HEADER_SIZE = 56, /* u32 CRC-32C of the rest, and the members of struct recent_file in their order */
    RING_AT = 64,
    PIECE_MAX = 256 << 10,
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* How many of `size` bytes from this position on come before the end of the ring. */
static size_t size_before_wrap(const struct recent_file *file, uint64_t position, size_t size)
{
    return (size_t)smaller(size, file->ring_size - position % file->ring_size);
}

static off_t offset_of(const struct recent_file *file, uint64_t position)
{
    return (off_t)(RING_AT + position % file->ring_size);
}

/* --- writing --- */

static bool write_header(int fd, const struct recent_file *file)
{
    auto_buffer struct buffer header = {.limit = HEADER_SIZE};
    put_u32(&header, 0);
    buffer_append(&header, file->execution.bytes, sizeof file->execution.bytes);
    put_u32(&header, file->attempt);
    put_u64(&header, file->ring_size);
    put_u64(&header, file->first);
    put_u64(&header, file->begin);
    put_u64(&header, file->end);
    if (header.failed != STATUS_OK)
        return false;

    store_le32(header.data, crc32c(0, header.data + sizeof(uint32_t), header.size - sizeof(uint32_t)));
    return pwrite(fd, header.data, header.size, 0) == (ssize_t)header.size;
}

static bool write_ring(int fd, const struct recent_file *file, uint64_t position, const struct buffer *piece)
{
    for (size_t done = 0; done < piece->size;) {
        const size_t size = size_before_wrap(file, position + done, piece->size - done);
        if (pwrite(fd, piece->data + done, size, offset_of(file, position + done)) != (ssize_t)size)
            return false;
        done += size;
    }
    return true;
}

void recent_file_write(int fd, struct recent_file *file, struct capture *capture)
{
    auto_buffer struct buffer piece = {.limit = PIECE_MAX};
    const uint64_t end = capture_read_recent(capture, file->end, (size_t)smaller(file->ring_size, PIECE_MAX), &piece);
    if (piece.size == 0 || piece.failed != STATUS_OK)
        return;

    const uint64_t position = end - piece.size;
    if (file->first == 0)
        file->first = position;
    if (position != file->end)
        file->begin = file->end = position;
    if (end - file->begin > file->ring_size)
        file->begin = end - file->ring_size;
    if (!write_header(fd, file))
        return;
    if (!write_ring(fd, file, position, &piece))
        return;

    file->end = end;
    (void)write_header(fd, file); /* its block exists, so a full disk does not refuse it */
}

void recent_file_clear(int fd, const struct recent_file *file)
{
    if (file->first != 0)
        (void)!ftruncate(fd, 0); /* supervisor_slot_clear does it again */
}

/* --- reading --- */

/* False: the file is empty or damaged, or the writer is replacing the header. */
static bool read_header(int fd, struct recent_file *ret)
{
    char header[HEADER_SIZE];
    if (pread(fd, header, sizeof header, 0) != (ssize_t)sizeof header)
        return false;

    struct reader fields = reader_of(header, sizeof header);
    if (take_u32(&fields) != crc32c(0, header + sizeof(uint32_t), sizeof header - sizeof(uint32_t)))
        return false;

    take_raw(&fields, ret->execution.bytes, sizeof ret->execution.bytes);
    ret->attempt = take_u32(&fields);
    ret->ring_size = take_u64(&fields);
    ret->first = take_u64(&fields);
    ret->begin = take_u64(&fields);
    ret->end = take_u64(&fields);
    return ret->begin <= ret->end && ret->end - ret->begin <= ret->ring_size;
}

static bool read_ring(int fd, const struct recent_file *file, uint64_t position, char *out, size_t out_size)
{
    for (size_t done = 0; done < out_size;) {
        const size_t size = size_before_wrap(file, position + done, out_size - done);
        if (pread(fd, out + done, size, offset_of(file, position + done)) != (ssize_t)size)
            return false;
        done += size;
    }
    return true;
}

uint64_t recent_file_read(int fd, const struct id *execution, uint32_t attempt, uint64_t from, size_t max,
                          struct buffer *out)
{
    struct recent_file file;
    if (!read_header(fd, &file))
        return from;
    if (id_compare(&file.execution, execution) != 0 || file.attempt != attempt)
        return from;

    uint64_t position = from > file.first ? from : file.first;
    if (position < file.begin)
        position = file.end - smaller(file.end - file.begin, max);
    if (position >= file.end)
        return from;

    const size_t size = (size_t)smaller(file.end - position, max);
    char *room = buffer_reserve(out, size);
    if (room == NULL)
        return from;
    if (!read_ring(fd, &file, position, room, size))
        return from;

    /* The writer may have replaced these bytes meanwhile. */
    if (!read_header(fd, &file))
        return from;
    if (position < file.begin)
        return from;
    buffer_commit(out, size);
    return position + size;
}
