/* Under `placement: all`, a node that is down gets no run. If it lacks earlier work, the success of the other nodes
 * must not cover that. So a step counts such a node as one that has missed its run. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_OWING_NODES_H
#define CHRONOS_STATE_ROUNDS_APPLY_OWING_NODES_H

#include "state/rounds/apply/rounds_internal.h"

/* For lists as in health/rows.h. */
void node_list_add(char nodes[NODE_LIST_SIZE], const char *node);
bool node_list_remove(char nodes[NODE_LIST_SIZE], const char *node); /* false: the list lacks it */
void node_list_add_all(char nodes[NODE_LIST_SIZE], const char *more);

/* Older work has failed on `nodes` after the step of `round` began. The step takes over what these nodes owe. */
must_use enum status owing_nodes_hand_over(struct apply *a, const struct id *round, uint64_t serial, const char *nodes);

/* Call it before the step takes the end of this run. The caller saves the step, as with the next one. */
must_use enum status owing_nodes_take_end(struct apply *a, struct step *step, const struct open_run *run,
                                          const struct run_end *end);
/* Call it after the step has taken the end of its last run. */
must_use enum status owing_nodes_settle(struct apply *a, struct step *step);

#endif
