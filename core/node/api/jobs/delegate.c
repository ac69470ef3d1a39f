#include "node/api/jobs/delegate.h"

#include <stdlib.h>
#include <string.h>

#include "lib/plugin/descriptions.h"
#include "node/api/cluster/describe.h"
#include "node/api/hosts/installer.h"
#include "node/api/request/answer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/operation.h"
#include "node/api/search/search.h"
#include "node/runner/runner.h"

enum {
    REQUEST_MAX = 1 << 20, /* a longer one is not passed */
    TYPE_SIZE = 64,
    HEADERS_KEPT = 4,
    TRIES_MAX = 50, /* while too many other requests wait for answers of members */
};

/* The headers that a change of a job knows. */
static const char *const kept[HEADERS_KEPT] = {"If-Match", "If-None-Match", "Idempotency-Key", "traceparent"};

/* --- messages (docs/internals/formats.md, "Passed requests") --- */

static void encode_request(const struct api *api, const struct http_request *request, struct buffer *out)
{
    const struct caller *caller = &api->caller;
    static const uint8_t none[16];
    put_u8(out, (uint8_t)request->method);
    put_blob(out, request->path.data, request->path.size);
    put_blob(out, request->query.data, request->query.size);
    put_string(out, request->request_id);
    put_u8(out, request->peer != NULL);
    buffer_append(out, request->peer != NULL ? request->peer : none, sizeof none);
    put_string(out, caller->name);
    put_u8(out, (uint8_t)caller->role);
    put_u8(out, (uint8_t)(caller->is_issued | caller->is_session << 1));
    put_string(out, caller->scope.name_prefix);
    put_blob(out, caller->scope.tags, caller->scope.tags_size);
    for (int i = 0; i < HEADERS_KEPT; i++) {
        struct bytes value = http_header_get(request, kept[i]);
        put_blob(out, value.data, value.size);
    }
    put_blob(out, request->body.data, request->body.size);
    buffer_append(out, caller->digest, sizeof caller->digest);
    put_string(out, caller->machine);
}

struct passed_request {
    struct http_request request;
    struct http_header headers[HEADERS_KEPT];
    uint8_t peer[16];
    struct caller caller;
};

/* Borrows from the message. False: it is damaged. */
static bool decode_request(struct bytes message, struct passed_request *ret)
{
    struct reader r = reader_of(message.data, message.size);
    struct http_request *request = &ret->request;
    struct caller *caller = &ret->caller;
    *ret = (struct passed_request){.request = {.headers = ret->headers}};
    const uint8_t method = take_u8(&r);
    request->path = take_blob(&r);
    request->query = take_blob(&r);
    take_string(&r, request->request_id, sizeof request->request_id);
    const bool has_peer = take_u8(&r) != 0;
    take_raw(&r, ret->peer, sizeof ret->peer);
    take_string(&r, caller->name, sizeof caller->name);
    const uint8_t role = take_u8(&r);
    const uint8_t kind = take_u8(&r);
    caller->is_issued = (kind & 1) != 0;
    caller->is_session = (kind & 2) != 0;
    take_string(&r, caller->scope.name_prefix, sizeof caller->scope.name_prefix);
    const struct bytes tags = take_blob(&r);
    for (int i = 0; i < HEADERS_KEPT; i++) {
        struct bytes value = take_blob(&r);
        if (value.size > 0)
            ret->headers[request->header_count++] = (struct http_header){{kept[i], strlen(kept[i])}, value};
    }
    request->body = take_blob(&r);
    take_raw(&r, caller->digest, sizeof caller->digest);
    take_string(&r, caller->machine, sizeof caller->machine);
    if (!reader_done(&r) || method >= METHOD_COUNT || role >= ROLE_COUNT || tags.size > sizeof caller->scope.tags ||
        request->path.size == 0)
        return false;
    request->method = (enum http_method)method;
    request->peer = has_peer ? ret->peer : NULL;
    caller->role = (enum role)role;
    caller->scope.tags_size = (uint32_t)tags.size;
    if (tags.size > 0)
        memcpy(caller->scope.tags, tags.data, tags.size);
    return true;
}

static void encode_answer(const struct http_response *response, struct buffer *out)
{
    put_u16(out, (uint16_t)response->status);
    put_string(out, response->content_type);
    put_blob(out, response->headers.data, response->headers.size);
    put_blob(out, response->body.data, response->body.size);
}

