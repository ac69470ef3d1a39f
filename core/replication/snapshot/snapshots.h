/* Snapshots: the whole state at one index, as a file under data_dir/snapshots. The node writes one from time to
 * time, on request, or for a node whose next entries are no longer in the log; that node receives it in chunks. This
 * module reads and writes the files. Its owner has the raft core and passes on the events of snapshots_take. Loop
 * thread; slow work runs on other threads. */
#ifndef CHRONOS_REPLICATION_SNAPSHOT_SNAPSHOTS_H
#define CHRONOS_REPLICATION_SNAPSHOT_SNAPSHOTS_H

#include <uv.h>

#include "lib/base/data_dir.h"
#include "replication/applier/applier.h"
#include "replication/log/log.h"
#include "replication/raft/raft.h"
#include "state/outcome.h"

struct snapshots;

struct snapshots_config {
    uv_loop_t *loop;
    const struct clock *clock;
    const struct data_dir *data_dir;
    const char *node_id;
    const struct id *cluster_id; /* borrowed, because the node may join a cluster later */
    uint32_t threshold;          /* number of entries after which the node writes a snapshot by itself */
    int64_t interval_ms;
    uint32_t retain;
    struct log *log;
    struct applier *applier;
    void (*done)(void *arg); /* snapshots_take has an event; take it during this call */
    void (*look)(void *arg); /* call snapshots_step */
    void *arg;
};

struct snapshot_file {
    uint64_t index, term, size; /* bytes of its file */
    int64_t created_ms;
};

must_use enum status snapshots_open(const struct snapshots_config *config, struct snapshots **ret,
                                    struct error *err); /* reads the folder, so it blocks */
void snapshots_free(struct snapshots *snapshots);       /* accepts NULL; no work is running */
void snapshots_start(struct snapshots *snapshots);
/* Cancels running work; then calls `closed` once on the loop. */
void snapshots_close(struct snapshots *snapshots, void (*closed)(void *arg), void *arg);
bool snapshots_is_closing(const struct snapshots *snapshots);

/* --- snapshots of this node's state --- */
enum { SNAPSHOT_WAITERS_MAX = 64 };
/* Asks for a snapshot; if one is being written, waits for that. result.index is its index. OVERLOADED:
 * SNAPSHOT_WAITERS_MAX requests wait already. */
must_use enum status snapshots_want(struct snapshots *snapshots, struct waiter waiter, uint64_t deadline_ns,
                                    struct error *err);
bool snapshots_is_idle(const struct snapshots *snapshots);  /* the node may start one by itself */
bool snapshots_has_room(const struct snapshots *snapshots); /* the disk is not low, or the next one should fit */
/* True if enough has changed since the last snapshot; checks that every ten seconds, when called from `look`. On a low
 * disk, true only if the log then frees more than the snapshot takes. */
bool snapshots_is_due(struct snapshots *snapshots, uint64_t applied_index);
/* Ends requests that cannot start in time; true while one waits. */
bool snapshots_expire(struct snapshots *snapshots, uint64_t now_ns);

/* What snapshots_step needs to know. */
struct snapshot_situation {
    uint64_t applied_index;
    const struct raft_conf *conf; /* the newest in the log */
    uint64_t conf_index;
    uint64_t known_index; /* of the snapshot that the core can send; 0: none */
    bool may_begin;       /* false while a received snapshot replaces the state */
};
/* Starts a snapshot if one was requested. On a low disk, deletes all but the newest one. */
void snapshots_step(struct snapshots *snapshots, const struct snapshot_situation *now);
/* The `peer` with which this module calls log_read. The owner passes such results to snapshots_fetched. */
enum { SNAPSHOT_LOG_READER = 0 };
void snapshots_fetched(struct snapshots *snapshots, const struct log_fetch *fetch);

void snapshots_path(const struct snapshots *snapshots, uint64_t index, char out[DATA_DIR_PATH_SIZE]);
uint32_t snapshots_list(const struct snapshots *snapshots, struct snapshot_file out[], uint32_t max); /* newest first */

/* --- sending and receiving --- */
void snapshots_send(struct snapshots *snapshots, const struct raft_chunk_wanted *wanted);
void snapshots_store(struct snapshots *snapshots, const struct raft_chunk *chunk);
const char *snapshots_received(const struct snapshots *snapshots); /* path of the file that is being received */
/* --- events --- */
struct snapshot_done {
    enum snapshot_event {
        SNAPSHOT_WRITTEN, /* a snapshot was written; keep it with snapshots_keep */
        SNAPSHOT_READ,    /* a chunk was read and can be sent */
        SNAPSHOT_STORED,  /* a received chunk was stored */
    } event;
    bool is_ok; /* chunks: success; SNAPSHOT_WRITTEN: other nodes can use it */
    struct raft_snapshot_meta meta;
    int64_t created_ms; /* SNAPSHOT_WRITTEN */
    uint64_t peer, offset, ctx;
    struct bytes chunk; /* SNAPSHOT_READ; borrowed until `done` returns */
    uint64_t next;      /* SNAPSHOT_STORED: offset of the next chunk */
};
bool snapshots_take(struct snapshots *snapshots, struct snapshot_done *ret); /* false: no event */
/* Adds the snapshot to the list and deletes the oldest ones, except the one that the core can send. */
void snapshots_keep(struct snapshots *snapshots, const struct raft_snapshot_meta *meta, int64_t created_ms,
                    uint64_t known_index);

#endif
