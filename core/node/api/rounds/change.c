/* Cancel and resume of a round. The thread pool prepares the command, and later writes the answer. */
#include <stdlib.h>

#include "node/api/request/answer.h"
#include "node/api/request/audit_entry.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/api/rounds/resume_body.h"
#include "node/api/rounds/rounds.h"
#include "node/api/runs/approvals.h"
#include "node/job/document.h"
#include "state/rows/members.h"

struct round_change {
    bool is_resume, is_dry, has_key, is_repeated;
    struct caller caller;
    struct id round;
    struct idempotency key;
    struct buffer request; /* its body */
    /* From the pool: */
    cJSON *json;
    struct resume_body body;
    struct field_errors errors;
    struct job_brief first; /* name "": the job is deleted */
    struct buffer command, answer;
};

static const char has_ended[] = "the round has already ended";

static void discard(void *data)
{
    struct round_change *change = data;
    cJSON_Delete(change->json);
    resume_body_deinit(&change->body);
    buffer_deinit(&change->request);
    buffer_deinit(&change->command);
    buffer_deinit(&change->answer);
    free(change);
}

/* --- on the pool --- */

static enum status check_scope(struct round_reader *r, const struct graph *graph)
{
    for (uint32_t i = 0; i < graph->count; i++)
        if (!scope_is_all(r->scope) &&
            (graph->is_truncated || !scope_has_job(r->view, graph->nodes[i]->serial, r->scope)))
            return error_set(r->err, STATUS_FORBIDDEN, "the round has steps outside the scope of this token");
    return STATUS_OK;
}

static enum status read_body(struct round_change *change, struct round_reader *r)
{
    const struct buffer *text = &change->request;
    const enum status status =
        text->size > 0 ? json_parse_request(text->data, text->size, &change->json, r->err) : STATUS_OK;
    if (status != STATUS_OK)
        return status;
    if (change->json != NULL && !cJSON_IsObject(change->json))
        return error_set(r->err, STATUS_MALFORMED, "the body must be a JSON object");
    resume_body_read(&change->body, change->json, r, &change->errors);
    return change->errors.count > 0 ? STATUS_INVALID : STATUS_OK;
}

/* A mark lets the steps below run, as an approval does. A later resume or repair makes the command stale, so the people
 * of the round cannot change after this check. */
static enum status check_marks(const struct round_change *change, struct round_reader *r)
{
    const struct resume_request *request = &change->body.request;
    struct job_spec spec;
    bool has_asked = false;
    enum status status = state_round_was_asked_by(r->view, &r->round, change->caller.name, &has_asked, r->err);
    for (uint32_t i = 0; i < request->mark_count && status == STATUS_OK; i++) {
        if (request->marks[i].is_kept)
            continue;
        if ((status = state_get_spec(r->view, request->marks[i].serial, &spec, r->err)) != STATUS_OK) {
            status = status == STATUS_NOT_FOUND ? STATUS_OK : status; /* the job is deleted */
            continue;
        }
        const struct run_approval approval = {.role = spec.rules.approval_role,
                                              .others_only = spec.rules.approval_others_only,
                                              .askers = texts_one(has_asked ? change->caller.name : "")};
        if (approval_check_caller(&approval, &change->caller, true, r->err) != STATUS_OK)
            status = error_wrap(r->err, "cannot mark %s as done", spec.name);
    }
    return status;
}

static enum status prepare_resume(struct round_change *change, struct round_reader *r, struct graph *graph)
{
    struct json_writer w = json_writer_on(&change->answer);
    struct resume_plan plan = {.count = 0};
    struct graph_node *ignored;
    if (r->round.row.trigger == TRIGGER_CALL)
        return error_set(r->err, STATUS_CONFLICT, "this run is a call; repeat the call instead");
    enum status status = read_body(change, r);
    if (status == STATUS_OK)
        status = resume_plan_init(&plan, r->view, &r->round, &change->body.request, r->err);
    for (uint32_t i = 0; i < plan.count && status == STATUS_OK; i++)
        status = graph_add(graph, plan.steps[i].serial, &ignored);
    if (status == STATUS_OK)
        status = check_scope(r, graph);
    if (status == STATUS_OK)
        status = check_marks(change, r);
    if (status == STATUS_OK && change->is_dry)
        status = round_write_plan(r, graph, &change->body.request, &plan, &w);
    else if (status == STATUS_OK)
        round_resume_encode(&r->round, &change->body.request, &plan, &change->command);
    resume_plan_deinit(&plan);
    return status;
}

static enum status prepare_command(struct round_change *change, struct round_reader *r)
{
    struct graph graph;
    graph_init(&graph, r->view, r->err);
    enum status status = round_survey(r, &graph);
    if (status == STATUS_OK)
        status = check_scope(r, &graph); /* before the plan, whose refusals name jobs */
    if (status == STATUS_OK && change->is_resume)
        status = prepare_resume(change, r, &graph);
    else if (status == STATUS_OK)
        round_cancel_encode(&r->round.id, &change->command);
    graph_deinit(&graph);
    return status;
}

static enum status write_answer(void *data, struct state_view *view, struct buffer *unused, struct error *err)
{
    struct round_change *change = data;
    struct round_reader r = {.view = view, .scope = &change->caller.scope, .err = err};
    struct json_writer w = json_writer_on(&change->answer);
    (void)unused;
    const enum status status = round_read(&r, &change->round);
    return status == STATUS_OK ? round_write(&r, &w) : status;
}

