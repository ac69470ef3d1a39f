/* Restores a new backup with `chronos --drill FILE --check`, in the folder `drill` of the data directory. */
#ifndef CHRONOS_NODE_BACKUP_DRILL_H
#define CHRONOS_NODE_BACKUP_DRILL_H

#include "node/backup/backup.h"
#include "node/backup/command.h"
#include "state/snapshot/snapshot.h"

/* `how` has file, stop and output. CORRUPT: the backup is damaged. NO_SPACE: the drill would leave less than
 * storage.min_free. Blocks. */
must_use enum status backup_drill(const struct backup_config *config, const struct backup_command *how,
                                  const struct snapshot_summary *summary, struct error *err);

#endif
