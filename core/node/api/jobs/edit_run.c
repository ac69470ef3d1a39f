/* Changes that start a run of a job: trigger and replay. */
#include <stdio.h>
#include <string.h>

#include "exec/trace/context.h"
#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "lib/options/value_places.h"
#include "node/api/hosts/hosts.h"
#include "node/api/jobs/edit.h"
#include "node/api/jobs/full_disk.h"
#include "node/api/jobs/replay.h"
#include "node/api/jobs/waiting_run.h"
#include "node/api/request/file_rights.h"
#include "node/api/request/host_rights.h"
#include "node/api/request/job_rights.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/output_rights.h"
#include "node/api/request/route.h"
#include "node/api/request/team_rules.h"
#include "node/api/runs/answer.h"
#include "node/job/effects/needs.h"
#include "model/hosts.h"
#include "node/job/overrides.h"
#include "node/job/repeats.h"
#include "model/references.h"
#include "model/variables.h"
#include "node/views/private_params.h"
#include "node/views/retry/words.h"
#include "node/views/run_json.h"
#include "state/scheduler/calls.h"
#include "state/rounds/conditions.h"
#include "state/sets/sets.h"
#include "state/tables.h"
#include "lib/base/messages/cause.h"
#include "node/views/retry/warnings.h"

/* --- what both share --- */

static enum status read_choices(struct change *change, const struct http_request *request, struct error *err)
{
    struct edit *edit = edit_of(change);
    edit->has_link = trace_parent_read(http_header_get(request, "traceparent"), edit->link);
    edit->force = field_bool(&change->body, "force", false);
    edit->no_dependents = !field_bool(&change->body, "dependents", true);
    return edit_read(change, request, err);
}

/* A newer version may have an option for administrators, or have lost one. */
static bool runs_own_config(const struct edit *edit)
{
    if (edit->overrides.size > 0)
        return true;
    return edit->change.caller->role != ROLE_ADMINISTRATOR && edit->kind == EDIT_REPLAY;
}

/* Adds what triggers and replays share. Level 1 has no fields. */
static void encode_cause(const struct edit *edit, struct trigger_cause *cause, struct buffer *command)
{
    cause->no_dependents |= edit->no_dependents;
    cause->link = (struct bytes){edit->link, edit->has_link ? sizeof edit->link : 0};
    trigger_cause_encode(cause, command);
}

static void encode_masked(const struct edit *edit, const char *executor)
{
    const struct api_config *config = &edit->change.api->config;
    job_overrides_add_masked(config->registry, executor, buffer_bytes(&edit->overrides), edit->change.command);
}

static struct audit_entry describe_run(const struct edit *edit, const char *job_name, const char *executor)
{
    const struct job_change audited = edit_audited(edit, job_name);
    return job_audit_run(&audited, &edit->execution,
                         &(struct run_request){.executor = executor,
                                               .overrides = buffer_bytes(&edit->overrides),
                                               .params = buffer_bytes(&edit->given.params),
                                               .outputs = buffer_bytes(&edit->given.outputs),
                                               .only_hosts = buffer_bytes(&edit->only_hosts),
                                               .replay_of = edit->kind == EDIT_REPLAY ? &edit->old_run : NULL,
                                               .force = edit->force,
                                               .on_full_disk = edit->change.ignores_full_disk,
                                               .no_dependents = edit->no_dependents});
}

/* Only apply knows how many sets the job had. */
static enum status count_sets(const struct edit *edit, struct state_view *view, uint32_t *ret, struct error *err)
{
    const bool may_have_sets = edit->kind == EDIT_TRIGGER && (edit->given.set_count > 0 || edit->change.is_replay);
    enum status status = STATUS_OK;
    for (*ret = 1; may_have_sets && !status && *ret < JOB_SETS_MAX; *ret += !status) {
        const struct id id = set_run_id(&edit->execution, *ret);
        status = row_find(view, KEY(&open_table, &id), err);
        if (status == STATUS_NOT_FOUND)
            status = row_find(view, KEY(&executions_table, &id), err);
    }
    return or_absent(status);
}

