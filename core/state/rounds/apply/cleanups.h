/* `on: always` and `on: not_failed` look further up than their parents. The parents ask for a start as for any step.
 * Before a run answers that start, cleanup_admit looks at all steps above: a join that is skipped early has a result
 * while other steps above it still run. Conventions: state/rounds/apply/rounds_internal.h. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_CLEANUPS_H
#define CHRONOS_STATE_ROUNDS_APPLY_CLEANUPS_H

#include "state/rounds/apply/rounds_internal.h"

/* For an event START of a job with one of these conditions. *ret_runs false: the start is answered without a run,
 * because the step waits for a step above it, or none of those has started. */
must_use enum status cleanup_admit(struct apply *a, const struct job_spec *spec, const struct event_row *start,
                                   bool *ret_runs);
/* The result of a step with `is_awaited` has reached all its dependents. Saves the step. */
must_use enum status cleanups_wake(struct apply *a, struct step *awaited);
/* A trigger or replay repairs this step, so the cleanups below it run again, whatever its result is. The caller saves
 * the step. */
must_use enum status cleanups_reopen(struct apply *a, struct step *repaired);
/* The step waits in vain. *ret: it is a cleanup that lacks only parents with `on: always`, and a step above it
 * has started; then it starts and is saved. */
must_use enum status cleanup_end_wait(struct apply *a, struct step *step, bool *ret);

#endif
