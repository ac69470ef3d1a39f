/* Start and end of the API, and the steps of a request: token, route, consistent read, role, guard, drain, handler. */
#include "node/api/api.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "node/api/access/access.h"
#include "node/api/calls/hook_queue.h"
#include "node/api/jobs/delegate.h"
#include "node/api/jobs/imports.h"
#include "node/api/jobs/ping.h"
#include "node/api/monitoring/monitoring.h"
#include "node/api/preflight/preflight.h"
#include "node/api/request/alias.h"
#include "node/api/request/answer.h"
#include "node/api/request/bearer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/file_token.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/operation.h"
#include "node/api/request/origin_check.h"
#include "node/api/request/pending.h"
#include "node/api/request/problem.h"
#include "node/api/request/query.h"
#include "node/api/request/refusals.h"
#include "node/api/request/route.h"
#include "node/api/request/route_hint.h"
#include "node/api/request/watched.h"
#include "node/api/routes.h"
#include "node/api/runs/output.h"
#include "node/api/runs/wait.h"
#include "node/api/search/search.h"
#include "node/api/web_page.h"
#include "node/trust/trust.h"

enum { PATH_SHOWN_MAX = 160 };

void api_changes(void *arg, const struct state_changes *changes, struct state_position applied)
{
    struct api *api = arg;
    bool has_resources = false; /* tokens are among them */
    api->applied_index = applied.index;
    indexes_changes(&api->indexes, changes);
    for (uint32_t i = 0; i < changes->count && !has_resources; i++)
        has_resources = changes->items[i].kind == CHANGE_RESOURCE;
    if (has_resources)
        monitoring_check_callers(api);
    sessions_end_refused(api);
    monitoring_changes(api, changes);
    patrol_changes(api->patrol, changes);
    followers_changes(api->followers, changes);
    run_waits_changes(api->run_waits, changes);
    operations_retry(api);
}

void api_reloaded(struct api *api, struct state_position applied)
{
    const struct state_changes none = {.count = 0};
    indexes_reload(&api->indexes);
    shares_forget_counts(api->shares);
    monitoring_check_callers(api);
    api_changes(api, &none, applied);
    monitoring_reloaded(api);
}

/* --- steps of a request --- */

static void answer_no_route(struct api *api, const struct http_request *request, enum status status,
                            struct buffer *allow)
{
    struct buffer body, headers;
    char detail[512], path[PATH_SHOWN_MAX + 1];
    (void)snprintf(path, sizeof path, "%.*s",
                   (int)(request->path.size < PATH_SHOWN_MAX ? request->path.size : PATH_SHOWN_MAX),
                   (const char *)request->path.data);
    auto_buffer struct buffer hint = {.limit = sizeof detail};
    if (status != STATUS_METHOD_NOT_ALLOWED) {
        route_hint_append(api_routes()->items, api_routes()->count, request->method, path, &hint);
        if (hint.size > 0)
            (void)snprintf(detail, sizeof detail, "there is no %s; did you mean %s?", path, hint.data);
        else
            (void)snprintf(detail, sizeof detail, "there is no %s; paths are listed in /api/v1/openapi.json", path);
        answer_problem(api, request->token, request->request_id, STATUS_NOT_FOUND, detail, NULL);
        return;
    }
    route_hint_append_for_method(api_routes()->items, api_routes()->count, request->method, path, &hint);
    (void)snprintf(detail, sizeof detail, "%s is not for %s; it takes %.*s%s", path, http_method_name(request->method),
                   (int)(allow->size < PATH_SHOWN_MAX ? allow->size : PATH_SHOWN_MAX), allow->data,
                   hint.size > 0 ? hint.data : "");
    buffer_init(&body, 4096);
    buffer_init(&headers, 512);
    buffer_appendf(&headers, "Allow: %.*s\r\n", (int)allow->size, allow->data);
    if (request->method == METHOD_OPTIONS) {
        answer_empty(api, request->token, 204, headers.data);
    } else {
        problem_write(&body, status, status_http(status), detail, request->request_id, NULL);
        answer_bytes(api, request->token, status_http(status), "application/problem+json", &body, headers.data);
    }
    buffer_deinit(&headers);
    buffer_deinit(&body);
}

