/* The type of notifiers, which are jobs with a name that users can't give, and their requests. */
#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/audit_entry.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/idempotency.h"
#include "node/api/request/job_rights.h"
#include "node/api/request/operation.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/team_rules.h"
#include "node/api/resources/resource.h"
#include "node/api/runs/runs.h"
#include "node/job/masks.h"
#include "node/job/notifier_document.h"
#include "node/job/notifier_scope.h"
#include "node/job/resource_scope.h"
#include "node/views/notifier_health.h"
#include "node/views/run_json.h"

enum { PREFIX_SIZE = sizeof NOTIFIER_PREFIX - 1 };

/* --- the type --- */

static enum status get_notifier(struct state_view *view, const char *name, struct resource *ret, struct error *err)
{
    struct job_row row;
    enum status status = notifier_get(view, name, &ret->job, &row, err);
    if (status == STATUS_OK)
        ret->row = (struct resource_row){.version = row.version,
                                         .created_ms = row.created_ms,
                                         .updated_ms = row.updated_ms,
                                         .updated_by = row.updated_by,
                                         .document = row.document};
    return status;
}

static enum status show_notifier(const struct api *api, struct bytes document, enum plugin_reader reader,
                                 struct buffer *out, struct error *err)
{
    cJSON *json = NULL;
    enum status status = json_parse(document.data, document.size, &json, err);
    if (status != STATUS_OK)
        return error_wrap(err, "a stored notifier");
    if (!masks_apply(api->config.registry, json, reader))
        status = error_set(err, STATUS_NO_MEMORY, "out of memory");
    else if (!notifier_document_show(json, out))
        status = error_set(err, STATUS_CORRUPT, "a stored notifier has no name of one");
    cJSON_Delete(json);
    return status;
}

