/* Under `concurrency: replace`, the due time says which run is the newest, and not the order of arrival. */
#ifndef CHRONOS_STATE_RUNS_APPLY_DUE_ORDER_H
#define CHRONOS_STATE_RUNS_APPLY_DUE_ORDER_H

#include "state/apply/apply_internal.h"

/* For a new run. If the job has an open run with its values for a later time, it waits and replaces nothing. A step
 * that a later round has overtaken gets *skipped_as, because it would overwrite the newer result. */
must_use enum status due_order_judge(struct apply *a, const struct job_spec *spec, struct open_run *run,
                                     enum reason *skipped_as);

#endif
