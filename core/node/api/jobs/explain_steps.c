/* Explains a time of a job that depends on others and has no run for it, by what its parents did at that time. */
#include <stdlib.h>
#include <string.h>

#include "model/dependencies.h"
#include "node/views/explain_verdict.h"
#include "state/tables.h"
#include "state/sets/items.h"

/* Each parent is a context of its own. NOT_FOUND: the request has looked at enough jobs. */
static enum status open_parent(struct explain_context *e, uint64_t serial, struct explain_context *ret)
{
    struct job_spec spec;
    char id[ID_TEXT_SIZE];
    *ret = (struct explain_context){
        .zone = e->zone, .zones = e->zones, .now_ms = e->now_ms, .budget = e->budget, .err = e->err};
    if (*e->budget == 0)
        return STATUS_NOT_FOUND;
    --*e->budget;
    enum status status = state_get_spec(e->timetable.view, serial, &spec, e->err);
    if (status != STATUS_OK)
        return status;
    id_format(JOB_ID_PREFIX, &spec.id, id);
    return timetable_open(&ret->timetable, e->timetable.view, (struct bytes){id, strlen(id)}, e->zones, e->err);
}

static enum status list_parents(struct explain_context *e, struct link_list *ret)
{
    *ret = (struct link_list){.count = 0};
    if (e->timetable.spec.rules.depends_count == 0)
        return STATUS_OK;
    return list_links(e->timetable.view, &parents_table, e->timetable.job.serial, EXPLAIN_JOBS_MAX, ret, e->err);
}

/* --- the times at which something above the job was due --- */

static enum status add_own_times(struct explain_context *e, struct found_runs *times)
{
    int64_t at_ms = times->from_ms - 1;
    enum status status = found_runs_read(e, times);
    for (int i = 0; i < EXPLAIN_ANSWERS_MAX && status == STATUS_OK && timetable_after(&e->timetable, at_ms, &at_ms) &&
                    at_ms < times->until_ms;
         i++)
        status = found_runs_add(times, &(struct found_run){.scheduled_ms = at_ms}, e->err);
    return status;
}

enum status explain_times_above(struct explain_context *e, struct found_runs *times)
{
    struct link_list parents;
    enum status status = list_parents(e, &parents);
    for (uint32_t i = 0; i < parents.count && status == STATUS_OK; i++) {
        struct explain_context parent;
        status = open_parent(e, parents.items[i].serial, &parent);
        if (status == STATUS_OK)
            status = add_own_times(&parent, times);
        if (status == STATUS_OK)
            status = explain_times_above(&parent, times);
        timetable_close(&parent.timetable);
    }
    free(parents.items);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- what a parent did --- */

/* From the least to the most telling. */
enum lead { LEAD_NONE, LEAD_UNKNOWN, LEAD_ENDED, LEAD_FUTURE, LEAD_WAITS, LEAD_BLOCKS, LEAD_NOT_PLANNED };

struct finding {
    enum lead lead;
    char job[JOB_NAME_TEXT_SIZE];
    enum run_status status; /* PENDING: it had no run */
    enum link_on on;
    struct id round;    /* of its run */
    enum reason reason; /* of its step, if that is SKIPS_REST or MARKED_DONE */
    bool is_autonomous, is_call;
    bool is_gathered;       /* the job waits for all items of this parent */
    struct verdict verdict; /* of the parent, if it had no run */
};

/* Replaces the run of one item by the result of all items. Other runs stay as they are. */
static enum status take_all_items(struct explain_context *parent, struct found_run *run, struct step_end *end)
{
    struct round_row item;
    struct step_row summary;
    TRY(state_get_round(parent->timetable.view, &run->round, &item, parent->err));
    if (!round_is_item(&item))
        return STATUS_OK;

    TRY(state_get_step(parent->timetable.view, &item.parent, parent->timetable.job.serial, &summary, parent->err));
    run->round = item.parent;
    *end = step_has_result(&summary) ? summary.end : (struct step_end){.status = RUN_PENDING};
    return STATUS_OK;
}

/* The step says more than the run if it skips the rest, or was marked as done. */
static enum status take_run(struct explain_context *parent, const struct found_run *found, struct finding *ret)
{
    static const enum lead leads[] = {
        [VERDICT_RUNS] = LEAD_ENDED, [VERDICT_NOT_PLANNED] = LEAD_NOT_PLANNED, [VERDICT_BLOCKED] = LEAD_BLOCKS};
    struct found_run run = *found;
    struct step_end end = {.status = run.status};
    if (ret->is_gathered)
        TRY(or_absent(take_all_items(parent, &run, &end)));

