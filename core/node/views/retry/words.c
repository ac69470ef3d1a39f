#include "node/views/retry/words.h"

#include "model/lineage.h"
#include "model/scope.h"
#include "model/each/shapes.h"
#include "node/views/backfill/joins.h"
#include "node/views/private_params.h"
#include "node/views/problems.h"
#include "node/views/retry/warnings.h"
#include "state/calls/calls.h"
#include "state/problems/counting.h"
#include "state/restore/rows.h"
#include "state/rounds/conditions.h"
#include "state/sets/items.h"

enum { LINE_MAX_BYTES = 2048 };

void plan_words_init(struct plan_words *words)
{
    warnings_init(&words->lines);
    warnings_init(&words->warnings);
    words->line_count = 0;
    words->reader = NULL;
    words->backfilled = words->followed = words->placed = 0;
}

void plan_words_deinit(struct plan_words *words)
{
    warnings_deinit(&words->lines);
    warnings_deinit(&words->warnings);
}

void plan_words_append(const struct plan_words *words, struct buffer *object)
{
    if (object->failed != STATUS_OK)
        return;
    object->size--; /* removes the closing brace */
    buffer_append_string(object, ",\"plan\":[");
    buffer_append(object, words->lines.texts.data, words->lines.texts.size);
    if (words->line_count > PLAN_LINES_MAX)
        buffer_appendf(object, ",\"and %u more\"", words->line_count - PLAN_LINES_MAX);
    buffer_append_string(object, "],\"plan_details\":[");
    buffer_append(object, words->lines.details.data, words->lines.details.size);
    buffer_append_string(object, "]}");
    warnings_append(&words->warnings, object);
}

static void add_line(struct plan_words *words, const char *subject, const char *rest)
{
    if (words->line_count++ < PLAN_LINES_MAX)
        warnings_add(&words->lines, "step", "", "%s %s", subject, rest);
}

/* --- warnings --- */

enum status find_skipping_state(const struct health_reader *reader, struct round_reader *r, uint64_t serial,
                                const char **ret)
{
    struct job_spec spec;
    struct job_row job;
    *ret = NULL;
    enum status status = state_get_spec(r->view, serial, &spec, r->err);
    if (status || (status = state_get_job(r->view, &spec.id, &job, r->err)))
        return or_absent(status);
    const bool waits = step_needs_own_run(r->round.row.trigger, &spec.rules);
    if (!spec.enabled)
        *ret = "disabled";
    else if (!waits && reader != NULL && health_is_paused(reader, job.document, NULL))
        *ret = "paused";
    return STATUS_OK;
}

enum status plan_words_add_disabled_steps(struct plan_words *words, struct state_view *view, uint64_t serial,
                                          struct error *err)
{
    enum { NAMED_MAX = 10 };
    struct lineage below;
    struct job_spec spec;
    uint32_t named = 0;
    if (words->followed == serial)
        return STATUS_OK;
    words->followed = serial;
    lineage_init(&below, view, &children_table);
    lineage_add_links(&below, serial);
    for (const struct relative *at = NULL; named < NAMED_MAX && (at = lineage_next(&below, at)) != NULL;) {
        if (!lineage_read(&below, at->serial, &spec) || spec.enabled)
            continue;
        named++;
        warnings_add(&words->warnings, "step_skipped", "", "%s is disabled, so its step is skipped",
                     scope_has_job(view, at->serial, words->reader->scope) ? spec.name : "a job outside of your scope");
    }
    const bool has_failed = below.status != STATUS_OK && below.status != STATUS_TOO_MANY; /* the nearest ones count */
    const enum status status = has_failed ? lineage_error(&below, err) : STATUS_OK;
    lineage_deinit(&below);
    return status;
}

