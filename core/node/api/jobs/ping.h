/* Pings of jobs that run elsewhere. */
#ifndef CHRONOS_NODE_API_JOBS_PING_H
#define CHRONOS_NODE_API_JOBS_PING_H

#include "lib/http/http.h"

/* The request of a ping whose path ends in a slash, without it, in *copy; any other request as it is. */
const struct http_request *ping_trim_path(const struct http_request *request, struct http_request *copy);

#endif
