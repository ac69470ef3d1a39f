/* Answers requests for a piece of a run's output, which another node may have. */
#include "node/api/runs/output.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/operation.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/runs/newest.h"
#include "node/api/runs/runs.h"
#include "lib/base/messages/cause.h"

enum { OUTPUT_DEFAULT = 1 << 20 };

static void reading_free(void *data)
{
    reading_deinit(data);
    free(data);
}

/* --- the query --- */

/* format=lines, and `after` with it; format=marks; or format=recent. */
static enum status parse_format(const struct http_request *request, struct reading *ret, struct error *err)
{
    char format[8];
    int64_t after = 0;
    enum status status = STATUS_OK;
    if (http_query_get(request, "format", format, sizeof format, &status)) {
        ret->has_only_marks = status == STATUS_OK && strcmp(format, "marks") == 0;
        ret->has_lines = ret->has_only_marks || (status == STATUS_OK && strcmp(format, "lines") == 0);
        ret->is_recent = status == STATUS_OK && strcmp(format, "recent") == 0;
        if (!ret->has_lines && !ret->is_recent && (status != STATUS_OK || strcmp(format, "text") != 0))
            return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "format"),
                                   "query parameter format is text, lines, marks or recent");
    }
    bool has_after = query_int(request, "after", 0, INT64_MAX, &after, &status, err);
    if (status == STATUS_OK && has_after && (!ret->has_lines || ret->has_only_marks))
        status = error_set(err, STATUS_MALFORMED, "after needs format=lines");
    ret->after = (uint64_t)after;
    return status;
}

static enum status parse_query(const struct http_request *request, struct reading *ret, bool *ret_follow,
                               struct error *err)
{
    static const char *const known[] = {"attempt", "offset", "limit",      "follow", "format",
                                        "after",   "host",   "consistent", NULL};
    int64_t attempt = 0, offset = 0, limit = OUTPUT_DEFAULT;
    bool has_limit = false;
    enum status status = query_check(request, known, err);
    if (status == STATUS_OK)
        status = parse_format(request, ret, err);
    if (status == STATUS_OK)
        status = query_text(request, "host", ret->host, sizeof ret->host, err);
    if (status == STATUS_OK)
        (void)query_int(request, "attempt", 1, UINT32_MAX, &attempt, &status, err);
    if (status == STATUS_OK)
        (void)query_int(request, "offset", 0, INT64_MAX, &offset, &status, err);
    if (status == STATUS_OK)
        has_limit = query_int(request, "limit", 1, OUTPUT_MAX, &limit, &status, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "follow", ret_follow, &status, err);
    if (status == STATUS_OK && has_limit && *ret_follow)
        status = error_set(err, STATUS_MALFORMED, "limit and follow=true exclude each other");
    if (status == STATUS_OK && ret->has_lines && (has_limit || offset > 0 || *ret_follow))
        status = error_set(err, STATUS_MALFORMED,
                           ret->has_only_marks ? "format=marks takes no offset, limit or follow"
                                               : "format=lines takes after, but no offset, limit or follow");
    if (status == STATUS_OK && ret->is_recent && (has_limit || *ret_follow))
        status = error_set(err, STATUS_MALFORMED, "format=recent takes offset, but no limit or follow");
    if (ret->has_lines)
        limit = ret->has_only_marks ? 1 : OUTPUT_MAX;
    ret->attempt = (uint32_t)attempt;
    ret->offset =
        (uint64_t)offset < OUTPUT_MARKS_AT ? (uint64_t)offset : OUTPUT_MARKS_AT - 1; /* no output is as long */
    ret->limit = (uint64_t)limit;
    if (ret->is_recent) {
        ret->offset = OUTPUT_RECENT_AT + (ret->offset < OUTPUT_POSITION_MAX ? ret->offset : OUTPUT_POSITION_MAX);
        ret->limit = OUTPUT_PIECE_MAX;
    }
    return status;
}

/* --- answering --- */

