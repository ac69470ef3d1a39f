/* The type of notifiers, which are jobs with a name that users can't give, and their requests. */
#include <string.h>

#include "node/api/cluster/consent.h"
#include "node/api/request/answer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/executor_check.h"
#include "node/api/request/job_rights.h"
#include "node/api/request/route.h"
#include "node/api/request/team_rules.h"
#include "node/api/resources/resource.h"
#include "node/api/runs/runs.h"
#include "node/job/masks.h"
#include "model/notifier_document.h"
#include "model/notifier_scope.h"
#include "model/resource_scope.h"
#include "model/scope.h"
#include "node/views/notifier_health.h"
#include "node/views/run_json.h"
#include "node/views/messages/senders.h"
#include "node/api/request/query.h"
#include "state/health/senders.h"
#include "state/sets/sets.h"
#include "state/tables.h"
#include "lib/base/cleanup.h"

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
        status = error_no_memory(err);
    else if (!notifier_document_show(json, out))
        status = error_set(err, STATUS_CORRUPT, "a stored notifier has no name of one");
    cJSON_Delete(json);
    return status;
}

static enum status add_health(struct json_writer *w, struct state_view *view, const char *name, struct bytes document,
                              const struct resource_reader *reader, struct error *err)
{
    (void)document;
    (void)reader;
    return or_absent(notifier_health_write(view, name, w, err));
}

static void on_checked(struct operation *operation, enum status status, const struct error *reason)
{
    struct resource_edit *edit = operation->data;
    const struct error err = {.code = status == STATUS_NO_MEMORY ? status : STATUS_INVALID};
    struct field_errors errors = {.count = 0};
    edit->is_agreed = status == STATUS_OK;
    if (edit->is_agreed) {
        change_continue(&edit->change);
        return;
    }
    check_add_error(reason, &errors);
    change_refuse(&edit->change, &err, &errors);
}

/* OK: the executor accepts the config, or has accepted it before. */
static enum status ask_executor(struct resource_edit *edit, int64_t version, const struct team *team,
                                struct job_document *job, struct error *err)
{
    struct change *change = &edit->change;
    const struct runner *runner = change->api->config.runner;
    const char *executor = job->executor->id;
    if ((edit->is_agreed && edit->agreed_version == version) || !job_needs_validation(&job->spec, job->executor))
        return STATUS_OK;
    if (change_is_blind(change) &&
        strstr(change->request.body.data, PLUGIN_SECRET_MASK) != NULL) /* it lacks the secret */
        return STATUS_OK;
    edit->agreed_version = version;
    memcpy(edit->job_name, job->spec.name, sizeof edit->job_name); /* some options are for notifiers alone */
    if (runner_validates_quickly(runner, executor)) {
        const struct validated_job validated = {
            .spec = &job->spec, .team = team, .params = &job->params, .warnings = &edit->warnings};
        if (consent_validate(change->api, &validated, err) == STATUS_OK)
            return STATUS_OK;
        check_add_error(err, change->body.errors);
        return STATUS_INVALID;
    }
    const enum status status = check_start(change->operation, executor, &job->params, edit->job_name, on_checked, err);
    if (status)
        return status;
    return change_defer(change, NULL);
}

/* An editor for some jobs chooses where the messages go, so from then on it reports on no other jobs. */
static void write_notifier(struct resource_edit *edit, const struct resource *present, const cJSON *stored,
                           const struct notifier_document *document)
{
    const struct bytes text = buffer_bytes(&document->text);
    const bool is_same = present != NULL && present->row.document.size == text.size &&
                         memcmp(present->row.document.data, text.data, text.size) == 0;
    const bool was_of_team = cJSON_HasObjectItem(stored, NOTIFIER_OF_TEAM);
    const bool is_of_team = resource_tags(document->input) != NULL &&
                            (was_of_team || (!is_same && !scope_is_all(&edit->change.caller->scope)));
    buffer_append(&edit->written, text.data, text.size - is_of_team);
    if (is_of_team)
        buffer_append_string(&edit->written, ",\"" NOTIFIER_OF_TEAM "\":true}");
    if (is_of_team && !was_of_team)
        edit->reviews |= REVIEW_TAGS;
}

