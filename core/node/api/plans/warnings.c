/* The warnings of one item. Only those that its change brings count; the others are standing warnings. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "node/api/jobs/finished.h"
#include "node/api/jobs/jobs.h"
#include "node/api/plans/plan.h"
#include "node/api/request/answer.h"
#include "model/fields.h"
#include "node/views/dropped_work.h"
#include "state/draft.h"
#include "lib/base/cleanup.h"

enum {
    WHO_TEXT_SIZE = PRINCIPAL_TEXT_SIZE + TIME_TEXT_SIZE + 16,
    LATELY_DAYS = 35, /* includes the last run of a monthly job */
};

static bool begins_with(const char *text, const char *front)
{
    return strncmp(text, front, strlen(front)) == 0;
}

/* --- warnings of the dry run --- */

/* `ret_shown` is what a client would send back, so it tells nothing of secrets. Free both in any case. */
static bool read_stored(struct plan *plan, const struct plan_item *item, const struct state *state, cJSON **ret_shown,
                        cJSON **ret_stored)
{
    struct state_view view;
    struct buffer shown;
    struct job_row row;
    struct error ignored; /* then each warning counts as new */
    if (state_view_begin(state, &view, &ignored) != STATUS_OK)
        return false;
    buffer_init(&shown, API_ANSWER_MAX);
    bool is_read =
        state_get_job(&view, &item->job, &row, &ignored) == STATUS_OK &&
        json_parse(row.document.data, row.document.size, ret_stored, &ignored) == STATUS_OK &&
        job_write_stored(plan->api, &view, &item->job, &row, PLUGIN_READER_KNOWN, &shown, &ignored) == STATUS_OK;
    state_view_end(&view);
    buffer_append_char(&shown, '}');
    is_read = is_read && !shown.failed && json_parse(shown.data, shown.size, ret_shown, &ignored) == STATUS_OK;
    buffer_deinit(&shown);
    return is_read;
}

/* A stored job has each field, but some warnings ask for a field that the file lacks. */
static void drop_defaults(cJSON *shown)
{
    if (json_has_string(shown, "day_match", "any"))
        cJSON_DeleteItemFromObjectCaseSensitive(shown, "day_match");
}

/* The parser does not know the hosts. */
static void keep_of_placement(const cJSON *shown, const cJSON *answer, struct bytes written, struct warnings *out)
{
    auto_json cJSON *placement = document_member_parse(written, "placement");
    auto_json cJSON *tags = document_member_parse(written, "tags");
    if (!cJSON_Compare(json_get(shown, "placement"), placement, true) ||
        !cJSON_Compare(json_get(shown, "tags"), tags, true))
        return;
    for (struct warning_reader r = warnings_of(answer); warnings_next(&r);)
        if (begins_with(r.warning.field, "/placement"))
            warnings_copy(out, &r);
}

void plan_find_old_warnings(struct plan *plan, const struct plan_item *item, const cJSON *answer, struct bytes written,
                            struct warnings *out)
{
    const struct api_config *config = &plan->api->config;
    if (item->kind != PLAN_JOB || item->stored.version == 0 || plan->rechecks || json_get(answer, "warnings") == NULL)
        return;
    const struct job_defaults defaults = {.settings = &config_in_force(config->config)->scheduler,
                                          .registry = config->registry,
                                          .runner = config->runner,
                                          .scheduler = config->scheduler,
                                          .feature_level = cluster_feature_level(config->cluster),
                                          .now_ms = cluster_wall_ms(config->cluster),
                                          .job = &item->job,
                                          .scope = &plan_caller(plan)->scope,
                                          .set = &plan->set,
                                          .state = draft_over(plan->draft, cluster_state(config->cluster))};
    struct field_errors errors = {.count = 0};
    struct job_document job;
    enum status code;
    cJSON *shown = NULL, *stored = NULL;
    if (read_stored(plan, item, defaults.state, &shown, &stored)) {
        drop_defaults(shown);
        if (job_document_parse(shown, stored, &defaults, &job, &code, &errors)) {
            *out = job.warnings;
            warnings_init(&job.warnings);
            job_document_deinit(&job);
        }
        keep_of_placement(shown, answer, written, out);
    }
    cJSON_Delete(shown);
    cJSON_Delete(stored);
}

