/* Plans one piece of missing work: a resume of its round, or a new run. */
#include <stdio.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/messages/cause.h"
#include "model/scope.h"
#include "node/job/repeats.h"
#include "node/job/version.h"
#include "node/views/retry/items.h"
#include "node/views/retry/plan_internal.h"
#include "state/sets/items.h"
#include "state/hosts/match.h"
#include "state/problems/classes.h"
#include "state/retention/history.h"
#include "state/restore/strays.h"
#include "state/rows/members.h"
#include "state/runs/ended.h"
#include "state/sets/sets.h"
#include "state/sources/jobs_file.h"
#include "state/values/params.h"

struct retry_action *plan_add_action(struct retry_plan *plan)
{
    if (!ARRAY_RESERVE(&plan->actions, &plan->capacity, plan->count + 1))
        return NULL;
    struct retry_action *action = &plan->actions[plan->count++];
    *action = (struct retry_action){.kind = RETRY_RESUME};
    buffer_init(&action->command, ENTRY_SIZE_MAX);
    buffer_init(&action->params, ENTRY_SIZE_MAX);
    buffer_init(&action->overrides, ENTRY_SIZE_MAX);
    buffer_init(&action->only_hosts, ENTRY_SIZE_MAX);
    buffer_init(&action->outputs, ENTRY_SIZE_MAX);
    return action;
}

/* --- work that is certain to fail --- */

enum status check_not_retired(struct state_view *view, const struct job_spec *spec, struct error *err)
{
    struct job_row job;
    TRY(state_get_job(view, &spec->id, &job, err));
    if (!jobs_file_has_retired(job.document))
        return STATUS_OK;
    return error_set_cause(
        err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
        "the job %s was removed from the file of chronos --jobs; add it again, or dismiss the problem", spec->name);
}

static enum status check_job(struct state_view *view, uint64_t serial, struct error *err)
{
    struct job_marks marks;
    struct job_spec spec;
    enum status status = state_get_marks(view, serial, &marks, err);
    if (status || (status = state_get_spec(view, serial, &spec, err)))
        return or_absent(status);
    if (spec.rules.ping_grace_ms > 0)
        return error_set_cause(err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
                               "the job %s runs elsewhere, so Chronos cannot run it again", spec.name);
    if ((marks.flags & MARKS_IS_QUARANTINED) != 0)
        return error_set_cause(err, STATUS_CONFLICT, "job_quarantined", SUBJECT("job", spec.name),
                               "the job %s is quarantined, because its runs crashed their executor; enable it first",
                               spec.name);
    return check_not_retired(view, &spec, err);
}

/* Only a first job: the others may get a value from a job above them. */
static enum status check_params(const struct job_spec *spec, struct bytes params, struct error *err)
{
    struct value value;
    for (const char *name = NULL; (name = texts_next(spec->rules.param_names, name)) != NULL;)
        if (spec->rules.depends_count == 0 && !values_find(params, name, &value) &&
            !values_find(spec->rules.params, name, &value))
            return error_set_cause(
                err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
                "the job %s has a new parameter %s without a default; give it one, or trigger the job", spec->name,
                name);
    return STATUS_OK;
}

enum status check_old_values(struct retry_planner *p, uint64_t serial, struct bytes values)
{
    if (values.size == 0)
        return STATUS_OK;
    auto_buffer struct buffer copy = {.limit = ENTRY_SIZE_MAX};
    buffer_append(&copy, values.data, values.size);
    if (copy.failed)
        return error_no_memory(p->err);

    struct job_spec spec;
    TRY(state_get_spec(p->view, serial, &spec, p->err));
    if (spec.rules.param_names.size == 0)
        return STATUS_OK;
    struct job_row job;
    TRY(state_get_job(p->view, &spec.id, &job, p->err));
    struct params *params = NULL;
    TRY(params_of_document(job.document, &params, p->err));

