/* Plans the retry of a round: a resume in which the steps that lack nothing any more count as done. */
#include <stdio.h>

#include "model/scope.h"
#include "node/views/retry/items.h"
#include "node/views/retry/plan_internal.h"
#include "state/hosts/match.h"
#include "state/problems/classes.h"
#include "state/problems/counting.h"
#include "state/rounds/conditions.h"
#include "state/rounds/late_success.h"
#include "state/rows/members.h"
#include "state/sets/items.h"
#include "state/tables.h"

struct survey {
    struct retry_planner *p;
    struct round_reader *r;
    /* First the steps whose hosts lack nothing, then the late successes, then those that a later success covers. */
    struct resume_mark marks[RESUME_MARKS_MAX];
    struct buffer outputs[RESUME_MARKS_MAX];
    uint32_t count, settled;
    uint64_t completed;    /* a step whose hosts lack nothing, and whose dependents have run; 0: none */
    struct error drained;  /* about the first step that only drained hosts lack; code OK: there is none */
    uint32_t drained_runs; /* such steps that a resume would start */
};

static enum status read_key(struct round_reader *r, uint64_t serial, struct step_row *ret_step, struct work_key *ret)
{
    struct bytes params;
    enum status status = state_next_step(r->view, &r->round, serial - 1, &serial, ret_step, r->err);
    if (status || (status = state_get_step_params(r->view, &r->round, serial, &params, r->err)))
        return status;
    if (params.size == 0 && id_is_zero(&ret_step->execution)) /* it had no run */
        TRY(state_get_work_params(r->view, &r->round, serial, &params, r->err));
    *ret = (struct work_key){serial, step_work_values(ret_step, params), ret_step->scheduled_ms};
    return STATUS_OK;
}

static bool may_run(const struct resume_step *step)
{
    return step->action == RESUME_RUN || step->action == RESUME_FOLLOW;
}

/* --- steps that count as done --- */

static enum status add_mark(struct survey *s, uint64_t serial, const struct id *outputs_of)
{
    struct bytes outputs;
    if (s->count == RESUME_MARKS_MAX)
        return STATUS_OK;
    const enum status status = state_get_outputs(s->r->view, outputs_of, serial, &outputs, s->r->err);
    if (status)
        return status;
    struct buffer *copy = &s->outputs[s->count];
    buffer_init(copy, ENTRY_SIZE_MAX);
    buffer_append(copy, outputs.data, outputs.size);
    s->marks[s->count++] = (struct resume_mark){.serial = serial, .outputs = buffer_bytes(copy)};
    return copy->failed ? error_no_memory(s->r->err) : STATUS_OK;
}

struct former_host {
    struct round_reader *r;
    struct job_spec job;
    enum status status; /* NOT_FOUND: `name` has a lost result, and is deleted or has left the job */
    bool is_deleted;
    char name[HOST_NAME_TEXT_SIZE];
};

static bool look_for_former_host(void *arg, const struct host_run *run)
{
    struct former_host *found = arg;
    const unsigned result = host_run_status(run);
    if (result != RUN_LOST && result != HOST_STATUS_UNKNOWN)
        return true;

    struct host_row host;
    (void)snprintf(found->name, sizeof found->name, "%s", run->name);
    found->status = state_get_host(found->r->view, run->host, &host, found->r->err);
    found->is_deleted = found->status == STATUS_NOT_FOUND;
    if (found->status == STATUS_OK && !host_matches(&host, &found->job))
        found->status = STATUS_NOT_FOUND;
    return found->status == STATUS_OK;
}

/* A host that leaves does not stop its command, so only a person can say that the steps below may start. */
static enum status check_former_hosts(struct survey *s, const struct host_work *work)
{
    struct former_host found = {.r = s->r};
    TRY(state_get_spec(s->r->view, work->serial, &found.job, s->r->err));
    TRY(state_walk_host_runs(s->r->view, &work->run, 0, look_for_former_host, &found, s->r->err));
    if (found.status != STATUS_NOT_FOUND)
        return found.status;

