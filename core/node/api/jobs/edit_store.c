#include "node/api/jobs/edit_store.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/options/line_user.h"
#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "node/api/hosts/copies.h"
#include "node/api/hosts/hosts.h"
#include "node/api/cluster/consent.h"
#include "node/api/jobs/finished.h"
#include "node/api/jobs/protection.h"
#include "node/api/request/file_rights.h"
#include "node/api/request/job_rights.h"
#include "node/api/request/planned_stop.h"
#include "node/api/request/team_rules.h"
#include "node/job/calls.h"
#include "node/job/effects/removals.h"
#include "node/job/effects/withheld.h"
#include "node/job/fan_outs.h"
#include "node/job/masks.h"
#include "model/hook/fields.h"
#include "model/ping.h"
#include "node/job/reference_users.h"
#include "model/watched/fields.h"
#include "node/views/coverage.h"
#include "node/views/dropped_work.h"
#include "node/views/managed.h"
#include "state/homes/homes.h"
#include "state/hosts/match.h"
#include "state/jobs/business_days.h"
#include "state/jobs/selection.h"
#include "state/rows/members.h"
#include "state/scheduler/calls.h"
#include "state/policy/owed_work.h"

/* --- teams, shares and the place of the job --- */

static bool has_new_schedule(const struct job_spec *before, const struct job_spec *after)
{
    bool differs = before->schedule_count != after->schedule_count;
    for (uint32_t i = 0; i < before->schedule_count && !differs; i++)
        differs = strcmp(before->schedules[i], after->schedules[i]) != 0;
    return differs;
}

/* The plan adds its other jobs. The census knows only teams that have max_jobs already. */
static enum status count_for_plan(const struct edit *edit, const struct team *team, struct error *err)
{
    const struct indexes *indexes = &edit->change.api->indexes;
    const struct team *stored = teams_get(&indexes->teams, team->name);
    struct plan_part *part = edit->change.part;
    if (stored != NULL && stored->max_jobs > 0 && !team_census_count(indexes->team_census, stored, &part->team.count))
        return error_set(err, STATUS_BUSY, "the jobs of the team \"%s\" are being counted", team->name);
    part->team.max_jobs = team->max_jobs;
    memcpy(part->team.name, team->name, sizeof part->team.name);
    return STATUS_OK;
}

/* `is_new`: the job enters the team. A job that was in its team before a limit came can still be changed in other ways.
 */
static enum status check_team_limits(const struct edit *edit, const struct job_current *present,
                                     const struct job_document *job, const struct team *team, bool is_new,
                                     struct error *err)
{
    enum status status = STATUS_OK;
    if (team != NULL && (is_new || has_new_schedule(&present->spec, &job->spec)))
        status = team_check_interval(edit->change.api, team, &job->spec, &edit->job, err);
    if (status)
        return status;
    const bool becomes_autonomous =
        job->spec.rules.is_autonomous && (is_new || present == NULL || !present->spec.rules.is_autonomous);
    if (team != NULL && team->max_running > 0 && becomes_autonomous)
        return error_set_field(
            err, STATUS_FORBIDDEN, "/autonomous",
            "the team \"%s\" has max_running, which only the cluster can keep; turn off \"autonomous\"", team->name);
    const bool enters_limited_team = is_new && team != NULL && team->max_jobs > 0;
    const bool has_credit = edit->change.part != NULL && edit->change.part->has_team_credit;
    if (!enters_limited_team || has_credit)
        return STATUS_OK;
    return change_is_drafted(&edit->change) ? count_for_plan(edit, team, err)
                                            : team_check_size(edit->change.api, team, err);
}

