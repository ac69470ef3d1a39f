#include "replication/cluster/disk_faults.h"

#include <string.h>

#include "replication/cluster/cluster_internal.h"

struct disk_activity cluster_disk_activity(const struct cluster *cluster)
{
    struct log_stats log;
    struct applier_stats state;
    log_stats(cluster->stores.log, &log);
    applier_stats(cluster->stores.applier, &state);
    return (struct disk_activity){.log_directory = cluster->stores.dirs.log_path,
                                  .data_directory = cluster->stores.dirs.data.path,
                                  .missing_directory = log.missing_directory,
                                  .log_write = log.running_write,
                                  .state_write = state.running_write,
                                  .slow = consensus_slow_writes(cluster->consensus),
                                  .election_timeout_ms = cluster->config.election_timeout_ms};
}

void cluster_set_disk_fault(struct cluster *cluster, enum disk_fault fault)
{
    lease_set_disk_fault(cluster->lease, fault);
}

enum disk_fault cluster_disk_fault(const struct cluster *cluster, const char *node)
{
    const struct raft_status raft = consensus_status(cluster->consensus)->core;
    if (strcmp(node, cluster->config.node_id) == 0)
        return lease_disk_fault(cluster->lease, raft.id);

    const struct raft_member *member = consensus_member_called(raft.conf, node);
    return member != NULL ? lease_disk_fault(cluster->lease, member->id) : DISK_FAULT_NONE;
}
