/* POST /executions/{execution}/approve and /refuse. */
#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/audit_entry.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/runs/approvals.h"
#include "node/job/read_member.h"
#include "node/views/run_json.h"
#include "state/jobs/selection.h"
#include "state/runs/approval.h"

struct deciding {
    struct approve command;
    char comment[APPROVAL_COMMENT_MAX + 1];
    struct idempotency key;
    bool has_key;
};

/* CONFLICT with what has become of the run, or NOT_FOUND. */
static enum status explain_conflict(struct state_view *view, const struct id *execution, struct error *err)
{
    struct buffer run;
    buffer_init(&run, API_ANSWER_MAX);
    enum status status = execution_write(view, execution, &run, err);
    if (status == STATUS_OK) {
        const struct bytes approval = document_member(buffer_bytes(&run), "approval");
        const struct bytes none = {NULL, 0}, state = approval.size > 0 ? document_member_text(approval, "state") : none,
                           by = approval.size > 0 ? document_member_text(approval, "by") : none;
        const char *word = state.size > 0 ? state.data : "";
        if (by.size > 0)
            status = error_set(err, STATUS_CONFLICT, "%.*s has already %.*s the run", (int)by.size,
                               (const char *)by.data, (int)state.size, word);
        else if (strncmp(word, "waiting", strlen("waiting")) == 0 || word[0] == 't')
            status = error_set(err, STATUS_CONFLICT, "the approval of the run has timed out; replay or resume it");
        else
            status = error_set(err, STATUS_CONFLICT, "the run does not wait for approval");
    }
    buffer_deinit(&run);
    return status;
}

static void on_decided(struct operation *operation, const struct outcome *outcome)
{
    const struct id *execution = &((const struct deciding *)operation->data)->command.execution;
    const enum status refused = outcome->status == STATUS_OK ? outcome->result.status : STATUS_OK;
    struct state_view view = {.state = NULL};
    struct buffer body;
    struct error err;
    buffer_init(&body, API_ANSWER_MAX);
    enum status status = operation_check(outcome, "the cluster has refused the decision", &err);
    if (refused == STATUS_IDEMPOTENCY_KEY_REUSED || refused == STATUS_IDEMPOTENCY_KEYS_FULL)
        status = idempotency_refused(refused, &err);
    if ((status == STATUS_OK || refused == STATUS_CONFLICT || refused == STATUS_NOT_FOUND) &&
        (status = state_view_begin(cluster_state(operation->api->config.cluster), &view, &err)) == STATUS_OK)
        status = refused ? explain_conflict(&view, execution, &err) : execution_write(&view, execution, &body, &err);
    state_view_end(&view);
    if (status != STATUS_OK) {
        buffer_deinit(&body);
        operation_refuse(operation, &err);
        return;
    }
    answer_json(operation->api, operation->token, 200, &body,
                outcome->result.replayed_status != 0 ? idempotency_replayed : NULL);
    operation_end(operation);
}

static enum status read_body(const struct http_request *request, struct deciding *deciding, struct field_errors *errors,
                             struct error *err)
{
    static const char *const known[] = {"comment", NULL};
    cJSON *json = NULL;
    enum status status = query_check(request, known + 1, err);
    if (status != STATUS_OK || request->body.size == 0 ||
        (status = json_parse_request(request->body.data, request->body.size, &json, err)) != STATUS_OK)
        return status;
    if (cJSON_IsObject(json)) {
        const struct fields body = {.object = json, .prefix = "", .errors = errors};
        const char *comment = field_string(&body, "comment", "");
        fields_check_known(&body, known, known + 1);
        if (strlen(comment) > APPROVAL_COMMENT_MAX)
            field_refuse(&body, "comment", "must have at most %d bytes", APPROVAL_COMMENT_MAX);
        else
            memcpy(deciding->comment, comment, strlen(comment) + 1);
    } else {
        status = error_set(err, STATUS_MALFORMED, "the body must be a JSON object");
    }
    cJSON_Delete(json);
    return status;
}