static enum status warn_of_coverage(struct edit *edit, const struct job_current *present,
                                    const struct job_document *job, struct error *err)
{
    const struct covered_job saved = {&job->spec.rules, buffer_bytes(&job->text)};

    /* A plan looks at its finished draft instead, because it may change the notifiers too. */
    const bool is_single_edit = present != NULL && edit->change.part == NULL;
    if (!is_single_edit || !job->spec.enabled)
        return coverage_warn_of_job(edit_state(edit), saved, NULL, &edit->warnings, err);

    const struct covered_job before = {&present->spec.rules, present->row.document};
    return coverage_warn_of_job(edit_state(edit), saved, &before, &edit->warnings, err);
}

static void warn_of_place(struct edit *edit, const struct job_current *present, const struct job_document *job,
                          const struct team *team)
{
    const struct job_defaults defaults = edit_defaults(edit);
    if (present != NULL && ping_key_stays(&present->spec, &job->spec))
        ping_warn_of_move(change_teams(&edit->change), present->document, team, &edit->warnings);
    if (present != NULL)
        team_warn_of_move(change_teams(&edit->change), present->document, team, &edit->warnings);
    if (edit->check.refusal[0] != '\0')
        warnings_add(&edit->warnings, "node_cannot_run", "", "this node cannot run it: %s", edit->check.refusal);
    withheld_warn(&defaults, change_teams(&edit->change), job, &edit->warnings);
    if (present != NULL)
        withheld_warn_below(&defaults, change_teams(&edit->change), present->row.serial, job, &edit->warnings);
    struct error err;
    if (warn_of_coverage(edit, present, job, &err))
        warnings_add(&edit->warnings, "no_notifier", "", "its notifiers cannot be read: %s", err.message);
    planned_stop_warn_of_one_off(&edit->change, &job->spec, buffer_bytes(&job->text), &edit->warnings);
    const uint32_t count = edit->warnings.count;
    hosts_warn(edit->change.api, &edit->change.caller->scope, job, team, &edit->warnings);
    if (change_is_drafted(&edit->change) && !edit->change.part->rechecks && edit->warnings.count == count)
        hosts_warn_of_nodes(edit->change.api, &job->spec, &edit->warnings);
    copies_warn_of_job(edit->change.api, &edit->change.caller->scope, &edit->job, &job->spec, !id_is_zero(&edit->copy),
                       &edit->warnings);
}

static void use_shares(struct change *change, const struct job_current *present, const struct job_document *job)
{
    const char *group = copies_group_of(&job->spec),
               *old_group = present != NULL ? copies_group_of(&present->spec) : NULL;
    change_use(change, SHARE_DOCUMENT_BYTES,
               (int64_t)job->text.size - (present != NULL ? (int64_t)present->row.document.size : 0));
    if (present == NULL)
        change_use(change, SHARE_JOBS, 1);
    if (job->spec.rules.is_autonomous && (present == NULL || !present->spec.rules.is_autonomous))
        change_use(change, SHARE_COPIES, 1);
    if (group != NULL && (old_group == NULL || strcmp(group, old_group) != 0))
        change_use(change, group[0] == '\0' ? SHARE_AUTONOMOUS_JOBS : SHARE_JOBS_OF_HOST, 1);
}

/* `present` NULL: a new job. */
static enum status check_team(struct edit *edit, const struct job_current *present, const struct job_document *job,
                              struct error *err)
{
    struct api *api = edit->change.api;
    const struct team_entrant entrant = {change_teams(&edit->change),
                                         change_is_blind(&edit->change) ? NULL : &edit->change.caller->scope,
                                         buffer_bytes(&job->text), present != NULL ? present->document : NULL};
    const struct team *team = NULL;
    bool is_new = false;
    team_census_unreserve(api->indexes.team_census, &edit->reservation);
    enum status status = team_check_entry(&entrant, &team, &is_new, err);
    if (status == STATUS_OK)
        status = check_team_limits(edit, present, job, team, is_new, err);
    if (status == STATUS_BUSY)
        return change_wait(&edit->change, err);
    if (status)
        return status;
    use_shares(&edit->change, present, job);
    if (!change_is_prepared(&edit->change))
        warn_of_place(edit, present, job, team);
    (void)stpcpy(edit->check.team, team != NULL ? team->name : "");
    if (edit->change.is_dry_run)
        return STATUS_OK;
    if (is_new && team_census_reserve(api->indexes.team_census, &edit->job, team, &edit->reservation) != STATUS_OK)
        return error_no_memory(err);
    return STATUS_OK;
}

