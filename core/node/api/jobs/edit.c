#include "node/api/jobs/edit.h"

#include <stdio.h>
#include <string.h>

#include "node/api/cluster/consent.h"
#include "node/api/jobs/delegate.h"
#include "node/api/request/executor_check.h"
#include "node/job/masks.h"
#include "node/runner/consent/job_user.h"
#include "state/consent/consent.h"

enum status edit_read(struct change *change, const struct http_request *request, struct error *err)
{
    struct edit *edit = edit_of(change);
    edit->kind = (enum edit_kind)change->type->variant;
    edit->reference = (struct bytes){"", 0};
    if (change->type->variant != EDIT_CREATE && !edit_starts_run((enum edit_kind)change->type->variant))
        delegate_keep(change->api, request, &edit->request);
    edit->is_brief = subrequest_is_brief(&change->api->subrequests, request->token);
    buffer_init(&edit->overrides, JOB_DOCUMENT_MAX);
    buffer_init(&edit->only_hosts, HOST_PATTERNS_BYTES_MAX);
    given_init(&edit->given);
    buffer_init(&edit->written.document, JOB_DOCUMENT_MAX);
    buffer_init(&edit->depends, DEPENDS_BYTES_MAX);
    if (edit->kind == EDIT_CREATE || edit->kind == EDIT_REPLAY)
        return STATUS_OK;
    edit->reference = change->match.params[0];
    if (edit->reference.size == 0 || edit->reference.size >= JOB_REFERENCE_SIZE)
        return error_set(err, STATUS_NOT_FOUND, "there is no job of this name: a name has 1 to %d bytes", JOB_NAME_MAX);
    return STATUS_OK;
}

void edit_deinit(struct change *change)
{
    struct edit *edit = edit_of(change);
    edit_queue_leave(change);
    team_census_unreserve(change->api->indexes.team_census, &edit->reservation);
    buffer_deinit(&edit->request);
    buffer_deinit(&edit->overrides);
    buffer_deinit(&edit->only_hosts);
    given_deinit(&edit->given);
    buffer_deinit(&edit->written.document);
    buffer_deinit(&edit->depends);
    long_depends_forget(&edit->long_depends);
    warnings_deinit(&edit->warnings);
}

struct job_defaults edit_defaults(const struct edit *edit)
{
    const struct api_config *config = &edit->change.api->config;
    return (struct job_defaults){.settings = &config_in_force(config->config)->scheduler,
                                 .registry = config->registry,
                                 .runner = config->runner,
                                 .scheduler = config->scheduler,
                                 .feature_level = cluster_feature_level(config->cluster),
                                 .now_ms = edit->change.now_ms,
                                 .job = &edit->job,
                                 .scope = &edit->change.caller->scope,
                                 .set = edit->change.part != NULL ? edit->change.part->set : NULL,
                                 .takes_described = edit->change.part != NULL && edit->change.part->takes_described,
                                 .is_dry_run = edit->change.is_dry_run && edit->change.part == NULL,
                                 .state = edit_state(edit)};
}

struct job_change edit_audited(const struct edit *edit, const char *job_name)
{
    return (struct job_change){edit->change.api, edit->change.action, &edit->job, job_name};
}

/* --- the current job --- */

static enum status check_present(struct edit *edit, const struct job_current *present, struct error *err)
{
    const enum status status = change_check_version(&edit->change, present->row.version, err);
    if (!scope_has_document(&edit->change.caller->scope, present->document))
        return job_missing(edit->reference, err);
    if (status || edit_starts_run(edit->kind) || strcmp(present->spec.name, BACKUP_JOB) != 0)
        return status;
    (void)error_set(
        err, STATUS_CONFLICT,
        "the leader keeps this job as `backup` in its configuration says; change it there, on all nodes"); /* returned
                                                                                                              below */
    return change_final(&edit->change, STATUS_CONFLICT);
}

enum status edit_read_present(struct edit *edit, struct job_current *ret, struct error *err)
{
    enum status status = edit_queue_enter(edit, err);
    if (status == STATUS_OK)
        status = job_current_read(edit_state(edit), edit->reference, ret, err);
    if (status)
        return status;
    status = check_present(edit, ret, err);
    if (status == STATUS_OK && change_is_blind(&edit->change) &&
        !masks_blind(edit->change.api->config.registry, ret->document))
        status = error_no_memory(err);
    if (status) {
        job_current_deinit(ret);
        return status;
    }
    edit->job = ret->id;
    edit->written.created_ms = ret->row.created_ms;
    return STATUS_OK;
}

