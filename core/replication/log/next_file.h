/* Makes the next file of the log on a thread of its own: its zeros and its name are durable before the log needs them.
 * If the log did that itself, its syncs would wait for whatever the file system has to write for other files, too. */
#ifndef CHRONOS_REPLICATION_LOG_NEXT_FILE_H
#define CHRONOS_REPLICATION_LOG_NEXT_FILE_H

#include "replication/log/segment.h"

struct next_file;

/* The file gets at least `size` bytes. NULL: no thread or memory is free; the log then makes its file itself. */
struct next_file *next_file_begin(const char *directory, uint64_t number, uint64_t size);
bool next_file_is_ready(const struct next_file *next); /* accepts NULL */
/* Ends the work and frees it; blocks if it is not ready. False: the file could not be made. */
bool next_file_take(struct next_file *next, struct segment *ret);
void next_file_cancel(struct next_file *next); /* accepts NULL; the file may stay. Blocks */

#endif
