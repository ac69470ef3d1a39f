/* Connects the scheduler to the cluster: passes changes to it, proposes its commands with cluster_propose, and returns
 * the results. */
#ifndef CHRONOS_NODE_DAEMON_LEADER_H
#define CHRONOS_NODE_DAEMON_LEADER_H

#include "node/api/api.h"
#include "node/backup/job.h"
#include "node/daemon/condition/downtime.h"
#include "node/daemon/outage_watch.h"
#include "node/daemon/shutdown_handover.h"
#include "node/daemon/twin_hold.h"
#include "replication/cluster/cluster.h"
#include "replication/cluster/node.h"
#include "state/scheduler/scheduler.h"

struct leader {
    struct scheduler *scheduler; /* borrowed */
    struct cluster *cluster;     /* set when it is open */
    struct api *api;             /* gets the changes after the scheduler */
    const char *page_url;        /* borrowed */
    struct trace *trace;         /* NULL: no traces are sent */
    const struct keyring *keys;
    struct shutdown_handover *handover;
    struct settings_watch *settings;
    struct condition_watch *condition;
    bool leads;
    const struct clock *clock;
    struct backup_job backup;
    bool was_disk_low;
    struct twin_hold hold;
    struct outage_watch outages;
    struct downtime downtime;
    bool awaits_jobs;       /* of --jobs: a lone node must not catch up a job that its file no longer has */
    bool holds_due_times;   /* this node is alone and stops: its next start decides the pending due times */
    bool sends_last_alerts; /* likewise, but the rest of the scheduler still works (jobs_file/last_alerts.h) */
};

struct leader_ops leader_ops(struct leader *leader);
/* `read_label`, `begin_view` and `selects` of scheduler_config; arg is the cluster. */
void leader_read_label(void *cluster, uint64_t serial, struct job_label *ret);
bool leader_begin_view(void *cluster, struct state_view *ret);
bool leader_selects_job(void *cluster, uint64_t serial, struct bytes names, struct bytes tags);
/* `team_of` of scheduler_config; arg is the cluster. */
const struct team *leader_team_of(void *cluster, const struct teams *teams, uint64_t serial);
/* `lacks_key` of scheduler_config; arg is the leader. */
bool leader_lacks_key(void *arg, const char *keys, struct bytes variables, char why[ERROR_TEXT_SIZE]);

#endif