/* Adds the runs of all sets on all nodes after the fields of the first one. */
static void append_executions(const struct edit *edit, uint32_t set_count, struct buffer *body)
{
    const uint32_t homes = edit->execution_count > 0 ? edit->execution_count : 1;
    char text[ID_TEXT_SIZE];
    if ((edit->execution_count == 0 && set_count == 1) || body->failed != STATUS_OK)
        return;
    body->size--; /* removes the closing brace */
    if (set_count > 1)
        buffer_appendf(body, ",\"sets\":%u", set_count);
    for (uint32_t i = 0; i < set_count * homes; i++) {
        const struct id id = set_run_id(i % homes == 0 ? &edit->execution : &edit->executions[i % homes], i / homes);
        id_format(EXECUTION_ID_PREFIX, &id, text);
        buffer_appendf(body, "%s\"%s\"", i == 0 ? ",\"executions\":[" : ",", text);
    }
    buffer_append(body, "]}", 2);
}

/* The trigger has not given these values, so the answer names them. */
static enum status warn_of_repair(struct edit *edit, struct state_view *view, struct error *err)
{
    char id[ID_TEXT_SIZE], values[ERROR_TEXT_SIZE];
    struct bytes params;
    struct job_row job;
    struct round round;
    enum status status = state_find_round(view, &edit->execution, &round, err);
    if (status || round.row.restarts == 0 || (status = state_get_job(view, &edit->job, &job, err)) ||
        (status = state_get_step_params(view, &round, job.serial, &params, err)) || params.size == 0)
        return or_absent(status);
    visible_params_describe((struct param_reader){view, &edit->change.caller->scope, job.serial}, params, values,
                            sizeof values);
    id_format(EXECUTION_ID_PREFIX, &round.id, id);
    warnings_add(&edit->warnings, "repairs_round", "", "the run repairs the round %s, and has its values%s%s", id,
                 values[0] != '\0' ? ": " : "", values);
    return STATUS_OK;
}

static enum status warn_of_cleanup(struct edit *edit, struct state_view *view, struct error *err)
{
    char id[ID_TEXT_SIZE];
    struct job_row job;
    struct round round;
    bool has_run = false;
    enum status status = state_find_round(view, &edit->execution, &round, err);
    if (status || round.row.restarts == 0 || (status = state_get_job(view, &edit->job, &job, err)) ||
        (int64_t)job.serial == round.row.first ||
        (status = state_has_cleanup_below(view, &round.id, job.serial, &has_run, err)) || !has_run)
        return or_absent(status);
    id_format(EXECUTION_ID_PREFIX, &round.id, id);
    warnings_add(&edit->warnings, "cleanup_has_run", "",
                 "a step with on: always has already run in this round, and may have undone the work of earlier "
                 "steps; to repeat those too: chronosctl round retry %s --from JOB",
                 id);
    return STATUS_OK;
}

static void on_waited(struct operation *operation)
{
    change_continue_answer(operation->data);
}

/* The run exists, so a request that cannot wait gets its answer at once. */
static void wait_for_run(struct change *change)
{
    struct edit *edit = edit_of(change);
    struct error ignored;
    const enum status status = run_wait_start(change->operation, &edit->wait, &edit->execution, on_waited, &ignored);
    edit->wait.ms = 0;
    if (status)
        change_continue_answer(change);
}

static enum status answer_run(struct change *change, struct state_view *unused, struct error *err)
{
    struct edit *edit = edit_of(change);
    char id[ID_TEXT_SIZE];
    struct state_view view;
    (void)unused;
    if (change->is_replay) {
        edit->execution = change->result.id;
        edit->execution_count = 0;
    }
    if (edit->wait.ms > 0)
        return change_defer(change, wait_for_run);
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    status = run_answer(change, &view, &edit->execution, err);
    if (status == STATUS_OK && edit->kind == EDIT_TRIGGER && edit->given.may_inherit)
        status = warn_of_repair(edit, &view, err);
    if (status == STATUS_OK)
        status = warn_of_cleanup(edit, &view, err);
    if (status == STATUS_OK && edit->kind == EDIT_TRIGGER)
        status = warn_of_missing_times(&edit->warnings, &view, &change->caller->scope, &edit->execution, err);
    uint32_t set_count = 1;
    if (status == STATUS_OK)
        status = count_sets(edit, &view, &set_count, err);
    state_view_end(&view);
    if (status)
        return status;
    append_executions(edit, set_count, change->out);
    if (!warnings_empty(&edit->warnings))
        warnings_append(&edit->warnings, change->out);
    id_format(EXECUTION_ID_PREFIX, &edit->execution, id);
    change_set_location(change, "executions", id);
    return STATUS_OK;
}

