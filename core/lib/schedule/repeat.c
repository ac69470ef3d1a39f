/* ISO 8601 repeating intervals: R5/2027-01-01T00:00:00Z/PT1H. */
#include "lib/schedule/schedule_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/schedule/local_time.h"
#include "lib/schedule/when.h"
#include "lib/schedule/zone_internal.h"

enum { SECOND_MS = 1000, COUNT_MAX = 1000000000, YEARS_MAX = 10 };

static enum status fail_with_form(const char *problem, struct error *err)
{
    return error_set(err, STATUS_INVALID,
                     "repeating interval: %s; the form is R5/2027-01-01T00:00:00Z/PT1H, or R/... without an end",
                     problem);
}

/* --- the period: P[nY][nM][nW][nD][T[nH][nM][nS]] --- */

struct unit {
    char letter;
    bool is_time;
    int32_t months, days;
    int64_t ms;
};
static const struct unit units[] = {
    {'Y', false, 12, 0, 0},     {'M', false, 1, 0, 0},    {'W', false, 0, 7, 0},        {'D', false, 0, 1, 0},
    {'H', true, 0, 0, 3600000}, {'M', true, 0, 0, 60000}, {'S', true, 0, 0, SECOND_MS},
};
enum { UNIT_COUNT = sizeof units / sizeof units[0] };

/* Each unit at most once, in this order. *next is where the search resumes. */
static const struct unit *find_unit(char letter, bool is_time, size_t *next)
{
    for (size_t i = *next; i < UNIT_COUNT; i++)
        if (units[i].letter == ascii_upper(letter) && units[i].is_time == is_time) {
            *next = i + 1;
            return &units[i];
        }
    return NULL;
}

static enum status check_period(const struct repeat *repeat, struct error *err)
{
    int64_t days = repeat->months * INT64_C(31) + repeat->days;
    if (days == 0 && repeat->elapsed_ms == 0)
        return fail_with_form("the period is empty", err);
    if (repeat->months > 12 * YEARS_MAX || days > (YEARS_MAX + 1) * INT64_C(366) ||
        repeat->elapsed_ms > (int64_t)SCHEDULE_EVERY_DAYS_MAX * DAY_SECONDS * SECOND_MS)
        return fail_with_form("the longest period is 10 years", err);
    return STATUS_OK;
}

static enum status parse_period(const char *text, size_t size, struct repeat *ret, struct error *err)
{
    size_t at = 1, next = 0;
    bool is_time = false, has_unit = false;
    if (size < 2 || ascii_upper(text[0]) != 'P')
        return fail_with_form("the last part is not a period such as PT1H or P1D", err);
    while (at < size) {
        int64_t value = 0;
        size_t begin = at;
        if (ascii_upper(text[at]) == 'T' && !is_time) {
            is_time = true;
            has_unit = false;
            at++;
            continue;
        }
        for (; at < size && text[at] >= '0' && text[at] <= '9' && value < COUNT_MAX; at++)
            value = value * 10 + (text[at] - '0');
        if (at < size && (text[at] == '.' || text[at] == ','))
            return fail_with_form("the period has a fraction; whole numbers are allowed", err);
        const struct unit *unit = at < size && at > begin ? find_unit(text[at], is_time, &next) : NULL;
        if (unit == NULL || value >= COUNT_MAX)
            return fail_with_form("the period is not understood; write PnYnMnWnDTnHnMnS", err);
        ret->months += (int32_t)(value > 12 * (YEARS_MAX + 1) ? 12 * (YEARS_MAX + 1) : value) * unit->months;
        ret->days += (int32_t)(value > 5000 ? 5000 : value) * unit->days; /* more is refused below */
        ret->elapsed_ms += value * unit->ms;
        has_unit = true;
        at++;
    }
    return has_unit ? check_period(ret, err) : fail_with_form("the period ends in T", err);
}

