/* Keeps a restore from making ended credentials valid again. If the data that a restore replaces is newer than the
 * snapshot, each API token and session of the snapshot becomes what it is in that data: revoked, renewed or deleted.
 * No token or session is added. Both functions block. */
#ifndef CHRONOS_REPLICATION_SNAPSHOT_REVOCATIONS_H
#define CHRONOS_REPLICATION_SNAPSHOT_REVOCATIONS_H

#include "state/snapshot/snapshot.h"
#include "state/state.h"

enum { REVOCATIONS_BYTES_MAX = 256 << 20 }; /* of a record; ISSUED_TOKENS_MAX and SESSIONS_MAX keep it far smaller */

/* The snapshot that is being restored. */
struct restored_snapshot {
    const struct snapshot_info *info;
    const uint8_t *digest; /* SNAPSHOT_DIGEST_SIZE bytes */
};

/* Appends a record of the tokens and sessions of `replaced`, which belongs to the cluster `cluster`. Appends nothing
 * unless that state continues the snapshot. */
must_use enum status revocations_record(const struct state *replaced, const struct id *cluster,
                                        struct restored_snapshot snapshot, struct buffer *out, struct error *err);
/* Applies the record to the state that was loaded from the snapshot, as entries behind its last one. Ignores a record
 * that is empty, or was made for another snapshot. */
must_use enum status revocations_apply(struct state *restored, struct bytes record, struct restored_snapshot snapshot,
                                       int64_t wall_ms, struct error *err);

#endif