    s->p->plan->needs_lost = true;
    if (s->p->request->includes_lost)
        return STATUS_OK;
    return error_set_field(s->r->err, STATUS_CONFLICT, "/include_lost",
                           "the result on the %s host %.64s is lost, and its command may still run; check that, "
                           "then continue without this host with include_lost (--include-lost)",
                           found.is_deleted ? "deleted" : "former", found.name);
}

static enum status survey_hosts(struct survey *s, uint64_t serial)
{
    struct round_reader *r = s->r;
    struct missing_hosts hosts;
    struct step_row step;
    struct work_key key;
    enum status status = read_key(r, serial, &step, &key);
    if (status || (status = state_count_hosts_of_step(r->view, &r->round, serial, &step, &hosts, r->err)))
        return status;
    const bool lacks = hosts.lacking.count + hosts.lost.count > 0;
    struct host_work work = {.serial = serial, .values = key.values, .due_ms = key.due_ms};
    if ((!lacks && hosts.done == 0) || (status = state_find_run_with_hosts(r->view, &step, &work.run, r->err)))
        return status;
    status = check_drained(s->p, &work, &hosts, false);
    if (status == STATUS_CONFLICT) {
        s->drained = s->drained.code == STATUS_OK ? *r->err : s->drained;
        s->drained_runs += lacks;
        return STATUS_OK;
    }
    if (status || lacks)
        return status;
    if (hosts.has_lost_result)
        TRY(check_former_hosts(s, &work));
    if ((step.flags & (STEP_IS_PARTIAL | STEP_IS_COMPLETING)) == 0)
        return run_status_is_failure((enum run_status)step.end.status) ? add_mark(s, serial, &r->round.id) : STATUS_OK;
    s->completed = serial;
    return STATUS_OK;
}

static enum status survey_steps(struct survey *s)
{
    struct step_row step;
    enum status status = STATUS_OK;
    for (uint64_t serial = 0;
         !status && !(status = state_next_step(s->r->view, &s->r->round, serial, &serial, &step, s->r->err));)
        if (step_has_result(&step) && step_status(&step) != RUN_SUCCESS && step_status(&step) != STEP_NOT_PLANNED &&
            scope_has_job(s->r->view, serial, s->r->scope))
            status = survey_hosts(s, serial);
    s->settled = s->count;
    return or_absent(status);
}

/* NOT_FOUND: the step has no late success. */
static enum status mark_late_success(struct survey *s, uint64_t serial, const struct step_row *step)
{
    TRY(state_find_late_success_of_step(s->r->view, serial, step, NULL, s->r->err));
    if (s->count == RESUME_MARKS_MAX)
        return error_set(s->r->err, STATUS_TOO_MANY,
                         "more than %d steps of the round count as done; use round retry --from", RESUME_MARKS_MAX);

    struct resume_mark *mark = &s->marks[s->count];
    struct buffer *outputs = &s->outputs[s->count++];
    buffer_init(outputs, RUN_OUTPUTS_BYTES_MAX);
    TRY(state_find_late_success_of_step(s->r->view, serial, step, outputs, s->r->err));
    *mark = (struct resume_mark){.serial = serial, .outputs = buffer_bytes(outputs)};
    return STATUS_OK;
}

/* A correction asks for other work than the lost run has done. */
static enum status mark_late_successes(struct survey *s)
{
    for (uint64_t serial = 0; s->p->request->params == NULL;) {
        struct step_row step;
        const enum status status = state_next_step(s->r->view, &s->r->round, serial, &serial, &step, s->r->err);
        if (status)
            return or_absent(status);
        if (scope_has_job(s->r->view, serial, s->r->scope))
            TRY(or_absent(mark_late_success(s, serial, &step)));
    }
    return STATUS_OK;
}

/* Whether the step works on the results of this round's items. */
static enum status gathers_items(struct round_reader *r, uint64_t serial, bool *ret)
{
    struct job_spec spec;
    TRY(state_get_spec(r->view, serial, &spec, r->err));
    *ret = r->round.row.has_summaries && job_ends_items(&spec.rules);
    return STATUS_OK;
}

