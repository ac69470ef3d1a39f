/* What all handlers share. Each folder keeps the rest in a struct of its own. Loop thread. */
#ifndef CHRONOS_NODE_API_REQUEST_CONTEXT_H
#define CHRONOS_NODE_API_REQUEST_CONTEXT_H

#include "lib/auth/limiter.h"
#include "lib/base/codec.h"
#include "lib/base/json.h"
#include "lib/base/map.h"
#include "lib/base/turn.h"
#include "lib/http/router.h"
#include "node/api/api.h"
#include "node/api/request/shares.h"
#include "node/api/request/subrequest.h"
#include "node/index/indexes.h"
#include "model/scope.h"
#include "replication/cluster/members.h"

enum { OPEN_ROUTES_MAX = 16 };

struct api {
    struct api_config config;
    struct http_server *server; /* NULL: closed */
    struct indexes indexes;
    uint64_t applied_index;
    bool draining;
    bool is_loading_jobs; /* of --jobs, for the first time */
    char common[160];     /* the first headers of every answer, up to the applied index */

    struct route *routes;    /* api_routes() with the configured path of the metrics */
    char (*route_names)[96]; /* "GET /api/v1/jobs", for turn_switch */
    size_t route_count;
    const struct route *open_routes[OPEN_ROUTES_MAX]; /* those that may be used without a token */
    size_t open_route_count;
    struct router *router;

    struct tokens *tokens; /* NULL: the node requires no tokens */
    bool has_owner_token;  /* see api_set_owner_token */
    uint8_t owner_digest[TOKEN_DIGEST_SIZE];
    const struct config *users;              /* for users.c; NULL: the configuration of the start */
    struct limiter *wrong_tokens, *requests; /* `requests` NULL: server.http.rate_limit is not set */
    uint64_t unauthenticated_count;

    /* The request whose handler runs: */
    struct caller caller;             /* operations keep a copy */
    const struct http_request *asked; /* if it is a change, or has no token; otherwise NULL */
    bool is_confirmed;                /* the state holds everything that was committed before it: see api_confirm */
    bool is_passed;                   /* it comes from another member: see node/api/jobs/delegate.h */

    /* Requests under way: */
    struct map keys; /* maps `key` to operations whose requests have an idempotency key */
    struct shares *shares;
    struct subrequests subrequests;

    /* Private to their folders: */
    struct pending *pending;     /* request/ */
    struct followers *followers; /* runs/ */
    struct run_waits *run_waits; /* runs/ */
    struct searches *searches;   /* search/ */
    struct imports *imports;     /* jobs/ */
    struct hook_queue *hooks;    /* calls/ */
    struct inquiries *inquiries; /* preflight/, as the next two */
    struct patrol *patrol;
    uint64_t check_count;
    struct access *access;         /* access/ */
    struct monitoring *monitoring; /* monitoring/ */
};

static inline uint64_t api_monotonic_ns(const struct api *api)
{
    return clock_read_monotonic_ns(api->config.clock);
}

#endif