static struct audit_entry describe(struct api *api, const struct approve *command, const struct open_run *run)
{
    char id[ID_TEXT_SIZE];
    struct audit_side after = {NULL, NULL};
    cJSON *json = command->comment[0] != '\0' ? cJSON_CreateObject() : NULL;
    if (json != NULL) {
        (void)cJSON_AddStringToObject(json, "comment", command->comment); /* without memory only the run has it */
        after = audit_side_of(json);
    }
    id_format(EXECUTION_ID_PREFIX, &command->execution, id);
    const struct audit_entry entry = audit_describe(
        api, command->is_approved ? "execution.approve" : "execution.refuse",
        &(struct audit_target){"execution", id, &run->job, run->job_name}, NULL, after.stored != NULL ? &after : NULL);
    audit_side_deinit(&after);
    return entry;
}

/* EXISTS, without a message: an earlier request with the same key has decided. */
static enum status check_run(struct operation *operation, struct state_view *view, struct error *err)
{
    static struct open_run run; /* large; only the loop comes here */
    const struct deciding *deciding = operation->data;
    const struct id *execution = &deciding->command.execution;
    struct idempotency_row earlier;
    if (!scope_has_run(view, execution, &operation->caller.scope))
        return execution_missing(execution, err);
    enum status status = deciding->has_key ? idempotency_find(view, &deciding->key, &earlier, err) : STATUS_NOT_FOUND;
    if (status != STATUS_NOT_FOUND)
        return status == STATUS_OK ? STATUS_EXISTS : status;
    status = state_get_open(view, execution, &run, err);
    if (status == STATUS_NOT_FOUND || (status == STATUS_OK && run.phase != PHASE_APPROVAL))
        return explain_conflict(view, execution, err);
    if (status == STATUS_OK)
        status = approval_check_caller(&run.extras.approval, &operation->caller, deciding->command.is_approved, err);
    if (status == STATUS_OK)
        operation->origin.audit = describe(operation->api, &deciding->command, &run);
    return status;
}

static enum status propose(struct operation *operation, struct error *err)
{
    const struct deciding *deciding = operation->data;
    struct state_view view;
    enum status status = state_view_begin(cluster_state(operation->api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = check_run(operation, &view, err);
    state_view_end(&view);
    if (status == STATUS_OK && deciding->has_key)
        status = idempotency_hold(operation, &deciding->key, err);
    if (status != STATUS_OK)
        return status;
    struct buffer *command = api_scratch(operation->api, ENTRY_SIZE_MAX);
    approve_encode(&deciding->command, command);
    if (deciding->has_key)
        command_add_idempotency(command, &deciding->key);
    return command->failed != STATUS_OK ? error_set(err, STATUS_NO_MEMORY, "out of memory")
                                        : operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(command), err);
}

static void handle_decision(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct field_errors errors = {.count = 0};
    struct error err;
    if (api_confirm(api, request))
        return;
    struct deciding *deciding = calloc(1, sizeof *deciding);
    if (deciding == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    deciding->command = (struct approve){.is_approved = match->route->data != NULL, .comment = deciding->comment};
    struct operation *operation = operation_begin(api, request, on_decided, deciding, free);
    if (operation == NULL)
        return;
    enum status status = execution_parse(match, &deciding->command.execution, &err);
    if (status == STATUS_OK)
        status = read_body(request, deciding, &errors, &err);
    if (status == STATUS_OK)
        status = idempotency_read(api, request, 200, &deciding->key, &deciding->has_key, &err);
    if (errors.count > 0)
        operation_refuse_fields(operation, STATUS_INVALID, &errors);
    else if (status == STATUS_OK && (status = propose(operation, &err)) == STATUS_EXISTS)
        on_decided(operation, &(struct outcome){.message = "", .result.replayed_status = 200});
    else if (status != STATUS_OK)
        operation_refuse(operation, &err);
}

const struct route approve_routes[] = {
    {METHOD_POST, "/api/v1/executions/:execution/approve", handle_decision, ROLE_OPERATOR, "approves"},
    {METHOD_POST, "/api/v1/executions/:execution/refuse", handle_decision, ROLE_OPERATOR, NULL},
    {.pattern = NULL},
};