enum status edit_find_due(struct edit *edit, uint64_t serial, struct decision *decision,
                          const struct decision **ret_due, struct error *err)
{
    const struct api_config *config = &edit->change.api->config;
    struct cluster_status cluster;
    bool any = false;
    const enum status status = scheduler_due(config->scheduler, serial, edit->change.now_ms, decision, &any);
    *ret_due = any ? decision : NULL;
    if (status == STATUS_OK || status == STATUS_NOT_FOUND) /* unknown to this scheduler: apply decides */
        return STATUS_OK;
    if (status != STATUS_BUSY)
        return error_set(err, status, "out of memory");
    cluster_status_get(config->cluster, &cluster);
    if (cluster.disk == DISK_CRITICAL && edit->kind == EDIT_DELETE) /* it would cancel the runs of these times */
        return STATUS_OK;
    if (cluster.disk == DISK_CRITICAL) /* the decision cannot be applied: say why */
        return error_set(err, STATUS_DISK_FULL, "the disk is full; free some space and try again");
    return change_wait(&edit->change, err);
}

/* --- refusals --- */

/* The document of a new job does not depend on this node's state, unless an error says so. */
enum status edit_reject_fields(struct edit *edit, bool is_new, enum status code, struct error *err)
{
    (void)error_set(err, code, "%s", ""); /* returned below */
    if (is_new && !edit->change.body.errors->is_of_state)
        return change_final(&edit->change, code);
    return code;
}

enum status edit_set_exists(const struct edit *edit, struct error *err)
{
    return error_set(err, STATUS_VERSION_MISMATCH,
                     "the job \"%s\" exists already; If-None-Match: * only creates new jobs",
                     (const char *)edit->reference.data);
}

enum status edit_set_name_taken(const struct edit *edit, struct error *err)
{
    return error_set_field(err, STATUS_NAME_TAKEN, "/name", "there is a job named \"%s\" already", edit->name);
}

/* True if another change came first. The next attempt reads the job again: If-Match is compared with its new version,
 * and the name may belong to another job. */
static bool is_raced(enum edit_kind kind, enum status status)
{
    if (status == STATUS_STALE || status == STATUS_VERSION_MISMATCH || status == STATUS_NOT_FOUND)
        return true;
    /* CONFLICT: others depend on the job now, or together with another edit this one closes a cycle. */
    return (status == STATUS_EXISTS || status == STATUS_CONFLICT) && !edit_starts_run(kind);
}

static enum status explain_too_many(const struct edit *edit, struct error *err)
{
    if (edit->is_autonomous)
        return error_set(err, STATUS_TOO_MANY,
                         "a host can have %d autonomous jobs, with those for all hosts, and a cluster %d jobs",
                         HOST_COPIES_MAX, JOBS_MAX);
    if (edit->kind != EDIT_CREATE)
        return error_set(err, STATUS_TOO_MANY, "the jobs before this one have more than %d dependencies in all",
                         LINKS_FOLLOWED_MAX);
    return error_set(err, STATUS_TOO_MANY, "there are %d jobs already, which is the limit", JOBS_MAX);
}

static void pass_to_leader(struct change *change)
{
    if (delegate_to_leader(change->operation, &edit_of(change)->request))
        return;
    buffer_clear(&edit_of(change)->request);
    change_confirm(change);
}

enum status edit_judge(struct change *change, struct state_view *view, struct error *err)
{
    const struct edit *edit = edit_of(change);
    const enum status status = change->result.status;
    (void)view;
    if (status == STATUS_OK)
        return STATUS_OK;
    const bool loses_again = is_raced(edit->kind, status) && change->tries > 0;
    if (loses_again && edit->request.size > 0)
        return change_defer(change, pass_to_leader);
    const bool can_replace = edit->upserts && status == STATUS_NAME_TAKEN;
    if (is_raced(edit->kind, status) || can_replace)
        return change_retry(change, err);
    if (status == STATUS_CONFLICT && edit->kind == EDIT_REPLAY)
        return error_set(err, status, "retention has deleted the version of the job that this run had");
    if (status == STATUS_NAME_TAKEN)
        return change->only_creates ? edit_set_exists(edit, err) : edit_set_name_taken(edit, err);
    if (status == STATUS_TOO_MANY)
        return explain_too_many(edit, err);
    return error_set(err, status, "the change was refused");
}

