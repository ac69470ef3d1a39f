/* Mutes, as `job get` shows them. */
#ifndef CHRONOS_CTL_COMMANDS_PROBLEM_MUTE_H
#define CHRONOS_CTL_COMMANDS_PROBLEM_MUTE_H

#include "ctl/client/invocation.h"

/* Appends a line for each mute that covers the job. Reports no error. */
void mutes_append(struct invocation *invocation, const char *job);

#endif
