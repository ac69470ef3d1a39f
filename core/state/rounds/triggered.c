/* The rules of triggered.h. */
#include "state/rounds/triggered.h"

#include <stdlib.h>

#include "lib/base/time_order.h"

/* Days of 23 hours, and months of 28 days, are not more often. */
bool period_is_shorter(int64_t period_ms, int64_t other_ms)
{
    return period_ms > 0 && (other_ms == 0 || period_ms < other_ms - other_ms / 5);
}

int64_t triggered_end_due_time(const struct link_row *end, const struct link_row *earlier_end)
{
    if (end->times.next_ms == 0)
        return end->scheduled_ms;

    const bool has_same_next_time = earlier_end->times.next_ms == end->times.next_ms;
    if (has_same_next_time)
        return earlier_end->stands_for_ms != 0 ? earlier_end->stands_for_ms : earlier_end->scheduled_ms;

    /* The join has not seen the previous due time, so the period has to tell it. */
    return earlier(end->scheduled_ms, end->times.next_ms - end->times.period_ms);
}

void join_pace_add(struct link_row *pace, const struct link_row *end)
{
    if (end->stands_for_ms != 0 || end->times.period_ms == 0)
        return;

    const bool is_rarer = period_is_shorter(pace->times.period_ms, end->times.period_ms);
    const bool is_more_frequent =
        pace->times.period_ms > 0 && period_is_shorter(end->times.period_ms, pace->times.period_ms);
    if (is_rarer || (!is_more_frequent && end->scheduled_ms > pace->scheduled_ms))
        *pace = *end;
}

bool triggered_end_displaces(const struct link_row *end, const struct link_row *pace)
{
    if (end->stands_for_ms == 0 || end->times.next_ms == 0 || pace->times.period_ms == 0)
        return false;

    /* A join takes the newest result of a more frequent parent, and runs again after each result of a rarer one. */
    const bool is_more_frequent = period_is_shorter(end->times.period_ms, pace->times.period_ms);
    const bool is_rarer = end->times.period_ms > 0 && period_is_shorter(pace->times.period_ms, end->times.period_ms);
    if (is_more_frequent || is_rarer)
        return false;

    return llabs(end->times.next_ms - pace->scheduled_ms) < llabs(end->stands_for_ms - pace->scheduled_ms);
}