    enum status status = STATUS_OK;
    for (struct value value = {.name = NULL}; !status && values_next(buffer_bytes(&copy), &value);)
        status = or_absent(params_check(params, &value, p->err));
    params_free(params);
    if (status != STATUS_INVALID)
        return status;

    const struct error cause = *p->err;
    return error_set_cause(p->err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
                           "the job %s refuses a value of this work; allow it again, or correct it (retry -p): %s",
                           spec.name, cause.message);
}

static enum status check_step_params(struct round_reader *r, uint64_t serial)
{
    struct job_spec spec;
    struct buffer params;
    struct bytes stored;
    enum status status = state_get_step_params(r->view, &r->round, serial, &stored, r->err);
    if (status)
        return status;
    buffer_init(&params, ENTRY_SIZE_MAX);
    buffer_append(&params, stored.data, stored.size);
    status = params.failed ? error_no_memory(r->err) : state_get_spec(r->view, serial, &spec, r->err);
    if (!status)
        status = check_params(&spec, buffer_bytes(&params), r->err);
    buffer_deinit(&params);
    return or_absent(status);
}

static enum status check_outputs(struct round_reader *r, const struct resume_request *request,
                                 const struct resume_plan *plan, uint64_t serial)
{
    struct buffer names;
    buffer_init(&names, ENTRY_SIZE_MAX);
    round_find_missing_outputs(r, request, plan, serial, &names);
    const char *name = texts_next(texts_of(&names), NULL);
    const enum status status =
        name == NULL ? STATUS_OK
                     : error_set_cause(r->err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
                                       "a step would fail, because the round lacks the output %s; give it (round retry "
                                       "--with-output %s=VALUE), or repeat the job that writes it (--from)",
                                       name, name);
    buffer_deinit(&names);
    return status;
}

/* The row of a host has only its newest miss, so the run says whether it has missed a single time. */
static enum status ask_single_time(struct retry_planner *p, const struct host_work *work, const struct host_row *host,
                                   enum host_need *ret)
{
    struct problem_time time;
    struct host_run run;
    enum status status = row_get(
        p->view, KEY(&problem_times_table, work->serial, work->values, TIME_SINGLE, work->due_ms), &time, p->err);
    if (status || (status = state_get_host_run(p->view, &work->run, host->serial, &run, p->err)))
        return or_absent(status);
    if (time.event == EVENT_NONE || run.outcome != RUN_SKIPPED)
        return STATUS_OK;

    struct rollout_row rollout;
    status = state_get_rollout(p->view, &work->run, &rollout, p->err);
    if (status)
        return or_absent(status);

    /* A retry selects only hosts that lack the work, so a drain does not excuse them. */
    const bool is_left_out_of_retry = run.reason == REASON_HOST_DRAINING && !id_is_zero(&rollout.failed_of);
    const bool has_missed = reason_class(run.reason) == CLASS_PROBLEM && !host->is_ephemeral;
    if (is_left_out_of_retry || has_missed)
        *ret = HOST_LACKS_WORK;
    return STATUS_OK;
}

/* A host that an earlier retry has skipped for its drain is not among `hosts`, but its problem still has it. */
static enum status find_drained(struct retry_planner *p, const struct host_work *work, const struct job_spec *spec,
                                bool awaits_drained, uint32_t *ret_counted, char ret_name[HOST_NAME_TEXT_SIZE])
{
    struct rows rows = rows_of(p->view, KEY(&hosts_table), p->err);
    struct host_work of_problem = *work;
    struct host_row host;
    enum status status = STATUS_OK;
    if (!awaits_drained)
        of_problem.run = (struct id){{0}};
    while (!status && rows_next(&rows, &host)) {
        enum host_need need = HOST_OWES_NOTHING;
        if (!host.is_draining || !host_matches(&host, spec))
            continue;
        status = state_find_host_need(p->view, work, &host, texts_have(spec->rules.hosts, host.name), &need, p->err);
        *ret_counted += need >= HOST_LACKS_WORK;
        host.is_draining = 0;
        if (!status && need == HOST_OWES_NOTHING)
            status = state_find_host_need(p->view, &of_problem, &host, false, &need, p->err);
        if (!status && need == HOST_OWES_NOTHING)
            status = ask_single_time(p, work, &host, &need);
        if (need >= HOST_LACKS_WORK && ret_name[0] == '\0')
            memcpy(ret_name, host.name, HOST_NAME_TEXT_SIZE);
    }
    return rows_end(&rows, status);
}

