/* What a node has found wrong with its own disk, other than a lack of space, and what follows for its work. */
#ifndef CHRONOS_REPLICATION_LEASE_DISK_FAULT_H
#define CHRONOS_REPLICATION_LEASE_DISK_FAULT_H

#include <stdint.h>

/* In heartbeats: append only. */
enum disk_fault {
    DISK_FAULT_NONE,
    DISK_FAULT_SLOW,    /* slow writes have cost the node its leadership, and they continue */
    DISK_FAULT_MISSING, /* its data directory has vanished */
    DISK_FAULT_STALLED, /* a write or a read has waited for a minute */
    DISK_FAULT_COUNT,
};

/* A period of DISK_FAULT_STALLED that has ended, on the wall clock. Zeros: none. */
struct past_stall {
    int64_t from_ms, to_ms;
};

/* Whether the agents of this node are better off at another node. */
enum evacuation {
    EVACUATION_NONE,     /* this node is healthy, or no other node is */
    EVACUATION_ADVISED,  /* its disk is full or a write waits, but it still applies the log */
    EVACUATION_REQUIRED, /* it applies nothing, so it sees no new runs */
};

#endif
