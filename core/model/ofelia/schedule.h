/* Converts the schedule of an ofelia job. The parser of jobs checks the result. Pure. */
#ifndef CHRONOS_MODEL_OFELIA_SCHEDULE_H
#define CHRONOS_MODEL_OFELIA_SCHEDULE_H

#include "lib/base/error.h"
#include "lib/base/limits.h"

#include <stdbool.h>

struct ofelia_schedule {
    char text[JOB_SCHEDULE_TEXT_MAX + 1];
    char zone[JOB_SCHEDULE_TEXT_MAX + 1]; /* from the prefix CRON_TZ= or TZ=; "": there is no prefix */
    bool has_five_fields;                 /* ofelia 0.3 takes the first for the second, and Chronos for the minute */
};

/* INVALID: the text is too long, or its interval is out of range. */
must_use enum status ofelia_convert_schedule(const char *text, struct ofelia_schedule *ret, struct error *err);

#endif
