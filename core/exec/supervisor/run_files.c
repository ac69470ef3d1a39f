#include "exec/supervisor/run_files.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/fd.h"
#include "lib/base/limits.h"
#include "state/rows/record.h"

#define RUN_FILE_DRAFT ".draft"

enum { READ_SIZE = 64 << 10 };

/* --- names --- */

struct run_file_name run_file_name_of(const struct attempt *attempt)
{
    struct run_file_name name;
    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &attempt->execution, id);
    (void)snprintf(name.text, sizeof name.text, "%s.%u", id, (unsigned)attempt->number);
    return name;
}

bool run_file_name_parse(const char *file, const char *suffix, struct run_file_name *ret)
{
    const char *dot = strrchr(file, '.');
    if (dot == NULL || strcmp(dot, suffix) != 0)
        return false;

    const size_t size = (size_t)(dot - file);
    if (size >= sizeof ret->text)
        return false;
    memcpy(ret->text, file, size);
    ret->text[size] = '\0';
    return true;
}

bool run_file_name_key(const struct run_file_name *name, struct id *ret_execution, uint32_t *ret_number)
{
    const char *dot = strchr(name->text, '.');
    if (dot == NULL)
        return false;

    *ret_number = (uint32_t)strtoul(dot + 1, NULL, 10);
    return id_parse(EXECUTION_ID_PREFIX, name->text, (size_t)(dot - name->text), ret_execution);
}

static void join(const struct run_file_name *name, const char *suffix, char out[RUN_FILE_NAME_SIZE])
{
    (void)stpcpy(stpcpy(out, name->text), suffix);
}

int run_file_open(int folder, const struct run_file_name *name, const char *suffix, int flags)
{
    char file[RUN_FILE_NAME_SIZE];
    join(name, suffix, file);
    return openat(folder, file, flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
}

void run_file_remove(int folder, const struct run_file_name *name, const char *suffix)
{
    char file[RUN_FILE_NAME_SIZE];
    join(name, suffix, file);
    (void)unlinkat(folder, file, 0); /* the next start of the node removes what stays */
}

struct sockaddr_un run_file_socket(int folder, const struct run_file_name *name)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    (void)snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/%s" RUN_FILE_SOCKET, folder,
                   name->text);
    return address;
}

static bool has_lock(int folder, const struct run_file_name *name, const char *suffix, pid_t *ret_pid)
{
    const int fd = run_file_open(folder, name, suffix, O_RDWR);
    if (fd < 0)
        return false;

    struct flock lock = {.l_type = F_WRLCK};
    const bool is_known = fcntl(fd, F_GETLK, &lock) == 0;
    (void)close(fd);
    *ret_pid = lock.l_pid;
    return is_known && lock.l_type != F_UNLCK;
}

bool run_file_is_locked(int folder, const struct run_file_name *name, pid_t *ret_pid)
{
    return has_lock(folder, name, RUN_FILE_LOCK, ret_pid);
}

bool run_file_is_guarded(int folder, const struct run_file_name *name)
{
    pid_t pid;
    return has_lock(folder, name, RUN_FILE_GUARD, &pid);
}

void supervisor_files_remove(int folder, const struct run_file_name *name)
{
    run_file_remove(folder, name, RUN_FILE_GUARD);
    run_file_remove(folder, name, RUN_FILE_LOCK);
    run_file_remove(folder, name, RUN_FILE_SOCKET);
}

/* --- the state --- */

static bool write_draft(int folder, const struct run_file_name *name, const struct buffer *record, bool is_durable)
{
    const int fd = run_file_open(folder, name, RUN_FILE_DRAFT, O_WRONLY | O_CREAT | O_TRUNC);
    if (fd < 0)
        return false;

    bool is_written = fd_write_all(fd, buffer_bytes(record));
    if (is_written && is_durable)
        is_written = fdatasync(fd) == 0;
    (void)close(fd);
    return is_written;
}