/* Finds the node on the caller's machine, which becomes the home of a new notifier. Its script is there, and so is the
 * mailbox of a local user. Returns "" if no permitted node has that host name, or several have. */
static enum status find_first_home(struct resource_edit *edit, struct state_view *view, const char *executor,
                                   const struct team *team, char ret[NODE_TEXT_SIZE], struct error *err)
{
    const char *machine = edit->change.caller->machine;
    ret[0] = '\0';
    if (machine[0] == '\0')
        return STATUS_OK;

    struct permitted_nodes permitted;
    TRY(permitted_nodes_find(view, executor, team, &permitted, err));

    uint32_t matches = 0;
    for (uint32_t i = 0; i < permitted.count; i++) {
        struct node_row node;
        TRY(state_get_node(view, permitted.items[i].name, &node, err));
        if (strcmp(node.host_name, machine) == 0) {
            matches++;
            memcpy(ret, node.name, NODE_TEXT_SIZE);
        }
    }

    if (matches != 1)
        ret[0] = '\0';
    return STATUS_OK;
}

/* `stored`: the document of `present`, or NULL. */
static enum status put_notifier(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                const cJSON *stored, struct notifier_document *document, struct error *err)
{
    const struct api_config *config = &edit->change.api->config;
    cJSON *written = NULL;
    enum status status =
        masks_parse(config->registry, buffer_bytes(&document->text), change_is_blind(&edit->change), &written, err);
    if (status == STATUS_OK)
        status = notifier_rights_check(edit->change.api, edit->change.caller, written, stored, err);
    cJSON_Delete(written);
    const struct team_entrant entrant = {change_teams(&edit->change),
                                         change_is_blind(&edit->change) ? NULL : &edit->change.caller->scope,
                                         buffer_bytes(&document->text), stored};
    const struct team *team = NULL;
    bool is_new;
    if (status == STATUS_OK)
        status = team_check_entry(&entrant, &team, &is_new, err);
    if (status)
        return status;
    int64_t version = present != NULL ? present->row.version : 0;
    write_notifier(edit, present, stored, document);
    edit->warnings = document->job.warnings;
    warnings_init(&document->job.warnings);
    status = ask_executor(edit, version, team, &document->job, err);
    if (status)
        return status;
    struct job_put put = {
        .id = present != NULL ? present->job : scheduler_new_id(config->scheduler, edit->change.now_ms),
        .expected_version = (uint32_t)version,
        .mark_ms = edit->change.now_ms,
        .spec = document->job.spec,
        .document = buffer_bytes(&edit->written)};
    put.spec.id = put.id;

    char home[NODE_TEXT_SIZE] = "";
    if (present == NULL)
        TRY(find_first_home(edit, view, put.spec.executor, team, home, err));
    put.spec.rules.first_home = texts_one(home);
    job_put_encode(&put, edit->change.command);
    put.spec.rules.first_home = texts_one(""); /* A plan keeps the spec longer than `home` lives. */

    if (edit->change.part != NULL) {
        edit->change.part->job = put.id;
        plan_part_keep(edit->change.part, put.document, &put.spec, (struct bytes){NULL, 0});
    }
    return STATUS_OK;
}

/* A plan looks at its finished draft instead, because its other changes may replace the notifier or edit the jobs. */
static enum status review_coverage(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                   struct warnings *warnings, struct error *err)
{
    if (present == NULL || edit->change.part != NULL)
        return STATUS_OK;

