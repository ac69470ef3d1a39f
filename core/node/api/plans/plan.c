/* POST /plans and POST /plans:apply: leads a plan through its phases. */
#include "node/api/plans/plan.h"

#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"

static const char plans_path[] = "/api/v1/plans";

uint32_t api_body_factor(const struct http_request *request)
{
    const size_t size = sizeof plans_path - 1;
    return request->path.size >= size && memcmp(request->path.data, plans_path, size) == 0 ? PLAN_BODIES_MAX : 1;
}

/* --- the end --- */

static void free_contents(struct plan *plan)
{
    plan_draft_deinit(plan);
    plan_free_items(plan);
    forecast_edits_free(plan->edits);
    plan->edits = NULL;
    free(plan->settled);
    plan->settled = NULL;
    free(plan->stamps);
    plan->stamps = NULL;
    if (plan->text != NULL)
        explicit_bzero(plan->text, plan->size); /* it may have secrets */
    free(plan->text);
    plan->text = NULL;
}

static void discard(void *data)
{
    struct plan *plan = data;
    plan_forget_steps(plan);
    free_contents(plan);
    recipient_lookup_end(&plan->recipients);
    share_release(&plan->hold);
    buffer_deinit(&plan->answer);
    free(plan);
}

/* Freeing a large plan would hold the loop, too. */
static enum status write_answer(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct plan *plan = data;
    (void)view;
    (void)out;
    (void)err;
    if (plan->is_reviewed)
        plan_write_answer(plan);
    free_contents(plan);
    return STATUS_OK;
}

/* A client repeats a request that has Retry-After, and would not learn what this one has done. */
static void send_answer(struct operation *operation, enum status status, const struct error *err)
{
    struct plan *plan = operation->data;
    const int http_status = status_http(plan->error.code);
    (void)err;
    if (status) /* the pool is full */
        (void)write_answer(plan, NULL, NULL, NULL);
    if (!plan->is_reviewed) {
        const struct error error = plan->error;
        operation_refuse(operation, &error);
        return;
    }
    answer_bytes(plan->api, operation->token, http_status,
                 http_status == 200 ? "application/json" : "application/problem+json", &plan->answer,
                 http_status == 503 && !plan->has_written ? "Retry-After: 1\r\n" : NULL);
    operation_end(operation);
}

static void on_unlocked(struct plan *plan)
{
    scan_for(plan->operation, write_answer, send_answer);
}

static void finish(struct plan *plan)
{
    plan_unlock(plan, on_unlocked);
}

/* False: the plan ends. */
static bool goes_on(struct plan *plan, enum status status, const struct error *err)
{
    if (status && plan->error.code == STATUS_OK) {
        plan->error = *err;
        plan->error.code = status;
    }
    if (plan->error.code == STATUS_OK)
        return true;
    finish(plan);
    return false;
}

/* --- the phases, from the last to the first --- */

static void on_written(struct plan *plan)
{
    plan_record_source(plan, finish);
}

static void on_reviewed(struct operation *operation, enum status status, const struct error *err)
{
    static const struct plan_phase writing = {plan_write_begin, plan_write_end, on_written};
    struct plan *plan = operation->data;
    const uint32_t refused = plan->counts[ACTION_REFUSE];
    plan->is_reviewed = status == STATUS_OK;
    if (plan->is_reviewed && plan->applies && refused > 0)
        plan_stop(plan, STATUS_INVALID, "nothing was changed, because %u %s", refused,
                  refused == 1 ? "document is refused" : "documents are refused");
    if (!goes_on(plan, status, err))
        return;
    if (plan->applies)
        plan_run_phase(plan, &writing);
    else
        finish(plan);
}

static enum status review(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    (void)out;
    return plan_review(data, view, err);
}

static void on_checked(struct plan *plan)
{
    plan->now_ms = cluster_wall_ms(plan->api->config.cluster);
    recipient_lookup_begin(&plan->recipients, &plan->api->indexes.recipients);
    plan->zones = scheduler_zone_loader(plan->api->config.scheduler);
    if (goes_on(plan, STATUS_OK, NULL))
        scan_for(plan->operation, review, on_reviewed);
}