enum status check_drained(struct retry_planner *p, const struct host_work *work, const struct missing_hosts *hosts,
                          bool awaits_drained)
{
    char name[HOST_NAME_TEXT_SIZE] = "";
    uint32_t counted = 0;
    struct job_spec spec;
    enum status status = state_get_spec(p->view, work->serial, &spec, p->err);
    if (!status)
        status = find_drained(p, work, &spec, awaits_drained, &counted, name);
    if (!status && name[0] != '\0' && counted == hosts->lacking.count + hosts->lost.count)
        status = error_set(
            p->err, STATUS_CONFLICT,
            "each host that lacks the work of %s is drained, such as %s; end the drain (host drain --undo), or "
            "remove the host, and then retry",
            spec.name, name);
    else if (!status && name[0] != '\0')
        warnings_add_about(&p->plan->words.warnings, "work_left_out", "", SUBJECT("host", name),
                           "%s does not run on drained hosts, such as %s", spec.name, name);
    if (status == STATUS_CONFLICT)
        plan_suggest(p, "host drain %s --undo", name);
    return status;
}

/* --- a resume --- */

/* The step has only the worst result of its nodes. */
static enum status check_lost_nodes(struct round_reader *r, struct resume_step *planned)
{
    struct step_row step;
    uint64_t serial;
    bool is_lost = false;
    enum status status = state_next_step(r->view, &r->round, planned->serial - 1, &serial, &step, r->err);
    if (status || (status = find_lost_node(r->view, serial, &step.execution, step.nodes, &is_lost, r->err)))
        return status;
    planned->is_lost |= is_lost;
    if (is_lost && planned->repeat == REPEAT_MISSING)
        return error_set_field(r->err, STATUS_CONFLICT, "/include_lost", "on a node, %s", lost_work_refusal);
    return STATUS_OK;
}

/* A resume keeps `only_hosts`. Without `all` they were for the whole work, which must not turn into a part. */
static enum status check_earlier_run(struct round_reader *r, uint64_t serial)
{
    struct execution_row run;
    struct job_spec spec;
    char id[ID_TEXT_SIZE];
    enum status status = serial == (uint64_t)r->round.row.first
                             ? state_get_execution(r->view, &r->round.id, &run, r->err)
                             : STATUS_NOT_FOUND;
    if (status || (status = stray_check_values(&run, r->err)) || run.only_hosts.size == 0 || run.is_narrowed ||
        (status = state_get_spec(r->view, serial, &spec, r->err)) || !spec.rules.on_all_hosts)
        return or_absent(status);
    id_format(EXECUTION_ID_PREFIX, &r->round.id, id);
    return error_set(r->err, STATUS_CONFLICT,
                     "the run %s was only for some hosts; repeat it with chronosctl retry or run replay", id);
}

static enum status check_turn(struct round_reader *r)
{
    struct id in_front;
    TRY(state_find_round_in_front(r->view, &r->round, &in_front, r->err));
    if (id_is_zero(&in_front))
        return STATUS_OK;
    if (!round_other_is_visible(r, &in_front))
        return error_set(r->err, STATUS_CONFLICT,
                         "the pipeline has one_round_at_a_time, and another round is open; wait for its end");

    char id[ID_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &in_front, id);
    return error_set(r->err, STATUS_CONFLICT,
                     "the pipeline has one_round_at_a_time, and its round %s is open; wait for its end, or cancel it. "
                     "If the next round begins at once, use chronosctl pipeline pause first",
                     id);
}

