/* POST /jobs/:job/calls: checks the calls of a request, and adds all of them or none. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "node/api/calls/calls_internal.h"
#include "node/api/request/answer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/route.h"
#include "state/level.h"
#include "state/values/params.h"

enum { ENTRY_RESERVE = 8192 };                           /* for the origin and the audit record */
static const int64_t latest_ms = INT64_C(7258118400000); /* 2200-01-01, which a host can still be told */

struct adding {
    struct called job;
    int64_t now_ms;
    struct params *declared;
    struct id made_key; /* for the next call without a key */
    struct idempotency idempotency;
    bool has_idempotency;
    uint32_t count;
    char first_key[CALL_KEY_MAX + 1];
    struct buffer command, params;
    struct buffer answer; /* without its closing brace */
};

static void adding_free(void *data)
{
    struct adding *adding = data;
    params_free(adding->declared);
    buffer_deinit(&adding->command);
    buffer_deinit(&adding->params);
    buffer_deinit(&adding->answer);
    free(adding);
}

/* --- one call --- */

static const cJSON *member(const cJSON *object, const char *name)
{
    const cJSON *value = cJSON_GetObjectItemCaseSensitive(object, name);
    return cJSON_IsNull(value) ? NULL : value;
}

static enum status read_time(const struct adding *adding, const cJSON *object, int64_t *ret_ms, struct error *err)
{
    const cJSON *at = member(object, "at"), *delay = member(object, "delay"), *given = at != NULL ? at : delay;
    int64_t ms = 0;
    if (at != NULL && delay != NULL)
        return error_set_field(err, STATUS_INVALID, "/delay", "give at or delay, not both");
    if (given == NULL)
        return STATUS_OK;
    const char *text = cJSON_IsString(given) ? given->valuestring : "";
    if (at != NULL && (time_parse(text, strlen(text), &ms, err) != STATUS_OK || ms <= 0 || ms > latest_ms))
        return error_set_field(err, STATUS_INVALID, "/at",
                               "must have the form \"2027-01-01T00:00:00Z\" (RFC 3339), after 1970 and before 2200");
    if (at == NULL && (duration_parse(text, strlen(text), &ms, err) != STATUS_OK || ms > latest_ms - adding->now_ms))
        return error_set_field(err, STATUS_INVALID, "/delay", "must be a duration such as \"72h\"");
    *ret_ms = at == NULL ? adding->now_ms + ms : ms;
    return STATUS_OK;
}

static enum status read_names(struct adding *adding, const cJSON *object, struct call *call, struct error *err)
{
    const cJSON *key = member(object, "key"), *group = member(object, "group");
    store_le16(adding->made_key.bytes + 14, (uint16_t)adding->count);
    if (key == NULL)
        id_format("", &adding->made_key, call->key);
    enum status status = key != NULL ? call_name_of_json(key, CALL_KEY_MAX, "/key", call->key, err) : STATUS_OK;
    return status || group == NULL ? status : call_name_of_json(group, CALL_GROUP_MAX, "/group", call->group, err);
}

static enum status add_call(struct adding *adding, const cJSON *object, struct json_writer *keys, struct error *err)
{
    static const char *const known[] = {"key", "group", "at", "delay", "params", NULL};
    struct call call = {.at_ms = 0};
    enum status status = cJSON_IsObject(object) ? calls_check_members(object, known, err)
                                                : error_set(err, STATUS_INVALID, "must be an object");
    if (status || (status = read_names(adding, object, &call, err)) ||
        (status = read_time(adding, object, &call.at_ms, err)) ||
        (status = params_read(adding->declared, member(object, "params"), true, &adding->params, err)))
        return status;
    if (adding->params.size > CALL_PARAMS_MAX)
        return error_set_field(err, STATUS_INVALID, "/params", "a call has at most %d bytes of them", CALL_PARAMS_MAX);
    call.params = buffer_bytes(&adding->params);
    calls_add(&adding->command, &call);
    json_string(keys, call.key);
    if (adding->count++ == 0)
        memcpy(adding->first_key, call.key, sizeof call.key);
    return STATUS_OK;
}

/* --- the request --- */

static enum status add_list(struct adding *adding, const cJSON *body, struct json_writer *keys, struct error *err)
{
    static const char *const known[] = {"calls", NULL};
    const cJSON *list = member(body, "calls");
    const int count = cJSON_IsArray(list) ? cJSON_GetArraySize(list) : 0;
    char field[2 * ERROR_FIELD_SIZE];
    if (count == 0 || count > CALLS_PER_REQUEST_MAX)
        return error_set_field(err, STATUS_INVALID, "/calls", "must be a list of 1 to %d calls", CALLS_PER_REQUEST_MAX);
    enum status status = calls_check_members(body, known, err);
    for (const cJSON *item = list->child; !status && item != NULL; item = item->next) {
        if ((status = add_call(adding, item, keys, err)) == STATUS_OK)
            continue;
        (void)snprintf(field, sizeof field, "/calls/%u%s", adding->count, err->field);
        memcpy(err->field, field, sizeof err->field - 1);
        err->field[sizeof err->field - 1] = '\0';
    }
    return status;
}

