/* Feature level 10 has added `early_warning` and `warning` to the default events of notifiers. */
#ifndef CHRONOS_STATE_JOBS_APPLY_NOTIFIER_DEFAULTS_H
#define CHRONOS_STATE_JOBS_APPLY_NOTIFIER_DEFAULTS_H

#include "state/apply/apply_internal.h"

enum { LEVEL_DEFAULT_WARNINGS = 10 };

/* Adds the two events to each notifier that has exactly the earlier default, unless it sends to PagerDuty. Call it in
 * the entry that brings the level. */
must_use enum status notifiers_upgrade_events(struct apply *a);

#endif
