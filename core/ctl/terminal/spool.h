/* A sequence of records that can be larger than the memory that it uses.
 *
 * The first MiB stays in memory. Further records go to a file in $TMPDIR or /tmp, which has no name and which only the
 * user can read. If there is no such directory, or it is full, the records stay in memory, so that no command needs a
 * disk. */
#ifndef CHRONOS_CTL_TERMINAL_SPOOL_H
#define CHRONOS_CTL_TERMINAL_SPOOL_H

#include "lib/base/buffer.h"

/* A zeroed spool is empty. */
struct spool {
    struct buffer tail; /* the records behind those of the file; after `tail.failed`, no record is added */
    uint64_t file_size;
    uint64_t record_bytes; /* the sum of the sizes of all records */
    int fd;                /* valid if file_size > 0 */
    bool stays_in_memory;  /* the file could not be created or extended */
};
void spool_deinit(struct spool *spool); /* leaves an empty one */
void spool_add(struct spool *spool, struct bytes record);

/* Start with `{.spool = spool}`. A spool can have several readers. */
struct spool_reader {
    const struct spool *spool;
    uint64_t position;  /* of the next record; the caller may set it to the position of another record */
    enum status failed; /* IO (see errno), or the lack of memory in the reader or in spool_add */
    struct buffer window;
    uint64_t window_position;
};
void spool_reader_deinit(struct spool_reader *reader);
/* *ret is valid until the next spool_read or spool_add. False: there are no more records, or the reader has failed. */
bool spool_read(struct spool_reader *reader, struct bytes *ret);

#define auto_spool __attribute__((cleanup(spool_deinit)))
#define auto_spool_reader __attribute__((cleanup(spool_reader_deinit)))

#endif
