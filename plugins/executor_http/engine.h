/* The thread of the HTTP executor. It runs a libcurl multi handle and owns every transfer and connection. */
#ifndef EXECUTOR_HTTP_ENGINE_H
#define EXECUTOR_HTTP_ENGINE_H

#include "transfer.h"

struct engine;

struct engine_options {
    int64_t max_connections, max_connections_per_host;
    const char *proxy, *no_proxy; /* borrowed from the host until destroy; NULL: not set */
    int64_t breaker_failures, breaker_pause_ms;
    struct networks networks; /* engine_new takes ownership if it returns OK */
};

int32_t engine_new(const struct chronos_host *host, const struct engine_options *options, struct engine **ret,
                   struct chronos_error *err); /* [setup] */
void engine_free(struct engine *engine);       /* [setup] */
/* [executor] Takes ownership of the content of `job` and zeroes it. OK: one complete() follows. */
int32_t engine_start(struct engine *engine, const struct chronos_run *run, struct http_job *job,
                     struct chronos_error *err);
/* Whether this node denies the address of the job's host, or of its token server. INVALID with a message: it does.
 * BUSY: ask again later. One thread at a time. */
int32_t engine_review(struct engine *engine, const struct chronos_run *run, struct chronos_error *err);
void engine_resume_claims(struct engine *engine); /* [executor] See granted() of CHRONOS_CLAIM. */
void engine_cancel(struct engine *engine, uint64_t token, int32_t reason); /* [executor] */

#endif
