/* Converts the schedule of an ofelia job. The parser of jobs checks the result. Pure. */
#ifndef CHRONOS_MODEL_OFELIA_SCHEDULE_H
#define CHRONOS_MODEL_OFELIA_SCHEDULE_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/limits.h"

#include <stdbool.h>

struct ofelia_schedule {
    char text[JOB_SCHEDULE_TEXT_MAX + 1];
    char zone[JOB_SCHEDULE_TEXT_MAX + 1]; /* from the prefix CRON_TZ= or TZ=; "": there is no prefix */
    bool needs_both_days;                 /* a day field is a star with a step, so day_match must be vixie */

    /* Of five fields, `text` takes the first for the minute, and ofelia 0.3 for the second. This is ofelia's reading,
     * with six fields. "": there is none, because the schedule has another form, or ofelia 0.3 refuses it. */
    char other_reading[JOB_SCHEDULE_TEXT_MAX + 1];
};

/* INVALID: the text is too long, its interval is out of range, or its five fields fit only ofelia's reading. */
must_use enum status ofelia_convert_schedule(const char *text, struct ofelia_schedule *ret, struct error *err);
/* Appends a sentence with both readings, and with the text for each. */
void ofelia_describe_readings(const struct ofelia_schedule *schedule, struct buffer *out);

#endif
