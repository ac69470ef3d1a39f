/* Forces a handover; drops or imports a copy that the cluster does not know. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "node/api/hosts/query.h"
#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/host_rights.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "model/document.h"
#include "state/copies/read.h"
#include "state/hosts/read.h"

enum { DOCUMENT_WAIT_MS = 10000, NS_PER_MS = 1000000 };

static const char *const nothing[] = {NULL};

/* --- what both orders share --- */

struct order {
    struct change change;
    struct id job;
    uint32_t hosts;
};

static void audit_order(struct order *order, const char *job_name, const char *after)
{
    char id[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, &order->job, id);
    change_audit_new(&order->change, &(struct audit_target){.type = "job", .id = id, .name = job_name},
                     (struct bytes){after, strlen(after)});
}

static enum status answer_order(struct change *change, struct state_view *view, struct error *err)
{
    const struct order *order = (struct order *)change;
    char id[ID_TEXT_SIZE];
    (void)view;
    (void)err;
    id_format(JOB_ID_PREFIX, id_is_zero(&order->job) ? &change->result.id : &order->job, id);
    buffer_appendf(change->out, "{\"job_id\":\"%s\",\"hosts\":%u}", id, order->hosts);
    return STATUS_OK;
}

/* Reads "job" and "host". INVALID without a message: `body` has the errors. */
static enum status find_stray(const struct fields *body, struct state_view *view, struct copy_row *ret,
                              struct host_row *ret_host, struct error *err)
{
    static const struct scope all;
    const char *job = field_string(body, "job", ""), *host = field_string(body, "host", "");
    struct id id;
    if (!id_parse(JOB_ID_PREFIX, job, strlen(job), &id))
        field_refuse(body, "job", "must be a job_id from GET /api/v1/host-jobs");
    if (host[0] == '\0' || strlen(host) >= HOST_NAME_TEXT_SIZE)
        field_refuse(body, "host", "must be the name of a host");
    if (body->errors->count > 0)
        return error_set(err, STATUS_INVALID, "%s", "");
    enum status status = host_find(view, host, &all, ret_host, err);
    if (status != STATUS_OK)
        return status;
    status = state_get_copy(view, &id, ret_host->serial, ret, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, status, "the host has no copy of this job");
    if (status == STATUS_OK && ret->stage != COPY_UNKNOWN && ret->stage != COPY_NEWER)
        return error_set(err, STATUS_CONFLICT, "the cluster knows this copy, which is %s; change or delete its job",
                         copy_stage_name((enum copy_stage)ret->stage));
    return status;
}

/* --- handover --- */

static enum status check_rights(const struct caller *caller, struct bytes text, struct error *err)
{
    cJSON *document = NULL;
    enum status status = json_parse(text.data, text.size, &document, err);
    if (status == STATUS_OK)
        status = host_rights_check(caller, document, err);
    cJSON_Delete(document);
    return status;
}

static enum status build_handover(struct change *change, struct state_view *view, struct error *err)
{
    struct order *order = (struct order *)change;
    const struct caller *caller = change->caller;
    struct job_copies all;
    struct job_spec spec;
    struct job_row row;
    if (!field_bool(&change->body, "force", false) && change->body.errors->count == 0)
        field_refuse(&change->body, "force", "must be true: a due time may then run twice");
    if (scope_lookup(view, change->match.params[0], &caller->scope, &order->job, err) != STATUS_OK)
        return err->code;
    enum status status = state_get_job(view, &order->job, &row, err);
    if (status == STATUS_OK)
        status = check_rights(caller, row.document, err);
    if (status == STATUS_OK)
        status = state_get_job_copies(view, &order->job, &all, err);
    if (status == STATUS_OK)
        status = state_get_spec(view, row.serial, &spec, err);
    if (status != STATUS_OK)
        return status;
    const bool awaits_all =
        all.handover_ms != 0 || !spec.rules.is_autonomous; /* also those not marked as dropping yet */
    order->hosts = (uint32_t)(awaits_all ? all.awaited : all.counts[COPY_DROPPING]);
    if (order->hosts == 0)
        return STATUS_OK;
    handover_force_encode(&order->job, change->command);
    audit_order(order, spec.name, "{\"force\":true}");
    return STATUS_OK;
}

/* CONFLICT: nothing was left to hand over. */
static enum status judge_handover(struct change *change, struct state_view *view, struct error *err)
{
    (void)view;
    return change->result.status == STATUS_CONFLICT ? STATUS_OK : change_check_result(change, err);
}

