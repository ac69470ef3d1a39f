/* What `retry` and `problem dismiss` share to act on many problems. The functions with a result return an exit code. */
#ifndef CHRONOS_CTL_COMMANDS_PROBLEM_BATCH_H
#define CHRONOS_CTL_COMMANDS_PROBLEM_BATCH_H

#include "ctl/client/invocation.h"
#include "ctl/client/row_list.h"

/* commands.c. `job` NULL: of all jobs. `limit` 0: all. */
int problems_get(struct invocation *invocation, const char *job, int64_t limit, cJSON **ret);
/* The same for the problems of the jobs that --tag selects, or without that flag of all jobs. */
int problems_read_tagged(struct invocation *invocation, const char *job, int64_t limit, struct row_list *problems);
/* With --tag, removes the problems of other jobs, and keeps at most `limit` (0: all). NOT_FOUND: no job has the tags.
 */
int problems_keep_tagged(struct invocation *invocation, struct row_list *problems, int64_t limit);

/* An array of the problems that the operands, --tag or --all select. One unknown operand fails all. Free *ret also
 * after an error. */
int batch_select(struct invocation *invocation, cJSON **ret);
void batch_show_problem(struct invocation *invocation, const cJSON *problem);
/* Prints the plan. Asks, unless the person has named the jobs or given --yes. */
int batch_confirm(struct invocation *invocation, int count);
void batch_show_totals(struct invocation *invocation, int done, int total, const char *what);

#endif
