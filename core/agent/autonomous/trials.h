/* Keeps trials and the runs of an autonomous job apart. Only the agent can do that, because the cluster learns of an
 * autonomous run after its start. A running trial counts as an assigned run of the job, for which due times wait. */
#ifndef CHRONOS_AGENT_AUTONOMOUS_TRIALS_H
#define CHRONOS_AGENT_AUTONOMOUS_TRIALS_H

#include "agent/journal.h"

struct keeper;

/* Whether an assigned attempt must wait: it is a trial, would run beside a trial or has waited for a trial, and the
 * autonomous job has as many runs as its `concurrency` allows. */
bool trials_would_overlap(const struct keeper *keeper, const struct journal_record *run);

#endif
