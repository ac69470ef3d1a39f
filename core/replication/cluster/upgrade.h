/* Moves the data of version 0.1.0 to files of the present format, once. */
#ifndef CHRONOS_REPLICATION_CLUSTER_UPGRADE_H
#define CHRONOS_REPLICATION_CLUSTER_UPGRADE_H

#include "replication/cluster/cluster.h"
#include "lib/base/data_dir.h"
#include "replication/snapshot/rebuild.h"

/* Copies log and state, then marks the directories, so that 0.1.0 refuses them, and then deletes the old files. If it
 * is interrupted, the next start continues. Blocks. */
must_use enum status upgrade_data(const struct rebuild_config *config, struct node_dirs *dirs, struct error *err);

#endif
