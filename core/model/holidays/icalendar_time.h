/* Dates, times and durations of iCalendar (RFC 5545, 3.3.4 to 3.3.6). Pure. */
#ifndef CHRONOS_MODEL_HOLIDAYS_ICALENDAR_TIME_H
#define CHRONOS_MODEL_HOLIDAYS_ICALENDAR_TIME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ICS_DAY_SECONDS = 86400 };

struct ics_time {
    int64_t day;    /* since 1970-01-01 */
    int32_t second; /* of that day */
    bool is_date, is_utc;
};
/* 20271225, 20271225T090000 or 20271225T090000Z. False: something else, or a day that does not exist. */
bool ics_time_parse(const char *text, size_t size, struct ics_time *ret);
/* The day that a time names in an all-day event. Outlook writes the local midnight in UTC. */
int64_t ics_time_day(struct ics_time time);

struct ics_duration {
    int64_t days, seconds; /* days count on the local clock */
};
/* P1W, P2D, PT1H30M. False: something else, or negative. */
bool ics_duration_parse(const char *text, struct ics_duration *ret);

#endif
