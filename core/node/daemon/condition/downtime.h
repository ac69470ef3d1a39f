/* Measures an outage of the whole cluster (state/health/outages.h). An idle cluster writes no log entries, so each node
 * keeps the last time at which it had a leader as the modification time of an empty file. Without that file, the node
 * reports no outage from before its start. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_CONDITION_DOWNTIME_H
#define CHRONOS_NODE_DAEMON_CONDITION_DOWNTIME_H

#include <uv.h>

#include "lib/base/data_dir.h"
#include "replication/cluster/cluster.h"
#include "state/health/outages.h"

/* Start with zeros. All times are those of the wall clock. */
struct downtime {
    char path[DATA_DIR_PATH_SIZE];
    bool is_up;       /* the cluster had a leader at the last look */
    int64_t up_ms;    /* when it had one last; 0: unknown */
    int64_t saved_ms; /* the time that the file has, or is getting */
    bool is_saving;
    uv_work_t work;
    struct cluster_outage unreported; /* to_ms 0: none */
};

void downtime_open(struct downtime *downtime, const char *data_dir);                        /* blocks */
void downtime_look(struct downtime *downtime, uv_loop_t *loop, bool is_up, int64_t now_ms); /* every few seconds */
void downtime_close(struct downtime *downtime, int64_t now_ms);                             /* blocks */

void downtime_lead(struct downtime *downtime, const struct cluster *cluster); /* this node begins to lead */
/* Call it before the scheduler's commands, so that their messages find the outage. */
void downtime_report(struct downtime *downtime, struct cluster *cluster);

#endif
