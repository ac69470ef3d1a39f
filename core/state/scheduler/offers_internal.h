/* Shared by offers.c and the other files of the scheduler. */
#ifndef CHRONOS_STATE_SCHEDULER_OFFERS_INTERNAL_H
#define CHRONOS_STATE_SCHEDULER_OFFERS_INTERNAL_H

#include "state/scheduler/scheduler_internal.h"

/* offers.c. Call it after runs_propose and due_times_propose, so that an offer takes no place from an older run. */
void offers_propose(struct scheduler *s, int64_t now_ms);
void offers_forget(struct scheduler *s);

/* events.c: the rules for a step, which TRIGGER and offer share. */
/* `round` may be NULL in both. */
bool step_can_be_judged(struct scheduler *s, const struct job *job,
                        const struct id *round); /* false: its calendars need a zone that this node lacks */
enum reason step_refusal(struct scheduler *s, struct job *job, const struct id *round, int64_t scheduled_ms,
                         int64_t now_ms); /* or NONE */

#endif
