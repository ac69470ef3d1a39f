/* Gives a command the variables that are not in its job's config: those of `env_file`, and the facts of the run. They
 * reach the bundled executors as further parameters, behind the job's options, and so do the job's accepted warnings
 * and lists (run_values.h). Dispatcher thread. */
#ifndef CHRONOS_EXEC_ATTEMPT_RUN_VARIABLES_H
#define CHRONOS_EXEC_ATTEMPT_RUN_VARIABLES_H

#include "exec/attempt/attempts.h"
#include "exec/attempt/dotenv.h"

struct time_texts {
    char date[TIME_TEXT_SIZE], time[TIME_TEXT_SIZE];
};

/* Begin with a zeroed struct. */
struct run_variables {
    struct dotenv *file;          /* owned; NULL: the job has no env_file */
    struct chronos_param *params; /* followed by the bytes for chronos_run.holds_secret */
    uint32_t count;
    char date[TIME_TEXT_SIZE], last_success[TIME_TEXT_SIZE], exit_code[DECIMAL_TEXT_SIZE];
    struct time_texts original, previous;
};

bool executor_takes_run_variables(const char *executor);
/* Whether the executor replaces placeholders such as {{.OriginalDate}}. */
bool executor_has_placeholders(const char *executor);

/* Replaces the parameters of `run` by a longer list, which borrows from the old list, `variables` and `attempt`. False:
 * out of memory. */
must_use bool run_variables_give(struct run_variables *variables, const struct attempt *attempt,
                                 struct chronos_run *run);
/* The same for an executor that takes no variables: it gets only the accepted warnings and the lists, and the
 * period for its placeholders. */
must_use bool run_variables_give_rules(struct run_variables *variables, const struct attempt *attempt,
                                       struct chronos_run *run);
void run_variables_deinit(struct run_variables *variables);

#endif
