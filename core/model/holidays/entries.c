#include "model/holidays/entries.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/limits.h"
#include "lib/schedule/calendar_end.h"
#include "lib/schedule/when.h"

enum { TEXT_SIZE = 64 };

/* Appends an entry unless the list has it; takes `entry`. */
static enum status append(cJSON *calendar, const char *list_name, cJSON *entry, struct error *err)
{
    cJSON *list = json_get(calendar, list_name);
    const cJSON *present;
    if (entry == NULL)
        return error_no_memory(err);
    if (!cJSON_IsArray(list)) {
        cJSON_DeleteItemFromObjectCaseSensitive(calendar, list_name);
        list = cJSON_AddArrayToObject(calendar, list_name);
    }
    if (cJSON_GetArraySize(list) > CALENDAR_DAYS_MAX) { /* bounds the search below */
        cJSON_Delete(entry);
        return error_set(err, STATUS_TOO_LARGE, "a calendar has at most %d days, %d weekly windows and %d periods",
                         CALENDAR_DAYS_MAX, CALENDAR_WEEKLY_MAX, CALENDAR_PERIODS_MAX);
    }
    cJSON_ArrayForEach(present, list) {
        if (!cJSON_Compare(present, entry, true))
            continue;
        cJSON_Delete(entry);
        return STATUS_OK;
    }
    if (list != NULL && cJSON_AddItemToArray(list, entry))
        return STATUS_OK;
    cJSON_Delete(entry);
    return error_no_memory(err);
}

/* An object with the members `from` and `to`, and `days` unless that is NULL. */
static cJSON *make_window(const char *days, const char *from, const char *to)
{
    cJSON *window = cJSON_CreateObject();
    if ((days == NULL || cJSON_AddStringToObject(window, "days", days) != NULL) &&
        cJSON_AddStringToObject(window, "from", from) != NULL && cJSON_AddStringToObject(window, "to", to) != NULL)
        return window;
    cJSON_Delete(window);
    return NULL;
}

/* --- weekly --- */

/* "22:00-06:00" */
static bool is_hours(const char *text)
{
    const char *dash = strchr(text, '-');
    return dash != NULL && strchr(text, ':') != NULL && text[strspn(text, "0123456789:-")] == '\0' &&
           strchr(dash + 1, '-') == NULL;
}

/* `days` or `hours` may be NULL: each day, or the whole day. */
static enum status add_weekly(cJSON *calendar, const char *days, const char *hours, struct error *err)
{
    char from[TEXT_SIZE] = "00:00";
    const char *to = hours != NULL ? strchr(hours, '-') + 1 : "24:00";
    if (hours != NULL)
        (void)snprintf(from, sizeof from, "%.*s", (int)(to - 1 - hours), hours);
    return append(calendar, "weekly", make_window(days, from, to), err);
}

/* "MON-FRI 22:00-06:00", or "MON-FRI" with the next word "22:00-06:00". */
static enum status take_weekly(cJSON *calendar, const char *word, const char *next, bool *ret_took_next,
                               struct error *err)
{
    char days[TEXT_SIZE];
    const char *space = strrchr(word, ' ');
    if (is_hours(word))
        return add_weekly(calendar, NULL, word, err);
    if (space != NULL && is_hours(space + 1)) {
        (void)snprintf(days, sizeof days, "%.*s", (int)(space - word), word);
        return add_weekly(calendar, days, space + 1, err);
    }
    *ret_took_next = next != NULL && is_hours(next);
    return add_weekly(calendar, word, *ret_took_next ? next : NULL, err);
}

/* --- periods --- */

/* "2027-01-10 22:00/04:00": the end may lack its day. */
static enum status take_period(cJSON *calendar, const char *word, const struct calendar_words *words, struct error *err)
{
    const char *slash = strchr(word, '/');
    char text[TEXT_SIZE], from_text[TIME_TEXT_SIZE], to_text[TIME_TEXT_SIZE];
    struct when from, to;
    (void)snprintf(text, sizeof text, "%.*s", (int)(slash - word), word);
    enum status status = when_parse(text, words->zone, words->now_ms, WHEN_FUTURE, &from, err);
    if (status == STATUS_OK)
        status = when_parse(slash + 1, words->zone, from.at_ms, WHEN_FUTURE, &to, err);
    if (status != STATUS_OK)
        return status;
    time_format(from.at_ms, from_text);
    time_format(to.at_ms, to_text);
    return append(calendar, "periods", make_window(NULL, from_text, to_text), err);
}

