#include "lib/base/file.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "lib/base/fd.h"
#include "lib/base/id.h"

enum { TEMP_NAME_TRIES = 16 };
static_assert(FILE_PATH_SIZE <= PATH_MAX, "a directory's name fits where a path does");

static enum status status_of_errno(int code)
{
    switch (code) {
    case ENOENT:
    case ENOTDIR:
        return STATUS_NOT_FOUND;
    case ENOSPC:
    case EDQUOT:
        return STATUS_NO_SPACE;
    default:
        return STATUS_IO;
    }
}

static enum status fail(struct error *err, const char *what, const char *path)
{
    int code = errno;
    return error_set_errno(err, status_of_errno(code), code, "%s %s", what, path);
}

static enum status read_open(int fd, const char *path, struct buffer *out, struct error *err)
{
    const enum status status = fd_read_to_end(fd, out);
    if (status == STATUS_IO)
        return fail(err, "read", path);
    if (status == STATUS_TOO_LARGE)
        return error_set(err, status, "read %s: larger than %zu bytes", path, out->limit);
    if (status != STATUS_OK)
        return error_set(err, status, "read %s: out of memory", path);
    return STATUS_OK;
}

enum status file_read(const char *path, struct buffer *out, struct error *err)
{
    if (out->failed)
        return error_set(err, out->failed, "read %s: the buffer has failed before", path);
    /* open() refuses a socket, and a pipe of another user, as in `echo | sudo -u`. */
    const bool is_input = strcmp(path, "/dev/stdin") == 0;
    int fd = is_input ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0) : open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return fail(err, "open", path);
    size_t before = out->size;
    enum status status = read_open(fd, path, out, err);
    if (status != STATUS_OK) {
        /* On failure the buffer keeps its old content only. */
        out->size = before;
        out->failed = STATUS_OK;
        if (out->data)
            out->data[before] = '\0';
    }
    (void)close(fd); /* nothing was written */
    return status;
}

/* Closes the draft's descriptor in every case. */
static enum status finish_draft(struct file_draft *draft, unsigned mode, struct error *err)
{
    enum status status = STATUS_OK;
    /* fchmod, because open(2) applies the umask to its mode. */
    if (fchmod(draft->fd, (mode_t)mode) != 0)
        status = fail(err, "set the mode of", draft->path);
    if (status == STATUS_OK && fsync(draft->fd) != 0)
        status = fail(err, "sync", draft->path);
    if (close(draft->fd) != 0 && status == STATUS_OK)
        status = fail(err, "close", draft->path);
    draft->fd = -1;
    return status;
}

/* Only the owner can read the file until its content and mode are complete. */
enum status file_draft_open(const char *path, struct file_draft *ret, struct error *err)
{
    ret->fd = -1;
    if (strlen(path) >= sizeof ret->path)
        return error_set(err, STATUS_TOO_LARGE, "write %s: the path is too long", path);
    memcpy(ret->path, path, strlen(path) + 1);
    for (int tries = 0; tries < TEMP_NAME_TRIES; tries++) {
        uint64_t unique;
        random_bytes_secure(&unique, sizeof unique);
        int size = snprintf(ret->temp, sizeof ret->temp, "%s.%016" PRIx64 ".tmp", path, unique);
        if (size < 0 || (size_t)size >= sizeof ret->temp)
            return error_set(err, STATUS_TOO_LARGE, "write %s: the path is too long", path);
        ret->fd = open(ret->temp, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
        if (ret->fd >= 0)
            return STATUS_OK;
        if (errno != EEXIST)
            return fail(err, "create", path);
    }
    return error_set(err, STATUS_EXISTS, "write %s: no free name for a temporary file", path);
}

enum status file_draft_write(struct file_draft *draft, const void *data, size_t size, struct error *err)
{
    if (!fd_write_all(draft->fd, (struct bytes){data, size}))
        return fail(err, "write", draft->path);
    return STATUS_OK;
}

void file_draft_discard(struct file_draft *draft)
{
    if (draft->fd < 0)
        return;
    (void)close(draft->fd);    /* the content is discarded */
    (void)unlink(draft->temp); /* the caller reports the error that led to the discard */
    draft->fd = -1;
}

enum status directory_sync(const char *path, struct error *err)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return fail(err, "open", path);
    enum status status = fsync(fd) == 0 ? STATUS_OK : fail(err, "sync", path);
    (void)close(fd); /* a directory has nothing to write back at close */
    return status;
}

static enum status sync_directory_of(const char *path, struct error *err)
{
    char directory[PATH_MAX] = ".";
    const char *slash = strrchr(path, '/');
    if (slash) {
        /* Shorter than the name of the draft, which fitted. */
        size_t size = slash == path ? 1 : (size_t)(slash - path);
        memcpy(directory, path, size);
        directory[size] = '\0';
    }
    return directory_sync(directory, err);
}

