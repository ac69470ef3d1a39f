/* Problems (docs/guides/failures.md), as `problem`, `status`, `top` and `job get` show them. */
#ifndef CHRONOS_CTL_COMMANDS_PROBLEM_PROBLEMS_H
#define CHRONOS_CTL_COMMANDS_PROBLEM_PROBLEMS_H

#include "ctl/client/invocation.h"
#include "ctl/client/row_list.h"

#define PROBLEM_SKIP_COMMAND "chronosctl round retry %s --skip --comment reviewed" /* with the item's round */

/* --- show.c --- */

/* Appends each problem of an answer of GET /problems after an empty line, and says how many more there are.
 * `page` may be NULL. `job` NULL: the answer is about all jobs. */
void problems_append(const struct invocation *invocation, const cJSON *page, const char *job, struct buffer *out);
/* The list for people. Returns an exit code. */
int problems_show_briefly(struct invocation *invocation, struct row_list *problems);
/* Appends the lines of the problem's "changes" or "advice", indented. */
void problem_append_lines(const cJSON *problem, const char *field, struct buffer *out);
/* The problem's "subject", "cause", "alert" or "retry_refusal" in the present layout. It may borrow from `room`. */
const char *problem_words(const struct invocation *invocation, const cJSON *problem, const char *field,
                          struct buffer *room);
/* Whether the problem is about a single run that somebody has triggered. */
bool problem_is_of_manual_run(const struct invocation *invocation, const cJSON *problem);
/* The node that must return before the advised retry can start. NULL: none. */
const char *problem_awaited_node(const struct invocation *invocation, const cJSON *problem);
/* Appends the last `count` lines of the problem's output, each behind a mark. */
void problem_append_output(const struct invocation *invocation, const cJSON *problem, size_t count, struct buffer *out);
/* Appends the first problems of a job to the invocation's output. Reports no error.
 * The user has read `shown_cause` already. */
void problems_append_of_job(struct invocation *invocation, const char *job, const char *shown_cause);

#endif