static void refuse_caller(struct api *api, const struct http_request *request, const struct error *err)
{
    api->unauthenticated_count += err->code == STATUS_UNAUTHENTICATED;
    api->asked = request;
    answer_error(api, request->token, request->request_id, err);
    api->asked = NULL;
}

/* Slows down whoever guesses tokens. Valid tokens from the same address pass, because the clients of a proxy share it.
 * True: an answer was sent. */
static bool must_wait(struct api *api, const struct http_request *request)
{
    const struct limiter_key key = limiter_key_address(request->peer);
    uint64_t wait_ns = limiter_take_wrong(api->wrong_tokens, &key, api_monotonic_ns(api));
    if (wait_ns == 0)
        return false;
    api->unauthenticated_count++;
    answer_too_many(api, request, wait_ns, "too many wrong tokens came from this address");
    return true;
}

/* False: an answer was sent. */
static bool is_within_rate(struct api *api, const struct http_request *request)
{
    const uint32_t per_second = api->config.config->server.rate_limit;
    const char *name = api->caller.name;
    const struct limiter_key key = name[0] != '\0' ? limiter_key_name(name) : limiter_key_address(request->peer);
    uint64_t wait_ns = api->requests != NULL ? limiter_take(api->requests, &key, per_second, api_monotonic_ns(api)) : 0;
    if (wait_ns > 0)
        answer_too_many(api, request, wait_ns, "more requests a second than server.http.rate_limit allows one client");
    return wait_ns == 0;
}

/* False: an answer was sent. The queue of waiting requests stays short, so that the others are answered soon. */
static bool is_in_time(struct api *api, const struct http_request *request)
{
    if (!request->is_late)
        return true;
    answer_problem(api, request->token, request->request_id, STATUS_OVERLOADED,
                   "this node gets more requests than it can handle; try again in a second", NULL);
    return false;
}

static void handle_again(struct api *api, const struct http_request *request)
{
    api_handle(api, request);
}

/* Another node may have made the token a moment ago, as for a page behind a load balancer. True: an answer follows. */
static bool look_again(struct api *api, const struct http_request *request)
{
    bool is_read = request->method == METHOD_GET || request->method == METHOD_HEAD;
    return is_read && !api->is_confirmed && api_confirm_caller(api, request, handle_again);
}

/* True if this node trusts its own view of the caller's token, because it needs the request to find a leader. A cluster
 * with pinned keys has copies of the tokens in this node's file. A removed node can confirm no token any more, so
 * node/api/cluster/join.c limits what the others may do. */
static bool is_local_repair(const struct api *api, const struct http_request *request, const struct route *route)
{
    const bool may_be = (route->flags & ROUTE_RECONNECTS) != 0 && trust_roster(api->config.trust) != NULL;
    if (!may_be)
        return false;

    struct cluster_status status;
    cluster_status_get(api->config.cluster, &status);
    if (status.is_removed && (route->flags & ROUTE_OF_NODE) != 0)
        return true;
    return !status.is_ready && api_has_file_token(api, request);
}

/* Another node may have revoked the token a moment ago. True: an answer follows. */
static bool confirm_token(struct api *api, const struct http_request *request, const struct route *route)
{
    if ((route->flags & ROUTE_DIRECT) == 0 || !(api->caller.is_issued || api->caller.is_session) || api->is_confirmed)
        return false;
    if (is_local_repair(api, request, route))
        return false;
    api_confirm_or_refuse(api, request, handle_again);
    return true;
}

/* No node has a longer host name. */
static void read_machine(const struct http_request *request, char ret[CALLER_MACHINE_SIZE])
{
    const struct bytes name = http_header_get(request, "X-Chronos-Machine");
    memset(ret, 0, CALLER_MACHINE_SIZE);
    if (name.size > 0 && name.size < CALLER_MACHINE_SIZE)
        memcpy(ret, name.data, name.size);
}

/* False: an answer was sent, or follows. Authenticate before routing, so that a 404 reveals no path. */
static bool authenticate(struct api *api, const struct http_request *request, bool has_waited)
{
    struct error err;
    const struct limiter_key key = limiter_key_address(request->peer);
    if (bearer_check(api, request, &api->caller, &err) != STATUS_OK) {
        bool is_new = api->caller.is_wrong && !api->is_confirmed; /* otherwise it was counted before */
        if (!is_new || (!must_wait(api, request) && !look_again(api, request)))
            refuse_caller(api, request, &err);
        return false;
    }
    read_machine(request, api->caller.machine);
    api->caller.scope.hides_watched = watched_are_hidden(api, api->caller.role);
    if (api->is_confirmed && !has_waited)
        limiter_forgive(api->wrong_tokens, &key, api_monotonic_ns(api));
    if (api->caller.is_issued)
        token_note_use(api);
    else if (api->caller.is_session)
        session_note_use(api);
    return true;
}

