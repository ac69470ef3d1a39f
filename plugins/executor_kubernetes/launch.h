/* The life of an attempt until its Kubernetes Job is resumed. Each function may complete, and so free, the attempt. */
#ifndef EXECUTOR_KUBERNETES_LAUNCH_H
#define EXECUTOR_KUBERNETES_LAUNCH_H

#include "attempt.h"

void launch_begin(struct attempt *attempt); /* attaches if the handle has a UID */
void launch_committed(struct attempt *attempt);
void launch_cancel(struct attempt *attempt); /* in any phase */

#endif
