/* The leader judges the open deadlines (state/deadlines/deadlines.h). Only deadline_time is for other modules. */
#ifndef CHRONOS_STATE_SCHEDULER_DEADLINES_H
#define CHRONOS_STATE_SCHEDULER_DEADLINES_H

#include "state/scheduler/scheduler.h"

struct job;

/* The time at which a round that is due at `due_ms` must be done. `deadline` as in job_rules, not 0. A time of day
 * that the clock skips counts by the old offset; one that it repeats is the first pass after `due_ms`. Pure. */
int64_t deadline_time(int64_t deadline, const struct zone *zone, int64_t due_ms);

must_use enum status deadlines_load(struct scheduler *s, struct state_view *view, struct error *err);
void deadlines_free(struct scheduler *s);
void deadlines_change(struct scheduler *s, const struct state_change *change);
/* The job has disabled itself. It has no further due times, but keeps their deadlines. */
void deadlines_follow_stop(struct scheduler *s, const struct job *job);
/* These need s->deadlines. */
void deadlines_follow_success(struct scheduler *s); /* of any run */
void deadlines_follow_edits(struct scheduler *s);
void deadlines_propose(struct scheduler *s, int64_t now_ms);
void deadlines_clear_in_flight(struct scheduler *s); /* the command has a result */
int64_t deadlines_next_ms(const struct scheduler *s);

#endif
