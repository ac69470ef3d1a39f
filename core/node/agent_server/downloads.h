/* Answers `GET /install/NAME` on the agents' port with the files of install_files.h. Loop thread.
 *
 * It speaks HTTP without TLS: curl and wget of old and small systems lack the TLS of agents, the files are public, and
 * the line that installs an agent pins their checksum. */
#ifndef CHRONOS_NODE_AGENT_SERVER_DOWNLOADS_H
#define CHRONOS_NODE_AGENT_SERVER_DOWNLOADS_H

#include <uv.h>

#include "lib/base/error.h"

enum {
    DOWNLOADS_MAX = 128,              /* connections at once, half of them from one address; others get 503 or 429 */
    DOWNLOAD_PATIENCE_MS = 10 * 1000, /* for the request */
    DOWNLOAD_STALL_MS = 30 * 1000,
    DOWNLOAD_MAX_MS = 10 * 60 * 1000,
};

struct downloads;
/* `directory` is borrowed until downloads_free. `connections_max`: 2 to DOWNLOADS_MAX; each takes two descriptors. */
must_use enum status downloads_new(uv_loop_t *loop, const char *directory, uint32_t connections_max,
                                   struct downloads **ret, struct error *err);
void downloads_take(struct downloads *downloads, int fd); /* a TCP connection from which nothing was read */
void downloads_stop(struct downloads *downloads);         /* closes all connections; accepts NULL */
void downloads_free(struct downloads *downloads); /* after downloads_stop and the end of the loop; accepts NULL */

#endif