enum status retry_plan_resume(struct round_reader *r, const struct resume_request *request, bool is_preview,
                              struct graph *graph, struct resume_plan *ret)
{
    struct list_verdict_cache empty = {.fan_out = 0};
    return plan_resume(r, request, is_preview, graph, &empty, ret);
}

enum status plan_resume(struct round_reader *r, const struct resume_request *request, bool is_preview,
                        struct graph *graph, struct list_verdict_cache *cache, struct resume_plan *ret)
{
    struct graph_node *ignored;
    const bool is_call = r->round.row.trigger == TRIGGER_CALL && !round_is_item(&r->round.row);
    if (is_call && (r->round.is_single || !r->round.row.is_listed))
        return error_set(r->err, STATUS_CONFLICT, "this run is a call; repeat the call instead");

    char remedy[PROBLEM_REMEDY_SIZE]; /* the message has it, too */
    TRY(retry_check_replaced(r, remedy));
    enum status status = round_plan_resume(r, request, ret, r->err);
    if (status)
        return status;
    for (uint32_t i = 0; i < ret->count && !status; i++)
        status = graph_add(graph, ret->steps[i].serial, &ignored);
    if (!status)
        status = check_turn(r);
    if (!status)
        status = retry_check_items_cached(r, request, ret, cache, remedy);
    for (struct resume_step *step = ret->steps; step < ret->steps + ret->count && !status; step++)
        if (step->action == RESUME_RUN && !(status = check_job(r->view, step->serial, r->err)) &&
            !(status = check_earlier_run(r, step->serial)) && !(status = check_step_params(r, step->serial)) &&
            !(status = check_lost_nodes(r, step)) && !is_preview)
            status = check_outputs(r, request, ret, step->serial);
    return status;
}

/* --- what is known of the work --- */

struct earlier {
    struct buffer params, overrides, only_hosts, outputs;
    uint32_t version;           /* 0: it had no run */
    uint32_t overrides_version; /* of the run that had `overrides` */
    struct round_reader reader;
    bool has_step; /* the next one, in the reader's round */
    struct step_row step;
};

/* A due time without a run has the values of its set. */
static enum status read_set(struct retry_planner *p, const struct missing_work *work, struct earlier *e)
{
    struct value_set set;
    struct job_spec spec;
    const enum status status = state_get_spec(p->view, work->serial, &spec, p->err);
    if (status)
        return status;
    if (!sets_find(spec.rules.sets, work->values, &set))
        return error_set_cause(
            p->err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
            "retention has deleted the run that had the values of this work; trigger the job with them");
    buffer_append(&e->params, set.values.data, set.values.size);
    return e->params.failed ? error_no_memory(p->err) : STATUS_OK;
}

/* The run of the work is deleted. CONFLICT unless the problem alone says exactly what is missing. */
static enum status check_without_run(struct retry_planner *p, const struct missing_work *work)
{
    struct job_spec spec;
    bool has_own_values = false;
    TRY(state_has_indistinct(p->view, work->serial, NULL, &has_own_values, p->err));
    TRY(state_get_spec(p->view, work->serial, &spec, p->err));

    const char *lost = NULL;
    if (has_own_values)
        lost = "values";
    else if (spec.rules.depends_count > 0)
        lost = "inputs";
    else if (spec.rules.on_all_hosts && !work->is_of_hosts)
        lost = "hosts";
    else if (spec.placement == PLACEMENT_ALL && work->nodes[0] == '\0')
        lost = "nodes";
    if (lost == NULL)
        return STATUS_OK;

    return error_set_cause(
        p->err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
        "retention has deleted the run that had the %s of this work; trigger or backfill the job, and dismiss the problem",
        lost);
}

