/* Handles every request that changes a job or run: reads it, waits for the job's turn, builds the command, proposes it
 * and answers. If another change came first, it builds the command again from the new state. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/jobs/delegate.h"
#include "node/api/jobs/edit.h"
#include "node/api/request/answer.h"
#include "node/api/request/executor_check.h"
#include "node/api/request/operation.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/job/document.h"
#include "node/job/masks.h"

enum { NS_PER_MS = 1000000 };

static void attempt(struct operation *operation);

/* --- answers: each ends the operation --- */

static void answer(struct operation *operation)
{
    struct api *api = operation->api;
    const struct edit *edit = operation->data;
    char headers[EDIT_HEADERS_SIZE];
    struct error err;
    if (edit->kind == EDIT_DELETE) {
        answer_empty(api, operation->token, edit->http_status, NULL);
        operation_end(operation);
        return;
    }
    struct buffer *body = api_scratch(api, API_ANSWER_MAX);
    if (edit_write_answer(edit, body, headers, &err) != STATUS_OK) {
        operation_refuse(operation, &err);
        return;
    }
    answer_json_copied(api, operation->token, edit->http_status, body, headers);
    operation_end(operation);
}

static void answer_preview(struct operation *operation, const struct edit_next *next)
{
    struct api *api = operation->api;
    char headers[EDIT_HEADERS_SIZE];
    struct buffer body;
    buffer_init(&body, JOB_TEXT_MAX);
    if (edit_write_preview(operation->data, next, &body, headers)) {
        answer_json(api, operation->token, 200, &body, headers);
    } else {
        buffer_deinit(&body);
        answer_problem(api, operation->token, operation->request_id, STATUS_NO_MEMORY, "", NULL);
    }
    operation_end(operation);
}

