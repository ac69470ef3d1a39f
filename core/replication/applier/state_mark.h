/* The file data_dir/state-in-use. The state is committed without a sync, so after a power failure its files can hold a
 * mixture of old and new pages, which no check would detect. The file exists while the state is in use, with the
 * boot and the file system that keep its pages in memory, and with the log that the state belongs to. Every function
 * but state_mark_damaged blocks. */
#ifndef CHRONOS_REPLICATION_APPLIER_STATE_MARK_H
#define CHRONOS_REPLICATION_APPLIER_STATE_MARK_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/error.h"

/* *ret_lost: why the state must be rebuilt; NULL: it is intact. A process that ended without a power failure has lost
 * nothing. `node`: the raft id in the log's hard state. CONFLICT: the state was in use with another log, so this one
 * cannot rebuild it. */
must_use enum status state_mark_look(const char *data_dir, uint64_t node, const char **ret_lost, struct error *err);
/* The raft id that the file names; 0: none. */
uint64_t state_mark_node(const char *data_dir);
/* False: the last process has synced and closed state and log, so the page cache has what the disk has. */
bool state_mark_is_there(const char *data_dir);
/* Before the first commit. Durable. */
must_use enum status state_mark_set(const char *data_dir, uint64_t node, struct error *err);
/* After the state was synced and closed. */
void state_mark_clear(const char *data_dir);
/* The state cannot be read: the next start rebuilds it. Any thread, also in a handler of a signal. */
void state_mark_damaged(const char *data_dir);

extern const char *state_mark_boot_file; /* has the id of the boot; tests change it */

#endif
