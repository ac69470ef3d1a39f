/* Reads the five fields of a crontab line like Debian's cron, and writes the schedule of a job that runs in the same
 * minutes. */
#ifndef CHRONOS_LIB_CRONTAB_FIELDS_H
#define CHRONOS_LIB_CRONTAB_FIELDS_H

#include "lib/base/buffer.h"
#include "lib/crontab/reading.h"

struct cron_fields {
    struct cron_reading reading;
    struct buffer schedule; /* five fields, or a macro such as @daily */
    struct buffer remarks;  /* remarks about settings that are often not intended, each after a newline */
    bool has_ignored_part;  /* a range that runs backwards, or text after the values of a field */
    bool has_trailing_text; /* the second of these */
    bool has_range_to_zero; /* a range that runs backwards to 0, such as "sat-sun" */
    bool vixie;             /* the job needs day_match: vixie */
    bool at_boot;           /* @reboot; `schedule` is @manually */
    bool never; /* cron never starts it, because a range runs backwards; `schedule` has the range as a job reads it */
    const char *refused; /* the field that cron refuses, such as "minute"; NULL: none */
};

/* Reads the fields at the beginning of `line` and returns the text after them. NULL: cron refuses the line, and with it
 * the whole file; then only `refused` is valid. Free *ret with cron_fields_deinit in any case. */
const char *cron_fields_read(const char *line, struct cron_fields *ret);
void cron_fields_deinit(struct cron_fields *fields);

/* The choices that cronie makes at random. */
struct cron_choices {
    uint64_t seed;     /* picks the value of each "A~B" */
    int delay_minutes; /* below 24 hours. It is shortened until five fields can describe the delayed times */
};
/* As cron_fields_read, which is the case `choices` NULL. */
const char *cron_fields_choose(const char *line, const struct cron_choices *choices, struct cron_fields *ret);

#endif
