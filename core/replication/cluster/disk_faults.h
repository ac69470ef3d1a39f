/* Gives the daemon the facts from which it judges this node's disk, and keeps its verdict for the API and the leader.
 * No function touches the disk. Loop thread, unless a function says otherwise. */
#ifndef CHRONOS_REPLICATION_CLUSTER_DISK_FAULTS_H
#define CHRONOS_REPLICATION_CLUSTER_DISK_FAULTS_H

#include <stdbool.h>

#include "replication/consensus/slow_writes.h"
#include "replication/lease/disk_fault.h"

struct cluster;

/* The texts live as long as the cluster. */
struct disk_activity {
    const char *log_directory, *data_directory;
    const char *missing_directory; /* one of the two; NULL: both are there */
    struct slow_writes slow;
    int64_t election_timeout_ms;
};

struct disk_activity cluster_disk_activity(const struct cluster *cluster);
/* The numbers of the running writes. They grow by at most two from one write to the next; 0: none is running. Any
 * thread. */
uint64_t cluster_running_log_write(const struct cluster *cluster);
uint64_t cluster_running_state_write(const struct cluster *cluster);

/* The next three are the functions of lease.h with similar names. */
void cluster_set_disk_fault(struct cluster *cluster, enum disk_fault fault, bool is_blocked);
void cluster_note_stall(struct cluster *cluster, struct past_stall stall);
enum evacuation cluster_evacuation(const struct cluster *cluster);
/* Whether this node has applied nothing for seconds, although committed entries wait. */
bool cluster_is_stuck(const struct cluster *cluster);

/* Why a quorum cannot rely on a member. It takes only seconds to appear, so it suits advice, but no alert. */
enum member_trouble {
    MEMBER_TROUBLE_NONE,
    MEMBER_TROUBLE_SILENT, /* it is unreachable, or has just stopped responding */
    MEMBER_TROUBLE_DISK,   /* its disk is full or hangs */
};
struct cluster_member;
enum member_trouble cluster_member_trouble(const struct cluster *cluster, const struct cluster_member *member);

/* Each node knows its own fault, and the leader also knows those of the other members. */
enum disk_fault cluster_disk_fault(const struct cluster *cluster, const char *node);
struct past_stall cluster_past_stall(const struct cluster *cluster, const char *node);

#endif
