/* The phase that finds out what each item would do. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "lib/secrets/variable.h"
#include "node/api/jobs/delegate.h"
#include "node/api/jobs/jobs.h"
#include "node/api/plans/parameters.h"
#include "node/api/plans/plan.h"
#include "node/api/request/answer.h"
#include "model/resource_scope.h"
#include "state/draft.h"
#include "state/jobs/selection.h"
#include "state/policy/owed_work.h"
#include "state/scheduler/calls.h"
#include "lib/base/cleanup.h"

static bool begin_view(struct plan *plan, struct state_view *ret)
{
    struct error err;
    const enum status status =
        state_view_begin(draft_over(plan->draft, cluster_state(plan->api->config.cluster)), ret, &err);
    if (status)
        plan_stop(plan, status, "%s", err.message);
    return status == STATUS_OK;
}

/* --- what the state has --- */

/* Sets `stays_disabled` for a disabled job. Below level 10 only sources have recorded that their file has disabled it.
 */
static enum status read_disabling(const struct plan *plan, struct plan_item *item, struct state_view *view,
                                  const struct job_row *row, struct error *err)
{
    struct managed managed;
    TRY(managed_read(view, MANAGED_JOB, plan_stored_name(item), &managed, err));

    bool is_by_file = row->disabled_by == DISABLED_BY_FILE;
    if (row->disabled_by == DISABLED_BY_UNKNOWN)
        is_by_file = managed.source.disables ||
                     (plan->source.source[0] == '\0' && plan_job_was_never_enabled(view, row->serial, row->version));
    item->stays_disabled = policy_apply_keeps_disabled(row, is_by_file);
    return STATUS_OK;
}

/* Finds out whether a large plan may take its short cuts for a stored job. */
static enum status read_marks(const struct plan *plan, struct plan_item *item, struct state_view *view,
                              struct error *err)
{
    struct job_marks marks;
    TRY(state_get_marks(view, item->stored.serial, &marks, err));

    const bool has_calls = scheduler_job_calls(plan->api->config.scheduler, item->stored.serial) != NULL;
    item->stored.is_plain = (marks.flags & MARKS_HAS_MORE) == 0;
    item->stored.is_idle = marks.active == 0 && !has_calls && (marks.flags & MARKS_HAS_DEPENDENTS) == 0;
    return STATUS_OK;
}

static enum status read_stored_job(const struct plan *plan, struct plan_item *item, struct state_view *view,
                                   struct error *err)
{
    struct job_row row, old_row;
    struct id id, old_id;
    enum status status = plan_find_job(plan, view, item->name, &id, &row, err);
    const struct plan_item *renamed = plan_find_renamed(plan, item->name);
    const bool waits_for_name = status == STATUS_OK && renamed != NULL && renamed->action != ACTION_SKIP;
    if (waits_for_name) /* The rename is refused, or another node has checked it. */
        return error_set_field(err, STATUS_CONFLICT, "/name", "is in use until the rename to \"%s\" is applied",
                               renamed->name);
    const enum status of_old = item->previous_name != NULL && or_absent(status) == STATUS_OK
                                   ? plan_find_job(plan, view, item->previous_name, &old_id, &old_row, err)
                                   : STATUS_NOT_FOUND;
    if (of_old == STATUS_OK && status == STATUS_OK)
        return error_set_field(err, STATUS_CONFLICT, "/previous_name",
                               "there are jobs with both names; delete one of them, or remove previous_name");
    item->is_renamed = of_old == STATUS_OK;
    if (of_old != STATUS_NOT_FOUND)
        status = of_old;
    if (status)
        return or_absent(status);
    if (item->is_renamed)
        row = old_row;
    item->job = item->is_renamed ? old_id : id;
    item->stored.version = row.version;
    item->stored.created_ms = row.created_ms;
    item->stored.serial = row.serial;
    item->stored.is_enabled = row.enabled;
    return row.enabled || item->disables ? STATUS_OK : read_disabling(plan, item, view, &row, err);
}

/* For a document as responses show it. */
static bool is_secret(const struct plan_item *item, struct bytes document)
{
    return item->kind == PLAN_VARIABLE && texts_equal(document_member(document, "secret"), (struct bytes){"true", 4});
}

/* The files of a source are the whole truth, but a missing line must not give a secret to all teams. A team's files
 * need no tags, because its token supplies them, so other tokens leave these alone. */
