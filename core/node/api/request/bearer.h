/* Authenticates the caller by a bearer token, and checks the role of the route. Loop thread.
 *
 * On a node that requires no tokens, a caller without a token is an administrator if it is the node's own user or root,
 * or if the network is trusted. Other callers are viewers if the node listens to the network, and otherwise have no
 * role. */
#ifndef CHRONOS_NODE_API_REQUEST_BEARER_H
#define CHRONOS_NODE_API_REQUEST_BEARER_H

#include "node/api/request/context.h"

/* Finds the routes that need no token. Call it once, when api->routes is complete. */
void bearer_note_routes(struct api *api);
/* OK: *ret says who asks. On a public path that is nobody, with ROLE_NONE. UNAUTHENTICATED with a message. */
must_use enum status bearer_check(const struct api *api, const struct http_request *request, struct caller *ret,
                                  struct error *err);
/* The digest of the token that the request sends. UNAUTHENTICATED with a message: it sends none. */
must_use enum status bearer_digest(const struct http_request *request, uint8_t digest[TOKEN_DIGEST_SIZE],
                                   struct error *err);
/* Whether api->caller has the role of the route, for all jobs if it needs that. UNAUTHENTICATED if the caller sent no
 * token, FORBIDDEN; with a message. */
must_use enum status bearer_check_role(const struct api *api, const struct route *route, struct error *err);

/* The name of a caller whom auth.local_administrator lets in. No new token can have it. */
bool bearer_is_local_name(const char *name);

/* For answers that stay open: what is needed to ask again later whether the caller may go on. */
struct bearer {
    bool has_token; /* false: the caller needed none, and that does not change */
    uint8_t digest[TOKEN_DIGEST_SIZE];
    enum role role;
};
/* Of the request whose handler runs. */
void bearer_keep(const struct api *api, const struct http_request *request, struct bearer *ret);
/* False: the token has ended, or has another role or scope. `scope`: of the caller at the time of the request. */
bool bearer_holds(const struct api *api, const struct bearer *bearer, const struct scope *scope);

/* The cluster's copy of a token of auth.tokens_file, even if it is revoked; NULL: there is none. */
const struct issued_token *bearer_find_copy(const struct api *api, const char *name,
                                            const uint8_t digest[TOKEN_DIGEST_SIZE]);
/* The name of the copy if `name` is taken: "admin@chronos-2". */
void bearer_name_copy(const struct api *api, const char *name, char out[TOKEN_NAME_MAX + 1]);

#endif
