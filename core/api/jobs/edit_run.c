/* Builds the log command that starts or cancels a run: trigger, replay, cancel. */
#include "api/jobs/edit_command.h"

#include <string.h>

#include "api/jobs/replay.h"
#include "api/request/job_rights.h"
#include "api/request/job_scope.h"
#include "api/request/operation.h"
#include "api/request/team_rules.h"
#include "api/runs/runs.h"
#include "history/run_json.h"
#include "job/overrides.h"
#include "job/variables.h"
#include "state/level.h"

/* --- trigger --- */

/* A newer version may have an option for administrators, or have lost one. */
static bool runs_own_config(const struct edit *edit)
{
    return edit->caller->role != ROLE_ADMINISTRATOR && (edit->overrides.size > 0 || edit->kind == EDIT_REPLAY);
}

/* Checks the overrides and stores them for the run. */
static bool check_overrides(struct edit *edit, const struct job_current *present, struct edit_next *next)
{
    const struct api_config *config = &edit->api->config;
    const struct plugin_component *executor =
        plugin_find(config->registry, CHRONOS_KIND_EXECUTOR, present->spec.executor);
    cJSON *overrides = cJSON_GetObjectItemCaseSensitive(edit->body, "config");
    const cJSON *present_config = cJSON_GetObjectItemCaseSensitive(present->document, "config");
    struct plugin_params params;
    if (edit->overrides.size == 0)
        return true;
    if (job_rights_check_overrides(edit->caller, executor, present_config, overrides, &next->refusal.err) !=
            STATUS_OK ||
        team_check_author(edit->api, &edit->caller->scope, present->document, &next->refusal.err) != STATUS_OK)
        return edit_refuse(next, false);
    if (executor == NULL || edit_is_agreed(edit, present)) /* without it, the run waits for a node with this executor */
        return true;
    enum status status = job_overrides_check(executor, cluster_feature_level_agreed(config->cluster), present_config,
                                             overrides, &params, &next->refusal.errors);
    if (status != STATUS_OK)
        return edit_refuse_document(edit, false, status, next);
    if (!variables_check_run(edit_state(edit), &edit->caller->scope, present->document, &params,
                             &next->refusal.errors)) {
        plugin_params_deinit(&params);
        return edit_refuse_document(edit, false, STATUS_INVALID, next);
    }
    buffer_clear(&edit->overrides);
    json_print(&edit->overrides, overrides);
    memcpy(edit->name, present->spec.name, sizeof edit->name);
    bool agreed = edit->overrides.failed == STATUS_OK ? edit_ask_executor(edit, present, executor, &params, next)
                                                      : edit_fail(next, STATUS_NO_MEMORY, "out of memory");
    plugin_params_deinit(&params); /* frees parameters that were not taken */
    return agreed;
}

static struct audit_entry describe_run(const struct edit *edit, const char *job_name, const char *executor)
{
    const struct job_change change = edit_change(edit, job_name);
    return job_audit_run(&change, &edit->execution,
                         &(struct run_request){.executor = executor,
                                               .overrides = buffer_bytes(&edit->overrides),
                                               .replay_of = edit->kind == EDIT_REPLAY ? &edit->old_run : NULL,
                                               .force = edit->force,
                                               .no_dependents = edit->no_dependents});
}

/* One run for each node, or one that waits for the first node. */
static void name_homes(struct edit *edit, uint64_t serial, struct trigger_run *trigger)
{
    struct scheduler *scheduler = edit->api->config.scheduler;
    struct placement_node nodes[COMMAND_NODES_MAX] = {{.name = ""}};
    uint32_t count = scheduler_homes(scheduler, serial, nodes);
    trigger->home_count = edit->execution_count = count > 0 ? count : 1;
    for (uint32_t i = 0; i < trigger->home_count; i++) {
        edit->executions[i] = i == 0 ? edit->execution : scheduler_new_id(scheduler, edit->now_ms);
        trigger->homes[i].execution = edit->executions[i];
        memcpy(trigger->homes[i].node, nodes[i].name, sizeof trigger->homes[i].node);
    }
}