/* --- trigger --- */

/* The values are read with the job. */
static enum status read_trigger(struct change *change, const struct http_request *request, struct error *err)
{
    struct edit *edit = edit_of(change);
    const cJSON *config = field_get(&change->body, "config");
    change->ignores_full_disk = field_bool(&change->body, "on_full_disk", false);
    enum status status = read_choices(change, request, err);
    if (status == STATUS_OK)
        status = run_wait_read(change->api, request, &edit->wait, err);
    hosts_read_patterns(&change->body, "hosts", &edit->only_hosts);
    if (edit->only_hosts.failed)
        return error_no_memory(err);
    if (status || config == NULL)
        return status;
    if (!cJSON_IsObject(config))
        return error_set_field(err, STATUS_INVALID, "/config", "must be an object, laid over the job's config");
    if (config->child != NULL)
        json_print(&edit->overrides, config);
    if (edit->overrides.failed)
        return error_set_field(err, STATUS_INVALID, "/config", "is larger than %d KiB", JOB_DOCUMENT_MAX / 1024);
    return STATUS_OK;
}

static void report_override(void *arg, const char *field, const char *message)
{
    char pointer[sizeof "/config" + ERROR_FIELD_SIZE];
    (void)snprintf(pointer, sizeof pointer, "/config%s", field);
    field_errors_add(arg, pointer, "%s", message);
}

static enum status bind_overrides(struct edit *edit, const struct job_current *present,
                                  const struct plugin_component *executor, cJSON *overrides, struct error *err)
{
    struct field_errors *errors = edit->change.body.errors;
    const struct job_defaults defaults = edit_defaults(edit);
    const struct referrer job = {.defaults = &defaults,
                                 .document = present->document,
                                 .depends = buffer_bytes(&present->depends),
                                 .schema = executor->schema,
                                 .report = report_override,
                                 .arg = errors};
    if (value_references_exist(overrides) && !references_bind(&job, overrides))
        return error_no_memory(err);
    return errors->count == 0 ? STATUS_OK : edit_reject_fields(edit, false, STATUS_INVALID, err);
}

/* `params`: the job's config with the overrides. */
static enum status check_merged(struct edit *edit, const struct job_current *present,
                                const struct plugin_component *executor, const cJSON *overrides,
                                struct plugin_params *params, struct error *err)
{
    const struct change *change = &edit->change;
    if (!variables_check_run(edit_state(edit), &change->caller->scope, present->document, params, change->body.errors))
        return edit_reject_fields(edit, false, STATUS_INVALID, err);
    if (job_has_hosts(present->document))
        hosts_drop_machine_options(executor, params);
    buffer_clear(&edit->overrides);
    json_print(&edit->overrides, overrides);
    if (edit->overrides.failed)
        return error_no_memory(err);
    memcpy(edit->name, present->spec.name, sizeof edit->name);
    const struct team *team = teams_find(change_teams(change), edit->name, json_get(present->document, "tags"));
    (void)stpcpy(edit->check.team, team != NULL ? team->name : "");
    return edit_ask_executor(edit, present, &present->spec, executor, params, err);
}

