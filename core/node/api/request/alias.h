/* Other spellings of requests: a word in a path, such as `runs` for `executions`, and tag=KEY=VALUE in a query for
 * tag.KEY=VALUE, which OpenAPI cannot describe. */
#ifndef CHRONOS_NODE_API_REQUEST_ALIAS_H
#define CHRONOS_NODE_API_REQUEST_ALIAS_H

#include "lib/base/limits.h"
#include "lib/http/http.h"

struct aliased_request {
    struct http_request request;
    char path[1024]; /* longer paths name no job and no run */
    char query[HTTP_TARGET_MAX];
};
/* Returns the request with the path and query that the routes have, in *copy; a request without an alias as it is. All
 * later steps see only that path, including idempotency keys and members of older versions. */
const struct http_request *alias_resolve(const struct http_request *request, struct aliased_request *copy);

#endif
