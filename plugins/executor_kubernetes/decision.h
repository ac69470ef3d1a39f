/* A failure that Chronos has decided. The deletion of the Kubernetes Job destroys the evidence, so a newer handle holds
 * it for the node that takes over: the first handle, the cause and the message, with a newline between them. */
#ifndef EXECUTOR_KUBERNETES_DECISION_H
#define EXECUTOR_KUBERNETES_DECISION_H

#include "attempt.h"

enum { HANDLE_VERSION_DECIDED = 2 };

/* True: committed() will come. False: the verdict is no such failure, or the host refuses. */
bool decision_commit(const struct attempt *attempt);
/* Reads a handle of any version. The outcome is 0 if it has no decision. False: it cannot be read. */
bool decision_read(struct handle *ret_handle, struct verdict *ret_verdict, uint32_t version,
                   const struct chronos_bytes *bytes);

#endif
