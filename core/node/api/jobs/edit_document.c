/* Changes that write a job's document: create, put, patch and rollback. */
#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/options/line_user.h"
#include "lib/options/schema.h"
#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "lib/base/scalar.h"
#include "node/api/hosts/copies.h"
#include "node/api/hosts/hosts.h"
#include "node/api/cluster/consent.h"
#include "node/api/jobs/delegate.h"
#include "node/api/jobs/edit.h"
#include "node/api/jobs/finished.h"
#include "node/api/jobs/protection.h"
#include "node/api/request/file_rights.h"
#include "node/api/request/job_rights.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/planned_stop.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/team_rules.h"
#include "model/autonomous.h"
#include "node/job/calls.h"
#include "node/job/effects/removals.h"
#include "node/job/effects/withheld.h"
#include "node/job/fan_outs.h"
#include "node/job/masks.h"
#include "node/job/patch.h"
#include "model/hook/fields.h"
#include "model/ping.h"
#include "node/job/reference_users.h"
#include "node/job/version.h"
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
#include "lib/base/messages/cause.h"

/* --- the request --- */

static bool is_prepared(const struct change *change)
{
    return change->part != NULL && change->part->prepared != NULL;
}

static enum status read_copy(struct edit *edit, const struct http_request *request, struct error *err)
{
    char text[ID_TEXT_SIZE];
    const enum status status = query_text(request, "copy", text, sizeof text, err);
    if (status || text[0] == '\0')
        return status;
    if (edit->change.caller->role != ROLE_ADMINISTRATOR)
        return error_set(err, STATUS_FORBIDDEN, "only an administrator may take over a copy");
    if (!id_parse(JOB_ID_PREFIX, text, strlen(text), &edit->copy))
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "copy"),
                               "query parameter copy is a job_id from GET /api/v1/host-jobs");
    return STATUS_OK;
}

static enum status read_upsert(struct edit *edit, const struct http_request *request, struct error *err)
{
    enum status status;
    (void)query_bool(request, "upsert", &edit->upserts, &status, err);
    if (status || !edit->upserts)
        return status;

    struct id id;
    if (id_parse(JOB_ID_PREFIX, edit->reference.data, edit->reference.size, &id))
        return error_set(err, STATUS_MALFORMED, "upsert=true needs the job's name in the path, not its id");
    if (edit->change.only_creates || edit->change.if_match[0] != '\0')
        return error_set(err, STATUS_MALFORMED, "upsert=true cannot be combined with If-Match or If-None-Match");
    return STATUS_OK;
}

/* The executor of the job after this change, as far as the request or this node's state tells it. */
static void find_executor(const struct edit *edit, char out[EXECUTOR_TEXT_SIZE])
{
    struct state_view view;
    struct job_row row;
    struct error ignored; /* the edit will tell it */
    struct id id;
    job_document_executor(edit->change.json, edit->change.api->config.registry, out);
    if (out[0] != '\0' || (edit->kind != EDIT_PATCH && edit->kind != EDIT_ROLLBACK) ||
        state_view_begin(edit_state(edit), &view, &ignored) != STATUS_OK)
        return;
    if (job_lookup(&view, edit->reference, &id, &ignored) == STATUS_OK &&
        state_get_job(&view, &id, &row, &ignored) == STATUS_OK) {
        struct bytes name = document_executor(row.document);
        (void)snprintf(out, EXECUTOR_TEXT_SIZE, "%.*s", (int)name.size, (const char *)name.data); /* fits */
    }
    state_view_end(&view);
}

/* Only a node with the executor can check the config. True: another member does it, and answers. */
static bool is_passed_on(const struct edit *edit, const struct http_request *request)
{
    struct api *api = edit->change.api;
    char executor[EXECUTOR_TEXT_SIZE];
    if (api->is_passed || api->config.runner == NULL || change_is_blind(&edit->change)) /* NULL: a unit test */
        return false;
    if (edit->change.part != NULL && edit->change.part->takes_described)
        return false;
    find_executor(edit, executor);
    return executor[0] != '\0' && !runner_offers(api->config.runner, executor) &&
           delegate_to_member(api, request, executor);
}

