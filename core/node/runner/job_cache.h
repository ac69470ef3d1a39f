/* What runs need of the documents of job versions, so that a job that runs every second is not parsed every second.
 * Loop thread. Dispatchers read the options while they have a reference to the job; it never changes. */
#ifndef CHRONOS_NODE_RUNNER_JOB_CACHE_H
#define CHRONOS_NODE_RUNNER_JOB_CACHE_H

#include "exec/attempt/job.h"
#include "lib/base/map.h"
#include "state/state.h"

struct job_cache {
    struct map jobs;
    struct job *newest, *oldest;
    size_t text_bytes;
};

void job_cache_init(struct job_cache *cache);
void job_cache_deinit(struct job_cache *cache);
/* Returns a reference to that version, read from the state if it is not cached. NOT_FOUND: no document; CORRUPT: an
 * invalid one. */
must_use enum status job_cache_get(struct job_cache *cache, const struct state *state, uint64_t serial,
                                   uint32_t version, struct job **ret, struct error *err);
/* Fills a new job that is in no cache, except for `is_step`. It follows no pointer of `spec`. */
must_use enum status job_read_document(struct job *job, struct bytes text, const struct job_spec *spec,
                                       struct error *err);

#endif