enum status file_move(const char *from, const char *to, struct error *err)
{
    return rename(from, to) == 0 ? sync_directory_of(to, err) : fail(err, "rename a file to", to);
}

bool file_exchange(int directory, const char *one, const char *other)
{
    /* musl and old versions of glibc have only the system call. */
    return syscall(SYS_renameat2, directory, one, directory, other, RENAME_EXCHANGE) == 0;
}

enum status file_draft_publish(struct file_draft *draft, unsigned mode, struct error *err)
{
    enum status status = finish_draft(draft, mode, err);
    if (status == STATUS_OK && rename(draft->temp, draft->path) != 0)
        status = fail(err, "rename the new file to", draft->path);
    if (status != STATUS_OK) {
        (void)unlink(draft->temp); /* the first failure is the one to report */
        return status;
    }
    return sync_directory_of(draft->path, err);
}

enum status file_write_atomic(const char *path, const void *data, size_t size, unsigned mode, struct error *err)
{
    struct file_draft draft;
    enum status status = file_draft_open(path, &draft, err);
    if (status != STATUS_OK)
        return status;
    status = file_draft_write(&draft, data, size, err);
    if (status == STATUS_OK)
        return file_draft_publish(&draft, mode, err);
    file_draft_discard(&draft);
    return status;
}

static enum status copy_into(int fd, const char *from, struct file_draft *draft, struct error *err)
{
    char block[64 << 10];
    for (;;) {
        const ssize_t size = fd_read_full(fd, block, sizeof block);
        if (size < 0)
            return error_set_errno(err, errno == EIO ? STATUS_CORRUPT : STATUS_IO, errno, "read %s", from);
        if (size == 0)
            return STATUS_OK;
        const enum status status = file_draft_write(draft, block, (size_t)size, err);
        if (status != STATUS_OK)
            return status;
    }
}

