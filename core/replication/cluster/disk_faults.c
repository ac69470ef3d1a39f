#include "replication/cluster/disk_faults.h"

#include <string.h>

#include "replication/cluster/cluster_internal.h"

enum { DOUBTFUL_AFTER_MS = 3000 }; /* of silence */

struct disk_activity cluster_disk_activity(const struct cluster *cluster)
{
    struct log_stats log;
    log_stats(cluster->stores.log, &log);
    return (struct disk_activity){.log_directory = cluster->stores.dirs.log_path,
                                  .data_directory = cluster->stores.dirs.data.path,
                                  .missing_directory = log.missing_directory,
                                  .slow = consensus_slow_writes(cluster->consensus),
                                  .election_timeout_ms = cluster->config.election_timeout_ms};
}

uint64_t cluster_running_log_write(const struct cluster *cluster)
{
    return log_running_write(cluster->stores.log);
}

uint64_t cluster_running_state_write(const struct cluster *cluster)
{
    return applier_running_write(cluster->stores.applier);
}

void cluster_set_disk_fault(struct cluster *cluster, enum disk_fault fault, bool is_blocked)
{
    lease_set_disk_fault(cluster->lease, fault, is_blocked);
}

void cluster_note_stall(struct cluster *cluster, struct past_stall stall)
{
    lease_note_stall(cluster->lease, stall);
}

enum evacuation cluster_evacuation(const struct cluster *cluster)
{
    return lease_evacuation(cluster->lease);
}

/* Returns the Raft id of this node or of a member; 0: there is none. */
static uint64_t find_node(const struct cluster *cluster, const char *node)
{
    const struct raft_status raft = consensus_status(cluster->consensus)->core;
    if (strcmp(node, cluster->config.node_id) == 0)
        return raft.id;

    const struct raft_member *member = consensus_member_called(raft.conf, node);
    return member != NULL ? member->id : 0;
}

bool cluster_is_stuck(const struct cluster *cluster)
{
    return lease_is_stuck(cluster->lease);
}

enum member_trouble cluster_member_trouble(const struct cluster *cluster, const struct cluster_member *member)
{
    if (strcmp(member->name, cluster->config.node_id) == 0)
        return lease_has_disk_trouble(cluster->lease) ? MEMBER_TROUBLE_DISK : MEMBER_TROUBLE_NONE;

    const struct heard_node *heard = heard_find(&cluster->heard, find_node(cluster, member->name));
    if (!member->is_reachable || heard == NULL || heard->silent_ms > DOUBTFUL_AFTER_MS)
        return MEMBER_TROUBLE_SILENT;
    return heard->has_disk_trouble || member->disk == DISK_CRITICAL ? MEMBER_TROUBLE_DISK : MEMBER_TROUBLE_NONE;
}

enum disk_fault cluster_disk_fault(const struct cluster *cluster, const char *node)
{
    return lease_disk_fault(cluster->lease, find_node(cluster, node));
}

struct past_stall cluster_past_stall(const struct cluster *cluster, const char *node)
{
    return lease_past_stall(cluster->lease, find_node(cluster, node));
}
