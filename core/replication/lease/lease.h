/* Leases: each node sends heartbeats (beats) to the leader, with the state of its clock and disk, and holds a lease as
 * long as the leader answers. The leader passes the beats to its scheduler.
 *
 * The leader answers a beat only after a majority has confirmed its leadership since the beat arrived, and the lease
 * counts from the time at which the beat was sent. So a new leader that waits for one lease knows that no older lease
 * is left. Loop thread. */
#ifndef CHRONOS_REPLICATION_LEASE_LEASE_H
#define CHRONOS_REPLICATION_LEASE_LEASE_H

#include <uv.h>

#include "lib/transport/hello.h"
#include "replication/consensus/consensus.h"
#include "replication/consensus/job_callbacks.h"
#include "replication/lease/disk_fault.h"

struct lease;

struct lease_config {
    uv_loop_t *loop;
    const struct clock *clock;
    const char *node_id;
    uint64_t node;            /* this node's raft id */
    int64_t lease_timeout_ms; /* 0: no leases and no beats */
    /* Largest clock skew between the leader's clock and the median of all clocks at which it decides. */
    int64_t clock_tolerance_ms;
    struct consensus *consensus;
    const struct leader_ops *leader; /* leader and runner are borrowed until lease_free; may be filled later */
    const struct runner_ops *runner;
};

must_use enum status lease_open(const struct lease_config *config, struct lease **ret, struct error *err);
void lease_free(struct lease *lease); /* accepts NULL; never started, or closed */
void lease_start(struct lease *lease);
void lease_close(struct lease *lease, void (*closed)(void *arg), void *arg); /* `closed` is called once on the loop */

/* The leader, the connection to it or the members may have changed: sends a beat at once if that affects the lease. */
void lease_follow(struct lease *lease);
void lease_look(struct lease *lease); /* ten times a second */
/* True if this node's state is older than the cluster's one second ago, or if that is unknown. */
bool lease_is_behind(const struct lease *lease);
void lease_link_lost(struct lease *lease, uint64_t node);
/* Handles FRAME_BEAT or FRAME_BEAT_ANSWER of a node of this cluster; false: damaged. */
must_use bool lease_receive(struct lease *lease, const struct hello *remote, enum cluster_frame type,
                            struct bytes payload, struct error *err);

/* --- time, in milliseconds since 1970 UTC; see clocks.h --- */
/* The leader's time as well as this node knows it. It is this node's own time if the two hardly differ or there is
 * no leader. */
int64_t lease_wall_ms(const struct lease *lease);
bool lease_clock_agrees(const struct lease *lease); /* as leader, this node may use its clock for decisions */
/* Largest clock skew between two successive leaders. */
int64_t lease_clock_tolerance_ms(const struct lease *lease);
/* What the newest heartbeat of another node said to this leader; false: there was none in the last ten seconds. */
bool lease_member_report(const struct lease *lease, uint64_t node, enum disk_state *ret_disk, bool *ret_lacks_inodes,
                         bool *ret_is_behind);
/* Sets the fault that this node's heartbeats report. `is_blocked`: a write has waited for several seconds. */
void lease_set_disk_fault(struct lease *lease, enum disk_fault fault, bool is_blocked);
/* Records a stall of this node's disk. The heartbeats tell all nodes about the newest stall in the cluster. */
void lease_note_stall(struct lease *lease, struct past_stall stall);
/* Returns the newest stall of a node's disk, as far as this node knows. */
struct past_stall lease_past_stall(const struct lease *lease, uint64_t node);
/* Whether this node has applied nothing for seconds, although committed entries wait. */
bool lease_is_stuck(const struct lease *lease);
bool lease_has_disk_trouble(const struct lease *lease); /* this node is stuck, or its disk is full or hangs */
enum evacuation lease_evacuation(const struct lease *lease);
/* The fault of this node, or the one that another node has reported to this leader in the last ten seconds. */
enum disk_fault lease_disk_fault(const struct lease *lease, uint64_t node);
/* By how much that node's clock is ahead of this one's; false: unknown. */
bool lease_clock_offset(const struct lease *lease, uint64_t node, int64_t *ret_ms);

#endif
