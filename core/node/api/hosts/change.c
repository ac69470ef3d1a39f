#include "node/api/hosts/change.h"

#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/etag.h"
#include "node/api/request/query.h"
#include "node/job/document.h"

static const char *const nothing[] = {NULL};

void host_change_audit(struct host_change *change, const char *action, const struct audit_target *target,
                       const struct buffer *before, const struct buffer *after)
{
    const struct bytes same = {NULL, 0};
    struct audit_side old = {NULL, NULL}, new = {NULL, NULL};
    if (before != NULL)
        old = audit_side_of_text(buffer_bytes(before), same);
    if (after != NULL)
        new = audit_side_of_text(buffer_bytes(after), same);
    change->audit =
        audit_describe(change->api, action, target, old.stored != NULL ? &old : NULL, new.stored != NULL ? &new : NULL);
    audit_side_deinit(&old);
    audit_side_deinit(&new);
}

static void discard(void *data)
{
    explicit_bzero(data, sizeof(struct host_change));
    free(data);
}

static void on_applied(struct operation *operation, const struct outcome *outcome)
{
    const struct host_change *change = operation->data;
    const struct host_change_type *type = change->type;
    struct state_view view = {.state = NULL};
    struct buffer body;
    struct error err;
    buffer_init(&body, API_ANSWER_MAX);
    enum status status = operation_check(outcome, type->refusal, &err);
    if (status == STATUS_CONFLICT && type->is_done_if_conflict)
        status = STATUS_OK;
    if (status == STATUS_STALE || status == STATUS_EXISTS ||
        (status == STATUS_VERSION_MISMATCH && !change->has_if_match))
        err.code = STATUS_CONFLICT;
    if (status == STATUS_OK && type->answer != NULL &&
        (status = state_view_begin(cluster_state(change->api->config.cluster), &view, &err)) == STATUS_OK)
        status = type->answer(change, &view, &body, &err);
    state_view_end(&view);
    if (status != STATUS_OK) {
        buffer_deinit(&body);
        operation_refuse(operation, &err);
        return;
    }
    char etag[ETAG_HEADER_SIZE] = "";
    if (change->has_etag)
        etag_header(outcome->result.version, etag);
    if (type->answer != NULL)
        answer_json(change->api, operation->token, type->http_status, &body,
                    change->secret[0] != '\0' ? "Cache-Control: no-store\r\n" : etag);
    else
        answer_empty(change->api, operation->token, type->http_status, NULL);
    operation_end(operation);
}

static enum status read_request(struct host_change *change, cJSON **ret_body, struct error *err)
{
    const struct bytes text = change->request->body;
    const struct host_change_type *type = change->type;
    enum status status = query_check(change->request, type->query != NULL ? type->query : nothing, err);
    if (status == STATUS_OK && text.size > 0)
        status = json_parse_request(text.data, text.size, ret_body, err);
    if (status != STATUS_OK)
        return status;
    if (*ret_body != NULL && !cJSON_IsObject(*ret_body))
        return error_set(err, STATUS_MALFORMED, "the body must be a JSON object");
    if (cluster_feature_level(change->api->config.cluster) < 3)
        return error_set(err, STATUS_CONFLICT, "this request " JOB_NEEDS_LEVEL_3);
    change->body.object = *ret_body;
    fields_check_known(&change->body, type->fields != NULL ? type->fields : nothing, nothing);
    return STATUS_OK;
}

static void build_and_propose(struct operation *operation)
{
    struct host_change *change = operation->data;
    struct field_errors errors = {.count = 0};
    struct state_view view = {.state = NULL};
    struct error err;
    struct buffer preview;
    cJSON *body = NULL;
    bool is_dry = false;
    buffer_init(&preview, API_ANSWER_MAX);
    change->body = (struct fields){.prefix = "", .errors = &errors};
    change->command = api_scratch(change->api, ENTRY_SIZE_MAX);
    enum status status = read_request(change, &body, &err);
    if (status == STATUS_OK)
        (void)query_bool(change->request, "dry_run", &is_dry, &status, &err);
    change->preview = is_dry ? &preview : NULL;
    if (status == STATUS_OK)
        status = state_view_begin(cluster_state(change->api->config.cluster), &view, &err);
    if (status == STATUS_OK)
        status = change->type->build(change, &view, &err);
    state_view_end(&view);
    cJSON_Delete(body);
    if (status == STATUS_OK && change->command->failed != STATUS_OK)
        status = error_set(&err, STATUS_NO_MEMORY, "out of memory");
    operation->origin.audit = change->audit;
    if (errors.count > 0) {
        operation_refuse_fields(operation, STATUS_INVALID, &errors);
    } else if (status == STATUS_OK && is_dry) {
        answer_json_copied(change->api, operation->token, 200, &preview, NULL);
        operation_end(operation);
    } else if (status == STATUS_OK && change->command->size == 0) {
        on_applied(operation, &(struct outcome){.status = STATUS_OK, .message = ""});
    } else if (status != STATUS_OK ||
               operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(change->command), &err) != STATUS_OK) {
        operation_refuse(operation, &err);
    }
    buffer_deinit(&preview);
}

void host_change_handle(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    if (api_confirm(api, request))
        return;
    struct host_change *change = calloc(1, sizeof *change);
    if (change == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    *change = (struct host_change){.request = request, .match = match, .api = api, .type = match->route->data};
    struct operation *operation = operation_begin(api, request, on_applied, change, discard);
    if (operation != NULL)
        build_and_propose(operation);
}
