/* Archives (tar) with one file, in which engines take and give the files of a container. Pure. */
#ifndef EXECUTOR_CONTAINER_ARCHIVE_H
#define EXECUTOR_CONTAINER_ARCHIVE_H

#include <stdbool.h>
#include <stddef.h>

#define CONTAINER_OUTPUTS_FILE ".chronos-outputs" /* in the root folder, which every image has */
enum { ARCHIVE_EMPTY_SIZE = 3 * 512 };

/* With CONTAINER_OUTPUTS_FILE, which is empty, and which every user of the container may write. */
void archive_write_empty(char out[ARCHIVE_EMPTY_SIZE]);
/* Finds the content of the first entry. False: the archive is damaged, or that is no regular file. */
bool archive_read(const char *archive, size_t size, const char **ret, size_t *ret_size);

#endif
