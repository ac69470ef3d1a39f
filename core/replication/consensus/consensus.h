/* Owns the raft core, the log, the state and the snapshots of this node. It appends proposals, writes what the core
 * wants written to the log, passes committed entries to the applier, and sends messages to the other nodes. Loop
 * thread. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_CONSENSUS_H
#define CHRONOS_REPLICATION_CONSENSUS_CONSENSUS_H

#include <uv.h>

#include "lib/base/data_dir.h"
#include "lib/base/file.h"
#include "lib/transport/transport.h"
#include "replication/applier/applier.h"
#include "replication/consensus/frames.h"
#include "replication/log/log.h"
#include "replication/raft/raft.h"
#include "replication/snapshot/snapshots.h"
#include "state/outcome.h"

struct consensus;

enum {
    READS_MAX = 1024,                       /* reads of clients */
    READS_FOR_BEATS = 4 * RAFT_MEMBERS_MAX, /* additional reads for heartbeats of runners */
    LOOKS_PER_SECOND = 10,
};

/* Callbacks of the modules above; called on the loop. */
struct consensus_ops {
    /* `changes` brings the changes of an applied transaction, before the waiting proposers are answered; `answered`
     * follows. */
    void (*changes)(void *arg, const struct state_changes *changes, struct state_position applied);
    void (*answered)(void *arg);
    /* The leader has appended a report. The callback may propose; that shares the report's write to the log. */
    void (*reported)(void *arg, struct bytes command, uint64_t index);
    void (*lead)(void *arg, bool is_leader);           /* status.is_leader has changed */
    void (*led)(void *arg, bool is_led, bool is_news); /* the leader, or the connection to it, may have changed */
    /* The log has stored that this node belongs to that cluster. */
    void (*entered)(void *arg, const struct id *cluster_id);
    void (*replaced)(void *arg); /* a snapshot has replaced the state */
    void (*look)(void *arg);     /* ten times a second, except on a single node */
    /* The core may have changed, and its output is not in use: callbacks may call it. */
    void (*driven)(void *arg);
    void (*progressed)(void *arg); /* something was stored or applied, or consensus_wake was called */
    /* Twice a second while a request with a deadline waits; true: one still waits. */
    bool (*expire)(void *arg, uint64_t now_ns);
    void (*settled)(void *arg);      /* after the two above: a stopping node may have finished its work */
    bool (*may_campaign)(void *arg); /* false: this node waits for a leader */
    int64_t (*wall_ms)(void *arg);   /* the leader's time, as well as this node knows it */
    bool (*clock_agrees)(void *arg); /* as leader, this node may use its clock for decisions */
    void *arg;
};

struct consensus_config {
    uv_loop_t *loop;
    const struct clock *clock;
    const char *node_id;
    const char *address; /* where other nodes reach this one; NULL: unknown, or they cannot */
    bool has_others;     /* other nodes may connect */
    bool bootstrap;      /* an empty data directory founds a cluster */
    int64_t min_free_bytes;
    int64_t heartbeat_timeout_ms, election_timeout_ms;
    uint32_t snapshot_threshold;
    int64_t snapshot_interval_ms;
    uint32_t retain_snapshots;
    const struct node_dirs *dirs; /* borrowed until consensus_free */
    struct log *log;              /* log and applier are open and not started; consensus_close stops them */
    struct applier *applier;
    struct consensus_ops ops;
};

/* --- start and stop --- */

/* Founds a cluster with this node alone if the log is empty and no other node may connect. Replays the log if this
 * node is the only member. Blocks. */
must_use enum status consensus_open(const struct consensus_config *config, struct consensus **ret, struct error *err);
void consensus_free(struct consensus *consensus); /* accepts NULL; never started, or closed */
must_use enum status consensus_start(struct consensus *consensus, struct error *err); /* starts the threads */
/* Sets the links to the other nodes; NULL: there will be none. Borrowed. */
void consensus_connect(struct consensus *consensus, struct transport *transport);
/* Only for a node that is the only member: it leads at once. */
must_use enum status consensus_campaign(struct consensus *consensus, struct error *err);
void consensus_run(struct consensus *consensus); /* starts processing the core's output */
/* Makes an empty node the first member of a new cluster, which other nodes reach at `address`; calls `entered`.
 * Blocks. */
must_use enum status consensus_found(struct consensus *consensus, const char *address, struct error *err);
/* The node is empty and configured to found a cluster, unless one invites it first. */
bool consensus_is_to_found(const struct consensus *consensus);
bool consensus_is_blank(const struct consensus *consensus); /* the log is empty */
bool consensus_is_alone(const struct consensus *consensus); /* at opening, the log named no other member */

/* Refuses proposals from now on; keeps the loop running until consensus_close. */
void consensus_leave(struct consensus *consensus);
/* True while waiting for running work makes sense. `others_wait`: a module above waits for answers of the leader. */
bool consensus_is_busy(const struct consensus *consensus, bool others_wait);
/* Stops log and applier and answers all waiters; then calls `closed` once. */
void consensus_close(struct consensus *consensus, void (*closed)(void *arg), void *arg);

/* --- status --- */