static enum status read_request(struct change *change, const struct http_request *request, struct error *err)
{
    struct edit *edit = edit_of(change);
    enum status status = edit_read(change, request, err);
    if (status == STATUS_OK && edit->kind == EDIT_ROLLBACK)
        status = job_version_parse(change->match.params[1], &edit->old_version, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "allow_past", &edit->allows_past, &status, err);
    if (status == STATUS_OK)
        status = read_copy(edit, request, err);
    if (status == STATUS_OK)
        status = read_upsert(edit, request, err);
    if (status || change->body.errors->count > 0)
        return status;
    if (change->only_creates) {
        edit->kind = EDIT_CREATE;
        change->action = change->type->new_action;
        change->http_status = 201;
    }
    return !is_prepared(change) && is_passed_on(edit, request) ? change_defer(change, NULL) : STATUS_OK;
}

/* --- the document --- */

static void keep_warnings(struct edit *edit, struct job_document *job)
{
    warnings_deinit(&edit->warnings);
    edit->warnings = job->warnings;
    warnings_init(&job->warnings);
}

static enum status read_long_depends(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct edit *edit = data;
    (void)out;
    edit->keeps_long_depends = true;
    return long_depends_read(&edit->long_depends, view, &edit->change.caller->scope, err);
}

static void forget_outdated_depends(struct edit *edit)
{
    if (!edit->keeps_long_depends && edit->long_depends.list != NULL)
        long_depends_forget(&edit->long_depends);
    edit->keeps_long_depends = false;
}

/* A patch keeps the stored options, also those that a new version of the executor has dropped. Says how to remove
 * them. */
static void explain_dropped_options(const struct edit *edit, const cJSON *stored, struct field_errors *errors)
{
    static const char prefix[] = "/config/";
    const struct plugin_component *executor =
        plugin_find(edit->change.api->config.registry, CHRONOS_KIND_EXECUTOR, json_get_text(stored, "executor"));
    if (executor == NULL)
        return;

    for (uint32_t i = 0; i < errors->count && i < API_FIELD_ERRORS_MAX; i++) {
        if (strncmp(errors->items[i].field, prefix, strlen(prefix)) != 0)
            continue;
        const char *key = errors->items[i].field + strlen(prefix);
        const bool is_stored = json_get(json_get(stored, "config"), key) != NULL;
        if (is_stored && !plugin_schema_has_job_key(executor->schema, key)) {
            char message[sizeof errors->items[i].message];
            (void)snprintf(message, sizeof message, "%.150s; to remove it from the job, set \"%.60s\": null",
                           errors->items[i].message, key);
            memcpy(errors->items[i].message, message, strlen(message) + 1);
        }
    }
}

/* `stored` NULL: a new job. The document borrows from it and from `input`. */
static enum status parse_document(struct edit *edit, cJSON *input, const cJSON *stored, struct job_document *ret,
                                  struct error *err)
{
    struct job_defaults defaults = edit_defaults(edit);
    struct field_errors *errors = edit->change.body.errors;
    enum status code = STATUS_NO_MEMORY;
    defaults.is_edited = edit->kind == EDIT_PATCH;
    defaults.keeps_mistakes = edit->kind == EDIT_ROLLBACK;
    defaults.long_depends = change_is_drafted(&edit->change) ? NULL : &edit->long_depends; /* a scan has no draft */
    const bool is_valid = edit->allows_past ? job_finished_parse(input, stored, &defaults, ret, &code, errors)
                                            : job_document_parse(input, stored, &defaults, ret, &code, errors);
    if (!is_valid && edit->long_depends.is_wanted)
        return change_scan(&edit->change, read_long_depends);
    if (!is_valid && edit->kind == EDIT_PATCH)
        explain_dropped_options(edit, stored, errors);
    if (!is_valid)
        return edit_reject_fields(edit, stored == NULL, code, err);
    memcpy(edit->name, ret->spec.name, sizeof edit->name);
    edit->is_autonomous = ret->spec.rules.is_autonomous != 0;
    keep_warnings(edit, ret);
    buffer_clear(&edit->depends);
    const struct bytes links = job_document_links(ret);
    buffer_append(&edit->depends, links.data, links.size);
    return STATUS_OK;
}

