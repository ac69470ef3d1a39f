/* /ping/{key}: reports of jobs that run elsewhere. The key in the path is the secret, so these requests need no token.
 */
#include "node/api/jobs/ping.h"

#include <stdio.h>
#include <string.h>

#include "exec/attempt/expectation.h"
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "node/api/request/answer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/operation.h"
#include "node/api/request/route.h"
#include "state/jobs/selection.h"

enum { EXIT_CODE_MAX = 255, BODY_MAX = 256, RID_SIZE = 256, HEADERS_SIZE = 96 };

static const char prefix[] = "/ping/";

static bool is_ping(const struct http_request *request)
{
    return request->path.size >= sizeof prefix && memcmp(request->path.data, prefix, sizeof prefix - 1) == 0;
}

/* One byte more shows whether the part ends within a character. */
size_t api_kept_part(const struct http_request *request)
{
    return is_ping(request) ? PING_OUTPUT_MAX + 1 : 0;
}

const struct http_request *ping_trim_path(const struct http_request *request, struct http_request *copy)
{
    const bool is_hook =
        request->path.size >= sizeof "/hook/" && memcmp(request->path.data, "/hook/", strlen("/hook/")) == 0;
    if (!(is_ping(request) || is_hook) || ((const char *)request->path.data)[request->path.size - 1] != '/')
        return request;
    *copy = *request;
    copy->path.size--;
    return copy;
}

/* The last part of the path: start, fail, log, or an exit code. False: it is none of these. */
static bool parse_kind(struct bytes text, struct ping *ret)
{
    static const struct {
        const char *word;
        enum ping_kind kind;
    } words[] = {{"", PING_SUCCESS}, {"start", PING_START}, {"fail", PING_FAILED}, {"log", PING_LOG}};
    const char *at = text.data;
    int32_t code = 0;
    ret->exit_code = -1;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (text.size == strlen(words[i].word) && memcmp(text.data != NULL ? at : "", words[i].word, text.size) == 0) {
            ret->kind = words[i].kind;
            return true;
        }
    }
    for (size_t i = 0; i < text.size; i++) {
        if (at[i] < '0' || at[i] > '9' || i == 3)
            return false;
        code = code * 10 + (at[i] - '0');
    }
    ret->exit_code = code;
    ret->kind = code == 0 ? PING_SUCCESS : PING_FAILED;
    return code <= EXIT_CODE_MAX;
}

/* A due time that is about to come, or that the leader has not decided yet. */
static int64_t due_time_for(const struct api *api, const struct job_spec *spec, int64_t now_ms)
{
    int64_t next_ms, grace_ms = spec->rules.ping_grace_ms;
    bool is_near = scheduler_job_next(api->config.scheduler, spec->serial, &next_ms) && next_ms - now_ms <= grace_ms &&
                   now_ms - next_ms <= grace_ms;
    return is_near ? next_ms : 0;
}

/* Appends the encoded rules of the job's `expect`, if it has any. */
static enum status read_expectation(struct state_view *view, const struct id *job, struct buffer *out,
                                    struct error *err)
{
    struct job_row row;
    TRY(state_get_job(view, job, &row, err));
    const struct bytes text = document_member(row.document, "expect");
    if (text.size == 0)
        return STATUS_OK;

    auto_json cJSON *expect = cJSON_ParseWithLength(text.data, text.size);
    expectation_encode(expect, out);
    return expect != NULL && out->failed == STATUS_OK ? STATUS_OK : error_no_memory(err);
}

/* Writes the error if the body breaks a rule, and otherwise "". */
static enum status judge_body(const struct http_request *request, struct bytes rules, char ret[ERROR_TEXT_SIZE],
                              struct error *err)
{
    ret[0] = '\0';
    struct attempt_facts facts = {.is_output_lost = request->body_left_out > 0};
    if (!output_watch_new(rules, &facts.watch))
        return error_no_memory(err);

    output_watch_write(facts.watch, CHRONOS_STREAM_STDOUT, request->body);
    (void)expectation_is_broken(rules, &facts, ret);
    output_watch_unref(facts.watch);
    return STATUS_OK;
}

/* `rules` gets those of the job's `expect`, if the ping reports a success. */
static enum status find_job(const struct api *api, struct bytes key, int64_t now_ms, struct ping *ret,
                            struct buffer *rules, struct error *err)
{
    struct state_view view;
    struct job_spec spec;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = state_find_ping(&view, key, &ret->serial, err);
    if (status == STATUS_OK)
        status = state_get_spec(&view, ret->serial, &spec, err);
    if (status == STATUS_OK)
        ret->due_time_ms = due_time_for(api, &spec, now_ms);
    else if (status == STATUS_NOT_FOUND)
        (void)error_set(err, status, "no job has this ping_url");

