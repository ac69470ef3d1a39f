/* Gives the daemon the facts from which it judges this node's disk, and keeps its verdict for the API and the leader.
 * No function touches the disk. Loop thread. */
#ifndef CHRONOS_REPLICATION_CLUSTER_DISK_FAULTS_H
#define CHRONOS_REPLICATION_CLUSTER_DISK_FAULTS_H

#include "replication/consensus/slow_writes.h"
#include "replication/lease/disk_fault.h"

struct cluster;

/* The texts live as long as the cluster. */
struct disk_activity {
    const char *log_directory, *data_directory;
    const char *missing_directory; /* one of the two; NULL: both are there */
    /* The numbers of the running writes. They grow by at most two from one write to the next; 0: none is running. */
    uint64_t log_write, state_write;
    struct slow_writes slow;
    int64_t election_timeout_ms;
};

struct disk_activity cluster_disk_activity(const struct cluster *cluster);

void cluster_set_disk_fault(struct cluster *cluster, enum disk_fault fault);
/* Each node knows its own fault, and the leader also knows those of the other members. */
enum disk_fault cluster_disk_fault(const struct cluster *cluster, const char *node);

#endif
