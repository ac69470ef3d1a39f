/* Deletes Kubernetes Jobs that no attempt needs. Thread: that of the client. */
#ifndef EXECUTOR_KUBERNETES_CLEANUP_H
#define EXECUTOR_KUBERNETES_CLEANUP_H

#include "attempt.h"

enum { ORPHAN_AGE_MS = 3600 * 1000 };

/* Deletes in the foreground, and logs a refusal. `resource_version` NULL: any. */
void cleanup_delete(struct site *site, const struct handle *handle, const char *resource_version);

/* A node that dies before its handle is committed leaves a suspended Kubernetes Job, for which neither the deadline nor
 * the time to live counts. The sweep deletes those of ORPHAN_AGE_MS, one namespace after the other. */
struct sweep {
    struct site *site;
    const cJSON *namespaces, *current;
    struct request *request;
    struct timer timer;
};

void sweep_start(struct sweep *sweep, struct site *site, const cJSON *namespaces); /* borrows both */
void sweep_stop(struct sweep *sweep);                                              /* accepts a zeroed one */

#endif