/* --- all --- */

static bool is_period(const char *word)
{
    return strchr(word, '/') != NULL && strchr(word, ':') != NULL;
}

enum status calendar_put_entries(cJSON *calendar, const struct calendar_words *words, bool add, struct error *err)
{
    static const char *const lists[] = {"days", "weekly", "periods"};
    enum status status = STATUS_OK;
    for (int i = 0; i < 3 && !add; i++)
        cJSON_DeleteItemFromObjectCaseSensitive(calendar, lists[i]);
    for (size_t i = 0; i < words->count && status == STATUS_OK; i++) {
        const char *word = words->list[i], *next = i + 1 < words->count ? words->list[i + 1] : NULL;
        bool took_next = false;
        if (is_period(word))
            status = take_period(calendar, word, words, err);
        else if (isalpha((unsigned char)word[0]) || is_hours(word))
            status = take_weekly(calendar, word, next, &took_next, err);
        else
            status = append(calendar, "days", cJSON_CreateString(word), err);
        i += took_next;
    }
    return status;
}

enum status calendar_put_list(cJSON *calendar, const cJSON *words, const struct zone *zone, int64_t now_ms, bool add,
                              struct error *err)
{
    auto_free const char **list = calloc((size_t)cJSON_GetArraySize(words) + 1, sizeof *list);
    if (list == NULL)
        return error_no_memory(err);

    size_t count = 0;
    const cJSON *word = NULL;
    cJSON_ArrayForEach(word, words)
        list[count++] = word->valuestring;
    return calendar_put_entries(calendar, &(struct calendar_words){list, count, zone, now_ms}, add, err);
}

static int count_ranges(const cJSON *days)
{
    int count = 0;
    const cJSON *entry = NULL;
    cJSON_ArrayForEach(entry, days)
        count += cJSON_IsString(entry) && strchr(entry->valuestring, '/') != NULL;
    return count;
}

void calendar_describe(const cJSON *calendar, char *out, size_t out_size)
{
    const cJSON *days = json_get(calendar, "days");
    const int range_count = count_ranges(days);
    const struct {
        int count;
        const char *noun;
    } kinds[] = {{cJSON_GetArraySize(days) - range_count, "day"},
                 {range_count, "date range"},
                 {cJSON_GetArraySize(json_get(calendar, "weekly")), "weekly window"},
                 {cJSON_GetArraySize(json_get(calendar, "periods")), "period"}};

    size_t size = 0;
    (void)snprintf(out, out_size, "empty");
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (kinds[i].count > 0 && size < out_size)
            size += (size_t)snprintf(out + size, out_size - size, "%s%d %s%s", size > 0 ? ", " : "", kinds[i].count,
                                     kinds[i].noun, kinds[i].count == 1 ? "" : "s");
}

bool calendar_last_date(const cJSON *calendar, int64_t now_ms, char out[CALENDAR_LAST_DATE_SIZE])
{
    const struct calendar_end end = calendar_end_of(calendar);
    const bool is_near = calendar_end_is_near(&end, now_ms);
    const int days = (int)calendar_end_days_left(&end, now_ms);
    if (!is_near)
        (void)snprintf(out, CALENDAR_LAST_DATE_SIZE, "%s", end.date);
    else if (days <= 0)
        (void)snprintf(out, CALENDAR_LAST_DATE_SIZE, "%s (%s)", end.date, days < 0 ? "past" : "today");
    else
        (void)snprintf(out, CALENDAR_LAST_DATE_SIZE, "%s (in %d day%s)", end.date, days, days == 1 ? "" : "s");
    return is_near;
}