    struct job_spec stored;
    TRY(state_get_spec_by_id(view, &present->job, &stored, err));
    const bool loses_events = (notifier_events(&stored.rules) & ~edit->changed.events) != 0;
    if (!loses_events && !edit->changes_tags)
        return STATUS_OK;

    edit->reviews |= REVIEW_COVERAGE;
    if ((edit->passed & REVIEW_COVERAGE) != 0)
        coverage_warn_of_losses(&edit->uncovered, warnings);
    return STATUS_OK;
}

static enum status delete_notifier(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                   struct error *err)
{
    const bool is_exact = edit->change.if_match[0] != '\0' || !scope_is_all(&edit->change.caller->scope);
    const struct job_delete delete = {.id = present->job,
                                      .expected_version = is_exact ? (uint32_t)present->row.version : 0};
    enum status status = resource_check_unused(view, RESOURCE_NOTIFIER, edit->name, &edit->change.caller->scope, err);
    if (status)
        return status;
    if (edit->change.lists_dropped)
        TRY(review_coverage(edit, view, present, &edit->change.warnings, err));
    job_delete_encode(&delete, edit->change.command);
    return STATUS_OK;
}

/* Warns of the alerts that will not arrive once the notifier is saved. */
static enum status warn_of_gaps(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                const struct notifier_document *document, struct error *err)
{
    const struct job_spec *spec = &document->job.spec;
    const struct team *team = teams_find(change_teams(&edit->change), spec->name, resource_tags(document->input));
    TRY(recipient_of_spec(view, spec, team, &edit->changed, err));
    TRY(review_coverage(edit, view, present, &edit->warnings, err));
    senders_warn_of_single(view, team, spec->executor, &edit->warnings);
    return STATUS_OK;
}

static enum status build_notifier(struct resource_edit *edit, struct state_view *view, const struct resource *present,
                                  struct error *err)
{
    const struct api_config *config = &edit->change.api->config;
    const struct job_defaults defaults = {
        .settings = &config_in_force(config->config)->scheduler,
        .registry = config->registry,
        .runner = config->runner,
        .scheduler = config->scheduler,
        .feature_level = cluster_feature_level(config->cluster),
        .now_ms = edit->change.now_ms,
        .scope = &edit->change.caller->scope,
        .takes_described = edit->change.part != NULL && edit->change.part->takes_described,
        .is_dry_run = edit->change.is_dry_run && edit->change.part == NULL,
        .state = change_state(&edit->change)};
    struct notifier_document document;
    struct job_health health = {.state = HEALTH_OK};
    enum status status = STATUS_OK;
    cJSON *stored = NULL;
    if (edit->action == RESOURCE_REMOVE)
        return delete_notifier(edit, view, present, err);
    if (present != NULL)
        status = notifier_health_read(view, edit->name, &health, err);
    edit->needs_version = health_needs_attention(health.state); /* saving it again ends its failure */
    if (present != NULL && status == STATUS_OK)
        status = json_parse(present->row.document.data, present->row.document.size, &stored, err);
    if (status)
        return status;
    if (notifier_document_parse(edit->change.json, edit->name, stored, &defaults, &document, &status,
                                edit->change.body.errors)) {
        status = put_notifier(edit, view, present, stored, &document, err);
        if (status == STATUS_OK)
            status = warn_of_gaps(edit, view, present, &document, err);
        notifier_document_deinit(&document);
    } else { /* not final: a masked secret may stand for one that this node has not seen yet */
        status = error_set(err, status, "%s", "");
    }
    cJSON_Delete(stored);
    return status;
}

