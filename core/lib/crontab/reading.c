#include "lib/crontab/reading.h"

#include "lib/base/clock.h"

enum {
    MINUTE_MS = 60000,
    DAY_MINUTES = 24 * 60,
    /* Limits of cron.c: after a delay up to this, cron was busy, and runs everything that it missed. */
    LATE_MINUTES_MAX = 5,
    CHANGE_MINUTES_MAX = 180, /* up to this, the clock was changed by daylight saving time or by hand */
    SETTLE_MINUTES = 240,     /* a change of the clock has no effect after this time */
};

static int64_t floor_divide(int64_t value, int64_t by)
{
    return value / by - (value % by < 0);
}

static bool day_matches(const struct cron_reading *reading, int64_t day)
{
    int64_t year;
    int month, day_of_month;
    civil_from_days(day, &year, &month, &day_of_month);
    bool by_date = (reading->days >> day_of_month & 1) != 0;
    bool by_weekday = (reading->weekdays >> ((day % 7 + 11) % 7) & 1) != 0; /* day 0 was a Thursday */
    return (reading->months >> month & 1) != 0 && (reading->either_day ? by_date || by_weekday : by_date && by_weekday);
}

/* `local` is local time in minutes since 1970. */
static bool matches(const struct cron_reading *reading, int64_t local)
{
    int64_t day = floor_divide(local, DAY_MINUTES), minute = local - day * DAY_MINUTES;
    return (reading->minutes >> minute % 60 & 1) != 0 && (reading->hours >> minute / 60 & 1) != 0 &&
           day_matches(reading, day);
}

static int64_t local_minute(const struct zone *zone, int64_t minute)
{
    return floor_divide(minute * 60 + zone_offset(zone, minute * 60), 60);
}

/* True if cron starts the line in the minute with local time `local`; it has handled everything up to *done. */
static bool cron_starts(const struct cron_reading *reading, int64_t local, int64_t *done)
{
    int64_t passed = local - *done;
    bool starts = false;
    if (passed > CHANGE_MINUTES_MAX || passed <= -CHANGE_MINUTES_MAX) {
        *done = local;
        return matches(reading, local);
    }
    if (reading->by_interval && (passed <= 0 || passed > LATE_MINUTES_MAX))
        starts = matches(reading, local);
    else
        for (int64_t minute = *done + 1; minute <= local && !starts; minute++)
            starts = matches(reading, minute);
    *done = passed > 0 ? local : *done;
    return starts;
}

/* The first minute of the day from `minute` on that matches; -1: none. */
static int first_in_day(const struct cron_reading *reading, int minute)
{
    for (int hour = minute / 60; hour < 24; hour++) {
        const uint64_t minutes =
            hour == minute / 60 ? reading->minutes >> minute % 60 << minute % 60 : reading->minutes;
        if ((reading->hours >> hour & 1) != 0 && minutes != 0)
            return hour * 60 + __builtin_ctzll(minutes);
    }
    return -1;
}

/* The number of local minutes after `local` that do not match; about `most` if none does. */
static int64_t minutes_without_match(const struct cron_reading *reading, int64_t local, int64_t most)
{
    const int64_t today = floor_divide(local + 1, DAY_MINUTES);
    for (int64_t day = today; (day - today - 1) * DAY_MINUTES < most; day++) {
        int64_t year;
        int month, day_of_month, minute;
        civil_from_days(day, &year, &month, &day_of_month);
        if ((reading->months >> month & 1) == 0)
            day += day_of_month < 28 ? 28 - day_of_month : 0;
        else if (day_matches(reading, day) &&
                 (minute = first_in_day(reading, day == today ? (int)(local + 1 - day * DAY_MINUTES) : 0)) >= 0)
            return day * DAY_MINUTES + minute - local - 1;
    }
    return most;
}

/* Minutes to skip because the line does not start in them. Does not cross a change of the clock, which is at most a
 * day, unless the last and the next start are more than a day away from it. */
static int64_t idle_minutes(const struct cron_reading *reading, const struct zone *zone, int64_t minute, int64_t most)
{
    const int64_t idle = minutes_without_match(reading, local_minute(zone, minute), most);
    int64_t span = idle < DAY_MINUTES ? idle : DAY_MINUTES;
    while (span > 0 && zone_offset(zone, (minute + span) * 60) != zone_offset(zone, minute * 60))
        span /= 2;
    return span == DAY_MINUTES && idle > 3 * DAY_MINUTES ? idle - 2 * DAY_MINUTES : span;
}

bool cron_reading_next(const struct cron_reading *reading, const struct zone *zone, int64_t from_ms, int years,
                       int64_t *ret_ms)
{
    int64_t from = floor_divide(from_ms, MINUTE_MS), end = from + (int64_t)years * 366 * DAY_MINUTES;
    bool changed = zone_offset(zone, (from - SETTLE_MINUTES) * 60) != zone_offset(zone, from * 60);
    int64_t minute = changed ? from - SETTLE_MINUTES : from, done = local_minute(zone, minute);
    while (++minute <= end) {
        int64_t local = local_minute(zone, minute);
        bool starts =
            reading->rules == READING_KUBERNETES ? matches(reading, local) : cron_starts(reading, local, &done);
        if (starts && minute > from) {
            *ret_ms = minute * MINUTE_MS;
            return true;
        }
        int64_t idle = minute > from && (done <= local || reading->rules == READING_KUBERNETES)
                           ? idle_minutes(reading, zone, minute, end - minute)
                           : 0;
        if (idle > 0) {
            minute += idle;
            done = local_minute(zone, minute);
        }
    }
    return false;
}

uint32_t cron_reading_count(const struct cron_reading *reading, const struct zone *zone, int64_t start_ms)
{
    const int64_t minute = floor_divide(start_ms, MINUTE_MS), last = local_minute(zone, minute);
    const int64_t done = local_minute(zone, minute - 1);
    uint32_t count = 0;
    for (int64_t local = done + 1; local <= last && last - done <= CHANGE_MINUTES_MAX && !reading->by_interval; local++)
        count += matches(reading, local);
    return count > 0 ? count : 1;
}

/* Each date falls on each weekday in some year. */
bool cron_reading_ever_starts(const struct cron_reading *reading)
{
    static const int lengths[] = {0, 31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    const bool by_weekday = (reading->weekdays & 0x7f) != 0;
    for (int month = 1; month <= 12; month++) {
        const bool by_date = (reading->days & ((UINT64_C(2) << lengths[month]) - 2)) != 0;
        if ((reading->months >> month & 1) != 0 &&
            (reading->either_day ? by_date || by_weekday : by_date && by_weekday))
            return reading->minutes != 0 && reading->hours != 0;
    }
    return false;
}