bool run_state_write(int folder, const struct run_file_name *name, const struct run_state *state)
{
    auto_buffer struct buffer record = {.limit = RUN_STATE_MAX};
    put_u32(&record, 0);
    put_blob(&record, state->identity.data, state->identity.size);
    put_u64(&record, state->output_bytes);
    put_blob(&record, state->rest.data, state->rest.size);
    put_blob(&record, state->result.data, state->result.size);
    put_u64(&record, state->text_bytes);
    if (record.failed != STATUS_OK)
        return false;
    store_le32(record.data, crc32c(0, record.data + sizeof(uint32_t), record.size - sizeof(uint32_t)));

    const bool is_durable = state->result.size > 0;
    if (!write_draft(folder, name, &record, is_durable)) {
        run_file_remove(folder, name, RUN_FILE_DRAFT);
        return false;
    }

    char draft[RUN_FILE_NAME_SIZE], file[RUN_FILE_NAME_SIZE];
    join(name, RUN_FILE_DRAFT, draft);
    join(name, RUN_FILE_STATE, file);
    if (renameat(folder, draft, folder, file) != 0)
        return false;
    return !is_durable || fsync(folder) == 0;
}

bool run_state_read(int folder, const struct run_file_name *name, struct buffer *memory, struct run_state *ret)
{
    buffer_init(memory, RUN_STATE_MAX);
    const int fd = run_file_open(folder, name, RUN_FILE_STATE, O_RDONLY);
    if (fd < 0)
        return false;
    const enum status status = fd_read_to_end(fd, memory);
    (void)close(fd);
    if (status != STATUS_OK)
        return false;

    struct reader record = reader_of(memory->data, memory->size);
    const uint32_t checksum = take_u32(&record);
    if (record.failed || checksum != crc32c(0, record.at, (size_t)(record.end - record.at)))
        return false;

    ret->identity = take_blob(&record);
    ret->output_bytes = take_u64(&record);
    ret->rest = take_blob(&record);
    ret->result = take_blob(&record);
    ret->text_bytes = take_u64(&record);
    return !record.failed;
}

/* --- the output --- */

/* Appends the next part of a file. False: it has ended, or cannot be read. */
static bool read_more(int fd, struct buffer *out)
{
    void *room = buffer_reserve(out, READ_SIZE);
    if (room == NULL)
        return false;

    const ssize_t size = fd_read_full(fd, room, READ_SIZE);
    if (size <= 0)
        return false;
    buffer_commit(out, (size_t)size);
    return true;
}

/* *known: the bytes of text that the capture has already. False: the stream is damaged. */
static bool take_output(struct output_stream_reader *stream, struct bytes data, uint64_t *known,
                        struct capture *capture)
{
    while (data.size > 0) {
        struct output_stream_text piece;
        if (!output_stream_take(stream, &data, CAPTURED_OUTPUT_MAX + CAPTURE_GAP_LINE_MAX, &piece))
            return false;

        const size_t skipped = *known < piece.text.size ? (size_t)*known : piece.text.size;
        *known -= skipped;
        const char *text = (const char *)piece.text.data + skipped;
        (void)!capture_append(capture, piece.at_ms, piece.stream, text, piece.text.size - skipped); /* it shows a gap */
    }
    return true;
}

void run_output_read(int folder, const struct run_file_name *name, struct capture *capture)
{
    const int fd = run_file_open(folder, name, RUN_FILE_OUTPUT, O_RDONLY);
    if (fd < 0)
        return;

    struct output_stream_reader stream = {.left = 0};
    uint64_t known = capture_total(capture);
    auto_buffer struct buffer part = {.limit = READ_SIZE};
    while (read_more(fd, &part) && take_output(&stream, buffer_bytes(&part), &known, capture))
        buffer_clear(&part);
    (void)close(fd);
}

void run_files_remove(int folder, const struct run_file_name *name)
{
    run_file_remove(folder, name, RUN_FILE_STATE);
    run_file_remove(folder, name, RUN_FILE_OUTPUT);
}
