/* Finds the route that a request for an unknown path has meant. Pure. */
#ifndef CHRONOS_NODE_API_REQUEST_ROUTE_HINT_H
#define CHRONOS_NODE_API_REQUEST_ROUTE_HINT_H

#include "node/api/request/route.h"

/* Appends the text after "did you mean", or nothing if no route is related. */
void route_hint_append(const struct route *routes, size_t count, enum http_method method, const char *path,
                       struct buffer *out);

/* For a path that exists, but not with this method: appends "; " and the request that does the task, or nothing. */
void route_hint_append_for_method(const struct route *routes, size_t count, enum http_method method, const char *path,
                                  struct buffer *out);

#endif
