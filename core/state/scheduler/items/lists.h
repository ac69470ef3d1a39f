/* The leader reads the list of a step with `each` from the output that has it, so that apply parses nothing
 * (state/sets/items.h). A long list takes several turns of the loop. If its items do not fit the TRIGGER, the leader
 * first stores them as a long value. A new leader reads the list again, and stores only what is missing. */
#ifndef CHRONOS_STATE_SCHEDULER_ITEMS_LISTS_H
#define CHRONOS_STATE_SCHEDULER_ITEMS_LISTS_H

#include "state/scheduler/scheduler.h"
#include "state/sets/items.h"

/* Reads the round's list for a job with `list_output`, as the job is now. INVALID or TOO_LARGE: the list is refused. */
must_use enum status list_check_of_round(struct state_view *view, const struct id *round, const struct job_spec *spec,
                                         struct error *err);

enum list_progress {
    LIST_IS_READY,     /* `out` has COMMAND_FIELD_LIST */
    LIST_HAS_PIECE,    /* `out` has a command LONG_VALUE; ask again after its result */
    LIST_IS_READING,   /* ask again in the next turn */
    LIST_IS_IN_LINE,   /* other lists come first; ask again after the result of a command */
    LIST_IS_UNREADABLE /* the state cannot be read now */
};
/* Prepares the TRIGGER that answers this event START. *ret_version: of the job whose parameters the items fit. `review`
 * gets COMMAND_FIELD_REVIEW, or stays empty. */
enum list_progress list_of_start(struct scheduler *s, const struct event_key *start, struct buffer *out,
                                 struct buffer *review, uint32_t *ret_version);
/* Frees what the leader has read for this event. `start` NULL: for all. */
void lists_forget(struct scheduler *s, const struct event_key *start);

#endif
