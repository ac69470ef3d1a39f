/* Founds a new cluster from a snapshot, with this node as its first member. Call it before anything else of the node
 * runs. All functions block. */
#ifndef CHRONOS_REPLICATION_SNAPSHOT_RESTORE_H
#define CHRONOS_REPLICATION_SNAPSHOT_RESTORE_H

#include "lib/base/data_dir.h"
#include "replication/applier/state_store.h"
#include "replication/log/log.h"

struct restore_config {
    const char *file;              /* the snapshot */
    bool catch_up;                 /* schedule the runs that were due since the snapshot */
    const char *node_id, *address; /* of the first member; address NULL: no other node can reach it */
    struct state_store_config store;
    const char *reason; /* prefix of the names that the old data gets, see restore_move_aside */
    void (*told)(void *arg, uint64_t done, uint64_t total); /* as in rebuild_config */
    void *told_arg;
};

/* Replaces log and state by the snapshot, unless they already came from it. */
must_use enum status restore_run(const struct restore_config *config, struct node_dirs *dirs, struct error *err);
/* CONFLICT: a restore was interrupted before the new cluster had a log, so that an empty node would start here. */
must_use enum status restore_check(const struct node_dirs *dirs, const struct log *log, struct error *err);
/* Log and state can be opened: completes a restore that was interrupted in its last step. */
must_use enum status restore_ended(const struct node_dirs *dirs, struct error *err);
/* Renames log and state to <reason>-<seconds since 1970> in their directories. */
must_use enum status restore_move_aside(struct node_dirs *dirs, const char *reason, int64_t now_ms, struct error *err);

#endif
