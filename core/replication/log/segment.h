/* A file of the log. It grows by zeros ahead of its records, so that a sync has only their data to write, not the size
 * of the file. Every function blocks. */
#ifndef CHRONOS_REPLICATION_LOG_SEGMENT_H
#define CHRONOS_REPLICATION_LOG_SEGMENT_H

#include <stdint.h>

#include "lib/base/buffer.h"
#include "lib/base/data_dir.h"
#include "lib/base/error.h"

enum {
    SEGMENT_BYTES = 64 << 20 /* a file that has reached it is not written any more */,
    SEGMENT_BYTES_MIN = SEGMENT_BYTES / 8, /* of a file that is made ahead, or used again */
    SEGMENTS_MAX = 1 << 16,
};

struct segment {
    uint64_t number; /* the name of the file; later files have higher ones */
    int fd;          /* -1: closed */
    uint64_t end;    /* of the records; the caller sets it after segment_open */
    uint64_t filled; /* bytes of the file */
};

bool segment_is_file(const char *name); /* the log makes files of this name */
/* The numbers of the files in a directory, ascending; free() them. */
must_use enum status segment_list(const char *directory, uint64_t **ret, uint32_t *ret_count, struct error *err);
must_use enum status segment_open(const char *directory, uint64_t number, bool is_read_only, struct segment *ret,
                                  struct error *err);
/* An empty file whose name is durable. It takes over the file that segment_retire has left, with its old content. */
must_use enum status segment_create(const char *directory, uint64_t number, struct segment *ret, struct error *err);
/* Writes at the end; `is_synced`: the data is durable afterwards. NO_SPACE: nothing has changed. After any other error
 * the caller ends the process. */
must_use enum status segment_append(struct segment *segment, struct bytes data, bool is_synced, struct error *err);
/* Makes the file longer by durable zeros, a multiple of 64 KiB and at most 1 MiB. */
must_use enum status segment_fill(struct segment *segment, uint64_t size, struct error *err);
must_use enum status segment_sync(const struct segment *segment, struct error *err);
must_use enum status segment_read(const struct segment *segment, uint64_t at, void *out, size_t size,
                                  struct error *err);
/* The whole file, for reading. An empty one has size 0. */
must_use enum status segment_map(const struct segment *segment, struct bytes *ret, struct error *err);
void segment_unmap(struct bytes data);
void segment_close(struct segment *segment);
/* Closes and deletes the file, or keeps it for segment_create. */
void segment_retire(const char *directory, struct segment *segment);
/* Deletes the file that segment_retire has kept, and file `next`, which has no records yet. */
void segment_remove_unused(const char *directory, uint64_t next);
void segment_path(const char *directory, uint64_t number, char ret[DATA_DIR_PATH_SIZE]);

#endif
