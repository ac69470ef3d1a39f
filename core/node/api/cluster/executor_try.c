/* POST /executors/{executor}/test: runs a config once on this node. The config goes the way of a new job's, so that it
 * is refused for the same reasons, but no job is stored. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/logging.h"
#include "lib/plugin/absence.h"
#include "lib/plugin/descriptions.h"
#include "node/api/cluster/consent.h"
#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/executor_check.h"
#include "node/api/request/job_rights.h"
#include "node/api/request/route.h"
#include "node/api/request/team_rules.h"
#include "model/document.h"
#include "lib/base/messages/field_errors.h"
#include "node/runner/consent/job_user.h"
#include "node/views/result_description.h"
#include "model/read_member.h"
#include "state/consent/consent.h"

enum {
    ANSWER_MAX = 4 << 20,
    TRIAL_MS_MAX = 60000, /* longest timeout */
};

static const char trial_name[] = "executor-test", default_timeout[] = "30s";
static const char *const known[] = {"config", "timeout", NULL};

struct executor_trial {
    struct change change;
    struct job_document job;
    struct share_hold hold;
};

static void deinit(struct change *change)
{
    struct executor_trial *trial = (struct executor_trial *)change;
    job_document_deinit(&trial->job);
    share_release(&trial->hold);
}

/* --- the result --- */

static void write_output(struct json_writer *w, const struct run_report *report)
{
    size_t kept = report->output_head.size + report->output_tail.size;
    struct buffer text;
    buffer_init(&text, ANSWER_MAX);
    buffer_append(&text, report->output_head.data, report->output_head.size);
    if (report->output_truncated)
        buffer_appendf(&text, "\n... %llu bytes left out ...\n",
                       (unsigned long long)(report->output_bytes > kept ? report->output_bytes - kept : 0));
    buffer_append(&text, report->output_tail.data, report->output_tail.size);
    json_key(w, "output");
    json_string_bytes(w, text.data, text.size);
    json_member_bool(w, "output_truncated", report->output_truncated);
    json_member_int(w, "output_bytes", (int64_t)report->output_bytes);
    buffer_deinit(&text);
}

