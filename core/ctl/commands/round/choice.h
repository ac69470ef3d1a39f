/* The rounds that an operand stands for: the id of a round or of one of its runs, a prefix of such an id, or a job.
 *
 * The name of a job never stands for an item, but for its parent round. For a retry or a cancel, it never picks one of
 * several rounds with different parameters: the functions list these rounds and fail, unless the command has --all.
 * All functions return an exit code. */
#ifndef CHRONOS_CTL_COMMANDS_ROUND_CHOICE_H
#define CHRONOS_CTL_COMMANDS_ROUND_CHOICE_H

#include "ctl/client/newest_run.h"

/* `choice` is as for a run of the job. */
int round_resolve(struct invocation *invocation, const char *text, enum run_choice choice, char ret[REFERENCE_SIZE]);

/* *ret: an array of objects with "id", in the order in which to change them. Free it with cJSON_Delete. */
int rounds_choose_for_retry(struct invocation *invocation, const char *text, cJSON **ret);
int rounds_choose_for_cancel(struct invocation *invocation, const char *text, cJSON **ret);

#endif
