/* Leads from the usual wrong ways to write "every second week" to a repeating interval, which is the right one. */
#include "lib/schedule/schedule_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/messages/warnings.h"
#include "lib/schedule/zone_internal.h"

enum { DAY_MS = DAY_SECONDS * 1000, WEEK_DAYS = 7, INTERVAL_TEXT_SIZE = 64 };

/* --- texts that are no schedule --- */

/* "every second friday", but not the second Friday of each month. */
static bool names_every_second_weekday(const char *text)
{
    const bool has_every_second = strcasestr(text, "every second ") != NULL || strcasestr(text, "every 2nd ") != NULL;
    if (!has_every_second || strcasestr(text, "month") != NULL)
        return false;

    static const char *const days[] = {" mon", " tue", " wed", " thu", " fri", " sat", " sun"};
    for (size_t i = 0; i < sizeof days / sizeof *days; i++)
        if (strcasestr(text, days[i]) != NULL)
            return true;
    return false;
}

bool text_means_weeks(const char *text, size_t size)
{
    static const char *const phrases[] = {"biweek", "bi-week", "fortnight", "weeks", "every other", "second week"};
    char copy[JOB_SCHEDULE_TEXT_MAX + 1];
    (void)snprintf(copy, sizeof copy, "%.*s", (int)size, text);
    for (size_t i = 0; i < sizeof phrases / sizeof *phrases; i++)
        if (strcasestr(copy, phrases[i]) != NULL)
            return true;
    if (names_every_second_weekday(copy))
        return true;

    /* "@every 2w" */
    const size_t length = strlen(copy);
    const bool ends_with_weeks =
        length > 2 && copy[length - 1] == 'w' && strchr("0123456789", copy[length - 2]) != NULL;
    return ends_with_weeks && strcasestr(copy, "every") != NULL;
}

/* --- valid schedules --- */

/* Writes "R/2027-03-19T18:00/P2W". */
static void format_interval(const struct zone *zone, int64_t first_ms, int64_t days, char out[INTERVAL_TEXT_SIZE])
{
    char first[TIME_TEXT_SIZE];
    time_format_local(first_ms, zone_offset(zone, first_ms / 1000), first);
    const bool has_weeks = days % WEEK_DAYS == 0;
    (void)snprintf(out, INTERVAL_TEXT_SIZE, "R/%.16s/P%" PRId64 "%c", first, has_weeks ? days / WEEK_DAYS : days,
                   has_weeks ? 'W' : 'D');
}

/* `member` has the times from which the first one is taken. */
static void advise(const struct schedule *schedule, union member member, int64_t days, int64_t now_ms,
                   const char *fault, struct warnings *warnings)
{
    int64_t first_ms = 0;
    if (!schedule_member_next(schedule, &member, now_ms, &first_ms))
        return;

    char interval[INTERVAL_TEXT_SIZE];
    format_interval(schedule->zone, first_ms, days, interval);
    const bool has_one_time_of_day = member.kind != MEMBER_CRON || (__builtin_popcountll(member.cron.minutes) == 1 &&
                                                                    __builtin_popcount(member.cron.hours) == 1);
    const bool lacks_months = member.kind == MEMBER_CRON && __builtin_popcount(member.cron.months) < 12;
    const bool is_whole = schedule->count == 1 && has_one_time_of_day && !lacks_months;
    const struct warning advice = {.code = "use_repeating_interval",
                                   .field = "/schedule",
                                   .fix = is_whole ? interval : NULL,
                                   .is_advice = true,
                                   .has_no_prefix = true};
    warnings_put(warnings, &advice, "%s; to run every %" PRId64 " day%s at the same local time, write %s%s", fault,
                 days, days == 1 ? "" : "s", interval,
                 lacks_months ? ", and put the months into a calendar for `only`" : "");
}

static void advise_on_cron(const struct schedule *schedule, union member member, int64_t now_ms,
                           struct warnings *warnings)
{
    const int step = member.cron.week_step;
    if (step == 0)
        return;

    member.cron.weekdays = (uint8_t)(1U << member.cron.stepped_weekday);
    advise(schedule, member, (int64_t)step * WEEK_DAYS, now_ms,
           "a step after a day of the week counts the days within each week, and not weeks", warnings);
}

void schedule_advise_on_weeks(const struct schedule *schedule, int64_t now_ms, struct warnings *warnings)
{
    for (uint8_t i = 0; i < schedule->count; i++) {
        const union member member = schedule->members[i];
        const bool has_whole_days = member.kind == MEMBER_EVERY && member.every.interval_ms % DAY_MS == 0;
        if (member.kind == MEMBER_CRON)
            advise_on_cron(schedule, member, now_ms, warnings);
        else if (has_whole_days && schedule->zone->keeps_changing)
            advise(schedule, member, member.every.interval_ms / DAY_MS, now_ms,
                   "@every counts hours, so the local time of the runs moves when the clock changes", warnings);
    }
}