enum status warn_of_restore(struct warnings *warnings, struct state_view *view, const char *job, int64_t found_ms,
                            struct error *err)
{
    struct restores restores;
    const enum status status = state_get_restores(view, &restores, err);
    if (!status && restores.count > 0 && found_ms < restores_newest_ms(&restores))
        warnings_add_about(
            warnings, "may_repeat_work", "", SUBJECT("job", job),
            "the cluster was restored from a snapshot since; the old cluster may have done this work of %s", job);
    return status;
}

static void warn_of_next_date(struct warnings *warnings, const struct job_spec *spec)
{
    if (spec->enabled && spec_is_dated(spec))
        warnings_add_about(warnings, "may_repeat_work", "", SUBJECT("job", spec->name),
                           "a retry does not count towards max_runs, so %s runs again at its next due time; to prevent "
                           "that: chronosctl job disable %s",
                           spec->name, spec->name);
}

static enum status warn_of_own_disabling(struct warnings *warnings, struct state_view *view,
                                         const struct job_spec *spec, struct error *err)
{
    struct job_marks marks = {.flags = 0};
    const bool is_one_time = spec->schedule_count == 1 && spec_is_one_off(spec);
    if (spec->enabled || is_one_time)
        return STATUS_OK;

    const enum status status = state_get_marks(view, spec->serial, &marks, err);
    if (!status && (marks.flags & MARKS_DISABLED_ITSELF) != 0)
        warnings_add_about(warnings, "stays_disabled", "", SUBJECT("job", spec->name),
                           "%s has disabled itself, and stays disabled; enable it with job enable", spec->name);
    return status;
}

enum status plan_words_add_joins(struct plan_words *words, struct round_reader *r)
{
    const uint64_t first = (uint64_t)r->round.row.first;
    if (r->round.row.trigger != TRIGGER_BACKFILL || words->backfilled == first)
        return STATUS_OK;
    words->backfilled = first;
    return warn_of_left_out_joins(&words->warnings, r->view, first, r->scope, r->err);
}

void warn_of_later_success(struct warnings *warnings, const char *job)
{
    warnings_add_about(warnings, "may_overwrite_newer", "", SUBJECT("job", job),
                       "%s has succeeded for a later time; this older work may overwrite that result", job);
}

enum status warn_of_old_version(struct warnings *warnings, struct state_view *view, uint64_t serial, uint32_t version,
                                const char *advice, struct error *err)
{
    struct job_spec spec;
    bool has_changed = false;
    enum status status = state_job_has_changed(view, serial, version, &has_changed, err);
    if (status || !has_changed || (status = state_get_spec(view, serial, &spec, err)))
        return status;
    warnings_add_about(warnings, "old_version_runs", "", SUBJECT("job", spec.name),
                       "%s has changed since: this runs version %u, and the job has version %u; %s", spec.name, version,
                       spec.version, advice);
    return STATUS_OK;
}

static void warn_of_run(struct warnings *warnings, const char *job, const struct repeated_work *work)
{
    const struct counted_hosts *lost = &work->hosts->lost;
    if (work->is_overtaken)
        warn_of_later_success(warnings, job);
    if (lost->count > 0 && work->repeat == REPEAT_MISSING)
        warnings_add_about(warnings, "needs_include_lost", "", SUBJECT("job", job),
                           "%s is left out on %s, where it may have been done; --include-lost repeats it", job,
                           lost->names);
    else if (work->is_lost)
        warnings_add_about(warnings, "may_repeat_work", "", SUBJECT("job", job),
                           "the result of %s%s%s is unknown, so its work may be done twice", job,
                           lost->count > 0 ? " on " : "", lost->names);
    if (work->hosts->absent > 0)
        warnings_add_about(warnings, "hosts_offline", "", SUBJECT("job", job),
                           "%u of the hosts of %s %s offline; the run fails unless they return in time",
                           work->hosts->absent, job, work->hosts->absent == 1 ? "is" : "are");
}

/* --- lines --- */

