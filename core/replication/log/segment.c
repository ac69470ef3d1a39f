#include "replication/log/segment.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "lib/base/fd.h"

enum {
    PAGE = 4096,
    FILL_FIRST = 64 << 10, /* zeros ahead of the records: as many as the file has, within these bounds */
    FILL_MAX = 4 << 20,
    ZEROS = 64 << 10,
    FILL_STEP_MAX = 1 << 20,
    NAME_DIGITS = 16,
};
static char zeros[ZEROS]; /* never written; with `const` it would take space in the program's file */

static const char prefix[] = "segment-", spare_name[] = "spare";

static enum status fail(struct error *err, const char *what, const char *path)
{
    int code = errno;
    bool is_full = code == ENOSPC || code == EDQUOT || code == EFBIG;
    return error_set_errno(err, is_full ? STATUS_NO_SPACE : STATUS_IO, code, "%s %s", what, path);
}

void segment_path(const char *directory, uint64_t number, char ret[DATA_DIR_PATH_SIZE])
{
    (void)snprintf(ret, DATA_DIR_PATH_SIZE, "%s/%s%016" PRIx64, directory, prefix,
                   number); /* log_open has checked it */
}

static void spare_path(const char *directory, char ret[DATA_DIR_PATH_SIZE])
{
    (void)snprintf(ret, DATA_DIR_PATH_SIZE, "%s/%s", directory, spare_name);
}

/* --- the directory --- */

static int by_number(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;
    return *x < *y ? -1 : *x > *y;
}

static bool parse_name(const char *name, uint64_t *ret)
{
    const char *digits = name + sizeof prefix - 1;
    if (strncmp(name, prefix, sizeof prefix - 1) != 0 || strlen(digits) != NAME_DIGITS ||
        strspn(digits, "0123456789abcdef") != NAME_DIGITS)
        return false;
    *ret = strtoull(digits, NULL, 16);
    return true;
}

bool segment_is_file(const char *name)
{
    uint64_t number;
    return parse_name(name, &number) || strcmp(name, spare_name) == 0;
}

enum status segment_list(const char *directory, uint64_t **ret, uint32_t *ret_count, struct error *err)
{
    uint64_t *numbers = calloc(SEGMENTS_MAX, sizeof *numbers);
    const struct dirent *entry;
    uint32_t count = 0;
    if (numbers == NULL)
        return error_no_memory(err);
    DIR *folder = opendir(directory);
    if (folder == NULL) {
        free(numbers);
        return fail(err, "open", directory);
    }
    while ((entry = readdir(folder)) != NULL)
        if (count < SEGMENTS_MAX && parse_name(entry->d_name, &numbers[count]))
            count++;
    (void)closedir(folder); /* only read, so nothing can be lost */
    qsort(numbers, count, sizeof *numbers, by_number);
    *ret = numbers;
    *ret_count = count;
    return STATUS_OK;
}

static enum status sync_directory(const char *directory, struct error *err)
{
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return fail(err, "open", directory);
    enum status status = fsync(fd) == 0 ? STATUS_OK : fail(err, "sync", directory);
    (void)close(fd); /* a directory has nothing to write back at close */
    return status;
}

static enum status open_file(const char *path, uint64_t number, int flags, struct segment *ret, struct error *err)
{
    struct stat about;
    int fd = open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return fail(err, "open", path);
    if (fstat(fd, &about) != 0) {
        enum status status = fail(err, "read the size of", path);
        (void)close(fd); /* nothing was written */
        return status;
    }
    *ret = (struct segment){.number = number, .fd = fd, .filled = (uint64_t)about.st_size};
    return STATUS_OK;
}

enum status segment_open(const char *directory, uint64_t number, bool is_read_only, struct segment *ret,
                         struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    segment_path(directory, number, path);
    return open_file(path, number, is_read_only ? O_RDONLY : O_RDWR, ret, err);
}

/* The directory is synced before the first write: otherwise, after a power cut, the old name could have new content. */
enum status segment_create(const char *directory, uint64_t number, struct segment *ret, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE], spare[DATA_DIR_PATH_SIZE];
    segment_path(directory, number, path);
    spare_path(directory, spare);
    if (rename(spare, path) != 0 && errno != ENOENT)
        return fail(err, "rename", spare);
    enum status status = open_file(path, number, O_RDWR | O_CREAT, ret, err);
    if (status != STATUS_OK)
        return status;
    status = sync_directory(directory, err);
    if (status != STATUS_OK)
        segment_close(ret);
    return status;
}

void segment_close(struct segment *segment)
{
    if (segment->fd >= 0)
        (void)close(segment->fd); /* what matters was synced */
    segment->fd = -1;
}

void segment_retire(const char *directory, struct segment *segment)
{
    char path[DATA_DIR_PATH_SIZE], spare[DATA_DIR_PATH_SIZE];
    segment_path(directory, segment->number, path);
    spare_path(directory, spare);
    segment_close(segment);
    /* The first file may name a node that an upgrade or the right disk has replaced. If it were used again, a power cut
     * before the first write would leave a file of another node. */
    bool is_reusable = segment->number > 1 && segment->filled >= SEGMENT_BYTES_MIN;
    /* If this fails, the next start finds the file and deletes it again. */
    if (!is_reusable || access(spare, F_OK) == 0 || rename(path, spare) != 0)
        (void)unlink(path);
}

