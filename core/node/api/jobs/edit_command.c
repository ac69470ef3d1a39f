/* Builds one log command from the current job or run.
 *
 * A command is a compare-and-set: apply refuses it if another edit or a decision of the scheduler came first, and the
 * driver builds it again. An edit that moves the job's mark includes the due times that are still due under the old
 * version. */
#include "node/api/jobs/edit.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/scalar.h"
#include "lib/options/value_places.h"
#include "node/api/hosts/copies.h"
#include "node/api/hosts/hosts.h"
#include "node/api/jobs/audit.h"
#include "node/api/jobs/current.h"
#include "node/api/jobs/finished.h"
#include "node/api/jobs/replay.h"
#include "node/api/request/host_rights.h"
#include "node/api/request/job_rights.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/operation.h"
#include "node/api/request/team_rules.h"
#include "node/api/runs/runs.h"
#include "node/job/autonomous.h"
#include "node/job/calls.h"
#include "node/job/dependencies.h"
#include "node/job/document.h"
#include "node/job/field_errors.h"
#include "node/job/hosts.h"
#include "node/job/node_refusal.h"
#include "node/job/overrides.h"
#include "node/job/patch.h"
#include "node/job/ping.h"
#include "node/job/reference_users.h"
#include "node/job/references.h"
#include "node/job/variables.h"
#include "node/job/version.h"
#include "node/views/run_json.h"
#include "state/level.h"
#include "state/rows/members.h"
#include "state/scheduler/calls.h"

/* --- results: each returns false, which callers pass on --- */

/* `next->refusal.err` has the reason. */
static bool refuse(struct edit_next *next, bool is_final)
{
    next->step = EDIT_REFUSE;
    next->refusal.is_final = is_final;
    return false;
}

static bool fail(struct edit_next *next, enum status code, const char *message)
{
    (void)error_set(&next->refusal.err, code, "%s", message); /* the next line passes the error on */
    return refuse(next, true);
}

/* The refusal of a new job is final, because it does not depend on this node's state, unless the job was created
 * already. */
static void set_document_refusal(const struct edit *edit, bool is_new, enum status code, struct edit_refusal *ret)
{
    (void)error_set(&ret->err, code, "%s", ""); /* `errors` has the reasons */
    ret->is_final = is_new && !edit->has_key && !ret->errors.is_of_state;
}

static bool refuse_document(const struct edit *edit, bool is_new, enum status code, struct edit_next *next)
{
    next->step = EDIT_REFUSE;
    set_document_refusal(edit, is_new, code, &next->refusal);
    return false;
}

/* --- the current job --- */

static const struct state *state_of(const struct edit *edit)
{
    return cluster_state(edit->api->config.cluster);
}

static struct bytes reference_of(const struct edit *edit)
{
    return (struct bytes){edit->job_text, strlen(edit->job_text)};
}

/* Copies the data that the command writes, for the answer. */
static void keep_written(struct edit *edit, struct bytes document, bool enabled, int64_t created_ms)
{
    buffer_clear(&edit->written.document);
    buffer_append(&edit->written.document, document.data, document.size);
    edit->written.enabled = enabled;
    edit->written.created_ms = created_ms;
}

static bool changes_job(enum edit_kind kind)
{
    return kind != EDIT_TRIGGER && kind != EDIT_REPLAY && kind != EDIT_CANCEL;
}

/* True: close it with job_current_deinit. */
static bool read_present(struct edit *edit, struct job_current *ret, struct edit_next *next)
{
    /* These leave the document unchanged. */
    bool is_switch = edit->kind == EDIT_ENABLE || edit->kind == EDIT_DISABLE || edit->kind == EDIT_RENEW;
    if (is_switch)
        buffer_clear(&edit->written.document);
    if (job_current_read(state_of(edit), reference_of(edit), edit->if_match, is_switch ? &edit->written.document : NULL,
                         ret, &next->refusal.err) != STATUS_OK)
        return refuse(next, false);
    if (!scope_has_document(&edit->caller->scope, ret->document)) {
        job_current_deinit(ret);
        (void)job_missing(reference_of(edit), &next->refusal.err); /* the next line passes the error on */
        return refuse(next, false);
    }
    if (strcmp(ret->spec.name, BACKUP_JOB) == 0 && changes_job(edit->kind)) {
        job_current_deinit(ret);
        return fail(next, STATUS_CONFLICT,
                    "the leader keeps this job as `backup` in its configuration says; change it there, on all nodes");
    }
    edit->job = ret->id;
    edit->written.enabled = edit->kind == EDIT_ENABLE;
    edit->written.created_ms = ret->row.created_ms;
    return true;
}

/* Due times that are still due under the old version. *ret_due NULL: none. */
static bool find_due(const struct edit *edit, uint64_t serial, struct decision *decision,
                     const struct decision **ret_due, struct edit_next *next)
{
    const struct api_config *config = &edit->api->config;
    struct cluster_status cluster;
    bool any = false;
    enum status status = scheduler_due(config->scheduler, serial, edit->now_ms, decision, &any);
    *ret_due = any ? decision : NULL;
    if (status == STATUS_OK || status == STATUS_NOT_FOUND) /* unknown to this scheduler: apply decides */
        return true;
    if (status != STATUS_BUSY)
        return fail(next, status, "out of memory");
    cluster_status_get(config->cluster, &cluster);
    if (cluster.disk == DISK_CRITICAL) /* the decision cannot be applied: say why */
        return fail(next, STATUS_DISK_FULL, "the disk is full; free some space and try again");
    next->step = EDIT_WAIT;
    return false;
}

/* --- the executor's own check --- */

/* True if the executor has accepted the config that this edit makes of `present` (NULL: a new job). */
static bool is_agreed(const struct edit *edit, const struct job_current *present)
{
    if (present == NULL)
        return edit->check.agreed;
    return edit->check.agreed && edit->check.version == present->row.version &&
           id_compare(&edit->check.job, &edit->job) == 0;
}

