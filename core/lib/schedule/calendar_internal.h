/* The compiled form of a calendar. */
#ifndef CHRONOS_LIB_SCHEDULE_CALENDAR_INTERNAL_H
#define CHRONOS_LIB_SCHEDULE_CALENDAR_INTERNAL_H

#include "lib/schedule/calendar.h"

struct day_range { /* days since 1970-01-01, both inside */
    int32_t first, last;
};
struct period {
    int64_t from_ms, to_ms;
};

struct calendar {
    const struct zone *zone;
    struct day_range *days; /* ascending, without overlap */
    struct period *periods; /* likewise */
    struct period *weekly;  /* likewise; from the beginning of Sunday on the local clock */
    struct period *hours;   /* like `weekly`, but without the entries of whole days */
    uint32_t day_count, weekly_count, period_count, hours_count;
    uint8_t whole_weekdays; /* of those entries; bit 0 is Sunday */
    uint32_t each_year[13]; /* bits 1 to 31 of months 1 to 12 */
};

#endif
