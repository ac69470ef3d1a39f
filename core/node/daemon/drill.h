/* A restore drill: a node that starts from a snapshot and can affect nothing outside itself. Main thread. */
#ifndef CHRONOS_NODE_DAEMON_DRILL_H
#define CHRONOS_NODE_DAEMON_DRILL_H

#include "lib/base/data_dir.h"
#include "node/config/config.h"

struct drill {
    struct config config; /* borrows from the given one, and from this struct */
    char directory[DATA_DIR_PATH_SIZE], log_dir[DATA_DIR_PATH_SIZE + 8], socket[DATA_DIR_PATH_SIZE + 16];
};

enum drill_access {
    DRILL_CLOSED,      /* nobody can connect */
    DRILL_SOCKET,      /* a Unix socket in the directory */
    DRILL_SOCKET_HTTP, /* and server.http.address */
};

/* Makes a private directory in $TMPDIR, or in /var/tmp, and a configuration with it. That has no executor, no node
 * link, no backups and no traces; it keeps the tokens, the users and the key for secrets. */
must_use enum status drill_begin(struct drill *drill, const struct config *given, enum drill_access access,
                                 struct error *err);
void drill_report(const struct config *config, const char *file); /* prints that the node is ready, and how to ask it */
void drill_end(struct drill *drill);                              /* deletes the directory */

#endif
