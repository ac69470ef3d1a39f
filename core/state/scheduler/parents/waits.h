/* The leader's part of `start_when: both` (state/rounds/awaited.h). It reviews the waiting runs of a job when one is
 * new, and after each change of a job that its last review has read. It keeps no verdict, so a new leader decides the
 * same. Loop thread. */
#ifndef CHRONOS_STATE_SCHEDULER_PARENTS_WAITS_H
#define CHRONOS_STATE_SCHEDULER_PARENTS_WAITS_H

#include "state/scheduler/scheduler_internal.h"

/* The row of a run has changed that waits for its parents, or has waited for them. */
void parent_waits_follow_run(struct scheduler *s, struct run *run, const struct open_run *row);
void parent_waits_free(struct scheduler *s);

/* These need scheduler.parent_waits. */
void parent_waits_follow_change(struct scheduler *s, const struct state_change *change);
void parent_waits_propose(struct scheduler *s);
int64_t parent_waits_next_ms(const struct scheduler *s); /* INT64_MAX: only a change brings a review */

#endif
