/* The users that the agent's processes run as. */
#ifndef CHRONOS_AGENT_USER_H
#define CHRONOS_AGENT_USER_H

#include <stddef.h>

#include "lib/base/error.h"

#define AGENT_NETWORK_USER "chronos-agent"
#define AGENT_JOBS_USER "chronos-jobs"

/* The name of the effective user, or its number if it has none. */
void user_name_read(char *out, size_t out_size);

/* As root: becomes AGENT_NETWORK_USER, or nobody, for good. Any user: can gain no privilege afterwards. */
must_use enum status privileges_drop(struct error *err);

#endif
