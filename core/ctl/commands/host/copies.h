/* What commands say about the copies of autonomous jobs. Functions that return an int report their error and return an
 * exit code. */
#ifndef CHRONOS_CTL_COMMANDS_HOST_COPIES_H
#define CHRONOS_CTL_COMMANDS_HOST_COPIES_H

#include "ctl/client/invocation.h"

/* `copies` of an answer: "498 active, 2 stood_down; 3 lag". `out` must be empty. */
void copies_append_counts(const cJSON *counts, struct buffer *out);
/* `handover` of a job. */
void copies_append_handover(const cJSON *handover, struct buffer *out);

/* Warns that the deletion of an adopted job starts its line under cron. Accepts any job, and NULL. */
void copies_warn_of_lines(const cJSON *job, bool is_deleted);
/* The job for a warning; free it with cJSON_Delete. NULL: there is no answer. Reports no error. */
cJSON *copies_peek_at_job(struct invocation *invocation, const char *reference);
/* Warns of absent hosts that still run these deleted jobs. `jobs`: an array of names or ids. Reports no error. */
void copies_warn_of_deleted(struct invocation *invocation, const cJSON *jobs);
/* Ends the wait of a job for its old hosts. *ret is the answer; free it with cJSON_Delete. */
int copies_force_handover(struct invocation *invocation, const char *reference, cJSON **ret);

#endif