/* Checks the overrides and stores them for the run. */
static enum status check_overrides(struct edit *edit, const struct job_current *present, struct error *err)
{
    const struct change *change = &edit->change;
    const struct api_config *config = &change->api->config;
    const struct plugin_component *executor =
        plugin_find(config->registry, CHRONOS_KIND_EXECUTOR, present->spec.executor);
    cJSON *overrides = json_get(change->json, "config");
    const cJSON *present_config = json_get(present->document, "config");
    struct plugin_params params;
    TRY(file_rights_check_job(edit_state(edit), change->caller, present->spec.name, (struct bytes){NULL, 0}, err));
    enum status status = job_rights_check_overrides(change->caller, executor, present_config, overrides, err);
    if (status == STATUS_OK)
        status = host_rights_check(change->caller, present->document, err);
    if (status == STATUS_OK)
        status = team_check_author(change->api, &change->caller->scope, present->document, err);
    if (status)
        return status;
    if (executor == NULL || edit_is_agreed(edit, present)) /* without it, the run waits for a node with this executor */
        return STATUS_OK;
    status = bind_overrides(edit, present, executor, overrides, err);
    if (status)
        return status;
    status = job_overrides_check(executor, present_config, overrides, &params, change->body.errors);
    if (status)
        return edit_reject_fields(edit, false, status, err);
    if (present->spec.rules.approval_role != 0)
        status = job_overrides_check_visible(executor, overrides, change->body.errors);
    status = status ? edit_reject_fields(edit, false, status, err)
                    : check_merged(edit, present, executor, overrides, &params, err);
    plugin_params_deinit(&params); /* frees parameters that were not taken */
    return status;
}

/* One run for each node, or one that waits for the first node. */
static void name_homes(struct edit *edit, uint64_t serial, struct trigger_run *trigger)
{
    struct scheduler *scheduler = edit->change.api->config.scheduler;
    struct placement_node nodes[COMMAND_NODES_MAX] = {{.name = ""}};
    uint32_t count = scheduler_homes(scheduler, serial, nodes);
    trigger->home_count = edit->execution_count = count > 0 ? count : 1;
    for (uint32_t i = 0; i < trigger->home_count; i++) {
        edit->executions[i] = i == 0 ? edit->execution : scheduler_new_id(scheduler, edit->change.now_ms);
        trigger->homes[i].execution = edit->executions[i];
        memcpy(trigger->homes[i].node, nodes[i].name, sizeof trigger->homes[i].node);
    }
}

/* The run has no node yet: the scheduler assigns one, as for every ready run. */
static void encode_trigger(struct edit *edit, const struct job_current *present)
{
    struct change *change = &edit->change;
    struct scheduler *scheduler = change->api->config.scheduler;
    edit->execution = scheduler_new_id(scheduler, change->now_ms);
    struct trigger_run trigger = {.job = edit->job,
                                  .execution = edit->execution,
                                  .force = edit->force,
                                  .overrides = buffer_bytes(&edit->overrides),
                                  .on_full_disk = change->ignores_full_disk,
                                  .reason = scheduler_waits_for(scheduler, present->row.serial)};
    /* This state may be old, so apply compares the version that was allowed. */
    if (change->if_match[0] != '\0' || !scope_is_all(&change->caller->scope) || runs_own_config(edit))
        trigger.expected_version = present->row.version;
    edit->execution_count = 0;
    if (present->spec.placement == PLACEMENT_ALL)
        name_homes(edit, present->row.serial, &trigger);
    trigger_run_encode(&trigger, change->command);
    encode_cause(edit,
                 &(struct trigger_cause){.trigger = TRIGGER_MANUAL,
                                         .params = buffer_bytes(&edit->given.params),
                                         .defaults = buffer_bytes(&edit->given.defaults),
                                         .outputs = buffer_bytes(&edit->given.outputs),
                                         .only_hosts = buffer_bytes(&edit->only_hosts)},
                 change->command);
    encode_masked(edit, present->spec.executor);
    change->audit = describe_run(edit, present->spec.name, present->spec.executor);
}

static enum status check_needs(struct edit *edit, const struct job_current *present, struct error *err)
{
    const struct needy_trigger trigger = {.serial = present->row.serial,
                                          .config = json_get(present->document, "config"),
                                          .overrides = json_get(edit->change.json, "config"),
                                          .given = &edit->given,
                                          .may_repair = edit->overrides.size == 0 && !edit->no_dependents};
    struct state_view view;
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    status = needs_check(&view, &trigger, err);
    state_view_end(&view);
    return status;
}