/* --- drop --- */

/* For the answer to a replay; find_stray checks it. */
static enum status keep_job(struct change *change, const struct http_request *request, struct error *err)
{
    const char *job = field_string(&change->body, "job", "");
    (void)request;
    (void)err;
    (void)id_parse(JOB_ID_PREFIX, job, strlen(job), &((struct order *)change)->job);
    return STATUS_OK;
}

static enum status build_drop(struct change *change, struct state_view *view, struct error *err)
{
    struct order *order = (struct order *)change;
    const bool keeps_line = field_bool(&change->body, "keep_cron_line", false);
    char after[HOST_NAME_TEXT_SIZE + 64];
    struct copy_row copy;
    struct host_row host;
    const enum status status = find_stray(&change->body, view, &copy, &host, err);
    if (status != STATUS_OK)
        return status;
    order->hosts = 1;
    copy_drop_encode(&(struct copy_drop){copy.job, copy.host, keeps_line}, 1, change->command);
    (void)snprintf(after, sizeof after, "{\"host\":\"%s\",\"keep_cron_line\":%s}", host.name,
                   keeps_line ? "true" : "false"); /* fits, and names need no escapes */
    audit_order(order, copy.name, after);
    return STATUS_OK;
}

/* --- import: fetches the document through the state, and stores it with a request of this node to itself --- */

struct import {
    struct operation *operation;
    cJSON *body;
    struct id attached; /* the job that the copy joins; zero: none */
    bool is_dry, has_asked, is_storing;
    uint64_t until_ns; /* monotonic */
    struct http_token token;
    uint8_t peer[16];
    bool has_peer;
};

static void discard(void *data)
{
    struct import *import = data;
    if (import->is_storing)
        subrequest_forget(&import->operation->api->subrequests, import->token);
    cJSON_Delete(import->body);
    free(import);
}

static void on_stored(void *arg, const struct http_response *response)
{
    struct import *import = arg;
    struct operation *operation = import->operation;
    struct buffer body;
    import->is_storing = false;
    buffer_init(&body, API_ANSWER_MAX);
    buffer_append(&body, response->body.data, response->body.size);
    answer_bytes(operation->api, operation->token, response->status == 201 ? 200 : response->status,
                 response->content_type, &body, NULL);
    operation_end(operation);
}

/* Ends the operation, now or later. */
static void store(struct import *import, const struct id *job, enum http_method method, struct bytes text)
{
    struct operation *operation = import->operation;
    const struct caller caller = operation->caller;
    const bool is_new = method == METHOD_POST;
    char id[ID_TEXT_SIZE], path[64], query[96];
    uint8_t peer[sizeof import->peer];
    memcpy(peer, import->peer, sizeof peer);
    id_format(JOB_ID_PREFIX, job, id);
    (void)snprintf(path, sizeof path, "/api/v1/jobs%s%s", is_new ? "" : "/", is_new ? "" : id); /* both fit */
    (void)snprintf(query, sizeof query, "dry_run=%s%s%s", import->is_dry ? "true" : "false",
                   method != METHOD_PATCH ? "&allow_past=true&copy=" : "", method != METHOD_PATCH ? id : "");
    struct http_request request = {.method = method,
                                   .peer = import->has_peer ? peer : NULL,
                                   .path = {path, strlen(path)},
                                   .query = {query, method != METHOD_GET ? strlen(query) : 0},
                                   .body = text};
    memcpy(request.request_id, operation->request_id, sizeof request.request_id);
    if (!subrequest_expect(&operation->api->subrequests, on_stored, import, &import->token)) {
        operation_refuse_as(operation, STATUS_OVERLOADED, "too many imports run on this node; try again in a second");
        return;
    }
    import->is_storing = true;
    request.token = import->token;
    api_ask(operation->api, &caller, &request);
}

