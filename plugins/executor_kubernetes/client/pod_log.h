/* The log of one container, from its beginning, each byte once. Thread: see client.h.
 *
 * followed_logs_max logs are live. Another one becomes live when a place is free, or is fetched after
 * pod_log_finish(), POD_LOGS_FETCHED_MAX at once. A broken stream resumes behind the last byte. */
#ifndef EXECUTOR_KUBERNETES_POD_LOG_H
#define EXECUTOR_KUBERNETES_POD_LOG_H

#include <stddef.h>

#include "client.h"

enum {
    POD_LOGS_FOLLOWED_MAX = 64, /* the default of followed_logs_max */
    POD_LOGS_FETCHED_MAX = 8,
    POD_LOG_TRIES = 4 /* after pod_log_finish(): refusals in a row until the log is lost */
};

struct pod_log_options {
    const char *namespace_name, *pod, *container;              /* copied */
    void (*on_data)(void *arg, const char *data, size_t size); /* stdout and stderr as one; not always whole lines */
    void (*on_gap)(void *arg); /* lines may be missing here: the kubelet rotated the log while the stream was broken */
    /* Once, and only after pod_log_finish(); the log is gone then. `lost` NULL: all has been passed. Otherwise it says
     * why the rest, or all, cannot be read. While the API server itself is away, the log waits without end. */
    void (*on_end)(void *arg, const char *lost);
    void *arg;
};

struct pod_log;

/* Call it once the container runs or has ended. NULL: out of memory. */
struct pod_log *pod_log_start(struct client *client, const struct pod_log_options *options);
/* The container has ended, or its pod is gone: reads the rest. A second call does nothing. */
void pod_log_finish(struct pod_log *log);
bool pod_log_is_waiting(const struct pod_log *log); /* it has no place, and nothing of it has been read */
void pod_log_stop(struct pod_log *log);             /* no callback follows. Not in or after on_end. NULL is allowed. */

#endif
