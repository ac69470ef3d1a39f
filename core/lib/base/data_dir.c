#include "lib/base/data_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/file.h"

/* The marker's lines: "chronos-data <format>", "backend <id>" and "made_by <version>". 0.1.0 writes no third line. */
enum { MARKER_SIZE_MAX = 256, PID_TEXT_SIZE = 24, HOLDER_SIZE = 40 };
static const char marker_name[] = "chronos-data", made_by[] = "\nmade_by ";

/* Writes "process 123", or a general text if the number cannot be read. */
static void holder_of(int fd, char out[HOLDER_SIZE])
{
    char pid[PID_TEXT_SIZE] = "";
    ssize_t size = pread(fd, pid, sizeof pid - 1, 0);
    pid[size > 0 ? strcspn(pid, "\n") : 0] = '\0';
    if (pid[0] != '\0')
        (void)snprintf(out, HOLDER_SIZE, "process %s", pid); /* fits */
    else
        (void)snprintf(out, HOLDER_SIZE, "another process");
}

static enum status held_by_another(int fd, const char *path, struct error *err)
{
    char holder[HOLDER_SIZE];
    holder_of(fd, holder);
    return error_set(err, STATUS_CONFLICT, "%s is in use by %s; stop it, or give this node a data_dir of its own", path,
                     holder);
}

static enum status take_lock(struct data_dir *dir, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE], pid[PID_TEXT_SIZE];
    enum status status = path_join(path, sizeof path, dir->path, "lock", err);
    if (status != STATUS_OK)
        return status;
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return error_set_errno(err, STATUS_IO, errno, "open %s: the data directory must be writable by this user",
                               path);
    if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
        status = errno == EWOULDBLOCK ? held_by_another(fd, dir->path, err)
                                      : error_set_errno(err, STATUS_IO, errno, "lock %s", path);
        (void)close(fd);
        return status;
    }
    int size = snprintf(pid, sizeof pid, "%ld\n", (long)getpid());
    /* The process id only helps a reader of the error message: a full disk must not prevent the start. */
    if (ftruncate(fd, 0) == 0)
        (void)!pwrite(fd, pid, (size_t)size, 0);
    dir->lock_fd = fd;
    return STATUS_OK;
}

static enum status read_marker(const char *path, const char *text, char written_by[DATA_DIR_BACKEND_SIZE],
                               unsigned *ret_format, struct error *err)
{
    unsigned format = 0;
    int fields = sscanf(text, "chronos-data %u\nbackend %63[a-z0-9_-]\n", &format, written_by);
    *ret_format = format;
    if (fields < 1 || format == 0 ||
        (format <= DATA_DIR_FORMAT && fields != 2)) /* a newer format may omit the backend */
        return error_set(err, STATUS_CORRUPT,
                         "%s is not a marker of Chronos: choose another data_dir, or, if this one has data of Chronos, "
                         "delete that file",
                         path);
    if (format > DATA_DIR_FORMAT)
        return error_set(
            err, STATUS_NOT_IMPLEMENTED,
            "%s: the directory was written by a newer version of Chronos (format %u, this one knows %d): install "
            "that version again, or give this node a data_dir of its own",
            path, format, DATA_DIR_FORMAT);
    return STATUS_OK;
}

static enum status check_marker(const char *path, const char *text, const char *backend, unsigned *ret_format,
                                struct error *err)
{
    char written_by[DATA_DIR_BACKEND_SIZE] = "";
    enum status status = read_marker(path, text, written_by, ret_format, err);
    if (status != STATUS_OK)
        return status;
    if (strcmp(written_by, backend) != 0)
        return error_set(err, STATUS_INVALID, "%.*s was written with storage.backend: %s, not %s; set it back",
                         (int)(strlen(path) - sizeof marker_name), path, written_by, backend);
    return STATUS_OK;
}

static enum status check_or_write_marker(struct data_dir *dir, const char *backend, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    struct buffer text;
    buffer_init(&text, MARKER_SIZE_MAX);
    enum status status = path_join(path, sizeof path, dir->path, marker_name, err);
    if (status == STATUS_OK)
        status = file_read(path, &text, err);
    if (status == STATUS_OK) {
        status = check_marker(path, text.size > 0 ? text.data : "", backend, &dir->format, err);
    } else if (status == STATUS_NOT_FOUND) {
        buffer_clear(&text);
        dir->format = DATA_DIR_FORMAT;
        buffer_appendf(&text, "chronos-data %d\nbackend %s%s%s\n", DATA_DIR_FORMAT, backend, made_by, CHRONOS_VERSION);
        status = file_write_atomic(path, text.data, text.size, 0600, err);
    }
    buffer_deinit(&text);
    return status;
}

