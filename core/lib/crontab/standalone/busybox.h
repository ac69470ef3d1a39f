/* Where BusyBox's crond 1.37 reads a crontab differently. Both functions return a warning, or NULL. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_STANDALONE_BUSYBOX_H
#define CHRONOS_LIB_CRONTAB_STANDALONE_BUSYBOX_H

#include "lib/crontab/syntax.h"

const char *busybox_compare_schedule(const struct cron_syntax *syntax);
const char *busybox_compare_command(const struct cron_syntax *syntax);

#endif
