/* How long waiting calls have been due. Reading, by the rules of state.h. */
#ifndef CHRONOS_STATE_CALLS_OVERDUE_H
#define CHRONOS_STATE_CALLS_OVERDUE_H

#include "state/state.h"

/* Lowers *at_ms to the time of the oldest waiting call. So that the loop may call it, it reads only the first 1,000
 * jobs with calls, and of each the group whose turn is next; further groups by name, 100 of a job and 1,000 in all. */
must_use enum status state_oldest_call(struct state_view *view, int64_t *at_ms, struct error *err);

#endif
