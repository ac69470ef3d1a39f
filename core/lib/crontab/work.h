/* Digests that tell whether a line or its job was edited. Neither covers secrets or the time zone. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_WORK_H
#define CHRONOS_LIB_CRONTAB_WORK_H

#include <cjson/cJSON.h>

#include "lib/crontab/entry.h"

/* Of what the file says: the line and the variables above it. It leaves out a PATH that is `default_path`. */
struct id cron_entry_wording(const struct cron_entry *entry, const char *default_path);
/* Of schedule, user, command and variables. A stored job and cron_job_document of its line have the same. Zero for
 * NULL. */
struct id cron_job_work(const cJSON *job);

#endif
