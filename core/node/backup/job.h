/* The job of the cluster that makes the backups: the leader keeps it in sync with its configuration. Users see its
 * runs, but cannot change it. Loop thread. */
#ifndef CHRONOS_NODE_BACKUP_JOB_H
#define CHRONOS_NODE_BACKUP_JOB_H

#include "node/backup/backup.h"
#include "replication/cluster/cluster.h"
#include "state/scheduler/scheduler.h"

struct backup_job {
    const struct backup_config *config;
    struct cluster *cluster;
    struct scheduler *scheduler;
    int64_t look_ms;       /* time of the next check */
    bool is_settled;       /* nothing to do until a node starts or leaves */
    const char *in_flight; /* what the command does, for the log; NULL: there is none */
    /* In this term: this node makes no backups; the job cannot end. */
    bool was_warned, was_told_of_dependents;
};

void backup_job_init(struct backup_job *job, const struct backup_config *config, struct cluster *cluster,
                     struct scheduler *scheduler);
void backup_job_lead(struct backup_job *job); /* this node becomes the leader */
/* The state was replaced, or a node's row has changed. */
void backup_job_nodes_changed(struct backup_job *job);
/* Only on the leader. Returns the time of the next call. */
int64_t backup_job_step(struct backup_job *job, int64_t now_ms);

#endif
