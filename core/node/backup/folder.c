#include "node/backup/folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/fd.h"
#include "lib/base/file.h"

enum {
    PIECE_SIZE = 1 << 20,
    BACKUP_MODE = 0600, /* the secrets of all jobs */
    PREFIX_SIZE = sizeof "chronos-4730cd7f-" - 1,
    STAMP_SIZE = sizeof "20270115T031500Z" - 1,
};

static const char suffix[] = ".snapshot";

/* --- names --- */

void backup_name(const struct id *cluster, int64_t at_ms, char out[BACKUP_NAME_SIZE])
{
    char time[TIME_TEXT_SIZE], *to = time;
    time_format(at_ms, time);
    for (const char *from = time; *from != '\0' && *from != '.'; from++)
        if (*from != '-' && *from != ':')
            *to++ = *from;
    *to = '\0';
    (void)snprintf(out, BACKUP_NAME_SIZE, "chronos-%02x%02x%02x%02x-%sZ%s", cluster->bytes[0], cluster->bytes[1],
                   cluster->bytes[2], cluster->bytes[3], time, suffix);
}

/* The text behind the name of a backup of the same cluster as `like`: "" for a whole one; NULL: another file. */
static const char *rest_of(const char *name, const char *like)
{
    const size_t size = PREFIX_SIZE + STAMP_SIZE;
    if (strncmp(name, like, PREFIX_SIZE) != 0 || strspn(name + PREFIX_SIZE, "0123456789TZ") != STAMP_SIZE ||
        strncmp(name + size, suffix, sizeof suffix - 1) != 0)
        return NULL;
    return name + size + sizeof suffix - 1;
}

/* True for a temporary file of file_draft_open. */
static bool is_leftover(const char *rest)
{
    return rest[0] == '.' && strspn(rest + 1, "0123456789abcdef") == 16 && strcmp(rest + 17, ".tmp") == 0;
}

/* --- storing --- */

static enum status copy(int from, const char *source, struct file_draft *to, const struct snapshot_watch *watch,
                        struct error *err)
{
    char *piece = malloc(PIECE_SIZE);
    enum status status = piece != NULL ? STATUS_OK : error_no_memory(err);
    uint64_t copied = 0;
    while (status == STATUS_OK) {
        ssize_t got = fd_read_full(from, piece, PIECE_SIZE);
        if (got < 0)
            status = error_set_errno(err, STATUS_IO, errno, "read %s", source);
        if (got <= 0)
            break;
        copied += (uint64_t)got;
        status = watch->go_on(watch->arg, copied) ? file_draft_write(to, piece, (size_t)got, err)
                                                  : error_set(err, STATUS_CANCELLED, "cancelled");
    }
    free(piece);
    return status;
}

static enum status check_room(const char *directory, int source, struct error *err)
{
    struct stat file;
    char has[DURATION_TEXT_SIZE], needs[DURATION_TEXT_SIZE];
    int64_t free_bytes = disk_free_bytes(directory);
    if (fstat(source, &file) != 0 || free_bytes < 0 || free_bytes >= file.st_size)
        return STATUS_OK; /* if that is wrong, a write fails */
    size_round(free_bytes, has);
    size_round(file.st_size, needs);
    return error_set(err, STATUS_NO_SPACE,
                     "%s has %s free, and the backup needs %s: free some space, or lower backup.keep", directory, has,
                     needs);
}

enum status backup_store(const char *directory, const char *name, const char *source,
                         const struct snapshot_watch *watch, struct snapshot_summary *ret, struct error *err)
{
    char path[FILE_PATH_SIZE];
    struct file_draft draft = {.fd = -1};
    struct snapshot_info info;
    int from = open(source, O_RDONLY | O_CLOEXEC);
    if (from < 0)
        return error_set_errno(err, STATUS_IO, errno, "open %s", source);
    enum status status = path_join(path, sizeof path, directory, name, err);
    if (status == STATUS_OK)
        status = check_room(directory, from, err);
    if (status == STATUS_OK)
        status = file_draft_open(path, &draft, err);
    if (status == STATUS_OK)
        status = copy(from, source, &draft, watch, err);
    if (status == STATUS_OK)
        status = snapshot_verify(draft.temp, watch, &info, ret, err);
    if (status == STATUS_OK)
        status = file_draft_publish(&draft, BACKUP_MODE, err);
    file_draft_discard(&draft); /* does nothing after a success */
    (void)close(from);          /* only read */
    return status;
}

/* --- deleting --- */

struct found {
    char (*names)[BACKUP_NAME_SIZE];
    uint32_t count, capacity;
};

static int by_name(const void *a, const void *b)
{
    return strcmp(a, b);
}

static enum status note(struct found *found, const char *name, struct error *err)
{
    if (!ARRAY_RESERVE(&found->names, &found->capacity, found->count + 1))
        return error_no_memory(err);
    memcpy(found->names[found->count++], name, strlen(name) + 1); /* rest_of knows its size */
    return STATUS_OK;
}

static enum status look(DIR *directory, const char *like, struct found *found, struct error *err)
{
    const struct dirent *entry;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && (entry = readdir(directory)) != NULL) {
        const char *rest = rest_of(entry->d_name, like);
        if (rest != NULL && *rest == '\0')
            status = note(found, entry->d_name, err);
        else if (rest != NULL && is_leftover(rest)) /* of a crash: only one run at a time makes backups */
            (void)unlinkat(dirfd(directory), entry->d_name, 0);
    }
    return status;
}

enum status backup_prune(const char *path, const char *name, uint32_t keep,
                         void (*deleted)(void *arg, const char *name), void *arg, struct error *err)
{
    struct found found = {.names = NULL};
    DIR *directory = opendir(path);
    if (directory == NULL)
        return error_set_errno(err, STATUS_IO, errno, "open %s", path);
    enum status status = look(directory, name, &found, err);
    if (found.count > 0)
        qsort(found.names, found.count, sizeof found.names[0], by_name); /* that is also the order of time */
    for (uint32_t i = 0; i + keep < found.count && status == STATUS_OK; i++) {
        if (unlinkat(dirfd(directory), found.names[i], 0) == 0)
            deleted(arg, found.names[i]);
        else if (errno != ENOENT)
            status = error_set_errno(err, STATUS_IO, errno, "delete %s/%s", path, found.names[i]);
    }
    (void)closedir(directory); /* only read */
    free(found.names);
    return status;
}
