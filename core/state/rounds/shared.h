/* A round stores large parameters once (feature level 4). Its steps and runs name a list of shared_params_table, and
 * store only what differs from it (struct shared_params). Conventions: state/state.h. */
#ifndef CHRONOS_STATE_ROUNDS_SHARED_H
#define CHRONOS_STATE_ROUNDS_SHARED_H

#include "state/table.h"

extern const struct partial_rows partial_values, partial_open_runs, partial_executions;

/* The parameters of a run that open_run_decode has read from a change. *ret may borrow from `kept`, an empty buffer
 * with a limit of at least RUN_PARAMS_BYTES_MAX. CORRUPT: the round is gone. */
must_use enum status state_get_shared_params(struct state_view *view, const struct open_run *run, struct buffer *kept,
                                             struct bytes *ret, struct error *err);
uint64_t run_values_key(const struct open_run *run); /* values_key of its parameters, also without that */

#endif