static enum status judge_omitted_tags(const struct plan *plan, struct plan_item *item, struct state_view *view,
                                      struct bytes stored, struct error *err)
{
    const bool omits_tags =
        item->text.size > 0 && !item->has_tags && item->kind < PLAN_NOTIFIER && item->kind != PLAN_TEAM;
    if (!plan->has_record || !omits_tags)
        return STATUS_OK;

    auto_json cJSON *json = NULL;
    struct scope tags;
    TRY(document_parse_members(stored, CHANGE_NAMES("tags"), &json, err));
    if (!scope_read(json, &tags) || scope_is_within(&plan_caller(plan)->scope, &tags))
        return STATUS_OK;

    struct managed managed;
    TRY(managed_read(view, plan_kinds[item->kind].managed, item->name, &managed, err));
    if (managed.source.writer != 0 && managed.source.writer != plan->source.writer)
        return STATUS_OK;

    item->keeps_tags = item->stored.is_secret;
    item->resets_tags = !item->stored.is_secret;
    if (item->keeps_tags)
        warnings_add(&item->standing, "tags_differ", "/tags",
                     "the secret keeps its tags; add them to the file, or write tags: {} to share it");
    else
        warnings_add(&item->warnings, "tags_differ", "/tags", "the file lacks its tags, so more jobs may use it");
    return STATUS_OK;
}

static enum status read_stored(const struct plan *plan, struct plan_item *item, struct state_view *view,
                               struct error *err)
{
    struct resource resource = {.row = {.version = 0}};
    if (item->kind == PLAN_JOB)
        return read_stored_job(plan, item, view, err);
    const enum status status =
        resource_find(plan->types[item->kind], view, item->name, &plan_caller(plan)->scope, &resource, err);
    if (status)
        return or_absent(status);
    item->job = resource.job;
    item->stored.version = resource.row.version;
    item->stored.created_ms = resource.row.created_ms;
    struct variable variable = {.is_secret = false};
    if (item->kind == PLAN_VARIABLE)
        TRY(variable_look(item->name, resource.row.document, &variable, err));
    item->stored.is_secret = variable_is_masked(&variable);
    return judge_omitted_tags(plan, item, view, resource.row.document, err);
}

/* --- before the dry run --- */

static enum status check_team_right(const struct plan *plan, struct error *err)
{
    const struct caller *caller = plan_caller(plan);
    if (caller->role == ROLE_ADMINISTRATOR || (plan->set.is_blind && scope_is_all(&caller->scope)))
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN, "only an administrator may create, change or delete a team");
}

static bool lacks_executor(const struct plan *plan, const struct plan_item *item)
{
    const struct runner *runner = plan->api->config.runner;
    return item->executor != NULL && runner != NULL && !runner_offers(runner, item->executor);
}

/* Values flow between the jobs of a pipeline, so their checks need the draft, which only this node has. */
static bool needs_draft(const struct plan *plan, const struct plan_item *item)
{
    return item->is_linked && item->has_values && delegate_is_described(plan->api, item->executor);
}

/* Whether the plan reads the document in the response of the dry run. It does not list the fields of the new jobs of a
 * large apply, which would take a third of the time. Deletions come last, and their jobs are compared with the new
 * ones. */
static bool needs_shown_document(const struct plan_step *step)
{
    const struct plan *plan = step->plan;
    if (plan_compares_texts(step))
        return plan->show == SHOW_DOCUMENTS;

    const bool creates_job = step->item->kind == PLAN_JOB && step->item->stored.version == 0 && !step->is_passed;
    const bool deletes = plan->items[plan->count - 1]->text.size == 0;
    const bool is_large_apply = plan->applies && !step->part.is_small;
    return !creates_job || !is_large_apply || deletes;
}

/* A blind caller writes nothing, and may ask for any deployment: first for that of an editor, then of an administrator.
 */
