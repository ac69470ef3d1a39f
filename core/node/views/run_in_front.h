/* The run that a pending run waits for: an earlier one of its job, or a step of the round that has the turn. Any
 * thread. */
#ifndef CHRONOS_NODE_VIEWS_RUN_IN_FRONT_H
#define CHRONOS_NODE_VIEWS_RUN_IN_FRONT_H

#include "state/state.h"

/* NOT_FOUND: the run has ended, has its turn, or no such run is among the oldest open ones. */
must_use enum status run_in_front_find(struct state_view *view, const struct id *execution, struct id *ret,
                                       struct error *err);
/* Only the step of an earlier round. NOT_FOUND: the run waits for no other round. */
must_use enum status step_in_front_find(struct state_view *view, const struct id *execution, struct id *ret,
                                        struct error *err);
/* If there is one, adds the member `waits_behind` to the JSON of the run at the end of `out`. */
must_use enum status run_in_front_append(struct state_view *view, const struct id *execution, struct buffer *out,
                                         struct error *err);

#endif
