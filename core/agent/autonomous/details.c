/* The message and output of a result: one file with a REPORT frame of the link, and then the output stream. Nothing
 * syncs them, because the record has the result itself. */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/autonomous/copies_internal.h"
#include "agent/sockets.h"
#include "lib/base/fd.h"

enum {
    NAME_SIZE = 16,
    BLOCK_SIZE = 4096, /* the least that a file costs */
    FRAME_MAX = SUPERVISOR_RESULT_SIZE + 1024,
    STREAM_MAX = BACKLOG_OUTPUT_MAX / 2,
    IN_MEMORY_MAX = 64,
};

static const char *name_of(uint32_t number, char out[NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, "%u", (unsigned)number);
    return out;
}

static void count_bytes(struct copies *copies, struct copy *copy, const struct due_result *result, int64_t sign)
{
    const int64_t bytes = result->detail != 0 ? sign * (result->detail_bytes / BLOCK_SIZE + 1) * BLOCK_SIZE : 0;
    copy->detail_bytes += (uint64_t)bytes;
    copies->detail_bytes += (uint64_t)bytes;
}

void details_drop(struct copies *copies, struct copy *copy, struct due_result *result)
{
    char name[NAME_SIZE];
    count_bytes(copies, copy, result, -1);
    if (result->detail != 0)
        (void)unlinkat(copies->details, name_of(result->detail, name), 0);
    copies->details_in_memory -= result->in_memory.data != NULL;
    free((void *)(uintptr_t)result->in_memory.data);
    result->in_memory = (struct bytes){NULL, 0};
    result->detail = result->detail_bytes = 0;
}

/* Drops the oldest output of the copy that has most, that of a success first. False: there is none to drop. */
static bool drop_one(struct copies *copies)
{
    struct copy *most = copies->items[0];
    struct due_result *chosen = NULL;
    for (uint32_t i = 1; i < copies->count; i++)
        most = copies->items[i]->detail_bytes > most->detail_bytes ? copies->items[i] : most;
    for (uint32_t i = most->result_count; i-- > 0;) {
        struct due_result *result = &most->results[i];
        if (result->detail != 0 && !result->is_sent && (chosen == NULL || result->failed <= chosen->failed))
            chosen = result;
    }
    if (chosen != NULL)
        details_drop(copies, most, chosen);
    return chosen != NULL;
}

static bool write_buffer(int fd, const struct buffer *data)
{
    return !data->failed && fd_write_all(fd, buffer_bytes(data));
}

static bool copy_stream(int fd, struct supervisor_slot slot, uint64_t size)
{
    struct buffer piece;
    struct error err;
    uint64_t at = 0;
    buffer_init(&piece, PROTOCOL_OUTPUT_PIECE_MAX);
    while (at < size &&
           supervisor_read_output(slot, at, (size_t)time_min((int64_t)(size - at), PROTOCOL_OUTPUT_PIECE_MAX), &piece,
                                  &err) == STATUS_OK &&
           piece.size > 0 && write_buffer(fd, &piece)) {
        at += piece.size;
        buffer_clear(&piece);
    }
    buffer_deinit(&piece);
    return at == size;
}

