/* The last date of a calendar: after it, the calendar knows no further holidays or terms. Pure functions.
 *
 * A file of holidays can list its movable days for a few years, and have rules that go on for ten. The calendar stores
 * only dates, so a rule is recognized by its dates: they return on the same day of the month, or on the same weekday of
 * the same week. If only such dates follow the last listed one, that is the calendar's last date. */
#ifndef CHRONOS_LIB_SCHEDULE_CALENDAR_END_H
#define CHRONOS_LIB_SCHEDULE_CALENDAR_END_H

#include <cjson/cJSON.h>
#include <stdbool.h>
#include <stdint.h>

enum { CALENDAR_DATE_SIZE = sizeof "2027-01-31", CALENDAR_NEAR_DAYS = 60 };

struct calendar_end {
    char date[CALENDAR_DATE_SIZE]; /* "": no entry has a date with a year */
    int64_t day;                   /* the same, in days since 1970 */
    uint32_t entry_count;          /* of those with such a date */
    bool is_single_date;           /* they all lie within one date */
    bool has_later_repeats;        /* the dates of rules go on after `date` */
    bool is_dismissed;             /* the calendar's `dismissed_end` is this date */
};

/* Reads the document of a calendar. Once the end of its listed dates is dismissed, it ends with its rules. */
struct calendar_end calendar_end_of(const cJSON *document);
/* Returns the days from the UTC date of `now_ms` to the last date. It is negative after that date. */
int64_t calendar_end_days_left(const struct calendar_end *end, int64_t now_ms);
/* Whether the last date is at most CALENDAR_NEAR_DAYS away or has passed, and is not dismissed. */
bool calendar_end_is_near(const struct calendar_end *end, int64_t now_ms);

#endif
