/* What a node reads again on SIGHUP. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_RELOAD_H
#define CHRONOS_NODE_DAEMON_RELOAD_H

#include "node/daemon/node_internal.h"

/* Logs each failure, and keeps what it had. Blocks while it reads some small files. */
void reload_all(struct node *node);
/* Reads certificate and key of the HTTP API. Without these settings does nothing. */
must_use enum status load_http_tls(struct node *node, struct error *err);

#endif
