/* Locks the files of a state in memory. The loop reads the state, so a page that the kernel has evicted would stop the
 * loop for as long as the disk hangs, and with it the alert about that disk. So would an update of a file's access
 * time, which this module turns off.
 *
 * It locks at most RESIDENT_BYTES_MAX, and no more than RLIMIT_MEMLOCK allows. A failure only leaves pages unlocked.
 * One thread at a time. */
#ifndef CHRONOS_REPLICATION_APPLIER_RESIDENT_H
#define CHRONOS_REPLICATION_APPLIER_RESIDENT_H

#include <stdbool.h>
#include <stddef.h>

enum {
    RESIDENT_BYTES_MAX = 64 << 20, /* LimitMEMLOCK of the service has the same value */
    RESIDENT_FILES_MAX = 4,
};

/* Begins zeroed. */
struct resident_files {
    struct resident_file {
        int fd;
        char *mapping; /* of `limit` bytes; NULL: none */
        size_t locked;
    } files[RESIDENT_FILES_MAX];
    size_t count, limit;
    bool is_open;
};

/* Locks what the files of the directory have gained since the last call. The first call opens them. Blocks. */
void resident_files_update(struct resident_files *resident, const char *directory);
/* Call it only after the store is closed, because closing any descriptor of a file drops the store's locks on it. */
void resident_files_close(struct resident_files *resident);

#endif
