/* Deletes calls by key, and repeats or drops failed ones, CALLS_PER_REQUEST_MAX in each entry of the log. */
#include <stdlib.h>

#include "node/api/calls/calls_internal.h"
#include "node/api/request/answer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"

struct changing {
    struct called job;
    enum calls_action action;
    cJSON *body;
    const cJSON *key; /* of `keys`: the one whose calls come next */
    struct call_query query;
    char key_text[CALL_KEY_MAX + 1], group[CALL_GROUP_MAX + 1];
    bool is_complete; /* the command has the last calls */
    uint32_t listed;  /* in the command */
    int64_t changed;
    struct buffer command, details;
};

static void changing_free(void *data)
{
    struct changing *c = data;
    cJSON_Delete(c->body);
    buffer_deinit(&c->command);
    buffer_deinit(&c->details);
    free(c);
}

/* --- failed calls --- */

static bool list_call(void *arg, const struct call *call)
{
    struct changing *c = arg;
    struct call named = *call;
    if (c->listed == CALLS_PER_REQUEST_MAX)
        return false;
    c->listed++;
    named.params.size = 0;
    calls_add(&c->command, &named);
    return true;
}

/* On the thread pool. */
static enum status list_failed(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct changing *c = data;
    enum status status;
    (void)out;
    c->listed = 0;
    buffer_clear(&c->command);
    calls_begin(&c->command, c->action, c->job.serial);
    do {
        c->query.key = c->key != NULL ? c->key->valuestring : NULL;
        status = state_list_calls(view, &c->query, list_call, c, err);
    } while (!status && c->query.cursor_size == 0 && c->key != NULL && (c->key = c->key->next) != NULL);
    c->is_complete = c->query.cursor_size == 0;
    calls_end(&c->command);
    return status;
}

static void on_listed(struct operation *operation, enum status status, const struct error *err);

static void go_on(struct operation *operation)
{
    struct changing *c = operation->data;
    if (!c->is_complete) {
        scan_for(operation, list_failed, on_listed);
        return;
    }
    buffer_clear(&c->details);
    buffer_appendf(&c->details, "{\"count\":%lld}", (long long)c->changed);
    answer_json(operation->api, operation->token, 200, &c->details, NULL);
    operation_end(operation);
}

static void on_listed(struct operation *operation, enum status status, const struct error *err)
{
    struct changing *c = operation->data;
    const char *action = c->action == CALLS_REPEAT ? "call.repeat" : "call.drop";
    if (c->changed == 0 && c->is_complete) { /* otherwise the number is not known yet */
        c->details.size--;                   /* the closing brace */
        buffer_appendf(&c->details, ",\"calls\":%u}", c->listed);
    }
    if (status)
        operation_refuse(operation, err);
    else if (c->listed == 0)
        go_on(operation);
    else
        calls_propose_change(operation, &c->job, &c->command, c->changed == 0 ? action : NULL,
                             buffer_bytes(&c->details));
}

static void on_settled(struct operation *operation, const struct outcome *outcome)
{
    struct changing *c = operation->data;
    struct error err;
    const bool is_void = outcome->status == STATUS_OK && outcome->result.status == STATUS_STALE;
    if (!is_void && operation_check(outcome, "the job was deleted", &err) != STATUS_OK) {
        operation_refuse(operation, &err);
        return;
    }
    c->changed += c->listed - outcome->result.stale_count;
    go_on(operation);
}

static enum status read_selection(const struct http_request *request, struct changing *c, struct error *err)
{
    static const char *const known[] = {"keys", "group", NULL};
    enum status status = calls_parse_body(request, &c->body, err);
    if (status || (status = calls_check_members(c->body, known, err)) != STATUS_OK)
        return status;
    const cJSON *keys = cJSON_GetObjectItemCaseSensitive(c->body, "keys"),
                *group = cJSON_GetObjectItemCaseSensitive(c->body, "group");
    const int count = cJSON_IsArray(keys) ? cJSON_GetArraySize(keys) : 0;
    if (keys != NULL && (count == 0 || count > CALLS_PER_REQUEST_MAX))
        return error_set_field(err, STATUS_INVALID, "/keys", "must be a list of 1 to %d keys", CALLS_PER_REQUEST_MAX);
    c->key = keys != NULL ? keys->child : NULL;
    for (const cJSON *key = c->key; !status && key != NULL; key = key->next)
        status = call_name_of_json(key, CALL_KEY_MAX, "/keys", c->key_text, err);
    if (!status && group != NULL)
        status = call_name_of_json(group, CALL_GROUP_MAX, "/group", c->group, err);
    c->query =
        (struct call_query){.serial = c->job.serial, .status = CALL_FAILED, .group = group != NULL ? c->group : NULL};
    struct json_writer w = json_writer_on(&c->details);
    json_object_begin(&w);
    json_member_bool(&w, "all", keys == NULL && group == NULL);
    if (group != NULL)
        json_member_string(&w, "group", c->group);
    if (!status && c->key != NULL) {
        json_member_int(&w, "keys", count);
        json_member_string(&w, "first_key", c->key->valuestring);
    }
    json_object_end(&w);
    return status;
}