/* False: an answer was sent. */
static bool authorize(struct api *api, const struct http_request *request, const struct route *route)
{
    struct error err;
    if ((route->flags & (ROUTE_PUBLIC | ROUTE_SIGN_IN)) != 0 || bearer_check_role(api, route, &err) == STATUS_OK)
        return true;
    refuse_caller(api, request, &err);
    return false;
}

/* False: an answer was sent. Without the cluster's state, a read would find nothing, and a check of a change would give
 * a wrong reason. */
static bool has_state(struct api *api, const struct http_request *request, const struct route *route)
{
    if ((route->flags & (ROUTE_PUBLIC | ROUTE_OF_NODE)) != 0 || !cluster_awaits_admission(api->config.cluster))
        return true;
    answer_problem(api, request->token, request->request_id, STATUS_NO_LEADER,
                   "this node belongs to no cluster yet and waits for other nodes; see its log, or ask a member", NULL);
    return false;
}

static bool has_applied(struct api *api, uint64_t index)
{
    return api->applied_index >= index;
}

/* The entry that the request names in X-Chronos-Min-Index; 0: none. */
static enum status read_min_index(const struct http_request *request, uint64_t *ret, struct error *err)
{
    enum { DIGITS_MAX = 18 };
    struct bytes value = http_header_get(request, "X-Chronos-Min-Index");
    const char *text = value.data;
    uint64_t index = 0;
    for (size_t i = 0; i < value.size; i++) {
        if (value.size > DIGITS_MAX || text[i] < '0' || text[i] > '9')
            return error_set(err, STATUS_MALFORMED,
                             "X-Chronos-Min-Index is a number, as X-Chronos-Applied-Index of an answer has it");
        index = index * 10 + (uint64_t)(text[i] - '0');
    }
    *ret = index;
    return STATUS_OK;
}

static void handle_in_turn(struct api *api, const struct http_request *request, bool has_waited);

/* The new entries may have changed the caller's grant or ended the token, so the request is judged from the start. */
static void handle_after_wait(struct api *api, const struct http_request *request)
{
    handle_in_turn(api, request, true);
}

/* Keeps a read until this node has the entries that it asks for. True: an answer was sent, or follows. */
static bool wait_for_entries(struct api *api, const struct http_request *request, bool is_probe)
{
    static const char missing[] =
        "this node has not applied the entry that X-Chronos-Min-Index names; ask again, or another node";
    struct error err;
    bool consistent = false;
    uint64_t min_index = 0;
    enum status status = is_probe ? STATUS_OK : read_min_index(request, &min_index, &err);
    if (status == STATUS_OK && request->query.size > 0)
        (void)query_bool(request, "consistent", &consistent, &status, &err);

    if (status != STATUS_OK)
        answer_error(api, request->token, request->request_id, &err);
    else if (!has_applied(api, min_index))
        api_wait_for(api, request, &(struct api_condition){has_applied, min_index, missing, handle_after_wait});
    else if (consistent && !api->is_confirmed)
        api_confirm_or_refuse(api, request, handle_after_wait);
    else
        return false;
    return true;
}