static enum status add_health(struct json_writer *w, struct state_view *view, const char *name, struct bytes document,
                              const struct resource_reader *reader, struct error *err)
{
    struct job_health health;
    (void)document;
    enum status status = reader->is_old_chronosctl ? STATUS_NOT_FOUND : notifier_health_read(view, name, &health, err);
    if (status != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    json_key(w, "health");
    job_health_json(&health, w);
    return STATUS_OK;
}

/* True: the executor accepts the config, or has accepted it before. */
static bool ask_executor(struct resource_edit *edit, int64_t version, struct job_document *job,
                         struct resource_next *next)
{
    const struct runner *runner = edit->api->config.runner;
    struct error err;
    if ((edit->is_agreed && edit->agreed_version == version) || job->executor->ops.executor.validate == NULL)
        return true;
    edit->agreed_version = version;
    memcpy(edit->job_name, job->spec.name, sizeof edit->job_name); /* some options are for notifiers alone */
    next->executor = job->executor->id;
    if (!runner_validates_quickly(runner, next->executor)) {
        next->step = RESOURCE_ASK_EXECUTOR;
        next->params = job->params;
        job->params = (struct plugin_params){.count = 0};
        return false;
    }
    enum status status =
        runner_validate(runner, next->executor, job->params.items, job->params.count, edit->job_name, &err);
    if (status != STATUS_OK) {
        resource_refuse_config(&err, &next->errors);
        resource_refuse(next, STATUS_INVALID, false);
    }
    return status == STATUS_OK;
}

/* An editor for some jobs chooses where the messages go, so from then on it reports on no other jobs. */
static void write_notifier(struct resource_edit *edit, const struct resource *present, const cJSON *stored,
                           const struct notifier_document *document)
{
    const struct bytes text = buffer_bytes(&document->text);
    const bool is_same = present != NULL && present->row.document.size == text.size &&
                         memcmp(present->row.document.data, text.data, text.size) == 0;
    const bool was_of_team = cJSON_HasObjectItem(stored, NOTIFIER_OF_TEAM);
    const bool is_of_team =
        resource_tags(document->input) != NULL && (was_of_team || (!is_same && !scope_is_all(&edit->caller->scope)));
    buffer_append(&edit->written, text.data, text.size - is_of_team);
    if (is_of_team)
        buffer_append_string(&edit->written, ",\"" NOTIFIER_OF_TEAM "\":true}");
    if (is_of_team && !was_of_team)
        edit->reviews |= REVIEW_TAGS;
}

/* `stored`: the document of `present`, or NULL. */
static void put_notifier(struct resource_edit *edit, const struct resource *present, const cJSON *stored,
                         struct notifier_document *document, struct buffer *command, struct resource_next *next)
{
    const struct api_config *config = &edit->api->config;
    struct caller caller = *edit->caller;
    caller.scope = (struct scope){.tags_size = 0}; /* resource_check_rights has checked it */
    enum status status = job_rights_check(edit->api, &caller, buffer_bytes(&document->text), stored, &next->err);
    const struct team_entrant entrant = {edit->caller, buffer_bytes(&document->text), stored};
    const struct team *team;
    bool is_new;
    if (status == STATUS_OK)
        status = team_check_entry(edit->api, &entrant, &team, &is_new, &next->err);
    if (status != STATUS_OK) {
        resource_refuse(next, status, false);
        return;
    }
    int64_t version = present != NULL ? present->row.version : 0;
    write_notifier(edit, present, stored, document);
    edit->warnings = document->job.warnings;
    job_warnings_init(&document->job.warnings);
    if (!ask_executor(edit, version, &document->job, next))
        return;
    struct job_put put = {.id = present != NULL ? present->job : scheduler_new_id(config->scheduler, edit->now_ms),
                          .expected_version = (uint32_t)version,
                          .mark_ms = edit->now_ms,
                          .spec = document->job.spec,
                          .document = buffer_bytes(&edit->written)};
    put.spec.id = put.id;
    job_put_encode(&put, command);
    next->step = RESOURCE_PROPOSE;
}

static void delete_notifier(const struct resource_edit *edit, struct state_view *view, const struct resource *present,
                            struct buffer *command, struct resource_next *next)
{
    const bool is_exact = edit->if_match[0] != '\0' || !scope_is_all(&edit->caller->scope);
    const struct job_delete delete = {.id = present->job,
                                      .expected_version = is_exact ? (uint32_t)present->row.version : 0};
    enum status status = resource_check_unused(view, RESOURCE_NOTIFIER, edit->name, &edit->caller->scope, &next->err);
    if (status != STATUS_OK) {
        resource_refuse(next, status, false);
        return;
    }
    job_delete_encode(&delete, command);
    next->step = RESOURCE_PROPOSE;
}

static void build_notifier(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                           struct buffer *command, struct resource_next *next)
{
    const struct api_config *config = &edit->api->config;
    const struct job_defaults defaults = {.config = config->config,
                                          .registry = config->registry,
                                          .runner = config->runner,
                                          .scheduler = config->scheduler,
                                          .feature_level = cluster_feature_level_agreed(config->cluster),
                                          .now_ms = edit->now_ms,
                                          .scope = &edit->caller->scope,
                                          .is_dry_run = edit->dry_run,
                                          .state = cluster_state(config->cluster)};
    struct notifier_document document;
    enum status code = STATUS_OK;
    cJSON *stored = NULL;
    if (edit->action == RESOURCE_REMOVE) {
        delete_notifier(edit, view, present, command, next);
        return;
    }
    if (present != NULL)
        code = json_parse(present->row.document.data, present->row.document.size, &stored, &next->err);
    if (code != STATUS_OK) {
        resource_refuse(next, code, true);
    } else if (notifier_document_parse(edit->body, edit->name, stored, &defaults, &document, &code, &next->errors)) {
        put_notifier(edit, present, stored, &document, command, next);
        notifier_document_deinit(&document);
    } else {
        resource_refuse(next, code, false); /* a masked secret may stand for one that this node has not seen yet */
    }
    cJSON_Delete(stored);
}

static const struct resource_type notifiers = {.noun = "notifier",
                                               .list = "notifiers",
                                               .cursor = 'N',
                                               .table = STATE_NAMES,
                                               .prefix = {NOTIFIER_PREFIX, PREFIX_SIZE},
                                               .most = NOTIFIERS_MAX,
                                               .has_tags = true,
                                               .scoped_as = RESOURCE_NOTIFIER,
                                               .exists_for = scope_sees_resource,
                                               .get = get_notifier,
                                               .build = build_notifier,
                                               .show = show_notifier,
                                               .add = add_health};

/* --- messages --- */

struct found_notifier {
    char name[JOB_NAME_TEXT_SIZE];
    struct id job;
    struct job_row row; /* without its document */
};

static enum status find_in(struct state_view *view, const struct scope *scope, struct bytes name,
                           struct found_notifier *ret, struct error *err)
{
    char text[SCOPE_TEXT_SIZE];
    ret->name[0] = '\0';
    enum status status = resource_name_read(name, ret->name) ? notifier_get(view, ret->name, &ret->job, &ret->row, err)
                                                             : STATUS_NOT_FOUND;
    if (status == STATUS_NOT_FOUND || (status == STATUS_OK && !scope_sees_resource(view, ret->row.document, scope)))
        return resource_missing(&notifiers, ret->name, err);
    if (status != STATUS_OK || scope_is_all(scope) || scope_has_notifier(view, ret->row.serial, scope))
        return status;
    return error_set(err, STATUS_FORBIDDEN,
                     "the notifier \"%s\" also serves jobs outside of the scope of your token (%s)", ret->name,
                     scope_text(scope, text));
}

/* Finds the notifier in the path, if its messages are the caller's. False: the request is answered, or comes again. */
static bool find_own(struct api *api, const struct http_request *request, struct bytes name, struct found_notifier *ret)
{
    struct state_view view;
    struct error err;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, &err);
    if (status == STATUS_OK) {
        status = find_in(&view, &api->caller.scope, name, ret, &err);
        state_view_end(&view);
    }
    if (status == STATUS_OK)
        return true;
    if (status_http(status) >= 500 || !api_confirm(api, request))
        answer_error(api, request->token, request->request_id, &err);
    return false;
}

