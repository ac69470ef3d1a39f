/* Shared by the files of `chronos store repair`. */
#ifndef CHRONOS_REPLICATION_CLUSTER_STORE_REPAIR_INTERNAL_H
#define CHRONOS_REPLICATION_CLUSTER_STORE_REPAIR_INTERNAL_H

#include "replication/applier/state_store.h"
#include "replication/cluster/store_repair.h"
#include "replication/log/salvage.h"

enum { REPAIR_SOURCES_MAX = 256 };

/* A state that the log may continue. */
struct repair_source {
    char file[DATA_DIR_PATH_SIZE]; /* a snapshot; "": the empty state */
    bool is_state;                 /* the file was made from the node's state */
    bool is_tried;
    struct id cluster_id;
    int64_t created_ms;
    struct log_position at; /* hash 0: unknown */
    struct raft_conf conf;
};

struct repair {
    const struct store_repair_config *config;
    struct state_store_config store;
    char work[DATA_DIR_PATH_SIZE]; /* a folder for copies, in the new directory */
    state_problem note;
    void *note_arg;

    /* What repair_find has found. */
    struct log_salvage log;
    struct repair_source sources[REPAIR_SOURCES_MAX];
    uint32_t source_count;
    char state_path[DATA_DIR_PATH_SIZE];
    struct id cluster_id;  /* zero: unknown */
    struct raft_conf conf; /* the newest one; count 0: unknown */
    uint64_t end_least;    /* the node had at least this entry, */
    uint64_t end_most;     /* and at most this one; or LOG_END_UNKNOWN */
    int64_t end_ms;        /* time of the newest state or snapshot; 0: unknown */
};

/* store_repair_find.c: reads log, snapshots and state. */
must_use enum status repair_find(struct repair *repair, struct error *err);
/* Makes an empty folder in `work`, in place of the one before it. */
must_use enum status repair_scratch(const struct repair *repair, const char *name, char ret[DATA_DIR_PATH_SIZE],
                                    struct error *err);

#endif
