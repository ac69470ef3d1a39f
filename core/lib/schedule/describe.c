/* A schedule in words. */
#include "lib/schedule/schedule_internal.h"

#include "lib/base/clock.h"

enum { TIMES_MAX = 6, LISTED_MAX = 10 };

static const char *const weekday_names[7] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                             "Thursday", "Friday", "Saturday"};
static const char *const month_names[13] = {"",     "January", "February",  "March",   "April",    "May",     "June",
                                            "July", "August",  "September", "October", "November", "December"};

static int bit_count(uint64_t bits)
{
    return __builtin_popcountll(bits);
}

/* Separates the items of "a, b and c". */
static void append_separator(struct buffer *out, int index, int count, const char *conjunction)
{
    if (index == 0)
        return;
    if (index < count - 1)
        buffer_append_string(out, ", ");
    else
        buffer_appendf(out, " %s ", conjunction);
}

/* Removes the lowest value, or four and more consecutive values at once. */
static uint64_t take_part(uint64_t bits, int *ret_first, int *ret_last)
{
    enum { ROW_MIN = 4 };
    int first = __builtin_ctzll(bits), last = first;
    while (last < 63 && (bits >> (last + 1) & 1) != 0)
        last++;
    *ret_first = first;
    *ret_last = last - first + 1 >= ROW_MIN ? last : first;
    return bits & ~(((UINT64_C(2) << *ret_last) - 1));
}

static void append_numbers(struct buffer *out, uint64_t bits)
{
    int first, last, count = 0, index = 0;
    for (uint64_t left = bits; left != 0; count++)
        left = take_part(left, &first, &last);
    while (bits != 0) {
        bits = take_part(bits, &first, &last);
        append_separator(out, index++, count, "and");
        buffer_appendf(out, last > first ? "%d to %d" : "%d", first, last);
    }
}

/* True for at least three consecutive values, which may wrap around at the end of [low, low + count). */
static bool is_run(uint64_t bits, int low, int count, int *ret_first, int *ret_last)
{
    int length = bit_count(bits);
    if (length < 3 || length == count)
        return false;
    for (int first = low; first < low + count; first++) {
        int run = 0;
        while (run < count && (bits >> (low + (first - low + run) % count) & 1) != 0)
            run++;
        if (run == length) {
            *ret_first = first;
            *ret_last = low + (first - low + length - 1) % count;
            return true;
        }
    }
    return false;
}

/* At least two values with the same distance, in a field that repeats after `count` values. */
struct steps {
    int first, last, step;
    bool is_even; /* the distance from the last value to the next first one is the same */
};

static bool is_stepped(uint64_t bits, int count, struct steps *ret)
{
    uint64_t expected = 0;
    if (bit_count(bits) < 2)
        return false;
    ret->first = __builtin_ctzll(bits);
    ret->last = 63 - __builtin_clzll(bits);
    ret->step = __builtin_ctzll(bits & (bits - 1)) - ret->first;
    ret->is_even = ret->first + count - ret->last == ret->step;
    for (int value = ret->first; value <= ret->last; value += ret->step)
        expected |= UINT64_C(1) << value;
    return expected == bits;
}

/* Too many values to list them. */
static bool is_long(uint64_t bits)
{
    return bit_count(bits) > LISTED_MAX;
}

static void append_names(struct buffer *out, uint64_t bits, int low, int count, int begin, const char *const *names,
                         const char *conjunction)
{
    int first, last, total = bit_count(bits), index = 0;
    if (is_run(bits, low, count, &first, &last)) {
        buffer_appendf(out, "%s to %s", names[first], names[last]);
        return;
    }
    for (int i = 0; i < count; i++) {
        int value = low + (begin - low + i) % count;
        if ((bits >> value & 1) == 0)
            continue;
        append_separator(out, index++, total, conjunction);
        buffer_append_string(out, names[value]);
    }
}

/* "at 09:00 and 17:00:30", for a few times. */
static void append_times(const struct cron *cron, struct buffer *out)
{
    int total = bit_count(cron->hours) * bit_count(cron->minutes) * bit_count(cron->seconds), index = 0;
    buffer_append_string(out, "at ");
    for (uint64_t hours = cron->hours; hours != 0; hours &= hours - 1) {
        for (uint64_t minutes = cron->minutes; minutes != 0; minutes &= minutes - 1) {
            for (uint64_t seconds = cron->seconds; seconds != 0; seconds &= seconds - 1) {
                append_separator(out, index++, total, "and");
                buffer_appendf(out, "%02d:%02d", __builtin_ctzll(hours), __builtin_ctzll(minutes));
                if (cron->seconds != 1)
                    buffer_appendf(out, ":%02d", __builtin_ctzll(seconds));
            }
        }
    }
}