bool edit_take_check(struct edit *edit, enum status status, const struct error *err, struct edit_refusal *ret)
{
    char pointer[ERROR_FIELD_SIZE + sizeof "/config/"];
    edit->check.agreed = status == STATUS_OK;
    if (status == STATUS_OK)
        return true;
    (void)snprintf(pointer, sizeof pointer, "/config%s%s", err->field[0] == '\0' || err->field[0] == '/' ? "" : "/",
                   err->field);
    ret->errors.count = 0;
    ret->errors.is_of_state = false;
    field_errors_add(&ret->errors, status == STATUS_NO_MEMORY ? "" : pointer, "%s",
                     status == STATUS_NO_MEMORY ? "out of memory" : err->message);
    set_document_refusal(edit, edit->check.version == 0,
                         status == STATUS_NO_MEMORY ? status
                         : status == STATUS_BUSY    ? STATUS_NOT_READY /* the executor does not work now */
                                                    : STATUS_INVALID,
                         ret);
    return false;
}

/* Asks an executor at once if it promises fast checks. True: it accepts, or has accepted before. Takes `params` if it
 * must be asked on the thread pool. */
static bool ask_executor(struct edit *edit, const struct job_current *present, const struct plugin_component *executor,
                         struct plugin_params *params, struct edit_next *next)
{
    const struct runner *runner = edit->api->config.runner;
    struct error err;
    if (executor == NULL || is_agreed(edit, present)) /* NULL: it reports by ping */
        return true;
    next->is_asked_again = edit->check.agreed;
    edit->check.agreed = executor->ops.executor.validate == NULL;
    edit->check.version = present != NULL ? present->row.version : 0;
    edit->check.job = edit->job;
    if (edit->check.agreed)
        return true;
    if (runner_validates_quickly(runner, executor->id)) {
        enum status status = runner_validate(runner, executor->id, params->items, params->count, edit->name, &err);
        next->step = EDIT_REFUSE; /* unless it accepts */
        return edit_take_check(edit, status, &err, &next->refusal);
    }
    next->step = EDIT_ASK_EXECUTOR;
    next->executor = executor->id;
    next->params = *params;
    *params = (struct plugin_params){.count = 0};
    return false;
}

/* --- documents: create, put, patch --- */

static struct job_defaults defaults_of(const struct edit *edit)
{
    const struct api_config *config = &edit->api->config;
    return (struct job_defaults){.config = config->config,
                                 .registry = config->registry,
                                 .runner = config->runner,
                                 .scheduler = config->scheduler,
                                 .feature_level = cluster_feature_level_agreed(config->cluster),
                                 .now_ms = edit->now_ms,
                                 .job = &edit->job,
                                 .scope = &edit->caller->scope,
                                 .is_dry_run = edit->dry_run,
                                 .state = state_of(edit)};
}

static void keep_warnings(struct edit *edit, struct job_document *job)
{
    job_warnings_deinit(&edit->warnings);
    edit->warnings = job->warnings;
    job_warnings_init(&job->warnings);
}

/* `input` NULL: out of memory. `stored` NULL: a new job. The document borrows from both. */
static bool parse_document(struct edit *edit, cJSON *input, const cJSON *stored, struct job_document *ret,
                           struct edit_next *next)
{
    struct job_defaults defaults = defaults_of(edit);
    struct field_errors *errors = &next->refusal.errors;
    enum status code = STATUS_NO_MEMORY;
    defaults.long_depends = &edit->long_depends;
    if (input == NULL)
        field_errors_add(errors, "", "out of memory");
    else if ((edit->allows_past ? job_finished_parse : job_document_parse)(input, stored, &defaults, ret, &code,
                                                                           errors)) {
        memcpy(edit->name, ret->spec.name, sizeof edit->name);
        edit->is_autonomous = ret->spec.rules.is_autonomous != 0;
        keep_warnings(edit, ret);
        buffer_clear(&edit->depends);
        buffer_append(&edit->depends, ret->depends.data, ret->depends.size);
        return true;
    }
    if (!edit->long_depends.is_wanted)
        return refuse_document(edit, stored == NULL, code, next);
    next->step = EDIT_READ_DEPENDS;
    return false;
}

/* `stored` NULL: a new job. */
static bool check_rights(const struct edit *edit, const struct job_document *job, const cJSON *stored,
                         struct edit_next *next)
{
    return job_rights_check(edit->api, edit->caller, buffer_bytes(&job->text), stored, &next->refusal.err) ==
               STATUS_OK ||
           refuse(next, stored == NULL);
}

static bool has_new_schedule(const struct job_spec *before, const struct job_spec *after)
{
    bool differs = before->schedule_count != after->schedule_count;
    for (uint32_t i = 0; i < before->schedule_count && !differs; i++)
        differs = strcmp(before->schedules[i], after->schedules[i]) != 0;
    return differs;
}

