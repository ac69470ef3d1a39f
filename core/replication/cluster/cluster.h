/* The cluster for its users: propose a command, learn its outcome, read the applied state. The owner also includes
 * replication/cluster/node.h; replication/cluster/members.h manages members and snapshots.
 *
 * Callers see no difference between a single node and a cluster, or between a leader and a follower, which asks the
 * leader. Loop thread. */
#ifndef CHRONOS_REPLICATION_CLUSTER_CLUSTER_H
#define CHRONOS_REPLICATION_CLUSTER_CLUSTER_H

#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/base/histogram.h"
#include "replication/consensus/job_callbacks.h"
#include "state/outcome.h"

struct cluster;

/* `command` is copied and stamped. After OK, `done` is called once; after an error it is not. INVALID: the command
 * needs a higher feature level. */
must_use enum status cluster_propose(struct cluster *cluster, enum proposal_class class, struct bytes command,
                                     struct waiter waiter, struct error *err);
/* A linearizable read: calls `done` (only outcome.status is set) once the state has everything that was committed
 * before the call. */
must_use enum status cluster_read_index(struct cluster *cluster, struct waiter waiter, struct error *err);

/* --- time, in milliseconds since 1970 UTC; see replication/lease/clocks.h --- */
/* The leader's time as well as this node knows it. It is this node's own time if the two hardly differ or there is
 * no leader. */
int64_t cluster_wall_ms(const struct cluster *cluster);
/* The time that the leader would write into an entry: max(wall clock, newest stamp). */
int64_t cluster_now_ms(const struct cluster *cluster);
/* How far the stamp of a command proposed now would be ahead of this node's wall clock; 0: not ahead. */
int64_t cluster_stamp_ahead_ms(const struct cluster *cluster);
/* The largest clock skew between two successive leaders. */
int64_t cluster_clock_tolerance_ms(const struct cluster *cluster);
/* The feature level in force, as applied on this node: commands of that level may be proposed. */
uint32_t cluster_feature_level(const struct cluster *cluster);
/* Since the last message of another leader, also on the leader; -1: there was none since the start. */
int64_t cluster_followed_ms(const struct cluster *cluster);
/* On the leader: asks all members for a response, which raises their `roll_response` to the result. */
uint64_t cluster_call_roll(struct cluster *cluster);
/* Whether this node, as leader, may use its clock for decisions. */
bool cluster_clock_agrees(const struct cluster *cluster);

const struct state *cluster_state(const struct cluster *cluster); /* for views that end in the same turn of the loop */
/* For views on other threads or over several turns: keeps the state until it is released. Loop thread. */
const struct state *cluster_state_ref(struct cluster *cluster);
void cluster_state_unref(struct cluster *cluster, const struct state *state);
bool cluster_awaits_admission(const struct cluster *cluster); /* this node has no entry of a cluster yet */
const char *cluster_node_id(const struct cluster *cluster);
/* Time since the leader last sent something to this node; 0: this node leads; -1: never since the start. Cheap
 * enough for every response. */
int64_t cluster_leader_contact_ms(const struct cluster *cluster);

enum { CLUSTER_MEMBERS_MAX = 16 };
struct cluster_member {
    const char *name, *address; /* from the configuration in force; borrowed until the next turn of the loop */
    bool is_leader, is_voter;
    bool is_draining;       /* the node leaves once its runs have ended */
    bool went_back;         /* its log lacks entries that it had; known to the node itself and to the leader */
    bool has_diverged;      /* it ended with committed entries that this node lacks */
    bool is_reachable;      /* a link to the node is up; true for this node itself */
    uint64_t match_index;   /* only on the leader: last entry that the member has */
    uint64_t roll_response; /* only on the leader, for other members */
    uint32_t feature_level; /* the newest that the node supports; 0: unknown */
    bool is_clock_known;    /* on the leader: for all members that answer; on a follower: for the leader */
    int64_t clock_ahead_ms; /* relative to this node's wall clock */
    /* Time since this node last had contact with it; 0: this node itself, or a link between two followers is up; -1:
     * not since the start. */
    int64_t last_contact_ms;
    const char *http_address; /* as in struct hello; "": unknown */
    bool has_report; /* the next two are known: on the leader, for itself and for members that send heartbeats */
    bool is_behind;  /* it has not applied what was committed a second earlier */
    enum disk_state disk;
    bool lacks_inodes;
};

struct cluster_status {
    struct id id;               /* of the cluster; zero: this node belongs to none yet */
    uint64_t raft_id;           /* of this node */
    bool is_leader, is_ready;   /* is_ready: a leader takes proposals */
    bool is_behind;             /* the node's state is older than the cluster's one second ago, or that is unknown */
    bool is_removed;            /* the cluster has removed this node */
    bool is_held;               /* see cluster_set_held */
    uint32_t even_voters;       /* the number of voters if it is even and has been for a while; otherwise 0 */
    const char *leader_node;    /* NULL: unknown */
    const char *leader_address; /* of the leader's node link; NULL: unknown, "": this node is the only one */
    struct cluster_member members[CLUSTER_MEMBERS_MAX];
    uint32_t member_count; /* 0: this node belongs to no cluster yet */
    /* Since the leader last sent something, or since the start if none has; 0 on the leader. */
    int64_t leader_contact_ms;
    uint64_t term, commit_index, applied_index, last_index, first_index;
    int64_t log_bytes;
    enum disk_state disk;
    bool lacks_inodes;
    bool is_out_of_space; /* a write of the log or the state waits for free space */
    int64_t disk_free_bytes;
    int64_t stamp_ahead_ms; /* newest stamp minus wall clock; 0: not ahead (ADR 0009) */
    uint32_t proposals_waiting;
    const struct histogram *commit_times; /* of changes that this node led; borrowed until the next call */
    uint64_t log_commits, log_entries, apply_batches, apply_entries; /* counters */
    uint64_t log_commit_ns, apply_ns;                                /* time spent, counters */
    uint64_t frames_unknown;                                         /* skipped frames of newer versions */
};
void cluster_status_get(const struct cluster *cluster, struct cluster_status *ret);

#endif
