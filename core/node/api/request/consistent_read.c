/* Calls the handler of a request: at once, when the state holds everything that was committed before it, or when
 * another condition is met. */
#include "node/api/request/consistent_read.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "node/api/request/answer.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/name_hints.h"
#include "node/api/request/operation.h"
#include "node/api/request/refusals.h"
#include "node/api/request/request_internal.h"
#include "node/api/request/watched.h"

enum {
    COPY_MAX = 4 << 20,
    WAIT_MS = 5000, /* for a condition */
    LOOK_MS = 1000, /* operation_retry_later looks again after this time at the latest */
    NS_PER_MS = 1000000
};

struct kept_request {
    struct api_condition condition; /* of api_wait_for */
    uint64_t until_ns;              /* monotonic */
    struct http_request request;
    confirmed_again again; /* NULL: the handler */
    struct http_header headers[HTTP_HEADERS_MAX];
    uint8_t peer[16]; /* the connection can end before */
    struct buffer bytes;
};

static struct bytes keep(struct kept_request *kept, struct bytes from)
{
    size_t at = kept->bytes.size;
    buffer_append(&kept->bytes, from.data, from.size);
    return (struct bytes){(const void *)at, from.size}; /* an offset until everything is copied */
}

static struct bytes placed(const struct kept_request *kept, struct bytes offset)
{
    return (struct bytes){kept->bytes.data + (size_t)offset.data, offset.size};
}

static void discard_kept(void *data)
{
    struct kept_request *kept = data;
    buffer_deinit(&kept->bytes);
    free(kept);
}

static struct kept_request *keep_request(const struct http_request *request)
{
    struct kept_request *kept = calloc(1, sizeof *kept);
    if (kept == NULL)
        return NULL;
    buffer_init(&kept->bytes, COPY_MAX);
    kept->request = *request;
    kept->request.headers = kept->headers;
    struct http_request *copy = &kept->request;
    if (request->peer != NULL) {
        memcpy(kept->peer, request->peer, sizeof kept->peer);
        copy->peer = kept->peer;
    }
    copy->path = keep(kept, request->path);
    copy->query = keep(kept, request->query);
    copy->host = keep(kept, request->host);
    copy->body = keep(kept, request->body);
    for (size_t i = 0; i < request->header_count; i++)
        kept->headers[i] =
            (struct http_header){keep(kept, request->headers[i].name), keep(kept, request->headers[i].value)};
    if (kept->bytes.failed != STATUS_OK || kept->bytes.data == NULL) {
        discard_kept(kept);
        return NULL;
    }
    copy->path = placed(kept, copy->path);
    copy->query = placed(kept, copy->query);
    copy->host = placed(kept, copy->host);
    copy->body = placed(kept, copy->body);
    for (size_t i = 0; i < request->header_count; i++)
        kept->headers[i] =
            (struct http_header){placed(kept, kept->headers[i].name), placed(kept, kept->headers[i].value)};
    return kept;
}

struct kept_request *kept_request_new(const struct http_request *request, const struct http_request **ret_copy)
{
    struct kept_request *kept = keep_request(request);
    if (kept != NULL)
        *ret_copy = &kept->request;
    return kept;
}

void kept_request_free(struct kept_request *kept)
{
    discard_kept(kept);
}

static void dispatch(struct api *api, const struct http_request *request)
{
    struct route_match match;
    struct buffer allow; /* the route matched before, so it matches again */
    buffer_init(&allow, 256);
    api->asked = method_is_write(request->method) ? request : NULL;
    if (router_match(api->router, request, &match, &allow) == STATUS_OK)
        api_dispatch(api, request, &match);
    api->asked = NULL;
    buffer_deinit(&allow);
}

static void on_read_index(struct operation *operation, const struct outcome *outcome)
{
    struct kept_request *kept = operation->data;
    struct error err;
    if (operation_check(outcome, "the read could not be made consistent", &err) != STATUS_OK) {
        operation_refuse(operation, &err);
        return;
    }
    operation->api->caller = operation->caller;
    operation->api->is_confirmed = true;
    (kept->again != NULL ? kept->again : dispatch)(operation->api, &kept->request);
    operation->api->is_confirmed = false;
    operation_end(operation);
}

