/* Loads a snapshot into a store, and reports the progress: on a terminal, in the log and to the caller. Blocks. */
#ifndef CHRONOS_REPLICATION_SNAPSHOT_LOADING_H
#define CHRONOS_REPLICATION_SNAPSHOT_LOADING_H

#include "lib/base/clock.h"
#include "state/snapshot/snapshot.h"

struct loading_config {
    const char *what; /* "restoring" */
    const struct clock *clock;
    void (*told)(void *arg, uint64_t done, uint64_t total); /* in bytes, on any thread; may be NULL */
    void *told_arg;
};
/* As snapshot_load. */
must_use enum status loading_run(const struct loading_config *config, const char *file, struct store *store,
                                 struct snapshot_info *ret_info, struct snapshot_summary *ret, struct error *err);

#endif
