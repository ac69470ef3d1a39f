#include "lib/options/reference_guard.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "lib/base/data_dir.h"
#include "lib/base/secret_reference.h"

enum { LIST_MAX = 1 << 20 };

void reference_guard_init(struct reference_guard *guard)
{
    buffer_init(&guard->own_paths, LIST_MAX);
    buffer_init(&guard->own_names, LIST_MAX);
    buffer_init(&guard->allowed_paths, LIST_MAX);
    buffer_init(&guard->allowed_names, LIST_MAX);
}

void reference_guard_add(struct buffer *list, const char *text)
{
    if (text != NULL)
        buffer_append(list, text, strlen(text) + 1);
}

void reference_guard_add_referenced(struct reference_guard *guard, const char *text)
{
    for (struct secret_piece piece; (piece = secret_next(&text)).kind != SECRET_END;) {
        if (piece.kind != SECRET_REFERENCE)
            continue;
        struct buffer *list = strcmp(piece.reference, "file") == 0 ? &guard->own_paths : &guard->own_names;
        buffer_append(list, piece.text, piece.size);
        buffer_append(list, "", 1);
    }
}

/* The text after `previous`, or the first; NULL: there is none. */
static const char *next_of(const struct buffer *list, const char *previous)
{
    size_t at = previous == NULL ? 0 : (size_t)(previous - list->data) + strlen(previous) + 1;
    return at < list->size ? list->data + at : NULL;
}

static bool is_limited(const struct reference_guard *guard)
{
    return guard->allowed_paths.size > 0 || guard->allowed_names.size > 0;
}

static bool begins_with(const char *text, const char *front)
{
    return strncmp(text, front, strlen(front)) == 0;
}

static enum status refuse_own(struct error *err)
{
    return error_set(err, STATUS_FORBIDDEN, "it belongs to the node itself, so no job may refer to it");
}

static enum status refuse_unlisted(struct error *err)
{
    return error_set(err, STATUS_FORBIDDEN, "secrets.references in the node's configuration does not allow it");
}

/* --- variables --- */

static bool has_name(const struct buffer *list, const char *name)
{
    for (const char *listed = NULL; (listed = next_of(list, listed)) != NULL;) {
        size_t size = strcspn(listed, "*");
        if (strncmp(listed, name, size) == 0 && (listed[size] == '*' || name[size] == '\0'))
            return true;
    }
    return false;
}

/* Variables can set each key of the configuration. Those below `cluster` have no secret. */
static bool is_setting(const char *name)
{
    return begins_with(name, "CHRONOS_") && !begins_with(name, "CHRONOS_CLUSTER_") &&
           !begins_with(name, "CHRONOS_TEST_");
}

enum status reference_guard_check_name(const struct reference_guard *guard, const char *name, struct error *err)
{
    if (is_setting(name) || has_name(&guard->own_names, name))
        return refuse_own(err);
    return !is_limited(guard) || has_name(&guard->allowed_names, name) ? STATUS_OK : refuse_unlisted(err);
}

/* --- files --- */

/* By device and inode, which are the same under each name and mount. */
static bool has_inode(const struct buffer *list, const struct stat *wanted)
{
    struct stat facts;
    for (const char *listed = NULL; (listed = next_of(list, listed)) != NULL;)
        if (stat(listed, &facts) == 0 && facts.st_dev == wanted->st_dev && facts.st_ino == wanted->st_ino)
            return true;
    return false;
}

/* The list has the file, or a folder above it. `real` is its absolute path without links. */
static bool covers(const struct buffer *list, const struct stat *file, const char *real)
{
    char folder[PATH_MAX];
    struct stat facts;
    bool is_covered = has_inode(list, file);
    (void)snprintf(folder, sizeof folder, "%s", real); /* fits */
    for (char *slash; !is_covered && (slash = strrchr(folder, '/')) != NULL;) {
        *slash = '\0';
        is_covered = stat(slash == folder ? "/" : folder, &facts) == 0 && has_inode(list, &facts);
    }
    return is_covered;
}

static bool is_within(const char *path, const char *folder)
{
    size_t size = strlen(folder);
    return begins_with(path, folder) && (folder[size - 1] == '/' || path[size] == '/' || path[size] == '\0');
}

static bool seems_allowed(const struct reference_guard *guard, const char *path)
{
    for (const char *listed = NULL; (listed = next_of(&guard->allowed_paths, listed)) != NULL;)
        if (is_within(path, listed) && strstr(path, "/../") == NULL)
            return true;
    return !is_limited(guard);
}

/* Several nodes of one user can read each other's data directories, and all have the same key for secrets. */
static bool is_key_of_any_node(const char *real)
{
    char directory[PATH_MAX];
    (void)snprintf(directory, sizeof directory, "%s", real); /* fits */
    for (char *slash = strrchr(directory, '/'); slash != NULL; slash = strrchr(directory, '/')) {
        const bool is_keys = strcmp(slash + 1, KEYS_DIRECTORY) == 0;
        *slash = '\0';
        if (is_keys && data_dir_has_marker(directory))
            return true;
    }
    return false;
}

static enum status check_open(const struct reference_guard *guard, int fd, bool is_secret, struct error *err)
{
    char link[32], real[PATH_MAX];
    struct stat file;
    struct statfs system;
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd); /* fits */
    ssize_t size = readlink(link, real, sizeof real - 1);
    if (size < 0 || fstat(fd, &file) != 0 || fstatfs(fd, &system) != 0)
        return error_set_errno(err, STATUS_IO, errno, "cannot examine");
    real[size] = '\0';
    /* /proc has the node's environment and memory. */
    if (system.f_type == PROC_SUPER_MAGIC || covers(&guard->own_paths, &file, real))
        return refuse_own(err);
    if (is_key_of_any_node(real))
        return error_set(err, STATUS_FORBIDDEN, "it has the keys of a node, so no job may refer to it");
    bool is_allowed = !is_secret || !is_limited(guard) || covers(&guard->allowed_paths, &file, real);
    return is_allowed ? STATUS_OK : refuse_unlisted(err);
}

enum status reference_guard_check_file(const struct reference_guard *guard, const char *path, int fd, struct error *err)
{
    if (fd < 0)
        return seems_allowed(guard, path) ? STATUS_OK : refuse_unlisted(err);
    return check_open(guard, fd, true, err);
}

bool reference_guard_lists(const struct reference_guard *guard, const char *target)
{
    return !is_limited(guard) ||
           (target[0] == '/' ? seems_allowed(guard, target) : has_name(&guard->allowed_names, target));
}

enum status reference_guard_check_path(const struct reference_guard *guard, const char *path, bool is_secret,
                                       struct error *err)
{
    if (is_secret && !seems_allowed(guard, path))
        return refuse_unlisted(err);
    int fd = open(path, O_PATH | O_CLOEXEC);
    if (fd < 0) /* if the file is missing, its user says so */
        return errno == EMFILE || errno == ENFILE || errno == ENOMEM
                   ? error_set_errno(err, STATUS_IO, errno, "cannot examine")
                   : STATUS_OK;
    enum status status = check_open(guard, fd, is_secret, err);
    close(fd);
    return status;
}