/* "every second", "every 15 minutes from minute 5", "at minute 0 and 45". */
static void append_unit(struct buffer *out, uint64_t bits, const char *unit)
{
    struct steps steps;
    bool stepped = is_stepped(bits, 60, &steps) && (steps.is_even || is_long(bits));
    if (!stepped) {
        buffer_appendf(out, "at %s ", unit);
        append_numbers(out, bits);
        return;
    }
    if (steps.step == 1)
        buffer_appendf(out, "every %s", unit);
    else
        buffer_appendf(out, "every %d %ss", steps.step, unit);
    if (!steps.is_even)
        buffer_appendf(out, " from %s %d to %d", unit, steps.first, steps.last);
    else if (steps.first > 0)
        buffer_appendf(out, " from %s %d", unit, steps.first);
}

/* The hours in which something repeats. */
static void append_hours(const struct cron *cron, struct buffer *out)
{
    struct steps steps;
    int first, last;
    if (cron->hours == CRON_HOURS_ALL)
        return;
    if (is_run(cron->hours, 0, 24, &first, &last)) {
        buffer_appendf(out, " from %02d:00 to %02d:59", first, last);
    } else if (is_stepped(cron->hours, 24, &steps) && (steps.is_even || is_long(cron->hours))) {
        buffer_appendf(out, " in one hour out of %d", steps.step);
        if (steps.first > 0 || !steps.is_even)
            buffer_appendf(out, " from %02d:00", steps.first);
        if (!steps.is_even)
            buffer_appendf(out, " to %02d:59", steps.last);
    } else {
        buffer_append_string(out, " in hour ");
        append_numbers(out, cron->hours);
    }
}

/* One minute in several hours: "every 2 hours from 01:05". */
static void append_hourly(const struct cron *cron, struct buffer *out)
{
    struct steps steps;
    int first, last, minute = __builtin_ctzll(cron->minutes);
    if (cron->hours == CRON_HOURS_ALL) {
        buffer_append_string(out, "every hour");
        if (minute > 0)
            buffer_appendf(out, " at minute %d", minute);
    } else if (is_run(cron->hours, 0, 24, &first, &last)) {
        buffer_appendf(out, "every hour from %02d:%02d to %02d:%02d", first, minute, last, minute);
    } else if (is_stepped(cron->hours, 24, &steps) && (steps.is_even || is_long(cron->hours))) {
        buffer_appendf(out, "every %d hours", steps.step);
        if (steps.first > 0 || minute > 0 || !steps.is_even)
            buffer_appendf(out, " from %02d:%02d", steps.first, minute);
        if (!steps.is_even)
            buffer_appendf(out, " to %02d:%02d", steps.last, minute);
    } else {
        buffer_appendf(out, "at minute %d of hour ", minute);
        append_numbers(out, cron->hours);
    }
}

static void append_time_of_day(const struct cron *cron, struct buffer *out)
{
    if (bit_count(cron->hours) * bit_count(cron->minutes) * bit_count(cron->seconds) <= TIMES_MAX) {
        append_times(cron, out);
        return;
    }
    if (bit_count(cron->seconds) > 1) {
        append_unit(out, cron->seconds, "second");
        if (cron->minutes != CRON_SIXTY_ALL) {
            buffer_append_string(out, " of minute ");
            append_numbers(out, cron->minutes);
        }
        append_hours(cron, out);
        return;
    }
    if (bit_count(cron->minutes) == 1) {
        append_hourly(cron, out);
    } else {
        append_unit(out, cron->minutes, "minute");
        append_hours(cron, out);
    }
    if (cron->seconds != 1)
        buffer_appendf(out, " at second %d", __builtin_ctzll(cron->seconds));
}

/* Starts the next part of a phrase, joined by " or ". */
static void begin_part(struct buffer *out, int *part)
{
    buffer_append_string(out, (*part)++ == 0 ? "" : " or ");
}

static void append_business_days(const struct cron *cron, struct buffer *out)
{
    int part = 0;
    if (cron->days != 0) {
        begin_part(out, &part);
        buffer_appendf(out, "on business day%s ", bit_count(cron->days) > 1 ? "s" : "");
        append_numbers(out, cron->days);
        buffer_append_string(out, " of the month");
    }
    for (int n = 0; n < BUSINESS_DAYS_MAX; n++) {
        if ((cron->days_from_last >> n & 1) == 0)
            continue;
        begin_part(out, &part);
        if (n == 0)
            buffer_append_string(out, "on the last business day of the month");
        else
            buffer_appendf(out, "%d business day%s before the last business day of the month", n, n == 1 ? "" : "s");
    }
}

