#include "lib/crontab/replace.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/fd.h"
#include "lib/base/file.h"

/* Cron passes over names that begin with a dot. */
#define DRAFT ".chronos-draft"
/* Guards the drafts. Any user could hold a lock on their folder. */
#define LOCK "run/chronos-crontabs.lock"

enum {
    ATTRIBUTES_SIZE = 64 << 10,
    CRON_WAKES_MS = 1000, /* after the minute has begun */
};

struct files {
    int lock, folder, old, draft;
    const char *name; /* in the folder */
};

bool crontab_is_unchanged(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

static void close_if_open(int fd)
{
    if (fd >= 0)
        (void)close(fd);
}

static enum status failed(const char *what, struct error *err)
{
    const int cause = errno;
    return error_set_errno(err, cause == ENOSPC || cause == EDQUOT ? STATUS_NO_SPACE : STATUS_IO, cause, "cannot %s",
                           what);
}

static enum status changed(struct error *err)
{
    return error_set(err, STATUS_STALE, "another program is changing the file");
}

/* --- the folder --- */

/* Takes the lock, too. Follows no link below the root. */
static enum status open_folder(const char *root, const char *path, struct files *files, struct error *err)
{
    char name[NAME_MAX + 1];
    if (!cron_path_is_crontab(path))
        return error_set(err, STATUS_FORBIDDEN, "it is not a crontab");
    files->folder = open(root[0] != '\0' ? root : "/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    files->lock = openat(files->folder, LOCK, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    files->name = path + 1;
    for (const char *slash; files->folder >= 0 && (slash = strchr(files->name, '/')) != NULL; files->name = slash + 1) {
        (void)snprintf(name, sizeof name, "%.*s", (int)(slash - files->name), files->name);
        const int inner = openat(files->folder, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        if (inner < 0)
            return errno == ENOTDIR || errno == ELOOP ? error_set(err, STATUS_FORBIDDEN, "%s is a link", name)
                                                      : failed("open its folder", err);
        (void)close(files->folder);
        files->folder = inner;
    }
    if (files->folder < 0)
        return failed("open its folder", err);
    /* Without a lock file, or on a file system without locks, it continues. */
    return flock(files->lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK ? changed(err) : STATUS_OK;
}

void crontab_remove_draft(const char *root, const char *path)
{
    struct files files = {.lock = -1, .folder = -1};
    struct error ignored; /* the next replacement removes it */
    if (open_folder(root, path, &files, &ignored) == STATUS_OK)
        (void)unlinkat(files.folder, DRAFT, 0);
    close_if_open(files.folder);
    close_if_open(files.lock);
}

/* --- the draft --- */

/* The kernel computes these from the content. */
static bool is_of_content(const char *name)
{
    return strcmp(name, "security.ima") == 0 || strcmp(name, "security.evm") == 0;
}

/* The draft may have inherited attributes of the folder, such as an ACL. */
static bool copy_attributes(int from, int to)
{
    static char names[ATTRIBUTES_SIZE], value[ATTRIBUTES_SIZE];
    ssize_t size = flistxattr(to, names, sizeof names);
    for (const char *name = names; size > 0 && name < names + size; name += strlen(name) + 1)
        if (strncmp(name, "security.", strlen("security.")) != 0 && fremovexattr(to, name) != 0)
            return false;
    size = flistxattr(from, names, sizeof names);
    for (const char *name = names; size > 0 && name < names + size; name += strlen(name) + 1) {
        const ssize_t value_size = fgetxattr(from, name, value, sizeof value);
        if (!is_of_content(name) && (value_size < 0 || fsetxattr(to, name, value, (size_t)value_size, 0) != 0))
            return false;
    }
    return size >= 0 || errno == ENOTSUP;
}

/* Cron compares whole seconds. */
static bool set_new_time(int fd, const struct stat *old)
{
    struct stat draft;
    const struct timespec times[] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = old->st_mtime + 1}};
    return fstat(fd, &draft) == 0 && (draft.st_mtime != old->st_mtime || futimens(fd, times) == 0);
}

static enum status write_draft(const struct replacement *replacement, struct files *files, struct error *err)
{
    const struct stat *old = &replacement->old->status;
    (void)unlinkat(files->folder, DRAFT, 0); /* of a crash */
    files->draft = openat(files->folder, DRAFT, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (files->draft < 0 || !fd_write_all(files->draft, replacement->text))
        return failed("write the new file", err);
    if (fchown(files->draft, old->st_uid, old->st_gid) != 0 || !copy_attributes(files->old, files->draft) ||
        fchmod(files->draft, old->st_mode & 07777) != 0 || !set_new_time(files->draft, old))
        return failed("keep its owner, mode and attributes", err);
    return fsync(files->draft) == 0 ? STATUS_OK : failed("write the new file", err);
}

/* --- the rename --- */

static bool has_text(int fd, struct bytes text)
{
    char piece[16 << 10];
    size_t done = 0;
    ssize_t size;
    while ((size = pread(fd, piece, sizeof piece, (off_t)done)) > 0) {
        if ((size_t)size > text.size - done || memcmp(piece, (const char *)text.data + done, (size_t)size) != 0)
            return false;
        done += (size_t)size;
    }
    return size == 0 && done == text.size;
}

static bool holds_old(const struct replacement *replacement, const struct files *files, const char *name)
{
    struct stat found;
    const struct stat *old = &replacement->old->status;
    return fstatat(files->folder, name, &found, AT_SYMLINK_NOFOLLOW) == 0 && found.st_dev == old->st_dev &&
           found.st_ino == old->st_ino && found.st_mode == old->st_mode && found.st_uid == old->st_uid &&
           has_text(files->old, buffer_bytes(&replacement->old->text));
}

static bool exchange(const struct files *files)
{
    return file_exchange(files->folder, DRAFT, files->name);
}

/* crontab(1) takes no lock. An exchange shows which file was replaced, so an edit of the last moment is put back. */
static enum status publish(const struct replacement *replacement, const struct files *files, struct error *err)
{
    if (!holds_old(replacement, files, files->name))
        return changed(err);
    if (clock_read_wall_ms(replacement->clock) > replacement->latest_ms)
        return error_set(err, STATUS_STALE, "the minute is nearly over");
    if (exchange(files))
        return holds_old(replacement, files, DRAFT) || !exchange(files) ? STATUS_OK : changed(err);
    if (errno == ENOENT)
        return changed(err);
    if ((errno != EINVAL && errno != ENOSYS) || renameat(files->folder, DRAFT, files->folder, files->name) != 0)
        return failed("replace it", err);
    return STATUS_OK;
}

/* A process can stall between the look at the clock and the rename, but the rename sets the inode's time. */
static int64_t time_of_rename(const struct replacement *replacement, const struct files *files, int64_t before_ms)
{
    struct stat file;
    const int64_t after_ms = clock_read_wall_ms(replacement->clock);
    const int64_t at_ms = fstat(files->draft, &file) == 0
                              ? (int64_t)file.st_ctime * 1000 + file.st_ctim.tv_nsec / 1000000 - CRON_WAKES_MS
                              : before_ms;
    return at_ms > before_ms && at_ms < after_ms ? at_ms : before_ms;
}

static enum status open_old(const struct replacement *replacement, struct files *files, struct error *err)
{
    struct stat found;
    files->old = openat(files->folder, files->name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (files->old < 0)
        return errno == ENOENT || errno == ELOOP ? changed(err) : failed("open it", err);
    if (fstat(files->old, &found) != 0 || !crontab_is_unchanged(&found, &replacement->old->status))
        return changed(err);
    return STATUS_OK;
}

static enum status replace(const struct replacement *replacement, struct files *files, int64_t *ret_ms,
                           struct error *err)
{
    const int64_t before_ms = clock_read_wall_ms(replacement->clock);
    if (replacement->text.size > CRON_FILE_SIZE_MAX)
        return error_set(err, STATUS_TOO_LARGE, "it would be larger than %d MiB", CRON_FILE_SIZE_MAX >> 20);
    if (open_folder(replacement->root, replacement->path, files, err) != STATUS_OK ||
        open_old(replacement, files, err) != STATUS_OK)
        return err->code;
    enum status status = write_draft(replacement, files, err);
    if (status == STATUS_OK)
        status = publish(replacement, files, err);
    if (status == STATUS_OK)
        *ret_ms = time_of_rename(replacement, files, before_ms);
    (void)unlinkat(files->folder, DRAFT, 0);
    (void)fsync(files->folder); /* cron sees the new file in any case; after a power cut, the file decides */
    return status;
}

enum status crontab_replace(const struct replacement *replacement, int64_t *ret_ms, struct error *err)
{
    struct files files = {.lock = -1, .folder = -1, .old = -1, .draft = -1};
    const enum status status = replace(replacement, &files, ret_ms, err);
    close_if_open(files.draft);
    close_if_open(files.old);
    close_if_open(files.folder);
    close_if_open(files.lock);
    return status == STATUS_OK ? status : error_wrap(err, "%.200s", replacement->path);
}
