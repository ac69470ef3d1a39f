/* Results that a person has triggered, in a join whose parents have different schedules (feature level 8). Apply and
 * the forecast share these rules. Pure.
 *
 * A join pairs the results whose due times are nearest. A trigger has no due time, so its result stands in for the
 * parent's previous one. Thus a manual run does not change for which scheduled runs the join waits. */
#ifndef CHRONOS_STATE_ROUNDS_TRIGGERED_H
#define CHRONOS_STATE_ROUNDS_TRIGGERED_H

#include "state/rows/rules.h"

/* Whether a schedule with the first period is due clearly more often than one with the second. 0: it has no period. */
bool period_is_shorter(int64_t period_ms, int64_t other_ms);

/* Returns the due time that a triggered end stands in for. `earlier_end` is the one before it, or all zeros. */
int64_t triggered_end_due_time(const struct link_row *end, const struct link_row *earlier_end);

/* Finds the end that sets the pace of a join: the newest scheduled one of the parents that are due least often. Start
 * with all zeros in *pace, and call this for each end. */
void join_pace_add(struct link_row *pace, const struct link_row *end);

/* Whether `end` is a triggered one, and its parent's next due time is the partner of `pace`. */
bool triggered_end_displaces(const struct link_row *end, const struct link_row *pace);

#endif
