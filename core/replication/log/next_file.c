#include "replication/log/next_file.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/file.h"
#include "lib/base/logging.h"

enum { STEP = 1 << 20, SPARE_FILES = 4 /* free space needed, in files: preallocation must not fill the disk */ };

struct next_file {
    char directory[DATA_DIR_PATH_SIZE];
    uint64_t number, size;
    pthread_t thread;
    atomic_bool is_ready, is_cancelled;
    bool is_made;
    struct segment segment;
};

static bool fill(struct next_file *next, struct error *err)
{
    while (next->segment.filled < next->size) { /* a file that was used before may be long enough */
        if (atomic_load(&next->is_cancelled) || segment_fill(&next->segment, STEP, err) != STATUS_OK)
            return false;
    }
    return true;
}

static void *run(void *arg)
{
    struct next_file *next = arg;
    struct error err;
    (void)pthread_setname_np(pthread_self(), "log-file");
    const int64_t left = disk_free_bytes(next->directory);
    if (left >= (int64_t)SPARE_FILES * SEGMENT_BYTES &&
        segment_create(next->directory, next->number, &next->segment, &err) == STATUS_OK) {
        next->is_made = fill(next, &err);
        if (!next->is_made)
            segment_close(&next->segment);
    }
    atomic_store(&next->is_ready, true);
    return NULL;
}

struct next_file *next_file_begin(const char *directory, uint64_t number, uint64_t size)
{
    struct next_file *next = calloc(1, sizeof *next);
    if (next == NULL)
        return NULL;
    (void)snprintf(next->directory, sizeof next->directory, "%s", directory);
    next->number = number;
    next->size = size;
    next->segment.fd = -1;
    if (pthread_create(&next->thread, NULL, run, next) == 0)
        return next;
    free(next);
    return NULL;
}

bool next_file_is_ready(const struct next_file *next)
{
    return next != NULL && atomic_load(&next->is_ready);
}

bool next_file_take(struct next_file *next, struct segment *ret)
{
    (void)pthread_join(next->thread, NULL); /* cannot fail: the thread is joined only here */
    const bool is_made = next->is_made;
    *ret = next->segment;
    free(next);
    return is_made;
}

void next_file_cancel(struct next_file *next)
{
    struct segment segment;
    if (next == NULL)
        return;
    atomic_store(&next->is_cancelled, true);
    if (next_file_take(next, &segment))
        segment_close(&segment);
}
