/* The state is a cache of snapshots and log (docs/reference/guarantees.md). So the log begins at entry 1, or a snapshot
 * exists that it continues. Call these at the start of a node, before log and state have threads. They block. */
#ifndef CHRONOS_REPLICATION_SNAPSHOT_REBUILD_H
#define CHRONOS_REPLICATION_SNAPSHOT_REBUILD_H

#include "lib/base/data_dir.h"
#include "replication/applier/applier.h"
#include "replication/log/log.h"
#include "state/state.h"

struct rebuild_config {
    const struct data_dir *data_dir;
    const char *node_id;
    struct state_store_config store;
    void (*told)(void *arg, uint64_t done, uint64_t total); /* progress in bytes, total 0: unknown; may be NULL */
    void *told_arg;
};

/* Opens the state that the log names, and marks it as in use. If a power failure, damage or a missing directory has
 * destroyed it, it is rebuilt in the next directory, and the log notes that: from the newest snapshot that the log
 * continues, or empty, if the log is complete. The entries after that are replayed later. Writes a snapshot if the
 * state could not be rebuilt without one. CORRUPT: neither is there, or log and state are not of one node. CONFLICT:
 * the log is missing. */
must_use enum status rebuild_open(const struct rebuild_config *config, struct log *log, struct applier **ret,
                                  struct error *err);
/* The log is complete, or there is a snapshot that it continues. */
bool rebuild_is_possible(const char *data_dir, struct log *log);
/* Writes a snapshot of a state; its path in `ret`. CORRUPT: this log does not lead to that state. */
must_use enum status rebuild_write(const struct rebuild_config *config, struct log *log, const struct state *state,
                                   char ret[DATA_DIR_PATH_SIZE], struct error *err);
/* Loads a snapshot into state-<number>, which is recreated. A volatile store stays open in *ret_volatile, because its
 * rows would be gone; otherwise that stays as it is. */
must_use enum status rebuild_load(const struct rebuild_config *config, const char *file, uint64_t number,
                                  struct store **ret_volatile, struct error *err);

#endif