bool plan_check_begin(struct plan_step *step, struct plan_request *ret)
{
    struct plan *plan = step->plan;
    struct plan_item *item = step->item;
    struct state_view view;
    struct error err = {.code = STATUS_OK};
    if (item->action != ACTION_UNCHECKED || !begin_view(plan, &view))
        return false;
    enum status status = read_stored(plan, item, &view, &err);
    const bool is_stored_job = status == STATUS_OK && item->kind == PLAN_JOB && item->stored.version > 0;
    if (is_stored_job && !step->part.is_small)
        status = or_absent(read_marks(plan, item, &view, &err));
    state_view_end(&view);
    const bool is_there = item->stored.version > 0, deletes = item->text.size == 0;
    if (status == STATUS_OK && item->kind == PLAN_TEAM && (deletes || !is_there))
        status = check_team_right(plan, &err);
    if (status)
        plan_refuse(plan, item, &err);
    else if (deletes ? !is_there : is_there && plan->on_conflict == CONFLICT_SKIP)
        item->action = ACTION_SKIP;
    if (item->action != ACTION_UNCHECKED)
        return false;
    const bool is_elsewhere = !deletes && lacks_executor(plan, item);
    step->part.takes_described = is_elsewhere && needs_draft(plan, item);
    step->is_passed = is_elsewhere && !step->part.takes_described;
    step->is_brief = !needs_shown_document(step);
    step->part.draft = plan->draft;
    step->part.teams = plan->has_teams ? &plan->teams : NULL;
    step->part.planned = plan->planned;
    step->part.resets_tags = item->resets_tags;
    step->part.rechecks = plan->rechecks;
    if (plan->set.is_blind || item->kind == PLAN_TEAM)
        ret->caller.role = item->kind == PLAN_TEAM || item->is_denied_to_editors ? ROLE_ADMINISTRATOR : ROLE_EDITOR;
    plan_describe_request(step, ret);
    return true;
}

/* --- a refusal --- */

/* The item that a field error reports as missing; NULL: none. */
static const struct plan_item *find_missed(const struct plan *plan, const cJSON *error)
{
    const struct message_subject subject = subject_read(error);
    const char *noun = subject.kind, *name = subject.name;
    if (!json_has_string(error, "cause", "reference_missing") || noun == NULL)
        return NULL;
    for (enum plan_kind kind = 0; kind < PLAN_KIND_COUNT; kind++)
        if (strcmp(noun, plan_kinds[kind].noun) == 0)
            return plan_find_named(plan, kind, name);
    return NULL;
}

/* The draft lacks a document that the plan has. Returns the real cause, or NULL. */
static const char *explain_missed(const struct plan_item *item, const struct plan_item *missed, struct buffer *out)
{
    const char *cause = NULL;
    if (missed->action == ACTION_REFUSE) {
        cause = "reference_refused";
        buffer_appendf(out, "needs the %s \"%s\"; correct that first", plan_kinds[missed->kind].noun, missed->name);
    } else if (missed->is_renamed) {
        cause = "reference_renamed";
        buffer_appendf(out, "the plan renames the job \"%s\" to \"%s\"", missed->previous_name, missed->name);
    } else if (missed->kind == PLAN_JOB && item->node != NULL && item->node->has_cycle && missed->rank >= item->rank) {
        cause = "dependency_cycle";
        buffer_append_string(out, JOB_FILE_CYCLE ": ");
        job_graph_describe_cycle(item->node, out);
    }
    return out->failed ? NULL : cause;
}

static void take_problem(struct plan_step *step, const struct http_response *response, cJSON *problem)
{
    struct plan *plan = step->plan;
    struct buffer text;
    struct error err;
    cJSON *error;
    if (response->status >= 500 && json_get(problem, "errors") == NULL) {
        plan_stop(plan, response->status == 503 ? STATUS_NOT_READY : STATUS_INTERNAL, "%s \"%s\": %s",
                  plan_kinds[step->item->kind].noun, step->item->name, json_get_text(problem, "detail"));
        return;
    }
    if (step->item->kind == PLAN_TEAM && check_team_right(plan, &err) != STATUS_OK) { /* it may name other teams */
        plan_refuse(plan, step->item, &err);
        return;
    }
    buffer_init(&text, JOB_TEXT_MAX);
    cJSON_ArrayForEach(error, json_get(problem, "errors")) {
        const struct plan_item *missed = find_missed(plan, error);
        buffer_clear(&text);
        const char *cause = missed != NULL ? explain_missed(step->item, missed, &text) : NULL;
        if (cause == NULL)
            continue;
        (void)cJSON_SetValuestring(json_get(error, "cause"), cause); /* without memory, the old texts stay */
        (void)cJSON_SetValuestring(json_get(error, "message"), text.data);
        cJSON_DeleteItemFromObjectCaseSensitive(problem, "detail");
    }
    buffer_clear(&text);
    json_print(&text, problem);
    step->item->problem = text.failed ? NULL : plan_copy_detail(plan, buffer_bytes(&text));
    step->item->action = ACTION_REFUSE;
    buffer_deinit(&text);
}

