#include "model/holidays/icalendar_time.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"

bool ics_time_parse(const char *text, size_t size, struct ics_time *ret)
{
    enum { DATE_SIZE = 8, LOCAL_SIZE = 15 };
    char whole[TIME_TEXT_SIZE];
    struct error ignored;
    int64_t ms;
    const bool is_date = size == DATE_SIZE, is_utc = size == LOCAL_SIZE + 1 && text[LOCAL_SIZE] == 'Z';
    if (!is_date && ((size != LOCAL_SIZE && !is_utc) || text[DATE_SIZE] != 'T'))
        return false;
    const char *time = is_date ? "000000" : text + DATE_SIZE + 1;
    (void)snprintf(whole, sizeof whole, "%.4s-%.2s-%.2sT%.2s:%.2s:%.2sZ", text, text + 4, text + 6, time, time + 2,
                   time + 4);
    if (time_parse(whole, strlen(whole), &ms, &ignored) != STATUS_OK)
        return false;
    const int64_t seconds = ms / 1000, day = seconds / ICS_DAY_SECONDS - (seconds % ICS_DAY_SECONDS < 0);
    *ret = (struct ics_time){day, (int32_t)(seconds - day * ICS_DAY_SECONDS), is_date, is_utc};
    return true;
}

int64_t ics_time_day(struct ics_time time)
{
    enum { EARLIEST_MIDNIGHT_S = 11 * 3600 }; /* of UTC+13; so it is right from UTC-10 to there */
    return time.day + (time.is_utc && time.second >= EARLIEST_MIDNIGHT_S);
}

bool ics_duration_parse(const char *text, struct ics_duration *ret)
{
    enum { DIGITS_MAX = 9 };
    struct ics_duration sum = {0, 0};
    const char *units = "WD"; /* those that may still come */
    text += *text == '+';
    if (*text != 'P')
        return false;
    text++;
    for (bool is_time = false;;) {
        if (*text == 'T' && !is_time) {
            is_time = true;
            units = "HMS";
            text++;
        }
        const size_t digits = strspn(text, "0123456789");
        const char unit = text[digits];
        if (digits == 0 || digits > DIGITS_MAX || unit == '\0' || strchr(units, unit) == NULL)
            return false;
        const int64_t number = strtol(text, NULL, 10);
        sum.days += number * (unit == 'W' ? 7 : unit == 'D');
        sum.seconds += number * (unit == 'H' ? 3600 : unit == 'M' ? 60 : unit == 'S');
        units = strchr(units, unit) + 1;
        text += digits + 1;
        if (*text == '\0')
            break;
    }
    *ret = sum;
    return true;
}
