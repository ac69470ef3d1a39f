/* The check of an earlier job leaves the other jobs of the plan to their own checks. But those accept a stored script,
 * so this finds the parameters that the plan takes away from one. */
#ifndef CHRONOS_NODE_API_PLANS_PARAMETERS_H
#define CHRONOS_NODE_API_PLANS_PARAMETERS_H

#include "node/api/plans/plan.h"

/* `view` has the draft, and `answer` is that of the job's dry run. INVALID: its script needs such a parameter. */
must_use enum status plan_check_parameters(struct plan_step *step, struct state_view *view, struct bytes answer,
                                           struct error *err);

#endif
