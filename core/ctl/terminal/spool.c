/* A record is its size as a uint32_t, and its bytes. It lies either in the file or in `tail`, never in both. */
#include "ctl/terminal/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "lib/base/fd.h"
#include "lib/base/file.h"

enum { MEMORY_BYTES = 1 << 20, WINDOW_BYTES = 32 << 10, TAIL_BYTES_MAX = 1 << 30 };

void spool_deinit(struct spool *spool)
{
    if (spool->file_size > 0)
        (void)close(spool->fd); /* nobody reads it again */
    buffer_deinit(&spool->tail);
    *spool = (struct spool){.file_size = 0};
}

/* Returns a new file without a name, or -1. */
static int create_file(void)
{
    const char *directory = getenv("TMPDIR");
    if (directory == NULL || *directory == '\0')
        directory = "/tmp";

    char path[FILE_PATH_SIZE];
    struct error ignored;
    if (path_join(path, sizeof path, directory, "chronosctl-XXXXXX", &ignored) != STATUS_OK)
        return -1;

    const int fd = mkostemp(path, O_CLOEXEC);
    if (fd >= 0)
        (void)unlink(path); /* The user has just created it, so only a failing disk refuses. */
    return fd;
}

/* A write beyond `ulimit -f` would kill the program. */
static bool is_allowed_size(uint64_t size)
{
    struct rlimit limit;
    return getrlimit(RLIMIT_FSIZE, &limit) != 0 || size <= limit.rlim_cur;
}

/* Moves the tail to the file. False: the spool is unchanged. */
static bool write_tail(struct spool *spool)
{
    if (!is_allowed_size(spool->file_size + spool->tail.size))
        return false;

    const bool is_first = spool->file_size == 0;
    if (is_first)
        spool->fd = create_file();
    if (spool->fd < 0)
        return false;

    if (!fd_write_all_at(spool->fd, buffer_bytes(&spool->tail), spool->file_size)) {
        if (is_first)
            (void)close(spool->fd); /* It has no record. */
        return false;
    }

    spool->file_size += spool->tail.size;
    buffer_clear(&spool->tail);
    return true;
}

void spool_add(struct spool *spool, struct bytes record)
{
    struct buffer *tail = &spool->tail;
    if (tail->failed != STATUS_OK)
        return;

    const uint32_t size = (uint32_t)record.size; /* A larger record exceeds the limit. */
    const bool is_full = tail->size > 0 && tail->size + sizeof size + record.size >= MEMORY_BYTES;
    if (is_full && !spool->stays_in_memory)
        spool->stays_in_memory = !write_tail(spool);

    tail->limit = TAIL_BYTES_MAX;
    buffer_append(tail, &size, sizeof size);
    buffer_append(tail, record.data, record.size);
    spool->record_bytes += record.size;
}

void spool_reader_deinit(struct spool_reader *reader)
{
    buffer_deinit(&reader->window);
}

/* Reads at least `size` bytes of the file into the window, from the reader's position on. */
static enum status move_window(struct spool_reader *reader, size_t size)
{
    const size_t wanted = size > WINDOW_BYTES ? size : WINDOW_BYTES;
    buffer_clear(&reader->window);
    reader->window.limit = TAIL_BYTES_MAX;
    reader->window_position = reader->position;
    void *space = buffer_reserve(&reader->window, wanted);
    if (space == NULL)
        return reader->window.failed;

    /* A write that has failed can leave bytes behind file_size. */
    const uint64_t left = reader->spool->file_size - reader->position;
    errno = EIO; /* for a file that is too short */
    const ssize_t got = fd_read_full_at(reader->spool->fd, space, left < wanted ? left : wanted, reader->position);
    if (got < (ssize_t)size)
        return STATUS_IO;

    buffer_commit(&reader->window, (size_t)got);
    return STATUS_OK;
}

/* Returns the next `size` bytes, and moves behind them. NULL: the reader has failed. */
static const char *take(struct spool_reader *reader, size_t size)
{
    const struct spool *spool = reader->spool;
    const uint64_t at = reader->position;
    if (at >= spool->file_size) {
        reader->position += size;
        return spool->tail.data + (at - spool->file_size);
    }

    const bool is_in_window =
        at >= reader->window_position && at + size <= reader->window_position + reader->window.size;
    if (!is_in_window)
        reader->failed = move_window(reader, size);
    if (reader->failed != STATUS_OK)
        return NULL;

    reader->position += size;
    return reader->window.data + (at - reader->window_position);
}

bool spool_read(struct spool_reader *reader, struct bytes *ret)
{
    const struct spool *spool = reader->spool;
    if (reader->failed == STATUS_OK)
        reader->failed = spool->tail.failed;
    if (reader->failed != STATUS_OK || reader->position >= spool->file_size + spool->tail.size)
        return false;

    uint32_t size;
    const char *head = take(reader, sizeof size);
    if (head == NULL)
        return false;
    memcpy(&size, head, sizeof size);

    *ret = (struct bytes){take(reader, size), size};
    return ret->data != NULL;
}