static void append_days(const struct cron *cron, struct buffer *out)
{
    struct steps steps;
    int first, last, part = 0;
    if ((cron->flags & CRON_BUSINESS_DAYS) != 0) {
        append_business_days(cron, out);
        return;
    }
    if (cron->days != 0) {
        begin_part(out, &part);
        if (is_run(cron->days, 1, 31, &first, &last) && first < last) {
            buffer_appendf(out, "on days %d to %d of the month", first, last);
        } else if (is_long(cron->days) && is_stepped(cron->days, 31, &steps)) {
            buffer_appendf(out, "every %d days from day %d to %d of the month", steps.step, steps.first, steps.last);
        } else {
            buffer_appendf(out, "on day%s ", bit_count(cron->days) > 1 ? "s" : "");
            append_numbers(out, cron->days);
            buffer_append_string(out, " of the month");
        }
    }
    for (int n = 0; n <= 30; n++) {
        if ((cron->days_from_last >> n & 1) == 0)
            continue;
        begin_part(out, &part);
        if (n == 0)
            buffer_append_string(out, "on the last day of the month");
        else
            buffer_appendf(out, "%d day%s before the last day of the month", n, n == 1 ? "" : "s");
    }
    for (int n = 0; n <= 31; n++) {
        if ((cron->nearest_weekdays >> n & 1) == 0)
            continue;
        begin_part(out, &part);
        if (n == 0)
            buffer_append_string(out, "on the last weekday of the month");
        else
            buffer_appendf(out, "on the weekday nearest to day %d", n);
    }
}

static void append_weekdays(const struct cron *cron, struct buffer *out, bool with_on)
{
    static const char *const order[6] = {"first", "second", "third", "fourth", "fifth", "last"};
    int first, last, part = 0;
    if (cron->weekdays != 0) {
        begin_part(out, &part);
        if (with_on && !is_run(cron->weekdays, 0, 7, &first, &last))
            buffer_append_string(out, "on ");
        append_names(out, cron->weekdays, 0, 7, 1, weekday_names, "and");
    }
    for (int bit = 0; bit < 42; bit++) {
        if ((cron->nth_weekdays >> bit & 1) == 0)
            continue;
        begin_part(out, &part);
        buffer_appendf(out, "%sthe %s %s of the month", with_on ? "on " : "", order[bit / 7], weekday_names[bit % 7]);
    }
}

static void append_date(const struct cron *cron, struct buffer *out)
{
    bool any_day = cron->days == CRON_DAYS_ALL, any_weekday = cron->weekdays == WEEKDAYS_ALL;
    bool either = (cron->flags & CRON_DAYS_EITHER) != 0;
    if (either ? any_day || any_weekday : any_day && any_weekday) {
        if (cron->months == CRON_MONTHS_ALL && !cron_is_interval(cron))
            buffer_append_string(out, " every day");
    } else if (either || (!any_day && !any_weekday)) {
        buffer_append_string(out, ", ");
        append_days(cron, out);
        buffer_append_string(out, either ? " or " : ", if that is ");
        append_weekdays(cron, out, either);
    } else {
        buffer_append_string(out, ", ");
        if (any_weekday)
            append_days(cron, out);
        else
            append_weekdays(cron, out, true);
    }
    if (cron->months != CRON_MONTHS_ALL) {
        buffer_append_string(out, ", in ");
        append_names(out, cron->months, 1, 12, 1, month_names, "and");
    }
}

static void append_member(const union member *member, struct buffer *out)
{
    char interval_text[DURATION_TEXT_SIZE], at_text[TIME_TEXT_SIZE];
    switch ((enum member_kind)member->kind) {
    case MEMBER_CRON:
        append_time_of_day(&member->cron, out);
        append_date(&member->cron, out);
        break;
    case MEMBER_EVERY:
        duration_format(member->every.interval_ms, interval_text);
        buffer_appendf(out, "every %s", interval_text);
        break;
    case MEMBER_AFTER:
        duration_format(member->every.interval_ms, interval_text);
        buffer_appendf(out, "%s after the end of the last run", interval_text);
        break;
    case MEMBER_AT:
        time_format(member->at.at_ms, at_text);
        buffer_appendf(out, "once at %s", at_text);
        break;
    case MEMBER_REPEAT:
        repeat_describe(&member->repeat, out);
        break;
    case MEMBER_MANUAL:
        duration_format(member->manual.delay_ms, interval_text);
        if (member->manual.delay_ms > 0)
            buffer_appendf(out, "%s after the host starts", interval_text);
        else
            buffer_append_string(out, member->manual.is_reboot ? "when the host starts" : "only when triggered");
        break;
    }
}

void schedule_describe(const struct schedule *schedule, struct buffer *out)
{
    for (uint8_t i = 0; i < schedule->count; i++) {
        buffer_append_string(out, i == 0 ? "" : "; and ");
        append_member(&schedule->members[i], out);
    }
}
