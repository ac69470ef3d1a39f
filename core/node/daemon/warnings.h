/* Log lines about settings that are insecure or cannot work. Loop thread. */
#ifndef CHRONOS_NODE_DAEMON_WARNINGS_H
#define CHRONOS_NODE_DAEMON_WARNINGS_H

#include "node/daemon/node_internal.h"

void warn_at_start(const struct config *config);
/* The callback of the node's timer `insecure`, which it starts again. */
void warn_insecure(uv_timer_t *timer);
/* After a reload: also sets that timer to the next expiry. */
void warn_of_new_certificates(struct node *node);
void warn_of_old_list(const struct node *node);
void warn_of_backup_directory(const struct config *config);

/* Of a file that every user can read. They accept NULL. Any thread. */
void warn_of_open_key(const char *path);
void warn_of_open_secret_keys(const char *path);
void warn_of_open_http_key(const char *path);

#endif
