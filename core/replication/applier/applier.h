/* Owns the state of this node, a cache of snapshots and log. A thread applies committed entries in order, many in one
 * transaction, and syncs the state only at its end. A snapshot is loaded into a second state beside the one in use,
 * and replaces it once the log says so. Call from the loop thread, except functions marked as blocking. */
#ifndef CHRONOS_REPLICATION_APPLIER_APPLIER_H
#define CHRONOS_REPLICATION_APPLIER_APPLIER_H

#include "replication/applier/state_store.h"
#include "replication/log/log.h"
#include "state/state.h"

struct applier;

struct applier_config {
    struct state_store_config store;
    const char *data_dir; /* the state is in data_dir/state-<live> */
    uint64_t node, live;  /* from the log's hard state */
    struct store *opened; /* a volatile store with its rows, which the applier takes over; NULL: it opens the store */
};

must_use enum status applier_open(const struct applier_config *config, struct applier **ret,
                                  struct error *err);  /* blocks */
bool applier_is_synced(const struct applier *applier); /* everything that was applied is durable; not started */
/* Accepts NULL; the applier is stopped or was never started. Blocks. */
void applier_close(struct applier *applier);
/* Applies the entries of the log up to `until` that the state does not have. Call it before the applier and the log
 * start. Blocks. */
must_use enum status applier_replay(struct applier *applier, struct log *log, uint64_t until, struct error *err);

/* `notify` says that a result can be taken. It is called on any thread and must not block. */
must_use enum status applier_start(struct applier *applier, void (*notify)(void *arg), void *arg, struct error *err);
/* Applies what was submitted (unless the disk is full), syncs, and ends the threads. Blocks. */
void applier_stop(struct applier *applier);
bool applier_is_started(
    const struct applier *applier); /* false also while a snapshot is being loaded, and until the next start */

/* --- between applier_start and applier_stop --- */

/* Takes ownership of committed batches, in order, until applier_take_free returns them. */
void applier_submit(struct applier *applier, struct batch_queue *batches);
void applier_take_free(struct applier *applier, struct batch_queue *out);

/* The results of one transaction. */
struct applied {
    struct applied *next;
    struct apply_result *results;
    uint32_t count, capacity;
    struct state_changes changes;
    struct state_position position;
    int64_t last_stamp_ms;
    uint32_t feature_level;
};
/* The oldest finished transaction, or NULL. Return it with applier_recycle after reading its changes. */
struct applied *applier_take(struct applier *applier);
void applier_recycle(struct applier *applier, struct applied *applied);

struct applier_stats {
    uint64_t batches, entries, apply_ns;
    uint64_t file_bytes; /* the size of the state, as of a recent transaction */
    bool out_of_space;
};
void applier_stats(const struct applier *applier, struct applier_stats *ret); /* zeroes before applier_start */
/* Returns the number of the transaction that the thread is in, or 0. Any thread, at any time. */
uint64_t applier_running_write(const struct applier *applier);

/* --- loading a snapshot --- */

struct applier_snapshot {
    const char *file; /* borrowed until loading has ended */
    const char *kept; /* the name that the file gets then, durable; borrowed */
    uint64_t index, hash;
};
/* False: the previous state still exists; `notify` is called when it is gone. */
bool applier_may_load(struct applier *applier);
/* Stops applying and loads the file into data_dir/state-<live + 1>. CORRUPT: the file differs from `snapshot`. */
void applier_load(struct applier *applier, const struct applier_snapshot *snapshot);
/* True once after loading has ended, with its result. */
bool applier_take_loaded(struct applier *applier, enum status *ret, struct error *err);
/* Switches to the loaded state. The old one is deleted after its last applier_state_ref is released. */
void applier_switch(struct applier *applier);
uint64_t applier_live(const struct applier *applier);  /* state-<live> is in use */
uint64_t applier_bytes(const struct applier *applier); /* of its files; it does not touch the disk */

/* --- reading the state --- */

const struct state *applier_state(const struct applier *applier); /* for views that end in the same turn of the loop */
/* For views on other threads or over several turns: keeps the state until it is released. */
const struct state *applier_state_ref(struct applier *applier);
void applier_state_unref(struct applier *applier, const struct state *state);

#endif