struct consensus_status {
    struct raft_status core; /* its configuration is borrowed until the next call */
    struct raft_log_id conf; /* position of the configuration's entry */
    bool is_elected;         /* this node leads and has applied all earlier decisions */
    bool is_leader;          /* it is elected, and the feature level is at least LEVEL_FLOOR, so it can decide */
    bool is_led;             /* a leader takes proposals, here or on another node; the value last passed to `led` */
    bool was_led;            /* a leader was known at least once since the start */
    bool is_cut_off;         /* this node leads, but has lost the majority: it only serves reads */
    bool is_removed;         /* this node was removed from the cluster */
    bool is_handing_over;
    bool is_stopping;
    bool has_links; /* there are or may be other nodes */
    uint64_t applied_index;
    uint32_t feature_level;               /* in force, as applied on this node */
    uint32_t proposals;                   /* number of waiting proposals */
    const struct histogram *commit_times; /* from a proposal on this node until it was applied */
    enum disk_state disk;
    bool lacks_inodes; /* this alone stops nothing */
    int64_t disk_free_bytes;
    const char *disk_directory; /* the directory with this free space */
};
/* Valid until the next call; never NULL. */
const struct consensus_status *consensus_status(const struct consensus *consensus);
uint32_t consensus_feature_level(const struct consensus *consensus); /* as in the status, but cheap */
/* NULL: not a member. Borrowed until the next call. */
const struct raft_member *consensus_member(const struct consensus *consensus, uint64_t id);
const struct raft_member *consensus_member_called(const struct raft_conf *conf, const char *name);
/* Time since the leader last sent something to this node; 0: this node leads; -1: never since the start. Cheap. */
int64_t consensus_contact_ms(const struct consensus *consensus);
/* Since the last message of another leader, also on the leader; -1: there was none since the start. */
int64_t consensus_followed_ms(const struct consensus *consensus);
uint64_t consensus_call_roll(struct consensus *consensus);       /* see raft_call_roll */
int64_t consensus_started_ms(const struct consensus *consensus); /* time since consensus_open */

/* --- requests --- */

/* Deadline for a client's request; starts the timer that checks deadlines. */
uint64_t consensus_deadline_ns(struct consensus *consensus);
void consensus_wake(struct consensus *consensus); /* `progressed` is called soon */

/* Whether this node takes proposals of the class, as leader or to send them to the leader. */
must_use enum status consensus_accepts(const struct consensus *consensus, enum proposal_class class, struct error *err);
/* Only on a leader that accepts the class: appends the command, which is copied and stamped. */
must_use enum status consensus_propose(struct consensus *consensus, enum proposal_class class, struct bytes command,
                                       struct waiter waiter, struct error *err);
/* Answers once the state has everything that was committed before the call. */
must_use enum status consensus_read(struct consensus *consensus, struct waiter waiter, struct error *err);
/* As consensus_read, also when the limit for reads of clients is reached. */
must_use enum status consensus_read_for_beat(struct consensus *consensus, struct waiter waiter, struct error *err);
/* Leader: starts a change of membership; BUSY: another one is running. */
must_use enum status consensus_change(struct consensus *consensus, const struct raft_conf_change *change,
                                      struct waiter waiter, struct error *err);
/* Leader: transfers leadership to member `name`; "": to the one that has caught up furthest. Answers when that node
 * leads, or TIMEOUT. */
must_use enum status consensus_transfer(struct consensus *consensus, const char *name, struct waiter waiter,
                                        struct error *err);
/* Leader: tries to transfer leadership to that node, at most once in ten seconds, because the leader takes no
 * proposals meanwhile. True: the transfer is running. */
bool consensus_let_lead(struct consensus *consensus, uint64_t to);
/* Writes a snapshot; result.index is its index. */
must_use enum status consensus_take_snapshot(struct consensus *consensus, struct waiter waiter, struct error *err);
const struct snapshots *consensus_snapshots(const struct consensus *consensus); /* the list of snapshots */

/* The error for a request that needs a leader when none can be reached. NO_QUORUM: this node seems to be in the
 * minority part of a partition. NO_LEADER: an election is running, or this node is not a member. */
must_use enum status consensus_refuse(const struct consensus *consensus, struct error *err);

/* Leader: the index of an unapplied entry that replaces the job version which this edit expects; 0: none is known. */
uint64_t consensus_find_edit(const struct consensus *consensus, struct bytes command);

/* Writes to the log that this node belongs to that cluster; calls `entered` when that is durable. */
void consensus_enter(struct consensus *consensus, const struct id *cluster_id);
struct id consensus_cluster_id(const struct consensus *consensus); /* zero: this node belongs to no cluster yet */
/* This node leaves its cluster for another one: it refuses writes of clients. */
void consensus_give_up(struct consensus *consensus);

/* --- log time --- */

/* The time that the leader would write into an entry: max(wall clock, newest stamp). */
int64_t consensus_now_ms(const struct consensus *consensus);
/* How far the newest stamp is ahead of this node's wall clock, in ms; 0: not ahead. */
int64_t consensus_stamp_ahead_ms(const struct consensus *consensus);

/* --- other nodes --- */

/* Handles FRAME_MESSAGE of a node of this cluster; false: the frame is malformed. */
must_use bool consensus_receive(struct consensus *consensus, struct transport_link link, const struct hello *remote,
                                struct bytes payload, struct error *err);
void consensus_diverged(struct consensus *consensus, const struct hello *remote); /* handles FRAME_DIVERGED */
bool consensus_has_diverged(const struct consensus *consensus, uint64_t node);    /* that member has sent it */
/* Sends a frame to another node; false: dropped. */
bool consensus_send_frame(struct consensus *consensus, uint64_t node, enum transport_channel channel,
                          enum cluster_frame type, struct bytes payload);
bool consensus_reaches(const struct consensus *consensus, uint64_t node); /* a control link to the node is up */
void consensus_links_changed(struct consensus *consensus);                /* a link came up or went down */
void consensus_link_lost(struct consensus *consensus, uint64_t node);     /* the control link to the node went down */

#endif
