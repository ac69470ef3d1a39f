/* Shared by the files of this module. */
#ifndef CHRONOS_REPLICATION_SNAPSHOT_SNAPSHOTS_INTERNAL_H
#define CHRONOS_REPLICATION_SNAPSHOT_SNAPSHOTS_INTERNAL_H

#include <stdatomic.h>

#include "lib/base/limits.h"
#include "lib/base/task.h"
#include "replication/snapshot/snapshots.h"
#include "state/snapshot/snapshot.h"

enum { SNAPSHOT_CHUNK_BYTES = 512 << 10 };

/* The snapshot that is being written. */
struct taking {
    enum { TAKE_NONE, TAKE_WANTED, TAKE_HASH, TAKE_WRITING } stage;
    struct task task;
    const struct state *state; /* held with applier_state_ref */
    struct state_view view;
    struct snapshot_info info;
    struct snapshot_summary summary;
    char path[DATA_DIR_PATH_SIZE];
    enum status status;
    struct error err;
    int64_t began_ms;     /* monotonic */
    uint64_t deadline_ns; /* latest start */
    struct waiter waiters[SNAPSHOT_WAITERS_MAX];
    uint32_t waiter_count;
};

/* A chunk that is being read for another node. */
struct sending {
    uv_work_t work;
    struct snapshots *snapshots;
    bool is_busy;
    uint64_t peer, offset, ctx;
    struct raft_snapshot_meta meta;
    char path[DATA_DIR_PATH_SIZE];
    uint8_t *data;
    size_t size;
    bool is_read;
};

/* A received chunk that is being written to the file. */
struct storing {
    uv_work_t work;
    struct snapshots *snapshots;
    bool is_busy;
    struct raft_snapshot_meta meta;
    struct id cluster_id;
    uint64_t offset;
    uint8_t *data;
    size_t size;
    bool is_stored;
    struct error err;
};

struct snapshots {
    struct snapshots_config config;
    char folder[DATA_DIR_PATH_SIZE], incoming[DATA_DIR_PATH_SIZE];
    uv_async_t wakeup;
    uv_timer_t timer;
    int open_handles;
    struct snapshot_file kept[SNAPSHOTS_KEPT_MAX + 1]; /* oldest first */
    uint32_t kept_count;
    uint64_t taken_offset; /* the log's offset when the newest snapshot was written */
    int64_t retry_ms;      /* monotonic; after a failure the node starts none by itself before this time */
    /* Wall clock: when the data directory was created. The interval until the first snapshot starts then. */
    int64_t made_ms;
    struct taking taking;
    struct sending sending[RAFT_MEMBERS_MAX];
    struct storing storing;
    bool is_time;                     /* snapshots_is_due may check */
    const struct snapshot_done *done; /* event for snapshots_take; NULL: none */
    atomic_bool is_stopping;
    void (*closed)(void *arg);
    void *closed_arg;
};

bool snapshots_go_on(void *arg, uint64_t bytes); /* callback of struct snapshot_watch; any thread */
/* While closing: closes the handles once all work has ended. */
void snapshots_look_for_end(struct snapshots *snapshots);
void snapshots_tell(struct snapshots *snapshots, const struct snapshot_done *done); /* passes an event to the owner */

#endif