static enum status read_values(struct retry_planner *p, const struct missing_work *work, struct earlier *e)
{
    struct execution_row run;
    enum status status = state_get_execution(p->view, &work->part->execution, &run, p->err);
    if (!status) {
        e->version = ended_job_version(&run);
        /* A problem of hosts may have more hosts than its newest run. Their retry is narrowed, too. */
        const struct bytes only_hosts = run.is_narrowed && work->is_of_hosts ? texts_one("*") : run.only_hosts;
        buffer_append(&e->only_hosts, only_hosts.data, only_hosts.size);
    }
    if (status == STATUS_NOT_FOUND && !id_is_zero(&work->part->execution)) {
        TRY(check_without_run(p, work));
        status = state_get_execution(p->view, &work->first_execution, &run, p->err);
    }
    if (status == STATUS_NOT_FOUND && !id_is_zero(&work->parent_run)) {
        status = state_get_execution(p->view, &work->parent_run, &run, p->err);
        run.overrides.size = 0;
    }
    if (status == STATUS_NOT_FOUND && work->values != 0)
        return read_set(p, work, e);
    if (status || (status = stray_check_values(&run, p->err)))
        return or_absent(status);
    buffer_append(&e->params, run.params.data, run.params.size);
    buffer_append(&e->overrides, run.overrides.data, run.overrides.size);
    if (run.overrides.size > 0)
        e->overrides_version = ended_job_version(&run);
    return e->params.failed || e->overrides.failed || e->only_hosts.failed ? error_no_memory(p->err) : STATUS_OK;
}

static enum status read_step(struct retry_planner *p, const struct missing_work *work, struct earlier *e)
{
    struct round *round = &e->reader.round;
    uint64_t serial = 0;
    enum status status = state_find_round(p->view, &work->part->execution, round, p->err);
    if (!status)
        status = state_next_step(p->view, round, work->serial - 1, &serial, &e->step, p->err);
    e->has_step = !status && serial == work->serial;
    return or_absent(status);
}

/* --- a new run --- */

/* A retry that has succeeded on all hosts that took it leaves the problem with the run before it. */
static enum status follow_retries(struct retry_planner *p, struct host_work *work)
{
    enum { RUNS_READ_MAX = 10000 };
    struct rollout_row rollout;
    struct execution_row run;
    struct job_marks marks;
    enum status status = state_get_marks(p->view, work->serial, &marks, p->err);
    if (status || id_is_zero(&work->run))
        return or_absent(status);
    struct id at = marks.newest;
    for (int i = 0; i < RUNS_READ_MAX && id_compare(&at, &work->run) > 0; i++, at = run.previous) {
        if ((status = history_read_run(p->view, &at, &run, p->err)))
            break;
        if (run.trigger != TRIGGER_REPLAY || run.scheduled_ms != work->due_ms || values_key(run.params) != work->values)
            continue;
        if (or_absent(status = state_get_rollout(p->view, &at, &rollout, p->err)))
            break;
        if (!status && !id_is_zero(&rollout.failed_of)) {
            work->run = at;
            break;
        }
    }
    return or_absent(status);
}

static enum status find_hosts(struct retry_planner *p, const struct missing_work *work, const struct earlier *e,
                              struct trigger_cause *cause, struct missing_hosts *ret)
{
    struct host_work on_hosts = {.serial = work->serial,
                                 .values = values_key(buffer_bytes(&e->params)),
                                 .due_ms = work->part->due_ms,
                                 .has_overrides = e->overrides.size > 0,
                                 .only_hosts = buffer_bytes(&e->only_hosts)};
    const struct step_row of_run = {.execution = work->part->execution, .repeats = e->step.repeats};
    enum status status = state_find_run_with_hosts(p->view, &of_run, &on_hosts.run, p->err);
    if (status || (id_is_zero(&on_hosts.run) && !work->is_of_hosts) || (status = follow_retries(p, &on_hosts)) ||
        (status = state_count_missing_hosts(p->view, &on_hosts, ret, p->err)))
        return status;
    const bool awaits_drained = work->part->status == RUN_SUCCESS && work->part->reason == REASON_HOST_DRAINING;
    if ((status = check_drained(p, &on_hosts, ret, awaits_drained)) || ret->lacking.count + ret->lost.count == 0)
        return status;
    cause->repeat = repeat_of(p);
    cause->failed_hosts_of = on_hosts.run;
    return STATUS_OK;
}