/* `present` NULL: a new job. A job that was in its team before a limit came can still be changed in other ways. */
static bool check_team(struct edit *edit, const struct job_current *present, const struct job_document *job,
                       struct edit_next *next)
{
    const struct team_entrant entrant = {edit->caller, buffer_bytes(&job->text),
                                         present != NULL ? present->document : NULL};
    struct error *err = &next->refusal.err;
    const struct team *team = NULL;
    bool is_new = false;
    team_census_unreserve(edit->api->indexes.team_census, &edit->reservation);
    enum status status = team_check_entry(edit->api, &entrant, &team, &is_new, err);
    if (status == STATUS_OK && team != NULL && (is_new || has_new_schedule(&present->spec, &job->spec)))
        status = team_check_interval(edit->api, team, &job->spec, &edit->job, err);
    if (status == STATUS_OK && team != NULL && team->max_running > 0 && job->spec.rules.is_autonomous &&
        (is_new || !present->spec.rules.is_autonomous))
        status = error_set_field(
            err, STATUS_FORBIDDEN, "/autonomous",
            "the team \"%s\" has max_running, which only the cluster can keep; turn off \"autonomous\"", team->name);
    if (status == STATUS_OK && is_new)
        status = team_check_size(edit->api, team, err);
    if (status == STATUS_BUSY) {
        next->step = EDIT_WAIT;
        return false;
    }
    if (status != STATUS_OK)
        return refuse(next, false);
    if (present != NULL && present->spec.rules.ping_grace_ms > 0 && job->spec.rules.ping_grace_ms > 0)
        ping_warn_of_move(&edit->api->indexes.teams, present->document, team, &edit->warnings);
    if (present != NULL)
        team_warn_of_move(edit->api, present->document, team, &edit->warnings);
    if (edit->dry_run)
        (void)snprintf(edit->check.team, sizeof edit->check.team, "%s", team != NULL ? team->name : "");
    if (edit->check.refusal[0] != '\0')
        job_warnings_add(&edit->warnings, "", NODE_REFUSES_WORDS "%s", edit->check.refusal);
    hosts_warn(edit->api, &edit->caller->scope, job, team, &edit->warnings);
    copies_warn_of_job(edit->api, &edit->caller->scope, &edit->job, &job->spec, !id_is_zero(&edit->copy),
                       &edit->warnings);
    if (!is_new || edit->dry_run)
        return true;
    return team_census_reserve(edit->api->indexes.team_census, &edit->job, team, &edit->reservation) == STATUS_OK ||
           fail(next, STATUS_NO_MEMORY, "out of memory");
}

static enum status set_exists(const struct edit *edit, struct error *err)
{
    return error_set(err, STATUS_VERSION_MISMATCH,
                     "the job \"%s\" exists already; If-None-Match: * only creates new "
                     "jobs",
                     edit->job_text);
}

static enum status set_name_taken(const struct edit *edit, struct error *err)
{
    return error_set_field(err, STATUS_NAME_TAKEN, "/name", "there is a job named \"%s\" already", edit->name);
}

/* Apply would find a name that is taken, but a dry run ends before. */
static bool check_name_free(const struct edit *edit, const struct id *own, struct edit_next *next)
{
    struct error *err = &next->refusal.err;
    struct state_view view;
    struct id other;
    enum status status = state_view_begin(state_of(edit), &view, err);
    if (status == STATUS_OK) {
        status = state_find_job(&view, edit->name, strlen(edit->name), &other, err);
        state_view_end(&view);
    }
    if (status == STATUS_NOT_FOUND || (status == STATUS_OK && own != NULL && id_compare(own, &other) == 0))
        return true;
    if (status == STATUS_OK)
        (void)set_name_taken(edit, err); /* the next line passes the error on */
    return refuse(next, false);
}

/* Checks the path of a PUT that creates a job: the job must not exist, and its document must have this name. */
static bool check_path(const struct edit *edit, struct edit_next *next)
{
    struct error *err = &next->refusal.err;
    cJSON *name = cJSON_GetObjectItemCaseSensitive(edit->body, "name");
    struct state_view view;
    struct id ignored;
    enum status status = name == NULL || scalar_make_text(name) /* a name such as 2024, which is a number in JSON */
                             ? state_view_begin(state_of(edit), &view, err)
                             : error_set(err, STATUS_NO_MEMORY, "out of memory");
    if (status == STATUS_OK) {
        status = job_lookup(&view, reference_of(edit), &ignored, err);
        state_view_end(&view);
    }
    if (status == STATUS_OK)
        (void)set_exists(edit, err); /* passed on below */
    else if (status == STATUS_NOT_FOUND && cJSON_IsString(name) && strcmp(name->valuestring, edit->job_text) != 0)
        (void)error_set_field(err, STATUS_INVALID, "/name", "must be the one in the path, \"%s\"",
                              edit->job_text); /* passed on below */
    else if (status == STATUS_NOT_FOUND)
        return true;
    return refuse(next, false);
}

static bool depends_differ(const struct edit *edit, const struct job_current *present)
{
    return !texts_equal(buffer_bytes(&edit->depends), buffer_bytes(&present->depends));
}

/* Takes the document of `present`; NULL: a new job. */
static void preview(struct edit *edit, struct job_current *present, const struct job_document *job,
                    struct edit_next *next)
{
    keep_written(edit, buffer_bytes(&job->text), job->spec.enabled, 0);
    ping_key_find(cluster_state(edit->api->config.cluster), cluster_feature_level_agreed(edit->api->config.cluster),
                  present != NULL ? &present->spec : NULL, job, edit->ping_key, &edit->warnings);
    next->step = EDIT_PREVIEW;
    next->before.document = NULL;
    if (present == NULL)
        return;
    next->before.document = present->document;
    next->before.version = present->row.version;
    next->before.enabled = present->row.enabled;
    next->before.disabled_reason = present->row.disabled_reason;
    next->before.depends_differ = depends_differ(edit, present);
    present->document = NULL;
}

/* `name`: of the job. */
static struct job_change change_of(const struct edit *edit, const char *name)
{
    static const char *const actions[] = {
        [EDIT_CREATE] = "job.create",       [EDIT_PUT] = "job.update",           [EDIT_PATCH] = "job.update",
        [EDIT_ROLLBACK] = "job.rollback",   [EDIT_DELETE] = "job.delete",        [EDIT_ENABLE] = "job.enable",
        [EDIT_DISABLE] = "job.disable",     [EDIT_TRIGGER] = "job.trigger",      [EDIT_REPLAY] = "execution.replay",
        [EDIT_CANCEL] = "execution.cancel", [EDIT_RENEW] = "job.renew_ping_url",
    };
    return (struct job_change){edit->api, actions[edit->kind], &edit->job, name};
}

