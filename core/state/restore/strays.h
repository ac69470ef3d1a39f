/* Strays: attempts on hosts that the cluster before a restore has started after the snapshot (feature level 4). */
#ifndef CHRONOS_STATE_RESTORE_STRAYS_H
#define CHRONOS_STATE_RESTORE_STRAYS_H

#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/id.h"
#include "state/rounds/values.h"

/* Says which work an attempt does, and fits into the agent's journal. It is never 0. An agent does not learn which
 * values are distinct, so only names and texts count. */
static inline uint64_t stray_work_digest(struct bytes params, struct bytes overrides)
{
    uint64_t digest = overrides.size > 0 ? hash64(0, overrides.data, overrides.size) : 0;
    for (struct value value = {.name = NULL}; values_next(params, &value);)
        digest = hash64(hash64(digest, value.name, strlen(value.name) + 1), value.text, strlen(value.text) + 1);
    return digest | 1;
}

/* HOST_STRAY: gives the attempt a run of the job with this name, so that its reports count, and `concurrency` and locks
 * see it. The run is not retried. It gets the defaults or the set of the job whose digest is `work`. Any other
 * run gets no values and an empty config of its own, so it covers no work; it starts no dependent job. STALE: the job
 * is unknown or may not use the host, the run has ended or has the host, or it did not begin between the snapshot and
 * the restore. */
void stray_encode(uint32_t host, const struct id *execution, uint32_t attempt, const char *job, uint64_t work,
                  struct buffer *out);

#endif
