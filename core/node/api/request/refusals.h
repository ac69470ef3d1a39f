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

#endif
