/* The leader reads the list of a step with `each` from the output that has it, so that apply parses nothing
 * (state/sets/items.h). */
#ifndef CHRONOS_STATE_SCHEDULER_ITEMS_LISTS_H
#define CHRONOS_STATE_SCHEDULER_ITEMS_LISTS_H

#include "state/scheduler/scheduler.h"
#include "state/sets/items.h"

/* Reads the round's list for a job with `list_output`, as the job is now. INVALID or TOO_LARGE: the list is refused. */
must_use enum status list_of_round(struct state_view *view, const struct id *round, const struct job_spec *spec,
                                   struct buffer *sets, struct error *err);

/* Writes COMMAND_FIELD_LIST for the TRIGGER that answers this event START. *ret_version: of the job whose parameters
 * the items fit. False: the state cannot be read now. */
must_use bool list_of_start(struct scheduler *s, const struct event_key *start, struct buffer *out,
                            uint32_t *ret_version);

#endif
