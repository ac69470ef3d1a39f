/* Checks "Authorization: Bearer <token>" against the node's tokens (RFC 6750). Never log or store the value that was
 * sent: it may be a mistyped token. */
#include "node/api/request/bearer.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/messages/cause.h"
#include "lib/base/process/socket_owner.h"
#include "node/api/request/route.h"
#include "node/api/request/users.h"
#include "node/api/request/watched.h"

static const char needs_token[] = "a token is needed: send the header \"Authorization: Bearer <token>\"";
static const char local_root[] = "local-root", local_daemon[] = "local-daemon";

void bearer_note_routes(struct api *api)
{
    for (size_t i = 0; i < api->route_count; i++) {
        if ((api->routes[i].flags & (ROUTE_PUBLIC | ROUTE_SIGN_IN | ROUTE_SECRET_PATH)) == 0)
            continue;
        assert(api->open_route_count < OPEN_ROUTES_MAX);
        api->open_routes[api->open_route_count++] = &api->routes[i];
    }
}

/* Probes of load balancers and supervisors, and pings. Nothing is routed before the token is known, so a path with a
 * secret parameter counts by its beginning. */
static bool is_public(const struct api *api, enum http_method method, struct bytes path)
{
    for (size_t i = 0; i < api->open_route_count; i++) {
        const struct route *route = api->open_routes[i];
        const char *pattern = route->pattern;
        if (path.size > 1 && ((const char *)path.data)[1] != pattern[1])
            continue; /* This runs for each request, and the first letter rules out most routes. */
        bool is_open =
            (route->flags & ROUTE_PUBLIC) != 0 || ((route->flags & ROUTE_SIGN_IN) != 0 && route->method == method);
        if (is_open && path.size == strlen(pattern) && memcmp(path.data, pattern, path.size) == 0)
            return true;
        if ((route->flags & ROUTE_SECRET_PATH) == 0)
            continue;
        size_t begin = strcspn(pattern, ":");
        if (path.size >= begin && memcmp(path.data, pattern, begin) == 0)
            return true;
    }
    return false;
}

/* Accepts the header only once, because a proxy could use another one of two. */
static enum status read_header(const struct http_request *request, struct bytes *ret, struct error *err)
{
    static const char name[] = "Authorization";
    const struct http_header *found = NULL;
    for (size_t i = 0; i < request->header_count; i++) {
        const struct http_header *header = &request->headers[i];
        if (header->name.size != sizeof name - 1 || strncasecmp(header->name.data, name, sizeof name - 1) != 0)
            continue;
        if (found != NULL)
            return error_set(err, STATUS_UNAUTHENTICATED, "there is more than one Authorization header; send one");
        found = header;
    }
    if (found == NULL)
        return error_set(err, STATUS_UNAUTHENTICATED, "%s", needs_token);
    *ret = found->value;
    return STATUS_OK;
}

/* The text after "Bearer" and spaces; the scheme is case-insensitive (RFC 9110 11.1). */
static enum status read_token(struct bytes header, struct bytes *ret, struct error *err)
{
    static const char scheme[] = "Bearer";
    const char *at = header.data, *end = at + header.size;
    size_t size = sizeof scheme - 1;
    bool is_bearer = header.size > size && strncasecmp(at, scheme, size) == 0 && at[size] == ' ';
    for (at += is_bearer ? size : 0; at < end && *at == ' ';)
        at++;
    *ret = (struct bytes){at, (size_t)(end - at)};
    if (is_bearer && token_is_sound(*ret))
        return STATUS_OK;
    return error_set(err, STATUS_UNAUTHENTICATED,
                     is_bearer
                         ? "the text after \"Bearer\" in the Authorization header is not a token; `chronosctl token "
                           "generate` makes one"
                         : "the Authorization header is not \"Bearer <token>\"; this node knows no other scheme");
}

/* `anonymous: read` makes a viewer of a reader without a token. */
static bool is_anonymous_read(const struct api *api, const struct http_request *request)
{
    bool is_read = request->method == METHOD_GET || request->method == METHOD_HEAD;
    return is_read && api->tokens != NULL && api->config.config->auth.anonymous == ANONYMOUS_READ &&
           http_header_get(request, "Authorization").data == NULL;
}

enum status bearer_digest(const struct http_request *request, uint8_t digest[TOKEN_DIGEST_SIZE], struct error *err)
{
    struct bytes header = {NULL, 0}, token = {NULL, 0};
    enum status status = read_header(request, &header, err);
    if (status == STATUS_OK)
        status = read_token(header, &token, err);
    return status == STATUS_OK ? token_digest(token, digest, err) : status;
}

void bearer_name_copy(const struct api *api, const char *name, char out[TOKEN_NAME_MAX + 1])
{
    (void)snprintf(out, TOKEN_NAME_MAX + 1, "%.31s@%.31s", name, cluster_node_id(api->config.cluster));
}