static void append_places(const struct job_spec *spec, const struct repeated_work *work, struct buffer *out)
{
    const struct missing_hosts *hosts = work->hosts;
    const bool has_lost = work->repeat == REPEAT_MISSING_AND_LOST && hosts->lost.count > 0;
    const uint32_t count = hosts->lacking.count + (has_lost ? hosts->lost.count : 0);
    if (count > 0) {
        buffer_appendf(out, " on %u host%s: %s%s%s", count, count == 1 ? "" : "s", hosts->lacking.names,
                       has_lost && hosts->lacking.count > 0 ? ", " : "", has_lost ? hosts->lost.names : "");
    } else if (work->has_only_hosts && spec->rules.hosts.size > 0) {
        buffer_append_string(out,
                             spec->rules.on_all_hosts ? " on the hosts of its trigger" : " on a host of its trigger");
    } else if (spec->rules.on_all_hosts) {
        buffer_append_string(out, " on all hosts");
    } else if (spec->placement == PLACEMENT_ALL && work->repeat != REPEAT_EVERYWHERE && work->nodes[0] != '\0') {
        buffer_appendf(out, " on %.*s", (int)strlen(work->nodes) - 1, work->nodes);
    } else if (spec->placement == PLACEMENT_ALL) {
        buffer_append_string(out, " on all nodes");
    }
}

static void add_change(struct plan_words *words, const struct job_spec *spec)
{
    warnings_add_about(&words->lines, "uses_new_version", "", SUBJECT("job", spec->name),
                       "%s has changed since its run; the present version %u runs", spec->name, spec->version);
}

/* The advice of a list of problems shows no warnings, and could not afford to read all hosts for each problem. */
static enum status add_missing_host(struct plan_words *words, struct state_view *view, uint64_t serial,
                                    struct error *err)
{
    const bool is_for_list = words->reader != NULL && words->reader->advice_work != NULL;
    if (is_for_list || words->placed == serial)
        return STATUS_OK;
    words->placed = serial;
    return warn_of_no_host(&words->warnings, view, serial, err);
}

/* Whether the work is a manual run, and its line needs no word about values, machines or an approval. */
static bool is_plain_manual_run(struct state_view *view, const struct job_spec *spec, const struct repeated_work *work)
{
    const bool has_values = work->params.size > 0 || work->has_overrides;
    const bool has_machines = work->has_only_hosts || spec->rules.on_all_hosts || spec->placement == PLACEMENT_ALL;
    const bool needs_approval = spec->rules.approval_role != 0 || work->needs_approval;
    const bool needs_words = has_values || has_machines || needs_approval;
    if (needs_words)
        return false;

    struct execution_row run;
    struct error ignored; /* retention may have deleted the run */
    const enum status status = state_get_execution(view, &work->execution, &run, &ignored);
    return status == STATUS_OK && run.trigger == TRIGGER_MANUAL;
}

