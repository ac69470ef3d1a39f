/* After an outage, the late commands of one node and team keep the order of their due times (policy_late_start_ms).
 *
 * The leader holds such a run back when it would otherwise get a node. Apply lets a run that is held give way to a
 * newer due time of its job (state/homes/apply/backlog.c). */
#ifndef CHRONOS_STATE_SCHEDULER_NODES_LATE_ORDER_H
#define CHRONOS_STATE_SCHEDULER_NODES_LATE_ORDER_H

#include "state/scheduler/scheduler_internal.h"

/* --- the index; also on followers --- */

void late_order_follow_run(struct scheduler *s, struct run *run); /* its row has changed */
void late_order_remove_run(struct scheduler *s, const struct run *run);
bool run_is_held_in_order(const struct scheduler *s, const struct run *run);
/* For how long runs of the job have been held since this run began to wait, including a hold that has not ended. */
int64_t late_order_waited_ms(const struct run *run, int64_t since_ms);

/* --- the leader --- */

/* Then a new due time must not get a node with its decision, because apply compares only the others with that run. */
bool job_has_run_held_in_order(const struct scheduler *s, const struct job *job);
/* Call it before each decision. True: the job's catch-up runs must not get a node with that decision. */
bool late_order_note_decision(struct scheduler *s, const struct job *job);
/* Once in each turn, before any run gets a node. True: it has looked at all late runs. */
bool late_order_review(struct scheduler *s);
/* For a run that is about to get a node. True: it must wait, and has left its list. */
bool late_order_holds(struct scheduler *s, struct run *run);
/* After the assignments of a turn with a review: writes into the rows why the late runs wait. */
void late_order_propose_reasons(struct scheduler *s);
int64_t late_order_next_ms(const struct scheduler *s); /* INT64_MAX: no review is due */

#endif