/* --- the command, or the answer of a dry run --- */

/* Copies the document, for the answer. */
static enum status keep_written(struct edit *edit, const struct job_document *job, struct error *err)
{
    buffer_clear(&edit->written.document);
    buffer_append(&edit->written.document, job->text.data, job->text.size);
    edit->written.enabled = job->spec.enabled;
    if (edit->written.document.failed || edit->depends.failed)
        return error_no_memory(err);
    return STATUS_OK;
}

/* Apply would find a name that is taken, but a dry run ends before. */
static enum status check_name_free(const struct edit *edit, const struct job_current *present, struct error *err)
{
    struct state_view view;
    struct id other;
    const bool has_plan_looked = present == NULL && edit->is_brief && change_is_drafted(&edit->change);
    if (has_plan_looked && scope_is_all(&edit->change.caller->scope))
        return STATUS_OK;
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    status = state_find_job(&view, edit->name, strlen(edit->name), &other, err);
    state_view_end(&view);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    const bool is_own = present != NULL && id_compare(&present->id, &other) == 0;
    return is_own || change_is_blind(&edit->change) ? STATUS_OK : edit_set_name_taken(edit, err);
}

/* The secret part of ping_url or hook_url stays through all edits. `present` NULL: a new job. */
static void find_ping_key(struct edit *edit, const struct job_current *present, const struct job_document *job)
{
    edit->has_hook = job->spec.rules.has_hook != 0;
    ping_key_find(edit_state(edit), present != NULL ? &present->spec : NULL, job, edit->ping_key, &edit->warnings);
}

static enum status preview(struct edit *edit, const struct job_current *present, const struct job_document *job,
                           struct error *err)
{
    enum status status = check_name_free(edit, present, err);
    if (status == STATUS_OK)
        status = keep_written(edit, job, err);
    if (status)
        return status;
    find_ping_key(edit, present, job);
    if (edit->change.part != NULL) {
        struct plan_part *part = edit->change.part;
        const bool runs_at_home = !job_follows_parent(&job->spec) && !job->spec.rules.has_hook;
        if (present == NULL && runs_at_home)
            memcpy(part->home, edit->first_home, sizeof part->home);
        part->job = edit->job;
        plan_part_keep(part, buffer_bytes(&job->text), &job->spec, buffer_bytes(&edit->depends));
    }
    return edit_preview(edit, present, err);
}

/* True if the new version has other due times than the old one, or drops others. */
static bool moves_due_times(const struct job_spec *before, const struct job_spec *after)
{
    const struct job_rules *old = &before->rules, *new = &after->rules;
    if (old->start_ms != new->start_ms || old->end_ms != new->end_ms || !texts_equal(old->exclude, new->exclude) ||
        !texts_equal(old->only, new->only) || old->on_excluded != new->on_excluded)
        return true;
    return strcmp(before->timezone, after->timezone) != 0 || before->dst_gap != after->dst_gap ||
           before->dst_overlap != after->dst_overlap || before->day_match != after->day_match ||
           has_new_schedule(before, after);
}

/* The new schedule cannot tell which due times the job has missed since it disabled itself. */
static enum status find_stopped_times(const struct edit *edit, const struct job_row *row, struct decision *decision,
                                      const struct decision **ret_due, struct error *err)
{
    if (row->disabled_reason != DISABLED_FAILURES && row->disabled_reason != DISABLED_QUARANTINED)
        return STATUS_OK;

    const enum status status =
        scheduler_stopped_times(edit->change.api->config.scheduler, row->serial, edit->change.now_ms, decision);
    if (status == STATUS_OK)
        *ret_due = decision;
    return status == STATUS_NO_MEMORY ? error_no_memory(err) : STATUS_OK;
}