/* --- a success --- */

static void show_stored(struct plan *plan, struct plan_item *item, struct state_view *view)
{
    const struct resource_reader reader = {.plugin = PLUGIN_READER_KNOWN, .scope = plan_caller(plan)->scope};
    struct resource resource;
    struct buffer shown;
    struct job_row row;
    struct error ignored; /* the answer has only the name */
    buffer_init(&shown, API_ANSWER_MAX);
    const enum status status = item->kind == PLAN_JOB
                                   ? state_get_job(view, &item->job, &row, &ignored)
                                   : plan->types[item->kind]->get(view, item->name, &resource, &ignored);
    if (status == STATUS_OK &&
        (item->kind == PLAN_JOB ? job_write(plan->api, plan_caller(plan), view, &item->job, &row, &shown, &ignored)
                                : resource_write(plan->api, view, plan->types[item->kind], item->name, &resource,
                                                 &reader, &shown, &ignored)) == STATUS_OK) {
        if (item->action == ACTION_DELETE && item->kind == PLAN_JOB) {
            plan_warn_of_deletion(plan, item, view, buffer_bytes(&shown));
            plan_keep_looks(plan, item, buffer_bytes(&shown));
        } else if (item->action != ACTION_DELETE && !plan->set.is_blind) {
            plan_keep_shown(plan, item, buffer_bytes(&shown), plan->show == SHOW_DOCUMENTS && item->document == NULL);
        }
    }
    buffer_deinit(&shown);
}

static enum status check_scope(const struct plan *plan, const struct plan_item *item, const cJSON *answer,
                               struct error *err)
{
    char text[SCOPE_TEXT_SIZE];
    const struct scope *scope = &plan_caller(plan)->scope;
    if (!plan->set.is_blind || item->kind != PLAN_JOB || scope_has_document(scope, answer))
        return STATUS_OK;
    return error_set(err, STATUS_FORBIDDEN, "the job would be outside of the scope of your token: %s",
                     scope_text(scope, text));
}

static enum status check_change(struct plan_step *step, struct state_view *view, const cJSON *answer,
                                struct bytes written, struct error *err)
{
    const struct plan *plan = step->plan;
    struct plan_item *item = step->item;
    if (step->part.is_read_only && !scope_is_all(&plan_caller(plan)->scope)) /* only a blind caller gets here */
        return error_set(
            err, STATUS_FORBIDDEN,
            "it also serves jobs outside of the scope of your token, so a deployment with this scope cannot change it");
    item->is_denied_to_editors |= step->part.is_read_only;
    if (item->kind == PLAN_JOB && item->action == ACTION_UPDATE)
        TRY(plan_warn_of_losses(step, view, written, err));
    if (item->action == ACTION_UPDATE && plan->on_conflict == CONFLICT_FAIL)
        return error_set(err, STATUS_EXISTS, "exists already%s",
                         item->has_other_secret ? ", and its secrets differ" : " and is different");
    const enum status status =
        item->kind == PLAN_TEAM ? check_team_right(plan, err) : check_scope(plan, item, answer, err);
    return status ? status : plan_draft_enter_team(step, err);
}

static enum plan_action judge(struct plan_step *step, struct state_view *view, const struct http_response *response,
                              const cJSON *answer)
{
    struct plan_item *item = step->item;
    const bool has_etag =
        response->headers.size > 0 && memmem(response->headers.data, response->headers.size, "ETag:", 5) != NULL;
    if (item->text.size == 0)
        return ACTION_DELETE;
    if (step->is_brief && item->stored.version == 0)
        return ACTION_CREATE;
    if (has_etag && !step->is_passed)
        return ACTION_UNCHANGED;
    const bool looks_different = plan_compare(step, view, answer);
    if (item->stored.version == 0)
        return ACTION_CREATE;
    if (looks_different)
        return ACTION_UPDATE;
    item->has_other_secret = !has_etag && !step->plan->set.is_blind;
    return item->has_other_secret ? ACTION_UPDATE : ACTION_UNCHANGED;
}

/* Returns the document after a successful dry run. That of a brief step has its secrets, and is empty if the job does
 * not change. */
static struct bytes written_by(const struct plan_step *step, const struct http_response *response)
{
    return step->is_brief ? buffer_bytes(&step->part.document) : response->body;
}

