/* Warns if a command uses an option or a variable that the agent of one of its hosts lacks. */
#ifndef CHRONOS_MODEL_EFFECTS_OLD_AGENTS_H
#define CHRONOS_MODEL_EFFECTS_OLD_AGENTS_H

#include "model/document.h"

struct host_row;
bool agent_ignores_observe_guards(const struct host_row *host);

/* Gives no warning without a state, or if the search among the hosts takes too long. */
void old_agents_warn(const struct job_defaults *defaults, const cJSON *input, struct job_document *job);

#endif