static void on_arranged(struct operation *operation, enum status status, const struct error *err)
{
    static const struct plan_phase checking = {plan_check_begin, plan_check_end, on_checked};
    struct plan *plan = operation->data;
    if (goes_on(plan, status, err))
        plan_run_phase(plan, &checking);
}

static enum status arrange(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    (void)out;
    return plan_arrange(data, view, err);
}

static void on_locked(struct plan *plan)
{
    if (goes_on(plan, STATUS_OK, NULL))
        scan_for(plan->operation, arrange, on_arranged);
}

static void on_read(struct operation *operation, enum status status, const struct error *err)
{
    struct plan *plan = operation->data;
    plan->has_record = plan->source.source[0] != '\0';
    plan->source.writer = plan->has_record ? source_writer(&plan_caller(plan)->scope) : 0;
    if (goes_on(plan, status, err))
        plan_lock(plan, on_locked);
}

static enum status read_request(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    (void)out;
    (void)view;
    return plan_read(data, err);
}

static void on_current(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    if (operation_check(outcome, "", &err) != STATUS_OK)
        operation_refuse(operation, &err);
    else
        scan_for(operation, read_request, on_read);
}

/* --- the request --- */

/* NULL: out of memory. */
static struct plan *plan_new(struct api *api, const struct http_request *request)
{
    struct plan *plan = calloc(1, sizeof *plan);
    if (plan == NULL)
        return NULL;
    plan->api = api;
    plan->now_ms = cluster_wall_ms(api->config.cluster);
    plan->set.is_blind = api->caller.role < ROLE_EDITOR;
    plan->has_peer = request->peer != NULL;
    if (plan->has_peer)
        memcpy(plan->peer, request->peer, sizeof plan->peer);
    for (enum plan_kind kind = 0; kind < PLAN_KIND_COUNT; kind++)
        map_init(&plan->names[kind]);
    plan_find_types(api, plan->types);
    map_init(&plan->previous_names);
    job_graph_init(&plan->graph);
    buffer_init(&plan->answer, API_ANSWER_MAX);
    plan_draft_init(plan);
    plan->size = request->body.size;
    plan->text = http_body_take(api->server, request);
    if (plan->text != NULL && plan->draft != NULL)
        return plan;
    discard(plan);
    return NULL;
}

/* A plan beyond the size of other requests counts as an import, which keeps as much in memory. */
static enum status take_share(struct plan *plan, struct error *err)
{
    struct api *api = plan->api;
    const int64_t size = (int64_t)plan->size, most = CHANGE_BYTES_MAX / SCOPE_SHARES_OF_NODE / 4;
    if (size > api->config.config->server.max_body_bytes || size > most)
        return share_take(api, &api->caller, SHARE_IMPORTS, 1, &plan->hold, err);
    const int64_t overhead = sizeof *plan + PLAN_AT_ONCE * sizeof(struct plan_step);
    return share_take(api, &api->caller, SHARE_REQUEST_BYTES, size + overhead, &plan->hold, err);
}

static void handle_plan(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const no_query[] = {NULL};
    struct api *api = arg;
    struct error err = {.code = STATUS_OK};
    if (query_check(request, no_query, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    struct plan *plan = plan_new(api, request);
    if (plan == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    plan->applies = (match->route->flags & ROUTE_ROLE) >= ROLE_EDITOR;
    if (take_share(plan, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        discard(plan);
        return;
    }
    struct operation *operation = operation_begin(api, request, on_current, plan, discard);
    if (operation == NULL)
        return;
    plan->operation = operation;
    if (cluster_read_index(api->config.cluster, (struct waiter){operation_outcome, api, operation_token(operation)},
                           &err))
        operation_refuse(operation, &err);
}

const struct route plan_routes[] = {
    {METHOD_POST, "/api/v1/plans", handle_plan, ROLE_VIEWER | ROUTE_NOT_ANONYMOUS, NULL},
    {METHOD_POST, "/api/v1/plans:apply", handle_plan, ROLE_EDITOR, NULL},
    {.pattern = NULL},
};