/* A replay takes the outputs of the round that it names. Under `placement: all` it would repair only one node there. */
static void take_round(const struct earlier *e, const struct job_spec *spec, struct trigger_cause *cause)
{
    const struct round *round = &e->reader.round;
    if (!e->has_step)
        return;
    cause->no_dependents = round->is_single || (e->step.flags & STEP_IS_ALONE) != 0 ||
                           (e->step.end.status == RUN_SUCCESS && (e->step.flags & STEP_IS_PARTIAL) == 0);
    if (spec->placement != PLACEMENT_ALL)
        cause->replayed = round->id;
    else
        cause->given_in = round->id;
}

/* A new run gets the present version of its job, so the overrides of the earlier run must still fit that version. */
static enum status check_overrides(struct retry_planner *p, uint64_t serial, const struct earlier *e)
{
    if (e->overrides.size == 0)
        return STATUS_OK;

    struct job_spec spec;
    auto_json cJSON *present = NULL;
    auto_json cJSON *earlier = NULL;
    TRY(state_get_spec(p->view, serial, &spec, p->err));
    TRY(job_version_read(p->view, serial, spec.version, &present, p->err));
    TRY(or_absent(job_version_read(p->view, serial, e->overrides_version, &earlier, p->err)));

    const struct repeated_overrides repeat = {
        .overrides = buffer_bytes(&e->overrides), .earlier = earlier, .repeated = present, .present = present};
    const enum status status = repeated_overrides_check(p->request->reader->registry, &repeat, p->err);
    if (status == STATUS_CONFLICT && e->params.size == 0) /* Only a success with the same values closes the problem. */
        plan_suggest(p, "job trigger %s", json_get_text(present, "name"));
    return status;
}

static enum status add_run(struct retry_planner *p, const struct job_spec *spec, const struct earlier *e,
                           const struct trigger_cause *cause, const char *nodes)
{
    struct retry_action *action = plan_add_action(p->plan);
    struct job_row job;
    if (action == NULL)
        return error_no_memory(p->err);
    action->kind = RETRY_RUN;
    action->serial = spec->serial;
    action->job = spec->id;
    action->version = spec->version;
    action->cause = *cause;
    action->is_on_all_nodes = spec->placement == PLACEMENT_ALL;
    (void)snprintf(action->nodes, sizeof action->nodes, "%s", nodes);
    buffer_append(&action->params, e->params.data, e->params.size);
    buffer_append(&action->overrides, e->overrides.data, e->overrides.size);
    buffer_append(&action->outputs, e->outputs.data, e->outputs.size);
    if (job_runs_on_hosts(&spec->rules))
        buffer_append(&action->only_hosts, e->only_hosts.data, e->only_hosts.size);
    if (action->params.failed || action->overrides.failed || action->only_hosts.failed || action->outputs.failed)
        return error_no_memory(p->err);
    if (e->overrides.size == 0)
        return STATUS_OK;
    const enum status status = state_get_job(p->view, &spec->id, &job, p->err);
    return status ? status : json_parse(job.document.data, job.document.size, &action->document, p->err);
}

static enum status compare_with_present(struct retry_planner *p, uint32_t version, struct repeated_work *work)
{
    const struct older_work older = {work->serial, values_key(work->params), work->due_ms, work->execution};
    enum status status = state_find_later_success(p->view, &older, &work->is_overtaken, p->err);
    struct counting_jobs jobs = {.has_plain = false};
    struct problem times = {.total = 0};
    if (!status && work->is_overtaken) {
        TRY(state_find_counting_jobs(p->view, work->serial, &jobs, p->err));
        TRY(row_get_or_zeros(p->view, KEY(&problems_table, older.serial, older.values, PROBLEM_TIMES, 0), &times,
                             p->err));
    }
    const bool is_backfilled =
        !id_is_zero(&times.backfill) && times.since_ms <= work->due_ms && work->due_ms <= times.last_ms;
    work->is_overtaken = jobs.has_plain && !is_backfilled; /* as in judge_overwrites of round.c */
    bool has_newer_result = false;
    if (work->is_overtaken)
        TRY(state_find_newer_result(p->view, &older, &has_newer_result, p->err));
    if (has_newer_result)
        p->overtaken = work->serial;
    if (!status && version != 0)
        status = state_job_has_changed(p->view, work->serial, version, &work->is_changed, p->err);
    return status;
}

