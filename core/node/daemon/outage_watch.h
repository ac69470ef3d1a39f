/* Detects the periods in which the cluster accepted no pings, and reports them to the scheduler: it had no leader, or
 * its leader was cut off, had too little free space, or did not run. */
#ifndef CHRONOS_NODE_DAEMON_OUTAGE_WATCH_H
#define CHRONOS_NODE_DAEMON_OUTAGE_WATCH_H

#include "replication/cluster/cluster.h"
#include "state/scheduler/scheduler.h"

struct outage_watch {
    int64_t taken_ms; /* the newest stamp at which the cluster is known to have accepted pings */
    bool is_out;      /* it accepted none since */
    bool is_watching; /* runs waited for pings then, so the next check was due within a second */
};

/* This node begins to lead. */
void outage_watch_begin(struct outage_watch *watch, const struct cluster *cluster);
bool outage_refuses_pings(const struct cluster_status *status);
/* Call it before each scheduler_run, and at the latest at the time that it returns. Both are wall clock times. */
int64_t outage_watch_look(struct outage_watch *watch, struct scheduler *scheduler, const struct scheduler_clock *clock,
                          int64_t now_ms);

#endif
