/* Reports the state of the node to the service manager, if there is one, and feeds its watchdog. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_SERVICE_H
#define CHRONOS_NODE_DAEMON_SERVICE_H

#include <uv.h>

#include "node/agent_server/server.h"
#include "replication/cluster/cluster.h"

enum {
    SERVICE_READY_LOOK_MS = 20, /* interval between checks whether the node is ready */
    /* After this time it reports READY without a leader, because other nodes may have to start first. */
    SERVICE_READY_WAIT_MS = 5000,
    SERVICE_TELL_MS = 5000,    /* interval between reports */
    SERVICE_EXTEND_MS = 30000, /* during the stop: the manager waits this long for the next report */
};

struct service {
    uint64_t started_ms;
    struct cluster *cluster;
    const struct agent_server *agent_server;
    uv_timer_t timer;
    bool is_used, is_ready, is_stopping;
};

/* Reports READY when the node is ready, or after SERVICE_READY_WAIT_MS; then feeds the watchdog while the loop runs.
 * Logs and ignores an invalid address. False: no timer. */
must_use bool service_start(struct service *service, uv_loop_t *loop, struct cluster *cluster,
                            const struct agent_server *agent_server);
/* Reports that the node stops, which may take server.shutdown_timeout, even if the manager's own limit is shorter. */
void service_stopping(struct service *service);
void service_close(struct service *service); /* call it once, and only after service_start */

#endif
