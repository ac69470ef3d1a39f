/* The disks of the members, as their beats report them. A leader whose disk is low transfers leadership to a voter
 * with more space, so that one full disk stops only one node. Loop thread. */
#ifndef CHRONOS_REPLICATION_LEASE_DISKS_H
#define CHRONOS_REPLICATION_LEASE_DISKS_H

#include "replication/lease/lease.h"
#include "replication/raft/conf.h"

enum {
    DISK_FRESH_MS = 3000, /* three times the longest interval between two beats */
    /* A disk must have space again for this time before the node reports it, so that leadership does not move back
     * and forth. */
    DISK_STEADY_MS = 10000,
};

struct disk_seen {
    uint64_t node;
    int64_t heard_ms; /* monotonic */
    enum disk_state state;
    enum disk_fault fault;
    bool lacks_inodes;
    bool is_behind; /* its log is behind, so it would need long to become leader */
};

struct disks {
    struct disk_seen seen[RAFT_MEMBERS_MAX];
    uint32_t count;
    enum disk_fault own_fault;
    enum disk_state told; /* last state reported to the leader */
    int64_t better_ms;    /* monotonic: since when the disk is better than `told`; 0: it is not */
};

/* --- reported disks --- */
void disks_heard(struct disks *disks, const struct disk_seen *seen);
/* The recent report of a node that is not behind; NULL: none. */
const struct disk_seen *disks_find(const struct disks *disks, uint64_t node, int64_t monotonic_ms);
/* The state that this node reports; `state` is the current one. */
enum disk_state disks_tell(struct disks *disks, enum disk_state state, int64_t monotonic_ms);

/* --- disks and leadership --- */
/* Called with each beat of this node: a leader whose disk is low transfers leadership to a voter with more space. */
void disks_look(struct lease *lease);

#endif