static const struct issued_token *copy_called(const struct api *api, const char *name, const uint8_t *digest)
{
    const struct issued_token *token = token_table_get(&api->indexes.issued, name);
    return token != NULL && memcmp(token->file.digest, digest, TOKEN_DIGEST_SIZE) == 0 ? token : NULL;
}

const struct issued_token *bearer_find_copy(const struct api *api, const char *name,
                                            const uint8_t digest[TOKEN_DIGEST_SIZE])
{
    const struct issued_token *copy = copy_called(api, name, digest);
    if (copy != NULL || api->indexes.issued.by_name.count == 0)
        return copy;

    char longer[TOKEN_NAME_MAX + 1];
    bearer_name_copy(api, name, longer);
    return copy_called(api, longer, digest);
}

/* False: no valid token has this digest. */
static bool find_caller(const struct api *api, const uint8_t digest[TOKEN_DIGEST_SIZE], struct caller *ret)
{
    const char *name = api->tokens != NULL ? tokens_find(api->tokens, digest) : NULL;
    if (api->has_owner_token && CRYPTO_memcmp(digest, api->owner_digest, TOKEN_DIGEST_SIZE) == 0)
        name = local_daemon;
    if (name != NULL && bearer_find_copy(api, name, digest) != NULL)
        name = NULL; /* the copy decides, so that its revocation counts on this node too */
    const struct issued_token *issued = name == NULL ? token_table_find(&api->indexes.issued, digest) : NULL;
    if (name != NULL) {
        memcpy(ret->name, name, strlen(name));
        ret->role = ROLE_ADMINISTRATOR;
        return true;
    }
    if (issued != NULL && token_secret_end_ms(issued, digest) > cluster_wall_ms(api->config.cluster)) {
        *ret = issued->caller;
        memcpy(ret->digest, digest, sizeof ret->digest);
        return true;
    }
    const struct session *session = issued == NULL ? session_table_find(&api->indexes.sessions, digest) : NULL;
    return session != NULL && users_caller(api, session, ret);
}

bool bearer_is_local_name(const char *name)
{
    return strcmp(name, local_root) == 0 || strcmp(name, local_daemon) == 0;
}

/* An administrator who is known by the Unix socket, and needs no token. */
static bool is_local_administrator(const struct api *api, const struct http_request *request, struct caller *ret)
{
    if (api->tokens == NULL || !api->config.config->auth.local_administrator || !request->has_user ||
        http_header_get(request, "Authorization").data != NULL)
        return false;
    const char *name = request->user == 0 ? local_root : request->user == geteuid() ? local_daemon : NULL;
    if (name == NULL)
        return false;
    memcpy(ret->name, name, strlen(name));
    ret->role = ROLE_ADMINISTRATOR;
    return true;
}

/* The role of a caller without a valid token, on a node that requires none. The caller gets no name, so that
 * origin_check still refuses a foreign web page in the owner's browser. */
static enum role role_without_token(const struct api *api, const struct http_request *request)
{
    const struct config *config = api->config.config;
    if (config->is_network_trusted || (request->has_user && user_is_own_or_root(request->user)))
        return ROLE_ADMINISTRATOR;
    return config_http_is_loopback(config) ? ROLE_NONE : ROLE_VIEWER;
}

/* Says why a known secret is not valid. The caller once had the token, and so may learn its name. */
static enum status refuse_ended(const struct issued_token *token, const uint8_t digest[TOKEN_DIGEST_SIZE],
                                struct error *err)
{
    const char *name = token->caller.name;
    if (token_secret_end_ms(token, digest) != token->end_ms)
        return error_set_cause(err, STATUS_UNAUTHENTICATED, "token_renewed", SUBJECT("token", name),
                               "the token \"%s\" was renewed, and this secret has expired; use the new secret", name);

    char end[TIME_TEXT_SIZE];
    time_format(token->end_ms, end);
    return error_set_cause(
        err, STATUS_UNAUTHENTICATED, "token_expired", SUBJECT("token", name),
        "the token \"%s\" expired on %.10s %.5s UTC; an administrator can run `chronosctl token renew %s`", name, end,
        end + strlen("2000-01-01T"), name);
}

enum status bearer_check(const struct api *api, const struct http_request *request, struct caller *ret,
                         struct error *err)
{
    uint8_t digest[TOKEN_DIGEST_SIZE];
    *ret = (struct caller){.role = ROLE_NONE};
    if (is_public(api, request->method, request->path) || is_local_administrator(api, request, ret))
        return STATUS_OK;
    if (is_anonymous_read(api, request)) {
        ret->role = ROLE_VIEWER;
        return STATUS_OK;
    }
    if (api->tokens == NULL && http_header_get(request, "Authorization").data == NULL) {
        ret->role = role_without_token(api, request);
        return STATUS_OK;
    }
    enum status status = bearer_digest(request, digest, err);
    if (status == STATUS_OK && find_caller(api, digest, ret))
        return STATUS_OK;
    if (api->tokens == NULL) {
        /* Only a caller who needs the token learns that it is wrong. Another scheme may be meant for a proxy. */
        const enum role role = role_without_token(api, request);
        if (role == ROLE_ADMINISTRATOR || status != STATUS_OK) {
            ret->role = role;
            return STATUS_OK;
        }
    }
    if (status != STATUS_OK)
        return status;
    const struct issued_token *ended = token_table_find(&api->indexes.issued, digest);
    if (ended != NULL) {
        memcpy(ret->name, ended->caller.name, sizeof ret->name); /* for the log; the caller has no role */
        return refuse_ended(ended, digest, err);
    }
    ret->is_wrong = true;
    return error_set(err, STATUS_UNAUTHENTICATED,
                     "this node does not know the token: it has ended, was revoked, or never existed. %s",
                     api->tokens != NULL ? "New lines of auth.tokens_file count after a few seconds"
                                         : "The node's user or root can run `chronosctl token create NAME`");
}

