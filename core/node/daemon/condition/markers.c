#include "node/daemon/condition/markers.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/file.h"

static const char prefix[] = "open.";

struct marker_change {
    bool exists;
    char path[FILE_PATH_SIZE];
};

static void *apply_change(void *arg)
{
    struct marker_change *change = arg;
    if (change->exists) {
        const int fd = open(change->path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
        if (fd >= 0)
            (void)close(fd); /* nothing was written */
    } else {
        (void)unlink(change->path); /* it may never have been created */
    }
    free(change);
    return NULL;
}

void marker_set(const char *directory, const char *kind, uint64_t number, bool exists)
{
    struct marker_change *change = malloc(sizeof *change);
    if (change == NULL)
        return;
    change->exists = exists;
    const int size = snprintf(change->path, sizeof change->path, "%s/%s%s.%" PRIu64, directory, prefix, kind, number);
    if (size >= (int)sizeof change->path) {
        free(change);
        return;
    }

    pthread_t thread;
    if (pthread_create(&thread, NULL, apply_change, change) != 0) {
        free(change);
        return;
    }
    (void)pthread_detach(thread); /* cannot fail for a new thread */
}

void markers_read(const char *directory, void (*found)(void *arg, const char *kind, uint64_t number), void *arg)
{
    DIR *list = opendir(directory);
    if (list == NULL)
        return;

    for (const struct dirent *entry = readdir(list); entry != NULL; entry = readdir(list)) {
        if (strncmp(entry->d_name, prefix, strlen(prefix)) != 0)
            continue;
        char kind[sizeof entry->d_name];
        (void)stpcpy(kind, entry->d_name + strlen(prefix));
        char *dot = strchr(kind, '.');
        if (dot == NULL)
            continue;

        *dot = '\0';
        char *end = NULL;
        const uint64_t number = strtoull(dot + 1, &end, 10);
        if (number != 0 && *end == '\0')
            found(arg, kind, number);
    }
    (void)closedir(list); /* only read */
}