    if (status == STATUS_OK && ret->kind == PING_SUCCESS)
        status = read_expectation(&view, &spec.id, rules, err);
    state_view_end(&view);
    return status;
}

static void on_outcome(struct operation *operation, const struct outcome *outcome)
{
    struct buffer body;
    struct error err;
    char headers[HEADERS_SIZE];
    bool is_full = outcome->status == STATUS_OK && outcome->result.status == STATUS_TOO_MANY;
    const char *why =
        is_full ? "as many runs as max_concurrent allows have started and not ended" : "no job has this ping_url";
    if (operation_check(outcome, why, &err) != STATUS_OK) {
        operation_refuse(operation, &err);
        return;
    }
    buffer_init(&body, BODY_MAX);
    buffer_append_string(&body, "OK\n");
    (void)snprintf(headers, sizeof headers, "Cache-Control: no-store\r\nPing-Body-Limit: %d\r\n", 2 * PING_OUTPUT_MAX);
    answer_bytes(operation->api, operation->token, 200, "text/plain; charset=utf-8", &body, headers);
    operation_end(operation);
}

/* Any text is a rid. One that cannot be read counts as none, because the ping matters more. */
static int64_t rid_of(const struct http_request *request)
{
    char text[RID_SIZE];
    enum status status = STATUS_OK;
    if (!http_query_get(request, "rid", text, sizeof text, &status) || status != STATUS_OK || text[0] == '\0')
        return 0;
    return (int64_t)(hash64(0, text, strlen(text)) | UINT64_C(1) << 62);
}

static struct bytes tail_of(struct bytes body, size_t head_size)
{
    return body.size == head_size
               ? (struct bytes){NULL, 0}
               : utf8_last((struct bytes){(const char *)body.data + head_size, body.size - head_size}, PING_OUTPUT_MAX);
}

static void propose(struct api *api, const struct http_request *request, struct ping *ping)
{
    struct buffer *command = api_scratch(api, ENTRY_SIZE_MAX);
    struct error err;
    ping->output =
        (struct bytes){request->body.data, utf8_cut(request->body.data, request->body.size, PING_OUTPUT_MAX)};
    ping->output_bytes = request->body.size + request->body_left_out;
    ping->tail = tail_of(request->body, ping->output.size);
    ping->rid = rid_of(request);
    ping_encode(ping, command);
    struct operation *operation = operation_begin(api, request, on_outcome, NULL, NULL);
    if (operation != NULL && operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(command), &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

/* A node that is shutting down still takes pings, because senders know no other node. */
static void handle_ping(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    int64_t now_ms = cluster_wall_ms(api->config.cluster);
    struct ping ping = {.execution = scheduler_new_id(api->config.scheduler, now_ms)};
    struct bytes kind = match->param_count > 1 ? match->params[1] : (struct bytes){"", 0};
    auto_buffer struct buffer rules = {.limit = JOB_DOCUMENT_MAX};
    enum status status = STATUS_OK;
    if (!parse_kind(kind, &ping))
        status = error_set(&err, STATUS_NOT_FOUND,
                           "a ping_url ends with its key, or with /start, /fail, /log or an exit code from 0 to "
                           "%d",
                           EXIT_CODE_MAX);
    else
        status = find_job(api, match->params[0], now_ms, &ping, &rules, &err);
    if (status == STATUS_NOT_FOUND && api_confirm(api, request))
        return;

    char broken[ERROR_TEXT_SIZE] = "";
    if (status == STATUS_OK && rules.size > 0)
        status = judge_body(request, buffer_bytes(&rules), broken, &err);
    ping.broken_expectation = (struct bytes){broken, strlen(broken)};
    if (status == STATUS_OK)
        propose(api, request, &ping);
    else
        answer_error(api, request->token, request->request_id, &err);
}

const struct route ping_routes[] = {
    {METHOD_GET, "/ping/:key", handle_ping, ROUTE_SECRET_PATH, NULL},
    {METHOD_POST, "/ping/:key", handle_ping, ROUTE_SECRET_PATH, NULL},
    {METHOD_PUT, "/ping/:key", handle_ping, ROUTE_SECRET_PATH, NULL},
    {METHOD_GET, "/ping/:key/:result", handle_ping, ROUTE_SECRET_PATH, NULL},
    {METHOD_POST, "/ping/:key/:result", handle_ping, ROUTE_SECRET_PATH, NULL},
    {METHOD_PUT, "/ping/:key/:result", handle_ping, ROUTE_SECRET_PATH, NULL},
    {.pattern = NULL},
};
