/* Decides the outcome of an attempt, whether to retry, and the message. */
#ifndef EXECUTOR_HTTP_OUTCOME_H
#define EXECUTOR_HTTP_OUTCOME_H

#include "breaker.h"
#include "transfer.h"

/* `result` must have the status code, and `message` has MESSAGE_SIZE bytes. */
void outcome_of_error(struct transfer *transfer, CURLcode code, struct chronos_result *result, char *message);
void outcome_of_status(struct transfer *transfer, long status, struct chronos_result *result, char *message);
/* Call it after outcome_of_status: changes a success to a failure if the content is not what the job expects. */
void outcome_of_content(struct transfer *transfer, long status, struct chronos_result *result, char *message);
/* For a hop whose address, `transfer->denied`, may not be reached. */
void outcome_of_denial(const struct transfer *transfer, struct chronos_result *result, char message[MESSAGE_SIZE]);
/* For a request to a host that does not answer; see breaker.h. */
void outcome_of_pause(const struct transfer *transfer, enum breaker_scope scope, int64_t wait_ms,
                      struct chronos_result *result, char message[MESSAGE_SIZE]);
/* What the end of a hop says about its host and its job. */
struct breaker_results outcome_for_breaker(const struct transfer *transfer, CURLcode code);
/* For a request that got no free connection in time. */
void outcome_of_wait(const struct transfer *transfer, struct chronos_result *result, char message[MESSAGE_SIZE]);

/* Returns true for an error after which a check says that the job cannot start, although a run would be retried. */
bool outcome_is_unreachable(CURLcode code);
enum { TIMEOUT_TEXT_SIZE = 64 };
/* Returns `out`, with a text such as "30s (config.timeout)". */
const char *outcome_name_timeout(const struct transfer *transfer, char out[TIMEOUT_TEXT_SIZE]);

/* Adds a doubt about a success, or that a redirect has turned the POST into a GET. A success gets it as a warning. */
void outcome_add_warning(const struct transfer *transfer, struct chronos_result *result, char message[MESSAGE_SIZE]);
/* Names executors.http.proxy if the hop got no connection, and the environment has a proxy. */
void outcome_add_proxy_advice(const struct transfer *transfer, char *message);

#endif
