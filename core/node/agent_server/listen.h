/* The sockets at which a node listens for agents. They do not block. */
#ifndef CHRONOS_NODE_AGENT_SERVER_LISTEN_H
#define CHRONOS_NODE_AGENT_SERVER_LISTEN_H

#include <stdint.h>

#include "lib/base/error.h"

/* `address` has an IP address. *ret_port: the one that the system chose for port 0. */
must_use enum status agent_server_listen_tcp(const char *address, int *ret_fd, uint16_t *ret_port, struct error *err);
/* Replaces a socket at which nobody listens. Every user may connect: the keys decide who is served. */
must_use enum status agent_server_listen_unix(const char *path, int *ret_fd, struct error *err);

#endif
