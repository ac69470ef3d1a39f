/* Conventions: state/rounds/apply/rounds_internal.h, which has the other functions of alerts.c. */
#ifndef CHRONOS_STATE_HEALTH_APPLY_ALERTS_H
#define CHRONOS_STATE_HEALTH_APPLY_ALERTS_H

#include "state/rounds/apply/rounds_internal.h"

/* No notifier gets this event, as in a pause. If it is news about a problem, the open alerts of its job are outdated.
 */
must_use enum status alerts_drop_event(struct apply *a, const struct event_row *event);

#endif