enum status plan_words_add_run(struct plan_words *words, struct state_view *view, const struct scope *scope,
                               const struct repeated_work *work, struct error *err)
{
    struct problem problem = {.key.kind = PROBLEM_WORK};
    char about[PROBLEM_ABOUT_SIZE];
    struct buffer subject, rest;
    struct job_spec spec;
    visible_params_describe((struct param_reader){view, scope, work->serial}, work->params, problem.values,
                            sizeof problem.values);
    enum status status = state_get_spec(view, work->serial, &spec, err);
    if (status)
        return or_absent(status);
    problem_about(&problem, work->due_ms, true, about);
    buffer_init(&subject, LINE_MAX_BYTES);
    buffer_init(&rest, LINE_MAX_BYTES);
    problem_subject(spec.name, about, "", &subject);
    buffer_append_string(
        &rest, spec.rules.approval_role != 0 || work->needs_approval ? "waits for approval, then runs" : "runs");
    buffer_append_string(&rest, work->has_overrides ? " with the config of its trigger" : "");
    append_places(&spec, work, &rest);
    const char *code = is_plain_manual_run(view, &spec, work) ? "repeats_manual_run" : "step";
    if (subject.failed || rest.failed)
        status = error_no_memory(err);
    else if (words->line_count++ < PLAN_LINES_MAX)
        warnings_add_about(&words->lines, code, "", SUBJECT("job", spec.name), "%s %s", subject.data, rest.data);
    if (work->is_changed && words->line_count <= PLAN_LINES_MAX)
        add_change(words, &spec);
    warn_of_run(&words->warnings, spec.name, work);
    if (spec.rules.reboots && work->hosts->lost.count > 0)
        warnings_add_about(&words->warnings, "waits_for_reboot", "", SUBJECT("job", spec.name),
                           "a host that is not back from its reboot keeps its place in at_once, so this run of %s may "
                           "wait for %s; run give-up or host delete ends that",
                           spec.name, work->hosts->lost.names);
    if (!status)
        warn_of_next_date(&words->warnings, &spec);
    const int64_t found_ms = id_is_zero(&work->execution) ? work->due_ms : id_time_ms(&work->execution);
    if (!status && !(status = warn_of_own_disabling(&words->warnings, view, &spec, err)))
        status = warn_of_restore(&words->warnings, view, spec.name, found_ms, err);
    buffer_deinit(&subject);
    buffer_deinit(&rest);
    return status ? status : add_missing_host(words, view, work->serial, err);
}

/* --- failed calls --- */

static bool note_call(void *arg, const struct call *call)
{
    *(bool *)arg = id_is_zero(&call->execution);
    return !*(bool *)arg;
}

struct repeated_calls {
    struct warnings *warnings;
    struct bytes keys;
};

static bool warn_of_running_call(void *arg, const struct call *call)
{
    const struct repeated_calls *repeated = arg;
    if (texts_have(repeated->keys, call->key))
        warnings_add(repeated->warnings, "call_key_in_use", "",
                     "another call with the key %s has started; this repeats the failed one, with its old values",
                     call->key);
    return true;
}

enum status plan_words_add_calls(struct plan_words *words, struct state_view *view, uint64_t serial, struct bytes keys,
                                 struct error *err)
{
    struct problem_owner owner;
    struct job_spec spec;
    enum status status = problem_owner_read(words->reader, view, serial, &owner, err);
    if (status || (status = state_get_spec(view, serial, &spec, err)))
        return status;
    if (!spec.enabled || owner.switched.state == HEALTH_PAUSED)
        warnings_add_about(&words->warnings, "calls_wait", "", SUBJECT("job", spec.name), "%s is %s, so its calls wait",
                           spec.name, spec.enabled ? "paused" : "disabled");
    if (spec.rules.calls_dependents)
        status = plan_words_add_disabled_steps(words, view, serial, err);
    if (!status)
        status = state_list_calls(view, &(struct call_query){.serial = serial, .status = CALL_RUNNING},
                                  warn_of_running_call, &(struct repeated_calls){&words->warnings, keys}, err);
    for (const char *key = NULL; !status && (key = texts_next(keys, key)) != NULL;) {
        struct call_query query = {.serial = serial, .status = CALL_WAITING, .key = key};
        bool waits = false;
        status = state_list_calls(view, &query, note_call, &waits, err);
        if (waits)
            warnings_add(&words->warnings, "call_key_in_use", "",
                         "a newer call with the key %s waits; this repeats the failed one, with its old values", key);
    }
    return status;
}

/* --- a resume --- */

/* A step that had no run has the values of the round. */
static enum status copy_params(struct round_reader *r, uint64_t serial, struct bytes corrected, struct buffer *ret)
{
    struct bytes params;
    const enum status status = state_get_work_params(r->view, &r->round, serial, &params, r->err);
    if (!status)
        values_merge(corrected, params, ret);
    return status;
}