/* --- the node that the client asked --- */

struct pass {
    char node[NODE_TEXT_SIZE];
    struct buffer request, answer;
    uint32_t tries;
};

static void discard(void *data)
{
    struct pass *pass = data;
    buffer_deinit(&pass->request);
    buffer_deinit(&pass->answer);
    free(pass);
}

static void send_answer(struct operation *operation)
{
    const struct pass *pass = operation->data;
    struct reader r = reader_of(pass->answer.data, pass->answer.size);
    char type[TYPE_SIZE];
    struct buffer headers, body;
    const int status = take_u16(&r);
    take_string(&r, type, sizeof type);
    const struct bytes lines = take_blob(&r), text = take_blob(&r);
    if (!reader_done(&r) || status < 200 || status > 599) {
        struct error err;
        (void)error_set(&err, STATUS_INTERNAL, "the answer of another node is damaged"); /* the next line sends it */
        operation_refuse(operation, &err);
        return;
    }
    buffer_init(&headers, lines.size + 1);
    buffer_append(&headers, lines.data, lines.size);
    buffer_append_char(&headers, '\0');
    buffer_init(&body, text.size + 1);
    buffer_append(&body, text.data, text.size);
    if (type[0] == '\0')
        answer_empty(operation->api, operation->token, status, headers.data);
    else
        answer_bytes(operation->api, operation->token, status, type, &body, headers.data);
    buffer_deinit(&body);
    buffer_deinit(&headers);
    operation_end(operation);
}

/* First the answer comes, then the moment when this node's state holds the change. */
static void on_outcome(struct operation *operation, const struct outcome *outcome)
{
    struct api *api = operation->api;
    struct pass *pass = operation->data;
    struct buffer *answer = &pass->answer;
    struct error err;
    if (answer->size > 0) {
        send_answer(operation);
        return;
    }
    if (outcome->status == STATUS_OK)
        buffer_append(answer, outcome->output->piece.data, outcome->output->piece.size);
    if (outcome->status != STATUS_OK || answer->failed != STATUS_OK) {
        (void)error_set(&err, outcome->status != STATUS_OK ? outcome->status : STATUS_OUTCOME_UNKNOWN, "%s",
                        outcome->status != STATUS_OK ? outcome->message : "out of memory"); /* the next line sends it */
        operation_refuse(operation, &err);
        return;
    }
    struct waiter waiter = {operation_outcome, api, operation_token(operation)};
    if (cluster_read_index(api->config.cluster, waiter, &err) != STATUS_OK)
        send_answer(operation);
}

static void send_request(struct operation *operation)
{
    struct pass *pass = operation->data;
    struct waiter waiter = {operation_outcome, operation->api, operation_token(operation)};
    struct error err;
    enum status status =
        cluster_pass(operation->api->config.cluster, pass->node, buffer_bytes(&pass->request), waiter, &err);
    if (status == STATUS_BUSY && pass->tries++ < TRIES_MAX)
        operation_retry_later(operation, send_request);
    else if (status != STATUS_OK)
        operation_refuse(operation, &err);
}

static bool has_executor(const struct node_row *node, const char *executor)
{
    for (uint32_t i = 0; i < node->executor_count; i++)
        if (strcmp(node->executors[i], executor) == 0)
            return true;
    return false;
}

