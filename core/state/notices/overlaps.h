/* The newest due time that each job has skipped because an earlier run was still going (feature level 8).
 *
 * Such a skip is no problem, since the job's `concurrency` asks for it, but it can lose work, so `status` notes it. A
 * job has one row in each of two tables until it is deleted. The second table has the newest skip first, so a reader
 * stops at the first old one, however many jobs there are. */
#ifndef CHRONOS_STATE_NOTICES_OVERLAPS_H
#define CHRONOS_STATE_NOTICES_OVERLAPS_H

#include "state/tables.h"

/* A row of overlaps_table. */
struct overlap {
    int64_t at_ms;
    struct id execution;
};

/* The first part of a key in overlaps_by_age_table; it descends as time passes. */
static inline uint64_t overlap_rank(int64_t at_ms)
{
    return (uint64_t)(INT64_MAX - (at_ms > 0 ? at_ms : 0));
}

struct apply;

/* A run, or its part on a host, was skipped. No effect unless it is a due time, and overlap is the reason. */
must_use enum status overlaps_note_skip(struct apply *a, uint64_t job, const struct id *execution,
                                        enum run_trigger trigger, enum reason reason);
must_use enum status overlaps_delete_job(struct apply *a, uint64_t job);

#endif