/* The run of some hosts out of all starts no dependent job, and so it repairs no round. */
static enum status narrow_to_hosts(struct edit *edit, const struct job_spec *spec, struct state_view *view,
                                   struct error *err)
{
    struct job_marks marks;
    enum status status = hosts_check_choice(view, spec, buffer_bytes(&edit->only_hosts), err);
    if (status || !spec->rules.on_all_hosts || edit->no_dependents ||
        (status = state_get_marks(view, spec->serial, &marks, err)))
        return status;
    edit->no_dependents = true;
    if ((marks.flags & MARKS_HAS_DEPENDENTS) != 0)
        warnings_add(&edit->warnings, "dependents_not_started", "/hosts",
                     "a run on some of the hosts starts no dependent job");
    return STATUS_OK;
}

static enum status check_hosts(struct edit *edit, struct state_view *view, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, edit->serial, &spec, err));
    return narrow_to_hosts(edit, &spec, view, err);
}

/* Loop or thread pool. */
static enum status check_producer(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct edit *edit = data;
    (void)out;
    return output_rights_check_config(edit->change.api, edit->change.caller, view, edit->serial, err);
}

/* Loop or thread pool. */
static enum status read_inputs(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct edit *edit = data;
    const struct change *change = &edit->change;
    enum status status = edit->only_hosts.size > 0 ? check_hosts(edit, view, err) : STATUS_OK;
    if (!status && edit->overrides.size > 0)
        status = check_producer(edit, view, out, err);
    if (!status)
        status = given_read(view, edit->serial, &change->caller->scope, change->json,
                            edit->overrides.size == 0 && !edit->no_dependents, &edit->given, err);
    if (status)
        return status;
    return output_rights_check_given(change->api, change->caller, view, buffer_bytes(&edit->given.outputs), err);
}

/* Most triggers have no hosts and no values, and read nothing. */
static enum status check_inputs(struct edit *edit, const struct job_current *present, struct error *err)
{
    struct change *change = &edit->change;
    const bool has_values = field_get(&change->body, "params") != NULL || field_get(&change->body, "outputs") != NULL ||
                            (edit->overrides.size > 0 && present->spec.rules.outputs.size > 0);
    if (edit->only_hosts.size + present->spec.rules.param_names.size + present->depends.size == 0 && !has_values)
        return STATUS_OK;
    edit->serial = present->row.serial;
    return change_compute(change, read_inputs, present->row.serial << 32 ^ present->row.version, err);
}

static enum status check_trigger(struct edit *edit, const struct job_current *present, struct error *err)
{
    if (present->row.disabled_reason == DISABLED_QUARANTINED)
        return error_set_cause(
            err, STATUS_CONFLICT, "job_quarantined", NO_SUBJECT,
            "the job is quarantined, because its runs crashed their executor; enable it to try again");
    enum status status = check_inputs(edit, present, err);
    if (status == STATUS_OK && present->spec.rules.set_count > 0 && edit->given.set_count == 0) {
        warnings_add(&edit->warnings, "no_set_matches", "/params",
                     "no set in \"each\" has these values, so the job runs once with them");
    }
    if (status == STATUS_OK && edit->change.ignores_full_disk)
        status = full_disk_check_trigger(&edit->change, &present->spec, edit->force, err);
    else if (status == STATUS_OK && !edit->force)
        status =
            waiting_run_warn(edit->change.api->config.cluster, edit_state(edit), &present->spec, &edit->warnings, err);
    if (status == STATUS_OK && edit->overrides.size > 0)
        status = check_overrides(edit, present, err);
    return status || present->depends.size == 0 ? status : check_needs(edit, present, err);
}

static enum status build_trigger(struct change *change, struct state_view *view, struct error *err)
{
    struct edit *edit = edit_of(change);
    struct job_current present;
    (void)view;
    enum status status = edit_read_present(edit, &present, err);
    if (status)
        return status;
    status = check_trigger(edit, &present, err);
    if (status == STATUS_OK)
        encode_trigger(edit, &present);
    job_current_deinit(&present);
    return status;
}

/* --- replay --- */

static enum status read_replay(struct change *change, const struct http_request *request, struct error *err)
{
    struct edit *edit = edit_of(change);
    const cJSON *hosts = field_get(&change->body, "hosts");
    edit->only_failed_hosts = hosts != NULL;
    if (hosts != NULL && (!cJSON_IsString(hosts) || strcmp(hosts->valuestring, "failed") != 0))
        field_refuse(&change->body, "hosts", "must be \"failed\"");
    const enum status status = read_choices(change, request, err);
    if (status)
        return status;
    return execution_parse(&change->match, &edit->old_run, err);
}