static void handle(struct api *api, const struct http_request *request, bool has_waited)
{
    struct route_match match;
    struct buffer allow;
    struct error err;
    struct http_request trimmed;
    struct aliased_request aliased;
    request = alias_resolve(ping_trim_path(request, &trimmed), &aliased);
    if (web_page_answer(api, request) || !authenticate(api, request, has_waited))
        return;
    buffer_init(&allow, 256);
    enum status status = router_match(api->router, request, &match, &allow);
    bool is_probe = status == STATUS_OK && (match.route->flags & ROUTE_PUBLIC) != 0;
    bool is_admitted = is_probe || has_waited || (is_within_rate(api, request) && is_in_time(api, request));
    if (!is_admitted)
        hook_queue_note_refused(api->hooks, request, request->body.size <= HOOK_BODY_MAX,
                                "the node is overloaded, or server.http.rate_limit is reached");
    if (is_admitted && status != STATUS_OK)
        answer_no_route(api, request, status, &allow);
    buffer_deinit(&allow);
    if (!is_admitted || status != STATUS_OK || !has_state(api, request, match.route))
        return;
    turn_switch(api->route_names[match.route - api->routes]);
    if ((match.route->flags & ROUTE_SECRET_PATH) != 0) {
        match.route->handle(api, request, &match);
        return;
    }
    if (!method_is_write(request->method) && wait_for_entries(api, request, is_probe))
        return;
    if (!authorize(api, request, match.route) || confirm_token(api, request, match.route))
        return;
    const bool is_proven = api->caller.name[0] != '\0' || (match.route->flags & ROUTE_SIGN_IN) != 0;
    if (method_is_write(request->method)) {
        api->asked = request;
        status = origin_check(api, request, is_proven, &err);
        if (status == STATUS_OK && api->draining && (match.route->flags & ROUTE_WHILE_DRAINING) == 0)
            status = error_set(&err, STATUS_SHUTTING_DOWN,
                               "this node is shutting down; ask another node, or wait for its next start");
        if (status == STATUS_OK && request->method == METHOD_POST)
            status = idempotency_check(request, &err); /* an invalid key is an error on every route */
    } else {
        status = origin_check_read(api, request, is_proven, &err);
    }
    if (status != STATUS_OK)
        answer_error(api, request->token, request->request_id, &err);
    else
        api_dispatch(api, request, &match);
    api->asked = NULL;
}

static void handle_in_turn(struct api *api, const struct http_request *request, bool has_waited)
{
    const char *before = turn_switch("request without a route");
    handle(api, request, has_waited);
    turn_switch(before);
}

void api_handle(void *arg, const struct http_request *request)
{
    handle_in_turn(arg, request, false);
}

void api_passed(void *arg, uint64_t node, uint64_t id, struct bytes message)
{
    if (*(const uint8_t *)message.data == INQUIRY_MARK)
        inquiry_serve(arg, node, id, message);
    else
        delegate_serve(arg, node, id, message);
}

void api_problem(void *arg, enum status code, int http_status, const char *detail, const char *request_id,
                 struct buffer *out)
{
    (void)arg;
    problem_write(out, code, http_status, detail, request_id, NULL);
}

void api_body_refused(void *arg, const struct http_request *request, const char *detail)
{
    struct api *api = arg;
    hook_queue_note_refused(api->hooks, request, false, detail);
}

void api_common_headers(void *arg, struct buffer *out)
{
    struct api *api = arg;
    buffer_append_string(out, api->common);
    buffer_append_int(out, (int64_t)api->applied_index);
    int64_t contact_ms = cluster_leader_contact_ms(api->config.cluster);
    if (contact_ms >= 0) {
        buffer_append_string(out, "\r\nX-Chronos-Leader-Contact-Ms: ");
        buffer_append_int(out, contact_ms);
    }
    buffer_append_string(out, "\r\n");
}

/* --- life --- */

static enum status make_router(struct api *api, struct error *err)
{
    api->routes = calloc(api_routes()->count, sizeof *api->routes);
    api->route_names = calloc(api_routes()->count, sizeof *api->route_names);
    if (api->routes == NULL || api->route_names == NULL)
        return error_no_memory(err);
    memcpy(api->routes, api_routes()->items, api_routes()->count * sizeof *api->routes);
    api->route_count = api_routes()->count;
    for (size_t i = 0; i < api_routes()->count; i++) {
        (void)snprintf(api->route_names[i], sizeof api->route_names[i], "%s %s",
                       http_method_name(api_routes()->items[i].method), api_routes()->items[i].pattern);
        if ((api->routes[i].flags & ROUTE_METRICS) != 0)
            api->routes[i].pattern = api->config.config->metrics.path;
    }
    bearer_note_routes(api);
    return router_new(api->routes, api_routes()->count, &api->router, err);
}

static void on_index_ready(void *api)
{
    operations_retry(api);
}