/* `view` is NULL for a prepared new job, which depends on nothing in the state. */
static void take_success(struct plan_step *step, struct state_view *view, const struct http_response *response,
                         const cJSON *answer, const struct warnings *old)
{
    struct plan *plan = step->plan;
    struct plan_item *item = step->item;
    struct error err = {.code = STATUS_OK};
    const struct bytes written = written_by(step, response);
    item->is_read_only =
        step->part.is_read_only || (item->kind == PLAN_TEAM && check_team_right(plan, &err) != STATUS_OK);
    item->action = judge(step, view, response, answer);
    item->gets_tags = step->part.gets_tags;
    if (plan->has_record && item->text.size > 0 && (item->declares || !is_secret(item, response->body)))
        item->fingerprint = plan_fingerprint(item);
    if (item->action == ACTION_CREATE && item->finished_times != 0 &&
        item->finished_times == source_hash_times(written)) {
        item->action = ACTION_SKIP;
        warnings_add(
            &item->standing, "job_has_finished", "",
            "it has finished and was deleted; remove it from the files, or change its schedule to run it again");
        return;
    }
    const bool is_put = item->action == ACTION_CREATE || item->action == ACTION_UPDATE;
    enum status status = plan_check_taking(plan, item, view, &err);
    if (status == STATUS_OK && is_put)
        status = check_change(step, view, answer, written, &err);
    const bool keeps_job = item->kind == PLAN_JOB && item->stored.version > 0 && item->action != ACTION_DELETE;
    if (status == STATUS_OK && keeps_job && view != NULL)
        status = plan_check_parameters(step, view, written, &err);
    if (status) {
        plan_refuse(plan, item, &err);
        return;
    }
    if (is_put || plan->rechecks)
        plan_take_warnings(plan, item, answer, old);
    /* A prepared job has no lock and no URL, and the plan deletes no job that a new one could resemble. */
    const bool needs_search = is_put && item->prepared == NULL;
    if (needs_search && item->kind == PLAN_JOB)
        plan_keep_looks(plan, item, written);
    if (keeps_job)
        plan_warn_of_disabled(item, view);
    item->gets_ping_url =
        needs_search && document_member(written, "ping").size > 0 && json_get(answer, "ping_url") == NULL;
    item->gets_hook_url =
        needs_search && document_member(written, "hook").size > 0 && json_get(answer, "hook_url") == NULL;
    if (plan->show == SHOW_DOCUMENTS && !plan->applies && (is_put || (plan->rechecks && item->text.size > 0)))
        item->document = plan_copy_detail(plan, response->body);
    if (item->action == ACTION_DELETE || (item->action == ACTION_UNCHANGED && plan->show != SHOW_CHANGES))
        show_stored(plan, item, view);
    if (plan_item_is_change(item))
        plan_draft_change(step, view);
    if (item->stored.version > 0) /* last, because the draft has no sources */
        plan_check_source(plan, item, view);
    if (plan_item_is_change(item))
        plan_compare_deployed(plan, item, response->body);
}

/* With a single node, the home is no news. */
static void take_home(const struct plan_step *step)
{
    if (step->part.home[0] == '\0')
        return;

    struct cluster_status cluster;
    cluster_status_get(step->plan->api->config.cluster, &cluster);
    if (cluster.member_count > 1)
        memcpy(step->item->home, step->part.home, sizeof step->item->home);
}

void plan_check_end(struct plan_step *step, const struct http_response *response)
{
    struct state_view view;
    struct error err;
    struct warnings old;
    cJSON *answer = NULL;
    warnings_init(&old);
    const bool is_empty = response->body.size == 0 || (step->is_brief && response->body.size == strlen("{}"));
    if (!is_empty && json_parse(response->body.data, response->body.size, &answer, &err) != STATUS_OK) {
        plan_stop(step->plan, STATUS_NO_MEMORY, "out of memory");
    } else if (response->status == 403 && step->plan->set.is_blind && !step->item->is_denied_to_editors) {
        step->repeats = step->item->is_denied_to_editors = true;
    } else if (response->status >= 300) {
        take_problem(step, response, answer);
    } else {
        plan_find_old_warnings(step->plan, step->item, answer, written_by(step, response), &old);
        take_home(step);
        plan_prepare(step);
        if (step->item->prepared != NULL && step->item->stored.version == 0) {
            take_success(step, NULL, response, answer, &old);
        } else if (begin_view(step->plan, &view)) {
            take_success(step, &view, response, answer, &old);
            state_view_end(&view);
        }
    }
    warnings_deinit(&old);
    cJSON_Delete(answer);
}
