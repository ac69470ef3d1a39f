/* The file N.recent of a slot, through which a supervisor passes recent output (exec/attempt/capture.h) to the keeper.
 *
 * It has a header and a ring, in which the byte at position P of the output stands at P modulo the size of the ring.
 * The header names the positions that are valid. The writer withdraws positions before it overwrites their bytes, and
 * the reader checks the header again after it has read, so neither needs a lock.
 *
 * The ring is as large as the last part of the output, and is emptied before N.output gets that part. */
#ifndef CHRONOS_AGENT_SUPERVISOR_RECENT_H
#define CHRONOS_AGENT_SUPERVISOR_RECENT_H

#include "exec/attempt/capture.h"

/* The header, and the state of the writer. Set the first three members, and zero the others. */
struct recent_file {
    struct id execution;
    uint32_t attempt;
    uint64_t ring_size;
    uint64_t first;      /* the position at which the recent output has begun; 0: the file is empty */
    uint64_t begin, end; /* of the valid positions */
};

/* Copies the next piece of the capture's recent output. If the disk refuses it, the next call tries again. */
void recent_file_write(int fd, struct recent_file *file, struct capture *capture);
void recent_file_clear(int fd, const struct recent_file *file);

/* As supervisor_read_recent. */
uint64_t recent_file_read(int fd, const struct id *execution, uint32_t attempt, uint64_t from, size_t max,
                          struct buffer *out);

#endif
