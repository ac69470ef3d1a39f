/* Warns if the agent of one of its hosts cannot compute the due times of an autonomous job. */
#ifndef CHRONOS_MODEL_EFFECTS_OLD_AGENTS_H
#define CHRONOS_MODEL_EFFECTS_OLD_AGENTS_H

#include "model/document.h"

/* Gives no warning without a state, or if the search among the hosts takes too long. */
void old_agents_warn(const struct job_defaults *defaults, struct job_document *job);

#endif
