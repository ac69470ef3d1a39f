/* Reads an OnCalendar expression (systemd.time(7)), and writes a schedule with the same times. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_SYSTEMD_CALENDAR_H
#define CHRONOS_LIB_CRONTAB_SYSTEMD_CALENDAR_H

#include <stdbool.h>

#include "lib/base/error.h"

enum { ON_CALENDAR_SCHEDULE_SIZE = 640, ON_CALENDAR_ZONE_SIZE = 64 };

struct on_calendar {
    char schedule[ON_CALENDAR_SCHEDULE_SIZE]; /* for `day_match: all` and `dst_gap: skip` */
    char zone[ON_CALENDAR_ZONE_SIZE];         /* not checked; "": that of the machine */
    bool has_both_days;                       /* `day_match` matters */
    bool is_hourly;                           /* it is due in both passes of a repeated hour, unlike the timer */
    /* What `schedule` lacks: */
    int first_year, last_year; /* 0: no limit */
    bool skips_years;          /* between these */
    bool has_fraction;         /* of a second */
};

/* INVALID: systemd refuses the expression, too; the message names the part. */
must_use enum status on_calendar_read(const char *text, struct on_calendar *ret, struct error *err);

#endif