enum status data_dir_open(const char *path, const char *backend, struct data_dir *ret, struct error *err)
{
    struct data_dir dir = {.lock_fd = -1};
    if (strlen(path) >= sizeof dir.path)
        return error_set(err, STATUS_TOO_LARGE, "data_dir is longer than %d bytes", DATA_DIR_PATH_SIZE - 1);
    memcpy(dir.path, path, strlen(path) + 1);
    enum status status = directory_make(dir.path, 0700, err);
    if (status == STATUS_OK)
        status = take_lock(&dir, err);
    if (status == STATUS_OK)
        status = check_or_write_marker(&dir, backend, err);
    if (status != STATUS_OK) {
        data_dir_close(&dir);
        return status;
    }
    *ret = dir;
    return STATUS_OK;
}

static enum status look_at_marker(const char *path, char out[DATA_DIR_BACKEND_SIZE], unsigned *ret_format,
                                  struct error *err)
{
    char marker[DATA_DIR_PATH_SIZE], written_by[DATA_DIR_BACKEND_SIZE] = "";
    struct buffer text;
    buffer_init(&text, MARKER_SIZE_MAX);
    enum status status = path_join(marker, sizeof marker, path, marker_name, err);
    if (status == STATUS_OK)
        status = file_read(marker, &text, err);
    if (status == STATUS_OK)
        status = read_marker(marker, text.size > 0 ? text.data : "", written_by, ret_format, err);
    buffer_deinit(&text);
    if (status == STATUS_OK)
        memcpy(out, written_by, sizeof written_by);
    return status;
}

enum status data_dir_read_backend(const char *path, char out[DATA_DIR_BACKEND_SIZE], struct error *err)
{
    unsigned format;
    return look_at_marker(path, out, &format, err);
}

bool data_dir_has_marker(const char *path)
{
    char marker[DATA_DIR_PATH_SIZE];
    struct error ignored; /* no data directory has such a long path */
    if (path_join(marker, sizeof marker, path, marker_name, &ignored) != STATUS_OK)
        return false;

    struct stat facts;
    if (stat(marker, &facts) != 0)
        return false;
    return S_ISREG(facts.st_mode);
}

unsigned data_dir_format(const char *path)
{
    char backend[DATA_DIR_BACKEND_SIZE];
    unsigned format = 0;
    struct error err;
    return look_at_marker(path, backend, &format, &err) == STATUS_OK ? format : 0;
}

enum data_dir_age data_dir_age(const char *path)
{
    char marker[DATA_DIR_PATH_SIZE];
    struct error err;
    struct buffer text;
    buffer_init(&text, MARKER_SIZE_MAX);
    enum data_dir_age age = DATA_DIR_NONE;
    if (path_join(marker, sizeof marker, path, marker_name, &err) == STATUS_OK &&
        file_read(marker, &text, &err) == STATUS_OK)
        age = text.size > 0 && strstr(text.data, made_by) != NULL ? DATA_DIR_CURRENT : DATA_DIR_FIRST;
    buffer_deinit(&text);
    return age;
}

