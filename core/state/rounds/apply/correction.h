/* What a correction (state/rounds/correction.h) changes in its round. Conventions:
 * state/rounds/apply/rounds_internal.h. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_CORRECTION_H
#define CHRONOS_STATE_ROUNDS_APPLY_CORRECTION_H

#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/correction.h"

/* Stores the correction of a ROUND_RESUME, if it has one. Each later resume of the round uses it too. */
must_use enum status correction_begin(struct apply *a, const struct id *round);
/* For a step that a resume is about to repeat. The caller saves the step. */
must_use enum status correction_give_values(struct apply *a, struct step *step);
/* Adds the approval that the correction of this round needs to the rules of a repeated step. */
must_use enum status correction_add_approval(struct apply *a, const struct id *round, struct job_rules *rules);
/* step_work_values, for a new run. */
must_use enum status run_work_values(struct apply *a, const struct open_run *run, uint64_t *ret);

#endif
