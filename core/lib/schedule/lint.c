/* Warnings about valid schedules that are often mistakes. */
#include "lib/schedule/schedule_internal.h"

#include <stdlib.h>
#include <string.h>

#include "lib/schedule/zone_internal.h"
#include "lib/base/messages/warnings.h"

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

static void lint_cron(const struct schedule *schedule, const struct cron *cron, struct warnings *warnings)
{
    static const char every_second[] = "runs every second of each matching minute, because seconds is *";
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
    warn_if(warnings, only_late_days(cron) && cron->weekdays == WEEKDAYS_ALL, "day_not_in_every_month", late_days);
    for (int field = 0; field < FIELD_COUNT; field++)
        warn_if(warnings, (cron->uneven >> field & 1) != 0, "uneven_step", uneven_steps[field]);
}

void schedule_lint(const struct schedule *schedule, struct warnings *warnings)
{
    for (uint8_t i = 0; i < schedule->count; i++) {
        if (schedule->members[i].kind == MEMBER_CRON)
            lint_cron(schedule, &schedule->members[i].cron, warnings);
    }
}