void segment_remove_unused(const char *directory, uint64_t next)
{
    char path[DATA_DIR_PATH_SIZE];
    spare_path(directory, path);
    (void)unlink(path); /* both are usually missing */
    segment_path(directory, next, path);
    (void)unlink(path);
}

/* --- writing --- */

static enum status write_parts(const struct segment *segment, struct iovec *parts, int count, uint64_t at,
                               struct error *err)
{
    while (count > 0) {
        ssize_t put = pwritev(segment->fd, parts, count, (off_t)at);
        if (put < 0 && errno == EINTR)
            continue;
        if (put < 0)
            return fail(err, "write", "the log");
        at += (uint64_t)put;
        for (; count > 0 && (size_t)put >= parts[0].iov_len; parts++, count--)
            put -= (ssize_t)parts[0].iov_len;
        if (count > 0) {
            parts[0].iov_base = (char *)parts[0].iov_base + put;
            parts[0].iov_len -= (size_t)put;
        }
    }
    return STATUS_OK;
}

/* How many zeros follow the data; 0: the file is long enough. */
static uint64_t zeros_after(const struct segment *segment, uint64_t end)
{
    if (end <= segment->filled)
        return 0;
    uint64_t ahead = end < FILL_FIRST ? FILL_FIRST : end > FILL_MAX ? FILL_MAX : end;
    uint64_t filled = (end + ahead) / PAGE * PAGE;
    if (end < SEGMENT_BYTES && filled > SEGMENT_BYTES)
        filled = SEGMENT_BYTES;
    return filled - end;
}

/* Never NO_SPACE, after which the caller tries again: a repeated sync can report success for lost data. */
enum status segment_sync(const struct segment *segment, struct error *err)
{
    return fdatasync(segment->fd) == 0 ? STATUS_OK : error_set_errno(err, STATUS_IO, errno, "sync the log");
}

enum status segment_append(struct segment *segment, struct bytes data, bool is_synced, struct error *err)
{
    struct iovec parts[1 + (FILL_MAX + PAGE) / ZEROS + 1];
    uint64_t end = segment->end + data.size, left = zeros_after(segment, end), filled = end + left;
    int count = 0;
    parts[count++] = (struct iovec){.iov_base = (void *)(uintptr_t)data.data, .iov_len = data.size};
    for (; left > 0; left -= parts[count++].iov_len)
        parts[count] = (struct iovec){.iov_base = (void *)(uintptr_t)zeros, .iov_len = left < ZEROS ? left : ZEROS};
    enum status status = write_parts(segment, parts, count, segment->end, err);
    if (status == STATUS_NO_SPACE && count > 1) { /* perhaps the data alone fits */
        parts[0] = (struct iovec){.iov_base = (void *)(uintptr_t)data.data, .iov_len = data.size};
        filled = end;
        status = write_parts(segment, parts, 1, segment->end, err);
    }
    if (status == STATUS_OK && is_synced)
        status = segment_sync(segment, err);
    if (status != STATUS_OK)
        return status;
    segment->end = end;
    if (filled > segment->filled)
        segment->filled = filled;
    return STATUS_OK;
}

enum status segment_fill(struct segment *segment, uint64_t size, struct error *err)
{
    struct iovec parts[FILL_STEP_MAX / ZEROS];
    const int count = (int)(size / ZEROS);
    assert(size % ZEROS == 0 && size <= FILL_STEP_MAX);
    for (int i = 0; i < count; i++)
        parts[i] = (struct iovec){.iov_base = (void *)(uintptr_t)zeros, .iov_len = ZEROS};
    enum status status = write_parts(segment, parts, count, segment->filled, err);
    if (status == STATUS_OK)
        status = segment_sync(segment, err);
    if (status == STATUS_OK)
        segment->filled += size;
    return status;
}

/* --- reading --- */

enum status segment_read(const struct segment *segment, uint64_t at, void *out, size_t size, struct error *err)
{
    const ssize_t got = fd_read_full_at(segment->fd, out, size, at);
    if (got < 0)
        return fail(err, "read", "the log");
    if ((size_t)got < size)
        return error_set(err, STATUS_CORRUPT, "a file of the log is shorter than it was");
    return STATUS_OK;
}

enum status segment_map(const struct segment *segment, struct bytes *ret, struct error *err)
{
    *ret = (struct bytes){"", 0};
    if (segment->filled == 0)
        return STATUS_OK;
    void *data = mmap(NULL, segment->filled, PROT_READ, MAP_SHARED | MAP_POPULATE, segment->fd, 0);
    if (data == MAP_FAILED)
        return fail(err, "map", "a file of the log");
    *ret = (struct bytes){data, segment->filled};
    return STATUS_OK;
}

void segment_unmap(struct bytes data)
{
    if (data.size > 0)
        (void)munmap((void *)(uintptr_t)data.data, data.size); /* fails only for an invalid address */
}
