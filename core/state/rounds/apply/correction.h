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
/* A new round repeats work of the round `from` with these parameters. It needs the same approval, unless they are those
 * from before the correction. */
must_use enum status correction_pass_on(struct apply *a, const struct id *round, const struct id *from,
                                        struct bytes params);
/* step_work_values, for a new run. */
must_use enum status run_work_values(struct apply *a, const struct open_run *run, uint64_t *ret);

#endif