/* Returns the number of the file; 0: none. */
static uint32_t write_file(struct copies *copies, const struct buffer *frame, const struct supervisor_slot *slot,
                           uint64_t stream_bytes)
{
    char name[NAME_SIZE];
    while (copies->detail_bytes + frame->size + stream_bytes + BLOCK_SIZE > BACKLOG_OUTPUT_MAX)
        if (!drop_one(copies))
            return 0;
    copies->last_detail = copies->last_detail % UINT32_MAX + 1;
    int fd =
        openat(copies->details, name_of(copies->last_detail, name), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    const bool is_written = fd >= 0 && write_buffer(fd, frame) && copy_stream(fd, *slot, stream_bytes);
    fd_close(&fd);
    if (!is_written)
        (void)unlinkat(copies->details, name, 0);
    return is_written ? copies->last_detail : 0;
}

void details_keep(struct copies *copies, struct copy *copy, struct due_result *result, const struct run_report *report,
                  const struct supervisor_slot *slot, uint64_t stream_bytes)
{
    struct protocol_report message = {.report = *report, .stream_bytes = stream_bytes <= STREAM_MAX ? stream_bytes : 0};
    struct buffer frame;
    buffer_init(&frame, FRAME_MAX);
    protocol_encode(PROTOCOL_REPORT, &message, &frame);
    result->detail = write_file(copies, &frame, slot, message.stream_bytes);
    result->detail_bytes = (uint32_t)(frame.size + message.stream_bytes);
    count_bytes(copies, copy, result, 1);
    if (result->detail == 0 && copies->details_in_memory < IN_MEMORY_MAX) {
        size_t size = 0;
        message.stream_bytes = 0;
        buffer_clear(&frame);
        protocol_encode(PROTOCOL_REPORT, &message, &frame);
        result->in_memory.data = buffer_steal(&frame, &size);
        result->in_memory.size = size;
        copies->details_in_memory += result->in_memory.data != NULL;
    }
    buffer_deinit(&frame);
}

static void read_part(const struct copies *copies, const struct due_result *result, uint64_t offset, size_t max,
                      struct buffer *out)
{
    char name[NAME_SIZE];
    void *space = result->detail != 0 ? buffer_reserve(out, max) : NULL;
    int fd = space != NULL ? openat(copies->details, name_of(result->detail, name), O_RDONLY | O_CLOEXEC) : -1;
    const ssize_t size = fd >= 0 ? pread(fd, space, max, (off_t)offset) : 0;
    if (size > 0)
        buffer_commit(out, (size_t)size);
    fd_close(&fd);
}

/* Returns the size of the frame; 0: there is none for this result. */
static size_t read_frame(const struct copies *copies, const struct due_result *result, struct buffer *memory,
                         struct protocol_message *ret)
{
    struct error err;
    size_t size = 0;
    buffer_init(memory, FRAME_MAX);
    read_part(copies, result, 0, FRAME_MAX, memory);
    const struct bytes bytes = result->detail != 0 ? buffer_bytes(memory) : result->in_memory;
    if (bytes.size == 0 || protocol_decode(bytes, FRAME_MAX, ret, &size, &err) != STATUS_OK || size == 0 ||
        ret->type != PROTOCOL_REPORT || id_time_ms(&ret->report.report.execution) != result->first_ms)
        return 0;
    return size;
}

bool details_read(const struct copies *copies, const struct due_result *result, struct buffer *memory,
                  struct protocol_report *ret)
{
    struct protocol_message message;
    if (read_frame(copies, result, memory, &message) == 0)
        return false;
    ret->report = message.report.report;
    ret->stream_bytes = message.report.stream_bytes;
    return true;
}

void details_read_output(const struct copies *copies, const struct due_result *result, uint64_t offset,
                         struct buffer *out)
{
    struct protocol_message message;
    struct buffer memory;
    const size_t size = read_frame(copies, result, &memory, &message);
    if (size > 0 && offset < message.report.stream_bytes)
        read_part(copies, result, size + offset, PROTOCOL_OUTPUT_PIECE_MAX, out);
    buffer_deinit(&memory);
}

/* --- after a start --- */

static int by_number(const void *a, const void *b)
{
    const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

static void delete_others(const struct copies *copies, const uint32_t *numbers, size_t count)
{
    int fd = openat(copies->details, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *folder = fd >= 0 ? fdopendir(fd) : NULL;
    if (folder == NULL) {
        fd_close(&fd);
        return;
    }
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        const uint32_t number = (uint32_t)strtoul(entry->d_name, NULL, 10);
        if (number != 0 && (count == 0 || bsearch(&number, numbers, count, sizeof number, by_number) == NULL))
            (void)unlinkat(copies->details, entry->d_name, 0);
    }
    (void)closedir(folder);
}

void details_resume(struct copies *copies)
{
    struct buffer numbers;
    buffer_init(&numbers, sizeof(uint32_t) * PROTOCOL_COPIES_MAX * BACKLOG_RESULTS_MAX);
    for (uint32_t i = 0; i < copies->count; i++) {
        struct copy *copy = copies->items[i];
        for (uint32_t k = 0; k < copy->result_count; k++) {
            const uint32_t number = copy->results[k].detail;
            count_bytes(copies, copy, &copy->results[k], 1);
            buffer_append(&numbers, &number, number != 0 ? sizeof number : 0);
            copies->last_detail = number > copies->last_detail ? number : copies->last_detail;
        }
    }
    const size_t count = numbers.size / sizeof(uint32_t);
    if (count > 0)
        qsort(numbers.data, count, sizeof(uint32_t), by_number);
    if (!numbers.failed && copies->details >= 0)
        delete_others(copies, (const void *)numbers.data, count);
    buffer_deinit(&numbers);
}
