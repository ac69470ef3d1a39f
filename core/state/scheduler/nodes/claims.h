/* The leader's side of state/runs/claims.h: which assignments include the claim, and when unclaimed attempts move. */
#ifndef CHRONOS_STATE_SCHEDULER_NODES_CLAIMS_H
#define CHRONOS_STATE_SCHEDULER_NODES_CLAIMS_H

#include <stdbool.h>

struct place;
struct run;
struct scheduler;

/* Whether the node of this new place has so much to start that the assignment must not include the claim. */
bool claims_are_needed(const struct scheduler *s, const struct place *place);
/* Call it for a run that ends, before it loses its place. */
void claims_count_end(struct scheduler *s, const struct run *run);
/* Takes the unclaimed attempts from each node that has gone down since the last turn. */
void claims_follow_nodes(struct scheduler *s);

#endif