static void encode_replay(struct edit *edit, const struct job_replay *old)
{
    struct scheduler *scheduler = edit->change.api->config.scheduler;
    edit->job = old->job;
    edit->execution = scheduler_new_id(scheduler, edit->change.now_ms);
    edit->execution_count = 0;
    struct trigger_run trigger = {.job = edit->job,
                                  .execution = edit->execution,
                                  .force = edit->force,
                                  .overrides = buffer_bytes(&edit->overrides),
                                  .reason = scheduler_waits_for(scheduler, old->serial),
                                  .expected_version = runs_own_config(edit) ? old->present_version : 0};
    if (old->placement == PLACEMENT_ALL) { /* on its node alone */
        trigger.home_count = 1;
        trigger.homes[0].execution = edit->execution;
        memcpy(trigger.homes[0].node, old->node, sizeof trigger.homes[0].node);
    }
    struct buffer *command = edit->change.command;
    trigger_run_encode(&trigger, command);
    struct trigger_cause cause = old->cause;
    cause.replayed = old->round;
    encode_cause(edit, &cause, command);
    if (!id_is_zero(&old->call))
        command_add_field(command, COMMAND_FIELD_CALL, (struct bytes){old->call.bytes, sizeof old->call.bytes});
    encode_masked(edit, old->cause.executor);
    edit->change.audit = describe_run(edit, old->job_name, old->cause.executor);
}

/* Without a resume it only warns: released clients may replay any run several times. */
static enum status check_repair(struct edit *edit, struct state_view *view, const struct job_replay *old,
                                struct error *err)
{
    struct error repair;
    bool is_resumed = false;
    const enum status status = job_replay_check_repair(view, old, &is_resumed, &repair);
    if (status == STATUS_OK || edit->force)
        return STATUS_OK;
    if (status != STATUS_CONFLICT)
        return error_set(err, status, "%s", repair.message);
    if (is_resumed)
        return error_set_cause(err, status, "needs_force", NO_SUBJECT,
                               "%s; a replay would do its work again, so it needs force (--force)", repair.message);
    warnings_add(&edit->warnings, "repeats_work", "", "%s; the replay does its work again", repair.message);
    return STATUS_OK;
}

/* Apply chooses the hosts, as for a retry that includes lost work. */
static enum status plan_missing_hosts(struct edit *edit, struct state_view *view, struct job_replay *old,
                                      struct error *err)
{
    const struct older_work work = {old->serial, values_key(buffer_bytes(&old->params)), old->cause.scheduled_ms,
                                    old->round};
    bool has_changed = false, is_overtaken = false;
    old->cause.repeat = REPEAT_MISSING_AND_LOST;
    enum status status = state_job_has_changed(view, old->serial, old->old_version, &has_changed, err);
    if (status == STATUS_OK)
        status = state_find_later_success(view, &work, &is_overtaken, err);
    if (has_changed)
        warnings_add_about(&edit->warnings, "job_has_changed", "", SUBJECT("job", old->job_name),
                           "%s has changed since its run; the present version %u runs", old->job_name,
                           old->present_version);
    if (is_overtaken)
        warn_of_later_success(&edit->warnings, old->job_name);
    return status;
}

/* OK: close *ret with job_replay_deinit. */
static enum status read_old_run(struct edit *edit, struct state_view *view, struct job_replay *ret, struct error *err)
{
    if (!scope_has_run(view, &edit->old_run, &edit->change.caller->scope))
        return execution_missing(&edit->old_run, err);
    enum status status = job_replay_read(view, &edit->old_run, edit->only_failed_hosts, &edit->overrides, ret, err);
    if (status)
        return status;
    if (edit->only_failed_hosts)
        status = job_replay_keep_failed(view, &edit->old_run, ret, err);
    if (status == STATUS_OK)
        status = check_repair(edit, view, ret, err);
    if (status == STATUS_OK && edit->only_failed_hosts)
        status = plan_missing_hosts(edit, view, ret, err);
    else if (status == STATUS_OK)
        status = warn_of_old_version(&edit->warnings, view, ret->serial, ret->old_version,
                                     "chronosctl retry and job trigger use the present one", err);
    if (status)
        job_replay_deinit(ret);
    return status;
}

