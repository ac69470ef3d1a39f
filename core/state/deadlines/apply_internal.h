/* Deadlines in apply; only at feature level 3. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_DEADLINES_APPLY_INTERNAL_H
#define CHRONOS_STATE_DEADLINES_APPLY_INTERNAL_H

#include "state/apply/apply_internal.h"

/* A new run that has its round: opens the deadline of its job, and with `has_steps` those of the jobs below it. What
 * `spec` and `run` borrow stays valid. */
must_use enum status deadlines_begin(struct apply *a, const struct job_spec *spec, const struct open_run *run,
                                     bool has_steps);
/* A job that has or had a deadline is edited. `rules` NULL: it is deleted. */
must_use enum status deadlines_follow_edit(struct apply *a, uint64_t serial, const struct job_rules *rules);
/* Deletes the deadlines of deleted rounds, among the ids that a sweep has passed. `to` not above `from`: to the end. */
must_use enum status deadlines_sweep(struct apply *a, const struct id *from, const struct id *to);

#endif