/* Proposes the command in api_scratch, with its idempotency key. */
static void propose(const struct edit *edit, struct buffer *command, struct edit_next *next)
{
    if (edit->has_key)
        command_add_idempotency(command, &edit->key);
    if (edit->sends_depends) /* fields come after the key */
        command_add_field(command, COMMAND_FIELD_DEPENDS,
                          edit->depends.size > 0 ? buffer_bytes(&edit->depends) : (struct bytes){"", 0});
    bool has_fields = cluster_feature_level(edit->api->config.cluster) >= 2;
    if (edit->is_shown && has_fields) /* otherwise there is no audit log */
        command_add_field(command, COMMAND_FIELD_SHOWN, (struct bytes){"", 0});
    enum status failed = command->failed != STATUS_OK ? command->failed : edit->written.document.failed;
    if (failed == STATUS_OK)
        failed = edit->depends.failed;
    if (failed != STATUS_OK) {
        (void)fail(next, failed, "the change does not fit into memory"); /* always returns false */
        return;
    }
    next->step = EDIT_PROPOSE;
    next->command = command;
    next->class = edit->kind == EDIT_CANCEL ? PROPOSE_REPORT : PROPOSE_CLIENT; /* cancelling works on a full disk */
}

/* The secret part of ping_url stays through all edits. */
static void choose_ping_key(struct edit *edit, const struct job_spec *before, const struct job_document *job,
                            struct job_spec *after)
{
    if (after->rules.ping_grace_ms == 0)
        return;
    ping_key_find(cluster_state(edit->api->config.cluster), cluster_feature_level_agreed(edit->api->config.cluster),
                  before, job, edit->ping_key, &edit->warnings);
    if (edit->ping_key[0] == '\0')
        ping_key_make(edit->ping_key);
    after->rules.ping_key = texts_one(edit->ping_key);
}

/* All members know the level, but it is not in force yet: at a lower one, apply would not see the rules. */
static bool is_too_early(const struct edit *edit, const struct job_spec *spec)
{
    bool needs_level = job_rules_are_used(&spec->rules) || spec->concurrency >= CONCURRENCY_QUEUE;
    uint32_t level = cluster_feature_level(edit->api->config.cluster);
    bool needs_level_3 =
        spec->rules.hosts.size > 0 || spec->rules.ping_grace_ms > 0 || spec->rules.deadline != 0 ||
        spec->rules.param_names.size + spec->rules.outputs.size + spec->rules.skip_exit_codes.size > 0 ||
        spec->rules.approval_role != 0 || spec->rules.deletes_after_last == AFTER_LAST_DELETE_ON_SUCCESS;
    return (needs_level && level < 2) ||
           (needs_level_3 && level < 3 && cluster_feature_level_agreed(edit->api->config.cluster) >= 3);
}

/* `present` NULL: a new job. */
static void propose_put(struct edit *edit, const struct job_put *put, const struct job_current *present,
                        struct edit_next *next)
{
    if (is_too_early(edit, &put->spec)) {
        next->step = EDIT_WAIT;
        return;
    }
    struct buffer *command = api_scratch(edit->api, ENTRY_SIZE_MAX);
    keep_written(edit, put->document, put->spec.enabled, present != NULL ? present->row.created_ms : edit->now_ms);
    job_put_encode(put, command);
    const struct job_change change = change_of(edit, put->spec.name);
    const struct job_after after = {put->document, put->spec.enabled, buffer_bytes(&edit->depends)};
    edit->is_shown = present == NULL && job_audit_shows_document(edit->api, &after);
    next->audit = edit->is_shown ? job_audit_shown(&change) : job_audit_document(&change, present, &after);
    propose(edit, command, next);
}

/* The id stays, because runs and H depend on it. */
static bool take_id_of_copy(struct edit *edit, struct edit_next *next)
{
    struct error *err = &next->refusal.err;
    struct state_view view;
    struct job_copies copies;
    enum status status = state_view_begin(state_of(edit), &view, err);
    if (status == STATUS_OK) {
        status = state_get_job_copies(&view, &edit->copy, &copies, err);
        state_view_end(&view);
    }
    if (status == STATUS_OK && (copies.serial != 0 || copies.counts[COPY_UNKNOWN] == 0))
        status = error_set(err, STATUS_CONFLICT, "no host has an unknown job with this id");
    edit->job = edit->copy;
    return status == STATUS_OK || refuse(next, false);
}

/* For a POST, or a PUT with If-None-Match: *. */
static void build_create(struct edit *edit, struct edit_next *next)
{
    struct job_document job;
    edit->job = scheduler_new_id(edit->api->config.scheduler, edit->now_ms); /* H picks its values for it */
    if (!id_is_zero(&edit->copy) && !take_id_of_copy(edit, next))
        return;
    if ((edit->job_text[0] != '\0' && !check_path(edit, next)) || !parse_document(edit, edit->body, NULL, &job, next))
        return;
    bool agreed = check_rights(edit, &job, NULL, next) && check_team(edit, NULL, &job, next) &&
                  ask_executor(edit, NULL, job.executor, &job.params, next);
    if (agreed && edit->dry_run) {
        if (check_name_free(edit, NULL, next))
            preview(edit, NULL, &job, next);
    } else if (agreed) {
        struct job_put put = {
            .id = edit->job, .mark_ms = edit->now_ms, .spec = job.spec, .document = buffer_bytes(&job.text)};
        put.spec.id = edit->job;
        choose_ping_key(edit, NULL, &job, &put.spec);
        edit->sends_depends = edit->depends.size > 0;
        propose_put(edit, &put, NULL, next);
    }
    job_document_deinit(&job);
}

/* True if the new version has other due times than the old one, or drops others. */
static bool moves_due_times(const struct job_spec *before, const struct job_spec *after)
{
    const struct job_rules *old = &before->rules, *new = &after->rules;
    if (old->start_ms != new->start_ms || old->end_ms != new->end_ms || !texts_equal(old->exclude, new->exclude) ||
        !texts_equal(old->only, new->only))
        return true;
    return strcmp(before->timezone, after->timezone) != 0 || before->dst_gap != after->dst_gap ||
           before->dst_overlap != after->dst_overlap || before->day_match != after->day_match ||
           has_new_schedule(before, after);
}

