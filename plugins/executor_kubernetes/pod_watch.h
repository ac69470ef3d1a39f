/* One watch of pods for each namespace with attempts. It passes each event to the attempt that owns the pod. Thread:
 * that of the client. */
#ifndef EXECUTOR_KUBERNETES_POD_WATCH_H
#define EXECUTOR_KUBERNETES_POD_WATCH_H

#include "attempt.h"

/* `all` is the head of the list of watches. False: out of memory. */
bool pod_watch_join(struct pod_watch **all, struct attempt *attempt);
void pod_watch_leave(struct attempt *attempt);   /* also one that has not joined. An unused watch ends after a while. */
void pod_watch_stop_all(struct pod_watch **all); /* after all attempts have left */

#endif