enum status data_dir_lock(const char *path, struct data_dir *ret, struct error *err)
{
    struct data_dir dir = {.lock_fd = -1};
    char lock[DATA_DIR_PATH_SIZE], holder[HOLDER_SIZE];
    enum status status = path_join(lock, sizeof lock, path, "lock", err);
    if (status != STATUS_OK)
        return status;
    /* Shorter than the path of the lock file, which was not too long. */
    (void)snprintf(dir.path, sizeof dir.path, "%s", path);
    dir.lock_fd = open(lock, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (dir.lock_fd < 0 && errno != ENOENT) /* a copied directory may lack the file */
        return error_set_errno(err, STATUS_IO, errno, "open %s", lock);
    if (dir.lock_fd >= 0 && flock(dir.lock_fd, LOCK_EX | LOCK_NB) != 0) {
        holder_of(dir.lock_fd, holder);
        status = errno == EWOULDBLOCK
                     ? error_set(err, STATUS_CONFLICT, "%s is in use by %s: stop that node first, or use a copy", path,
                                 holder)
                     : error_set_errno(err, STATUS_IO, errno, "lock %s", lock);
        data_dir_close(&dir);
        return status;
    }
    *ret = dir;
    return STATUS_OK;
}

int64_t data_dir_made_ms(const struct data_dir *dir, int64_t otherwise)
{
    char path[DATA_DIR_PATH_SIZE];
    struct error err;
    struct stat marker;
    if (path_join(path, sizeof path, dir->path, marker_name, &err) != STATUS_OK || stat(path, &marker) != 0)
        return otherwise;
    return (int64_t)marker.st_mtim.tv_sec * 1000 + marker.st_mtim.tv_nsec / 1000000;
}

/* Writes the newest format, and the backend unless it is NULL. The other lines stay, and so does the time of the file
 * (data_dir_made_ms). */
static enum status rewrite_marker(struct data_dir *dir, const char *backend, struct error *err)
{
    char path[DATA_DIR_PATH_SIZE];
    struct buffer text, raised;
    struct stat before = {.st_size = 0};
    buffer_init(&text, MARKER_SIZE_MAX);
    buffer_init(&raised, 2 * MARKER_SIZE_MAX);
    enum status status = path_join(path, sizeof path, dir->path, marker_name, err);
    if (status == STATUS_OK)
        status = file_read(path, &text, err);
    bool has_time = status == STATUS_OK && stat(path, &before) == 0;
    const char *rest = status == STATUS_OK && text.size > 0 ? strchr(text.data, '\n') : NULL;
    if (status == STATUS_OK) {
        buffer_appendf(&raised, "chronos-data %d", DATA_DIR_FORMAT);
        if (backend != NULL) {
            buffer_appendf(&raised, "\nbackend %s", backend);
            rest = rest != NULL ? strchr(rest + 1, '\n') : NULL;
        }
        buffer_append_string(&raised, rest != NULL ? rest : "\n");
        status = file_write_atomic(path, raised.data, raised.size, 0600, err);
    }
    if (status == STATUS_OK) {
        dir->format = DATA_DIR_FORMAT;
        if (has_time)
            (void)utimensat(AT_FDCWD, path, (struct timespec[2]){before.st_atim, before.st_mtim},
                            0); /* else: younger */
    }
    buffer_deinit(&text);
    buffer_deinit(&raised);
    return status;
}

enum status data_dir_raise(struct data_dir *dir, struct error *err)
{
    return rewrite_marker(dir, NULL, err);
}

enum status data_dir_set_backend(struct data_dir *dir, const char *backend, struct error *err)
{
    return rewrite_marker(dir, backend, err);
}

void data_dir_close(struct data_dir *dir)
{
    if (dir->lock_fd >= 0)
        (void)close(dir->lock_fd); /* releases the lock; no written data depends on it */
    dir->lock_fd = -1;
}

enum status data_dir_make(const struct data_dir *dir, const char *name, char out[DATA_DIR_PATH_SIZE], struct error *err)
{
    enum status status = path_join(out, DATA_DIR_PATH_SIZE, dir->path, name, err);
    return status == STATUS_OK ? directory_make(out, 0700, err) : status;
}

static enum status open_dirs(const char *data_dir, const char *log_dir, const char *backend, struct node_dirs *dirs,
                             struct error *err)
{
    enum status status = data_dir_open(data_dir, backend, &dirs->data, err);
    if (status != STATUS_OK)
        return error_wrap(err, "cluster.data_dir");
    if (log_dir == NULL)
        return data_dir_make(&dirs->data, "log", dirs->log_path, err);

    /* The log is the same for each backend. After an interrupted conversion, its marker may name the other one. */
    char marked[DATA_DIR_BACKEND_SIZE];
    const bool is_marked = data_dir_read_backend(log_dir, marked, err) == STATUS_OK;
    status = data_dir_open(log_dir, is_marked ? marked : backend, &dirs->log_dir, err);
    if (status != STATUS_OK)
        return error_wrap(err, "storage.log_dir");
    return data_dir_make(&dirs->log_dir, "log", dirs->log_path, err);
}

enum status node_dirs_open(const char *data_dir, const char *log_dir, const char *backend, struct node_dirs *ret,
                           struct error *err)
{
    struct node_dirs dirs = {.data = {.lock_fd = -1}, .log_dir = {.lock_fd = -1}};
    enum status status = open_dirs(data_dir, log_dir, backend, &dirs, err);
    if (status == STATUS_OK)
        *ret = dirs;
    else
        node_dirs_close(&dirs);
    return status;
}

void node_dirs_close(struct node_dirs *dirs)
{
    if (dirs->data.path[0] != '\0')
        data_dir_close(&dirs->data);
    if (dirs->log_dir.path[0] != '\0')
        data_dir_close(&dirs->log_dir);
}
