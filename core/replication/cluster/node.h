/* Starting and stopping this node's part of the cluster, for the daemon. Loop thread. */
#ifndef CHRONOS_REPLICATION_CLUSTER_NODE_H
#define CHRONOS_REPLICATION_CLUSTER_NODE_H

#include <uv.h>

#include "lib/tls/tls.h"
#include "replication/cluster/cluster.h"
#include "replication/consensus/job_callbacks.h"

struct default_zones;
struct cluster_config {
    uv_loop_t *loop;
    const struct clock *clock;
    const char *node_id;
    const char *data_dir;
    const char *log_dir; /* NULL: data_dir/log */
    const struct plugin_component *backend;
    const cJSON *backend_options;
    int64_t min_free_bytes;
    int64_t log_bytes_max;    /* see log_config */
    const char *raft_address; /* where other nodes connect; NULL: this node has no links */
    /* Where other nodes reach this one; NULL with raft_address: at one of `peers`, see own_address.h. */
    const char *raft_advertise;
    const char *const *peers; /* addresses to ask for admission */
    uint32_t peer_count;
    bool bootstrap; /* an empty data directory founds a cluster */
    /* `bootstrap` is not in the configuration: the node leaves the cluster that it founded if another one invites it */
    bool is_bootstrap_default;
    bool trusts_only_owner;    /* see struct transport_config */
    bool admits_only_invited;  /* see struct membership_config */
    bool has_lost_cluster;     /* even without links, an empty data directory founds no cluster */
    uint32_t bootstrap_expect; /* number of nodes in `peers` that found a cluster together; 0: off */
    const char *restore_file;  /* snapshot from which to found a new cluster; NULL: none */
    bool restore_catch_up;     /* schedule the runs that were due since the snapshot */
    /* Periodically reports the progress of rebuilding the state. May be NULL. */
    void (*rebuilding)(void *arg, uint64_t done, uint64_t total);
    void *rebuilding_arg;
    /* Another cluster was restored from a snapshot of this one and replaces it: the owner stops this node, moves its
     * data aside, and starts it again to ask the node at `address` for admission. NULL: the node keeps its cluster.
     * Loop thread. */
    void (*superseded)(void *arg, const char *address);
    /* This node founded a cluster although it is a member of another one: the owner stops it. NULL: it continues.
     * Loop thread. */
    void (*second)(void *arg);
    /* Another cluster invites this node, and leaving its own one loses no data: the owner does the same as for
     * `superseded`. NULL: the node keeps its cluster. Loop thread. */
    void (*invited)(void *arg);
    /* Supplies both zones when this node raises the feature level. NULL: the cluster notes none. Loop thread. */
    void (*find_zones)(void *arg, struct default_zones *ret);
    void *superseded_arg; /* for these four callbacks */
    int64_t heartbeat_timeout_ms, election_timeout_ms;
    const struct tls_files *tls; /* NULL: no TLS; borrowed until cluster_free */
    int64_t lease_timeout_ms;    /* 0: no leases and no beats */
    /* Largest clock skew between the leader's clock and the median of all clocks at which it decides. */
    int64_t clock_tolerance_ms;
    uint32_t snapshot_threshold; /* number of entries after which the node writes a snapshot by itself */
    int64_t snapshot_interval_ms;
    uint32_t retain_snapshots;
    struct leader_ops leader; /* called in this order for every applied transaction */
    struct runner_ops runner;
    /* cluster_attach may set both later, for owners that need the data directory locked first. */
};

/* Locks data_dir, opens log and state, compares them, and replays the log into the state. Blocks; call it before the
 * loop runs. CONFLICT: another process uses the directory. */
must_use enum status cluster_open(const struct cluster_config *config, struct cluster **ret, struct error *err);
/* Renames the data of a node that is not running to <reason>-<seconds since 1970>. Blocks. */
#define CLUSTER_ASIDE_RESTORE "before-restore"
#define CLUSTER_ASIDE_JOIN "before-join"
must_use enum status cluster_move_aside(const struct cluster_config *config, const char *reason, struct error *err);
/* Before cluster_start: replaces the tables of the configuration. */
void cluster_attach(struct cluster *cluster, struct leader_ops leader, struct runner_ops runner);
/* Before cluster_start: where the HTTP API of this node is, as in struct hello. */
void cluster_publish_http(struct cluster *cluster, const char *address);
/* Starts the threads. A single node campaigns; a member of a cluster waits for a leader; a node without a cluster
 * asks for admission. */
must_use enum status cluster_start(struct cluster *cluster, struct error *err);
/* Takes ownership of `tls`. New links use it, and existing links are opened again one by one. Only for a cluster that
 * was opened with TLS. */
void cluster_set_tls(struct cluster *cluster, struct tls_context *tls);
/* Before cluster_start: `read` reads this node's output of runs for other nodes. */
void cluster_attach_output(struct cluster *cluster, output_read read, void *arg);
/* Transfers leadership, refuses new proposals with SHUTTING_DOWN, waits for running ones, and syncs. Then calls
 * `stopped` once on the loop; after that call cluster_free. */
void cluster_stop(struct cluster *cluster, void (*stopped)(void *arg), void *arg);
void cluster_free(struct cluster *cluster);

#endif
