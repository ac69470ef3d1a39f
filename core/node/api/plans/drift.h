/* Drift as findings. */
#ifndef CHRONOS_NODE_API_PLANS_DRIFT_H
#define CHRONOS_NODE_API_PLANS_DRIFT_H

#include "node/api/plans/plan.h"
#include "node/views/findings/findings.h"

/* Adds the documents of GET /drift. `types` comes from plan_find_types. Any thread. */
must_use enum status drift_find(const struct resource_type *const types[PLAN_JOB], struct finding_list *findings);

#endif