static void build_new_version(struct edit *edit, const struct job_current *present, const struct job_document *job,
                              struct edit_next *next)
{
    struct decision decision;
    struct job_put put = {.id = edit->job,
                          .mark_ms = edit->now_ms,
                          .expected_version = present->row.version,
                          .spec = job->spec,
                          .document = buffer_bytes(&job->text)};
    put.spec.id = edit->job;
    choose_ping_key(edit, &present->spec, job, &put.spec);
    edit->sends_depends = depends_differ(edit, present);
    put.resets_mark = moves_due_times(&present->spec, &job->spec);
    bool owes = present->row.enabled && (put.resets_mark || !job->spec.enabled);
    if (!owes || find_due(edit, present->row.serial, &decision, &put.due, next))
        propose_put(edit, &put, present, next);
}

/* A rollback leaves what no version has in its document. */
static bool keep_present(cJSON *input, const struct patched_job *present)
{
    if (cJSON_AddBoolToObject(input, "enabled", present->enabled) == NULL)
        return false;
    return present->depends == NULL ||
           cJSON_AddItemToObject(input, "depends_on", cJSON_Duplicate(present->depends, true));
}

static bool check_users(const struct edit *edit, const struct job_current *present, const cJSON *input,
                        const struct job_document *job, struct edit_next *next)
{
    const struct job_defaults defaults = defaults_of(edit);
    return reference_users_check(&defaults, &present->spec, buffer_bytes(&present->depends), input, job,
                                 &next->refusal.errors) ||
           refuse_document(edit, false, STATUS_INVALID, next);
}

static bool check_calls(struct edit *edit, const struct job_current *present, const struct job_document *job,
                        struct edit_next *next)
{
    const struct call_counts *counts = scheduler_job_calls(edit->api->config.scheduler, present->row.serial);
    return job_calls_check(counts, present->document, job, &edit->warnings, &next->refusal.err) == STATUS_OK ||
           refuse(next, false);
}

static void build_put(struct edit *edit, struct edit_next *next)
{
    const struct plugin_registry *registry = edit->api->config.registry;
    struct job_current present;
    struct job_document job;
    if (!read_present(edit, &present, next))
        return;
    cJSON *depends = present.depends.size > 0 ? depends_list(NULL, buffer_bytes(&present.depends)) : NULL;
    const struct patched_job patched = {present.document, depends, present.spec.executor, present.row.enabled};
    cJSON *input =
        edit->kind == EDIT_PATCH ? job_patch_apply(registry, &patched, edit->body) : cJSON_Duplicate(edit->body, true);
    if (edit->kind == EDIT_ROLLBACK && !keep_present(input, &patched)) {
        cJSON_Delete(input);
        input = NULL;
    }
    cJSON_Delete(depends);
    if (parse_document(edit, input, present.document, &job, next)) {
        if (edit->kind == EDIT_PATCH)
            job_patch_warn(registry, &patched, edit->body, input, &edit->warnings);
        else if (field_get(&(struct fields){.object = input}, "enabled") == NULL)
            job_finished_keep(&present, moves_due_times(&present.spec, &job.spec), &job, &edit->warnings);
        bool agreed = check_rights(edit, &job, present.document, next) &&
                      check_users(edit, &present, input, &job, next) && check_calls(edit, &present, &job, next) &&
                      check_team(edit, &present, &job, next) &&
                      ask_executor(edit, &present, job.executor, &job.params, next);
        if (agreed && !edit->dry_run)
            build_new_version(edit, &present, &job, next);
        else if (agreed && check_name_free(edit, &edit->job, next))
            preview(edit, &present, &job, next);
        job_document_deinit(&job);
    }
    cJSON_Delete(input);
    job_current_deinit(&present);
}

/* The body of a rollback is the old version. */
static void build_rollback(struct edit *edit, struct edit_next *next)
{
    struct error *err = &next->refusal.err;
    struct state_view view;
    struct job_row row;
    struct id job;
    cJSON_Delete(edit->body); /* {}, if the request had one */
    edit->body = NULL;
    enum status status = state_view_begin(state_of(edit), &view, err);
    if (status == STATUS_OK) {
        status = job_lookup(&view, reference_of(edit), &job, err);
        if (status == STATUS_OK)
            status = job_version_get(&view, &job, edit->old_version, &row, err);
        if (status == STATUS_OK)
            status = json_parse(row.document.data, row.document.size, &edit->body, err);
        state_view_end(&view);
    }
    if (status == STATUS_OK)
        build_put(edit, next);
    else
        (void)refuse(next, false); /* always returns false */
}

/* --- delete, enable, disable --- */

/* A newer version may be outside of the caller's scope. */
static bool is_scoped(const struct edit *edit)
{
    return !scope_is_all(&edit->caller->scope);
}

/* A newer version may have an option for administrators, or have lost one. */
static bool runs_own_config(const struct edit *edit)
{
    return edit->caller->role != ROLE_ADMINISTRATOR && (edit->overrides.size > 0 || edit->kind == EDIT_REPLAY);
}

/* A name may belong to another job in newer entries; an id never changes its job. */
static bool is_by_name(const struct edit *edit)
{
    struct id id;
    return !id_parse(JOB_ID_PREFIX, edit->job_text, strlen(edit->job_text), &id);
}

static enum status check_deletion(const struct edit *edit, const struct job_current *present, struct error *err)
{
    if (job_has_cron_entry(present->document) && edit->caller->role != ROLE_ADMINISTRATOR)
        return error_set(err, STATUS_FORBIDDEN,
                         "deleting an adopted job changes crontabs, so only an administrator may do it");
    return depends_check_none(state_of(edit), present->row.serial, &edit->caller->scope, err);
}