/* Marks the step as done if another run has done its work. For a step that follows its parents, that must be another
 * round for this very time. For a step that gathers, it must also be a newer round, because the runs for other times,
 * and the earlier runs for this one, have gathered other lists. */
static enum status mark_if_covered(struct survey *s, const struct resume_step *planned)
{
    struct step_row step;
    struct work_key key;
    TRY(read_key(s->r, planned->serial, &step, &key));
    const bool is_run = planned->action == RESUME_RUN;
    const bool was_skipped = key.serial == planned->serial && step_has_result(&step) && step.end.status == RUN_SKIPPED;
    if (s->r->round.row.trigger == TRIGGER_CALL || !(is_run || was_skipped))
        return STATUS_OK;

    bool gathers = false;
    struct id round;
    TRY(gathers_items(s->r, planned->serial, &gathers));
    TRY(find_covering_round(s->p, &key, is_run && !gathers, &round));
    if (id_is_zero(&round))
        return STATUS_OK;

    const int order = id_compare(&round, &s->r->round.id);
    if (gathers ? order <= 0 : !is_run && order == 0)
        return STATUS_OK;

    /* An item of a replaced list has the same time, but its results come from the old source. */
    struct round covering;
    bool is_replaced = false;
    TRY(state_find_round(s->r->view, &round, &covering, s->r->err));
    TRY(state_item_is_replaced(s->r->view, &covering, &is_replaced, s->r->err));
    return is_replaced ? STATUS_OK : add_mark(s, planned->serial, &round);
}

/* Keeps `plan` if a step below a covered one would lack an output, and then says so. */
static enum status leave_out_covered(struct survey *s, struct resume_request *request, struct graph *graph,
                                     struct resume_plan *plan)
{
    struct resume_request shorter = *request;
    struct resume_plan other = {.count = 0};
    struct buffer names;
    enum status status = STATUS_OK;
    for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count && !status; step++)
        if (may_run(step) && !step->is_completing && step->serial != s->p->serial)
            status = or_absent(mark_if_covered(s, step));
    if (status || s->count == request->mark_count)
        return status;
    shorter.mark_count = s->count;
    status = plan_resume(s->r, &shorter, false, graph, &s->p->lists, &other);
    buffer_init(&names, ENTRY_SIZE_MAX);
    for (const struct resume_step *step = other.steps; step < other.steps + other.count && !status; step++)
        if (step->action == RESUME_FOLLOW)
            round_find_missing_outputs(s->r, &shorter, &other, step->serial, &names);
    const char *name = texts_next(texts_of(&names), NULL);
    if (name != NULL) {
        warnings_add(&s->p->plan->words.lines, "step", "",
                     "a step that has succeeded since runs again, because the round lacks the output %s", name);
    } else if (!status) {
        const struct resume_plan longer = *plan;
        *plan = other;
        other = longer;
        *request = shorter;
    }
    buffer_deinit(&names);
    resume_plan_deinit(&other);
    return status;
}

/* --- checks --- */

static enum status check_step_values(struct survey *s, const struct resume_step *step)
{
    if (step->action != RESUME_RUN || s->p->request->params != NULL)
        return STATUS_OK;

    struct bytes params;
    TRY(state_get_step_params(s->r->view, &s->r->round, step->serial, &params, s->r->err));
    return check_old_values(s->p, step->serial, params);
}

static enum status check_running_step(struct survey *s, uint64_t serial)
{
    const uint64_t first = (uint64_t)s->r->round.row.first;
    struct step_row step;
    struct work_key key;
    enum status status = read_key(s->r, serial, &step, &key);
    if (status || (status = check_open_runs(s->p, &key, true)) || (status = check_backfills(s->p, &key, serial)))
        return status;
    return first != serial ? check_backfills(s->p, &key, first) : STATUS_OK;
}

/* Another round may be doing the same due time. Calls can share a time, and are still different work. */
static enum status check_other_rounds(struct survey *s, uint64_t serial)
{
    struct step_row step;
    struct work_key key;
    TRY(read_key(s->r, serial, &step, &key));
    if (key.serial != serial || s->r->round.row.trigger == TRIGGER_CALL)
        return STATUS_OK;
    return check_open_runs(s->p, &key, false);
}

