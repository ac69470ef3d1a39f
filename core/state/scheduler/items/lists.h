/* The leader reads the list of a step with `each` from the output that has it, so that apply parses nothing
 * (state/sets/items.h). */
#ifndef CHRONOS_STATE_SCHEDULER_ITEMS_LISTS_H
#define CHRONOS_STATE_SCHEDULER_ITEMS_LISTS_H

#include "state/scheduler/scheduler.h"
#include "state/sets/items.h"

/* Writes COMMAND_FIELD_LIST for the TRIGGER that answers this event START. *ret_version: of the job whose parameters
 * the items fit. False: the state cannot be read now. */
must_use bool list_of_start(struct scheduler *s, const struct event_key *start, struct buffer *out,
                            uint32_t *ret_version);

#endif
