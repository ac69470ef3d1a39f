/* Empty files in the data directory that tell the next process what this one has left open. The name
 * "open.KIND.NUMBER" has all the information, so a single system call makes a marker. If the disk hangs, the kernel
 * finishes that call when the disk returns, even if the process was killed meanwhile. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_MARKERS_H
#define CHRONOS_NODE_DAEMON_CONDITION_MARKERS_H

#include <stdbool.h>
#include <stdint.h>

/* Creates or deletes a marker on a thread of its own, so the caller never waits. `kind` has no dot. After a failure,
 * the marker stays as it was. Any thread. */
void marker_set(const char *directory, const char *kind, uint64_t number, bool exists);

/* Calls `found` for each marker. Blocks. */
void markers_read(const char *directory, void (*found)(void *arg, const char *kind, uint64_t number), void *arg);

#endif
