/* Finds out whether a change of members keeps the quorum, before the leader proposes it. A configuration takes effect
 * when it is appended, so a cluster cannot undo a change for which it lacks a quorum.
 *
 * Heartbeats do not prove enough. A new leader has not sent any, a node may have died since the last one, and a node
 * whose disk hangs still responds. So the leader appends an empty entry, the probe, and waits until a majority of the
 * new voters has stored it. */
#ifndef CHRONOS_REPLICATION_RAFT_PROBE_H
#define CHRONOS_REPLICATION_RAFT_PROBE_H

#include "replication/raft/raft.h"

/* The caller zeroes it before the first call, and again after it has proposed the change. */
struct raft_probe {
    struct raft_log_id entry; /* index 0: none is appended */
    uint64_t appended_tick;
    uint64_t missing; /* after NO_QUORUM: a voter that is silent or lacks the entry; 0: only this node lacks it */
};

/* Leader: appends the probe, or checks who has stored it. Call it again while it returns BUSY. After OK, call
 * raft_propose_conf at once. NO_QUORUM: too many of the new voters are silent, or lack the probe after `max_ticks`; the
 * next call begins anew. Other errors are those of raft_propose_conf. */
must_use enum status raft_probe_change(struct raft *r, const struct raft_conf_change *change, uint32_t max_ticks,
                                       struct raft_probe *probe);

#endif
