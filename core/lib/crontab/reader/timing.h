/* The schedule at the beginning of a crontab line, for cron or supercronic. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_READER_TIMING_H
#define CHRONOS_LIB_CRONTAB_READER_TIMING_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/error.h"
#include "lib/base/limits.h"
#include "lib/crontab/reading.h"

enum cron_dialect {
    CRON_DIALECT_UNNAMED, /* accepts a line that only one of the next two can mean, or that both read alike */
    CRON_DIALECT_CRON,
    CRON_DIALECT_SUPERCRONIC,
    CRON_DIALECT_BUSYBOX, /* reads a single line as supercronic does */
    CRON_DIALECT_LENIENT, /* for `migrate`: as cron, but it also reads schedules that cron refuses or never starts */
};
static inline bool cron_dialect_has_supercronic_lines(enum cron_dialect dialect)
{
    return dialect == CRON_DIALECT_SUPERCRONIC || dialect == CRON_DIALECT_BUSYBOX;
}
#define CRON_DIALECT_ADVICE                                                                                            \
    "; choose with --dialect cron or --dialect supercronic; for BusyBox's crond, use --dialect busybox"

enum { CRON_YEAR_FIRST = 1970, CRON_YEAR_LAST = 2099, CRON_YEAR_COUNT = CRON_YEAR_LAST - CRON_YEAR_FIRST + 1 };

struct cron_timing {
    char schedule[JOB_SCHEDULE_TEXT_MAX + 1]; /* of a job */
    uint32_t field_count;                     /* 5 also for a form such as @daily */
    bool needs_both_days;
    bool is_never;  /* such as 31 February */
    bool has_years; /* otherwise each year counts */
    bool years[CRON_YEAR_COUNT];
    const char *command; /* the rest of the line */

    /* These are set only if the schedule was read by cron's rules. */
    struct cron_reading reading;
    bool at_boot;        /* @reboot; `schedule` is @manually */
    bool is_backwards;   /* cron never starts the line, because a range such as 22-4 is empty */
    bool has_remarks;    /* as in struct cron_fields */
    const char *refused; /* the field that cron refuses, or NULL; also valid after a failure */
};

/* `line` has no leading blanks and no line end. INVALID; *ret may have changed. */
must_use enum status cron_timing_read(const char *line, enum cron_dialect dialect, struct cron_timing *ret,
                                      struct error *err);

#endif
