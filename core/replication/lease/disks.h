/* The disks of the members, as their beats report them. A leader whose disk is low transfers leadership to a voter
 * with more space, so that one full disk stops only one node. So does a leader that cannot apply its log. Loop thread.
 */
#ifndef CHRONOS_REPLICATION_LEASE_DISKS_H
#define CHRONOS_REPLICATION_LEASE_DISKS_H

#include "replication/lease/lease.h"
#include "replication/raft/conf.h"

enum {
    DISK_FRESH_MS = 3000, /* three times the longest interval between two beats */
    /* A disk must have space again for this time before the node reports it, so that leadership does not move back
     * and forth. */
    DISK_STEADY_MS = 10000,
    /* Calls of disks_follow_progress, so that a process that stood still is not stuck: one second, and five. */
    LAGGING_LOOKS = 10,
    STUCK_LOOKS = 50,
};

struct disk_seen {
    uint64_t node;
    int64_t heard_ms; /* monotonic */
    enum disk_state state;
    enum disk_fault fault;
    bool lacks_inodes;
    bool is_behind; /* its log is behind, so it would need long to become leader */
};

struct node_stall {
    uint64_t node; /* 0: none */
    struct past_stall stall;
};

struct disks {
    struct disk_seen seen[RAFT_MEMBERS_MAX];
    uint32_t count;
    enum disk_fault own_fault;
    bool is_blocked;         /* see lease_set_disk_fault */
    bool lacks_healthy_peer; /* as the leader's newest answer says */
    uint64_t applied;        /* at the newest look */
    uint32_t idle_looks;     /* for which this node has applied nothing, although committed entries wait */
    struct past_stall own_stall;
    struct node_stall newest_stall; /* of any node */
    enum disk_state told;           /* last state reported to the leader */
    int64_t better_ms;              /* monotonic: since when the disk is better than `told`; 0: it is not */
};

/* --- reported disks --- */
void disks_heard(struct disks *disks, const struct disk_seen *seen);
/* The recent report of a node that is not behind; NULL: none. */
const struct disk_seen *disks_find(const struct disks *disks, uint64_t node, int64_t monotonic_ms);
/* The state that this node reports; `state` is the current one. */
enum disk_state disks_tell(struct disks *disks, enum disk_state state, int64_t monotonic_ms);

void disks_note_stall(struct disks *disks, const struct node_stall *stall); /* keeps it if it is the newest */

/* --- which nodes work --- */
void disks_follow_progress(struct lease *lease); /* ten times a second */
/* On the leader: whether another node than this one applies the log and has a disk that works. */
bool disks_have_healthy_peer(const struct lease *lease, uint64_t node);

/* --- disks and leadership --- */
/* Called with each beat of this node: a leader that is low on space or stuck transfers leadership to a better voter. */
void disks_look(struct lease *lease);

#endif
