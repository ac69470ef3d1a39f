/* Takes and releases the holds of state/rounds/holds.h. Only a job of feature level 10 can ask for them, so none of
 * this needs a rule. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_HOLDS_H
#define CHRONOS_STATE_ROUNDS_APPLY_HOLDS_H

#include "state/apply/apply_internal.h"
#include "state/rounds/holds.h"

/* Sets or clears RUN_IS_HELD_BY_ROUND of a run that has not begun. The caller saves the run. */
must_use enum status round_hold_mark_run(struct apply *a, struct open_run *run);
/* The saved run has got a place of its job. If it is the first run of a round, that round takes a free hold. */
must_use enum status round_hold_take(struct apply *a, const struct open_run *run);
/* The count of the round's open work has changed by `change`. A reopened round takes a free hold, and a round that
 * only has steps of other teams left releases its hold. The caller saves the row. */
must_use enum status round_hold_follow_count(struct apply *a, const struct id *round, struct round_row *row,
                                             int64_t change);
/* Lets the runs behind the round go on, if it has a hold. The caller saves or deletes the row. */
must_use enum status round_hold_release(struct apply *a, const struct id *round, struct round_row *row);

/* A due time of the first job has come. As for a job with a schedule, that ends the wait for offline hosts in the steps
 * of the rounds in front. Otherwise one such host would stop the pipeline on all hosts. */
must_use enum status round_holds_follow_due_time(struct apply *a, uint64_t serial);

/* Releases all holds of a job that does not ask for them any more. */
must_use enum status round_holds_follow_edit(struct apply *a, const struct job_spec *before,
                                             const struct job_spec *after);
must_use enum status round_holds_delete_job(struct apply *a, uint64_t serial);

#endif