void edit_build_trigger(struct edit *edit, struct edit_next *next)
{
    struct scheduler *scheduler = edit->api->config.scheduler;
    struct job_current present;
    if (!edit_read_present(edit, &present, next))
        return;
    if (present.row.disabled_reason == DISABLED_QUARANTINED) {
        (void)edit_fail(next, STATUS_CONFLICT,
                        "the job is quarantined, because its runs crashed their executor; enable it "
                        "to try again"); /* always false */
    } else if (check_overrides(edit, &present, next)) {
        edit->execution = scheduler_new_id(scheduler, edit->now_ms);
        struct trigger_run trigger = {
            .job = edit->job,
            .execution = edit->execution,
            .force = edit->force,
            .overrides = buffer_bytes(&edit->overrides),
            .reason = scheduler_waits_for(scheduler, present.row.serial),
            /* This state may be old, so apply compares the version that was allowed. */
            .expected_version =
                edit->if_match[0] != '\0' || edit_is_scoped(edit) || runs_own_config(edit) ? present.row.version : 0};
        edit->execution_count = 0;
        if (present.spec.placement == PLACEMENT_ALL)
            name_homes(edit, present.row.serial, &trigger);
        /* The run has no node yet: the scheduler assigns one, as for every ready run. */
        struct buffer *command = api_scratch(edit->api, ENTRY_SIZE_MAX);
        trigger_run_encode(&trigger, command);
        next->audit = describe_run(edit, present.spec.name, present.spec.executor);
        edit_propose(edit, command, next);
    }
    job_current_deinit(&present);
}

/* --- replay --- */

static void propose_replay(struct edit *edit, const struct job_replay *old, struct edit_next *next)
{
    struct scheduler *scheduler = edit->api->config.scheduler;
    edit->job = old->job;
    edit->execution = scheduler_new_id(scheduler, edit->now_ms);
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
    struct buffer *command = api_scratch(edit->api, ENTRY_SIZE_MAX);
    trigger_run_encode(&trigger, command);
    struct trigger_cause cause = old->cause;
    if (cluster_feature_level(edit->api->config.cluster) >= LEVEL_ROUNDS)
        cause.replayed = old->round;
    trigger_cause_encode(&cause, command);
    next->audit = describe_run(edit, old->job_name, old->cause.executor);
    edit_propose(edit, command, next);
}

void edit_build_replay(struct edit *edit, struct edit_next *next)
{
    struct error *err = &next->refusal.err;
    struct job_replay old;
    struct state_view view;
    if (cluster_feature_level(edit->api->config.cluster) < COMMAND_FORMAT_TAGGED) {
        (void)edit_fail(next, STATUS_INVALID, "a replay needs feature level 2; upgrade all nodes"); /* always false */
        return;
    }
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status == STATUS_OK) {
        status = scope_has_run(&view, &edit->old_run, &edit->caller->scope)
                     ? job_replay_read(&view, &edit->old_run, &edit->overrides, &old, err)
                     : execution_missing(&edit->old_run, err);
        state_view_end(&view);
    }
    if (status != STATUS_OK) {
        (void)edit_refuse(next, false); /* always returns false */
        return;
    }
    if (job_rights_check_replay(edit->api, edit->caller, old.document, old.present, buffer_bytes(&edit->overrides),
                                err) != STATUS_OK ||
        ((edit->overrides.size > 0 || old.cause.job_version != old.present_version) &&
         team_check_author(edit->api, &edit->caller->scope, old.present, err) != STATUS_OK)) {
        (void)edit_refuse(next, false); /* always returns false */
    } else if (edit->dry_run) {
        buffer_clear(&edit->written.document);
        job_replay_preview(&old, buffer_bytes(&edit->overrides), &edit->written.document);
        next->step = EDIT_PREVIEW;
        next->before.document = NULL;
    } else {
        propose_replay(edit, &old, next);
    }
    job_replay_deinit(&old);
}

/* --- cancel --- */

/* Apply does not know the run's job, so this checks it. */
void edit_build_cancel(struct edit *edit, struct edit_next *next)
{
    struct error *err = &next->refusal.err;
    struct state_view view;
    if (state_view_begin(edit_state(edit), &view, err) != STATUS_OK) {
        (void)edit_refuse(next, true); /* always returns false */
        return;
    }
    enum status status = execution_check_owner(&view, edit_reference(edit), &edit->execution, err);
    if (status == STATUS_OK && !scope_has_run(&view, &edit->execution, &edit->caller->scope))
        status = execution_missing(&edit->execution, err);
    if (status == STATUS_OK) {
        const struct job_change change = edit_change(edit, NULL);
        next->audit = job_audit_cancel(&change, &edit->execution, &view);
    }
    state_view_end(&view);
    if (status != STATUS_OK) {
        (void)edit_refuse(next, false); /* always returns false */
        return;
    }
    struct buffer *command = api_scratch(edit->api, ENTRY_SIZE_MAX);
    cancel_encode(&(struct cancel_run){.execution = edit->execution, .reason = REASON_USER}, 1, command);
    edit_propose(edit, command, next);
}