static enum status add_running_step(struct plan_words *words, struct round_reader *r, const struct resume_step *planned,
                                    const struct correction *correction)
{
    struct missing_hosts hosts = {.done = 0};
    struct step_row step;
    struct buffer params;
    uint64_t serial;
    enum status status = state_next_step(r->view, &r->round, planned->serial - 1, &serial, &step, r->err);
    if (!status && planned->repeat != REPEAT_EVERYWHERE)
        status = state_count_hosts_of_step(r->view, &r->round, serial, &step, &hosts, r->err);
    if (status)
        return status;
    buffer_init(&params, ENTRY_SIZE_MAX);
    status = copy_params(r, serial, correction->after, &params);
    const struct repeated_work work = {.serial = serial,
                                       .due_ms = step.scheduled_ms,
                                       .params = buffer_bytes(&params),
                                       .needs_approval = correction->approval_role != 0,
                                       .repeat = planned->repeat,
                                       .hosts = &hosts,
                                       .nodes = step.nodes,
                                       .execution = step.execution,
                                       .is_lost = planned->is_lost,
                                       .is_changed = planned->is_changed,
                                       .is_overtaken = planned->is_overtaken};
    if (!status)
        status = plan_words_add_run(words, r->view, r->scope, &work, r->err);
    buffer_deinit(&params);
    if (status || !planned->lacks_items)
        return status;

    struct job_spec spec;
    TRY(state_get_spec(r->view, serial, &spec, r->err));
    warnings_add_about(&words->warnings, "step_ran_without_work", "", SUBJECT("job", spec.name),
                       "%s runs without the items that were dismissed, cancelled or done by a later round; their "
                       "entries have no value",
                       spec.name);
    return STATUS_OK;
}

static void add_items(struct plan_words *words, const struct job_spec *spec, const struct resume_step *step)
{
    const uint32_t resumed = step->item_count - step->late_count;
    if ((resumed > 0 || step->late_count == 0) && words->line_count++ < PLAN_LINES_MAX)
        warnings_add_about(&words->lines, "step", "", SUBJECT("job", spec->name), "%s resumes for %u item%s",
                           spec->name, resumed, resumed == 1 ? "" : "s");
    if (step->late_count > 0 && words->line_count++ < PLAN_LINES_MAX)
        warnings_add_about(&words->lines, "step", "", SUBJECT("job", spec->name),
                           "%s is marked as done for %u item%s whose lost run has succeeded", spec->name,
                           step->late_count, step->late_count == 1 ? "" : "s");
    if (step->is_changed && words->line_count <= PLAN_LINES_MAX)
        add_change(words, spec);
    if (step->is_overtaken)
        warn_of_later_success(&words->warnings, spec->name);
    if (step->is_lost)
        warnings_add_about(&words->warnings, "may_repeat_work", "", SUBJECT("job", spec->name),
                           "the result of %s is unknown for some items, so their work may be done twice", spec->name);
}

static enum status add_other_step(struct plan_words *words, struct round_reader *r, const struct resume_step *step)
{
    struct job_spec spec;
    const char *state;
    enum status status = state_get_spec(r->view, step->serial, &spec, r->err);
    if (status || (status = find_skipping_state(words->reader, r, step->serial, &state)))
        return or_absent(status);
    if (step->action == RESUME_FOLLOW && state != NULL) {
        warnings_add_about(&words->warnings, "step_skipped", "", SUBJECT("job", spec.name),
                           "%s is %s, so its step is skipped", spec.name, state);
        return STATUS_OK;
    }
    if (step->action == RESUME_ITEMS) {
        add_items(words, &spec, step);
        return STATUS_OK;
    }
    if (step->action == RESUME_KEEP) {
        warnings_add_about(&words->warnings, "needs_include_lost", "", SUBJECT("job", spec.name),
                           "%s is left out, because it may have been done; --include-lost repeats it", spec.name);
        return STATUS_OK;
    }
    add_line(words, spec.name, step->action == RESUME_FOLLOW ? "follows its parents" : "is marked as done");
    if (step->action == RESUME_FOLLOW && step->is_changed && words->line_count <= PLAN_LINES_MAX)
        add_change(words, &spec);
    if (step->action == RESUME_FOLLOW && step->is_overtaken)
        warn_of_later_success(&words->warnings, spec.name);
    return STATUS_OK;
}