/* True if more bytes could complete a character that begins here. */
static bool is_begun_character(const char *data, size_t size)
{
    static const char fills[] = {'\x80', '\xbf'}; /* one of the two completes every sequence that is valid so far */
    char text[4];
    for (size_t i = 0; i < sizeof fills && size < sizeof text; i++) {
        memset(text, fills[i], sizeof text);
        memcpy(text, data, size);
        if (utf8_sequence_size(text, sizeof text) > size)
            return true;
    }
    return false;
}

/* A page may begin and end inside a character, so that joined pages give the exact output. */
static bool is_text(const struct reading *reading)
{
    if (reading->out.size == 0)
        return true;
    const char *at = reading->out.data, *end = reading->out.size > 0 ? at + reading->out.size : at;
    size_t good;
    if (memchr(at, '\0', (size_t)(end - at)) != NULL)
        return false;
    for (int i = 0; i < 3 && reading->offset > 0 && at < end && ((unsigned char)*at & 0xc0) == 0x80; i++)
        at++;
    return utf8_valid(at, (size_t)(end - at), &good) || is_begun_character(at + good, (size_t)(end - at) - good);
}

/* Makes `total` the position after the recent output, and lets bytes after a gap begin with a whole character. */
static void settle_recent(struct reading *reading)
{
    struct buffer *out = &reading->out;
    const bool follows_gap = reading->total > reading->offset + out->size;
    for (int i = 0; i < 3 && follows_gap && out->size > 0 && ((unsigned char)out->data[0] & 0xc0) == 0x80; i++)
        buffer_consume(out, 1);

    if (reading->total >= OUTPUT_RECENT_AT)
        reading->total -= OUTPUT_RECENT_AT;
    else /* The record of the run has answered, which knows no positions. */
        reading->total = reading->is_complete ? 0 : reading->offset - OUTPUT_RECENT_AT;
}

static void answer_output(struct api *api, struct http_token token, struct reading *reading)
{
    char headers[320], id[ID_TEXT_SIZE];
    struct buffer *out = &reading->out;
    id_format(EXECUTION_ID_PREFIX, &reading->execution, id);
    const size_t used = (size_t)snprintf(headers, sizeof headers, "X-Chronos-Execution: %s\r\n", id);
    if (reading->has_lines) {
        struct buffer lines;
        buffer_init(&lines, API_ANSWER_MAX);
        (reading->has_only_marks ? output_write_marks : output_write_lines)(reading, &lines);
        answer_json(api, token, 200, &lines, headers);
        return;
    }
    if (reading->is_recent)
        settle_recent(reading);
    (void)snprintf(headers + used, sizeof headers - used,
                   "X-Chronos-Output-Total: %llu\r\nX-Chronos-Output-Complete: %s\r\n"
                   "Content-Security-Policy: sandbox\r\nX-Content-Type-Options: nosniff\r\n",
                   (unsigned long long)reading->total, reading->is_complete ? "true" : "false");
    answer_exactly(api, token, 200, is_text(reading) ? "text/plain; charset=utf-8" : "application/octet-stream", out,
                   headers);
}

/* --- from another node --- */

static bool ask_marks(struct operation *operation)
{
    struct api *api = operation->api;
    struct reading *reading = operation->data;
    struct error ignored; /* the lines then have no times */
    struct output_range range = output_marks_range(reading);
    reading->is_asking_marks = true;
    return cluster_ask_output(api->config.cluster, reading->node, &range,
                              (struct waiter){operation_outcome, api, operation_token(operation)},
                              &ignored) == STATUS_OK;
}

/* The text is complete; lines also need their marks. */
static void finish(struct operation *operation)
{
    struct reading *reading = operation->data;
    if (reading->has_lines && output_read_marks(operation->api, reading) == STATUS_NOT_FOUND && ask_marks(operation))
        return;
    answer_output(operation->api, operation->token, reading);
    operation_end(operation);
}

static void on_marks(struct operation *operation, const struct outcome *outcome)
{
    struct reading *reading = operation->data;
    if (outcome->status == STATUS_OK)
        buffer_append(&reading->marks, outcome->output->piece.data, outcome->output->piece.size);
    answer_output(operation->api, operation->token, reading);
    operation_end(operation);
}

