/* The schedule at the beginning of a crontab line, for cron or supercronic. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_STANDALONE_TIMING_H
#define CHRONOS_LIB_CRONTAB_STANDALONE_TIMING_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/error.h"
#include "lib/base/limits.h"

/* UNNAMED accepts a line that only one of the two can mean, or that both read alike. */
enum cron_dialect { CRON_DIALECT_UNNAMED, CRON_DIALECT_CRON, CRON_DIALECT_SUPERCRONIC };
#define CRON_DIALECT_ADVICE "; choose with --dialect cron or --dialect supercronic"

enum { CRON_YEAR_FIRST = 1970, CRON_YEAR_LAST = 2099, CRON_YEAR_COUNT = CRON_YEAR_LAST - CRON_YEAR_FIRST + 1 };

struct cron_timing {
    char schedule[JOB_SCHEDULE_TEXT_MAX + 1]; /* of a job */
    uint32_t field_count;                     /* 5 also for a form such as @daily */
    bool needs_both_days;
    bool is_never;  /* such as 31 February */
    bool has_years; /* otherwise each year counts */
    bool years[CRON_YEAR_COUNT];
    const char *command; /* the rest of the line */
};

/* `line` has no leading blanks and no line end. INVALID; *ret may have changed. */
must_use enum status cron_timing_read(const char *line, enum cron_dialect dialect, struct cron_timing *ret,
                                      struct error *err);

#endif
