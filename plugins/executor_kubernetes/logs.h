/* Passes the logs of an attempt's pod to the host: that of the main container, then that of another one that failed. */
#ifndef EXECUTOR_KUBERNETES_LOGS_H
#define EXECUTOR_KUBERNETES_LOGS_H

#include "attempt.h"

void logs_update(struct attempt *attempt); /* after each change of attempt->pod */
/* In STOP, before the pod is deleted: fetches a log that is not followed, for a limited time. Then calls `next` with
 * the attempt, perhaps at once. */
void logs_save(struct attempt *attempt, void (*next)(void *));
/* Enters LOGS, reads the rest, and completes the attempt, perhaps at once. */
void logs_finish(struct attempt *attempt);
void logs_limit(struct attempt *attempt); /* in LOGS: what has not come soon is lost */
void logs_mark_lost(struct attempt *attempt, const char *why);

#endif
