/* Warnings about valid schedules that are often mistakes. */
#include "lib/schedule/schedule_internal.h"

#include <stdlib.h>
#include <string.h>

#include "lib/schedule/zone_internal.h"
#include "lib/base/messages/warnings.h"

/* Only warns about clock changes up to this size; a longer one is a skipped day. */
enum { CHANGE_SECONDS_MAX = 3 * 3600, RECENT_CHANGES = 8 };

static bool has_hour_between(const struct cron *cron, int64_t from_s, int64_t end_s)
{
    enum { HOUR = 3600 };
    int64_t first = from_s / HOUR - (from_s % HOUR < 0);
    for (int64_t hour = first; hour * HOUR < end_s; hour++)
        if ((cron->hours >> ((hour % 24 + 24) % 24) & 1) != 0)
            return true;
    return false;
}

/* Whether the cron has a time of day in [from_s, end_s) local seconds, on any date. */
static bool has_time_between(const struct cron *cron, int64_t from_s, int64_t end_s)
{
    struct cron any_day = *cron;
    int64_t found;
    if (!has_hour_between(cron, from_s, end_s))
        return false;
    any_day.flags &= (uint8_t)~CRON_DAYS_EITHER;
    any_day.days = CRON_DAYS_ALL;
    any_day.weekdays = WEEKDAYS_ALL;
    any_day.months = CRON_MONTHS_ALL;
    return cron_next_local(&any_day, from_s, end_s, &found);
}

/* Whether a fixed time is in the hours that the zone's regular clock changes skip or repeat. */
static bool meets_clock_change(const struct schedule *schedule, const struct cron *cron)
{
    const struct zone *zone = schedule->zone;
    if (!zone->keeps_changing || cron_is_interval(cron))
        return false;
    for (uint32_t i = zone->count; i > 0 && i + RECENT_CHANGES > zone->count; i--) {
        int64_t before = zone->at[i - 1] + zone->offsets[i - 1], after = zone->at[i - 1] + zone->offsets[i];
        int64_t low = before < after ? before : after, high = before < after ? after : before;
        if (high - low <= CHANGE_SECONDS_MAX && has_time_between(cron, low, high))
            return true;
    }
    return false;
}

static bool only_late_days(const struct cron *cron)
{
    uint32_t late = UINT32_C(7) << 29;
    return cron->days != 0 && (cron->days & ~late) == 0 && cron->days_from_last == 0 && cron->nearest_weekdays == 0 &&
           cron->months == CRON_MONTHS_ALL;
}

static void warn_if(struct warnings *warnings, bool condition, const char *code, const char *sentence)
{
    if (condition)
        warnings_put(warnings, &(struct warning){.code = code, .field = "/schedule", .has_no_prefix = true}, "%s",
                     sentence);
}

/* These names look like the time of a region. CET and the like do change their clocks. */
static void lint_zone(const struct zone *zone, struct warnings *warnings)
{
#define FIXED(name, place, other)                                                                                      \
    {                                                                                                                  \
        name, "the time zone " name " has no daylight saving time; for the time of " place ", use " other              \
    }
    static const struct {
        const char *name, *sentence;
    } fixed[] = {FIXED("EST", "New York", "America/New_York"), FIXED("MST", "Denver", "America/Denver"),
                 FIXED("GMT", "London", "Europe/London")};
#undef FIXED
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++)
        warn_if(warnings, strcmp(zone_name(zone), fixed[i].name) == 0, "zone_without_dst", fixed[i].sentence);
}

/* The zones Etc/GMT+N and Etc/GMT-N follow POSIX, in which a plus means west of Greenwich. */
static void lint_zone_sign(const struct zone *zone, struct warnings *warnings)
{
    const int hours = zone_offset(zone, 0) / 3600;
    if (strncmp(zone_name(zone), "Etc/GMT", strlen("Etc/GMT")) != 0 || hours == 0)
        return;

    const struct warning warning = {
        .code = "zone_sign_reversed", .field = "/schedule", .is_advice = true, .has_no_prefix = true};
    warnings_put(warnings, &warning,
                 "the time zone %s is %d h %s UTC (UTC%+03d:00), because its sign is reversed, and it has no daylight "
                 "saving time; the zone of a city avoids both",
                 zone_name(zone), abs(hours), hours > 0 ? "ahead of" : "behind", hours);
}

static void lint_cron(const struct schedule *schedule, const struct cron *cron, bool has_dst_rule,
                      struct warnings *warnings)
{
    static const char every_second[] = "runs every second of each matching minute, because seconds is *";
    static const char clock_change[] =
        "a fixed time is in the hours that this time zone skips or repeats when its clock changes; by default the "
        "job still runs once on those days; see dst_gap and dst_overlap (--dst-gap, --dst-overlap)";
    static const char late_days[] = "not every month has the days 29 to 31; L is the last day of any month";
#define UNEVEN(period)                                                                                                 \
    "the step does not divide the " period " evenly, so the last interval of each " period " is shorter"
    static const char *const uneven_steps[FIELD_COUNT] = {
        [FIELD_SECOND] = UNEVEN("minute") "; @every keeps a constant one",
        [FIELD_MINUTE] = UNEVEN("hour") "; @every keeps a constant one",
        [FIELD_HOUR] = UNEVEN("day") "; @every keeps a constant one",
        [FIELD_DAY] =
            "the step does not divide months evenly, so the last interval of a month can be shorter; a repeating interval such as R/2027-03-15T18:00/P2W keeps a constant one",
        [FIELD_MONTH] = UNEVEN("year"),
        [FIELD_WEEKDAY] = UNEVEN("week") "; a repeating interval such as R/2027-03-15T18:00/P2W keeps a constant one",
    };
#undef UNEVEN
    lint_zone(schedule->zone, warnings);
    lint_zone_sign(schedule->zone, warnings);
    warn_if(warnings, cron->seconds == CRON_SIXTY_ALL, "runs_every_second", every_second);
    warn_if(warnings, !has_dst_rule && meets_clock_change(schedule, cron), "clock_change", clock_change);
    warn_if(warnings, only_late_days(cron) && cron->weekdays == WEEKDAYS_ALL, "day_not_in_every_month", late_days);
    for (int field = 0; field < FIELD_COUNT; field++)
        warn_if(warnings, (cron->uneven >> field & 1) != 0, "uneven_step", uneven_steps[field]);
}

void schedule_lint(const struct schedule *schedule, bool has_dst_rule, struct warnings *warnings)
{
    for (uint8_t i = 0; i < schedule->count; i++) {
        if (schedule->members[i].kind == MEMBER_CRON)
            lint_cron(schedule, &schedule->members[i].cron, has_dst_rule, warnings);
    }
}
