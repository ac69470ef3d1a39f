/* Delays a request until the state is current: a node that lags must not answer 404 for something that another node has
 * just created. Loop thread. */
#ifndef CHRONOS_NODE_API_REQUEST_CONSISTENT_READ_H
#define CHRONOS_NODE_API_REQUEST_CONSISTENT_READ_H

#include "node/api/request/context.h"

/* Call it before refusing a request because of this node's state, and before changing anything. True: return at once;
 * the handler is called again when the state holds everything that was committed before, or the client gets a 503.
 * False: the state is current, refuse the request. */
bool api_confirm(struct api *api, const struct http_request *request);
/* Keeps the request, and calls `again` for it when the state is current, or cannot be made so. False: it cannot be
 * kept. */
typedef void (*confirmed_again)(struct api *api, const struct http_request *request);
must_use bool api_confirm_caller(struct api *api, const struct http_request *request, confirmed_again again);
/* The same, but it refuses the request if the state cannot be made current. `again` NULL: the handler. */
void api_confirm_or_refuse(struct api *api, const struct http_request *request, confirmed_again again);
/* What a read waits for, at most 5 s. */
struct api_condition {
    bool (*is_met)(struct api *api, uint64_t arg);
    uint64_t arg;
    const char *missing;   /* a sentence for the 503 NOT_READY */
    confirmed_again again; /* NULL: the handler */
};
/* Calls `again` of the condition when it is met. */
void api_wait_for(struct api *api, const struct http_request *request, const struct api_condition *condition);
/* Calls the handler of a request from this node itself, whose token is one of node/api/request/subrequest.h. The role
 * was checked before. */
void api_ask(struct api *api, const struct caller *caller, const struct http_request *request);
/* Calls the handler if the caller's scope has the job in the path. */
void api_dispatch(struct api *api, const struct http_request *request, const struct route_match *match);

/* A copy of a request that outlives its handler. *ret_copy is borrowed from the result. NULL: out of memory. */
struct kept_request *kept_request_new(const struct http_request *request, const struct http_request **ret_copy);
void kept_request_free(struct kept_request *kept);

#endif
