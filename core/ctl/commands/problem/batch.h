/* What `retry` and `problem dismiss` share to act on many problems. The functions with a result return an exit code. */
#ifndef CHRONOS_CTL_COMMANDS_PROBLEM_BATCH_H
#define CHRONOS_CTL_COMMANDS_PROBLEM_BATCH_H

#include "ctl/client/invocation.h"

/* commands.c. `job` NULL: of all jobs. `limit` 0: all. */
int problems_get(struct invocation *invocation, const char *job, int64_t limit, cJSON **ret);
/* With --tag, removes the problems of other jobs from the array. */
int problems_keep_tagged(struct invocation *invocation, cJSON *problems);

/* An array of the problems that the operands, --tag or --all select. One unknown operand fails all. Free *ret also
 * after an error. */
int batch_select(struct invocation *invocation, cJSON **ret);
void batch_show_problem(struct invocation *invocation, const cJSON *problem);
/* Prints the plan. Asks, unless the person has named the jobs or given --yes. */
int batch_confirm(struct invocation *invocation, int count);
void batch_show_totals(struct invocation *invocation, int done, int total, const char *what);

#endif
