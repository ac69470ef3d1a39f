/* Computes the minutes at which another scheduler starts a line: how it reads the five fields, and what it does when
 * the clock changes. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_READING_H
#define CHRONOS_LIB_CRONTAB_READING_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/schedule/zone.h"

enum reading_rules {
    READING_CRON,       /* Debian's cron: runs fixed times that the clock skips later, and does not repeat them */
    READING_KUBERNETES, /* whenever the local time matches */
};

/* Sets of values as bits: bit 0 of `weekdays` is Sunday; bit 0 of `days` and `months` is unused. */
struct cron_reading {
    enum reading_rules rules;
    uint64_t minutes;
    uint32_t hours, days;
    uint16_t months;
    uint8_t weekdays;
    bool either_day;  /* a match of one of the two day fields is enough */
    bool by_interval; /* cron: minute or hour begins with "*", so that a change of the clock has no special effect */
};

/* The first start strictly after from_ms; false if there is none within `years`. */
bool cron_reading_next(const struct cron_reading *reading, const struct zone *zone, int64_t from_ms, int years,
                       int64_t *ret_ms);

/* How often cron starts the line at one of its starts: at the end of an hour that the clock skips, also once for each
 * fixed time in that hour. */
uint32_t cron_reading_count(const struct cron_reading *reading, const struct zone *zone, int64_t start_ms);

/* False for "0 0 30 2 *". */
bool cron_reading_ever_starts(const struct cron_reading *reading);

#endif
