/* When a notifier owes its daily or weekly report. After an outage it owes one, however many were due. */
#ifndef CHRONOS_STATE_SCHEDULER_MESSAGES_REPORTS_H
#define CHRONOS_STATE_SCHEDULER_MESSAGES_REPORTS_H

#include "state/scheduler/scheduler_internal.h"

bool job_sends_reports(const struct job *job); /* accepts NULL */
/* Adds the report to `owing` if it is due, or plans the next look at the notifier. */
void report_look(struct scheduler *s, struct watched *notifier, struct owing *owing);

#endif
