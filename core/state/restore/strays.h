/* Strays: attempts on hosts that the cluster before a restore has started after the snapshot (feature level 4). */
#ifndef CHRONOS_STATE_RESTORE_STRAYS_H
#define CHRONOS_STATE_RESTORE_STRAYS_H

#include "lib/base/buffer.h"
#include "lib/base/id.h"

/* HOST_STRAY: gives the attempt a run of the job with this name, so that its reports count, and `concurrency` and locks
 * see it. The run is not retried, because nobody knows its parameters. STALE: the job is unknown or may not use the
 * host, the run has ended or has the host, or it did not begin between the snapshot and the restore. */
void stray_encode(uint32_t host, const struct id *execution, uint32_t attempt, const char *job, struct buffer *out);

#endif