/* Reads an instant, or a date with or without a time on the clock of the zone. */
static enum status parse_start(const char *text, size_t size, const struct zone *zone, struct repeat *ret,
                               struct error *err)
{
    const enum status status = time_parse(text, size, &ret->start_ms, err);
    const bool has_date = size >= strlen("2027-03-15") && text[strlen("2027")] == '-';
    if (status == STATUS_OK || !has_date)
        return status;

    if (zone == NULL)
        return STATUS_OK;

    char local[JOB_SCHEDULE_TEXT_MAX + 1];
    struct when when = {.is_local = false};
    struct error ignored; /* the first error shows a valid form */
    (void)snprintf(local, sizeof local, "%.*s", (int)size, text);
    if (when_parse(local, zone, 0, WHEN_FUTURE, &when, &ignored) != STATUS_OK || !when.is_local)
        return status;

    ret->start_ms = when.at_ms;
    return STATUS_OK;
}

/* Refuses a start that has an offset and no seconds, and shows the schedule with them. Any other start passes. */
static enum status check_seconds(const char *text, const char *start, const char *period, const char *end,
                                 struct error *err)
{
    const int minutes_size = (int)strlen("2027-03-15T18:00");
    if (period - start <= minutes_size)
        return STATUS_OK;

    const char *offset = start + minutes_size;
    char instant[JOB_SCHEDULE_TEXT_MAX + sizeof ":00"];
    int64_t ignored_ms;
    struct error ignored;
    (void)snprintf(instant, sizeof instant, "%.*s:00%.*s", minutes_size, start, (int)(period - offset), offset);
    if (time_parse(instant, strlen(instant), &ignored_ms, &ignored) != STATUS_OK)
        return STATUS_OK;

    return error_set(err, STATUS_INVALID,
                     "repeating interval: a start with an offset needs seconds; write \"%.*s:00%.*s\"",
                     (int)(offset - text), text, (int)(end - offset), offset);
}

enum status repeat_parse(const char *text, size_t size, const struct zone *zone, struct repeat *ret, struct error *err)
{
    const char *start = memchr(text, '/', size), *end = text + size;
    const char *period = start != NULL ? memchr(start + 1, '/', (size_t)(end - start - 1)) : NULL;
    struct repeat repeat = {.kind = MEMBER_REPEAT};
    int64_t count = 0;
    if (start == NULL || period == NULL)
        return fail_with_form("a start and a period are needed", err);
    for (const char *digit = text + 1; digit < start && count < COUNT_MAX; digit++)
        count = count * 10 + (*digit - '0');
    if (start > text + 1 && (count == 0 || count > COUNT_MAX))
        return fail_with_form("the number after R is from 1 to 1000000000", err);
    if (ascii_upper(start[1]) == 'P')
        return fail_with_form("an end is not supported; write the start first", err);
    TRY(check_seconds(text, start + 1, period, end, err));
    enum status s = parse_start(start + 1, (size_t)(period - start - 1), zone, &repeat, err);
    if (s != STATUS_OK)
        return error_wrap(err, "repeating interval: start");
    if (repeat.start_ms < INSTANT_MS_MIN || repeat.start_ms > INSTANT_MS_MAX)
        return fail_with_form("the start is outside the years 1 to 9999", err);
    s = parse_period(period + 1, (size_t)(end - period - 1), &repeat, err);
    if (s != STATUS_OK)
        return s;
    repeat.count = (uint32_t)count;
    *ret = repeat;
    return STATUS_OK;
}

/* --- due times --- */

static int64_t floor_div(int64_t a, int64_t b)
{
    return a / b - (a % b < 0);
}

