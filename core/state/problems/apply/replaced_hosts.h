/* The rows of hosts do not record replaced runs, so the problem of such runs is one of all hosts. Yet the hosts can do
 * its work one by one: some in the replaced run itself, and the others in runs on chosen hosts. */
#ifndef CHRONOS_STATE_PROBLEMS_APPLY_REPLACED_HOSTS_H
#define CHRONOS_STATE_PROBLEMS_APPLY_REPLACED_HOSTS_H

#include "state/problems/apply/problems_internal.h"

/* Whether `part` is a replaced run on all hosts, each of which has a success for its due time or a later one. */
must_use enum status replaced_run_is_done(struct apply *a, const struct work *work, const struct problem_part *part,
                                          bool *ret);

#endif
