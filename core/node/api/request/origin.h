/* The client of a request, as commands record it. */
#ifndef CHRONOS_NODE_API_REQUEST_ORIGIN_H
#define CHRONOS_NODE_API_REQUEST_ORIGIN_H

#include "node/api/request/context.h"

/* Sets no audit entry. */
void request_origin(const struct api *api, const struct http_request *request, struct command_origin *ret);

#endif
