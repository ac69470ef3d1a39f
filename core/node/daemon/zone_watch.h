/* Loads new time zone data without a restart. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_ZONE_WATCH_H
#define CHRONOS_NODE_DAEMON_ZONE_WATCH_H

#include <uv.h>

#include "replication/cluster/cluster.h"
#include "state/scheduler/scheduler.h"

struct zone_watch {
    uv_timer_t timer;
    struct cluster *cluster;
    struct scheduler *scheduler;
};

/* Checks the files of the time zones in use once a minute, until zone_watch_close. False: the loop cannot create a
 * timer. */
must_use bool zone_watch_start(struct zone_watch *watch, uv_loop_t *loop, struct cluster *cluster,
                               struct scheduler *scheduler);
void zone_watch_look(struct zone_watch *watch);  /* checks them at once */
void zone_watch_close(struct zone_watch *watch); /* accepts a watch that never started or is closed */

/* For scheduler_config.held. Any thread. */
void zone_watch_log_held(const char *job, const char *why);

#endif