static const struct resource_type notifiers = {.noun = "notifier",
                                               .list = "notifiers",
                                               .cursor = 'N',
                                               .kind = RESOURCE_NOTIFIER,
                                               .most = NOTIFIERS_MAX,
                                               .share = SHARE_NOTIFIERS,
                                               .deletion = DISRUPTION_NOTIFIER,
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
    if (status == STATUS_OK && scope_is_all(scope) && !scope_has_job(view, ret->row.serial, scope))
        return error_set(err, STATUS_FORBIDDEN,
                         "the notifier \"%s\" has no tags, so it reports watched jobs that only administrators see",
                         ret->name);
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
    if (!scope_sees_all(&api->caller.scope) && !find_own(arg, request, match->params[0], &found))
        return;
    if (!resource_name_read(match->params[0], name + PREFIX_SIZE))
        name[PREFIX_SIZE] = '\0'; /* no job has this name */
    of_job.params[0] = (struct bytes){name, strlen(name)};
    handle_job_executions(arg, request, &of_job);
}

/* --- POST /notifiers/{notifier}/test --- */

static enum status read_all_nodes(const struct change *change, bool *ret, struct error *err)
{
    enum status status = STATUS_OK;
    *ret = false;
    (void)query_bool(&change->request, "all_nodes", ret, &status, err);
    return status;
}

/* A test for a node that is away would count as a failure of the notifier. */
static enum status find_senders(const struct change *change, struct state_view *view, uint64_t notifier,
                                struct permitted_nodes *ret, struct error *err)
{
    struct cluster_status cluster;
    cluster_status_get(change->api->config.cluster, &cluster);
    TRY(permitted_nodes_of(view, notifier, ret, err));

    for (struct permitted_node *node = ret->items; node < ret->items + ret->count; node++) {
        bool is_reachable = false;
        for (uint32_t i = 0; i < cluster.member_count; i++)
            is_reachable |= cluster.members[i].is_reachable && strcmp(cluster.members[i].name, node->name) == 0;
        node->is_away |= !is_reachable;
    }
    return STATUS_OK;
}

/* The ids follow from the first one, so that the response to a repeated request finds them, too. */
static enum status add_run_for_each_node(const struct change *change, struct state_view *view, uint64_t notifier,
                                         struct trigger_run *trigger, struct error *err)
{

    struct permitted_nodes senders;
    TRY(find_senders(change, view, notifier, &senders, err));
    for (uint32_t i = 0; i < senders.count; i++) {
        if (senders.items[i].is_away)
            continue;
        struct trigger_home *home = &trigger->homes[trigger->home_count];
        home->execution = set_run_id(&trigger->execution, trigger->home_count++);
        memcpy(home->node, senders.items[i].name, sizeof home->node);
    }

    if (trigger->home_count == 0 && senders.count == 1)
        return error_set(err, STATUS_CONFLICT, "only the node %s may send for this notifier, and it is down",
                         senders.items[0].name);
    if (trigger->home_count == 0)
        return error_set(err, STATUS_CONFLICT,
                         "no running node has the executor of this notifier and the tags of its team");
    return STATUS_OK;
}

static enum status build_sample(struct change *change, struct state_view *view, struct error *err)
{
    struct scheduler *scheduler = change->api->config.scheduler;
    const struct scope *scope = &change->caller->scope;
    struct found_notifier found;
    const enum status status = find_in(view, scope, change->match.params[0], &found, err);
    if (status)
        return status;
    struct trigger_run trigger = {.job = found.job,
                                  .execution = scheduler_new_id(scheduler, change->now_ms),
                                  .reason = scheduler_waits_for(scheduler, found.row.serial),
                                  .expected_version = scope_is_all(scope) ? 0 : found.row.version};

    bool is_for_all = false;
    TRY(read_all_nodes(change, &is_for_all, err));
    if (is_for_all)
        TRY(add_run_for_each_node(change, view, found.row.serial, &trigger, err));

    trigger_run_encode(&trigger, change->command);
    trigger_cause_encode(&(struct trigger_cause){.trigger = TRIGGER_NOTIFICATION}, change->command);
    change_audit(change, &(struct audit_target){.type = "notifier", .name = found.name}, NULL, NULL);
    return STATUS_OK;
}