/* Calls `attempt` when the state holds everything that was committed before. */
static void confirm(struct operation *operation)
{
    struct api *api = operation->api;
    struct edit *edit = operation->data;
    struct error err;
    edit->is_confirming = true;
    long_depends_forget(&edit->long_depends);
    if (cluster_read_index(api->config.cluster, (struct waiter){operation_outcome, api, operation_token(operation)},
                           &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

/* This node's state may lag, even on a node that believes it is the leader. So a refusal (4xx) that depends on the
 * state is sent only when the state holds everything that was committed before; until then the edit tries again. */
static void refuse(struct operation *operation, const struct edit_refusal *refusal)
{
    const struct edit *edit = operation->data;
    if (!refusal->is_final && !edit->is_confirmed && status_http(refusal->err.code) < 500) {
        confirm(operation);
    } else if (refusal->errors.count == 0) {
        operation_refuse(operation, &refusal->err);
    } else {
        operation_refuse_fields(operation, refusal->err.code, &refusal->errors);
    }
}

/* False: the edit has used up its tries and its time; an answer was sent. The time counts too, because edits on other
 * nodes take longer than the leader's and lose most conflicts under load. */
static bool begin_retry(struct operation *operation)
{
    const struct clock *clock = operation->api->config.clock;
    struct edit *edit = operation->data;
    struct error err;
    uint64_t now_ns = clock->monotonic_ns(clock->arg);
    if (edit->tries++ == 0)
        edit->tries_until_ns = now_ns + (uint64_t)EDIT_WAIT_MS * NS_PER_MS;
    if (edit->tries <= API_RETRIES_MAX || now_ns < edit->tries_until_ns)
        return true;
    (void)error_set(&err, STATUS_CONFLICT, "others changed the job during each of %u attempts",
                    edit->tries); /* the next line sends it */
    operation_refuse(operation, &err);
    return false;
}

/* --- order of the edits of one job --- */

static void pass_on(struct edit_queue *queue);

static void on_watch(struct operation *operation)
{
    struct edit *edit = operation->data;
    edit->is_watched = false;
    pass_on(edit->queue);
}

/* Only the oldest edit needs a timer: the others have more time. */
static void watch(struct edit_queue *queue)
{
    struct operation *oldest = edit_queue_watch(queue);
    if (oldest != NULL)
        operation_retry_later(oldest, on_watch);
}

/* Refuses edits that have waited too long, and starts the next one if none is running. May free the queue. */
static void pass_on(struct edit_queue *queue)
{
    struct operation *next;
    struct error err;
    bool is_late;
    if (!edit_queue_hold(queue)) /* the loop below is already running and continues */
        return;
    (void)error_set(
        &err, STATUS_OVERLOADED,
        "earlier changes of this job are still running after %d ms; nothing was changed: try again in a second",
        EDIT_WAIT_MS); /* sent below */
    while ((next = edit_queue_next(queue, &is_late)) != NULL) {
        if (is_late)
            operation_refuse(next, &err);
        else
            confirm(next);
    }
    watch(queue);
    edit_queue_release(queue);
}

static void leave_queue(struct edit *edit)
{
    struct edit_queue *queue = edit_queue_leave(edit);
    if (queue != NULL)
        pass_on(queue);
}

static void discard(void *data)
{
    leave_queue(data);
    edit_free(data);
}

/* --- the steps --- */

static void propose(struct operation *operation, const struct edit_next *next)
{
    const struct edit *edit = operation->data;
    struct error err;
    operation->origin.audit = next->audit;
    /* A cancellation reserves its key here; other edits have reserved theirs at the beginning. */
    if (edit->kind == EDIT_CANCEL && edit->has_key && idempotency_hold(operation, &edit->key, &err) != STATUS_OK)
        operation_refuse(operation, &err);
    else if (operation_propose(operation, next->class, buffer_bytes(next->command), &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

static void on_checked(struct operation *operation, enum status status, const struct error *err)
{
    struct edit_refusal refusal;
    struct edit *edit = operation->data;
    if (status == STATUS_OK)
        (void)snprintf(edit->check.refusal, sizeof edit->check.refusal, "%.255s", err->message);
    if (edit_take_check(edit, status, err, &refusal))
        attempt(operation);
    else
        refuse(operation, &refusal);
}

static void ask_executor(struct operation *operation, struct edit_next *next)
{
    struct edit *edit = operation->data;
    struct error err;
    if (next->is_asked_again && !begin_retry(operation))
        return;
    if (check_start_here(operation, next->executor, &next->params, edit->name, edit->dry_run ? edit->check.team : NULL,
                         on_checked, &err) != STATUS_OK)
        operation_refuse(operation, &err);
    else if (!next->is_asked_again) /* keeps its turn, or the job could change during every check */
        leave_queue(edit);
}

static enum status read_depends(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct edit *edit = data;
    (void)out;
    return long_depends_read(&edit->long_depends, view, &edit->caller->scope, err);
}

static void on_depends_read(struct operation *operation, enum status status, const struct error *err)
{
    if (status == STATUS_OK)
        attempt(operation);
    else
        operation_refuse(operation, err);
}

static void take_step(struct operation *operation, struct edit_next *next)
{
    switch (next->step) {
    case EDIT_PROPOSE:
        propose(operation, next);
        return;
    case EDIT_ASK_EXECUTOR:
        ask_executor(operation, next);
        plugin_params_deinit(&next->params); /* frees parameters that were not taken */
        return;
    case EDIT_READ_DEPENDS:
        scan_for(operation, read_depends, on_depends_read);
        return;
    case EDIT_PREVIEW:
        answer_preview(operation, next);
        cJSON_Delete(next->before.document);
        return;
    case EDIT_WAIT:
        if (begin_retry(operation))
            operation_retry_later(operation, attempt);
        return;
    case EDIT_REFUSE:
        refuse(operation, &next->refusal);
        return;
    }
}

/* A waiting edit keeps only the text of its body and parses it again. */
static void drop_body(struct edit *edit)
{
    cJSON_Delete(edit->body);
    edit->body = NULL;
}

/* Every path answers the operation in the end. */
static void attempt(struct operation *operation)
{
    struct edit *edit = operation->data;
    struct edit_next next;
    struct error err;
    enum status status = edit_find_done(edit, &err);
    if (status == STATUS_OK) {
        answer(operation);
        return;
    }
    if (status == STATUS_NOT_FOUND)
        status = edit_queue_enter(operation, &err);
    if (status == STATUS_OK) {
        edit_build(edit, &next);
        drop_body(edit);
        take_step(operation, &next);
    } else if (status == STATUS_BUSY) {
        drop_body(edit);
        watch(edit->queue);
    } else {
        operation_refuse(operation, &err);
    }
}

/* --- outcomes --- */

/* True if another change came first. The next attempt reads the job again: If-Match is compared with its new version,
 * and the name may belong to another job. */
static bool is_raced(enum edit_kind kind, enum status status)
{
    /* CONFLICT: others depend on the job now, or together with another edit this one closes a cycle. */
    return kind != EDIT_CANCEL &&
           (status == STATUS_STALE || status == STATUS_VERSION_MISMATCH || status == STATUS_NOT_FOUND ||
            ((status == STATUS_EXISTS || status == STATUS_CONFLICT) && !edit_starts_run(kind)));
}

/* Tries again from a state that holds the change that came first. If this node cannot catch up, another try is
 * useless. */
static void try_anew(struct operation *operation, uint64_t met_index)
{
    struct edit *edit = operation->data;
    long_depends_forget(&edit->long_depends);
    if (met_index > operation->api->applied_index)
        confirm(operation);
    else
        attempt(operation);
}

static void on_applied(struct operation *operation, const struct apply_result *result)
{
    struct edit *edit = operation->data;
    struct error err;
    if (result->status == STATUS_OK) {
        edit->written.version = result->version;
        edit->written.plain_serial = result->plain_serial;
        if (result->plain_serial != 0)
            edit->written.created_ms = result->created_ms;
        if (result->replayed_status != 0)
            edit_set_done(edit, &result->id, result->replayed_status);
        answer(operation);
    } else if (!is_raced(edit->kind, result->status)) {
        edit_explain(edit, result->status, &err);
        operation_refuse(operation, &err);
    } else if (begin_retry(operation)) {
        try_anew(operation, result->index);
    }
}

static void on_outcome(struct operation *operation, const struct outcome *outcome)
{
    struct edit *edit = operation->data;
    struct error err;
    bool was_confirming = edit->is_confirming;
    edit->is_confirming = false;
    if ((was_confirming || outcome->status != STATUS_OK) && operation_check(outcome, "", &err) != STATUS_OK) {
        operation_refuse(operation, &err);
    } else if (was_confirming) {
        edit->is_confirmed = true;
        attempt(operation);
    } else {
        on_applied(operation, &outcome->result);
    }
}

/* --- requests --- */

/* The executor of the job after this change, as far as the request or this node's state tells it. */
static void find_executor(const struct api *api, const struct edit *edit, char out[EXECUTOR_TEXT_SIZE])
{
    struct state_view view;
    struct job_row row;
    struct error ignored; /* the edit will tell it */
    struct id id;
    job_document_executor(edit->body, api->config.registry, out);
    if (out[0] != '\0' || (edit->kind != EDIT_PATCH && edit->kind != EDIT_ROLLBACK) ||
        state_view_begin(cluster_state(api->config.cluster), &view, &ignored) != STATUS_OK)
        return;
    if (job_lookup(&view, (struct bytes){edit->job_text, strlen(edit->job_text)}, &id, &ignored) == STATUS_OK &&
        state_get_job(&view, &id, &row, &ignored) == STATUS_OK) {
        struct bytes name = document_executor(row.document);
        (void)snprintf(out, EXECUTOR_TEXT_SIZE, "%.*s", (int)name.size, (const char *)name.data); /* fits */
    }
    state_view_end(&view);
}

/* Only a node with the executor can check the config. True: another member does it, and answers. */
static bool is_passed_on(struct api *api, const struct http_request *request, const struct edit *edit)
{
    char executor[EXECUTOR_TEXT_SIZE];
    if (edit->kind > EDIT_ROLLBACK || api->is_passed || api->config.runner == NULL) /* NULL: a unit test */
        return false;
    find_executor(api, edit, executor);
    return executor[0] != '\0' && !runner_offers(api->config.runner, executor) &&
           delegate_to_member(api, request, executor);
}

static void begin(struct api *api, const struct http_request *request, const struct route_match *match,
                  enum edit_kind kind)
{
    struct error err;
    struct edit *edit = edit_new(api, kind);
    if (edit == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    if (edit_read(edit, request, match, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        edit_free(edit);
        return;
    }
    if (is_passed_on(api, request, edit)) {
        edit_free(edit);
        return;
    }
    struct operation *operation = operation_begin(api, request, on_outcome, edit, discard);
    if (operation == NULL)
        return;
    edit->caller = &operation->caller;
    edit->is_brief = subrequest_is_brief(&api->subrequests, request->token);
    memcpy(edit->written.by, operation->origin.principal, sizeof edit->written.by);
    if (kind != EDIT_CANCEL && edit->has_key && idempotency_hold(operation, &edit->key, &err) != STATUS_OK)
        operation_refuse(operation, &err);
    else
        attempt(operation);
}

static void handle_job_create(void *arg, const struct http_request *request, const struct route_match *match)
{
    begin(arg, request, match, EDIT_CREATE);
}

static void handle_job_put(void *arg, const struct http_request *request, const struct route_match *match)
{
    begin(arg, request, match, EDIT_PUT);
}

static void handle_job_patch(void *arg, const struct http_request *request, const struct route_match *match)
{
    begin(arg, request, match, EDIT_PATCH);
}

static void handle_job_rollback(void *arg, const struct http_request *request, const struct route_match *match)
{
    begin(arg, request, match, EDIT_ROLLBACK);
}

static void handle_job_delete(void *arg, const struct http_request *request, const struct route_match *match)
{
    begin(arg, request, match, EDIT_DELETE);
}

static void handle_job_enable(void *arg, const struct http_request *request, const struct route_match *match)
{
    begin(arg, request, match, EDIT_ENABLE);
}

static void handle_job_disable(void *arg, const struct http_request *request, const struct route_match *match)
{
    begin(arg, request, match, EDIT_DISABLE);
}

static void handle_job_renew(void *arg, const struct http_request *request, const struct route_match *match)
{
    begin(arg, request, match, EDIT_RENEW);
}

static void handle_job_trigger(void *arg, const struct http_request *request, const struct route_match *match)
{
    begin(arg, request, match, EDIT_TRIGGER);
}

static void handle_execution_replay(void *arg, const struct http_request *request, const struct route_match *match)
{
    begin(arg, request, match, EDIT_REPLAY);
}

static void handle_execution_cancel(void *arg, const struct http_request *request, const struct route_match *match)
{
    begin(arg, request, match, EDIT_CANCEL);
}

const struct route edit_routes[] = {
    {METHOD_POST, "/api/v1/jobs", handle_job_create, ROLE_EDITOR, NULL},
    {METHOD_PUT, "/api/v1/jobs/:job", handle_job_put, ROLE_EDITOR, NULL},
    {METHOD_PATCH, "/api/v1/jobs/:job", handle_job_patch, ROLE_EDITOR, NULL},
    {METHOD_DELETE, "/api/v1/jobs/:job", handle_job_delete, ROLE_EDITOR, NULL},
    {METHOD_POST, "/api/v1/jobs/:job/trigger", handle_job_trigger, ROLE_OPERATOR, NULL},
    {METHOD_POST, "/api/v1/jobs/:job/enable", handle_job_enable, ROLE_OPERATOR, NULL},
    {METHOD_POST, "/api/v1/jobs/:job/disable", handle_job_disable, ROLE_OPERATOR, NULL},
    {METHOD_POST, "/api/v1/jobs/:job/renew-ping-url", handle_job_renew, ROLE_EDITOR, NULL},
    {METHOD_POST, "/api/v1/jobs/:job/rollback/:version", handle_job_rollback, ROLE_EDITOR, NULL},
    {METHOD_POST, "/api/v1/jobs/:job/executions/:execution/cancel", handle_execution_cancel,
     ROLE_OPERATOR | ROUTE_WHILE_DRAINING, NULL},
    {METHOD_POST, "/api/v1/executions/:execution/cancel", handle_execution_cancel, ROLE_OPERATOR | ROUTE_WHILE_DRAINING,
     NULL},
    {METHOD_POST, "/api/v1/executions/:execution/replay", handle_execution_replay, ROLE_OPERATOR, NULL},
    {.pattern = NULL},
};
