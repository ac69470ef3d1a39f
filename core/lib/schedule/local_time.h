/* From the local clock to instants. */
#ifndef CHRONOS_LIB_SCHEDULE_LOCAL_TIME_H
#define CHRONOS_LIB_SCHEDULE_LOCAL_TIME_H

#include "lib/schedule/zone.h"

/* The instants (UTC seconds) at which the clock of `zone` shows the local second: 0, 1 or 2, ascending. Where it skips
 * that second, returns 0 and *ret_gap_end is the first instant after the gap. */
int local_time_find(const struct zone *zone, int64_t local_s, int64_t ret_s[2], int64_t *ret_gap_end);

#endif
