/* Deletes Kubernetes Jobs that no attempt needs. Thread: that of the client. */
#ifndef EXECUTOR_KUBERNETES_CLEANUP_H
#define EXECUTOR_KUBERNETES_CLEANUP_H

#include "attempt.h"

enum { ORPHAN_AGE_MS = 3600 * 1000 };

/* Deletes in the foreground, and logs a refusal. `resource_version` NULL: any. */
void cleanup_delete(struct site *site, const struct handle *handle, const char *resource_version);

/* A node that dies before its handle is committed leaves a suspended Kubernetes Job, for which neither the deadline nor
 * the time to live counts; if a queue resumes it, its pod stays at the gate. The sweep deletes those of ORPHAN_AGE_MS,
 * one namespace after the other. It looks twice, so that after an outage of Chronos or of the API server an attempt can
 * resume or claim its own. */
struct sweep {
    struct site *site;
    const cJSON *namespaces, *current;
    struct request *request;
    struct timer timer;
    int64_t first_look_ms; /* wall clock, when this round or the one before it began */
    bool is_second_look, has_found;
};

void sweep_start(struct sweep *sweep, struct site *site, const cJSON *namespaces); /* borrows both */
void sweep_stop(struct sweep *sweep);                                              /* accepts a zeroed one */

#endif