/* The start's local time, moved by k times the months and days; 31 January plus a month is the last day of February. */
static int64_t local_due_time(const struct repeat *repeat, int64_t local_start, int64_t k)
{
    int64_t day = floor_div(local_start, DAY_SECONDS), year;
    int month, day_of_month;
    civil_from_days(day, &year, &month, &day_of_month);
    int64_t months = year * 12 + (month - 1) + k * repeat->months;
    year = floor_div(months, 12);
    month = (int)(months - year * 12) + 1;
    if (day_of_month > month_length(year, month))
        day_of_month = month_length(year, month);
    return (days_from_civil(year, month, day_of_month) + k * repeat->days) * DAY_SECONDS +
           (local_start - day * DAY_SECONDS);
}

/* *ret_skipped: its local time does not exist, and dst_gap says that it does not run; *ret_ms is the end of the gap. */
static int64_t due_time_at(const struct schedule *schedule, const struct repeat *repeat, int64_t k, bool *ret_skipped)
{
    *ret_skipped = false;
    if (repeat->months == 0 && repeat->days == 0)
        return repeat->start_ms + k * repeat->elapsed_ms;
    int64_t start_s = floor_div(repeat->start_ms, SECOND_MS), found[2], gap_end;
    int64_t local = local_due_time(repeat, start_s + zone_offset(schedule->zone, start_s), k);
    int count = k == 0 ? 0 : local_time_find(schedule->zone, local, found, &gap_end);
    int64_t second = k == 0 ? start_s : gap_end; /* the start itself is an instant */
    if (count > 0)
        second = found[schedule->dst_overlap == DST_OVERLAP_SECOND ? count - 1 : 0];
    else
        *ret_skipped = k > 0 && schedule->dst_gap == DST_GAP_SKIP;
    return second * SECOND_MS + (repeat->start_ms - start_s * SECOND_MS) + k * repeat->elapsed_ms;
}

/* Above the number of due times up to any instant that a schedule can have. */
static int64_t due_times_until(const struct repeat *repeat, int64_t ms)
{
    int64_t least_ms = (repeat->months * INT64_C(28) + repeat->days) * DAY_SECONDS * SECOND_MS + repeat->elapsed_ms;
    return ms < repeat->start_ms ? 0 : (ms - repeat->start_ms) / least_ms + 2;
}

/* The first k whose due time lies after from_ms: due times never go back, so the distance is halved. */
bool repeat_next(const struct schedule *schedule, const struct repeat *repeat, int64_t from_ms, int64_t *ret_ms)
{
    bool skipped;
    int64_t k;
    BINARY_SEARCH(k, 0, due_times_until(repeat, from_ms), due_time_at(schedule, repeat, k, &skipped) > from_ms);
    for (; repeat->count == 0 || k < repeat->count; k++) {
        int64_t due_time_ms = due_time_at(schedule, repeat, k, &skipped);
        if (due_time_ms > INSTANT_MS_MAX)
            return false;
        if (skipped || due_time_ms <= from_ms)
            continue;
        *ret_ms = due_time_ms;
        return true;
    }
    return false;
}

void repeat_describe(const struct repeat *repeat, struct buffer *out)
{
    char start[TIME_TEXT_SIZE], elapsed[DURATION_TEXT_SIZE];
    const char *separator = "";
    time_format(repeat->start_ms, start);
    buffer_append_string(out, "every ");
    if (repeat->months > 0) {
        buffer_appendf(out, "%" PRId32 " month%s", repeat->months, repeat->months == 1 ? "" : "s");
        separator = ", ";
    }
    if (repeat->days > 0) {
        buffer_appendf(out, "%s%" PRId32 " day%s", separator, repeat->days, repeat->days == 1 ? "" : "s");
        separator = ", ";
    }
    if (repeat->elapsed_ms > 0) {
        duration_format(repeat->elapsed_ms, elapsed);
        buffer_appendf(out, "%s%s", separator, elapsed);
    }
    buffer_appendf(out, " from %s", start);
    if (repeat->count > 0)
        buffer_appendf(out, ", %" PRIu32 " time%s", repeat->count, repeat->count == 1 ? "" : "s");
}
