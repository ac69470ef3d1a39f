#include "lib/schedule/calendar_internal.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/schedule/schedule_internal.h"
#include "lib/schedule/zone_internal.h"

#define SEARCH_MS ((int64_t)SCHEDULE_YEARS_MAX * 366 * DAY_SECONDS * 1000)

static int64_t floor_div(int64_t a, int64_t b)
{
    return a / b - (a % b < 0);
}

/* Local seconds until the answer may change; shortened by whoever knows an earlier change. */
static void at_most(int64_t *left_s, int64_t seconds)
{
    if (seconds > 0 && seconds < *left_s)
        *left_s = seconds;
}

/* *left_s: to the end of the range. */
static bool in_days(const struct calendar *calendar, int64_t day, int64_t second, int64_t *left_s)
{
    uint32_t at;
    BINARY_SEARCH(at, 0, calendar->day_count, calendar->days[at].last >= day);
    if (at == calendar->day_count || calendar->days[at].first > day)
        return false;
    *left_s = (calendar->days[at].last + INT64_C(1) - day) * DAY_SECONDS - second;
    return true;
}

static bool in_year(const struct calendar *calendar, int64_t day)
{
    int64_t year;
    int month, day_of_month;
    civil_from_days(day, &year, &month, &day_of_month);
    return (calendar->each_year[month] >> day_of_month & 1) != 0;
}

static bool in_periods(const struct period *periods, uint32_t count, int64_t at_ms, int64_t *ret_until_ms)
{
    uint32_t at; /* the first that ends later */
    BINARY_SEARCH(at, 0, count, periods[at].to_ms > at_ms);
    *ret_until_ms = INT64_MAX;
    if (at == count)
        return false;
    bool inside = periods[at].from_ms <= at_ms;
    *ret_until_ms = inside ? periods[at].to_ms : periods[at].from_ms;
    return inside;
}

static int64_t weekday_of(int64_t day)
{
    return (day % 7 + 11) % 7; /* 1970-01-01 was a Thursday */
}

static bool in_weekly(const struct calendar *calendar, int64_t day, int64_t second, int64_t *left_s)
{
    const int64_t of_week = weekday_of(day) * DAY_SECONDS + second;
    int64_t until_ms;
    bool inside = in_periods(calendar->weekly, calendar->weekly_count, of_week * 1000, &until_ms);
    at_most(left_s, until_ms / 1000 - of_week);
    return inside;
}

/* Applies the rules that use local time, within the span of one offset. */
static bool in_local(const struct calendar *calendar, const struct zone *zone, int64_t at_ms, int64_t *ret_until_ms)
{
    int64_t second = floor_div(at_ms, 1000), folded = second - zone_fold(zone, second);
    uint32_t span = zone_span_at(zone, folded);
    int64_t local = second + zone->offsets[span], day = floor_div(local, DAY_SECONDS);
    int64_t of_day = local - day * DAY_SECONDS, left_s = DAY_SECONDS - of_day;
    bool inside = in_weekly(calendar, day, of_day, &left_s);
    inside = (calendar->day_count > 0 && in_days(calendar, day, of_day, &left_s)) || inside;
    inside = in_year(calendar, day) || inside;
    at_most(&left_s, zone_span_end(zone, span) - folded);
    *ret_until_ms = (second + left_s) * 1000;
    return inside;
}

bool calendar_contains(const struct calendar *calendar, const struct zone *job_zone, int64_t at_ms,
                       int64_t *ret_until_ms)
{
    int64_t until_ms;
    const struct zone *zone = calendar->zone != NULL ? calendar->zone : job_zone;
    if (in_periods(calendar->periods, calendar->period_count, at_ms, ret_until_ms))
        return true;
    bool inside = in_local(calendar, zone, at_ms, &until_ms);
    if (inside || until_ms < *ret_until_ms)
        *ret_until_ms = until_ms;
    return inside;
}

void calendar_rezone(struct calendar *calendar, const struct zone *before, const struct zone *after)
{
    if (calendar->zone == before)
        calendar->zone = after;
}

void calendar_free(struct calendar *calendar)
{
    if (calendar == NULL)
        return;
    free(calendar->days);
    free(calendar->weekly);
    free(calendar->hours);
    free(calendar->periods);
    free(calendar);
}

int calendar_rules_refuse(const struct calendar_rules *rules, const struct zone *job_zone, int64_t at_ms,
                          int64_t *ret_until_ms)
{
    int64_t until_ms, earliest_ms = INT64_MAX;
    for (uint32_t i = 0; i < rules->exclude_count; i++) {
        if (calendar_contains(rules->exclude[i], job_zone, at_ms, ret_until_ms))
            return (int)i;
        earliest_ms = *ret_until_ms < earliest_ms ? *ret_until_ms : earliest_ms;
    }
    bool allowed = rules->only_count == 0;
    int64_t only_ms = INT64_MAX;
    for (uint32_t i = 0; i < rules->only_count && !allowed; i++) {
        allowed = calendar_contains(rules->only[i], job_zone, at_ms, &until_ms);
        only_ms = until_ms < only_ms ? until_ms : only_ms;
    }
    *ret_until_ms = allowed && earliest_ms < only_ms ? earliest_ms : only_ms;
    return allowed ? -1 : (int)rules->exclude_count;
}