/* The steps that keep their results may have made something that the cleanup has removed. */
static enum status warn_of_cleanup(struct plan_words *words, struct round_reader *r, const struct resume_plan *plan,
                                   uint64_t serial)
{
    const struct resume_step *first = resume_plan_find(plan, (uint64_t)r->round.row.first);
    char round[ID_TEXT_SIZE];
    struct job_spec cleanup, top;
    struct step_row step;
    enum status status = state_get_spec(r->view, serial, &cleanup, r->err);
    if (status || !cleanup.rules.is_cleanup ||
        (status = state_get_step(r->view, &r->round.id, serial, &step, r->err)) || !step_has_started(&step))
        return or_absent(status);
    if (first == NULL || first->action == RESUME_RUN) {
        add_line(words, cleanup.name, "has already run in this round (on: always), and runs again at the end");
        return STATUS_OK;
    }
    if (!scope_has_job(r->view, first->serial, r->scope)) {
        warnings_add(&words->warnings, "cleanup_has_run", "",
                     "%s has already run in this round (on: always), and may have undone the work of earlier steps",
                     cleanup.name);
        return STATUS_OK;
    }
    if ((status = state_get_spec(r->view, first->serial, &top, r->err)))
        return or_absent(status);
    id_format(EXECUTION_ID_PREFIX, &r->round.id, round);
    warnings_add(&words->warnings, "cleanup_has_run", "",
                 "%s has already run in this round (on: always), and may have undone the work of earlier steps; to "
                 "repeat those too: chronosctl round retry %s --from %s",
                 cleanup.name, round, top.name);
    return STATUS_OK;
}

/* Names the steps of the parent round that gather this item, because the retry decides them again. */
static enum status add_gathering_steps(struct plan_words *words, struct round_reader *r)
{
    enum status status = STATUS_OK;
    struct rows rows = rows_of(r->view, KEY(&steps_table, &r->round.row.parent), r->err);
    while (status == STATUS_OK && rows_next_key(&rows)) {
        struct job_spec spec;
        uint64_t fan_out = 0;
        status = state_get_spec(r->view, key_number(&rows.key, 1), &spec, r->err);
        if (status == STATUS_OK && spec.rules.gathers)
            status = fan_out_find_above(r->view, spec.serial, &fan_out, r->err);
        if (status == STATUS_OK && fan_out == (uint64_t)r->round.row.first)
            add_line(words, spec.name, "follows, after all items");
        status = or_absent(status);
    }
    return rows_end(&rows, status);
}

enum status plan_words_add_resume(struct plan_words *words, struct round_reader *r, const struct resume_plan *plan,
                                  const struct correction *correction)
{
    const struct resume_step *const end = plan->steps + plan->count;
    struct correction stored = {.approval_role = 0};
    if (r->round.row.is_corrected)
        TRY(row_get(r->view, KEY(&corrections_table, &r->round.id), &stored, r->err));

    enum status status = STATUS_OK;
    for (const struct resume_step *step = plan->steps; step < end && !status; step++)
        if (step->action == RESUME_RUN)
            status = add_running_step(words, r, step, correction != NULL ? correction : &stored);
    for (const struct resume_step *step = plan->steps; step < end && !status; step++)
        if (step->action != RESUME_RUN && (step->action != RESUME_KEEP || step->is_lost))
            status = add_other_step(words, r, step);
    for (const struct resume_step *step = plan->steps; step < end && !status; step++)
        if (step->action == RESUME_FOLLOW)
            status = warn_of_cleanup(words, r, plan, step->serial);
    if (!status && round_is_item(&r->round.row))
        status = add_gathering_steps(words, r);
    return status ? status : plan_words_add_joins(words, r);
}
