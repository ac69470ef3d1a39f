/* Shared by the commands about rounds. Functions that return int return an exit code. */
#ifndef CHRONOS_CTL_COMMANDS_ROUND_ROUND_H
#define CHRONOS_CTL_COMMANDS_ROUND_ROUND_H

#include "ctl/client/resolve.h"

int round_get(struct invocation *invocation, const char *id, cJSON **ret);
/* Prints a round with its steps in the chosen format. `is_whole`: the drawing folds no steps. */
int round_show(struct invocation *invocation, const cJSON *round, bool is_whole);
/* Prints the member "plan" of a resume or a retry, in the format table. */
void round_show_plan(struct invocation *invocation, const cJSON *answer);
/* Shows the progress of the round that has this run, then the round. EXIT_CODE_RUN_FAILED: it did not succeed. */
int round_follow(struct invocation *invocation, const char *id);

/* As follow_runs (ctl/commands/executions.h), for a command that has ROUND_FLAG. */
int round_follow_runs(struct invocation *invocation, cJSON *answer, const char *what);
#define ROUND_FLAG                                                                                                     \
    {                                                                                                                  \
        "wait-dependents", 0, FLAG_SWITCH, NULL, "wait for the dependent jobs too, and draw the round; implies --wait" \
    }

#endif
