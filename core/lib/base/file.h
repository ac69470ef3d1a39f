/* Small file helpers. Every one blocks: never call them on the running event loop. */
#ifndef CHRONOS_LIB_BASE_FILE_H
#define CHRONOS_LIB_BASE_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum { FILE_PATH_SIZE = 4096 }; /* as PATH_MAX */

/* Appends the file's bytes. TOO_LARGE beyond the buffer's limit, NOT_FOUND if there is no such file, otherwise IO. */
must_use enum status file_read(const char *path, struct buffer *out, struct error *err);
/* Writes a temporary file beside it, syncs, renames and syncs the directory: after OK the whole content is durable
 * under `path`. */
must_use enum status file_write_atomic(const char *path, const void *data, size_t size, unsigned mode,
                                       struct error *err);

/* The same for content that arrives in pieces: `path` is untouched until file_draft_publish. A crash leaves the file
 * "<path>.<16 hexadecimal digits>.tmp" behind. */
struct file_draft {
    int fd; /* -1: not open */
    char path[FILE_PATH_SIZE], temp[FILE_PATH_SIZE];
};
must_use enum status file_draft_open(const char *path, struct file_draft *ret, struct error *err);
must_use enum status file_draft_write(struct file_draft *draft, const void *data, size_t size, struct error *err);
/* Ends the draft in every case. On failure it removes the temporary file; if only the sync of the directory failed, the
 * new content may already be at `path`. */
must_use enum status file_draft_publish(struct file_draft *draft, unsigned mode, struct error *err);
void file_draft_discard(struct file_draft *draft); /* accepts a draft that has ended */
/* Renames a file that is durable; its new name is durable, too. Both are in one directory. */
must_use enum status file_move(const char *from, const char *to, struct error *err);
/* Swaps two names in one step; `directory` as for openat(2). Does not sync. False: see errno. */
must_use bool file_exchange(int directory, const char *one, const char *other);
/* Copies a file, durably and with mode 0600. NOT_FOUND: there is none; CORRUPT: the disk cannot read it. */
must_use enum status file_copy(const char *from, const char *to, struct error *err);
/* The same for the files of a directory, without subdirectories; `to` exists. */
must_use enum status directory_copy(const char *from, const char *to, struct error *err);
/* mkdir -p; `mode` applies to the directories that it creates. OK if the directory exists. */
must_use enum status directory_make(const char *path, unsigned mode, struct error *err);
/* Removes a directory and its files; it must have no subdirectories. OK if there is no such directory. */
must_use enum status directory_remove(const char *path, struct error *err);
/* The same with subdirectories. It follows no link, and enters no other file system. */
must_use enum status directory_remove_tree(const char *path, struct error *err);
must_use enum status directory_sync(const char *path, struct error *err); /* makes the names in it durable */
uint64_t directory_bytes(const char *path); /* sizes of the files in it, without subdirectories; 0: none */
/* Makes sure that later reads see what the disk holds: syncs each file and the directory, then drops them from the page
 * cache. After a crash the cache may show data that a failed sync never wrote. IO if a sync fails: then nothing in the
 * directory can be trusted. */
must_use enum status directory_settle(const char *path, struct error *err);
/* Joins "a/b" into `out`; TOO_LARGE if it does not fit. An absolute `name` is copied unchanged. */
must_use enum status path_join(char *out, size_t out_size, const char *directory, const char *name, struct error *err);
/* Free bytes for an unprivileged writer on the file system of `path`; -1 if unknown. */
int64_t disk_free_bytes(const char *path);
/* Whether the file system will soon be unable to create files. False if it does not count inodes, as Btrfs does not. */
bool disk_lacks_inodes(const char *path);
enum disk_state {
    DISK_OK,
    /* Below storage.min_free: the leader hands over to a node with more free space; if there is none, it refuses writes
     * of clients. */
    DISK_LOW,
    /* Below a quarter of it: this node schedules no runs, and refuses client writes also as a follower. */
    DISK_CRITICAL,
};

/* These set attributes of chattr(1), which only tune a file system. So it is no error if a file system lacks them. */
/* Writes to the file need no new blocks. Only btrfs has and needs this, and only an empty file can get it. */
void file_disable_copy_on_write(int fd);
/* Reads of the file do not update its access time, and so never wait for the journal. */
void file_disable_access_time(int fd);

#endif