static void on_ended(void *arg, const struct run_report *report)
{
    struct operation *operation = arg;
    struct api *api = operation->api;
    struct buffer body;
    struct error err;
    if (report->kind == REPORT_RELEASED) {
        (void)error_set(&err, STATUS_OVERLOADED,
                        "the executor takes no more runs now; try again in a second"); /* sent */
        operation_refuse(operation, &err);
        return;
    }
    buffer_init(&body, ANSWER_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    json_member_string(&w, "status", run_status_name(report->outcome));
    json_member_string(&w, "reason", report->reason != REASON_NONE ? reason_name(report->reason) : NULL);
    json_member_string(&w, "node_id", cluster_node_id(api->config.cluster));
    json_member_time(&w, "started_at", report->started_ms);
    json_member_int(&w, "duration_ms", report->duration_ms);
    if (report->exit_code >= 0)
        json_member_int(&w, "exit_code", report->exit_code);
    else if (report->status_code > 0)
        json_member_int(&w, "status_code", report->status_code);
    write_output(&w, report);
    if (report->error.size > 0) {
        json_key(&w, "error");
        json_string_bytes(&w, report->error.data, report->error.size);
    } else {
        json_member_null(&w, "error");
    }
    json_object_end(&w);
    result_description_add(&body, 0);
    answer_json(api, operation->token, 200, &body, NULL);
    operation_end(operation);
}

/* --- the run --- */

/* Executor and config, without secrets. */
static struct audit_entry describe(const struct operation *operation)
{
    const struct executor_trial *data = operation->data;
    const struct audit_target target = {"executor", NULL, NULL, data->job.executor->id};
    struct error ignored; /* a lack of memory, which leaves the row without the config */
    cJSON *document = NULL, *used = cJSON_CreateObject();
    if (json_parse(data->job.text.data, data->job.text.size, &document, &ignored) != STATUS_OK)
        document = NULL;
    cJSON *config = cJSON_DetachItemFromObjectCaseSensitive(document, "config");
    (void)cJSON_AddStringToObject(used, "executor", data->job.executor->id); /* without it every text is masked */
    if (!cJSON_AddItemToObject(used, "config", config))
        cJSON_Delete(config);
    cJSON_Delete(document);
    struct audit_side side = audit_side_masked(operation->api, used);
    struct audit_entry row = audit_describe(operation->api, data->change.action, &target, NULL, &side);
    audit_side_deinit(&side);
    return row;
}

static void run(struct operation *operation, const struct outcome *outcome)
{
    const struct executor_trial *data = operation->data;
    struct api *api = operation->api;
    struct error err;
    const struct trial trial = {.id = scheduler_new_id(api->config.scheduler, cluster_wall_ms(api->config.cluster)),
                                .name = trial_name,
                                .document = buffer_bytes(&data->job.text),
                                .timeout_ms = data->job.spec.timeout_ms,
                                .team = teams_of_scope(&api->indexes.teams, &operation->caller.scope),
                                .scope = &operation->caller.scope,
                                .ended = on_ended,
                                .arg = operation};
    (void)outcome;
    LOG_INFO("a config runs once, without a job", LOG_STRING("executor", data->job.executor->id),
             LOG_STRING("principal", operation->origin.principal), LOG_STRING("address", operation->origin.address),
             LOG_STRING("request_id", operation->request_id));
    if (runner_try(api->config.runner, &trial, &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

static void begin(struct operation *operation)
{
    const struct audit_entry row = describe(operation);
    audit_note(operation, &row, &(struct outcome){.status = STATUS_OK, .message = ""}, run);
}

static void on_checked(struct operation *operation, enum status status, const struct error *err)
{
    struct field_errors errors = {.count = 0};
    if (status == STATUS_OK) {
        begin(operation);
        return;
    }
    if (status == STATUS_NO_MEMORY) {
        operation_refuse(operation, err);
        return;
    }
    check_add_error(err, &errors);
    operation_refuse_fields(operation, STATUS_INVALID, &errors);
}

static void check_command(struct operation *operation)
{
    const struct executor_trial *data = operation->data;
    const struct validated_job job = {.spec = &data->job.spec,
                                      .team = teams_of_scope(&operation->api->indexes.teams, &operation->caller.scope),
                                      .params = &data->job.params};
    struct error err;
    const enum status status = consent_validate(operation->api, &job, &err);
    on_checked(operation, status, &err);
}

static void check(struct change *change)
{
    struct operation *operation = change->operation;
    struct executor_trial *data = operation->data;
    const struct plugin_component *executor = data->job.executor;
    struct error err;
    if (!job_needs_validation(&data->job.spec, executor))
        begin(operation);
    else if (runner_takes_consent(change->api->config.runner) && job_is_command_on_nodes(&data->job.spec))
        check_command(operation);
    else if (check_start(operation, executor->id, &data->job.params, trial_name, on_checked, &err) != STATUS_OK)
        operation_refuse(operation, &err);
}

/* --- the request --- */

/* Makes a job of the body's members. NULL: it was refused, or there is no memory. */
static cJSON *make_input(const cJSON *body, const char *executor, struct field_errors *errors)
{
    const struct fields fields = {.object = body, .prefix = "", .errors = errors};
    const cJSON *config = field_get(&fields, "config"), *timeout = field_get(&fields, "timeout");
    cJSON *input = errors->count == 0 ? cJSON_CreateObject() : NULL;
    if (input == NULL)
        return NULL;
    cJSON *members[] = {config != NULL ? cJSON_Duplicate(config, true) : cJSON_CreateObject(),
                        timeout != NULL ? cJSON_Duplicate(timeout, true) : cJSON_CreateString(default_timeout)};
    bool done = cJSON_AddStringToObject(input, "name", trial_name) != NULL &&
                cJSON_AddStringToObject(input, "schedule", "@manually") != NULL &&
                cJSON_AddStringToObject(input, "executor", executor) != NULL;
    for (int i = 0; i < 2; i++)
        if (members[i] == NULL || !cJSON_AddItemToObject(input, known[i], members[i])) {
            cJSON_Delete(members[i]);
            done = false;
        }
    if (done)
        return input;
    cJSON_Delete(input);
    return NULL;
}

static enum status read_job(struct api *api, const cJSON *body, const char *executor, struct job_document *ret,
                            struct field_errors *errors, struct error *err)
{
    const struct id id = scheduler_new_id(api->config.scheduler, cluster_wall_ms(api->config.cluster));
    const struct job_defaults defaults = {.settings = &config_in_force(api->config.config)->scheduler,
                                          .registry = api->config.registry,
                                          .runner = api->config.runner,
                                          .scheduler = api->config.scheduler,
                                          .feature_level = cluster_feature_level(api->config.cluster),
                                          .now_ms = cluster_wall_ms(api->config.cluster),
                                          .job = &id,
                                          .scope = &api->caller.scope,
                                          .is_trial = true,
                                          .state = cluster_state(api->config.cluster)};
    struct caller caller = api->caller;
    enum status code = STATUS_INVALID;
    cJSON *input = make_input(body, executor, errors);
    bool is_valid = input != NULL && job_document_parse(input, NULL, &defaults, ret, &code, errors);
    cJSON_Delete(input);
    if (!is_valid)
        return error_set(err, errors->count > 0 ? code : STATUS_NO_MEMORY, "%s", "");
    if (ret->spec.timeout_ms <= 0 || ret->spec.timeout_ms > TRIAL_MS_MAX) {
        field_errors_add(errors, "/timeout", "must be at most %ds", TRIAL_MS_MAX / 1000);
        return error_set(err, STATUS_INVALID, "%s", "");
    }
    caller.scope = (struct scope){.tags_size = 0}; /* it is no job, so it needs no tags */
    return job_rights_check(api, &caller, buffer_bytes(&ret->text), NULL, err);
}

static enum status read_trial(struct change *change, const struct http_request *request, struct error *err)
{
    struct executor_trial *trial = (struct executor_trial *)change;
    const char *name = change->match.params[0].data;
    struct api *api = change->api;
    (void)request;
    const struct plugin_component *executor = plugin_find(api->config.registry, CHRONOS_KIND_EXECUTOR, name);
    if (executor == NULL || plugin_is_only_described(executor)) {
        char advice[PLUGIN_ADVICE_SIZE];
        (void)plugin_explain_absence(api->config.registry, name, advice); /* the advice says it */
        return error_set(err, STATUS_NOT_FOUND, "no executor \"%.*s\" is enabled; %s; GET /api/v1/executors lists them",
                         EXECUTOR_TEXT_SIZE - 1, name, advice);
    }
    enum status status = read_job(api, change->json, name, &trial->job, change->body.errors, err);
    if (status == STATUS_OK)
        status = team_check_node(api, teams_of_scope(&api->indexes.teams, &change->caller->scope), err);
    if (status)
        return status;
    return share_take(api, change->caller, SHARE_TESTS, 1, &trial->hold, err);
}

static const struct change_type test = {
    .action = "executor.test",
    .fields = known,
    .read = read_trial,
    .perform = check,
    .size = sizeof(struct executor_trial),
    .deinit = deinit,
};

const struct route executor_try_routes[] = {
    {METHOD_POST, "/api/v1/executors/:executor/test", change_handle, ROLE_EDITOR | ROUTE_DIRECT, &test},
    {.pattern = NULL},
};
