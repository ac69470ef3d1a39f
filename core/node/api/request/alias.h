/* Other names of paths: `runs` stands for `executions`. */
#ifndef CHRONOS_NODE_API_REQUEST_ALIAS_H
#define CHRONOS_NODE_API_REQUEST_ALIAS_H

#include "lib/http/http.h"

struct aliased_request {
    struct http_request request;
    char path[1024]; /* longer paths name no job and no run */
};
/* Returns the request with the path that the routes have, in *copy; a request without an alias as it is. All later
 * steps see only that path, including idempotency keys and members of older versions. */
const struct http_request *alias_resolve(const struct http_request *request, struct aliased_request *copy);

#endif
