/* What the retry of one target (retry.c) and of many (retry_many.c) share. All functions return an exit code. */
#ifndef CHRONOS_CTL_COMMANDS_ROUND_RETRY_H
#define CHRONOS_CTL_COMMANDS_ROUND_RETRY_H

#include "ctl/client/invocation.h"

/* `operand` is a job, problem or round. `correction` has the further members of the body. */
int retry_send(struct invocation *invocation, const char *operand, bool is_dry, const cJSON *correction, cJSON **ret);
int retry_wait(struct invocation *invocation, const cJSON *answer);
int retry_many(struct invocation *invocation, const cJSON *body);

#endif
