/* ping_url and hook_url are secrets, and standard output may be a CI log or the output of a run. So a command shows
 * them on a terminal, or if the user has asked for them. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_SECRET_URLS_H
#define CHRONOS_CTL_COMMANDS_JOB_SECRET_URLS_H

#include "ctl/client/invocation.h"

/* Those that a command shows without a terminal. Scripts for released versions read ping_url; a deployment with
 * --source does not get it. */
enum shown_urls { SHOWS_NO_URL, SHOWS_PING_URL, SHOWS_ALL_URLS };

/* Removes the other URLs from a job, or from an entry of a plan, and makes a hook_url whole. */
void secret_urls_prepare(const struct invocation *invocation, cJSON *job, enum shown_urls shown);
/* Appends the whole URL, or else the command that shows it. */
void secret_url_append(const struct invocation *invocation, const char *job, const char *url, enum shown_urls shown,
                       struct buffer *out);
/* As show_job_done, which has SHOWS_PING_URL. In jobs.c. */
int show_job_done_with_urls(struct invocation *invocation, const cJSON *job, const char *what, enum shown_urls shown);

#endif