/* In place of parse_document. The job only borrows its parts, so it is not freed. */
static enum status take_prepared(struct edit *edit, struct job_document *ret, struct error *err)
{
    struct prepared_job *prepared = edit->change.part->prepared;
    *ret = (struct job_document){.text = {.data = prepared->document, .size = prepared->document_size}};
    TRY(job_spec_decode(0, prepared->spec, &ret->spec, err));

    memcpy(edit->name, ret->spec.name, sizeof edit->name);
    keep_warnings(edit, ret);
    return STATUS_OK;
}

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
    if (!is_new || team->max_jobs == 0 || (edit->change.part != NULL && edit->change.part->has_team_credit))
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
    if (!is_prepared(&edit->change))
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
    if (put.spec.rules.has_hook) /* an administrator's edit leaves the hook in its scope */
        put.spec.rules.hook_scope = !scope_is_all(writer) ? hook_scope_encode(writer, scope)
                                    : present != NULL     ? present->spec.rules.hook_scope
                                                          : (struct bytes){NULL, 0};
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
static bool tries_job_of_file(const struct edit *edit, const struct job_current *present)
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
    const bool is_unchanged = present != NULL && tries_job_of_file(edit, present) &&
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

/* The last steps of each document. `present` NULL: a new job. */
static enum status store(struct edit *edit, const struct job_current *present, struct job_document *job,
                         struct error *err)
{
    TRY(check_fan_outs(edit, present, job, err));

    const bool is_run = !job->spec.rules.watched;
    enum status status = is_run ? check_team(edit, present, job, err) : STATUS_OK;
    allow_user_of_line(edit, present, job);
    if (status == STATUS_OK && is_run)
        status = edit_choose_home(edit, present, job, err);
    if (status == STATUS_OK && is_run && !is_prepared(&edit->change))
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

/* --- a new job --- */

/* The id stays, because runs and H depend on it. */
static enum status take_id_of_copy(struct edit *edit, struct error *err)
{
    struct state_view view;
    struct job_copies copies;
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    status = state_get_job_copies(&view, &edit->copy, &copies, err);
    state_view_end(&view);
    if (status)
        return status;
    if (copies.serial != 0 || copies.counts[COPY_UNKNOWN] == 0)
        return error_set(err, STATUS_CONFLICT, "no host has an unknown job with this id");
    edit->job = edit->copy;
    return STATUS_OK;
}

/* The document of a PUT that may create a job has the name in the path, and gets it if it has no name. */
static enum status use_name_of_path(const struct edit *edit, struct error *err)
{
    const char *wanted = edit->reference.data;
    cJSON *name = json_get(edit->change.json, "name");
    if (name == NULL)
        name = cJSON_AddStringToObject(edit->change.json, "name", wanted);
    if (name == NULL || !scalar_make_text(name)) /* a name such as 2024, which is a number in JSON */
        return error_no_memory(err);

    if (cJSON_IsString(name) && strcmp(name->valuestring, wanted) != 0)
        return error_set_field(err, STATUS_INVALID, "/name", "must be the one in the path, \"%s\"", wanted);
    return STATUS_OK;
}

/* Checks the path of a PUT that creates a job: the job must not exist, and its document must have this name. */
static enum status check_path(const struct edit *edit, struct error *err)
{
    struct state_view view;
    struct id ignored;
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    status = job_lookup(&view, edit->reference, &ignored, err);
    state_view_end(&view);
    if (status == STATUS_OK)
        return edit_set_exists(edit, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    return use_name_of_path(edit, err);
}

static enum status create_prepared(struct edit *edit, struct error *err)
{
    struct job_document job;
    TRY(take_prepared(edit, &job, err));