/* For a caller without a token whose role is too weak, on a node that requires no tokens. */
static enum status check_stranger(const struct caller *caller, const struct route *route, struct error *err)
{
    const bool is_open_change = (route->flags & ROUTE_OPEN_CLUSTER) != 0 && caller->role == ROLE_VIEWER;
    if (is_open_change || (route->flags & ROUTE_METRICS) != 0)
        return STATUS_OK;
    return error_set_cause(
        err, STATUS_UNAUTHENTICATED, "token_needed", NO_SUBJECT,
        "a token is needed: without one, this node trusts only its own user and root on its machine, "
        "and no proxy or webhook. One of them can run `chronosctl token create NAME --role %s` there. "
        "To use that token, send the header \"Authorization: Bearer <token>\"",
        role_name((enum role)(route->flags & ROUTE_ROLE)));
}

enum status bearer_check_role(const struct api *api, const struct route *route, struct error *err)
{
    const struct caller *caller = &api->caller;
    enum role needed = (enum role)(route->flags & ROUTE_ROLE);
    char scope[SCOPE_TEXT_SIZE];
    const bool is_anonymous = caller->name[0] == '\0' && caller->role != ROLE_ADMINISTRATOR;
    const bool needs_name = is_anonymous && (route->flags & ROUTE_NOT_ANONYMOUS) != 0;
    const char *noun = caller->is_session ? "user" : "token";
    if (needed != ROLE_NONE && caller->role >= needed && !needs_name) {
        if ((route->flags & ROUTE_CLUSTER) == 0 || scope_is_all(&caller->scope))
            return STATUS_OK;
        return error_set(err, STATUS_FORBIDDEN, "%s; the scope of the %s \"%s\" is %s",
                         strstr(route->pattern, "/hosts/") != NULL
                             ? "a host can serve other scopes too, so only somebody without a scope may change it"
                             : "this request concerns all jobs",
                         noun, caller->name, scope_text(&caller->scope, scope));
    }
    if (caller->name[0] == '\0' && api->tokens == NULL)
        return check_stranger(caller, route, err);
    if (caller->name[0] == '\0')
        return error_set(err, STATUS_UNAUTHENTICATED, "%s", needs_token);
    return error_set(err, STATUS_FORBIDDEN, "the %s \"%s\" has the role %s; this request needs the role %s", noun,
                     caller->name, role_name(caller->role), role_name(needed));
}

/* Anybody may send the body of a sign-in, so it must be small. */
static bool is_small(const struct http_request *request)
{
    struct bytes size = http_header_get(request, "Content-Length");
    const char *digits = size.data;
    uint32_t declared = 0;
    for (size_t i = 0; i < size.size; i++) /* the server has checked the form */
        declared = declared > SIGN_IN_BODY_MAX ? declared : declared * 10 + (uint32_t)(digits[i] - '0');
    return size.size > 0 && declared <= SIGN_IN_BODY_MAX;
}

bool api_admit(void *arg, const struct http_request *request)
{
    static const char sign_in[] = "/api/v1/session";
    struct caller caller;
    struct error err;
    bool is_sign_in =
        request->path.size == sizeof sign_in - 1 && memcmp(request->path.data, sign_in, sizeof sign_in - 1) == 0;
    return bearer_check(arg, request, &caller, &err) == STATUS_OK && (!is_sign_in || is_small(request));
}

/* --- answers that stay open --- */

void bearer_keep(const struct api *api, const struct http_request *request, struct bearer *ret)
{
    struct error ignored; /* the request was accepted without a token */
    *ret = (struct bearer){.role = api->caller.role};
    if (api->caller.name[0] != '\0') /* otherwise a token in the request has not counted */
        ret->has_token = bearer_digest(request, ret->digest, &ignored) == STATUS_OK;
}

bool bearer_holds(const struct api *api, const struct bearer *bearer, const struct scope *scope)
{
    struct caller caller = {.role = ROLE_NONE};
    if (!bearer->has_token)
        return true;
    if (!find_caller(api, bearer->digest, &caller))
        return false;
    caller.scope.hides_watched = watched_are_hidden(api, caller.role);
    return caller.role == bearer->role && scope_equals(&caller.scope, scope);
}
