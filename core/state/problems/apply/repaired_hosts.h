/* A retry can restart the failed hosts of a run that is still open on other hosts. Their successes close the problem
 * before the run ends. If another host then fails or misses the run, that is a new problem. */
#ifndef CHRONOS_STATE_PROBLEMS_APPLY_REPAIRED_HOSTS_H
#define CHRONOS_STATE_PROBLEMS_APPLY_REPAIRED_HOSTS_H

#include "state/hosts/apply/hosts_internal.h"

/* For a rollout with `is_repairing`. Clears that field when no host lacks the work. */
must_use enum status problems_follow_repaired_hosts(struct rollout *r);

#endif