    TRY(check_team(edit, NULL, &job, err));
    return write_put(edit, NULL, &job, err);
}

static enum status build_create(struct change *change, struct state_view *view, struct error *err)
{
    struct edit *edit = edit_of(change);
    struct job_document job;
    enum status status = STATUS_OK;
    (void)view;
    forget_outdated_depends(edit);
    edit->job = scheduler_new_id(change->api->config.scheduler, change->now_ms); /* H picks its values for it */
    edit->written.created_ms = change->now_ms;
    if (is_prepared(change))
        return create_prepared(edit, err);
    if (!id_is_zero(&edit->copy))
        status = take_id_of_copy(edit, err);
    if (status == STATUS_OK && change->only_creates)
        status = check_path(edit, err);
    if (status == STATUS_OK)
        status = parse_document(edit, change->json, NULL, &job, err);
    if (status)
        return status;
    status = job_rights_check(change->api, change->caller, buffer_bytes(&job.text), NULL, err);
    if (status == STATUS_OK)
        status = file_rights_check_job(edit_state(edit), change->caller, NULL, buffer_bytes(&job.text), err);
    status = status ? change_final(change, status) : store(edit, NULL, &job, err);
    job_document_deinit(&job);
    return status;
}

/* Repeats the warnings of the first answer. */
static void warn_again(struct edit *edit)
{
    const struct bytes text = edit->change.request.body;
    struct job_defaults defaults = edit_defaults(edit);
    struct field_errors errors;
    struct job_document job;
    struct error ignored; /* the answer has no warnings */
    enum status code;
    cJSON *body = NULL;
    defaults.now_ms = 0; /* an @at time may have passed since then */
    if (json_parse(text.data, text.size, &body, &ignored) == STATUS_OK &&
        job_document_parse(body, NULL, &defaults, &job, &code, &errors)) {
        keep_warnings(edit, &job);
        job_document_deinit(&job);
    }
    cJSON_Delete(body);
}

/* Writes all that a plan reads of a job without runs. */
static void answer_prepared(struct edit *edit, uint64_t serial, uint32_t version)
{
    char id[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, &edit->job, id);
    buffer_appendf(edit->change.out, "{\"id\":\"%s\",\"version\":%u", id, version);
    job_write_next(edit->change.api, serial, edit->change.out);
}

static enum status answer_created(struct change *change, struct state_view *view, struct error *err)
{
    if (is_prepared(change) && change->result.plain_serial != 0) {
        answer_prepared(edit_of(change), change->result.plain_serial, 1);
        return STATUS_OK;
    }
    if (change->is_replay && warnings_empty(&edit_of(change)->warnings))
        warn_again(edit_of(change));
    return edit_answer_job(change, view, err);
}

/* --- a new version --- */

/* A rollback leaves what no version has in its document. */
static bool keep_present(cJSON *input, const struct patched_job *present)
{
    if (cJSON_AddBoolToObject(input, "enabled", present->enabled) == NULL)
        return false;
    return present->depends == NULL ||
           cJSON_AddItemToObject(input, "depends_on", cJSON_Duplicate(present->depends, true));
}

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
    if (!tries_job_of_file(edit, present))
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
        status = store(edit, present, job, err);
    return status;
}

static enum status compare_and_store(struct edit *edit, const struct job_current *present, cJSON *input,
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

/* `input`: the whole new document. */
static enum status replace(struct edit *edit, const struct job_current *present, cJSON *input, struct error *err)
{
    struct job_document job;
    if (is_prepared(&edit->change)) {
        edit->serial = present->row.serial;
        TRY(take_prepared(edit, &job, err));
        return compare_and_store(edit, present, input, &job, err);
    }

    if (tries_job_of_file(edit, present))
        TRY(jobs_file_place(input, err));
    TRY(parse_document(edit, input, present->document, &job, err));
    const enum status status = compare_and_store(edit, present, input, &job, err);
    job_document_deinit(&job);
    return status;
}

/* `given`: the body, or the old version of a rollback. The parser may change it. */
static enum status build_version(struct edit *edit, cJSON *given, struct error *err)
{
    struct job_current present;
    enum status status = edit_read_present(edit, &present, err);
    if (status == STATUS_NOT_FOUND && edit->upserts) /* deleted a moment ago */
        return change_wait(&edit->change, err);
    const struct change *change = &edit->change;
    const bool is_plain_put =
        change->request.method == METHOD_PUT && change->if_match[0] == '\0' && change->part == NULL;
    if (status == STATUS_NOT_FOUND && is_plain_put)
        return job_missing_for_put(edit->reference, err);
    if (status)
        return status;
    cJSON *depends = present.depends.size > 0 ? depends_list(NULL, buffer_bytes(&present.depends)) : NULL;
    const struct patched_job patched = {present.document, depends, present.spec.executor, present.row.enabled};
    cJSON *input =
        edit->kind == EDIT_PATCH ? job_patch_apply(edit->change.api->config.registry, &patched, given) : given;
    bool is_complete = input != NULL;
    if (is_complete && edit->kind == EDIT_ROLLBACK)
        is_complete = keep_present(input, &patched);
    const bool omits_name = edit->change.request.method == METHOD_PUT && json_get(input, "name") == NULL;
    if (is_complete && omits_name)
        is_complete = cJSON_AddStringToObject(input, "name", present.spec.name) != NULL;
    if (!is_complete)
        status = error_no_memory(err);
    else
        status = replace(edit, &present, input, err);
    cJSON_Delete(depends);
    if (input != given)
        cJSON_Delete(input);
    job_current_deinit(&present);
    return status;
}

static enum status build_update(struct change *change, struct state_view *view, struct error *err)
{
    if (change->only_creates)
        return build_create(change, view, err);
    forget_outdated_depends(edit_of(change));
    return build_version(edit_of(change), change->json, err);
}

/* Finds out whether an upsert creates or replaces. A job outside the scope takes the name, as it does for a POST. */
static enum status choose_upsert_kind(struct edit *edit, enum edit_kind *ret, struct error *err)
{
    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    TRY(state_view_begin(edit_state(edit), &view, err));

    struct id id;
    enum status status = state_find_job(&view, edit->reference.data, edit->reference.size, &id, err);
    if (status == STATUS_OK)
        status = job_lookup(&view, edit->reference, &id, err); /* refuses the hidden job of a notifier */
    *ret = status == STATUS_OK ? EDIT_PUT : EDIT_CREATE;
    if (status)
        return or_absent(status);

    status = scope_lookup(&view, edit->reference, &edit->change.caller->scope, &id, err);
    if (status != STATUS_NOT_FOUND)
        return status;
    (void)snprintf(edit->name, sizeof edit->name, "%s", (const char *)edit->reference.data);
    return edit_set_name_taken(edit, err);
}

static enum status build_put(struct change *change, struct state_view *view, struct error *err)
{
    struct edit *edit = edit_of(change);
    if (!edit->upserts)
        return build_update(change, view, err);
    if (!change->is_confirmed) /* The refusal of a new job is final, so the state must not lag. */
        return change_defer(change, change_confirm);

    enum edit_kind kind;
    TRY(use_name_of_path(edit, err));
    TRY(choose_upsert_kind(edit, &kind, err));
    if (kind != edit->kind) { /* Drops what an earlier build has found out. */
        edit->kind = kind;
        edit->check.agreed = false;
        edit->is_same = false;
    }

    const bool creates = kind == EDIT_CREATE;
    change->action = creates ? change->type->new_action : change->type->action;
    change->http_status = creates ? 201 : 200;
    if (creates)
        return build_create(change, view, err);
    return build_update(change, view, err);
}

static enum status answer_put(struct change *change, struct state_view *unused, struct error *err)
{
    if (!is_prepared(change))
        return edit_answer_job(change, unused, err);

    struct edit *edit = edit_of(change);
    struct state_view view;
    TRY(state_view_begin(edit_state(edit), &view, err));
    struct job_marks marks;
    const enum status status = state_get_marks(&view, edit->serial, &marks, err);
    state_view_end(&view);

    const bool has_calls = scheduler_job_calls(change->api->config.scheduler, edit->serial) != NULL;
    const bool is_idle = status == STATUS_OK && marks.active == 0 && !has_calls;
    if (!is_idle)
        return edit_answer_job(change, unused, err);

    answer_prepared(edit, edit->serial, change->result.version);
    return STATUS_OK;
}

static enum status read_old_version(const struct edit *edit, cJSON **ret, struct error *err)
{
    struct state_view view;
    struct job_row row;
    struct id job;
    enum status status = state_view_begin(edit_state(edit), &view, err);
    if (status)
        return status;
    status = job_lookup(&view, edit->reference, &job, err);
    if (status == STATUS_OK)
        status = job_version_get(&view, &job, edit->old_version, &row, err);
    if (status == STATUS_OK)
        status = json_parse(row.document.data, row.document.size, ret, err);
    state_view_end(&view);
    return status;
}

static enum status build_rollback(struct change *change, struct state_view *view, struct error *err)
{
    struct edit *edit = edit_of(change);
    cJSON *old = NULL;
    (void)view;
    forget_outdated_depends(edit);
    enum status status = edit_queue_enter(edit, err); /* an earlier edit may write that version */
    if (status == STATUS_OK)
        status = read_old_version(edit, &old, err);
    if (status == STATUS_OK)
        status = build_version(edit, old, err);
    cJSON_Delete(old);
    return status;
}

/* --- a document that is not saved --- */

enum status edit_read_unsaved(struct change *change, const struct http_request *request, struct error *err)
{
    struct edit *edit = edit_of(change);
    TRY(query_text(request, "job", edit->saved_name, sizeof edit->saved_name, err));
    edit->allows_past = true;
    return read_request(change, request, err);
}

/* Fills in `saved_name` if a job has the name in this field. */
static enum status find_saved(struct edit *edit, const char *field, struct error *err)
{
    cJSON *name = json_get(edit->change.json, field);
    if (name != NULL && !scalar_make_text(name))
        return error_no_memory(err);
    const char *text = json_get_text(edit->change.json, field);
    if (edit->saved_name[0] != '\0' || text[0] == '\0' || strlen(text) > JOB_NAME_MAX)
        return STATUS_OK;

    struct state_view view;
    struct id job;
    TRY(state_view_begin(edit_state(edit), &view, err));
    const enum status status = state_find_job(&view, text, strlen(text), &job, err);
    state_view_end(&view);
    if (status == STATUS_OK)
        memcpy(edit->saved_name, text, strlen(text) + 1);
    return or_absent(status);
}

enum status edit_build_unsaved(struct change *change, struct state_view *unused, struct error *err)
{
    struct edit *edit = edit_of(change);
    TRY(find_saved(edit, "name", err));
    TRY(find_saved(edit, "previous_name", err));
    if (edit->saved_name[0] == '\0')
        return build_create(change, unused, err);

    edit->kind = EDIT_PUT;
    edit->reference = (struct bytes){edit->saved_name, strlen(edit->saved_name)};
    return build_update(change, unused, err);
}

/* --- routes --- */

#define WITH_DOCUMENT .read = read_request, .needs_body = true, .has_document = true

static const struct change_type create = {
    EDIT_TYPE(EDIT_CREATE),   WITH_DOCUMENT,
    .action = "job.create",   .query = CHANGE_NAMES("dry_run", "allow_past", "copy"),
    .http_status = 201,       .build = build_create,
    .answer = answer_created,
};
static const struct change_type replacement = {
    EDIT_TYPE(EDIT_PUT),
    WITH_DOCUMENT,
    .action = "job.update",
    .new_action = "job.create",
    .query = CHANGE_NAMES("dry_run", "allow_past", "copy", "upsert"),
    .http_status = 200,
    .build = build_put,
    .answer = answer_put,
    .takes_if_match = true,
};
static const struct change_type patch = {
    EDIT_TYPE(EDIT_PATCH), WITH_DOCUMENT,         .action = "job.update",    .query = CHANGE_NAMES("dry_run"),
    .http_status = 200,    .build = build_update, .answer = edit_answer_job, .takes_if_match = true,
};
static const struct change_type rollback = {
    EDIT_TYPE(EDIT_ROLLBACK), .action = "job.rollback", .query = CHANGE_NAMES("dry_run"), .http_status = 200,
    .read = read_request,     .build = build_rollback,  .answer = edit_answer_job,        .takes_if_match = true,
};

const struct route edit_document_routes[] = {
    {METHOD_POST, "/api/v1/jobs", change_handle, ROLE_EDITOR, &create},
    {METHOD_PUT, "/api/v1/jobs/:job", change_handle, ROLE_EDITOR, &replacement},
    {METHOD_PATCH, "/api/v1/jobs/:job", change_handle, ROLE_EDITOR, &patch},
    {METHOD_POST, "/api/v1/jobs/:job/rollback/:version", change_handle, ROLE_EDITOR, &rollback},
    {.pattern = NULL},
};
