/* Under `placement: all`, a run can fail after a later due time has begun without its node. A retry repeats only the
 * newest due time, so that one must include the node. */
#ifndef CHRONOS_STATE_PROBLEMS_APPLY_LATE_NODES_H
#define CHRONOS_STATE_PROBLEMS_APPLY_LATE_NODES_H

#include "state/problems/apply/problems_internal.h"

/* Call it after the result has become a problem. */
must_use enum status late_nodes_hand_over(struct job_problems *p, const struct work *work,
                                          const struct job_marks *marks, const struct job_result *result);

#endif
