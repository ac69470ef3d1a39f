/* Strays: attempts on hosts that the cluster before a restore has started after the snapshot (feature level 4). */
#ifndef CHRONOS_STATE_RESTORE_STRAYS_H
#define CHRONOS_STATE_RESTORE_STRAYS_H

#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/error.h"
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
 * run gets no values and an empty config of its own, so it covers no work; it starts no dependent job. With a `due_ms`
 * it is the run of that due time. The other hosts of a job with `all` are unknown unless they report an attempt, too.
 * STALE: the job is unknown or may not use the host, the run has ended or has the host, or it did not begin between the
 * snapshot and the restore. */
void stray_encode(uint32_t host, const struct id *execution, uint32_t attempt, const char *job, uint64_t work,
                  int64_t due_ms, struct buffer *out);

/* Whether these are the overrides of a stray whose values are unknown. No trigger has an empty config. */
bool stray_lacks_values(struct bytes overrides);
/* CONFLICT for such a run, with a sentence for the user who wants to repeat it. */
must_use enum status stray_check_values(struct bytes overrides, struct error *err);

/* For the due times of one decision; begin with zeros. */
struct stray_search {
    bool has_begun;
    struct id newest; /* of the job's runs from before the restore; zero: none */
};
/* Appends to `done`, as sets_done_add does, the values with which strays have run this due time, if there are any. */
struct apply;
must_use enum status strays_find_done(struct apply *a, const struct id *job, const struct id *newest_run,
                                      struct stray_search *search, int64_t due_ms, struct buffer *done);

#endif
