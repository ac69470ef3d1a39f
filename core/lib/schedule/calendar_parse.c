/* From the JSON of a calendar to its compiled form. Every refusal names the member. */
#include "lib/schedule/calendar_internal.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/schedule/schedule_internal.h"
#include "lib/schedule/zone_internal.h"

static enum status fail_at_item(struct error *err, const char *list, int index, const char *message)
{
    char field[ERROR_FIELD_SIZE];
    (void)snprintf(field, sizeof field, index < 0 ? "/%s" : "/%s/%d", list, index);
    return error_set_field(err, STATUS_INVALID, field, "%s", message);
}

/* --- a list of the document --- */

/* *ret_count 0: there is none, or it is empty. */
static enum status list_size(const cJSON *document, const char *name, int max, int *ret_count, struct error *err)
{
    const cJSON *list = json_get(document, name);
    char message[64];
    *ret_count = 0;
    if (list == NULL || cJSON_IsNull(list))
        return STATUS_OK;
    if (!cJSON_IsArray(list))
        return fail_at_item(err, name, -1, "must be a list");
    int count = cJSON_GetArraySize(list);
    (void)snprintf(message, sizeof message, "has %d members; at most %d are allowed", count, max);
    if (count > max)
        return fail_at_item(err, name, -1, message);
    *ret_count = count;
    return STATUS_OK;
}

static enum status reserve(void **ret, int count, size_t size, struct error *err)
{
    *ret = count > 0 ? calloc((size_t)count, size) : NULL;
    return count == 0 || *ret != NULL ? STATUS_OK : error_set(err, STATUS_NO_MEMORY, "out of memory for a calendar");
}

static int compare_periods(const void *a, const void *b)
{
    int64_t x = ((const struct period *)a)->from_ms, y = ((const struct period *)b)->from_ms;
    return (x > y) - (x < y);
}

static void merge_periods(struct period *periods, uint32_t *period_count)
{
    uint32_t count = 0;
    if (*period_count == 0)
        return;
    qsort(periods, *period_count, sizeof *periods, compare_periods);
    for (uint32_t i = 1; i < *period_count; i++) {
        struct period *last = &periods[count], next = periods[i];
        if (next.from_ms > last->to_ms)
            periods[++count] = next;
        else if (next.to_ms > last->to_ms)
            last->to_ms = next.to_ms;
    }
    *period_count = count + 1;
}

/* --- days --- */

/* Exactly `size` digits. */
static bool take_digits(const char **at, int size, int *ret)
{
    *ret = 0;
    for (int i = 0; i < size; i++, (*at)++) {
        if (**at < '0' || **at > '9')
            return false;
        *ret = *ret * 10 + (**at - '0');
    }
    return true;
}

static bool take_month_day(const char **at, int64_t year, int *ret_month, int *ret_day)
{
    return take_digits(at, 2, ret_month) && *(*at)++ == '-' && take_digits(at, 2, ret_day) && *ret_month >= 1 &&
           *ret_month <= 12 && *ret_day >= 1 && *ret_day <= month_length(year, *ret_month);
}

static bool take_date(const char **at, int32_t *ret)
{
    int year, month, day;
    if (!take_digits(at, 4, &year) || year < 1 || *(*at)++ != '-' || !take_month_day(at, year, &month, &day))
        return false;
    *ret = (int32_t)days_from_civil(year, month, day);
    return true;
}

/* 12-25, or 12-24/01-02, which continues past the end of the year. */
static bool parse_yearly(const char *text, struct calendar *calendar)
{
    enum { LEAP_YEAR = 2000 };
    int month, day;
    if (!take_month_day(&text, LEAP_YEAR, &month, &day))
        return false;
    int last_month = month, last_day = day;
    if (*text == '/' && (text++, !take_month_day(&text, LEAP_YEAR, &last_month, &last_day)))
        return false;
    for (;;) {
        calendar->each_year[month] |= UINT32_C(1) << day;
        if (month == last_month && day == last_day)
            return *text == '\0';
        day = day % month_length(LEAP_YEAR, month) + 1;
        month = day == 1 ? month % 12 + 1 : month;
    }
}

/* A yearly entry, 2027-12-24 or 2027-12-24/2028-01-02 */
static bool parse_day(const char *text, struct calendar *calendar)
{
    struct day_range *range = &calendar->days[calendar->day_count];
    if (strcspn(text, "-") == 2)
        return parse_yearly(text, calendar);
    if (!take_date(&text, &range->first))
        return false;
    range->last = range->first;
    if (*text == '/' && (text++, !take_date(&text, &range->last)))
        return false;
    calendar->day_count++;
    return *text == '\0' && range->last >= range->first;
}