void plan_take_warnings(const struct plan *plan, struct plan_item *item, const cJSON *answer,
                        const struct warnings *old)
{
    for (struct warning_reader r = warnings_of(answer); warnings_next(&r);) {
        const bool stays_disabled = !plan->rechecks && strcmp(r.warning.code, "stays_disabled") == 0;
        /* A new job has no earlier rate that would reveal this slip. */
        if (item->action == ACTION_CREATE && plan->has_record && strcmp(r.warning.code, "every_minute") == 0)
            r.warning.is_advice = false;
        if (stays_disabled || warnings_have(old, r.text))
            warnings_copy(&item->standing, &r);
        else
            warnings_copy(&item->warnings, &r);
    }
}

/* --- disabled and deleted jobs --- */

static const char *name_editor(const char *by, int64_t at_ms, char out[WHO_TEXT_SIZE])
{
    char time[TIME_TEXT_SIZE];
    time_format(at_ms, time);
    (void)snprintf(out, WHO_TEXT_SIZE, "%s%s%sat %.10s %.5s UTC", by[0] != '\0' ? "by " : "", by,
                   by[0] != '\0' ? " " : "", time, time + 11);
    return out;
}

/* The oldest version in a row of disabled ones. */
static const char *name_disabler(struct state_view *view, struct job_row row, char out[WHO_TEXT_SIZE])
{
    struct error ignored; /* the newer version must do */
    do
        (void)name_editor(row.updated_by.size > 0 ? row.updated_by.data : "", row.updated_ms, out);
    while (state_get_version_row(view, row.serial, row.version - 1, &row, &ignored) == STATUS_OK && !row.enabled &&
           row.disabled_reason == DISABLED_USER);
    return out;
}

void plan_warn_of_disabled(struct plan_item *item, struct state_view *view)
{
    char who[WHO_TEXT_SIZE];
    struct job_row row;
    struct error ignored; /* the write reports it */
    if (item->stored.is_enabled || item->disables)
        return;

    if (state_get_job(view, &item->job, &row, &ignored) != STATUS_OK)
        return;
    const enum disabled_reason reason = row.disabled_reason;
    if (item->stays_disabled)
        warnings_add(&item->standing, "stays_disabled", "",
                     "the job was disabled %s, and stays disabled; enable it to start it again",
                     name_disabler(view, row, who));
    else if (item->action == ACTION_UNCHANGED && (reason == DISABLED_FAILURES || reason == DISABLED_QUARANTINED))
        warnings_add(&item->standing, "stays_disabled", "", "the job stays disabled (%s); enable it to start it again",
                     disabled_reason_name(reason));
}

static void warn_of_cron_line(const struct plan *plan, struct plan_item *item, struct bytes job)
{
    cJSON *copies = document_member_parse(job, "copies");
    const long long hosts = json_get_int(copies, "all", 0);
    if (document_member(job, "cron_entry").size > 0 && hosts > 0)
        warnings_add(&item->warnings, "line_returns_to_cron", "",
                     "its line %s back to cron on %lld %s, and cron runs it again; %s",
                     plan->applies ? "goes" : "would go", hosts, hosts == 1 ? "host" : "hosts",
                     plan->applies ? "to stop it, remove the line, or adopt it again and use job disable"
                                   : "job disable or job delete --keep-cron-line stops it");
    cJSON_Delete(copies);
}

static void warn_of_runs(struct plan_item *item, struct state_view *view, int64_t now_ms)
{
    char when[WHO_TEXT_SIZE];
    struct job_marks marks;
    struct error ignored; /* the write reports it */
    if (state_get_marks(view, item->stored.serial, &marks, &ignored) != STATUS_OK)
        return;
    if (marks.active > 0)
        warnings_add(&item->warnings, "deletes_open_runs", "", "it has %u open %s%s", marks.active,
                     marks.active == 1 ? "run" : "runs",
                     marks.waiting > 0 ? "; runs that wait, such as for an approval, will not start" : "");
    if (marks.last_run_ms != 0 && marks.last_run_ms > now_ms - INT64_C(86400000) * LATELY_DAYS)
        warnings_add(&item->warnings, "deletes_history", "", "it last ran %s; this deletes its history",
                     name_editor("", marks.last_run_ms, when));
}

