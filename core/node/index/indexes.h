/* The tables in memory that follow the replicated state. Loop thread. */
#ifndef CHRONOS_NODE_INDEX_INDEXES_H
#define CHRONOS_NODE_INDEX_INDEXES_H

#include <uv.h>

#include "lib/base/turn.h"
#include "replication/cluster/cluster.h"
#include "node/index/all_tags.h"
#include "node/index/copy_table.h"
#include "node/index/host_table.h"
#include "node/index/job_metrics.h"
#include "node/index/last_runs.h"
#include "node/index/recipient_cache.h"
#include "node/index/session_table.h"
#include "node/index/token_table.h"
#include "lib/plugin/registry.h"
#include "state/scheduler/scheduler.h"
#include "state/resources/team.h"
#include "node/index/timeline.h"

struct indexes {
    uv_loop_t *loop;
    struct cluster *cluster;
    struct scheduler *scheduler;
    const struct plugin_registry *registry;
    uint32_t metrics_jobs_max; /* 0: no job has metrics */
    void (*ready)(void *arg);  /* an index that is built on demand has become usable */
    void *arg;

    struct last_runs jobs;
    uint64_t copied_entries_bytes; /* of `jobs`, by attention_scan.c */
    struct job_metrics *job_metrics;
    struct timeline timeline;
    struct all_tags tags;
    struct job_order *job_order;
    struct job_catalog *job_catalog;
    struct recipient_cache recipients;
    struct teams teams; /* team_census.c keeps them */
    struct team_census *team_census;
    struct host_table hosts;
    struct copy_table copies;
    struct token_table issued;
    struct session_table sessions;
};

/* The caller sets the members up to `arg` and zeroes the others. False: no memory. An index that cannot be read is
 * logged. */
must_use bool indexes_open(struct indexes *indexes);
/* Call it for each applied batch, after the scheduler has followed it. */
void indexes_changes(struct indexes *indexes, const struct state_changes *changes);
void indexes_reload(struct indexes *indexes); /* the whole state was replaced */
/* Closes the handles: run the loop once more before indexes_free. */
void indexes_close(struct indexes *indexes);
void indexes_free(struct indexes *indexes);

/* One row of the list in indexes.c. Each function may be NULL. */
struct index_ops {
    bool (*open)(struct indexes *indexes);
    /* When `slice` is over, work that can wait follows in later turns. */
    void (*change)(struct indexes *indexes, const struct state_change *change, struct turn_slice slice);
    void (*reload)(struct indexes *indexes);
    void (*close)(struct indexes *indexes);
    void (*free)(struct indexes *indexes);
};
extern const struct index_ops job_order_ops, job_catalog_ops, team_census_ops, timeline_ops, copy_table_ops,
    host_table_ops, recipient_cache_ops;

#endif