static enum status add_calls(struct adding *adding, const cJSON *body, struct error *err)
{
    struct json_writer w = json_writer_on(&adding->answer);
    calls_begin(&adding->command, CALLS_PUT, adding->job.serial);
    json_object_begin(&w);
    json_key(&w, "keys");
    json_array_begin(&w);
    enum status status =
        member(body, "calls") != NULL ? add_list(adding, body, &w, err) : add_call(adding, body, &w, err);
    json_array_end(&w);
    calls_end(&adding->command);
    if (adding->has_idempotency)
        command_add_idempotency(&adding->command, &adding->idempotency);
    return status;
}

static enum status read_job(struct api *api, const struct route_match *match, struct adding *adding, struct error *err)
{
    struct state_view view;
    struct job_spec spec;
    struct job_row job;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status)
        return status;
    status = called_find(api, &view, match, &adding->job, &spec, err);
    const char *obstacle = status ? NULL : calls_obstacle(&spec.rules, spec.placement == PLACEMENT_ALL);
    if (obstacle != NULL || (!status && strchr(spec.name, ':') != NULL))
        status =
            error_set(err, STATUS_CONFLICT, "a job with %s takes no calls", obstacle != NULL ? obstacle : "this name");
    if (!status && !(status = state_get_job(&view, &adding->job.id, &job, err)))
        status = params_of_document(job.document, &adding->declared, err);
    state_view_end(&view);
    return status;
}

static enum status read_request(struct api *api, const struct http_request *request, const struct route_match *match,
                                struct adding *adding, struct error *err)
{
    cJSON *body = NULL;
    if (cluster_feature_level(api->config.cluster) < LEVEL_ROUNDS)
        return error_set(err, STATUS_INVALID, "calls need feature level 3; upgrade all nodes");
    enum status status = idempotency_read(api, request, 202, &adding->idempotency, &adding->has_idempotency, err);
    if (adding->has_idempotency) /* so that a repeated request gets the same answer */
        memcpy(adding->made_key.bytes, adding->idempotency.key, sizeof adding->made_key.bytes);
    else
        random_bytes_secure(adding->made_key.bytes, sizeof adding->made_key.bytes);
    if (!status && !(status = read_job(api, match, adding, err)) && !(status = calls_parse_body(request, &body, err)))
        status = add_calls(adding, body, err);
    cJSON_Delete(body);
    return status;
}

static void on_added(struct operation *operation, const struct outcome *outcome)
{
    struct adding *adding = operation->data;
    struct error err;
    const enum status status = operation_check(outcome, "the job was deleted", &err);
    if (status == STATUS_IDEMPOTENCY_KEY_REUSED || status == STATUS_IDEMPOTENCY_KEYS_FULL)
        (void)idempotency_refused(status, &err); /* sent below */
    else if (status == STATUS_TOO_MANY)
        (void)error_set(&err, status, "a job has at most %d calls", CALLS_PER_JOB_MAX); /* sent below */
    else if (status == STATUS_CONFLICT)
        (void)error_set(&err, status, "the job was edited, and takes no calls"); /* sent below */
    if (status) {
        operation_refuse(operation, &err);
        return;
    }
    if (outcome->result.replayed_status == 0)
        buffer_appendf(&adding->answer, ",\"replaced\":%u", outcome->result.sweep_deleted);
    buffer_append_char(&adding->answer, '}');
    answer_json(operation->api, operation->token, 202, &adding->answer,
                outcome->result.replayed_status != 0 ? idempotency_replayed : NULL);
    operation_end(operation);
}

static void propose(struct operation *operation)
{
    struct adding *adding = operation->data;
    char details[CALL_KEY_MAX + 64];
    const int size =
        snprintf(details, sizeof details, "{\"calls\":%u,\"first_key\":\"%s\"}", adding->count, adding->first_key);
    calls_propose_change(operation, &adding->job, &adding->command, "call.create",
                         (struct bytes){details, (size_t)size});
}

static void handle_call_add(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    if (api_confirm(api, request))
        return;
    struct adding *adding = calloc(1, sizeof *adding);
    if (adding == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "out of memory", NULL);
        return;
    }
    adding->now_ms = cluster_wall_ms(api->config.cluster);
    buffer_init(&adding->command, ENTRY_SIZE_MAX - ENTRY_RESERVE);
    buffer_init(&adding->params, ENTRY_SIZE_MAX);
    buffer_init(&adding->answer, API_ANSWER_MAX);
    if (read_request(api, request, match, adding, &err) != STATUS_OK) {
        adding_free(adding);
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    struct operation *operation = operation_begin(api, request, on_added, adding, adding_free);
    if (operation == NULL)
        return;
    if (adding->has_idempotency && idempotency_hold(operation, &adding->idempotency, &err) != STATUS_OK)
        operation_refuse(operation, &err);
    else
        propose(operation);
}

const struct route call_add_routes[] = {
    {METHOD_POST, "/api/v1/jobs/:job/calls", handle_call_add, ROLE_OPERATOR, NULL},
    {.pattern = NULL},
};