/* --- one key --- */

static bool note_running(void *arg, const struct call *call)
{
    *(struct id *)arg = call->execution;
    return false;
}

static enum status explain_absence(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct changing *c = data;
    struct call_query query = {.serial = c->job.serial, .status = CALL_RUNNING, .key = c->key_text};
    struct id execution = {{0}};
    char id[ID_TEXT_SIZE];
    (void)out;
    enum status status = state_list_calls(view, &query, note_running, &execution, err);
    if (status || id_is_zero(&execution))
        return status ? status : error_set(err, STATUS_NOT_FOUND, "the job has no call with this key");
    id_format(EXECUTION_ID_PREFIX, &execution, id);
    return error_set(err, STATUS_CONFLICT, "the call has started; to end it, cancel the run %s", id);
}

static void on_explained(struct operation *operation, enum status status, const struct error *err)
{
    (void)status; /* never OK */
    operation_refuse(operation, err);
}

static void on_deleted(struct operation *operation, const struct outcome *outcome)
{
    struct error err;
    if (outcome->status == STATUS_OK && outcome->result.status == STATUS_STALE) {
        scan_for(operation, explain_absence, on_explained);
    } else if (operation_check(outcome, "the job was deleted", &err) != STATUS_OK) {
        operation_refuse(operation, &err);
    } else {
        answer_empty(operation->api, operation->token, 204, NULL);
        operation_end(operation);
    }
}

static enum status read_deletion(const struct http_request *request, struct bytes key, struct changing *c,
                                 struct error *err)
{
    static const char *const known[] = {NULL};
    struct call call = {.at_ms = 0};
    enum status status = query_check(request, known, err);
    if (status || (status = body_check_empty(request, err)) != STATUS_OK)
        return status;
    if (call_name_read(key, CALL_KEY_MAX, "", call.key, err) != STATUS_OK || !c->job.has_calls)
        return error_set(err, STATUS_NOT_FOUND, "the job has no call with this key");
    memcpy(c->key_text, call.key, sizeof call.key);
    calls_begin(&c->command, CALLS_DELETE, c->job.serial);
    calls_add(&c->command, &call);
    calls_end(&c->command);
    buffer_appendf(&c->details, "{\"key\":\"%s\"}", call.key);
    return STATUS_OK;
}

/* --- routes --- */

static void handle_call_change(void *arg, const struct http_request *request, const struct route_match *match)
{
    const enum calls_action action = *(const enum calls_action *)match->route->data;
    struct api *api = arg;
    struct error err;
    if (api_confirm(api, request))
        return;
    struct changing *c = calloc(1, sizeof *c);
    if (c == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "out of memory", NULL);
        return;
    }
    c->action = action;
    buffer_init(&c->command, ENTRY_SIZE_MAX);
    buffer_init(&c->details, ENTRY_SIZE_MAX);
    if (called_read(api, match, &c->job, &err) ||
        (action == CALLS_DELETE ? read_deletion(request, match->params[1], c, &err)
                                : read_selection(request, c, &err))) {
        changing_free(c);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    struct operation *operation =
        operation_begin(api, request, action == CALLS_DELETE ? on_deleted : on_settled, c, changing_free);
    if (operation != NULL && action == CALLS_DELETE)
        calls_propose_change(operation, &c->job, &c->command, "call.delete", buffer_bytes(&c->details));
    else if (operation != NULL)
        go_on(operation);
}

static const enum calls_action deletes = CALLS_DELETE, repeats = CALLS_REPEAT, drops = CALLS_DROP;

const struct route call_change_routes[] = {
    {METHOD_DELETE, "/api/v1/jobs/:job/calls/:call", handle_call_change, ROLE_OPERATOR, &deletes},
    {METHOD_POST, "/api/v1/jobs/:job/calls/repeat", handle_call_change, ROLE_OPERATOR, &repeats},
    {METHOD_POST, "/api/v1/jobs/:job/calls/drop", handle_call_change, ROLE_OPERATOR, &drops},
    {.pattern = NULL},
};
