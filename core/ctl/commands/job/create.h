/* Creates one job and reports the result, for job create, job clone and job restore. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_CREATE_H
#define CHRONOS_CTL_COMMANDS_JOB_CREATE_H

#include "ctl/commands/job/jobs.h"

/* Obeys --dry-run. `prefix` is as in ctl/terminal/problem.h. `is_alone`: the command creates no other job, so it also
 * shows the place, the limits and the alerts. Returns an exit code. */
int create_job(struct invocation *invocation, const char *prefix, const cJSON *job, bool is_alone);

/* As show_job_done, with the schedule in words, and with the summary of `overview`, which may be NULL. */
int show_job_with_schedule(struct invocation *invocation, const cJSON *job, const char *what, const cJSON *overview);

/* Puts --env, --header, --webhook and --config into the copy of a job, and refuses it if a secret stays masked. */
int job_fill_secrets(const struct arguments *arguments, cJSON *job);

#endif
