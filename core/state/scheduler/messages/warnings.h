/* The leader's side of the delivery of early warnings and of the warnings of successes. The leader only notes which
 * jobs may have a warning, and reads the rest from the state. */
#ifndef CHRONOS_STATE_SCHEDULER_MESSAGES_WARNINGS_H
#define CHRONOS_STATE_SCHEDULER_MESSAGES_WARNINGS_H

#include "state/scheduler/scheduler_internal.h"

/* Makes the leader look at the job's warnings of this event. */
must_use enum status warning_changed(struct scheduler *s, enum job_event kind, uint64_t serial);
/* The same for a row of early_warnings_table or run_warnings_table. */
must_use enum status early_warning_changed(struct scheduler *s, uint64_t serial, struct bytes row);
must_use enum status run_warning_changed(struct scheduler *s, uint64_t serial, struct bytes row);

/* Finds a warning of this event that the notifier must send now, and returns its item of the command OWE. If a warning
 * becomes due later, this plans the next look at the job. False: nothing is due. */
bool warning_find_owed(struct scheduler *s, const struct rules *notifier, struct watched *watched, enum job_event kind,
                       struct owed *ret);

#endif
