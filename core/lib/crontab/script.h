/* A script that starts a line as cron does, for a line that no job can describe: it is too large, has bytes that are
 * not UTF-8, or variables that a job cannot have. The script is printable ASCII without "$", so it fits into a variable
 * of a job. It has the line's secrets. Pure. */
#ifndef CHRONOS_LIB_CRONTAB_SCRIPT_H
#define CHRONOS_LIB_CRONTAB_SCRIPT_H

#include "lib/base/buffer.h"

#define CRON_SCRIPT_VARIABLE "_CRON_LINE"
#define CRON_SCRIPT_STARTER "eval \"$(printf %b \"$" CRON_SCRIPT_VARIABLE "\")\"" /* for /bin/sh -c */

enum { CRON_SCRIPT_SIZE_MAX = 120 << 10 }; /* the kernel allows a variable 128 KiB */

/* Whether the mail of a line depends on this variable, which therefore must also exist outside of the script. */
bool cron_variable_is_of_mail(const char *name);

/* `environment`: as in struct cron_entry, without masks; the last value of a name counts. Check out->failed. */
void cron_script_write(struct bytes environment, const char *command, const char *input, struct buffer *out);

#endif
