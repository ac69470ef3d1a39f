/* Lists show a blocked step only within the problem that blocks it. But work that a pause drops is a problem only after
 * that pause, while a notifier with the event `blocked` reports the step at once. A person who gets that alert must
 * find its problem. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_PAUSED_CAUSE_H
#define CHRONOS_NODE_VIEWS_PAUSED_CAUSE_H

#include "node/views/problems.h"

/* As state_problem_is_effect, but false for a step with an open alert while a pause hides its cause. */
must_use enum status problem_is_listed_with_cause(const struct health_reader *reader, struct state_view *view,
                                                  const struct problem *problem, bool *ret, struct error *err);

#endif
