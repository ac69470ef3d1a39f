/* Opens the connection to a node. Blocks: only the network process calls it. */
#ifndef CHRONOS_AGENT_DIAL_H
#define CHRONOS_AGENT_DIAL_H

#include <stdint.h>

#include "lib/base/error.h"

/* Returns a nonblocking socket to `target`, host:port. Resolves the name at each call, and tries its addresses from a
 * random one on. `proxy_url` "": directly. The message of an error says what to check. */
must_use enum status dial_tcp(const char *target, const char *proxy_url, int64_t deadline_ms, int *ret_fd,
                              struct error *err);
/* The same for a Unix socket; it does not block. */
must_use enum status dial_unix(const char *path, int *ret_fd, struct error *err);

#endif