enum status file_copy(const char *from, const char *to, struct error *err)
{
    struct file_draft draft = {.fd = -1};
    const int fd = open(from, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return error_set_errno(err, errno == ENOENT ? STATUS_NOT_FOUND : STATUS_IO, errno, "open %s", from);
    enum status status = file_draft_open(to, &draft, err);
    if (status == STATUS_OK)
        status = copy_into(fd, from, &draft, err);
    if (status == STATUS_OK)
        status = file_draft_publish(&draft, 0600, err);
    file_draft_discard(&draft);
    (void)close(fd); /* only read */
    return status;
}

enum status directory_copy(const char *from, const char *to, struct error *err)
{
    char old[FILE_PATH_SIZE], made[FILE_PATH_SIZE];
    const struct dirent *entry;
    struct stat about;
    enum status status = STATUS_OK;
    DIR *directory = opendir(from);
    if (directory == NULL)
        return error_set_errno(err, errno == ENOENT ? STATUS_NOT_FOUND : STATUS_IO, errno, "open %s", from);
    while (status == STATUS_OK && (entry = readdir(directory)) != NULL) {
        if (fstatat(dirfd(directory), entry->d_name, &about, 0) == 0 && !S_ISREG(about.st_mode))
            continue;
        status = path_join(old, sizeof old, from, entry->d_name, err);
        if (status == STATUS_OK)
            status = path_join(made, sizeof made, to, entry->d_name, err);
        if (status == STATUS_OK)
            status = file_copy(old, made, err);
    }
    (void)closedir(directory); /* only read, so nothing can be lost */
    return status;
}

static enum status make_one(const char *path, unsigned mode, struct error *err)
{
    if (mkdir(path, (mode_t)mode) == 0)
        return STATUS_OK;
    int code = errno;
    struct stat found;
    if (stat(path, &found) == 0) {
        if (S_ISDIR(found.st_mode))
            return STATUS_OK;
        return error_set_errno(err, STATUS_EXISTS, ENOTDIR, "make directory %s", path);
    }
    errno = code;
    return fail(err, "make directory", path);
}

enum status directory_make(const char *path, unsigned mode, struct error *err)
{
    char partial[PATH_MAX];
    size_t size = strlen(path);
    if (size == 0)
        return error_set(err, STATUS_INVALID, "make directory: the path is empty");
    if (size >= sizeof partial)
        return error_set(err, STATUS_TOO_LARGE, "make directory: the path is longer than %d bytes", PATH_MAX - 1);
    memcpy(partial, path, size + 1);
    for (size_t i = 1; i < size; i++) {
        if (partial[i] != '/' || partial[i - 1] == '/')
            continue;
        partial[i] = '\0';
        enum status status = make_one(partial, mode, err);
        if (status != STATUS_OK)
            return status;
        partial[i] = '/';
    }
    return make_one(partial, mode, err);
}

enum status path_join(char *out, size_t out_size, const char *directory, const char *name, struct error *err)
{
    size_t directory_size = name[0] == '/' ? 0 : strlen(directory), name_size = strlen(name);
    bool slash = directory_size > 0 && directory[directory_size - 1] != '/';
    if (directory_size >= out_size || name_size >= out_size || directory_size + slash + name_size >= out_size)
        return error_set(err, STATUS_TOO_LARGE, "the path %.100s/%.100s is longer than %zu bytes", directory, name,
                         out_size > 0 ? out_size - 1 : 0);
    memcpy(out, directory, directory_size);
    if (slash)
        out[directory_size] = '/';
    memcpy(out + directory_size + slash, name, name_size + 1);
    return STATUS_OK;
}

int64_t disk_free_bytes(const char *path)
{
    struct statvfs found;
    int result;
    do
        result = statvfs(path, &found);
    while (result != 0 && errno == EINTR);
    if (result != 0 || found.f_blocks == 0) /* a file system without a size, such as ramfs, reports a total of 0 */
        return -1;
    int64_t bytes;
    if (__builtin_mul_overflow(found.f_bavail, found.f_frsize, &bytes))
        return INT64_MAX;
    return bytes;
}

bool disk_lacks_inodes(const char *path)
{
    enum { ENOUGH_INODES = 100000, ENOUGH_PERCENT = 5 };
    struct statvfs found;
    if (statvfs(path, &found) != 0)
        return false;

    /* A file system that does not count inodes reports a total of 0. */
    return found.f_favail < ENOUGH_INODES && found.f_favail * (100 / ENOUGH_PERCENT) < found.f_files;
}

/* Syncs regular files only; anything else in the directory holds no data of ours. */
static enum status settle_file(int directory, const char *path, const char *name, struct error *err)
{
    struct stat about;
    int fd = openat(directory, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0 && (errno == ELOOP || errno == ENXIO)) /* a symbolic link or a socket */
        return STATUS_OK;
    if (fd < 0)
        return fail(err, "open a file of", path);
    enum status status = STATUS_OK;
    if (fstat(fd, &about) == 0 && S_ISREG(about.st_mode)) {
        if (fsync(fd) != 0)
            status = fail(err, "sync a file of", path);
        else
            (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* best effort: tmpfs has no disk to read from */
    }
    (void)close(fd); /* only read */
    return status;
}

enum status directory_settle(const char *path, struct error *err)
{
    DIR *directory = opendir(path);
    if (directory == NULL)
        return fail(err, "open", path);
    enum status status = STATUS_OK;
    while (status == STATUS_OK) {
        errno = 0;
        const struct dirent *e = readdir(directory);
        if (e == NULL && errno != 0)
            status = fail(err, "list", path);
        if (e == NULL)
            break;
        if (e->d_name[0] != '.')
            status = settle_file(dirfd(directory), path, e->d_name, err);
    }
    if (status == STATUS_OK && fsync(dirfd(directory)) != 0)
        status = fail(err, "sync the directory", path);
    (void)closedir(directory); /* only read */
    return status;
}

uint64_t directory_bytes(const char *path)
{
    const struct dirent *entry;
    struct stat about;
    uint64_t bytes = 0;
    DIR *directory = opendir(path);
    while (directory != NULL && (entry = readdir(directory)) != NULL)
        if (fstatat(dirfd(directory), entry->d_name, &about, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(about.st_mode))
            bytes += (uint64_t)about.st_size;
    if (directory != NULL)
        (void)closedir(directory); /* only read, so nothing can be lost */
    return bytes;
}

enum status directory_remove(const char *path, struct error *err)
{
    const struct dirent *entry;
    DIR *directory = opendir(path);
    if (directory == NULL)
        return errno == ENOENT ? STATUS_OK : error_set_errno(err, STATUS_IO, errno, "open %s", path);
    while ((entry = readdir(directory)) != NULL)
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            (void)unlinkat(dirfd(directory), entry->d_name, 0); /* rmdir reports it */
    (void)closedir(directory);                                  /* nothing was written through it */
    return rmdir(path) == 0 ? STATUS_OK : error_set_errno(err, STATUS_IO, errno, "remove %s", path);
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status;
    (void)type;
    (void)place;
    return remove(path);
}

enum status directory_remove_tree(const char *path, struct error *err)
{
    enum { OPEN_DIRECTORIES = 8 };
    if (nftw(path, remove_entry, OPEN_DIRECTORIES, FTW_DEPTH | FTW_PHYS) == 0 || errno == ENOENT)
        return STATUS_OK;
    return error_set_errno(err, STATUS_IO, errno, "remove %s", path);
}

static void add_attribute(int fd, int attribute)
{
    int attributes = 0;
    if (ioctl(fd, FS_IOC_GETFLAGS, &attributes) != 0)
        return;

    attributes |= attribute;
    (void)ioctl(fd, FS_IOC_SETFLAGS, &attributes);
}

void file_disable_copy_on_write(int fd)
{
    add_attribute(fd, FS_NOCOW_FL);
}

void file_disable_access_time(int fd)
{
    add_attribute(fd, FS_NOATIME_FL);
}
