/* Runs that wait for the parents of their job (state/rounds/awaited.h). Only a job of feature level 10 has such runs,
 * so none of this needs a rule. Conventions: state/apply/apply_internal.h. The caller saves the `marks`. */
#ifndef CHRONOS_STATE_RUNS_APPLY_PARENT_WAITS_H
#define CHRONOS_STATE_RUNS_APPLY_PARENT_WAITS_H

#include "state/apply/apply_internal.h"

/* Whether a new run must wait. A run that a person or a call asks for does not. */
bool run_needs_parents(const struct job_spec *spec, const struct open_run *run);
/* Writes the new run as one that waits. */
must_use enum status parent_wait_begin(struct apply *a, struct job_marks *marks, struct open_run *run);

/* overlap.c: the part of begin_run after the wait. The run has its version, round and values, and no row. */
must_use enum status admit_after_parents(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                         struct open_run *run);

#endif