static enum status check_following_target(struct retry_planner *p, struct round_reader *r)
{
    const char *state;
    const enum status status = find_skipping_state(p->request->reader, r, p->serial, &state);
    if (status || state == NULL)
        return status;
    struct job_spec spec;
    TRY(state_get_spec(p->view, p->serial, &spec, p->err));
    if (spec.enabled)
        plan_suggest(p, "job resume %s", spec.name);
    else
        plan_suggest(p, "job enable %s", spec.name);
    return error_set(
        p->err, STATUS_CONFLICT,
        "the job %s is %s, so its step would be skipped; change that first, or retry the job that it depends on",
        p->plan->job_name, state);
}

static enum status check_steps(struct survey *s, const struct resume_plan *plan)
{
    enum status status = STATUS_OK;
    uint32_t starts = 0;
    for (const struct resume_step *step = plan->steps; step < plan->steps + plan->count && !status; step++) {
        starts += step->action == RESUME_RUN || step->action == RESUME_MARK_DONE;
        TRY(or_absent(check_step_values(s, step)));
        if (may_run(step))
            TRY(or_absent(check_other_rounds(s, step->serial)));
        if (step->action == RESUME_RUN)
            status = check_running_step(s, step->serial);
        else if (step->action == RESUME_FOLLOW && step->serial == s->p->serial)
            status = check_following_target(s->p, s->r);
    }
    if (status || s->drained.code == STATUS_OK)
        return status;
    if (starts > s->drained_runs) {
        warnings_add(&s->p->plan->words.warnings, "work_left_out", "", "%s", s->drained.message);
        return STATUS_OK;
    }
    *s->r->err = s->drained;
    return STATUS_CONFLICT;
}

/* A retry of the problem of a gathering step must not repeat items whose problems a person has dismissed. Such items
 * lack their work although they have neither a problem nor a newer result. Nor must it repeat a new item
 * (`only_new`) whose correction has succeeded in a later round. */
static enum status check_dismissed_items(struct survey *s, const struct resume_plan *plan)
{
    if (s->p->request->target == RETRY_OF_ROUND)
        return STATUS_OK;

    struct round_reader *r = s->r;
    struct step_row step;
    const enum status status = state_get_step(r->view, &r->round.id, s->p->serial, &step, r->err);
    if (status || work_end_of(&step.end, false) != WORK_BLOCKED)
        return or_absent(status);

    const struct resume_step *items = resume_plan_find(plan, (uint64_t)step.end.culprit);
    if (items == NULL || items->action != RESUME_ITEMS)
        return STATUS_OK;

    bool has_new_items = false;
    TRY(step_follows_new_items(r->view, &r->round.id, s->p->serial, &has_new_items, r->err));
    if (items->has_newer_result && !has_new_items)
        return STATUS_OK;

    bool gathers = false;
    bool has_problem = false;
    TRY(state_step_gathers(r->view, &r->round.id, s->p->serial, &gathers, r->err));
    TRY(state_items_have_problem(r->view, &r->round.id, items->serial, &has_problem, r->err));
    if (!gathers || has_problem)
        return STATUS_OK;

    char id[ID_TEXT_SIZE];
    struct job_spec spec;
    id_format(EXECUTION_ID_PREFIX, &r->round.id, id);
    TRY(state_get_spec(r->view, s->p->serial, &spec, r->err));
    plan_suggest(s->p, "round retry %s --from %s", id, spec.name);
    if (items->has_newer_result)
        return error_set(r->err, STATUS_CONFLICT,
                         "a later round has done a failed item of this round; to gather the other items: "
                         "chronosctl round retry %s --from %s",
                         id, spec.name);
    return error_set(r->err, STATUS_CONFLICT,
                     "the problems of some items were dismissed; to repeat these items: chronosctl round retry %s; "
                     "to gather without them: chronosctl round retry %s --from %s",
                     id, id, spec.name);
}

