/* Makes the backups of this node: a built-in executor. Each run writes a snapshot and passes it on,
 * on a thread of its own. There is one for each process. */
#ifndef CHRONOS_NODE_BACKUP_EXECUTOR_H
#define CHRONOS_NODE_BACKUP_EXECUTOR_H

#include <uv.h>

#include "lib/plugin/registry.h"
#include "node/backup/backup.h"
#include "replication/cluster/cluster.h"

/* The component for the runner, valid until backup_executor_free. `config` and `cluster` are borrowed until then. */
must_use enum status backup_executor_new(const struct backup_config *config, uv_loop_t *loop, struct cluster *cluster,
                                         const struct plugin_component **ret, struct error *err);
/* Loop thread; accepts an executor that was never made. Runs that still wait for a snapshot fail. */
void backup_executor_close(void);
void backup_executor_free(void); /* after the runner */

#endif