/* --- hours that hold back a start --- */

static bool have_hours(const struct calendar *const *calendars, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (calendars[i]->hours_count + calendars[i]->period_count > 0)
            return true;
    return false;
}

bool calendar_rules_have_hours(const struct calendar_rules *rules)
{
    return have_hours(rules->exclude, rules->exclude_count) || have_hours(rules->only, rules->only_count);
}

static bool in_whole_day(const struct calendar *calendar, const struct zone *job_zone, int64_t at_ms)
{
    const struct zone *zone = calendar->zone != NULL ? calendar->zone : job_zone;
    const int64_t second = floor_div(at_ms, 1000), day = floor_div(second + zone_offset(zone, second), DAY_SECONDS);
    int64_t ignored;
    return (calendar->whole_weekdays >> weekday_of(day) & 1) != 0 || in_year(calendar, day) ||
           in_days(calendar, day, 0, &ignored);
}

static bool only_holds(const struct calendar_rules *rules, const struct zone *job_zone, int64_t due_time_ms)
{
    for (uint32_t i = 0; i < rules->only_count; i++)
        if (in_whole_day(rules->only[i], job_zone, due_time_ms))
            return false;
    return have_hours(rules->only, rules->only_count);
}

/* Returns a calendar that borrows only the entries with hours. */
static struct calendar hours_of(const struct calendar *calendar)
{
    return (struct calendar){.zone = calendar->zone,
                             .periods = calendar->periods,
                             .period_count = calendar->period_count,
                             .weekly = calendar->hours,
                             .weekly_count = calendar->hours_count};
}

bool calendar_rules_hold(const struct calendar_rules *rules, const struct zone *job_zone, int64_t due_time_ms,
                         int64_t at_ms, int64_t *ret_until_ms)
{
    *ret_until_ms = INT64_MAX;
    if (!calendar_rules_have_hours(rules))
        return false;

    struct calendar hours[JOB_CALENDARS_MAX];
    const struct calendar *exclude[JOB_CALENDARS_MAX];
    assert(rules->exclude_count <= JOB_CALENDARS_MAX);
    for (uint32_t i = 0; i < rules->exclude_count; i++) {
        hours[i] = hours_of(rules->exclude[i]);
        exclude[i] = &hours[i];
    }
    const uint32_t only_count = only_holds(rules, job_zone, due_time_ms) ? rules->only_count : 0;
    const struct calendar_rules holding = {exclude, rules->only, rules->exclude_count, only_count};
    if (calendar_rules_refuse(&holding, job_zone, at_ms, ret_until_ms) < 0)
        return false;

    for (uint32_t steps = 0; steps < DUE_TIME_SEARCH_STEPS_MAX && *ret_until_ms <= at_ms + SEARCH_MS; steps++) {
        int64_t next_ms;
        if (calendar_rules_refuse(&holding, job_zone, *ret_until_ms, &next_ms) < 0)
            return true;
        *ret_until_ms = next_ms;
    }
    *ret_until_ms = INT64_MAX;
    return true;
}

/* --- business days --- */

/* A maintenance window of a few hours does not close its day. */
static bool closes_day(const struct calendar *calendar, const struct zone *job_zone, int64_t at_ms)
{
    if (in_whole_day(calendar, job_zone, at_ms))
        return true;

    uint32_t at;
    BINARY_SEARCH(at, 0, calendar->period_count, calendar->periods[at].to_ms > at_ms);
    if (at == calendar->period_count || calendar->periods[at].from_ms > at_ms)
        return false;
    const int64_t shortest_day_ms = INT64_C(23) * 3600 * 1000; /* with a clock change */
    return calendar->periods[at].to_ms - calendar->periods[at].from_ms >= shortest_day_ms;
}

bool calendar_rules_have_business_day(const struct calendar_rules *rules, const struct zone *job_zone, int64_t at_ms)
{
    bool defines_week = rules->only_count > 0;
    for (uint32_t i = 0; i < rules->exclude_count; i++) {
        if (closes_day(rules->exclude[i], job_zone, at_ms))
            return false;
        defines_week |= rules->exclude[i]->whole_weekdays != 0;
    }

    if (!defines_week) {
        enum { SUNDAY = 0, SATURDAY = 6 };
        const int64_t second = floor_div(at_ms, 1000);
        const int64_t weekday = weekday_of(floor_div(second + zone_offset(job_zone, second), DAY_SECONDS));
        return weekday != SATURDAY && weekday != SUNDAY;
    }

    int64_t ignored;
    const struct calendar_rules only = {.only = rules->only, .only_count = rules->only_count};
    return calendar_rules_refuse(&only, job_zone, at_ms, &ignored) < 0;
}