    struct step_row step;
    const enum status status =
        state_get_step(parent->timetable.view, &run.round, parent->timetable.job.serial, &step, parent->err);
    if (status == STATUS_OK && (step.end.reason == REASON_SKIPS_REST || step.end.reason == REASON_MARKED_DONE))
        end = step.end;
    ret->status = (enum run_status)end.status;
    ret->reason = (enum reason)end.reason;
    ret->round = run.round;
    ret->lead = run_status_terminal(ret->status) ? leads[step_verdict(ret->on, &end)] : LEAD_WAITS;
    ret->is_call = run.trigger == TRIGGER_CALL && (status != STATUS_OK || (step.flags & STEP_IS_ALONE) != 0);
    if (ret->is_call)
        ret->lead = LEAD_NOT_PLANNED;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum lead lead_of_verdict(const struct verdict *verdict, enum link_on on)
{
    enum reason reason = reason_parse(verdict->reason);
    if (verdict->result == EXPLAIN_FUTURE || verdict->result == EXPLAIN_WAITING)
        return verdict->result == EXPLAIN_FUTURE ? LEAD_FUTURE : LEAD_WAITS;
    if (verdict->result == EXPLAIN_UNKNOWN)
        return LEAD_UNKNOWN;
    bool is_planned = verdict->result == EXPLAIN_NOT_A_DUE_TIME ? reason != REASON_DISABLED
                                                                : step_end_of(0, RUN_SKIPPED, reason).is_planned;
    return is_planned || on == LINK_ON_FAILED || on == LINK_ON_ALWAYS ? LEAD_NOT_PLANNED : LEAD_BLOCKS;
}

static enum status look_at_parent(struct explain_context *parent, int64_t at_ms, struct finding *ret)
{
    struct found_runs runs = {.from_ms = at_ms, .until_ms = at_ms + 1};
    uint32_t ignored;
    int64_t due_time_ms;
    bool is_step = false;
    memcpy(ret->job, parent->timetable.spec.name, sizeof ret->job);
    ret->is_autonomous = parent->timetable.spec.rules.is_autonomous != 0;
    enum status status = found_runs_read(parent, &runs);
    const struct found_run *run = status == STATUS_OK ? found_runs_best(&runs, at_ms, &ignored) : NULL;
    bool is_due_time = timetable_after(&parent->timetable, at_ms - 1, &due_time_ms) && due_time_ms == at_ms;
    if (run != NULL) {
        status = take_run(parent, run, ret);
    } else if (status == STATUS_OK) {
        status = is_due_time ? explain_due_time(parent, at_ms, &ret->verdict)
                             : explain_step(parent, at_ms, &ret->verdict, &is_step);
        ret->lead = is_due_time || is_step ? lead_of_verdict(&ret->verdict, ret->on) : LEAD_NONE;
    }
    free(runs.items);
    return status;
}

/* Under `any`, a parent that lets the job start says more than one that does not. */
static bool says_more(enum lead lead, enum lead than, bool is_any)
{
    if (is_any && than >= LEAD_ENDED && lead >= LEAD_ENDED)
        return lead < than;
    return lead > than;
}

static enum status find_lead(struct explain_context *e, int64_t at_ms, struct finding *ret)
{
    struct link_list parents;
    enum status status = list_parents(e, &parents);
    for (uint32_t i = 0; i < parents.count && status == STATUS_OK; i++) {
        struct finding finding = {.on = (enum link_on)parents.items[i].on,
                                  .is_gathered = e->timetable.spec.rules.gathers != 0};
        struct explain_context parent;
        buffer_init(&finding.verdict.detail, EXPLAIN_DETAIL_MAX);
        status = open_parent(e, parents.items[i].serial, &parent);
        if (status == STATUS_OK)
            status = look_at_parent(&parent, at_ms, &finding);
        timetable_close(&parent.timetable);
        if (says_more(finding.lead, ret->lead, e->timetable.spec.rules.depends_any != 0)) {
            struct finding other = *ret;
            *ret = finding;
            finding = other;
        }
        buffer_deinit(&finding.verdict.detail);
    }
    free(parents.items);
    if (status == STATUS_NOT_FOUND && ret->lead == LEAD_NONE)
        ret->lead = LEAD_UNKNOWN;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- the job --- */

/* False: its step does not explain it. */
static bool say_of_cleanup(const struct explain_context *e, const struct finding *f, struct verdict *verdict)
{
    struct step_row step;
    struct error ignored; /* the round reports a damaged row */
    if (state_get_step(e->timetable.view, &f->round, e->timetable.job.serial, &step, &ignored) != STATUS_OK ||
        !(step.is_waiting || step.end.is_planned))
        return false;
    verdict_judge(verdict, step.is_waiting ? EXPLAIN_WAITING : EXPLAIN_NOT_A_DUE_TIME, reason_name(REASON_PARENT));
    verdict_say(verdict, step.is_waiting ? "The job waits until all steps above it have ended (on: always)."
                                         : "No step above the job has started, so it is not needed (on: always).");
    return true;
}

/* False: the job's step in that round does not explain it by `only_new`. */
static bool say_of_new_items(const struct explain_context *e, const struct finding *f, struct verdict *verdict)
{
    struct step_row step;
    struct error ignored; /* the round reports a damaged row */
    if (state_get_step(e->timetable.view, &f->round, e->timetable.job.serial, &step, &ignored) != STATUS_OK)
        return false;

    const enum reason reason = (enum reason)step.end.reason;
    if (summary_has_no_new_item(&step)) {
        verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME, reason_name(REASON_PARENT));
        verdict_say(verdict, "The list had no new item that was ready to start (only_new).");
    } else if (reason == REASON_PAUSED || reason == REASON_DISABLED) {
        verdict_judge(verdict, EXPLAIN_SKIPPED, reason_name(reason));
        verdict_say(verdict, "The job %s, so it has left the new items to a later list.", step_end_words(&step.end));
    } else {
        return false;
    }
    return true;
}

/* The parent ended as asked, and the job has no run of that time. */
static void say_ended(const struct explain_context *e, const struct finding *f, struct verdict *verdict)
{
    const struct job_rules *rules = &e->timetable.spec.rules;
    if (rules->is_cleanup && say_of_cleanup(e, f, verdict))
        return;
    if (rules->only_new && say_of_new_items(e, f, verdict))
        return;
    if (rules->depends_count > 1 && !rules->depends_any) {
        verdict_judge(verdict, EXPLAIN_NOT_A_DUE_TIME, reason_name(REASON_PARENT));
        verdict_say(verdict,
                    "The job also needs its other parents, and its run has the time of the one that ends last.");
        return;
    }
    verdict_judge(verdict, EXPLAIN_UNKNOWN, NULL);
    verdict_say(verdict, "The run of %s started no dependents, or retention has deleted the run of this job.", f->job);
    if (f->is_autonomous)
        verdict_say(verdict, "A result that a host reports later than catchup_window starts none.");
}

static void say_lead(const struct explain_context *e, const struct finding *f, struct verdict *verdict)
{
    static const enum explain_result results[] = {
        [LEAD_UNKNOWN] = EXPLAIN_UNKNOWN, [LEAD_ENDED] = EXPLAIN_UNKNOWN,  [LEAD_FUTURE] = EXPLAIN_FUTURE,
        [LEAD_WAITS] = EXPLAIN_WAITING,   [LEAD_BLOCKS] = EXPLAIN_SKIPPED, [LEAD_NOT_PLANNED] = EXPLAIN_NOT_A_DUE_TIME};
    verdict_judge(verdict, results[f->lead], f->lead >= LEAD_WAITS ? reason_name(REASON_PARENT) : NULL);
    if (f->lead == LEAD_FUTURE || f->lead == LEAD_WAITS)
        verdict_say(verdict,
                    f->lead == LEAD_WAITS ? "The job waits for its parent %s." : "The job runs after its parent %s.",
                    f->job);
    else if (f->is_call)
        verdict_say(verdict,
                    "The run of its parent %s was a call, and calls start no dependents without calls.dependents.",
                    f->job);
    else if (f->reason == REASON_SKIPS_REST)
        verdict_say(verdict, "Its parent %s had nothing to do (skip_exit_codes, guarded), so nothing follows.", f->job);
    else if (f->status != RUN_PENDING)
        verdict_say(verdict, "Its parent %s %s.", f->job, step_end_words(&(struct step_end){.status = f->status}));
    else if (f->job[0] != '\0')
        verdict_say(verdict, "Its parent %s has no run for this time.", f->job);
    if (f->verdict.detail.size > 0 && f->verdict.detail.size < EXPLAIN_DETAIL_MAX / 2)
        verdict_say(verdict, "%s: %s", f->job, f->verdict.detail.data);
    if (f->lead == LEAD_NOT_PLANNED && f->on == LINK_ON_FAILED)
        verdict_say(verdict, "The job runs only after a failure of %s (on: failed).", f->job);
    if (f->lead == LEAD_ENDED)
        say_ended(e, f, verdict);
}

enum status explain_step(struct explain_context *e, int64_t at_ms, struct verdict *verdict, bool *ret_is_step)
{
    struct finding finding = {.lead = LEAD_NONE};
    bool is_left_out = false;
    buffer_init(&finding.verdict.detail, EXPLAIN_DETAIL_MAX);
    enum status status = find_lead(e, at_ms, &finding);
    *ret_is_step = finding.lead != LEAD_NONE;
    if (status == STATUS_OK && *ret_is_step)
        status = explain_left_out(e, at_ms, verdict, &is_left_out);
    if (status == STATUS_OK && *ret_is_step && !is_left_out)
        say_lead(e, &finding, verdict);
    buffer_deinit(&finding.verdict.detail);
    return status;
}

/* --- a time at which nothing was due --- */

static enum status find_open_run(struct explain_context *e, int64_t at_ms, struct found_run *ret)
{
    struct open_run run;
    struct rows rows = rows_of(e->timetable.view, KEY(&open_by_job_table, e->timetable.job.serial), e->err);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && id_is_zero(&ret->execution) && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        status = state_get_open(e->timetable.view, &execution, &run, e->err);
        if (status == STATUS_OK && !run.extras.no_dependents && id_time_ms(&execution) <= at_ms)
            *ret = (struct found_run){.execution = execution, .scheduled_ms = run.scheduled_ms};
    }
    return rows_end(&rows, status);
}

static enum status find_open_above(struct explain_context *e, int64_t at_ms, struct found_run *ret,
                                   char ret_job[JOB_NAME_TEXT_SIZE])
{
    struct link_list parents;
    enum status status = list_parents(e, &parents);
    for (uint32_t i = 0; i < parents.count && status == STATUS_OK && id_is_zero(&ret->execution); i++) {
        struct explain_context parent;
        status = open_parent(e, parents.items[i].serial, &parent);
        if (status == STATUS_OK)
            status = find_open_run(&parent, at_ms, ret);
        memcpy(ret_job, parent.timetable.spec.name, JOB_NAME_TEXT_SIZE);
        if (status == STATUS_OK && id_is_zero(&ret->execution))
            status = find_open_above(&parent, at_ms, ret, ret_job);
        timetable_close(&parent.timetable);
    }
    free(parents.items);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status explain_open_above(struct explain_context *e, int64_t at_ms, struct verdict *verdict)
{
    char job[JOB_NAME_TEXT_SIZE], due[VERDICT_WHEN_SIZE];
    struct found_run run = {.scheduled_ms = 0};
    if (at_ms > e->now_ms || verdict->reason == NULL || strcmp(verdict->reason, not_due_name(NOT_DUE_SCHEDULE)) != 0)
        return STATUS_OK;
    *e->budget = EXPLAIN_JOBS_MAX;
    const enum status status = find_open_above(e, at_ms, &run, job);
    if (status != STATUS_OK || id_is_zero(&run.execution))
        return status;
    buffer_clear(&verdict->detail);
    verdict_judge(verdict, EXPLAIN_WAITING, reason_name(REASON_PARENT));
    verdict_say(verdict, "The job runs after %s, whose run for %s has not ended.", job,
                verdict_when(e, run.scheduled_ms, due));
    return STATUS_OK;
}
