/* Writes refused changes to the node's log, with a rate limit. Loop thread. */
#ifndef CHRONOS_NODE_API_REQUEST_REFUSALS_H
#define CHRONOS_NODE_API_REQUEST_REFUSALS_H

#include "node/api/request/operation.h"

bool method_is_write(enum http_method method);
void refusals_describe(const struct http_request *request, char out[ASKED_SIZE]);
void refusals_log(struct api *api, const struct command_origin *origin, const char *request_id, const char *asked,
                  enum status code);
/* The same for api->asked, if it is set. */
void refusals_log_request(struct api *api, enum status code);
/* Logs why a sign-in was refused. `origin` has the person's name, if it is known. */
void refusals_log_sign_in(struct api *api, const struct command_origin *origin, const struct error *reason);
void refusals_log_sign_in_request(struct api *api, const struct http_request *request, const struct error *reason);

/* The results of requests to hooks. */
enum hook_result { HOOK_ACCEPTED, HOOK_REPEATED, HOOK_IGNORED, HOOK_REFUSED, HOOK_RESULT_COUNT };
extern const char *const hook_result_names[HOOK_RESULT_COUNT];
void hook_events_add(struct api *api, enum hook_result result);
uint64_t hook_events_count(const struct api *api, enum hook_result result);
/* Logs why an event has made no call. `job` is its id. */
void hook_events_log(struct api *api, enum hook_result result, const char *job, const char *reason);

#endif