/* --- searches --- */

void schedule_count_from(struct schedule *schedule, int64_t from_ms, int64_t start_ms,
                         const struct calendar_rules *rules)
{
    enum { HOPS_MAX = 1000 }; /* then the first time is a refused one, and the search continues when that is due */
    struct every *after = &schedule->members[0].every;
    assert(after->kind == MEMBER_AFTER);
    from_ms = from_ms < INSTANT_MS_MIN ? INSTANT_MS_MIN : from_ms > INSTANT_MS_MAX ? INSTANT_MS_MAX : from_ms;
    int64_t first_ms = start_ms > 0 && start_ms > from_ms ? start_ms : from_ms + after->interval_ms, until_ms;
    for (int i = 0;
         i < HOPS_MAX && first_ms <= INSTANT_MS_MAX &&
         calendar_rules_refuse(rules, schedule->zone, first_ms, &until_ms) >= 0 && until_ms <= first_ms + SEARCH_MS;
         i++)
        first_ms = until_ms;
    after->anchor_ms = first_ms - after->interval_ms;
}

enum due_time_search schedule_search_allowed(struct schedule_cursor *cursor, const struct calendar_rules *rules,
                                             int64_t from_ms, int64_t *ret_ms)
{
    int64_t until_ms;
    /* The years count from the first due time, which @at and R/ can put anywhere. */
    bool has_due_time = schedule_cursor_next(cursor, from_ms, ret_ms);
    const int64_t first_ms = has_due_time ? *ret_ms : from_ms;
    const int64_t limit_ms = first_ms < INSTANT_MS_MAX - SEARCH_MS ? first_ms + SEARCH_MS : INSTANT_MS_MAX;
    for (; has_due_time && *ret_ms <= limit_ms; has_due_time = schedule_cursor_next(cursor, from_ms, ret_ms)) {
        const int refused = calendar_rules_refuse(rules, schedule_zone(cursor->schedule), *ret_ms, &until_ms);
        if (refused < 0)
            return DUE_TIME_FOUND;
        cursor->steps += (uint32_t)refused + ((uint32_t)refused < rules->exclude_count ? 1 : rules->only_count);
        if (cursor->steps >= DUE_TIME_SEARCH_STEPS_MAX)
            return DUE_TIME_UNKNOWN;
        from_ms = until_ms - 1 > *ret_ms ? until_ms - 1 : *ret_ms;
    }
    *ret_ms = limit_ms;
    return DUE_TIME_NONE;
}

bool schedule_next_allowed(const struct schedule *schedule, const struct calendar_rules *rules, int64_t from_ms,
                           int64_t *ret_ms)
{
    struct schedule_cursor cursor = schedule_cursor_of(schedule);
    int64_t due_time_ms;
    if (schedule_search_allowed(&cursor, rules, from_ms, &due_time_ms) == DUE_TIME_NONE)
        return false;
    *ret_ms = due_time_ms;
    return true;
}

/* Finds the first allowed due time in (from_ms, before_ms). */
static bool find_allowed_between(const struct schedule *schedule, const struct calendar_rules *rules, int64_t from_ms,
                                 int64_t before_ms, int64_t *ret_ms)
{
    struct schedule_cursor cursor = schedule_cursor_of(schedule);
    return schedule_search_allowed(&cursor, rules, from_ms, ret_ms) == DUE_TIME_FOUND && *ret_ms < before_ms;
}

/* The search doubles its distance until it finds a due time, and then halves the distance to the last one. */
bool schedule_previous_allowed(const struct schedule *schedule, const struct calendar_rules *rules, int64_t before_ms,
                               int64_t *ret_ms)
{
    int64_t low_ms = 0;
    for (int64_t back_ms = 1000; !find_allowed_between(schedule, rules, before_ms - back_ms, before_ms, &low_ms);
         back_ms *= 2)
        if (back_ms > SEARCH_MS)
            return false;

    int64_t next_ms = 0;
    for (int64_t high_ms = before_ms - 1; find_allowed_between(schedule, rules, low_ms, before_ms, &next_ms);) {
        low_ms = next_ms;
        const int64_t middle_ms = low_ms + (high_ms - low_ms) / 2;
        if (find_allowed_between(schedule, rules, middle_ms, before_ms, &next_ms))
            low_ms = next_ms;
        else
            high_ms = middle_ms;
    }
    *ret_ms = low_ms;
    return true;
}
