/* Converts the end of a process to the result for the host. Pure. */
#ifndef EXECUTOR_SHELL_OUTCOME_H
#define EXECUTOR_SHELL_OUTCOME_H

#include "run_table.h"

enum { MESSAGE_SIZE = 400 };

/* For a run whose first process has ended (run->exit). The result borrows `message`. */
struct chronos_result outcome_of_exit(const struct run *run, char message[MESSAGE_SIZE]);
/* Turns a plain success into a warning if a variable or the input of a program executor is near its limit: a gathered
 * array grows from month to month, until no program can start with it. The result borrows `message`. */
void outcome_warn_of_long_input(const struct run *run, struct chronos_result *result, char message[MESSAGE_SIZE]);
/* For a run whose program never started. */
struct chronos_result outcome_of_refusal(const struct run *run, const struct guardian_report *report,
                                         char message[MESSAGE_SIZE]);
/* For a run without a process; `message` is borrowed. */
struct chronos_result outcome_plain(int32_t outcome, int32_t retry, const char *message);

#endif