static void encode_put(struct edit *edit, struct job_put *put, const struct job_current *present)
{
    struct change *change = &edit->change;
    const struct job_change audited = edit_audited(edit, put->spec.name);
    const struct job_after after = {put->document, put->spec.enabled, buffer_bytes(&edit->depends)};
    const struct bytes empty = {"", 0};
    /* Apply refuses a plain document that is too large; a packed one would stop it. */
    put->is_packed = put->document.size <= JOB_DOCUMENT_MAX;
    job_put_encode(put, change->command);
    if (present != NULL ? edit_depends_differ(edit, present) : edit->depends.size > 0)
        command_add_field(change->command, COMMAND_FIELD_DEPENDS, edit->depends.size > 0 ? after.depends : empty);
    if (present != NULL) {
        change->audit = job_audit_edit(&audited, present, &after, &edit->differences);
    } else if (!job_audit_shows_document(change->api, &after)) {
        change->audit = job_audit_document(&audited, NULL, &after);
    } else {
        change->audit = job_audit_shown(&audited);
        command_add_field(change->command, COMMAND_FIELD_SHOWN, empty);
    }
    if (put->is_packed)
        command_add_field(change->command, COMMAND_FIELD_PACKED, empty);
    if (present != NULL && put->spec.rules.hosts.size > 0)
        job_rights_add_restricted(change->api, change->command);
}

/* After a restore, any new version replaces them. */
static bool has_newer_copies(const struct edit *edit)
{
    struct job_copies copies;
    struct state_view view;
    struct error ignored; /* then the job gets a new version, which does no harm */
    if (state_view_begin(edit_state(edit), &view, &ignored) != STATUS_OK)
        return true;
    const enum status status = state_get_job_copies(&view, &edit->job, &copies, &ignored);
    state_view_end(&view);
    return status != STATUS_OK || copies.counts[COPY_NEWER] > 0;
}

/* True if the edit changes only the days to which due times move, and the job's mark stays. */
static bool keeps_mark(const struct job_spec *before, const struct job_spec *after)
{
    const bool stays_enabled = before->enabled && after->enabled;
    const bool has_same_times = before->rules.end_ms == after->rules.end_ms && specs_have_same_schedule(before, after);
    if (!stays_enabled || !has_same_times)
        return false;
    return spec_has_business_days(after) || policy_moves_keep_mark((enum on_excluded)before->rules.on_excluded,
                                                                   (enum on_excluded)after->rules.on_excluded);
}

/* `present` NULL: a new job. */
static enum status write_put(struct edit *edit, const struct job_current *present, const struct job_document *job,
                             struct error *err)
{
    const struct scope *writer = &edit->change.caller->scope;
    char scope[HOOK_SCOPE_SIZE];
    struct decision decision;
    struct job_put put = {
        .id = edit->job, .mark_ms = edit->change.now_ms, .spec = job->spec, .document = buffer_bytes(&job->text)};
    enum status status = keep_written(edit, job, err);
    if (status)
        return status;
    put.spec.id = edit->job;
    if (put.spec.rules.has_hook) { /* an administrator's edit leaves the hook in its scope */
        const struct bytes kept = present != NULL ? present->spec.rules.hook_scope : (struct bytes){NULL, 0};
        put.spec.rules.hook_scope = scope_is_all(writer) ? kept : hook_scope_encode(writer, scope);
    }
    find_ping_key(edit, present, job);
    if (put.spec.rules.ping_grace_ms > 0 || put.spec.rules.has_hook) {
        if (edit->ping_key[0] == '\0')
            ping_key_make(edit->ping_key);
        put.spec.rules.ping_key = texts_one(edit->ping_key);
    }
    if (edit->is_same && !has_newer_copies(edit))
        return change_skip(&edit->change, present->row.version);
    if (present != NULL) {
        put.expected_version = present->row.version;
        put.resets_mark = moves_due_times(&present->spec, &job->spec) && !keeps_mark(&present->spec, &job->spec);
        /* A time that is due would run the placeholder of a removed line. */
        const bool retires = caller_is_jobs_file(edit->change.caller) && jobs_file_has_retired(put.document);
        if (present->row.enabled && !retires && (put.resets_mark || !job->spec.enabled))
            status = edit_find_due(edit, present->row.serial, &decision, &put.due, err);
        else if (put.resets_mark)
            status = find_stopped_times(edit, &present->row, &decision, &put.due, err);
    }
    if (status)
        return status;
    encode_put(edit, &put, present);
    return STATUS_OK;
}

