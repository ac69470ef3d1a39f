/* A late success: a run was lost, and its node reported a success afterwards. The run keeps its status, so each retry
 * of a round marks such a step as done instead of repeating it. Conventions: state/state.h. */
#ifndef CHRONOS_STATE_ROUNDS_LATE_SUCCESS_H
#define CHRONOS_STATE_ROUNDS_LATE_SUCCESS_H

#include "state/rounds/read.h"

/* Finds out whether this lost run has done all the work. `nodes` lack that work, under `placement: all`. NOT_FOUND: the
 * work may be undone. */
must_use enum status state_find_late_success(struct state_view *view, uint64_t serial, const struct id *execution,
                                             const char *nodes, struct error *err);
/* The same for a step. Adds the declared outputs of the run that the list of values `outputs` lacks, unless it is NULL.
 */
must_use enum status state_find_late_success_of_step(struct state_view *view, uint64_t serial,
                                                     const struct step_row *step, struct buffer *outputs,
                                                     struct error *err);

#endif
