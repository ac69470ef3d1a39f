#include "lib/base/data_dir.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/file.h"
#include "lib/base/logging.h"

enum { BLOCK = 4096 };

/* At most the space below which a disk is critical: giving it up does not start jobs that would use it. */
static int64_t whole_size(int64_t min_free_bytes)
{
    return min_free_bytes / 4 < RESERVE_BYTES_MAX ? min_free_bytes / 4 / BLOCK * BLOCK : RESERVE_BYTES_MAX;
}

static void resize(const char *path, int64_t held, int64_t size)
{
    if (size == 0) {
        (void)unlink(path); /* it may be gone */
        return;
    }
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return;
    /* Not posix_fallocate: without support of the file system it writes, which would hold up the log. */
    if (size < held || fallocate(fd, 0, 0, size) != 0)
        (void)!ftruncate(fd, size < held ? size : held);
    (void)close(fd); /* the file has no content */
}

static int64_t size_to_hold(int64_t held, int64_t free_bytes, int64_t min_free_bytes)
{
    const int64_t whole = whole_size(min_free_bytes), last = whole / 8, total = held + free_bytes;
    if (total >= min_free_bytes + whole || held > whole)
        return whole;
    if (held > last)
        return free_bytes < last ? last : held;
    return total >= 2 * last ? last : held;
}

static int64_t size_at_a_start(int64_t held, int64_t free_bytes, int64_t min_free_bytes)
{
    return free_bytes < held || free_bytes < whole_size(min_free_bytes) ? 0 : held;
}

static void change(const char *directory, int64_t min_free_bytes, int64_t (*wanted)(int64_t, int64_t, int64_t))
{
    char path[FILE_PATH_SIZE];
    struct error err;
    struct stat about;
    const int64_t free_bytes = disk_free_bytes(directory);
    if (free_bytes < 0 || path_join(path, sizeof path, directory, "reserve", &err) != STATUS_OK)
        return;
    const int64_t held = stat(path, &about) == 0 ? about.st_size : 0, size = wanted(held, free_bytes, min_free_bytes);
    if (size != held)
        resize(path, held, size);
    if (size < held)
        LOG_INFO("released reserved disk space", LOG_STRING("file", path), LOG_INT("bytes", held - size));
}

void reserve_spend(const char *directory, int64_t min_free_bytes)
{
    change(directory, min_free_bytes, size_at_a_start);
}

void reserve_adjust(const char *directory, int64_t min_free_bytes)
{
    change(directory, min_free_bytes, size_to_hold);
}
