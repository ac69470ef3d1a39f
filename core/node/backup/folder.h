/* Backups as files in a folder, which several clusters may share. All functions block. */
#ifndef CHRONOS_NODE_BACKUP_FOLDER_H
#define CHRONOS_NODE_BACKUP_FOLDER_H

#include "state/snapshot/snapshot.h"

/* "chronos-4730cd7f-20270115T031500Z.snapshot": the beginning of the cluster's id, and a time. */
enum { BACKUP_NAME_SIZE = 64 };
void backup_name(const struct id *cluster, int64_t at_ms, char out[BACKUP_NAME_SIZE]);

/* Copies the snapshot `source` to the folder and reads the copy again. It gets its name, with mode 600, only if it is
 * intact; a failure leaves no file. Never creates the folder: it may be the mount point of a disk that is not
 * mounted. */
must_use enum status backup_store(const char *directory, const char *name, const char *source,
                                  const struct snapshot_watch *watch, struct snapshot_summary *ret, struct error *err);

/* Deletes the oldest backups of this cluster but `keep`, and what a crash left of one. `name`: any backup of the
 * cluster. Calls `deleted` for each. */
must_use enum status backup_prune(const char *directory, const char *name, uint32_t keep,
                                  void (*deleted)(void *arg, const char *name), void *arg, struct error *err);

#endif
