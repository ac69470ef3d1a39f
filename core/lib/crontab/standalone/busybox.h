/* Where BusyBox's crond 1.37 reads a crontab differently. Both functions return a warning, or NULL. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_STANDALONE_BUSYBOX_H
#define CHRONOS_LIB_CRONTAB_STANDALONE_BUSYBOX_H

#include "lib/crontab/reader/timing.h"

/* `timing` is the reading of `line`. */
const char *busybox_compare_schedule(const char *line, const struct cron_timing *timing);
const char *busybox_compare_command(const char *line, const struct cron_timing *timing);

#endif