static bool find_member(const struct api *api, const char *executor, char out[NODE_TEXT_SIZE])
{
    struct cluster_status cluster;
    struct state_view view;
    struct error ignored; /* then the change is refused, because this node lacks the executor */
    bool found = false;
    cluster_status_get(api->config.cluster, &cluster);
    if (state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return false;
    for (uint32_t i = 0; i < cluster.member_count && !found; i++) {
        const struct cluster_member *member = &cluster.members[i];
        struct node_row node;
        found = member->is_reachable && strcmp(member->name, cluster_node_id(api->config.cluster)) != 0 &&
                state_get_node(&view, member->name, &node, &ignored) == STATUS_OK && node.session != 0 &&
                has_executor(&node, executor);
        if (found)
            memcpy(out, node.name, sizeof node.name);
    }
    state_view_end(&view);
    return found;
}

bool delegate_is_described(const struct api *api, const char *executor)
{
    char node[NODE_TEXT_SIZE];
    const struct plugin_component *component = plugin_find(api->config.registry, CHRONOS_KIND_EXECUTOR, executor);
    return component != NULL && plugin_is_only_described(component) && find_member(api, executor, node);
}

bool delegate_to_member(struct api *api, const struct http_request *request, const char *executor)
{
    char node[NODE_TEXT_SIZE];
    if (request->body.size > REQUEST_MAX / 2 || !find_member(api, executor, node))
        return false;
    struct pass *pass = calloc(1, sizeof *pass);
    if (pass == NULL)
        return false;
    memcpy(pass->node, node, sizeof node);
    buffer_init(&pass->answer, OUTPUT_PIECE_MAX);
    buffer_init(&pass->request, REQUEST_MAX);
    encode_request(api, request, &pass->request);
    if (pass->request.failed != STATUS_OK) {
        discard(pass);
        return false;
    }
    struct operation *operation = operation_begin(api, request, on_outcome, pass, discard);
    if (operation != NULL) /* otherwise an answer was sent */
        send_request(operation);
    return true;
}

void delegate_keep(const struct api *api, const struct http_request *request, struct buffer *message)
{
    const bool is_of_client = !api->is_passed && !subrequest_has(request->token);
    const bool may_pass = is_of_client && api->config.runner != NULL && request->body.size <= REQUEST_MAX / 2;
    if (!may_pass)
        return;

    struct cluster_status cluster;
    cluster_status_get(api->config.cluster, &cluster);
    if (cluster.is_leader)
        return;

    buffer_init(message, REQUEST_MAX);
    encode_request(api, request, message);
}

/* Only then can it check each config that this node has accepted. */
static bool has_our_executors(const struct api *api, const char *name)
{
    struct state_view view;
    struct node_row own, other;
    struct error ignored; /* this node keeps trying the edit itself */
    if (state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return false;
    const enum status status = state_get_node(&view, name, &other, &ignored);
    state_view_end(&view);
    if (status != STATUS_OK)
        return false;

    runner_node(api->config.runner, &own);
    for (uint32_t i = 0; i < own.executor_count; i++)
        if (!has_executor(&other, own.executors[i]))
            return false;
    return true;
}

bool delegate_to_leader(struct operation *operation, struct buffer *message)
{
    struct cluster_status cluster;
    cluster_status_get(operation->api->config.cluster, &cluster);
    const bool may_pass = !cluster.is_leader && cluster.leader_node != NULL && message->failed == STATUS_OK;
    if (!may_pass || !has_our_executors(operation->api, cluster.leader_node))
        return false;

    struct pass *pass = calloc(1, sizeof *pass);
    if (pass == NULL)
        return false;
    (void)stpcpy(pass->node, cluster.leader_node);
    buffer_init(&pass->answer, OUTPUT_PIECE_MAX);
    pass->request = *message;
    *message = (struct buffer){.size = 0};

    idempotency_release(operation); /* the leader holds the key from here on */
    operation->discard(operation->data);
    operation->data = pass;
    operation->discard = discard;
    operation->step = on_outcome;
    send_request(operation);
    return true;
}

/* --- the node that answers --- */

struct passed {
    struct api *api;
    uint64_t node, id;
};

static void on_answered(void *arg, const struct http_response *response)
{
    struct passed *passed = arg;
    struct buffer answer;
    buffer_init(&answer, OUTPUT_PIECE_MAX + REQUEST_MAX);
    encode_answer(response, &answer);
    if (answer.failed == STATUS_OK) /* otherwise the other node's wait ends by itself */
        cluster_answer_passed(passed->api->config.cluster, passed->node, passed->id, buffer_bytes(&answer));
    buffer_deinit(&answer);
    free(passed);
}

void delegate_serve(struct api *api, uint64_t node, uint64_t id, struct bytes message)
{
    struct passed_request request;
    if (*(const uint8_t *)message.data == SEARCH_PART_MARK) {
        search_part_serve(api, node, id, message);
        return;
    }
    if (*(const uint8_t *)message.data == INSTALLER_MARK) {
        installer_serve(api, node, id);
        return;
    }
    struct passed *passed = malloc(sizeof *passed);
    if (api->server == NULL || passed == NULL) {
        free(passed);
        return;
    }
    *passed = (struct passed){api, node, id};
    if (!decode_request(message, &request) ||
        !subrequest_expect(&api->subrequests, on_answered, passed, &request.request.token)) {
        free(passed);
        return;
    }
    api->is_passed = true;
    api_ask(api, &request.caller, &request.request);
    api->is_passed = false;
}