/* Appends the agent's job, with the name of the request. */
static enum status write_job(const struct import *import, const struct copy_document *fetched, struct buffer *out,
                             struct error *err)
{
    const cJSON *name = json_get(import->body, "name");
    cJSON *job = NULL;
    if (json_parse_request(fetched->document.data, fetched->document.size, &job, err) != STATUS_OK ||
        !cJSON_IsObject(job) || !json_has_true(job, "autonomous")) {
        cJSON_Delete(job);
        return error_set(err, STATUS_CONFLICT, "the host has sent no autonomous job; drop its copy");
    }
    cJSON_DeleteItemFromObjectCaseSensitive(job, "enabled");
    if (cJSON_IsString(name))
        cJSON_DeleteItemFromObjectCaseSensitive(job, "name");
    if (cJSON_AddBoolToObject(job, "enabled", fetched->enabled != 0) == NULL ||
        (cJSON_IsString(name) && cJSON_AddStringToObject(job, "name", name->valuestring) == NULL))
        out->failed = STATUS_NO_MEMORY;
    json_print(out, job);
    cJSON_Delete(job);
    return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "out of memory");
}

static const char not_placed[] =
    "the cluster has this job, but not for this host; change its placement, or end the copy with chronosctl host drop";

/* The request that stores the job; GET: it stays as it is, and the copy joins it. NOT_READY: the host has not sent the
 * document yet. */
static enum status plan_request(const struct import *import, struct state_view *view, const struct copy_row *copy,
                                enum http_method *ret, struct buffer *out, struct error *err)
{
    struct copy_document fetched;
    struct job_row row;
    enum status status = state_get_job(view, &copy->job, &row, err);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    *ret = status == STATUS_NOT_FOUND               ? METHOD_POST
           : copy->held.updated_ms > row.updated_ms ? METHOD_PUT
                                                    : METHOD_PATCH;
    if (*ret == METHOD_PATCH && copy->stage == COPY_UNKNOWN) {
        *ret = METHOD_GET;
        return copy->is_adopted ? STATUS_OK : error_set(err, STATUS_CONFLICT, "%s", not_placed);
    }
    if (*ret == METHOD_PATCH) { /* the cluster's version is not older, and any new version takes over the copies */
        buffer_append_string(out, "{}");
        return STATUS_OK;
    }
    status = state_get_copy_document(view, &copy->job, copy->host, &fetched, err);
    return status == STATUS_OK          ? write_job(import, &fetched, out, err)
           : status == STATUS_NOT_FOUND ? STATUS_NOT_READY
                                        : status;
}

static void go_on(struct operation *operation);

static void on_asked(struct operation *operation, const struct outcome *outcome)
{
    struct import *import = operation->data;
    struct error err;
    if (outcome->status == STATUS_OK && outcome->result.status == STATUS_INVALID)
        operation_refuse_as(operation, STATUS_CONFLICT, not_placed);
    else if (operation_check(outcome, "the copy has changed meanwhile; try again", &err) != STATUS_OK)
        operation_refuse(operation, &err);
    else if (id_is_zero(&import->attached))
        go_on(operation);
    else
        store(import, &import->attached, METHOD_GET, (struct bytes){"", 0});
}