static void warn_of_calls(struct plan_item *item, struct bytes job)
{
    auto_json cJSON *counts = document_member_parse(job, "call_counts");
    const long long count = json_get_int(counts, "waiting", 0) + json_get_int(counts, "failed", 0);
    if (count > 0)
        warnings_add(&item->warnings, "deletes_calls", "", "this deletes its %lld waiting or failed %s", count,
                     count == 1 ? "call" : "calls");
}

static void warn_of_hook(struct plan_item *item, struct bytes job)
{
    auto_json cJSON *hook = document_member_parse(job, "hook");
    if (cJSON_IsObject(hook) || cJSON_IsTrue(hook))
        warnings_add(&item->warnings, "deletes_hook_url", "",
                     "this deletes its hook URL, which a revert does not bring back");
}

/* A job that its file has disabled was retired on purpose. */
static void warn_of_lost_stop(const struct plan *plan, struct plan_item *item, struct state_view *view, int64_t now_ms)
{
    char who[WHO_TEXT_SIZE];
    struct managed managed;
    struct job_row row;
    struct error ignored; /* the write reports it */
    int64_t until_ms;
    if (scheduler_job_is_paused(plan->api->config.scheduler, item->stored.serial, now_ms, &until_ms))
        warnings_add(&item->warnings, "deletes_stopped_job", "",
                     "it is paused; a pause that names it will not hold a job that takes its place");
    if (managed_read(view, MANAGED_JOB, item->name, &managed, &ignored) != STATUS_OK ||
        state_get_job(view, &item->job, &row, &ignored) != STATUS_OK || row.enabled)
        return;
    if (row.disabled_by == DISABLED_BY_UNKNOWN ? managed.source.disables : row.disabled_by == DISABLED_BY_FILE)
        return;
    if (row.disabled_reason == DISABLED_USER || row.disabled_reason == DISABLED_NONE)
        warnings_add(&item->warnings, "deletes_stopped_job", "",
                     "it was disabled %s; a job that takes its place starts enabled", name_disabler(view, row, who));
    else if (row.disabled_reason == DISABLED_FAILURES || row.disabled_reason == DISABLED_QUARANTINED)
        warnings_add(&item->warnings, "deletes_stopped_job", "",
                     "it is disabled (%s); a job that takes its place starts enabled",
                     disabled_reason_name(row.disabled_reason));
}

void plan_warn_of_deletion(const struct plan *plan, struct plan_item *item, struct state_view *view, struct bytes shown)
{
    const int64_t now_ms = cluster_wall_ms(plan->api->config.cluster);
    warn_of_cron_line(plan, item, shown);
    warn_of_runs(item, view, now_ms);
    warn_of_calls(item, shown);
    warn_of_hook(item, shown);
    warn_of_lost_stop(plan, item, view, now_ms);

    struct error err;
    const struct dropping dropping = {view, &plan_caller(plan)->scope, &item->warnings, &err};
    if (or_absent(dropped_with_job_in_plan(&dropping, item->stored.serial)) != STATUS_OK)
        warnings_add(&item->warnings, "closes_problem", "", "its unfinished work cannot be listed: %s", err.message);
}

/* --- sources --- */

static void add_source_field(struct plan *plan, struct plan_item *item, const char *from)
{
    struct buffer fields;
    buffer_init(&fields, API_ANSWER_MAX);
    struct json_writer w = json_writer_on(&fields);
    json_array_begin(&w);
    if (item->fields != NULL) /* without its brackets */
        json_raw(&w, item->fields + 1, strlen(item->fields) - 2);
    json_object_begin(&w);
    json_member_string(&w, "field", "/managed_by");
    json_member_string(&w, "from", from[0] != '\0' ? from : NULL);
    json_member_string(&w, "to", plan->source.source);
    json_object_end(&w);
    json_array_end(&w);
    free(item->fields);
    item->fields = fields.failed ? NULL : plan_copy_detail(plan, buffer_bytes(&fields));
    buffer_deinit(&fields);
}

/* The source could prune the job, so the rules are those of DELETE. */
enum status plan_check_taking(const struct plan *plan, struct plan_item *item, struct state_view *view,
                              struct error *err)
{
    const bool is_stored_job = item->kind == PLAN_JOB && item->stored.version > 0;
    const bool gives_source = plan->source.source[0] != '\0' || plan->disowns;
    if (gives_source && item->stored.version > 0)
        TRY(file_rights_check(view, plan_caller(plan), plan_kinds[item->kind].managed, plan_stored_name(item), err));
    if (!is_stored_job || !gives_source || plan_caller(plan)->role == ROLE_ADMINISTRATOR)
        return STATUS_OK;

