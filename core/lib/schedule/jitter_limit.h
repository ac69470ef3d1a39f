/* Keeps `jitter` from delaying a run into excluded hours that it would never leave. Pure; any thread. */
#ifndef CHRONOS_LIB_SCHEDULE_JITTER_LIMIT_H
#define CHRONOS_LIB_SCHEDULE_JITTER_LIMIT_H

#include "lib/schedule/calendar.h"

/* Returns the time before which the jitter of this due time must end. That is `next_ms`, the next due time or
 * INT64_MAX, unless the jitter reaches excluded hours that last until then. A run would wait in those hours until it
 * gives way, so the limit is their beginning. */
int64_t jitter_limit_ms(const struct calendar_rules *rules, const struct zone *job_zone, int64_t due_ms,
                        int64_t jitter_ms, int64_t next_ms);

#endif
