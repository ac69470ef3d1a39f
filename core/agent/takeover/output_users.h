/* Users in `cron_output` that the host does not have. That is no error, because a package may add them later. */
#ifndef CHRONOS_AGENT_TAKEOVER_OUTPUT_USERS_H
#define CHRONOS_AGENT_TAKEOVER_OUTPUT_USERS_H

#include "agent/settings.h"

/* Writes a line for each to the standard error. Asks the user database, so the keeper must not call it. */
void output_users_warn(const struct settings *settings);

#endif
