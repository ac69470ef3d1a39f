/* The job that does what cron does with an entry. Pure; any thread. */
#ifndef CHRONOS_LIB_CRONTAB_JOB_H
#define CHRONOS_LIB_CRONTAB_JOB_H

#include <cjson/cJSON.h>

#include "lib/crontab/entry.h"

enum { CRON_JOB_NAME_SIZE = 64 };

/* A valid name of a job from the command and the id, such as "backup-7k2m9q". */
void cron_job_name(const struct cron_entry *entry, const struct id *id, char out[CRON_JOB_NAME_SIZE]);
/* The same for a watched job. */
void cron_line_name(const struct cron_entry *entry, const struct id *id, char out[CRON_JOB_NAME_SIZE]);

/* The ways in which a line becomes a job. job.c has the settings of each. */
enum cron_way {
    CRON_WAY_IMPORTED,  /* import-cron, `migrate crontab` and a pasted crontab */
    CRON_WAY_CONTAINER, /* chronos --jobs */
    CRON_WAY_ADOPTED,   /* also a watched line */
    CRON_WAY_ONCE,      /* cron adopt --once: the cluster runs it on one host */
};

/* Makes the job of an entry with one schedule, without a name. It has no `user` if that of the entry is "". `cwd` may
 * be NULL. NULL: out of memory. Free it with cJSON_Delete. */
cJSON *cron_job_build(enum cron_way way, const struct cron_entry *entry, const char *cwd);

/* The document as a client would send it, with `name`, `cron_entry`, `autonomous` and `placement`, and with the masks
 * of the entry. It has `cwd` only if the file sets HOME: the host starts it in the user's home. NULL: out of memory, or
 * the entry is not of a crontab or has no schedule. Free it with cJSON_Delete. */
cJSON *cron_job_document(const struct cron_entry *entry, const struct id *id, const char *name);
/* Changes that document to CRON_WAY_ONCE. False: out of memory. */
must_use bool cron_job_make_once(cJSON *document);

/* True if the script begins with a test or `flock -n`, or ends with grep (guard.c). If such a script redirects
 * the standard error of its command, a failure has no output either; then only the second is true. */
bool cron_command_is_guarded(const char *script);
bool cron_command_hides_errors(const char *script);
/* True if `command` of a job gives this script to /bin/sh unchanged. Other scripts need `argv`. */
bool cron_command_is_plain(const char *script);

/* For all converters. NULL and false mean: out of memory. */

cJSON *shell_literal(const char *text); /* a JSON string in which nothing is a reference to a secret */
/* Adds `command`, and `strict: false`, so that /bin/sh runs it as the other scheduler has. */
bool shell_add_command(cJSON *job, const char *script);
/* Adds `command`, or `argv` if `command` would give the shell other arguments. */
bool shell_add_script(cJSON *job, const char *shell, const char *script);

#endif