static enum status write_sample_ids(struct state_view *view, const struct id *first, struct json_writer *w,
                                    struct error *err)
{
    json_key(w, "executions");
    json_array_begin(w);
    for (uint32_t i = 0; i < COMMAND_NODES_MAX; i++) {
        const struct id id = set_run_id(first, i);
        bool is_open = false, has_ended = false;
        TRY(rows_exist(view, KEY(&open_table, &id), &is_open, err));
        TRY(rows_exist(view, KEY(&executions_table, &id), &has_ended, err));

        char text[ID_TEXT_SIZE];
        id_format(EXECUTION_ID_PREFIX, &id, text);
        if (is_open || has_ended)
            json_string(w, text);
    }
    json_array_end(w);
    return STATUS_OK;
}

/* Adds `executions`, `untested_nodes` and `left_out_nodes` to the run in the response. */
static enum status answer_for_all(struct change *change, struct state_view *view, struct error *err)
{
    struct found_notifier found;
    struct permitted_nodes senders;
    TRY(find_in(view, &change->caller->scope, change->match.params[0], &found, err));
    TRY(find_senders(change, view, found.row.serial, &senders, err));

    auto_buffer struct buffer more = {.limit = ENTRY_SIZE_MAX};
    struct json_writer w = json_writer_on(&more);
    json_object_begin(&w);
    TRY(write_sample_ids(view, &change->result.id, &w, err));
    json_key(&w, "untested_nodes");
    json_array_begin(&w);
    for (uint32_t i = 0; i < senders.count; i++)
        if (senders.items[i].is_away)
            json_string(&w, senders.items[i].name);
    json_array_end(&w);
    TRY(senders_write_left_out(view, found.row.serial, &w, err));
    json_object_end(&w);
    if (more.failed || change->out->failed)
        return error_no_memory(err);

    change->out->data[change->out->size - 1] = ',';
    buffer_append(change->out, more.data + 1, more.size - 1);
    return STATUS_OK;
}

/* The run as it is now, or its id if this node cannot show it. */
static enum status answer_sample(struct change *change, struct state_view *view, struct error *err)
{
    if (execution_write(view, &change->result.id, change->out, err) != STATUS_OK) {
        buffer_clear(change->out);
        answer_write_id(EXECUTION_ID_PREFIX, &change->result.id, change->out);
    }

    bool is_for_all = false;
    TRY(read_all_nodes(change, &is_for_all, err));
    return is_for_all ? answer_for_all(change, view, err) : STATUS_OK;
}

static const struct change_type sample = {
    .action = "notifier.test",
    .query = CHANGE_NAMES("all_nodes"),
    .http_status = 202,
    .build = build_sample,
    .refusal = "the notifier was changed or deleted meanwhile",
    .answer = answer_sample,
    .is_optimistic = true,
};

static const struct change_type removal = {
    RESOURCE_STEPS(&notifiers, "notifier", RESOURCE_REMOVE),
    .action = "notifier.delete",
    .query = CHANGE_NAMES("dry_run"),
    .http_status = 204,
    .takes_if_match = true,
    .may_list_dropped = true,
};

const struct route notifier_routes[] = {
    {METHOD_GET, "/api/v1/notifiers", resource_list, ROLE_VIEWER, &notifiers},
    {METHOD_GET, "/api/v1/notifiers/:notifier", resource_get, ROLE_VIEWER, &notifiers},
    {METHOD_PUT, "/api/v1/notifiers/:notifier", change_handle, ROLE_EDITOR, RESOURCE_PUT_TYPE(&notifiers, "notifier")},
    {METHOD_DELETE, "/api/v1/notifiers/:notifier", change_handle, ROLE_EDITOR, &removal},
    {METHOD_POST, "/api/v1/notifiers/:notifier/test", change_handle, ROLE_EDITOR, &sample},
    {METHOD_GET, "/api/v1/notifiers/:notifier/executions", handle_notifier_executions, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
