#include "lib/schedule/local_time.h"

#include "lib/schedule/zone_internal.h"

int local_time_find(const struct zone *zone, int64_t local_s, int64_t ret_s[2], int64_t *ret_gap_end)
{
    int64_t shift = zone_fold(zone, local_s), local = local_s - shift, gap_end = 0;
    uint32_t span = zone_span_at(zone, local - ZONE_OFFSET_MAX);
    bool has_passed = false;
    int count = 0;
    for (; span <= zone->count && zone_span_start(zone, span) <= local + ZONE_OFFSET_MAX; span++) {
        int64_t at = local - zone->offsets[span], start = zone_span_start(zone, span);
        if (at >= start && at < zone_span_end(zone, span) && count < 2)
            ret_s[count++] = at + shift;
        if (at < start && !has_passed) { /* the clock jumps beyond that second here */
            has_passed = true;
            gap_end = start + shift;
        }
    }
    *ret_gap_end = gap_end;
    return count;
}
