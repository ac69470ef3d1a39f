/* Why an instant is none of a schedule's: for users who ask. */
#include "lib/schedule/schedule_internal.h"

#include "lib/base/clock.h"
#include "lib/schedule/zone_internal.h"

static int64_t floor_div(int64_t a, int64_t b)
{
    return a / b - (a % b < 0);
}

static enum schedule_absence cron_absence(const struct schedule *schedule, const struct cron *cron, int64_t local_s)
{
    int64_t day = floor_div(local_s, DAY_SECONDS), year;
    int second = (int)(local_s - day * DAY_SECONDS), month, day_of_month;
    civil_from_days(day, &year, &month, &day_of_month);
    int64_t first_day = day - (day_of_month - 1);
    uint32_t days = cron_month_days(cron, month_length(year, month), (int)(((first_day + 4) % 7 + 7) % 7));
    if ((cron->flags & CRON_BUSINESS_DAYS) != 0)
        days = business_has_day(schedule, schedule_calendars(schedule), cron, local_s) ? CRON_DAYS_ALL : 0;
    return (cron->months >> month & 1) == 0               ? ABSENT_MONTH
           : (days >> day_of_month & 1) == 0              ? ABSENT_DAY
           : (cron->hours >> second / 3600 & 1) == 0      ? ABSENT_HOUR
           : (cron->minutes >> second / 60 % 60 & 1) == 0 ? ABSENT_MINUTE
           : (cron->seconds >> second % 60 & 1) == 0      ? ABSENT_SECOND
                                                          : ABSENT_CLOCK;
}

enum schedule_absence schedule_absence(const struct schedule *schedule, int64_t at_ms)
{
    int64_t at_s = floor_div(at_ms, 1000);
    enum schedule_absence closest = ABSENT_MANUAL;
    for (uint8_t i = 0; i < schedule->count; i++) {
        const union member *member = &schedule->members[i];
        enum schedule_absence absence =
            member->kind == MEMBER_CRON
                ? cron_absence(schedule, &member->cron, at_s + zone_offset(schedule->zone, at_s))
            : member->kind == MEMBER_MANUAL ? ABSENT_MANUAL
            : member->kind == MEMBER_AFTER  ? ABSENT_AFTER
                                            : ABSENT_INTERVAL;
        closest = absence > closest ? absence : closest;
    }
    return closest;
}
