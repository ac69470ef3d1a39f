/* The behaviour of a schedule when the clock is set back: the rule of cron(8), and the interval of @every. */
#include "lib/schedule/schedule_internal.h"

enum { HOUR_MS = 60 * 60 * 1000 };

static bool has_several(uint64_t bits)
{
    return (bits & (bits - 1)) != 0;
}

bool schedule_names_hours(const struct schedule *schedule)
{
    for (uint8_t i = 0; i < schedule->count; i++)
        if (schedule->members[i].kind == MEMBER_CRON && schedule->members[i].cron.hours != CRON_HOURS_ALL)
            return true;
    return false;
}

bool schedule_repeats_hourly(const struct schedule *schedule)
{
    for (uint8_t i = 0; i < schedule->count; i++) {
        const union member *member = &schedule->members[i];
        const struct cron *cron = &member->cron;
        const struct repeat *repeat = &member->repeat;
        if (member->kind == MEMBER_AFTER || (member->kind == MEMBER_EVERY && member->every.interval_ms <= HOUR_MS))
            return true;
        if (member->kind == MEMBER_REPEAT && repeat->months == 0 && repeat->days == 0 && repeat->elapsed_ms <= HOUR_MS)
            return true;
        if (member->kind == MEMBER_CRON &&
            (has_several(cron->minutes) || has_several(cron->seconds) || cron->hours == CRON_HOURS_ALL))
            return true;
    }
    return false;
}

/* The least common multiple; 0: too large to matter. */
static int64_t common_multiple(int64_t a, int64_t b)
{
    int64_t x = a, y = b, multiple;
    while (y != 0) {
        int64_t rest = x % y;
        x = y;
        y = rest;
    }
    return __builtin_mul_overflow(a / x, b, &multiple) ? 0 : multiple;
}

int64_t schedule_earlier_anchor(const struct schedule *schedule, int64_t from_ms)
{
    int64_t anchor_ms = INT64_MIN, rhythm_ms = 1;
    for (uint8_t i = 0; i < schedule->count; i++) {
        const struct every *every = &schedule->members[i].every;
        if (every->kind != MEMBER_EVERY)
            continue;
        anchor_ms = every->anchor_ms; /* all members have the same anchor */
        rhythm_ms = rhythm_ms == 0 ? 0 : common_multiple(rhythm_ms, every->interval_ms);
    }
    if (anchor_ms <= from_ms)
        return INT64_MAX;
    if (rhythm_ms == 0)
        return from_ms;
    int64_t passed = (anchor_ms - from_ms) / rhythm_ms;
    return passed == 0 ? INT64_MAX : anchor_ms - passed * rhythm_ms;
}
