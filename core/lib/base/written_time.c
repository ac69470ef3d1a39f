#include "lib/base/written_time.h"

#include <string.h>
#include <strings.h>

#include "lib/base/clock.h"

enum { EPOCH_WEEKDAY = 4 };
static const int64_t day_ms = INT64_C(86400000);

/* Each take_ function moves `at` behind what it has read. */
struct reading {
    const char *at;
    int year, month, day, weekday; /* weekday from 0 for Sunday; -1: not given */
    int64_t time_ms, offset_ms;
    bool has_time, has_offset;
};

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool take_text(struct reading *r, const char *text)
{
    if (strncasecmp(r->at, text, strlen(text)) != 0)
        return false;
    r->at += strlen(text);
    return true;
}

static bool take_spaces(struct reading *r)
{
    const size_t size = strspn(r->at, " ");
    r->at += size;
    return size > 0;
}

static bool take_number(struct reading *r, int least_digits, int most_digits, int most, int *ret)
{
    int digits = 0, value = 0;
    for (; digits < most_digits && is_digit(*r->at); digits++)
        value = value * 10 + (*r->at++ - '0');
    *ret = value;
    return digits >= least_digits && value <= most;
}

/* `names` has three letters for each. Returns the index, or -1. */
static int take_name(struct reading *r, const char *names)
{
    for (const char *name = names; *name != '\0'; name += 3)
        if (strncasecmp(r->at, name, 3) == 0) {
            r->at += 3;
            return (int)(name - names) / 3;
        }
    return -1;
}

static bool take_month(struct reading *r)
{
    r->month = take_name(r, "janfebmaraprmayjunjulaugsepoctnovdec") + 1;
    return r->month > 0;
}

static bool take_fraction(struct reading *r)
{
    const char *first = r->at;
    for (int64_t unit_ms = 100; is_digit(*r->at); unit_ms /= 10)
        r->time_ms += unit_ms * (*r->at++ - '0');
    return r->at > first;
}

/* "09", "09:00", "09:00:00,5", "09:00:00 PM" */
static bool take_time(struct reading *r)
{
    int hour, minute = 0, second = 0;
    if (!take_number(r, 1, 2, 23, &hour) || (take_text(r, ":") && !take_number(r, 2, 2, 59, &minute)))
        return false;
    if (take_text(r, ":") &&
        (!take_number(r, 2, 2, 59, &second) || ((take_text(r, ".") || take_text(r, ",")) && !take_fraction(r))))
        return false;
    const bool is_pm = take_text(r, " pm"), has_half = is_pm || take_text(r, " am");
    if (has_half && (hour < 1 || hour > 12))
        return false;
    if (has_half)
        hour = hour % 12 + (is_pm ? 12 : 0);
    r->time_ms += ((hour * 60 + minute) * 60 + second) * INT64_C(1000);
    return r->has_time = true;
}

/* "Z", "UTC", "+01", "+0100", "+01:00" */
static bool take_offset(struct reading *r)
{
    int hour, minute = 0;
    r->has_offset = true;
    if (take_text(r, "z") || take_text(r, "utc") || take_text(r, "gmt"))
        return true;
    const int sign = take_text(r, "+") ? 1 : take_text(r, "-") ? -1 : 0;
    if (sign == 0 || !take_number(r, 2, 2, 23, &hour) ||
        ((take_text(r, ":") || is_digit(*r->at)) && !take_number(r, 2, 2, 59, &minute)))
        return false;
    r->offset_ms = sign * (hour * 60 + minute) * INT64_C(60000);
    return true;
}

static bool take_time_and_offset(struct reading *r)
{
    if (!take_time(r))
        return false;
    (void)take_spaces(r); /* they are optional */
    return *r->at == '\0' || take_offset(r);
}

static bool take_iso(struct reading *r)
{
    return take_number(r, 4, 4, 9999, &r->year) && take_text(r, "-") && take_number(r, 2, 2, 12, &r->month) &&
           take_text(r, "-") && take_number(r, 2, 2, 31, &r->day) &&
           (*r->at == '\0' || ((take_text(r, "t") || take_spaces(r)) && take_time_and_offset(r)));
}

/* After the weekday: "07 Jan 2030 09:00:00 +0100" */
static bool take_day_first(struct reading *r)
{
    return take_number(r, 1, 2, 31, &r->day) && take_spaces(r) && take_month(r) && take_spaces(r) &&
           take_number(r, 4, 4, 9999, &r->year) && take_spaces(r) && take_time_and_offset(r);
}

/* After the weekday: "Jan  7 09:00:00 UTC 2030" */
static bool take_month_first(struct reading *r)
{
    return take_month(r) && take_spaces(r) && take_number(r, 1, 2, 31, &r->day) && take_spaces(r) && take_time(r) &&
           take_spaces(r) && take_offset(r) && take_spaces(r) && take_number(r, 4, 4, 9999, &r->year);
}

static bool take_all(struct reading *r)
{
    r->weekday = take_name(r, "sunmontuewedthufrisat");
    if (r->weekday < 0)
        return take_iso(r);
    (void)take_text(r, ","); /* only date -R writes it */
    return take_spaces(r) && (is_digit(*r->at) ? take_day_first(r) : take_month_first(r));
}

bool written_time_parse(const char *text, struct written_time *ret)
{
    struct reading r = {.at = text};
    int64_t year;
    int month, day;
    if (!take_all(&r) || *r.at != '\0' || r.year < 1 || r.month < 1 || r.day < 1)
        return false;
    const int64_t days = days_from_civil(r.year, r.month, r.day);
    civil_from_days(days, &year, &month, &day);
    if (day != r.day || (r.weekday >= 0 && (days + EPOCH_WEEKDAY - r.weekday) % 7 != 0))
        return false;
    *ret = (struct written_time){
        .ms = days * day_ms + r.time_ms - r.offset_ms, .is_local = !r.has_offset, .is_date = !r.has_time};
    return true;
}