static void build_delete(struct edit *edit, struct edit_next *next)
{
    struct job_current present;
    struct decision decision;
    if (!read_present(edit, &present, next))
        return;
    if (check_deletion(edit, &present, &next->refusal.err) != STATUS_OK) {
        job_current_deinit(&present);
        (void)refuse(next, false); /* always returns false */
        return;
    }
    bool of_this_version = edit->if_match[0] != '\0' || is_by_name(edit) || is_scoped(edit);
    struct job_delete delete = {
        .expected_version = of_this_version ? present.row.version : 0, .cancel_running = edit->cancel, .id = edit->job};
    if (find_due(edit, present.row.serial, &decision, &delete.due, next)) {
        struct buffer *command = api_scratch(edit->api, ENTRY_SIZE_MAX);
        job_delete_encode(&delete, command);
        if (edit->keeps_cron_line && job_has_cron_entry(present.document))
            job_delete_keep_lines(command);
        const struct job_change change = change_of(edit, present.spec.name);
        next->audit = job_audit_document(&change, &present, NULL);
        propose(edit, command, next);
    }
    job_current_deinit(&present);
}

static void build_enable(struct edit *edit, struct edit_next *next)
{
    struct job_current present;
    struct decision decision;
    if (!read_present(edit, &present, next))
        return;
    struct job_enable enable = {.expected_version = present.row.version, /* for the answer */
                                .enabled = edit->kind == EDIT_ENABLE,
                                .mark_ms = edit->now_ms,
                                .id = edit->job};
    if (enable.enabled || find_due(edit, present.row.serial, &decision, &enable.due, next)) {
        struct buffer *command = api_scratch(edit->api, ENTRY_SIZE_MAX);
        job_enable_encode(&enable, command);
        const struct job_change change = change_of(edit, present.spec.name);
        next->audit = job_audit_switch(&change, present.row.enabled, enable.enabled);
        propose(edit, command, next);
    }
    job_current_deinit(&present);
}

static void propose_renewal(struct edit *edit, const struct job_current *present, struct edit_next *next)
{
    struct ping_key renewal = {.serial = present->row.serial, .expected_version = present->row.version};
    struct buffer *command = api_scratch(edit->api, ENTRY_SIZE_MAX);
    const struct job_change change = change_of(edit, present->spec.name);
    ping_key_make(renewal.key);
    ping_key_encode(&renewal, command);
    edit->written.enabled = present->row.enabled;
    next->audit = job_audit_shown(&change); /* the keys are secrets */
    propose(edit, command, next);
}

static void build_renew(struct edit *edit, struct edit_next *next)
{
    const struct cluster *cluster = edit->api->config.cluster;
    struct job_current present;
    if (!read_present(edit, &present, next))
        return;
    if (present.spec.rules.ping_grace_ms == 0) {
        (void)error_set(&next->refusal.err, STATUS_CONFLICT, "the job has no ping_url, because it has no \"ping\"");
        (void)refuse(next, false); /* always returns false */
    } else if (cluster_feature_level_agreed(cluster) < 3) {
        (void)fail(next, STATUS_INVALID, "renewing a ping_url " JOB_NEEDS_LEVEL_3); /* always returns false */
    } else if (cluster_feature_level(cluster) < 3) {
        next->step = EDIT_WAIT;
    } else {
        propose_renewal(edit, &present, next);
    }
    job_current_deinit(&present);
}

/* --- trigger, cancel --- */

static void report_override(void *arg, const char *field, const char *message)
{
    char pointer[sizeof "/config" + ERROR_FIELD_SIZE];
    (void)snprintf(pointer, sizeof pointer, "/config%s", field);
    field_errors_add(arg, pointer, "%s", message);
}

static bool bind_overrides(const struct edit *edit, const struct job_current *present,
                           const struct plugin_component *executor, cJSON *overrides, struct edit_next *next)
{
    const struct job_defaults defaults = defaults_of(edit);
    const struct referrer job = {.defaults = &defaults,
                                 .document = present->document,
                                 .depends = buffer_bytes(&present->depends),
                                 .schema = executor->schema,
                                 .report = report_override,
                                 .arg = &next->refusal.errors};
    if (value_references_exist(overrides) && !references_bind(&job, overrides))
        return fail(next, STATUS_NO_MEMORY, "out of memory");
    return next->refusal.errors.count == 0 || refuse_document(edit, false, STATUS_INVALID, next);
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
        host_rights_check(edit->caller, present->document, &next->refusal.err) != STATUS_OK ||
        team_check_author(edit->api, &edit->caller->scope, present->document, &next->refusal.err) != STATUS_OK)
        return refuse(next, false);
    if (executor == NULL || is_agreed(edit, present)) /* without it, the run waits for a node with this executor */
        return true;
    if (!bind_overrides(edit, present, executor, overrides, next))
        return false;
    enum status status = job_overrides_check(executor, cluster_feature_level_agreed(config->cluster), present_config,
                                             overrides, &params, &next->refusal.errors);
    if (status != STATUS_OK)
        return refuse_document(edit, false, status, next);
    if (!variables_check_run(state_of(edit), &edit->caller->scope, present->document, &params, &next->refusal.errors)) {
        plugin_params_deinit(&params);
        return refuse_document(edit, false, STATUS_INVALID, next);
    }
    if (job_has_hosts(present->document))
        hosts_drop_machine_options(executor, &params);
    buffer_clear(&edit->overrides);
    json_print(&edit->overrides, overrides);
    memcpy(edit->name, present->spec.name, sizeof edit->name);
    bool agreed = edit->overrides.failed == STATUS_OK ? ask_executor(edit, present, executor, &params, next)
                                                      : fail(next, STATUS_NO_MEMORY, "out of memory");
    plugin_params_deinit(&params); /* frees parameters that were not taken */
    return agreed;
}

