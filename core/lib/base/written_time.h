/* Times as people write them into files, and as date(1) prints them. Pure.
 *
 *   2030-01-07                        2030-01-07T09+01:00          Mon, 07 Jan 2030 09:00:00 +0100
 *   2030-01-07 09:00                  2030-01-07 09:00:00 +0100    Mon Jan  7 09:00:00 UTC 2030
 *   2030-01-07T09:00:00,5+01:00       2030-01-07 09:00 UTC         Mon Jan  7 09:00:00 AM +03 2030
 *
 * Abbreviations of zones other than UTC and GMT are refused, because CST and IST each mean several. */
#ifndef CHRONOS_LIB_BASE_WRITTEN_TIME_H
#define CHRONOS_LIB_BASE_WRITTEN_TIME_H

#include <stdbool.h>
#include <stdint.h>

struct written_time {
    int64_t ms;    /* since 1970-01-01T00:00:00 in UTC, or on the local clock */
    bool is_local; /* the text has no offset */
    bool is_date;  /* the text has no time of day: `ms` is the beginning of the day */
};

/* False for other text, for a day or time that does not exist, and for a wrong weekday. */
bool written_time_parse(const char *text, struct written_time *ret);

#endif