static enum status prepare(void *data, struct state_view *view, struct buffer *unused, struct error *err)
{
    struct round_change *change = data;
    struct round_reader r = {.view = view, .scope = &change->caller.scope, .err = err};
    struct idempotency_row earlier;
    struct job_spec spec;
    enum status status = change->has_key ? idempotency_find(view, &change->key, &earlier, err) : STATUS_NOT_FOUND;
    change->is_repeated = status == STATUS_OK;
    if (status != STATUS_NOT_FOUND)
        return change->is_repeated ? write_answer(data, view, unused, err) : status;
    if ((status = round_read(&r, &change->round)) != STATUS_OK)
        return status;
    change->round = r.round.id;
    if (state_get_spec(view, (uint64_t)r.round.row.first, &spec, err) == STATUS_OK) {
        change->first.id = spec.id;
        memcpy(change->first.name, spec.name, sizeof spec.name);
    }
    return prepare_command(change, &r);
}

/* --- on the loop --- */

static void on_answer(struct operation *operation, enum status status, const struct error *err)
{
    struct round_change *change = operation->data;
    if (change->errors.count > 0) {
        operation_refuse_fields(operation, STATUS_INVALID, &change->errors);
    } else if (status != STATUS_OK) {
        operation_refuse(operation, err);
    } else {
        answer_json(operation->api, operation->token, change->is_resume && !change->is_dry ? 202 : 200, &change->answer,
                    change->is_repeated ? idempotency_replayed : NULL);
        buffer_init(&change->answer, 0);
        operation_end(operation);
    }
}

static void on_applied(struct operation *operation, const struct outcome *outcome)
{
    struct round_change *change = operation->data;
    const enum status result = outcome->result.status;
    struct error err;
    const enum status status = operation_check(outcome,
                                               change->is_resume || result != STATUS_CONFLICT
                                                   ? "the round has changed meanwhile; look at it again"
                                                   : has_ended,
                                               &err);
    if (status == STATUS_OK) {
        change->is_repeated = outcome->result.replayed_status != 0;
        scan_for(operation, write_answer, on_answer);
        return;
    }
    if (status == STATUS_IDEMPOTENCY_KEY_REUSED || status == STATUS_IDEMPOTENCY_KEYS_FULL)
        (void)idempotency_refused(status, &err); /* sent below */
    else if (status == STATUS_STALE)
        err.code = STATUS_CONFLICT;
    operation_refuse(operation, &err);
}

static void describe(struct operation *operation, struct round_change *change)
{
    const bool has_job = change->first.name[0] != '\0';
    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &change->round, id);
    const struct audit_target target = {"round", id, has_job ? &change->first.id : NULL,
                                        has_job ? change->first.name : NULL};
    struct audit_side asked = {change->json, change->json};
    operation->origin.audit = audit_describe(operation->api, change->is_resume ? "round.resume" : "round.cancel",
                                             &target, NULL, change->json != NULL ? &asked : NULL);
}

static void on_prepared(struct operation *operation, enum status status, const struct error *refusal)
{
    struct round_change *change = operation->data;
    struct error err;
    if (status != STATUS_OK || change->is_dry || change->is_repeated) {
        on_answer(operation, status, refusal);
        return;
    }
    if (change->has_key && change->command.failed == STATUS_OK)
        command_add_idempotency(&change->command, &change->key);
    if (change->command.failed != STATUS_OK) {
        operation_refuse_as(operation, change->command.failed, "the change does not fit one entry of the log");
        return;
    }
    describe(operation, change);
    if (operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(&change->command), &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

static enum status read_request(struct api *api, const struct http_request *request, const struct route_match *match,
                                struct round_change *change, struct error *err)
{
    static const char *const known[] = {"dry_run", NULL};
    enum status status = query_check(request, change->is_resume ? known : known + 1, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "dry_run", &change->is_dry, &status, err);
    if (status == STATUS_OK && !change->is_resume)
        status = body_check_empty(request, err);
    if (status == STATUS_OK)
        status = round_parse(match, &change->round, err);
    if (status == STATUS_OK && cluster_feature_level(api->config.cluster) < 3)
        status = error_set(err, STATUS_CONFLICT, "this request " JOB_NEEDS_LEVEL_3);
    if (status == STATUS_OK && !change->is_dry)
        status = idempotency_read(api, request, change->is_resume ? 202 : 200, &change->key, &change->has_key, err);
    buffer_append(&change->request, request->body.data, request->body.size);
    if (status == STATUS_OK && change->request.failed != STATUS_OK)
        status = error_set(err, change->request.failed, "the node cannot hold this body");
    return status;
}

static void handle_change(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    if (api_confirm(api, request))
        return;
    struct round_change *change = calloc(1, sizeof *change);
    if (change == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    change->is_resume = match->route->data != NULL;
    change->caller = api->caller;
    buffer_init(&change->request, ENTRY_SIZE_MAX);
    buffer_init(&change->command, ENTRY_SIZE_MAX);
    buffer_init(&change->answer, API_ANSWER_MAX);
    struct operation *operation = operation_begin(api, request, on_applied, change, discard);
    if (operation == NULL)
        return;
    if (read_request(api, request, match, change, &err) != STATUS_OK ||
        (change->has_key && idempotency_hold(operation, &change->key, &err) != STATUS_OK))
        operation_refuse(operation, &err);
    else
        scan_for(operation, prepare, on_prepared);
}

const struct route round_change_routes[] = {
    {METHOD_POST, "/api/v1/rounds/:round/cancel", handle_change, ROLE_OPERATOR, NULL},
    {METHOD_POST, "/api/v1/rounds/:round/resume", handle_change, ROLE_OPERATOR, "resume"},
    {.pattern = NULL},
};
