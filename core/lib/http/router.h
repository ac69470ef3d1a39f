/* Maps paths to handlers. Patterns consist of literal segments and ":name" segments ("/api/v1/jobs/:id/trigger"); a
 * literal has priority over a parameter. Matching takes O(segments), independent of the number of routes. The router
 * itself answers 404, 405 with Allow, and OPTIONS. */
#ifndef CHRONOS_LIB_HTTP_ROUTER_H
#define CHRONOS_LIB_HTTP_ROUTER_H

#include "lib/base/limits.h"
#include "lib/http/http.h"

enum { ROUTE_PARAMS_MAX = 4, ROUTE_SEGMENTS_MAX = HTTP_PATH_SEGMENTS_MAX };

struct route_match {
    struct bytes params[ROUTE_PARAMS_MAX]; /* in the order of the pattern; borrowed from the request's path */
    size_t param_count;
    const struct route *route;
};

struct route {
    enum http_method method;
    const char *pattern;
    void (*handle)(void *arg, const struct http_request *request, const struct route_match *match);
    uint32_t flags;   /* defined by the caller, such as "needs a JSON body" */
    const void *data; /* for the handler */
};

struct router;
/* Routes are borrowed and must outlive the router. An ambiguous or malformed table fails an assertion. */
must_use enum status router_new(const struct route *routes, size_t count, struct router **ret, struct error *err);
void router_free(struct router *router);
/* OK: *ret is set. NOT_FOUND or METHOD_NOT_ALLOWED: `allow` gets the value of the Allow header, "GET, POST". The list
 * includes OPTIONS, and HEAD if GET is allowed. */
must_use enum status router_match(const struct router *router, const struct http_request *request,
                                  struct route_match *ret, struct buffer *allow);

#endif
