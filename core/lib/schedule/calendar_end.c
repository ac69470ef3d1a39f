#include "lib/schedule/calendar_end.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"

enum {
    DATE_LENGTH = CALENDAR_DATE_SIZE - 1,
    DAY_MS = 24 * 3600 * 1000,
    WEEK_DAYS = 7,
    YEAR_DAYS_MAX = 53 * WEEK_DAYS, /* between two dates of a yearly rule */
    REPEATS_DAYS_MIN = 3 * 365,     /* a list can look like rules for so long, if its holidays happen not to move */
};

/* An entry with a year, in days since 1970. */
struct span {
    int32_t first, last;
};

struct spans {
    struct span *items; /* ascending by `first` */
    uint32_t count;
};

/* --- the entries --- */

static bool read_day(const char *text, int32_t *ret)
{
    if (text == NULL || strlen(text) < DATE_LENGTH)
        return false;

    char midnight[TIME_TEXT_SIZE];
    int64_t midnight_ms = 0;
    struct error ignored;
    (void)snprintf(midnight, sizeof midnight, "%.*sT00:00:00Z", DATE_LENGTH, text);
    const enum status status = time_parse(midnight, strlen(midnight), &midnight_ms, &ignored);
    *ret = (int32_t)(midnight_ms / DAY_MS);
    return status == STATUS_OK;
}

static void add_entry(struct spans *spans, const char *from, const char *to)
{
    struct span span;
    if (read_day(from, &span.first) && read_day(to, &span.last))
        spans->items[spans->count++] = span;
}

static int compare_spans(const void *a, const void *b)
{
    const int32_t x = ((const struct span *)a)->first;
    const int32_t y = ((const struct span *)b)->first;
    return (x > y) - (x < y);
}

static void read_spans(const cJSON *document, struct spans *spans)
{
    const cJSON *entry = NULL;
    cJSON_ArrayForEach(entry, json_get(document, "days")) {
        const char *text = cJSON_IsString(entry) ? entry->valuestring : "";
        const char *slash = strchr(text, '/');
        add_entry(spans, text, slash != NULL ? slash + 1 : text);
    }
    cJSON_ArrayForEach(entry, json_get(document, "periods"))
        add_entry(spans, json_get_string(entry, "from"), json_get_string(entry, "to"));
    qsort(spans->items, spans->count, sizeof *spans->items, compare_spans);
}

static bool has_day(const struct spans *spans, int64_t day)
{
    const struct span key = {.first = (int32_t)day};
    return bsearch(&key, spans->items, spans->count, sizeof key, compare_spans) != NULL;
}

/* --- the dates of rules --- */

/* Whether an entry begins so many years after this day, on the same day of the month, or on the same weekday less than
 * a week from there. `years` may be negative. Easter moves by more than a week each year. */
static bool returns_after(const struct spans *spans, int32_t day, int64_t years)
{
    int64_t year = 0;
    int month = 0;
    int day_of_month = 0;
    civil_from_days(day, &year, &month, &day_of_month);
    const int64_t same_date = days_from_civil(year + years, month, 1) + day_of_month - 1;
    const int64_t same_weekday = same_date - ((same_date - day) % WEEK_DAYS + WEEK_DAYS) % WEEK_DAYS;
    if (has_day(spans, same_date) || has_day(spans, same_weekday))
        return true;
    if (same_weekday != same_date && has_day(spans, same_weekday + WEEK_DAYS))
        return true;

    /* The last day of February. */
    const bool ends_month = month == 2 && days_from_civil(year, 3, 1) == day + 1;
    return ends_month && has_day(spans, days_from_civil(year + years, 3, 1) - 1);
}

/* Whether this day has a successor, or is the last one of a rule that reaches the end of the calendar. Some rules are
 * due only every fourth year. */
static bool is_repeated(const struct spans *spans, int32_t day)
{
    static const int64_t periods[] = {1, 4};
    const int32_t days_left = spans->items[spans->count - 1].first - day;
    for (size_t i = 0; i < sizeof periods / sizeof *periods; i++) {
        const bool is_last = days_left < periods[i] * YEAR_DAYS_MAX;
        if (returns_after(spans, day, periods[i]) || (is_last && returns_after(spans, day, -periods[i])))
            return true;
    }
    return false;
}

/* A rule is expanded only from last year on, but its first date is stored even if it is decades older. */
static bool may_begin_rule(const struct spans *spans, int32_t day)
{
    const int64_t years = (spans->items[spans->count - 1].first - day) * INT64_C(4) / (4 * 365 + 1);
    return returns_after(spans, day, years) && returns_after(spans, day, years - 1);
}

/* Finds the last day of the entries that belong to no rule. False: no rules go on long after it, or there is at most
 * one such entry, which is meant to end. */
static bool find_listed_end(const struct spans *spans, int32_t last_day, int32_t *ret_day)
{
    uint32_t listed_count = 0;
    *ret_day = INT32_MIN;
    for (const struct span *span = spans->items; span < spans->items + spans->count; span++) {
        if (is_repeated(spans, span->first) || may_begin_rule(spans, span->first))
            continue;
        listed_count++;
        if (span->last > *ret_day)
            *ret_day = span->last;
    }
    return listed_count > 1 && last_day - *ret_day > REPEATS_DAYS_MIN;
}

/* --- the end --- */

static void set_date(struct calendar_end *end, int32_t day, const cJSON *document)
{
    char midnight[TIME_TEXT_SIZE];
    time_format((int64_t)day * DAY_MS, midnight);
    memcpy(end->date, midnight, DATE_LENGTH);
    end->day = day;
    end->is_dismissed = json_has_string(document, "dismissed_end", end->date);
}

struct calendar_end calendar_end_of(const cJSON *document)
{
    const int count =
        cJSON_GetArraySize(json_get(document, "days")) + cJSON_GetArraySize(json_get(document, "periods"));
    auto_free struct span *items = calloc((size_t)count + 1, sizeof *items);
    struct spans spans = {.items = items};
    if (items != NULL)
        read_spans(document, &spans);
    if (spans.count == 0)
        return (struct calendar_end){.entry_count = 0};

    int32_t last_day = INT32_MIN;
    for (uint32_t i = 0; i < spans.count; i++)
        if (items[i].last > last_day)
            last_day = items[i].last;
    struct calendar_end end = {.entry_count = spans.count, .is_single_date = items[0].first == last_day};
    set_date(&end, last_day, document);

    int32_t listed_day = 0;
    if (end.is_dismissed || !find_listed_end(&spans, last_day, &listed_day))
        return end;

    struct calendar_end listed = {.entry_count = spans.count, .has_later_repeats = true};
    set_date(&listed, listed_day, document);
    return listed.is_dismissed ? end : listed;
}

int64_t calendar_end_days_left(const struct calendar_end *end, int64_t now_ms)
{
    return end->day - now_ms / DAY_MS;
}

bool calendar_end_is_near(const struct calendar_end *end, int64_t now_ms)
{
    return end->date[0] != '\0' && !end->is_dismissed && calendar_end_days_left(end, now_ms) <= CALENDAR_NEAR_DAYS;
}
