/* Gives an attempt of an adopted job the secrets that have stayed in its crontab. Pure. */
#ifndef CHRONOS_AGENT_CRON_SECRETS_H
#define CHRONOS_AGENT_CRON_SECRETS_H

#include "exec/attempt/assignment.h"

/* Turns each ${cron:NAME} of the config into a reference to a secret variable, so that the output masks its value.
 * `secrets`: as the values of struct cron_masks. The assignment then points into `memory`, which is empty at first.
 * NOT_FOUND: the line has no such secret. STALE: the config has a numbered mask, and the line `is_edited`. */
must_use enum status cron_secrets_fill(struct bytes secrets, bool is_edited, struct run_assignment *assignment,
                                       struct buffer *memory, struct error *err);
/* Whether the attempt is a command that names this user. */
bool cron_runs_as(const struct run_assignment *assignment, const char *user);

#endif
