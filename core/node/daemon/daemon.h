/* One node: checks its configuration, starts its parts (parts.h), handles signals, and stops in order. */
#ifndef CHRONOS_NODE_DAEMON_DAEMON_H
#define CHRONOS_NODE_DAEMON_DAEMON_H

#include "lib/base/limits.h"
#include "node/config/config.h"

/* Why a running node has ended. */
enum daemon_why {
    DAEMON_STOPPED,
    /* Its cluster was restored elsewhere, and its data was moved aside: it starts again empty and must not create a
     * cluster. */
    DAEMON_BEGINS_ANEW,
    DAEMON_IS_SECOND,   /* it had created a cluster but belongs to another one */
    DAEMON_INTERRUPTED, /* a second signal has cancelled the runs of --jobs */
};

struct daemon_end {
    enum daemon_why why;
    char join[NODE_ADDRESS_MAX + 1]; /* BEGINS_ANEW: a node of the restored cluster; "": none is known */
};

struct daemon_restore {
    const char *file; /* the snapshot that a new cluster starts from; NULL: none */
    bool catch_up;    /* also run the due times since the snapshot */
    enum daemon_drill { DRILL_NONE, DRILL_STAYS, DRILL_ENDS /* as soon as the node leads */ } drill; /* see drill.h */
};
struct jobs_settings;
/* Runs until SIGTERM or SIGINT and a clean stop; then the result is OK. Otherwise *err says why the node did not start.
 * Problems of files that the configuration names, and of plugin options, are also reported one by one. The
 * configuration is borrowed, and so are its sources, which SIGHUP reads again. Main thread. */
must_use enum status daemon_run(const struct config *config, const struct config_sources *sources,
                                const struct jobs_settings *jobs, const struct daemon_restore *restore,
                                config_report report, void *arg, struct daemon_end *ret_end, struct error *err);

/* The directory of the log if it is not in the data directory; otherwise NULL. */
const char *daemon_log_dir(const struct config *config);

#endif
