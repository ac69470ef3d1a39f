/* FOLLOW with offers (state/rounds/offers.h). Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_OFFERS_H
#define CHRONOS_STATE_ROUNDS_APPLY_OFFERS_H

#include "state/apply/apply_internal.h"
#include "state/rounds/offers.h"

/* In the place of the times of a source. A result stops in front of a join across rounds, which needs them. */
#define SOURCE_TIMES_UNKNOWN ((struct source_times){.next_ms = -1})

must_use enum status follow_with_offers(struct apply *a, struct bytes field);
/* state/runs/apply/decide.c: answers the event START as a TRIGGER does, if the offer fits the job. */
must_use enum status trigger_by_offer(struct apply *a, const struct event_key *start, const struct offer *offer);

#endif
