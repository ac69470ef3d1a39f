/* Keeps a restore from making ended credentials (API tokens and sessions) valid again.
 *
 * A file in the data directory lists the credentials that the node had before and after each of its restores. A
 * credential of a snapshot is deleted if one cluster had it and later lacked it. Otherwise it takes its newest form
 * from the lists, which may be revoked or renewed. So a credential that no list knows stays as it is, and no credential
 * is added. Both functions block. */
#ifndef CHRONOS_REPLICATION_SNAPSHOT_REVOCATIONS_H
#define CHRONOS_REPLICATION_SNAPSHOT_REVOCATIONS_H

#include "state/snapshot/snapshot.h"
#include "state/state.h"

/* Adds the credentials of `state`, which belongs to `cluster`, to the file in `directory`. Damage in the file or in the
 * rows only causes a warning, because the restore may be its remedy. */
must_use enum status revocations_record(const char *directory, const struct state *state, const struct id *cluster,
                                        struct error *err);
/* Applies the file to the state that was loaded from `snapshot`, as entries behind its last one. */
must_use enum status revocations_apply(const char *directory, struct state *restored,
                                       const struct snapshot_info *snapshot, int64_t wall_ms, struct error *err);

#endif
