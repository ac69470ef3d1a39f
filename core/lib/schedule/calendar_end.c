#include "lib/schedule/calendar_end.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/json_get.h"

enum { DATE_LENGTH = CALENDAR_DATE_SIZE - 1, YEAR_LENGTH = 4, DAY_MS = 24 * 3600 * 1000 };

/* The texts begin with their date. NULL: no entry has one yet. */
struct date_range {
    const char *first, *last;
    uint32_t entry_count;
};

static bool begins_with_date(const char *text)
{
    return text != NULL && strlen(text) >= DATE_LENGTH && text[YEAR_LENGTH] == '-';
}

static void add_entry(struct date_range *range, const char *from, const char *to)
{
    if (!begins_with_date(from) || !begins_with_date(to))
        return;

    range->entry_count++;
    if (range->first == NULL || strncmp(from, range->first, DATE_LENGTH) < 0)
        range->first = from;
    if (range->last == NULL || strncmp(to, range->last, DATE_LENGTH) > 0)
        range->last = to;
}

struct calendar_end calendar_end_of(const cJSON *document)
{
    struct date_range range = {.entry_count = 0};
    const cJSON *entry = NULL;
    cJSON_ArrayForEach(entry, json_get(document, "days")) {
        const char *text = cJSON_IsString(entry) ? entry->valuestring : "";
        const char *slash = strchr(text, '/');
        add_entry(&range, text, slash != NULL ? slash + 1 : text);
    }
    cJSON_ArrayForEach(entry, json_get(document, "periods"))
        add_entry(&range, json_get_string(entry, "from"), json_get_string(entry, "to"));

    struct calendar_end end = {.entry_count = range.entry_count};
    if (range.first == NULL || range.last == NULL)
        return end;

    char midnight[TIME_TEXT_SIZE];
    int64_t midnight_ms = 0;
    struct error ignored;
    (void)snprintf(midnight, sizeof midnight, "%.*sT00:00:00Z", DATE_LENGTH, range.last);
    if (time_parse(midnight, strlen(midnight), &midnight_ms, &ignored) != STATUS_OK)
        return end;

    memcpy(end.date, midnight, DATE_LENGTH);
    end.day = midnight_ms / DAY_MS;
    end.is_single_date = strncmp(range.first, range.last, DATE_LENGTH) == 0;
    return end;
}

int64_t calendar_end_days_left(const struct calendar_end *end, int64_t now_ms)
{
    return end->day - now_ms / DAY_MS;
}

bool calendar_end_is_near(const struct calendar_end *end, int64_t now_ms)
{
    return end->date[0] != '\0' && calendar_end_days_left(end, now_ms) <= CALENDAR_NEAR_DAYS;
}