/* --- the action --- */

/* A due time of a backfill, or of a job with `every_run_counts`, has a result of its own, and overwrites no other. The
 * same holds for a step that gathers new items, and for a cleanup that reads outputs. */
static enum status judge_overwrites(struct survey *s, const struct resume_request *request, struct resume_plan *plan)
{
    struct resume_step *const end = plan->steps + plan->count;
    const int64_t trigger = s->r->round.row.trigger;
    bool is_old = request->mark_count > 0;
    for (const struct resume_step *step = plan->steps; step < end; step++)
        is_old |= (step->action == RESUME_RUN || step->action == RESUME_ITEMS) && step->has_newer_result;

    for (struct resume_step *step = plan->steps; step < end; step++) {
        struct job_spec spec = {.serial = 0};
        if (!step->is_overtaken || (!may_run(step) && step->action != RESUME_ITEMS))
            continue;
        TRY(or_absent(state_get_spec(s->r->view, step->serial, &spec, s->r->err)));

        bool has_own_result = spec.rules.every_run_counts != 0;
        if (!has_own_result && step->action != RESUME_ITEMS)
            TRY(step_has_own_work(s->r->view, &s->r->round.id, &spec, &has_own_result, s->r->err));
        step->is_overtaken = trigger == TRIGGER_CALL || (trigger != TRIGGER_BACKFILL && !has_own_result);
        const bool may_overwrite = step->is_overtaken && step->has_newer_result && is_old;
        if (may_overwrite)
            s->p->overtaken = step->serial;
    }
    return STATUS_OK;
}

static enum status explain_settled(struct survey *s)
{
    for (uint32_t i = 0; i < s->settled; i++) {
        struct job_spec spec;
        TRY(state_get_spec(s->r->view, s->marks[i].serial, &spec, s->r->err));
        warnings_add(&s->p->plan->words.lines, "step", "",
                     "no current host of %s lacks the work; a host that was deleted or has left the job does not count",
                     spec.name);
    }
    return STATUS_OK;
}

static enum status warn_of_partial_input(struct survey *s, const char *parent, uint64_t serial, bool is_next)
{
    struct round_reader *r = s->r;
    struct step_row step;
    TRY(row_get(r->view, KEY(&steps_table, &r->round.id, serial), &step, r->err));
    const bool has_run = step.open > 0 || step.end.status == RUN_SUCCESS;
    if (!has_run || !scope_has_job(r->view, serial, s->p->request->reader->scope))
        return STATUS_OK;

    struct job_spec spec;
    char run[ID_TEXT_SIZE];
    TRY(state_get_spec(r->view, serial, &spec, r->err));
    id_format(EXECUTION_ID_PREFIX, &step.execution, run);
    const char *advice =
        is_next ? "to repeat it afterwards: chronosctl run replay " : "a replay of its parent repeats it";
    warnings_add_about(&s->p->plan->words.warnings, "step_ran_without_work", "", SUBJECT("job", spec.name),
                       "%s ran without this work of %s, and does not run again; %s%s", spec.name, parent, advice,
                       is_next ? run : "");
    return STATUS_OK;
}

/* The steps below a partial success have had their start, and ignore the result of its repair. */
static enum status warn_of_later_steps(struct survey *s, const struct resume_step *repaired)
{
    enum { STEPS_READ_MAX = 100 };
    if (!repaired->is_completing || repaired->action != RESUME_RUN)
        return STATUS_OK;

    struct job_spec spec;
    TRY(state_get_spec(s->r->view, repaired->serial, &spec, s->r->err));

    struct link_walk below;
    enum status status = STATUS_OK;
    link_walk_init(&below, s->r->view, &children_table, repaired->serial, s->r->err);
    for (int i = 0; !status && i < STEPS_READ_MAX && link_walk_next(&below); i++)
        if (below.is_new && below.on != LINK_ON_ALWAYS) /* a cleanup runs again */
            status = or_absent(warn_of_partial_input(s, spec.name, below.to, below.from == repaired->serial));
    return link_walk_end(&below, status);
}

