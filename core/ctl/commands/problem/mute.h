/* Mutes, as `job get` and `status` show them. */
#ifndef CHRONOS_CTL_COMMANDS_PROBLEM_MUTE_H
#define CHRONOS_CTL_COMMANDS_PROBLEM_MUTE_H

#include "ctl/client/invocation.h"

/* Appends a line for each mute that covers the job (NULL: anything). Reports no error.
 */
void mutes_append(struct invocation *invocation, const char *job);

#endif
