/* The client of a request, as commands record it. */
#ifndef CHRONOS_NODE_API_REQUEST_ORIGIN_H
#define CHRONOS_NODE_API_REQUEST_ORIGIN_H

#include "node/api/request/operation.h"

/* Sets no audit entry. */
void request_origin(const struct api *api, const struct http_request *request, struct command_origin *ret);
/* Writes operation->origin into a command that has none, and with an audit entry also the caller's grant. */
void origin_sign(const struct operation *operation, struct buffer *command);

#endif