/* An adoption of a line that the host has adopted already changes nothing in its crontab. */
static void attach(struct import *import, const struct copy_row *copy, const struct host_row *host)
{
    struct operation *operation = import->operation;
    struct buffer *command = api_scratch(operation->api, ENTRY_SIZE_MAX);
    char id[ID_TEXT_SIZE], after[HOST_NAME_TEXT_SIZE + 16];
    struct error err;
    import->attached = copy->job;
    id_format(JOB_ID_PREFIX, &copy->job, id);
    (void)snprintf(after, sizeof after, "{\"hosts\":[\"%s\"]}", host->name); /* fits, and names need no escapes */
    operation->origin.audit = audit_describe_new(operation->api, "cron.adopt",
                                                 &(struct audit_target){.type = "job", .id = id, .name = copy->name},
                                                 (struct bytes){after, strlen(after)});
    copy_adopt_encode(&(struct copy_adoption){.job = copy->job, .host = copy->host, .source = copy->source}, 1,
                      command);
    if (command->failed != STATUS_OK)
        operation_refuse_as(operation, STATUS_NO_MEMORY, "out of memory");
    else if (operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(command), &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

static enum status await_document(struct import *import, const struct copy_row *copy, const struct host_row *host,
                                  struct error *err)
{
    struct operation *operation = import->operation;
    const uint64_t now_ns = api_monotonic_ns(operation->api);
    if (!import->is_dry) /* otherwise a host could send another job than the preview showed */
        return error_set(err, STATUS_CONFLICT,
                         "the copy has no preview, or has changed since; send dry_run=true first");
    if (!host->is_up || host->is_away)
        return error_set(err, STATUS_CONFLICT, "only the host has the job, and it is offline; try again when it is up");
    if (import->has_asked && now_ns >= import->until_ns)
        return error_set(err, STATUS_CONFLICT, "the host has not sent the job within %d s; see the log of its agent",
                         DOCUMENT_WAIT_MS / 1000);
    if (import->has_asked) {
        operation_retry_later(operation, go_on);
        return STATUS_OK;
    }
    struct buffer *command = api_scratch(operation->api, ENTRY_SIZE_MAX);
    import->has_asked = true;
    import->until_ns = now_ns + (uint64_t)DOCUMENT_WAIT_MS * NS_PER_MS;
    copy_fetch_encode(&copy->job, copy->host, command);
    return command->failed == STATUS_OK ? operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(command), err)
                                        : error_set(err, command->failed, "out of memory");
}

static void go_on(struct operation *operation)
{
    static const char *const known[] = {"job", "host", "name", NULL};
    struct import *import = operation->data;
    struct field_errors errors = {.count = 0};
    const struct fields body = {.object = import->body, .prefix = "", .errors = &errors};
    struct state_view view = {.state = NULL};
    enum http_method method = METHOD_POST;
    struct copy_row copy = {.host = 0};
    struct host_row host = {.serial = 0};
    struct buffer text;
    struct error err;
    buffer_init(&text, JOB_TEXT_MAX);
    fields_check_known(&body, known, nothing);
    (void)field_string(&body, "name", NULL); /* checks its type */
    enum status status = state_view_begin(cluster_state(operation->api->config.cluster), &view, &err);
    if (status == STATUS_OK)
        status = find_stray(&body, &view, &copy, &host, &err);
    if (status == STATUS_OK)
        status = plan_request(import, &view, &copy, &method, &text, &err);
    state_view_end(&view);
    if (errors.count > 0)
        operation_refuse_fields(operation, STATUS_INVALID, &errors);
    else if (status == STATUS_OK && method == METHOD_GET && !import->is_dry)
        attach(import, &copy, &host);
    else if (status == STATUS_OK)
        store(import, &copy.job, method, buffer_bytes(&text));
    else if (status != STATUS_NOT_READY || await_document(import, &copy, &host, &err) != STATUS_OK)
        operation_refuse(operation, &err);
    buffer_deinit(&text);
}

static enum status read_import(const struct http_request *request, struct import *import, struct error *err)
{
    static const char *const known[] = {"dry_run", NULL};
    enum status status = query_check(request, known, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "dry_run", &import->is_dry, &status, err);
    if (status == STATUS_OK && request->body.size > 0)
        status = json_parse_request(request->body.data, request->body.size, &import->body, err);
    if (status == STATUS_OK && !cJSON_IsObject(import->body))
        return error_set(err, STATUS_MALFORMED, "the body must be a JSON object");
    import->has_peer = request->peer != NULL;
    if (import->has_peer)
        memcpy(import->peer, request->peer, sizeof import->peer);
    return status;
}

static void handle_import(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    (void)match;
    if (api_confirm(api, request))
        return;
    struct import *import = calloc(1, sizeof *import);
    if (import == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    struct operation *operation = operation_begin(api, request, on_asked, import, discard);
    if (operation == NULL)
        return;
    import->operation = operation;
    if (read_import(request, import, &err) == STATUS_OK)
        go_on(operation);
    else
        operation_refuse(operation, &err);
}

static const struct change_type handover = {
    .action = "job.handover",
    .fields = CHANGE_NAMES("force"),
    .http_status = 200,
    .build = build_handover,
    .refusal = "the job was deleted meanwhile",
    .applied = judge_handover,
    .answer = answer_order,
    .size = sizeof(struct order),
};
static const struct change_type drop = {
    .action = "job.drop_copy",
    .is_removal = true,
    .fields = CHANGE_NAMES("job", "host", "keep_cron_line"),
    .http_status = 200,
    .read = keep_job,
    .build = build_drop,
    .refusal = "the copy has changed meanwhile; try again",
    .answer = answer_order,
    .size = sizeof(struct order),
};

const struct route copy_change_routes[] = {
    {METHOD_POST, "/api/v1/jobs/:job/handover", change_handle, ROLE_EDITOR, &handover},
    {METHOD_POST, "/api/v1/host-jobs/import", handle_import, ROLE_ADMINISTRATOR, NULL},
    {METHOD_POST, "/api/v1/host-jobs/drop", change_handle, ROLE_ADMINISTRATOR, &drop},
    {.pattern = NULL},
};
