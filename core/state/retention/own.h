/* A job's own `retention` (feature level 10). It replaces the age limit of the cluster and its limit of runs per job,
 * but not the size limit. Conventions: state/state.h. */
#ifndef CHRONOS_STATE_RETENTION_OWN_H
#define CHRONOS_STATE_RETENTION_OWN_H

#include "state/state.h"

struct own_retention {
    int64_t ms;     /* 0: the limits of the cluster apply */
    uint32_t reads; /* jobs that the search has visited, at least 1 */
};

/* A step without the field has the longest one of the jobs above it in its team, so that a round stays whole. A deleted
 * job has none. It reads a limited number of jobs. Apply uses it, so a change of the result needs a rule. */
must_use enum status own_retention_find(struct state_view *view, uint64_t serial, struct own_retention *ret,
                                        struct error *err);

enum { OWN_RETENTIONS_CACHED = 256 };

/* The results of searches in one view, while no job changes. It begins zeroed. */
struct own_retention_cache {
    struct cached_retention {
        uint64_t serial;
        int64_t ms;
        bool is_unset; /* neither the job nor any job above it has the field */
    } items[OWN_RETENTIONS_CACHED];
};

/* The same result with fewer reads, because a search ends at parents that are known to have no field above them. */
must_use enum status own_retention_find_cached(struct state_view *view, struct own_retention_cache *cache,
                                               uint64_t serial, struct own_retention *ret, struct error *err);

#endif