    struct managed managed;
    TRY(managed_read(view, MANAGED_JOB, plan_stored_name(item), &managed, err));
    if (strcmp(managed.source.source, plan->source.source) == 0)
        return STATUS_OK;

    struct job_spec spec;
    struct job_row row;
    enum status status = state_get_spec(view, item->stored.serial, &spec, err);
    if (status == STATUS_OK)
        status = state_get_job(view, &item->job, &row, err);
    if (status)
        return or_absent(status);
    if (spec.rules.approval_role != ROLE_ADMINISTRATOR && document_member(row.document, "cron_entry").size == 0)
        return STATUS_OK;

    const bool is_for_editor = !plan->set.is_blind || plan->is_deployed_by_editor;
    if (managed.source.source[0] == '\0' && is_for_editor) {
        item->stays_unmanaged = true;
        warnings_add(&item->standing, "stays_unmanaged", "",
                     "only an administrator may delete this job, or give it to a source");
        return STATUS_OK;
    }
    item->is_denied_to_editors = plan->set.is_blind;
    if (plan->set.is_blind)
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN,
                     "only an administrator may delete this job, or take it from the source \"%s\"",
                     managed.source.source);
}

/* An editor's apply leaves the source of an unchanged team as it is, so a viewer's plan does, too. */
void plan_check_source(struct plan *plan, struct plan_item *item, struct state_view *view)
{
    char who[WHO_TEXT_SIZE];
    struct managed managed;
    struct error ignored; /* the write reports it */
    if (plan->source.source[0] == '\0' || item->is_read_only || item->stays_unmanaged ||
        (item->kind == PLAN_TEAM && plan->set.is_blind && item->action == ACTION_UNCHANGED) ||
        managed_read(view, plan_kinds[item->kind].managed, plan_stored_name(item), &managed, &ignored) != STATUS_OK)
        return;
    const char *source = managed.source.source;
    const bool takes_over = strcmp(source, plan->source.source) != 0;
    if (takes_over && source[0] != '\0')
        warnings_add(&item->warnings, "changes_source", "", "this takes it over from the source \"%s\"", source);
    else if (takes_over && !item->declares)
        warnings_add(&item->warnings, "changes_source", "", "this takes over a %s that was made without a source",
                     plan_kinds[item->kind].noun);
    item->deployed_fingerprint = managed.drift.at_ms != 0 && !takes_over ? managed.source.fingerprint : 0;
    if (managed.drift.at_ms != 0 && plan_item_is_change(item))
        warnings_add(item->has_uncompared_secret ? &item->standing : &item->warnings, "undoes_edit", "",
                     "this undoes an edit made %s", name_editor(managed.drift.by, managed.drift.at_ms, who));
    if (!takes_over)
        return;
    item->action = ACTION_UPDATE;
    add_source_field(plan, item, source);
}

void plan_compare_deployed(const struct plan *plan, struct plan_item *item, struct bytes shown)
{
    const uint32_t count = item->warnings.count;
    if (item->action == ACTION_DELETE && item->stored.is_secret)
        warnings_add(&item->warnings, "deletes_secret", "",
                     "this deletes the secret value, which a revert may not bring back");
    if (plan->is_older)
        warnings_add(&item->warnings, "older_revision", "",
                     "this goes back to the revision %s, which a later deployment has replaced", plan->source.revision);
    const bool needs_administrator = item->is_denied_to_editors || (item->kind == PLAN_TEAM && plan->set.is_blind);
    if (needs_administrator && plan->is_deployed_by_editor)
        warnings_add(&item->warnings, "deployment_refuses", "",
                     "an editor deploys this source, so the deployment will refuse this change");

    /* The fingerprint would tell a blind caller whether it has guessed a secret. */
    const bool is_hidden = plan->set.is_blind && !item->declares && shown.size > 0 &&
                           memmem(shown.data, shown.size, PLUGIN_SECRET_MASK, strlen(PLUGIN_SECRET_MASK)) != NULL;
    const bool is_as_deployed = item->fingerprint != 0 && item->fingerprint == item->deployed_fingerprint;
    item->restores = is_as_deployed && !is_hidden && item->warnings.count == count;
}
