/* Where a job runs, in words. No I/O; any thread. */
#ifndef CHRONOS_STATE_WORDS_PLACEMENT_H
#define CHRONOS_STATE_WORDS_PLACEMENT_H

#include "state/rows/record.h"

enum placement_extent {
    PLACEMENT_IN_BRIEF, /* for a cell of a table: only patterns and tags, and at most three of a kind */
    PLACEMENT_IN_FULL,
    PLACEMENT_WITH_FAILOVER, /* in full, and where a job goes without its home */
    PLACEMENT_WITH_STAY,     /* in full, and that the job stays (state/homes/staying.h) */
};

/* Appends a text such as "any node with zone=b", "db-1", "one of web-*" or "each host except vault-1".
 * `home`: from state_get_used_home. */
void placement_describe(const struct job_spec *spec, const char *home, enum placement_extent extent,
                        struct buffer *out);

#endif
