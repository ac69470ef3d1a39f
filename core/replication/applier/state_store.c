#include "replication/applier/state_store.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/data_dir.h"
#include "lib/base/file.h"
#include "lib/base/logging.h"

enum { READERS = 64 };

static const char prefix[] = "state-";

/* New files inherit the attribute. An update of the access time would make a read wait for a disk that hangs. */
static void disable_access_times(const char *directory)
{
    const int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return; /* opening the store reports it */

    file_disable_access_time(fd);
    (void)close(fd); /* only read */
}

enum status state_store_open(const struct state_store_config *config, const char *directory, struct store **ret,
                             struct error *err)
{
    struct store_options options = {.role = CHRONOS_STORAGE_STATE,
                                    .directory = directory,
                                    .max_readers = READERS,
                                    .is_cache = !config->is_plain,
                                    .has_checksums = !config->is_plain,
                                    /* the manual reads the documents of jobs with the SQLite shell */
                                    .is_never_packed = strcmp(config->backend->id, "sqlite") == 0};
    disable_access_times(directory);
    enum status status = config->is_settled ? STATUS_OK : directory_settle(directory, err);
    return status == STATUS_OK
               ? store_open(config->backend, "state", config->backend_options, config->clock, &options, ret, err)
               : status;
}

enum status state_store_path(const char *data_dir, uint64_t number, char *ret, size_t size, struct error *err)
{
    char name[32];
    (void)snprintf(name, sizeof name, "%s%llu", prefix, (unsigned long long)number); /* the name always fits */
    return path_join(ret, size, data_dir, name, err);
}

/* state-<number> with another number than the one in use. */
static bool is_leftover(const char *name, uint64_t live)
{
    const char *number = name + sizeof prefix - 1;
    return strncmp(name, prefix, sizeof prefix - 1) == 0 && number[0] != '\0' &&
           strspn(number, "0123456789") == strlen(number) && strtoull(number, NULL, 10) != live;
}

uint64_t state_store_newest(const char *data_dir)
{
    uint64_t newest = 0;
    const struct dirent *entry;
    DIR *directory = opendir(data_dir);
    while (directory != NULL && (entry = readdir(directory)) != NULL) {
        const uint64_t number =
            is_leftover(entry->d_name, 0) ? strtoull(entry->d_name + sizeof prefix - 1, NULL, 10) : 0;
        newest = number > newest ? number : newest;
    }
    if (directory != NULL)
        (void)closedir(directory); /* only read, so nothing can be lost */
    return newest;
}

enum status state_store_find(const char *data_dir, uint64_t live, char *ret, size_t size, struct error *err)
{
    enum status status = state_store_path(data_dir, live, ret, size, err);
    if (status != STATUS_OK || access(ret, F_OK) == 0)
        return status;
    const uint64_t newest = state_store_newest(data_dir);
    return newest > 0 ? state_store_path(data_dir, newest, ret, size, err)
                      : error_set(err, STATUS_NOT_FOUND, "%s has no state", data_dir);
}

void state_store_clean(const char *data_dir, uint64_t live)
{
    char path[DATA_DIR_PATH_SIZE];
    struct error err;
    const struct dirent *entry;
    DIR *directory = opendir(data_dir);
    while (directory != NULL && (entry = readdir(directory)) != NULL) {
        if (!is_leftover(entry->d_name, live))
            continue;
        if (path_join(path, sizeof path, data_dir, entry->d_name, &err) != STATUS_OK ||
            directory_remove(path, &err) != STATUS_OK)
            LOG_WARN("a state that is not in use cannot be removed", LOG_ERROR_FIELD(&err));
    }
    if (directory != NULL)
        (void)closedir(directory); /* only read, so nothing can be lost */
}