/* If the state cannot be made current, the request is judged by the state that this node has. */
static void on_caller_index(struct operation *operation, const struct outcome *outcome)
{
    struct api *api = operation->api;
    struct kept_request *kept = operation->data;
    (void)outcome;
    api->is_confirmed = true;
    kept->again(api, &kept->request);
    api->is_confirmed = false;
    operation_end(operation);
}

bool api_confirm_caller(struct api *api, const struct http_request *request, confirmed_again again)
{
    struct error ignored; /* the caller refuses the request */
    struct kept_request *kept = api->pending->free_count > 0 ? keep_request(request) : NULL;
    if (kept == NULL)
        return false;
    kept->again = again;
    struct operation *operation = operation_begin(api, request, on_caller_index, kept, discard_kept);
    if (operation == NULL)
        return true;
    if (cluster_read_index(api->config.cluster, (struct waiter){operation_outcome, api, operation_token(operation)},
                           &ignored) == STATUS_OK)
        return true;
    operation_end(operation);
    return false;
}

void api_confirm_or_refuse(struct api *api, const struct http_request *request, confirmed_again again)
{
    struct error err;
    struct kept_request *kept = keep_request(request);
    if (kept == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    kept->again = again;
    struct operation *operation = operation_begin(api, request, on_read_index, kept, discard_kept);
    if (operation == NULL)
        return;
    if (cluster_read_index(api->config.cluster, (struct waiter){operation_outcome, api, operation_token(operation)},
                           &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

static void look(struct operation *operation)
{
    struct api *api = operation->api;
    struct kept_request *kept = operation->data;
    struct error err;
    if (kept->condition.is_met(api, kept->condition.arg)) {
        api->caller = operation->caller;
        (kept->condition.again != NULL ? kept->condition.again : dispatch)(api, &kept->request);
        operation_end(operation);
    } else if (clock_read_monotonic_ns(api->config.clock) + (uint64_t)LOOK_MS * NS_PER_MS > kept->until_ns) {
        (void)error_set(&err, STATUS_NOT_READY, "%s", kept->condition.missing); /* the next line sends it */
        operation_refuse(operation, &err);
    } else {
        operation_retry_later(operation, look);
    }
}

void api_wait_for(struct api *api, const struct http_request *request, const struct api_condition *condition)
{
    struct kept_request *kept = keep_request(request);
    if (kept == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    kept->condition = *condition;
    kept->until_ns = clock_read_monotonic_ns(api->config.clock) + (uint64_t)WAIT_MS * NS_PER_MS;
    struct operation *operation = operation_begin(api, request, NULL, kept, discard_kept);
    if (operation != NULL)
        operation_retry_later(operation, look);
}

void api_ask(struct api *api, const struct caller *caller, const struct http_request *request)
{
    api->caller = *caller;
    api->caller.scope.hides_watched = watched_are_hidden(api, caller->role); /* it may come from another node */
    dispatch(api, request);
}

bool api_confirm(struct api *api, const struct http_request *request)
{
    if (api->is_confirmed)
        return false;
    api_confirm_or_refuse(api, request, NULL);
    return true;
}

void api_dispatch(struct api *api, const struct http_request *request, const struct route_match *match)
{
    struct route_match checked = *match;
    char id_text[ID_TEXT_SIZE];
    struct error err;
    enum status status = STATUS_OK;
    if (!request_is_upsert(request, match))
        status = scope_check_path(api, &checked, id_text, &err);
    if (status == STATUS_NOT_FOUND && request_is_plain_put(request, match))
        status = job_missing_for_put(match->params[0], &err);
    if (status == STATUS_NOT_FOUND && method_is_write(request->method) && api_confirm(api, request))
        return;
    if (status == STATUS_OK && method_is_write(request->method))
        status = watched_check_write(api, &checked, &err);
    const struct asker before = answer_set_asker(api, (struct asker){request->token, name_hints_scope(&api->caller)});
    if (status == STATUS_OK)
        match->route->handle(api, request, &checked);
    else
        answer_error(api, request->token, request->request_id, &err);
    answer_set_asker(api, before);
}