static enum status plan_settled(struct retry_planner *p, const struct missing_work *work, struct earlier *e)
{
    const struct round_row *round = &e->reader.round.row;
    if (e->has_step && !round->lost_parts && round->active == 0 && e->reader.round.is_single)
        return plan_completion(p, &e->reader, work->serial);
    return error_set_cause(p->err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
                           "none of the job's current hosts still needs this run; dismiss the problem");
}

static enum status describe_reported(struct retry_planner *p, const struct job_spec *spec,
                                     const struct repeated_work *work)
{
    struct plan_words *words = &p->plan->words;
    char time[TIME_TEXT_SIZE];
    time_format(work->due_ms, time);
    if (words->line_count++ < PLAN_LINES_MAX)
        warnings_add(&words->lines, "step", "",
                     "the steps below %s run for %s; %s itself runs only where no success is reported", spec->name,
                     time, spec->name);
    return plan_words_add_disabled_steps(words, p->view, work->serial, p->err);
}

static enum status plan_run(struct retry_planner *p, const struct missing_work *work, struct earlier *e)
{
    const struct work_key key = {work->serial, values_key(buffer_bytes(&e->params)), work->part->due_ms};
    struct trigger_cause cause = {.trigger = TRIGGER_REPLAY, .scheduled_ms = work->part->due_ms};
    struct missing_hosts hosts = {.done = 0};
    struct job_spec spec;
    enum status status = state_get_spec(p->view, work->serial, &spec, p->err);
    if (!status)
        status = check_params(&spec, buffer_bytes(&e->params), p->err);
    if (!status && spec.rules.on_all_hosts)
        status = find_hosts(p, work, e, &cause, &hosts);
    if (status || (status = check_open_runs(p, &key, true)) || (status = check_backfills(p, &key, work->serial)))
        return status;
    if (hosts.done > 0 && hosts.lacking.count + hosts.lost.count == 0)
        return plan_settled(p, work, e);
    const bool may_be_done = hosts.has_lost_result || work_may_be_done(work->part->status, work->part->reason);
    struct repeated_work shown = {.serial = work->serial,
                                  .due_ms = work->part->due_ms,
                                  .params = buffer_bytes(&e->params),
                                  .has_overrides = e->overrides.size > 0,
                                  .has_only_hosts = e->only_hosts.size > 0,
                                  .repeat = repeat_of(p),
                                  .hosts = &hosts,
                                  .nodes = work->nodes,
                                  .execution = work->part->execution,
                                  .is_lost = cause.repeat != REPEAT_EVERYWHERE ? hosts.lost.count > 0 : may_be_done};
    if ((status = find_lost_node(p->view, work->serial, &work->part->execution, work->nodes, &shown.is_lost, p->err)))
        return status;
    p->plan->needs_lost |= shown.is_lost;
    if (shown.is_lost && !p->request->includes_lost && hosts.lacking.count == 0)
        return error_set_field(p->err, STATUS_CONFLICT, "/include_lost", "%s", lost_work_refusal);
    take_round(e, &spec, &cause);
    if (!id_is_zero(&work->parent_run))
        TRY(collect_inputs(p, &key, &e->outputs));
    if (work->takes_reports)
        cause.repeat = REPEAT_UNREPORTED;
    cause.no_dependents |= !e->has_step && hosts.done > 0; /* the steps below have followed the other hosts */
    if (!work->is_harmless)
        TRY(compare_with_present(p, e->version, &shown));
    TRY(add_run(p, &spec, e, &cause, work->nodes));
    if (work->takes_reports)
        return describe_reported(p, &spec, &shown);
    if ((status = plan_words_add_run(&p->plan->words, p->view, p->request->reader->scope, &shown, p->err)) ||
        cause.no_dependents)
        return status;
    return plan_words_add_disabled_steps(&p->plan->words, p->view, work->serial, p->err);
}