/* `job check` begins with a plan that rechecks. If such a plan is applied, its write is refused. */
bool edit_tries_job_of_file(const struct edit *edit, const struct job_current *present)
{
    const bool rechecks = change_is_drafted(&edit->change) && edit->change.part->rechecks;
    if (edit->instead == NULL && !rechecks)
        return false;
    return json_get(json_get(json_get(present->document, "placement"), "tags"), JOBS_FILE_TAG_KEY) != NULL;
}

/* Only the file chooses the user of a line. Others may check or try the line as it is. */
static void allow_user_of_line(const struct edit *edit, const struct job_current *present, struct job_document *job)
{
    const struct bytes text = buffer_bytes(&job->text);
    const bool is_command = job->executor != NULL && strcmp(job->executor->id, "shell") == 0;
    if (!is_command || !jobs_file_has_placed(text))
        return;

    auto_json cJSON *document = cJSON_ParseWithLength(text.data, text.size);
    const bool is_unchanged = present != NULL && edit_tries_job_of_file(edit, present) &&
                              json_members_equal(document, present->document, "config");
    if (caller_is_jobs_file(edit->change.caller) || is_unchanged)
        line_user_allow(line_user_of(json_get(document, "tags"), json_get(document, "config")), job->params.items,
                        job->params.count);
}

static bool may_change_fan_outs(const struct edit *edit, const struct job_current *present,
                                const struct job_document *job)
{
    static const char *const members[] = {"each", "gather", "schedule", "depends_match", "placement",
                                          "name", "tags",   "executor", "outputs",       "start_when"};
    if (present == NULL)
        return job_document_links(job).size > 0;

    bool differs = job->spec.rules.gathers || edit_depends_differ(edit, present);
    for (size_t i = 0; i < sizeof members / sizeof *members && !differs; i++)
        differs = !texts_equal(document_member(present->row.document, members[i]),
                               document_member(buffer_bytes(&job->text), members[i]));
    return differs;
}

/* A plan checks its finished draft instead, because it may pass through other shapes. */
static enum status check_fan_outs(struct edit *edit, const struct job_current *present, const struct job_document *job,
                                  struct error *err)
{
    const struct job_defaults defaults = edit_defaults(edit);
    if (edit->change.part != NULL || !may_change_fan_outs(edit, present, job))
        return STATUS_OK;
    return fan_out_check_edit(&defaults, job, err);
}

enum status edit_store(struct edit *edit, const struct job_current *present, struct job_document *job,
                       struct error *err)
{
    TRY(check_fan_outs(edit, present, job, err));

    const bool is_run = !job->spec.rules.watched;
    enum status status = is_run ? check_team(edit, present, job, err) : STATUS_OK;
    allow_user_of_line(edit, present, job);
    if (status == STATUS_OK && is_run)
        status = edit_choose_home(edit, present, job, err);
    if (status == STATUS_OK && is_run && !change_is_prepared(&edit->change))
        status = edit_ask_executor(edit, present, &job->spec, job->executor, &job->params, err);
    if (status)
        return status;
    if (edit->instead != NULL) {
        if (job->spec.rules.ping_grace_ms > 0)
            return error_set_field(err, STATUS_INVALID, "/ping", "the job runs elsewhere, so it has no check or trial");
        TRY(check_name_free(edit, present, err));
        auto_buffer struct buffer kept = {.limit = ENTRY_SIZE_MAX};
        TRY(consent_follow_saved(edit->change.api, present != NULL ? &present->spec : NULL, buffer_bytes(&job->text),
                                 &job->spec, &kept, err));
        return edit->instead(edit, present, job, err);
    }
    return edit->change.is_dry_run ? preview(edit, present, job, err) : write_put(edit, present, job, err);
}