/* A trigger of a job without parameters and parents reads nothing. */
static bool read_given(struct edit *edit, const struct job_current *present, struct edit_next *next)
{
    const struct fields body = {.object = edit->body};
    struct state_view view;
    if (present->spec.rules.param_names.size == 0 && present->depends.size == 0 && field_get(&body, "params") == NULL &&
        field_get(&body, "outputs") == NULL)
        return true;
    enum status status = state_view_begin(state_of(edit), &view, &next->refusal.err);
    if (status == STATUS_OK) {
        status = given_read(&view, present->row.serial, &edit->caller->scope, edit->body,
                            edit->overrides.size == 0 && !edit->no_dependents, &edit->given, &next->refusal.err);
        state_view_end(&view);
    }
    return status == STATUS_OK || refuse(next, false);
}

/* Adds what triggers and replays share. Level 1 has no fields. */
static void encode_cause(const struct edit *edit, struct trigger_cause *cause, struct buffer *command)
{
    cause->no_dependents |= edit->no_dependents;
    cause->link = (struct bytes){edit->link, edit->has_link ? sizeof edit->link : 0};
    if (cluster_feature_level(edit->api->config.cluster) >= 2)
        trigger_cause_encode(cause, command);
}

static struct audit_entry describe_run(const struct edit *edit, const char *job_name, const char *executor)
{
    const struct job_change change = change_of(edit, job_name);
    return job_audit_run(&change, &edit->execution,
                         &(struct run_request){.executor = executor,
                                               .overrides = buffer_bytes(&edit->overrides),
                                               .params = buffer_bytes(&edit->given.params),
                                               .outputs = buffer_bytes(&edit->given.outputs),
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

static void build_trigger(struct edit *edit, struct edit_next *next)
{
    struct scheduler *scheduler = edit->api->config.scheduler;
    struct job_current present;
    if (!read_present(edit, &present, next))
        return;
    if (present.row.disabled_reason == DISABLED_QUARANTINED) {
        (void)fail(next, STATUS_CONFLICT,
                   "the job is quarantined, because its runs crashed their executor; enable it "
                   "to try again"); /* always false */
    } else if (read_given(edit, &present, next) && check_overrides(edit, &present, next)) {
        edit->execution = scheduler_new_id(scheduler, edit->now_ms);
        struct trigger_run trigger = {
            .job = edit->job,
            .execution = edit->execution,
            .force = edit->force,
            .overrides = buffer_bytes(&edit->overrides),
            .reason = scheduler_waits_for(scheduler, present.row.serial),
            /* This state may be old, so apply compares the version that was allowed. */
            .expected_version =
                edit->if_match[0] != '\0' || is_scoped(edit) || runs_own_config(edit) ? present.row.version : 0};
        edit->execution_count = 0;
        if (present.spec.placement == PLACEMENT_ALL)
            name_homes(edit, present.row.serial, &trigger);
        /* The run has no node yet: the scheduler assigns one, as for every ready run. */
        struct buffer *command = api_scratch(edit->api, ENTRY_SIZE_MAX);
        trigger_run_encode(&trigger, command);
        encode_cause(edit,
                     &(struct trigger_cause){.trigger = TRIGGER_MANUAL,
                                             .params = buffer_bytes(&edit->given.params),
                                             .defaults = buffer_bytes(&edit->given.defaults),
                                             .outputs = buffer_bytes(&edit->given.outputs)},
                     command);
        next->audit = describe_run(edit, present.spec.name, present.spec.executor);
        propose(edit, command, next);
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
    encode_cause(edit, &cause, command);
    if (!id_is_zero(&old->call))
        command_add_field(command, COMMAND_FIELD_CALL, (struct bytes){old->call.bytes, sizeof old->call.bytes});
    next->audit = describe_run(edit, old->job_name, old->cause.executor);
    propose(edit, command, next);
}

/* Without a resume it only warns: released clients may replay any run several times. */
static enum status check_repair(struct edit *edit, struct state_view *view, const struct job_replay *old,
                                struct error *err)
{
    struct error repair;
    bool is_resumed = false;
    const enum status status = job_replay_check_repair(view, old, &is_resumed, &repair);
    job_warnings_deinit(&edit->warnings);
    job_warnings_init(&edit->warnings);
    if (status == STATUS_OK || edit->force)
        return STATUS_OK;
    if (status != STATUS_CONFLICT)
        return error_set(err, status, "%s", repair.message);
    if (is_resumed)
        return error_set(err, status, "%s; a replay would do its work again, so it needs force (--force)",
                         repair.message);
    job_warnings_add(&edit->warnings, "", "%s; the replay does its work again", repair.message);
    return STATUS_OK;
}

static void build_replay(struct edit *edit, struct edit_next *next)
{
    struct error *err = &next->refusal.err;
    struct job_replay old;
    struct state_view view;
    if (cluster_feature_level(edit->api->config.cluster) < COMMAND_FORMAT_TAGGED) {
        (void)fail(next, STATUS_INVALID, "a replay needs feature level 2; upgrade all nodes"); /* always false */
        return;
    }
    enum status status = state_view_begin(state_of(edit), &view, err);
    if (status == STATUS_OK) {
        status = scope_has_run(&view, &edit->old_run, &edit->caller->scope)
                     ? job_replay_read(&view, &edit->old_run, &edit->overrides, &old, err)
                     : execution_missing(&edit->old_run, err);
        if (status == STATUS_OK && edit->only_failed_hosts &&
            (status = job_replay_keep_failed(&view, &edit->old_run, &old, err)) != STATUS_OK)
            job_replay_deinit(&old);
        if (status == STATUS_OK && (status = check_repair(edit, &view, &old, err)) != STATUS_OK)
            job_replay_deinit(&old);
        state_view_end(&view);
    }
    if (status != STATUS_OK) {
        (void)refuse(next, false); /* always returns false */
        return;
    }
    if (job_rights_check_replay(edit->api, edit->caller, old.document, old.present, buffer_bytes(&edit->overrides),
                                err) != STATUS_OK ||
        ((edit->overrides.size > 0 || old.cause.job_version != old.present_version) &&
         team_check_author(edit->api, &edit->caller->scope, old.present, err) != STATUS_OK)) {
        (void)refuse(next, false); /* always returns false */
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

/* Apply does not know the run's job, so this checks it. */
static void build_cancel(struct edit *edit, struct edit_next *next)
{
    struct error *err = &next->refusal.err;
    struct state_view view;
    if (state_view_begin(state_of(edit), &view, err) != STATUS_OK) {
        (void)refuse(next, true); /* always returns false */
        return;
    }
    enum status status = execution_check_owner(&view, reference_of(edit), &edit->execution, err);
    if (status == STATUS_OK && !scope_has_run(&view, &edit->execution, &edit->caller->scope))
        status = execution_missing(&edit->execution, err);
    if (status == STATUS_OK) {
        const struct job_change change = change_of(edit, NULL);
        next->audit = job_audit_cancel(&change, &edit->execution, &view);
    }
    state_view_end(&view);
    if (status != STATUS_OK) {
        (void)refuse(next, false); /* always returns false */
        return;
    }
    struct buffer *command = api_scratch(edit->api, ENTRY_SIZE_MAX);
    cancel_encode(&(struct cancel_run){.execution = edit->execution, .reason = REASON_USER}, 1, command);
    propose(edit, command, next);
}

void edit_build(struct edit *edit, struct edit_next *ret)
{
    ret->refusal.errors.is_of_state = false;
    ret->refusal.errors.count = 0; /* the rest of `errors` is large and stays unset */
    if (edit->body == NULL && edit->text.size > 0 &&
        json_parse(edit->text.data, edit->text.size, &edit->body, &ret->refusal.err) != STATUS_OK) {
        (void)refuse(ret, true); /* always returns false */
        return;
    }
    edit->now_ms = cluster_wall_ms(edit->api->config.cluster);
    static void (*const builders[])(struct edit * edit, struct edit_next * next) = {
        [EDIT_CREATE] = build_create,   [EDIT_PUT] = build_put,       [EDIT_PATCH] = build_put,
        [EDIT_DELETE] = build_delete,   [EDIT_ENABLE] = build_enable, [EDIT_DISABLE] = build_enable,
        [EDIT_TRIGGER] = build_trigger, [EDIT_CANCEL] = build_cancel, [EDIT_ROLLBACK] = build_rollback,
        [EDIT_REPLAY] = build_replay,   [EDIT_RENEW] = build_renew,
    };
    builders[edit->kind](edit, ret);
}

/* --- repeated and refused edits --- */

void edit_set_done(struct edit *edit, const struct id *resource, int http_status)
{
    edit->is_replay = true;
    edit->http_status = http_status;
    if (edit_starts_run(edit->kind))
        edit->execution = *resource;
    else if (edit->kind != EDIT_CANCEL) /* the path already names the execution */
        edit->job = *resource;
}

/* Repeats the warnings of the first answer. */
static void warn_again(struct edit *edit)
{
    struct job_defaults defaults = defaults_of(edit);
    struct field_errors errors;
    struct job_document job;
    struct error err;
    enum status code;
    cJSON *body = NULL;
    defaults.now_ms = 0; /* an @at time may have passed since then */
    if (edit->kind == EDIT_CREATE && json_parse(edit->text.data, edit->text.size, &body, &err) == STATUS_OK &&
        job_document_parse(body, NULL, &defaults, &job, &code, &errors)) {
        keep_warnings(edit, &job);
        job_document_deinit(&job);
    }
    cJSON_Delete(body);
}

enum status edit_find_done(struct edit *edit, struct error *err)
{
    struct idempotency_row row;
    struct state_view view;
    if (!edit->has_key)
        return STATUS_NOT_FOUND;
    enum status status = state_view_begin(state_of(edit), &view, err);
    if (status != STATUS_OK)
        return status;
    status = idempotency_find(&view, &edit->key, &row, err);
    state_view_end(&view);
    if (status != STATUS_OK)
        return status;
    warn_again(edit);
    edit_set_done(edit, &row.resource, row.http_status);
    return STATUS_OK;
}

static void explain_cancel(const struct edit *edit, enum status refused, struct error *ret)
{
    if (refused == STATUS_CONFLICT)
        (void)error_set(ret, refused, "the run has already ended"); /* the caller sends the error */
    else
        (void)execution_missing(&edit->execution, ret); /* the caller sends the error */
}

void edit_explain(const struct edit *edit, enum status refused, struct error *ret)
{
    if (refused == STATUS_IDEMPOTENCY_KEY_REUSED || refused == STATUS_IDEMPOTENCY_KEYS_FULL)
        (void)idempotency_refused(refused, ret); /* the caller sends the error, here and below */
    else if (edit->kind == EDIT_CANCEL)
        explain_cancel(edit, refused, ret);
    else if (refused == STATUS_CONFLICT && edit->kind == EDIT_REPLAY)
        (void)error_set(ret, refused, "retention has deleted the version of the job that this run had");
    else if (refused == STATUS_NAME_TAKEN && edit->kind == EDIT_CREATE && edit->job_text[0] != '\0')
        (void)set_exists(edit, ret);
    else if (refused == STATUS_NAME_TAKEN)
        (void)set_name_taken(edit, ret);
    else if (refused == STATUS_TOO_MANY && edit->is_autonomous)
        (void)error_set(ret, refused,
                        "a host can have %d autonomous jobs, with those for all hosts, and a cluster %d jobs",
                        HOST_COPIES_MAX, JOBS_MAX);
    else if (refused == STATUS_TOO_MANY && edit->kind != EDIT_CREATE)
        (void)error_set(ret, refused, "the jobs before this one have more than %d dependencies in all",
                        LINKS_FOLLOWED_MAX);
    else if (refused == STATUS_TOO_MANY)
        (void)error_set(ret, refused, "there are %d jobs already, which is the limit", JOBS_MAX);
    else
        (void)error_set(ret, refused, "the change was refused");
}