/* --- the choice --- */

/* CONFLICT: the work is that of an item whose list was replaced. */
static enum status check_list_is_present(struct retry_planner *p, struct earlier *e)
{
    char remedy[PROBLEM_REMEDY_SIZE] = "";
    const enum status status = e->has_step ? retry_check_replaced(&e->reader, remedy) : STATUS_OK;
    if (remedy[0] != '\0')
        plan_suggest(p, "%s", remedy);
    return status;
}

/* A resume would drop overrides, and leaves out a disabled job that was skipped. After `only_hosts` it could not reach
 * the other hosts of the problem, so only a correction takes it. */
static enum status is_resumable(struct retry_planner *p, const struct missing_work *work, const struct earlier *e,
                                bool *ret)
{
    struct job_spec spec;
    const enum status status = state_get_spec(p->view, work->serial, &spec, p->err);
    const int ended = step_status(&e->step);
    const bool is_correction = p->request->params != NULL || e->reader.round.row.is_corrected;
    *ret = !status && e->has_step && e->overrides.size == 0 && (e->only_hosts.size == 0 || is_correction) &&
           !e->reader.round.row.lost_parts && ended != RUN_SUCCESS && ended != STEP_NOT_PLANNED &&
           (spec.enabled || e->step.end.status != RUN_SKIPPED || work->is_blocked);
    return status;
}

static enum status choose(struct retry_planner *p, const struct missing_work *work, struct earlier *e)
{
    bool resumes = false;
    TRY(check_job(p->view, work->serial, p->err));
    enum status status = row_find(p->view, KEY(&open_table, &work->part->execution), p->err);
    if (!status)
        return plan_failed_hosts(p, &work->part->execution);
    TRY(or_absent(status));

    TRY(read_values(p, work, e));
    const struct work_key key = {work->serial, values_key(buffer_bytes(&e->params)), work->part->due_ms};
    TRY(check_open_runs(p, &key, false));
    TRY(read_step(p, work, e));
    TRY(check_list_is_present(p, e));
    TRY(is_resumable(p, work, e, &resumes));
    if (resumes)
        return plan_round(p, &e->reader);
    if (work->is_blocked)
        return error_set_cause(p->err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
                               "the job waits for a parent, and its round cannot be resumed; trigger that parent");
    if (p->request->params != NULL)
        return error_set(p->err, STATUS_CONFLICT,
                         "a retry cannot correct this work, because %s; trigger or backfill the job with the right "
                         "values, and dismiss the problem",
                         e->overrides.size > 0 ? "its trigger had a config of its own" : "it has no run to resume");
    TRY(check_old_values(p, work->serial, buffer_bytes(&e->params)));
    TRY(check_overrides(p, work->serial, e));
    status = plan_run(p, work, e);
    return status || !e->has_step ? status : plan_words_add_joins(&p->plan->words, &e->reader);
}

enum status plan_work(struct retry_planner *p, const struct missing_work *work)
{
    struct earlier e = {.reader = {.view = p->view, .scope = p->request->reader->scope, .err = p->err}};
    buffer_init(&e.params, ENTRY_SIZE_MAX);
    buffer_init(&e.overrides, ENTRY_SIZE_MAX);
    buffer_init(&e.outputs, RUN_OUTPUTS_BYTES_MAX);
    buffer_init(&e.only_hosts, ENTRY_SIZE_MAX);
    const enum status status = choose(p, work, &e);
    buffer_deinit(&e.outputs);
    buffer_deinit(&e.only_hosts);
    buffer_deinit(&e.params);
    buffer_deinit(&e.overrides);
    return status;
}