enum status edit_store_prepared(struct edit *edit, const struct job_document *job, struct error *err)
{
    TRY(check_team(edit, NULL, job, err));
    return write_put(edit, NULL, job, err);
}

/* --- the checks of a new version --- */

static enum status check_users(struct edit *edit, const struct job_current *present, const cJSON *input,
                               const struct job_document *job, struct error *err)
{
    const struct job_defaults defaults = edit_defaults(edit);
    if (reference_users_check(&defaults, &present->spec, buffer_bytes(&present->depends), input, job, &edit->warnings,
                              edit->change.body.errors))
        return STATUS_OK;
    return edit_reject_fields(edit, false, STATUS_INVALID, err);
}

/* The lines of its hosts say whether a watched job is enabled. */
static enum status keep_watched_enabled(struct edit *edit, const struct job_current *present, const cJSON *input,
                                        struct job_document *job, struct error *err)
{
    if (field_get(&(struct fields){.object = input}, "enabled") == NULL || job->spec.enabled == present->row.enabled) {
        job->spec.enabled = present->row.enabled;
        return STATUS_OK;
    }
    field_errors_add(edit->change.body.errors, "/enabled", WATCHED_REFUSAL);
    return edit_reject_fields(edit, false, STATUS_INVALID, err);
}

static enum status warn_of_source(struct edit *edit, const struct job_current *present, struct error *err)
{
    struct state_view view;
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    status = managed_warn(&view, MANAGED_JOB, present->spec.name, &edit->warnings, err);
    state_view_end(&view);
    return status;
}

static enum status warn_of_leaving_hosts(struct edit *edit, uint64_t serial, const struct job_spec *after,
                                         struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(edit_state(edit), &view, err));
    return dropped_with_placement(&(struct dropping){&view, &edit->change.caller->scope, &edit->warnings, err}, serial,
                                  after);
}

/* True also after a lack of memory: the job then gets all checks. */
static bool hides_secrets(const struct edit *edit, const struct job_document *job, const cJSON *document)
{
    const struct bytes text = buffer_bytes(&job->text);
    if (!change_is_blind(&edit->change) || !masks_needed(edit->change.api->config.registry, text, PLUGIN_READER_VIEWER))
        return false;
    cJSON *config = document_member_parse(text, "config");
    const bool hides = json_get(document, "config") != NULL && !json_equal(config, json_get(document, "config"));
    cJSON_Delete(config);
    return hides;
}

/* A check or trial saves nothing, and gets the environment of the file. An administrator may try an edit of it. */
static bool may_try_in_file(const struct edit *edit, const struct job_current *present, const cJSON *document)
{
    if (!edit_tries_job_of_file(edit, present))
        return false;
    return edit->change.caller->role == ROLE_ADMINISTRATOR || json_members_equal(document, present->document, "config");
}

/* A patch keeps `enabled`, also if only the end of the old schedule has turned it off. */
static void warn_if_still_ended(struct edit *edit, const struct job_current *present, const struct job_spec *spec)
{
    const bool stays_ended = !spec->enabled && present->row.disabled_reason == DISABLED_ENDED;
    const bool is_asked_for = json_get(edit->change.json, "enabled") != NULL;
    if (stays_ended && !is_asked_for && moves_due_times(&present->spec, spec))
        warnings_add(
            &edit->warnings, "stays_disabled", "/enabled",
            "the job stays disabled, because its old schedule has ended; to start it again: chronosctl job enable %s",
            spec->name);
}

