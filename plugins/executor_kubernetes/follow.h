/* The life of an attempt from the moment when it can have a pod. The watch tells most. A check reads the Kubernetes
 * Job, and its pods or events, where the watch cannot tell. Each function may complete, and so free, the attempt. */
#ifndef EXECUTOR_KUBERNETES_FOLLOW_H
#define EXECUTOR_KUBERNETES_FOLLOW_H

#include "attempt.h"

/* Enters RUN. `waited_ms` of start_timeout are used up. `has_past`: the watch may not have shown everything. */
void follow_begin(struct attempt *attempt, int64_t waited_ms, bool has_past);
void follow_cancel(struct attempt *attempt);  /* in RESUME or later */
void follow_stop(struct attempt *attempt);    /* enters STOP; the verdict is set */
void follow_decided(struct attempt *attempt); /* the same, once the verdict is in the committed handle */

bool follow_owns(const struct attempt *attempt, const cJSON *pod);
void follow_pod(struct attempt *attempt, const cJSON *pod, bool is_deleted); /* an event of a pod that it owns */
void follow_pod_unlisted(struct attempt *attempt); /* a list of the watch lacks its pod. Never completes the attempt. */
/* The watch does not work; NULL: it works again. Never completes the attempt. */
void follow_trouble(struct attempt *attempt, const char *why);

#endif
