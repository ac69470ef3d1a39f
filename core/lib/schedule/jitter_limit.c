/* Walks through the hours that the jitter of a due time can reach. */
#include "lib/schedule/jitter_limit.h"

#include "lib/base/time_order.h"

enum { STEPS_MAX = 64 }; /* changes of the calendars' answer; beyond them, the jitter keeps its length */

int64_t jitter_limit_ms(const struct calendar_rules *rules, const struct zone *job_zone, int64_t due_ms,
                        int64_t jitter_ms, int64_t next_ms)
{
    const int64_t end_ms = earlier(due_ms + jitter_ms, next_ms);
    int64_t at_ms = due_ms;
    for (int step = 0; step < STEPS_MAX && at_ms < end_ms; step++) {
        int64_t until_ms = INT64_MAX;
        const bool is_held = calendar_rules_hold(rules, job_zone, due_ms, at_ms, &until_ms);
        if (is_held && until_ms >= next_ms)
            return at_ms;
        at_ms = until_ms;
    }
    return next_ms;
}