/* No node has given the output: use the record, unless one that may have it did not answer. */
static void fall_back(struct operation *operation)
{
    struct reading *reading = operation->data;
    const struct error missed = reading->missed;
    if (missed.code != STATUS_OK) {
        operation_refuse(operation, &missed);
        return;
    }
    output_take_record(reading);
    finish(operation);
}

/* The node has not given the output. True: another one is to be asked; otherwise the request is answered. */
static bool pass_node(struct operation *operation, const struct error *failure)
{
    struct reading *reading = operation->data;
    if (failure != NULL)
        reading->missed = *failure;
    if (output_next_node(operation->api, reading))
        return true;
    fall_back(operation);
    return false;
}

static void ask_next(struct operation *operation)
{
    struct api *api = operation->api;
    struct reading *reading = operation->data;
    struct error err;
    struct output_range range = output_next_range(reading);
    const struct waiter waiter = {operation_outcome, api, operation_token(operation)};
    enum status status;
    do
        status = cluster_ask_output(api->config.cluster, reading->node, &range, waiter, &err);
    while (status != STATUS_OK && pass_node(operation, status == STATUS_NOT_FOUND ? NULL : &err));
}

static void on_piece(struct operation *operation, const struct outcome *outcome)
{
    struct api *api = operation->api;
    struct reading *reading = operation->data;
    struct error err;
    if (reading->is_asking_marks) {
        on_marks(operation, outcome);
        return;
    }
    if (outcome->status == STATUS_NOT_FOUND || operation_check(outcome, "", &err) != STATUS_OK) {
        if (pass_node(operation, outcome->status == STATUS_NOT_FOUND ? NULL : &err))
            ask_next(operation);
        return;
    }
    uint32_t asked = output_next_range(reading).size_max;
    buffer_append(&reading->out, outcome->output->piece.data, outcome->output->piece.size);
    reading->total = outcome->output->total;
    reading->is_complete = outcome->output->is_complete && !reading->can_move;
    bool is_all = outcome->output->piece.size < asked || reading->out.size == reading->limit;
    if (is_all || reading->out.failed != STATUS_OK) {
        finish(operation);
    } else if (api->server == NULL || !http_token_live(api->server, operation->token)) {
        operation_end(operation); /* nobody waits for the rest */
    } else {
        ask_next(operation);
    }
}

/* --- the request --- */

static enum status begin(struct api *api, const struct http_request *request, const struct route_match *match,
                         struct reading *reading, bool *ret_follow, struct error *err)
{
    reading_init(reading);
    enum status status = parse_query(request, reading, ret_follow, err);
    const bool names_run = strstr(match->route->pattern, "/:execution/") != NULL;
    if (status == STATUS_OK && names_run)
        status = execution_read_path(api, match, &reading->execution, err);
    else if (status == STATUS_OK)
        status = newest_run_find(api, match->params[0], &reading->execution, err);
    uint32_t asked = reading->attempt;
    if (status == STATUS_OK)
        status = output_find(api, reading, err);
    if (*ret_follow)
        reading->attempt = asked;
    return status;
}

static void handle_execution_output(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    struct reading *reading = calloc(1, sizeof *reading);
    if (reading == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    bool follow = false;
    enum status status = begin(api, request, match, reading, &follow, &err);
    if (status != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        reading_free(reading);
        return;
    }
    if (follow) {
        output_follow(api, request, reading);
        reading_free(reading);
        return;
    }
    status = output_read_here(api, reading, &err);
    bool has_text = status == STATUS_OK;
    if (has_text && reading->has_lines)
        status = output_read_marks(api, reading);
    if (status == STATUS_NOT_FOUND) {
        /* Takes ownership. */
        struct operation *operation = operation_begin(api, request, on_piece, reading, reading_free);
        if (operation != NULL && has_text)
            finish(operation);
        else if (operation != NULL)
            ask_next(operation);
        return;
    }
    if (status == STATUS_OK)
        answer_output(api, request->token, reading);
    else
        answer_error(api, request->token, request->request_id, &err);
    reading_free(reading);
}

const struct route output_routes[] = {
    {METHOD_GET, "/api/v1/jobs/:job/executions/:execution/output", handle_execution_output, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/executions/:execution/output", handle_execution_output, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/jobs/:job/logs", handle_execution_output, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
