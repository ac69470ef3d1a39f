#include "lib/schedule/count.h"

#include "lib/schedule/schedule_internal.h"
#include "lib/schedule/zone_internal.h"

enum { SAMPLE_COUNT = 60, SAMPLE_MS = 10 * 60 * 1000, HOUR_MS = 3600 * 1000 };
enum { MOVED_COUNT_MAX = 100 }; /* moved times are slow to find, so the original ones stand for the rest */

static uint64_t bits_below(uint64_t bits, int64_t index)
{
    return (uint64_t)__builtin_popcountll(bits & ((UINT64_C(1) << index) - 1));
}

/* The matching seconds of a day before this one, which is at most DAY_SECONDS. */
static uint64_t seconds_before(const struct cron *cron, int64_t second)
{
    const int64_t hour = second / 3600, minute = second / 60 % 60;
    uint64_t minutes = bits_below(cron->hours, hour) * bits_below(cron->minutes, 60), seconds = 0;
    if ((cron->hours >> hour & 1) != 0) {
        minutes += bits_below(cron->minutes, minute);
        seconds = (cron->minutes >> minute & 1) != 0 ? bits_below(cron->seconds, second % 60) : 0;
    }
    return minutes * bits_below(cron->seconds, 60) + seconds;
}

/* Up to the end of the local day, where it moves *until_ms. 0: a change of the clock interferes. */
static uint64_t count_cron(const struct zone *zone, const struct cron *cron, int64_t first_ms, int64_t *until_ms)
{
    const int64_t first_s = first_ms / 1000, offset = zone_offset(zone, first_s);
    const int64_t second = ((first_s + offset) % DAY_SECONDS + DAY_SECONDS) % DAY_SECONDS;
    const int64_t asked_s = (*until_ms - first_ms + 999) / 1000;
    const int64_t length_s = asked_s < DAY_SECONDS - second ? asked_s : DAY_SECONDS - second;
    const int64_t margin_s = cron_is_interval(cron) ? 0 : DAY_SECONDS; /* dst_gap and dst_overlap move fixed times */
    if (zone_offset(zone, first_s + length_s - 1 + margin_s) != offset ||
        (margin_s > 0 && zone_offset(zone, first_s - margin_s) != offset))
        return 0;
    *until_ms = first_ms + length_s * 1000;
    return seconds_before(cron, second + length_s) - seconds_before(cron, second);
}

/* Counts a part of the span by arithmetic, and moves *until_ms to its end. 0: that is not possible. */
static uint64_t count_part(const struct schedule *schedule, int64_t first_ms, int64_t *until_ms)
{
    const union member *member = &schedule->members[0];
    if (schedule->count != 1 || schedule->has_moves)
        return 0;
    if (member->kind == MEMBER_CRON)
        return count_cron(schedule->zone, &member->cron, first_ms, until_ms);
    const bool is_even = member->kind == MEMBER_EVERY || member->kind == MEMBER_AFTER;
    return is_even ? (uint64_t)((*until_ms - 1 - first_ms) / member->every.interval_ms) + 1 : 0;
}

struct due_time_count schedule_count(const struct schedule *schedule, int64_t first_ms, int64_t until_ms)
{
    struct due_time_count sum = {.next_ms = first_ms};
    int64_t sample_ms = first_ms;
    for (uint32_t sampled = 0; sum.next_ms < until_ms; sum.steps += schedule->count) {
        const int64_t at_ms = sum.next_ms;
        int64_t end_ms = until_ms;
        uint64_t count = count_part(schedule, at_ms, &end_ms);
        if (count > 0 || at_ms - sample_ms > SAMPLE_MS) {
            sample_ms = at_ms;
            sampled = 0;
        }
        if (count == 0 && sampled++ == SAMPLE_COUNT) {
            end_ms = sample_ms + HOUR_MS < until_ms ? sample_ms + HOUR_MS : until_ms;
            count = (uint64_t)((end_ms - at_ms - 1) * SAMPLE_COUNT / (at_ms - sample_ms)) + 1;
            sum.is_estimate = true;
        }
        sum.count += count > 0 ? count : 1;
        const bool skips_moves = schedule->has_moves && sum.count > MOVED_COUNT_MAX;
        sum.is_estimate |= skips_moves;
        const int64_t after_ms = count > 0 ? end_ms - 1 : at_ms;
        if (!(skips_moves ? schedule_next_original : schedule_next)(schedule, after_ms, &sum.next_ms))
            sum.next_ms = INT64_MAX;
    }
    return sum;
}

bool schedule_is_cron(const struct schedule *schedule)
{
    for (uint8_t i = 0; i < schedule->count; i++)
        if (schedule->members[i].kind != MEMBER_CRON)
            return false;
    return true;
}