static int compare_days(const void *a, const void *b)
{
    int32_t x = ((const struct day_range *)a)->first, y = ((const struct day_range *)b)->first;
    return (x > y) - (x < y);
}

static void merge_days(struct calendar *calendar)
{
    uint32_t count = 0;
    if (calendar->day_count == 0)
        return;
    qsort(calendar->days, calendar->day_count, sizeof *calendar->days, compare_days);
    for (uint32_t i = 1; i < calendar->day_count; i++) {
        struct day_range *last = &calendar->days[count], next = calendar->days[i];
        if (next.first > last->last + 1)
            calendar->days[++count] = next;
        else if (next.last > last->last)
            last->last = next.last;
    }
    calendar->day_count = count + 1;
}

/* Says what to write in place of a text that is no day. */
static const char *advice_on_day(const char *text)
{
    uint8_t weekdays = 0;
    struct error ignored;
    if (isalpha((unsigned char)text[0]) && weekdays_parse(text, strcspn(text, " "), &weekdays, &ignored) == STATUS_OK)
        return "days of the week belong in `weekly`, as in "
               "{\"days\": \"SAT,SUN\", \"from\": \"00:00\", \"to\": \"24:00\"}";
    if (strchr(text, ':') != NULL)
        return "hours need a beginning and an end, as in 10:15-10:30; in a document, they belong in `weekly` or `periods`";
    return "must be a day such as \"2027-12-24\" or \"12-25\" (each year), or a range such as "
           "\"2027-12-24/2028-01-02\" or \"12-24/01-02\"";
}

static enum status parse_days(const cJSON *document, struct calendar *calendar, struct error *err)
{
    int count, i = 0;
    const cJSON *item;
    enum status s = list_size(document, "days", CALENDAR_DAYS_MAX, &count, err);
    if (s == STATUS_OK)
        s = reserve((void **)&calendar->days, count, sizeof *calendar->days, err);
    if (s != STATUS_OK || count == 0)
        return s;
    cJSON_ArrayForEach(item, json_get(document, "days")) {
        struct error problem;
        const char *text = cJSON_IsString(item) ? item->valuestring : "";
        if (characters_check(text, strlen(text), &problem) != STATUS_OK)
            return fail_at_item(err, "days", i, problem.message);
        if (!parse_day(text, calendar))
            return fail_at_item(err, "days", i, advice_on_day(text));
        i++;
    }
    merge_days(calendar);
    return STATUS_OK;
}

/* --- weekly --- */

enum { WEEK_SECONDS = 7 * DAY_SECONDS, WINDOW_PERIODS_MAX = 8 /* one for each day; Saturday's may have two parts */ };

struct weekly_window { /* seconds of the day; to_s lies beyond it where the window ends on the next day */
    uint8_t weekdays;  /* on which it begins; bit 0 is Sunday */
    int32_t from_s, to_s;
};

/* 22:00 or 22:00:30; 24:00 is the end of the day. */
static bool parse_time_of_day(const cJSON *value, int32_t *ret_s)
{
    int hour, minute, second = 0;
    const char *at = cJSON_IsString(value) ? value->valuestring : "";
    if (!take_digits(&at, 2, &hour) || *at++ != ':' || !take_digits(&at, 2, &minute))
        return false;
    if (*at == ':' && (at++, !take_digits(&at, 2, &second)))
        return false;
    *ret_s = hour * 3600 + minute * 60 + second;
    return *at == '\0' && minute < 60 && second < 60 && *ret_s <= DAY_SECONDS;
}

static enum status parse_window(const cJSON *item, int index, struct weekly_window *ret, struct error *err)
{
    const cJSON *days = json_get(item, "days"), *member;
    struct error problem;
    *ret = (struct weekly_window){.weekdays = WEEKDAYS_ALL};
    cJSON_ArrayForEach(member, item)
        if (strcmp(member->string, "days") != 0 && strcmp(member->string, "from") != 0 &&
            strcmp(member->string, "to") != 0)
            return fail_at_item(err, "weekly", index, "has an unknown field; days, from and to are allowed");
    if (days != NULL && !cJSON_IsString(days))
        return fail_at_item(err, "weekly", index, "days must be text such as \"MON-FRI\"");
    if (days != NULL && weekdays_parse(days->valuestring, strlen(days->valuestring), &ret->weekdays, &problem)) {
        char text[sizeof problem.message];
        (void)snprintf(text, sizeof text, "%.140s; write days as SAT,SUN or MON-FRI, and hours as 09:00-17:00",
                       problem.message);
        return fail_at_item(err, "weekly", index, text);
    }
    if (!parse_time_of_day(json_get(item, "from"), &ret->from_s) ||
        !parse_time_of_day(json_get(item, "to"), &ret->to_s) || ret->from_s == DAY_SECONDS)
        return fail_at_item(err, "weekly", index, "needs from and to as times of day such as \"22:00\"");
    if (ret->from_s == ret->to_s)
        return fail_at_item(err, "weekly", index, "from and to are equal; 00:00 to 24:00 is a whole day");
    if (ret->to_s < ret->from_s)
        ret->to_s += DAY_SECONDS;
    return STATUS_OK;
}

