/* What a node has found wrong with its own disk, other than a lack of space. */
#ifndef CHRONOS_REPLICATION_LEASE_DISK_FAULT_H
#define CHRONOS_REPLICATION_LEASE_DISK_FAULT_H

/* In heartbeats: append only. */
enum disk_fault {
    DISK_FAULT_NONE,
    DISK_FAULT_SLOW,    /* slow writes have cost the node its leadership, and they continue */
    DISK_FAULT_MISSING, /* its data directory has vanished */
    DISK_FAULT_STALLED, /* a write has waited for a minute */
    DISK_FAULT_COUNT,
};

#endif