static bool open_parts(struct api *api)
{
    const struct api_config *config = &api->config;
    api->indexes =
        (struct indexes){.loop = config->loop,
                         .cluster = config->cluster,
                         .scheduler = config->scheduler,
                         .registry = config->registry,
                         .metrics_jobs_max = config->config->metrics.enabled ? config->config->metrics.jobs_max : 0,
                         .ready = on_index_ready,
                         .arg = api};
    api->shares = shares_new(api);
    if (api->shares == NULL || !pending_open(api) || !indexes_open(&api->indexes) || !access_open(api) ||
        !monitoring_open(api))
        return false;
    api->hooks = hook_queue_new(api);
    api->inquiries = inquiries_new(api);
    api->patrol = patrol_new(api);
    if (api->hooks == NULL || api->inquiries == NULL || api->patrol == NULL)
        return false;
    api->followers = followers_new(api);
    api->run_waits = run_waits_new(api);
    api->imports = imports_new(api);
    api->searches = searches_new(api);
    return api->followers != NULL && api->run_waits != NULL && api->searches != NULL && api->imports != NULL;
}

/* Frees what has no handle of the loop. */
static void free_shared(struct api *api)
{
    shares_free(api->shares);
    router_free(api->router);
    map_deinit(&api->keys);
    limiter_free(api->wrong_tokens);
    limiter_free(api->requests);
    tokens_free(api->tokens);
    free(api->routes);
    free(api->route_names);
    free(api);
}

enum status api_new(const struct api_config *config, struct api **ret, struct error *err)
{
    const bool has_rate_limit = config->config->server.rate_limit > 0;
    struct cluster_status cluster;
    struct api *api = calloc(1, sizeof *api);
    if (api == NULL)
        return error_no_memory(err);
    api->config = *config;
    api->wrong_tokens = limiter_new();
    api->requests = has_rate_limit ? limiter_new() : NULL;
    cluster_status_get(config->cluster, &cluster);
    api->applied_index = cluster.applied_index;
    map_init(&api->keys);
    (void)snprintf(api->common, sizeof api->common, "%sX-Chronos-Node: %s\r\nX-Chronos-Applied-Index: ",
                   config->config->auth.anonymous == ANONYMOUS_READ ? "Vary: Authorization\r\n" : "",
                   cluster_node_id(config->cluster));
    enum status status = api->wrong_tokens == NULL || (has_rate_limit && api->requests == NULL) ? error_no_memory(err)
                                                                                                : make_router(api, err);
    if (status != STATUS_OK) {
        free_shared(api);
        return status;
    }
    if (!open_parts(api)) /* nothing is freed: the loop has handles of the open parts, and the process ends */
        return error_no_memory(err);
    *ret = api;
    return STATUS_OK;
}

void api_set_tokens(struct api *api, struct tokens *tokens)
{
    tokens_free(api->tokens);
    api->tokens = tokens;
    monitoring_check_callers(api);
}

enum status api_set_owner_token(struct api *api, const char *token, struct error *err)
{
    TRY(token_digest((struct bytes){token, strlen(token)}, api->owner_digest, err));
    api->has_owner_token = true;
    return STATUS_OK;
}

void api_set_users(struct api *api, const struct config *config)
{
    api->users = config;
    access_users_changed(api);
    monitoring_check_callers(api);
}

void api_wake(struct api *api)
{
    operations_wake(api);
}

void api_set_server(struct api *api, struct http_server *server)
{
    api->server = server;
}

void api_drain(struct api *api)
{
    api->draining = true;
    operations_flush(api);
    hook_queue_drain(api->hooks);
    run_waits_drain(api->run_waits);
}

void api_close(struct api *api)
{
    hook_queue_close(api->hooks);
    api_drain(api);
    api->server = NULL;
    monitoring_close(api);
    inquiries_close(api->inquiries);
    patrol_close(api->patrol);
    followers_close(api->followers);
    run_waits_close(api->run_waits);
    searches_close(api->searches);
    imports_close(api->imports);
    indexes_close(&api->indexes);
    pending_close(api);
    access_close(api);
}

void api_free(struct api *api)
{
    if (api == NULL)
        return;
    pending_discard(api);
    access_free(api);
    monitoring_free(api);
    inquiries_free(api->inquiries);
    patrol_free(api->patrol);
    followers_free(api->followers);
    run_waits_free(api->run_waits);
    searches_free(api->searches);
    hook_queue_free(api->hooks);
    imports_free(api->imports);
    indexes_free(&api->indexes);
    pending_free(api);
    free_shared(api);
}
