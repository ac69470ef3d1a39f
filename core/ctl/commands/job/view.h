/* A job as a card, and the list of jobs for people. The node decides each state and words each summary. */
#ifndef CHRONOS_CTL_COMMANDS_JOB_VIEW_H
#define CHRONOS_CTL_COMMANDS_JOB_VIEW_H

#include "ctl/client/row_list.h"
#include "ctl/commands/job/secret_urls.h"
#include "ctl/terminal/card.h"

int job_view_list(struct invocation *invocation, struct row_list *jobs, const char *path); /* `path` has listed them */

/* Prints the headline, and opens a card with the reason of the job's state. */
void job_view_begin(struct invocation *invocation, struct card *card, const cJSON *job);
/* Adds the schedule, the last and next runs, and the summary. `overview` may be NULL. */
void job_view_add_overview(struct invocation *invocation, const cJSON *job, const cJSON *overview);
/* Whether the card has this member of a job already, or needs no line for it. */
bool job_view_covers(const char *member, bool is_wide);

/* Reports a change, such as "created". `schedule` is in words. It and `overview` may be NULL. */
void job_view_change(struct invocation *invocation, const cJSON *job, const char *what, const char *schedule,
                     const cJSON *overview, enum shown_urls shown);
bool job_has_user_on_nodes(const cJSON *job);
/* Asks the machines of a saved job whether its command can start, and warns if it cannot. */
void job_view_check_start(struct invocation *invocation, const cJSON *job);

#endif