/* The runs of its job. */
static void handle_notifier_executions(void *arg, const struct http_request *request, const struct route_match *match)
{
    char name[PREFIX_SIZE + JOB_NAME_TEXT_SIZE] = NOTIFIER_PREFIX;
    const struct api *api = arg;
    struct found_notifier found;
    struct route_match of_job = *match;
    if (!scope_is_all(&api->caller.scope) && !find_own(arg, request, match->params[0], &found))
        return;
    if (!resource_name_read(match->params[0], name + PREFIX_SIZE))
        name[PREFIX_SIZE] = '\0'; /* no job has this name */
    of_job.params[0] = (struct bytes){name, strlen(name)};
    handle_job_executions(arg, request, &of_job);
}

/* --- POST /notifiers/{notifier}/test --- */

/* The run was created; this node shows it as it is now. */
static void on_sent(struct operation *operation, const struct outcome *outcome)
{
    struct api *api = operation->api;
    struct state_view view;
    struct buffer body;
    struct error err;
    enum status status = operation_check(outcome, "the notifier was changed or deleted meanwhile", &err);
    if (status != STATUS_OK) {
        operation_refuse(operation, &err);
        return;
    }
    buffer_init(&body, API_ANSWER_MAX);
    status = state_view_begin(cluster_state(api->config.cluster), &view, &err);
    if (status == STATUS_OK) {
        status = execution_write(&view, &outcome->result.id, &body, &err);
        state_view_end(&view);
    }
    if (status != STATUS_OK) {
        buffer_clear(&body);
        answer_write_id(EXECUTION_ID_PREFIX, &outcome->result.id, &body);
    }
    answer_json(api, operation->token, 202, &body, outcome->result.replayed_status != 0 ? idempotency_replayed : NULL);
    operation_end(operation);
}

static void send_sample(struct api *api, const struct http_request *request, const struct found_notifier *found)
{
    int64_t now_ms = cluster_wall_ms(api->config.cluster);
    struct trigger_run trigger = {.job = found->job,
                                  .execution = scheduler_new_id(api->config.scheduler, now_ms),
                                  .reason = scheduler_waits_for(api->config.scheduler, found->row.serial),
                                  .expected_version = scope_is_all(&api->caller.scope) ? 0 : found->row.version};
    struct idempotency key;
    struct error err;
    bool has_key = false;
    enum status status = idempotency_read(api, request, 202, &key, &has_key, &err);
    if (status != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    struct operation *operation = operation_begin(api, request, on_sent, NULL, NULL);
    if (operation == NULL)
        return;
    struct buffer *command = api_scratch(api, ENTRY_SIZE_MAX);
    trigger_run_encode(&trigger, command);
    if (has_key)
        command_add_idempotency(command, &key);
    trigger_cause_encode(&(struct trigger_cause){.trigger = TRIGGER_NOTIFICATION}, command);
    operation->origin.audit =
        audit_describe(api, "notifier.test", &(struct audit_target){"notifier", NULL, NULL, found->name}, NULL, NULL);
    if (command->failed != STATUS_OK)
        status = error_set(&err, command->failed, "out of memory");
    else
        status = operation_propose(operation, PROPOSE_CLIENT, buffer_bytes(command), &err);
    if (status != STATUS_OK)
        operation_refuse(operation, &err);
}

static void handle_notifier_test(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {NULL};
    struct api *api = arg;
    struct found_notifier found;
    struct error err;
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        status = body_check_empty(request, &err);
    if (status != STATUS_OK)
        answer_error(api, request->token, request->request_id, &err);
    else if (find_own(api, request, match->params[0], &found))
        send_sample(api, request, &found);
}

const struct route notifier_routes[] = {
    {METHOD_GET, "/api/v1/notifiers", resource_list, ROLE_VIEWER, &notifiers},
    {METHOD_GET, "/api/v1/notifiers/:notifier", resource_get, ROLE_VIEWER, &notifiers},
    {METHOD_PUT, "/api/v1/notifiers/:notifier", resource_put, ROLE_EDITOR, &notifiers},
    {METHOD_DELETE, "/api/v1/notifiers/:notifier", resource_delete, ROLE_EDITOR, &notifiers},
    {METHOD_POST, "/api/v1/notifiers/:notifier/test", handle_notifier_test, ROLE_EDITOR, NULL},
    {METHOD_GET, "/api/v1/notifiers/:notifier/executions", handle_notifier_executions, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
