/* Starting and stopping the hub, for the daemon. Loop thread. */
#ifndef CHRONOS_NODE_AGENT_SERVER_NODE_H
#define CHRONOS_NODE_AGENT_SERVER_NODE_H

#include <uv.h>

#include "lib/secrets/keyring.h"
#include "node/agent_server/server.h"
#include "node/runner/runner.h"

/* Everything is borrowed until hub_free. */
struct hub_config {
    uv_loop_t *loop;
    const struct clock *clock;
    struct cluster *cluster;
    struct runner *runner;
    const struct keyring *keys;
    const char *address, *socket; /* NULL: not used */
    const char *const *public_addresses;
    uint32_t public_address_count;
    const char *raft_advertise; /* gives the host of a wildcard address; NULL: the name of the machine does */
    uint32_t max_connections;
    uint32_t replicated_output_bytes;
    int64_t grace_ms; /* that the runner puts into assignments */
};

must_use enum status hub_new(const struct hub_config *config, struct hub **ret, struct error *err);
/* Opens the sockets that the configuration names. */
must_use enum status hub_listen(struct hub *hub, struct error *err);
/* For cluster_attach, in place of runner_ops: the hub passes each call on to the runner. */
struct runner_ops hub_runner_ops(struct hub *hub);
void hub_keys_changed(struct hub *hub); /* the keyring was loaded again */
/* Sends the agents to other nodes, and closes sockets and handles. Their runs continue. */
void hub_stop(struct hub *hub);
void hub_free(struct hub *hub); /* after hub_stop, the end of the loop and cluster_free; accepts NULL */

#endif