/* --- the executor's own check --- */

bool edit_is_agreed(const struct edit *edit, const struct job_current *present)
{
    if (present == NULL)
        return edit->check.agreed;
    return edit->check.agreed && edit->check.version == present->row.version &&
           id_compare(&edit->check.job, &edit->job) == 0;
}

/* Takes the executor's answer. Its reason goes to change.body. */
static enum status take_check(struct edit *edit, enum status status, const struct error *reason, struct error *err)
{
    edit->check.agreed = status == STATUS_OK;
    if (status == STATUS_OK)
        return STATUS_OK;
    if (status == STATUS_NO_MEMORY)
        return error_set(err, status, "out of memory");
    check_add_error(reason, edit->change.body.errors);
    const bool is_out_of_order = status == STATUS_BUSY;
    return edit_reject_fields(edit, edit->check.version == 0, is_out_of_order ? STATUS_NOT_READY : STATUS_INVALID, err);
}

static void on_checked(struct operation *operation, enum status status, const struct error *reason)
{
    struct edit *edit = operation->data;
    struct field_errors errors = {.count = 0};
    struct error err;
    edit->change.body.errors = &errors;
    if (take_check(edit, status, reason, &err) != STATUS_OK) {
        change_refuse(&edit->change, &err, &errors);
        return;
    }
    (void)snprintf(edit->check.refusal, sizeof edit->check.refusal, "%.255s", reason->message);
    edit->keeps_long_depends = true;
    change_continue(&edit->change);
}

/* `is_again`: the executor had accepted an older version of the job. Then the edit keeps its turn, or the job could
 * change during every check. */
static enum status ask_on_pool(struct edit *edit, const char *executor, struct plugin_params *params, bool is_again,
                               struct error *err)
{
    struct change *change = &edit->change;
    const char *team = change->is_dry_run && !change_is_blind(change) ? edit->check.team : NULL;
    enum status status = is_again ? change_count_try(change, err) : STATUS_OK;
    if (status == STATUS_OK)
        status = check_start_here(change->operation, executor, params, edit->name, team, on_checked, err);
    if (status)
        return status;
    return change_defer(change, is_again ? NULL : edit_queue_leave);
}

enum status edit_ask_executor(struct edit *edit, const struct job_current *present, const struct job_spec *spec,
                              const struct plugin_component *executor, struct plugin_params *params, struct error *err)
{
    const struct runner *runner = edit->change.api->config.runner;
    const bool is_again = edit->check.agreed;
    struct error reason;
    const struct bytes body = edit->change.request.body;
    if (executor == NULL) /* it reports by ping */
        return STATUS_OK;

    /* A repeated build has lost the warnings of consent_validate. */
    const bool may_warn = job_is_command_on_nodes(spec) && runner_takes_consent(runner);
    const bool repeats = may_warn && runner_validates_quickly(runner, executor->id);
    if (edit_is_agreed(edit, present) && !repeats)
        return STATUS_OK;
    if (change_is_blind(&edit->change) && strstr(body.data, PLUGIN_SECRET_MASK) != NULL) /* it lacks the secret */
        return STATUS_OK;
    edit->check.agreed = !job_needs_validation(spec, executor);
    edit->check.version = present != NULL ? present->row.version : 0;
    edit->check.job = edit->job;
    if (edit->check.agreed)
        return STATUS_OK;
    if (!runner_validates_quickly(runner, executor->id))
        return ask_on_pool(edit, executor->id, params, is_again, err);
    const struct validated_job job = {.spec = spec,
                                      .before = present != NULL ? &present->spec : NULL,
                                      .team = teams_get(change_teams(&edit->change), edit->check.team),
                                      .params = params,
                                      .warnings = &edit->warnings};
    const enum status status = consent_validate(edit->change.api, &job, &reason);
    return take_check(edit, status, &reason, err);
}
