/* Strays: attempts on hosts that the cluster before a restore has started after the snapshot (feature level 4). */
#ifndef CHRONOS_STATE_RESTORE_STRAYS_H
#define CHRONOS_STATE_RESTORE_STRAYS_H

#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/error.h"
#include "lib/base/id.h"
#include "state/rounds/values.h"
#include "state/rows/record.h"

/* Says which work an attempt does, and fits into the agent's journal. It is never 0. An agent does not learn which
 * values are distinct, so only names and texts count. */
static inline uint64_t stray_work_digest(struct bytes params, struct bytes overrides)
{
    uint64_t digest = overrides.size > 0 ? hash64(0, overrides.data, overrides.size) : 0;
    for (struct value value = {.name = NULL}; values_next(params, &value);)
        digest = hash64(hash64(digest, value.name, strlen(value.name) + 1), value.text, strlen(value.text) + 1);
    return digest | 1;
}

struct stray {
    uint32_t host, attempt;
    struct id execution;
    char job[JOB_NAME_TEXT_SIZE];
    uint64_t work;    /* stray_work_digest */
    int64_t due_ms;   /* 0: no schedule has caused it */
    bool is_recalled; /* the old cluster had its result, and may have started the jobs below */
};

/* HOST_STRAY: gives each attempt a run of the job with this name, so that its reports count, and `concurrency` and
 * locks see it. The run is not retried. It gets the defaults or the set of the job whose digest is `work`. Otherwise,
 * and on a host outside the job's placement, it has `lacks_values`, covers no work, and starts no dependent job. With a
 * `due_ms` it is the run of that due time. The other hosts of a job with `all` are unknown unless they report an
 * attempt, too. A run that has ended without this attempt is open again until its result. An item is void if the job is
 * unknown or may not use the host, the run has this attempt or a result, or it did not begin between the snapshot and
 * the restore. At most HOST_BATCH_MAX items. */
void strays_command_encode(const struct stray *items, uint32_t count, struct buffer *out);

/* CONFLICT for a run with `lacks_values`, with a sentence for the user who wants to repeat it. */
must_use enum status stray_check_values(const struct execution_row *run, struct error *err);

/* For the due times of one decision; begin with zeros. */
struct stray_search {
    bool has_begun;
    struct id newest; /* of the job's runs from before the restore; zero: none */
};
/* Appends to `done`, as sets_done_add does, the values with which strays have run this due time, if there are any. */
struct apply;
must_use enum status strays_find_done(struct apply *a, const struct id *job, const struct id *newest_run,
                                      struct stray_search *search, int64_t due_ms, struct buffer *done);
/* Whether a stray has run this due time or a later one. Then the old cluster has decided this one. */
must_use enum status strays_find_later(struct apply *a, const struct id *job, const struct id *newest_run,
                                       int64_t due_ms, bool *ret);

#endif