static void add_window(struct period *periods, uint32_t *count, const struct weekly_window *window)
{
    for (int64_t day = 0; day < 7; day++) {
        const int64_t from_s = day * DAY_SECONDS + window->from_s, to_s = day * DAY_SECONDS + window->to_s;
        if ((window->weekdays >> day & 1) == 0)
            continue;
        periods[(*count)++] = (struct period){from_s * 1000, to_s * 1000};
        if (to_s > WEEK_SECONDS)
            periods[(*count)++] = (struct period){0, (to_s - WEEK_SECONDS) * 1000};
    }
}

static enum status parse_weekly(const cJSON *document, struct calendar *calendar, struct error *err)
{
    int count, i = 0;
    const cJSON *item;
    enum status s = list_size(document, "weekly", CALENDAR_WEEKLY_MAX, &count, err);
    if (s == STATUS_OK)
        s = reserve((void **)&calendar->weekly, count * WINDOW_PERIODS_MAX, sizeof *calendar->weekly, err);
    if (s == STATUS_OK)
        s = reserve((void **)&calendar->hours, count * WINDOW_PERIODS_MAX, sizeof *calendar->hours, err);
    if (s != STATUS_OK || count == 0)
        return s;
    cJSON_ArrayForEach(item, json_get(document, "weekly")) {
        struct weekly_window window;
        s = parse_window(item, i, &window, err);
        if (s != STATUS_OK)
            return s;
        add_window(calendar->weekly, &calendar->weekly_count, &window);
        if (window.from_s == 0 && window.to_s == DAY_SECONDS)
            calendar->whole_weekdays |= window.weekdays;
        else
            add_window(calendar->hours, &calendar->hours_count, &window);
        i++;
    }
    merge_periods(calendar->weekly, &calendar->weekly_count);
    merge_periods(calendar->hours, &calendar->hours_count);
    return STATUS_OK;
}

/* --- periods --- */

static bool parse_instant(const cJSON *value, int64_t *ret_ms)
{
    struct error ignored; /* the caller says what is allowed */
    return cJSON_IsString(value) &&
           time_parse(value->valuestring, strlen(value->valuestring), ret_ms, &ignored) == STATUS_OK;
}

static enum status parse_periods(const cJSON *document, struct calendar *calendar, struct error *err)
{
    int count, i = 0;
    const cJSON *item;
    enum status s = list_size(document, "periods", CALENDAR_PERIODS_MAX, &count, err);
    if (s == STATUS_OK)
        s = reserve((void **)&calendar->periods, count, sizeof *calendar->periods, err);
    if (s != STATUS_OK || count == 0)
        return s;
    cJSON_ArrayForEach(item, json_get(document, "periods")) {
        struct period *period = &calendar->periods[i];
        if (!parse_instant(json_get(item, "from"), &period->from_ms) ||
            !parse_instant(json_get(item, "to"), &period->to_ms))
            return fail_at_item(err, "periods", i, "needs from and to as times such as \"2027-01-01T00:00:00Z\"");
        if (period->to_ms <= period->from_ms)
            return fail_at_item(err, "periods", i, "ends before it begins");
        i++;
    }
    calendar->period_count = (uint32_t)count;
    merge_periods(calendar->periods, &calendar->period_count);
    return STATUS_OK;
}

enum status calendar_parse(const cJSON *document, const struct zone *zone, struct calendar **ret, struct error *err)
{
    struct calendar *calendar = calloc(1, sizeof *calendar);
    if (calendar == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a calendar");
    calendar->zone = zone;
    enum status s = parse_days(document, calendar, err);
    if (s == STATUS_OK)
        s = parse_weekly(document, calendar, err);
    if (s == STATUS_OK)
        s = parse_periods(document, calendar, err);
    if (s != STATUS_OK) {
        calendar_free(calendar);
        return s;
    }
    *ret = calendar;
    return STATUS_OK;
}