/* `document`: the text of `job`. For a blind caller it lacks the secrets, as that of `present` does. */
static enum status check_and_store(struct edit *edit, const struct job_current *present, cJSON *input,
                                   struct job_document *job, const cJSON *document, struct error *err)
{
    const struct api_config *config = &edit->change.api->config;
    const bool has_same_document =
        change_is_blind(&edit->change) ? json_equal(document, present->document) : edit->differences.are_equal;
    const bool looks_same = has_same_document && !edit_depends_differ(edit, present);
    enum status status = STATUS_OK;
    if (job->spec.rules.watched)
        status = keep_watched_enabled(edit, present, input, job, err);
    else if (edit->kind == EDIT_PATCH)
        status =
            removals_warn(edit_state(edit), &(struct job_before){present->document, buffer_bytes(&present->depends)},
                          edit->change.json, job, &edit->warnings, err);
    else if (field_get(&(struct fields){.object = input}, "enabled") == NULL)
        job_finished_keep(present, looks_same, moves_due_times(&present->spec, &job->spec), job, &edit->warnings);
    if (edit->kind == EDIT_PATCH)
        warn_if_still_ended(edit, present, &job->spec);
    edit->is_same = looks_same && job->spec.enabled == present->row.enabled && !hides_secrets(edit, job, document);
    if (status == STATUS_OK && edit->is_same && change_is_drafted(&edit->change) && !edit->change.part->rechecks) {
        change_set_etag(&edit->change, present->row.version); /* most jobs of a plan end here */
        buffer_append_string(edit->change.out, "{}");
        return job_rights_check_parsed(edit->change.api, edit->change.caller, document, present->document, err);
    }
    if (status == STATUS_OK && !looks_same && !may_try_in_file(edit, present, document))
        status = file_rights_check_job(edit_state(edit), edit->change.caller, present->spec.name,
                                       buffer_bytes(&job->text), err);
    if (status == STATUS_OK && !looks_same && change_is_by_hand(&edit->change))
        status = warn_of_source(edit, present, err);
    if (status == STATUS_OK && job_tracks_hosts(&present->spec.rules))
        status = warn_of_leaving_hosts(edit, present->row.serial, &job->spec, err);
    if (status == STATUS_OK && present->spec.rules.set_count > 0)
        status = removals_warn_of_problems(edit_state(edit), present->row.serial, &edit->change.caller->scope, job,
                                           &edit->warnings, err);
    if (status == STATUS_OK)
        status = job_rights_check_parsed(edit->change.api, edit->change.caller, document, present->document, err);
    if (status == STATUS_OK)
        status = keep_written(edit, job, err);
    if (status == STATUS_OK)
        status = protection_check_edit(edit, present, job, document, err);
    if (status == STATUS_OK)
        status = check_users(edit, present, input, job, err);
    if (status == STATUS_OK)
        status = job_calls_check(scheduler_job_calls(config->scheduler, present->row.serial), present->document, job,
                                 &edit->warnings, err);
    if (status == STATUS_OK)
        status = edit_store(edit, present, job, err);
    return status;
}

enum status edit_store_version(struct edit *edit, const struct job_current *present, cJSON *input,
                               struct job_document *job, struct error *err)
{
    if (change_is_blind(&edit->change)) {
        auto_json cJSON *masked = NULL;
        TRY(masks_parse(edit->change.api->config.registry, buffer_bytes(&job->text), true, &masked, err));
        return check_and_store(edit, present, input, job, masked, err);
    }

    enum status status = job_differences_find(present->row.document, buffer_bytes(&job->text), &edit->differences, err);
    if (status == STATUS_OK) {
        const cJSON *document = job_differences_apply(&edit->differences, present->document);
        status = document != NULL ? check_and_store(edit, present, input, job, document, err) : error_no_memory(err);
    }
    job_differences_deinit(&edit->differences);
    return status;
}
