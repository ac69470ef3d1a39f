/* Lets one pod of a queued Kubernetes Job start. A queue resumes the Job when it likes, and again after an eviction,
 * also while no node watches. So each of its pods has a scheduling gate, and only the pod in the committed handle loses
 * it. Thread: that of the client. */
#ifndef EXECUTOR_KUBERNETES_GATE_H
#define EXECUTOR_KUBERNETES_GATE_H

#include "attempt.h"

/* In RUN, for an attempt whose pod has the gate. Leaves RUN for one step: the commit, or the opening. May complete, and
 * so free, the attempt. */
void gate_pass(struct attempt *attempt);

#endif