/* `correction` NULL: none. */
static enum status add_action(struct retry_planner *p, struct round_reader *r, const struct resume_request *request,
                              const struct resume_plan *plan, const struct correction *correction)
{
    struct retry_action *action = plan_add_action(p->plan);
    if (action == NULL)
        return error_no_memory(p->err);
    action->round = r->round.id;
    round_resume_encode(&r->round, request, plan, &action->command);
    if (correction != NULL)
        correction_encode(correction, &action->command);

    return plan_words_add_resume(&p->plan->words, r, plan, correction);
}

static enum status add_resume(struct retry_planner *p, struct round_reader *r, const struct resume_request *request,
                              const struct resume_plan *plan)
{
    struct planned_correction correction;
    if (p->request->params == NULL)
        return add_action(p, r, request, plan, NULL);
    enum status status = plan_correction(p, r, plan, &correction);
    if (!status)
        status = add_action(p, r, request, plan, &correction.row);
    planned_correction_deinit(&correction);
    return status;
}

enum status plan_completion(struct retry_planner *p, struct round_reader *r, uint64_t serial)
{
    struct resume_step step = {.serial = serial, .action = RESUME_MARK_DONE, .is_completing = true};
    return add_resume(p, r, &(struct resume_request){.mark_count = 0},
                      &(struct resume_plan){.steps = &step, .count = 1});
}

static enum status plan_surveyed(struct survey *s, struct graph *graph)
{
    struct resume_request request = {.marks = s->marks, .mark_count = s->count, .repeat = repeat_of(s->p)};
    struct resume_plan plan = {.count = 0};
    enum status status = plan_resume(s->r, &request, false, graph, &s->p->lists, &plan);
    const bool has_no_step = status == STATUS_CONFLICT && plan.count == 0 && s->r->err->field[0] == '\0' &&
                             s->r->round.row.active == 0 && !s->r->round.row.lost_parts;
    if (has_no_step && s->drained.code != STATUS_OK)
        *s->r->err = s->drained;
    else if (has_no_step && s->completed != 0)
        return plan_completion(s->p, s->r, s->completed);

    char remedy[PROBLEM_REMEDY_SIZE];
    if (status == STATUS_CONFLICT && retry_check_items_cached(s->r, &request, &plan, &s->p->lists, remedy) &&
        remedy[0] != '\0')
        plan_suggest(s->p, "%s", remedy);
    for (uint32_t i = 0; i < plan.count; i++)
        s->p->plan->needs_lost |= plan.steps[i].is_lost;
    if (!status && s->p->request->target != RETRY_OF_ROUND && s->p->request->params == NULL)
        status = leave_out_covered(s, &request, graph, &plan);
    if (!status)
        status = check_dismissed_items(s, &plan);
    if (!status)
        status = check_steps(s, &plan);
    if (!status)
        status = judge_overwrites(s, &request, &plan);
    if (!status)
        status = add_resume(s->p, s->r, &request, &plan);
    if (!status)
        status = explain_settled(s);
    for (uint32_t i = 0; i < plan.count && !status; i++)
        status = or_absent(warn_of_later_steps(s, &plan.steps[i]));
    resume_plan_deinit(&plan);
    return status;
}

enum status plan_round(struct retry_planner *p, struct round_reader *r)
{
    struct survey s = {.p = p, .r = r};
    struct graph graph;
    for (uint32_t i = 0; i < p->plan->count; i++)
        if (id_compare(&p->plan->actions[i].round, &r->round.id) == 0)
            return STATUS_OK;
    graph_init(&graph, p->view, p->err);
    enum status status = round_survey(r, &graph);
    if (!status && p->request->params != NULL) /* a correction gives its values to the whole round */
        status = round_check_scope(r, &graph);
    if (!status)
        status = survey_steps(&s);
    if (!status)
        status = mark_late_successes(&s);
    if (!status)
        status = plan_surveyed(&s, &graph);
    for (uint32_t i = 0; i < s.count; i++)
        buffer_deinit(&s.outputs[i]);
    graph_deinit(&graph);
    return status;
}