/* Whether the old run could write other outputs than the job does. */
static bool produces_otherwise(const struct job_replay *old, struct bytes overrides)
{
    static const char *const members[] = {"executor", "config", "outputs", "params"};
    bool differs = overrides.size > 0;
    for (size_t i = 0; i < sizeof members / sizeof *members && !differs; i++)
        differs = !json_members_equal(old->document, old->present, members[i]);
    return differs && json_get(old->document, "outputs") != NULL;
}

/* Loop or thread pool. */
static enum status check_old_hosts(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct edit *edit = data;
    (void)out;
    return hosts_check_old_choice(view, &edit->old_run, err);
}

/* A build has only one change_compute. */
static enum status check_producer_and_hosts(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    TRY(check_producer(data, view, out, err));
    return check_old_hosts(data, view, out, err);
}

static enum status write_replay(struct edit *edit, const struct job_replay *old, struct error *err)
{
    const struct change *change = &edit->change;
    const struct bytes overrides = buffer_bytes(&edit->overrides);
    enum status status =
        job_rights_check_replay(change->api, change->caller, old->document, old->present, overrides, err);
    if (status == STATUS_OK && (overrides.size > 0 || old->cause.job_version != old->present_version))
        status = team_check_author(change->api, &change->caller->scope, old->present, err);
    const struct repeated_overrides repeat = {
        .overrides = overrides, .earlier = old->earlier, .repeated = old->document, .present = old->present};
    if (status == STATUS_OK)
        status = repeated_overrides_check(change->api->config.registry, &repeat, err);
    edit->serial = old->serial;
    const scan_read check = produces_otherwise(old, overrides) ? check_producer_and_hosts : check_old_hosts;
    if (status == STATUS_OK)
        status = change_compute(&edit->change, check, old->serial << 32 ^ old->present_version, err);
    if (status)
        return status;
    if (!change->is_dry_run) {
        encode_replay(edit, old);
        return STATUS_OK;
    }
    struct state_view view;
    if ((status = state_view_begin(edit_state(edit), &view, err)))
        return status;
    buffer_clear(&edit->written.document);
    job_replay_preview(old, overrides, &edit->written.document);
    private_params_hide_in_run(&view, &change->caller->scope, &edit->written.document, 0);
    state_view_end(&view);
    return edit_preview(edit, NULL, err);
}

static enum status build_replay(struct change *change, struct state_view *unused, struct error *err)
{
    struct edit *edit = edit_of(change);
    struct job_replay old;
    struct state_view view;
    (void)unused;
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    status = read_old_run(edit, &view, &old, err);
    state_view_end(&view);
    if (status)
        return status;
    status = write_replay(edit, &old, err);
    job_replay_deinit(&old);
    return status;
}

/* --- routes --- */

static const struct change_type triggering = {
    EDIT_TYPE(EDIT_TRIGGER),
    .action = "job.trigger",
    .query = CHANGE_NAMES("wait"),
    .fields = CHANGE_NAMES("params", "outputs", "config", "hosts", "force", "dependents", "on_full_disk"),
    .full_disk_advice = "to start a job that frees space, trigger it with on_full_disk (--on-full-disk)",
    .http_status = 202,
    .read = read_trigger,
    .build = build_trigger,
    .answer = answer_run,
    .takes_if_match = true,
};
static const struct change_type replaying = {
    EDIT_TYPE(EDIT_REPLAY),
    .action = "execution.replay",
    .query = CHANGE_NAMES("dry_run"),
    .fields = CHANGE_NAMES("hosts", "force", "dependents"),
    .http_status = 202,
    .read = read_replay,
    .build = build_replay,
    .answer = answer_run,
};

const struct route edit_run_routes[] = {
    {METHOD_POST, "/api/v1/jobs/:job/trigger", change_handle, ROLE_OPERATOR, &triggering},
    {METHOD_POST, "/api/v1/executions/:execution/replay", change_handle, ROLE_OPERATOR, &replaying},
    {.pattern = NULL},
};
