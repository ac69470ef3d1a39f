/* Finds the missing work of a problem, a job or a round. */
#include "node/views/retry/plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/messages/cause.h"
#include "model/dependencies.h"
#include "model/scope.h"
#include "node/views/retry/plan_internal.h"
#include "node/views/timetable.h"
#include "state/calls/calls.h"
#include "state/hosts/missing.h"
#include "state/jobs/selection.h"
#include "state/retention/history.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"
#include "state/tables.h"
#include "node/views/retry/due_times.h"
#include "state/sets/items.h"

enum { TIMES_READ_MAX = 100000 /* of one range */, RUNS_READ_MAX = 1000, STEPS_READ_MAX = 1000 };

/* The field of a refusal is the option that lifts it. */
static const char *code_of_refusal(const struct error *refusal)
{
    if (strcmp(refusal->field, "/force") == 0)
        return "needs_force";
    if (strcmp(refusal->field, "/include_lost") == 0)
        return "needs_include_lost";
    return "work_left_out";
}

/* The refusal that is easiest to lift says most. So a plan ends with `cannot_repeat` only if all its work does. */
static int rank_of_refusal(const struct error *refusal)
{
    if (refusal->code == STATUS_OK)
        return 0;
    if (cause_is(&refusal->cause, "cannot_repeat"))
        return 1;
    return refusal->field[0] == '\0' ? 2 : 3;
}

/* The other work goes on, so the reason becomes a warning. */
enum status plan_leave_out(struct retry_planner *p, enum status status)
{
    if (status != STATUS_CONFLICT && status != STATUS_FORBIDDEN && status != STATUS_TOO_MANY)
        return status;
    if (rank_of_refusal(p->err) > rank_of_refusal(&p->refusal))
        p->refusal = *p->err;
    if (!p->is_quiet)
        warnings_add(&p->plan->words.warnings, code_of_refusal(p->err), "", "some work is left out: %s",
                     p->err->message);
    return STATUS_OK;
}

void plan_suggest(struct retry_planner *p, const char *format, ...)
{
    static const char program[] = "chronosctl ";
    if (p->plan->remedy[0] != '\0')
        return;

    va_list args;
    va_start(args, format);
    (void)vsnprintf(stpcpy(p->plan->remedy, program), PROBLEM_REMEDY_SIZE - strlen(program), format,
                    args); /* names have limits */
    va_end(args);
}

/* The advice needs only the oldest pieces of work, because a later success overtakes these first. While nothing can be
 * repeated it looks further, because only then may it advise a dismissal. */
static bool has_seen_enough(struct retry_planner *p, int64_t due_ms)
{
    if (p->pieces == 0)
        p->plan->first_due_ms = due_ms;

    const bool is_all_gone = p->plan->count == 0 && cause_is(&p->refusal.cause, "cannot_repeat");
    const uint32_t most = is_all_gone ? RETRY_ACTIONS_MAX : ADVICE_PIECES_MAX;
    p->plan->is_partial = p->pieces++ >= most && p->request->advised != NULL;
    return p->is_full || p->plan->is_partial;
}

/* More runs than may wait would be skipped. */
static enum status plan_if_space(struct retry_planner *p, const struct missing_work *work)
{
    struct job_marks marks;
    const enum status status = state_get_marks(p->view, work->serial, &marks, p->err);
    if (status)
        return status;
    p->is_full = p->plan->count + marks.waiting >= RETRY_ACTIONS_MAX;
    if (!p->is_full)
        return plan_leave_out(p, plan_work(p, work));
    return plan_leave_out(
        p, error_set(p->err, STATUS_CONFLICT, "at most %d runs of a job can wait; retry again when they have ended",
                     RETRY_ACTIONS_MAX));
}

/* --- a problem that a later success covers: only its newest time --- */

static enum status plan_newest(struct retry_planner *p, const struct problem *problem)
{
    const struct problem_part *parts[] = {&problem->failed, &problem->missed, &problem->blocked}, *newest = NULL;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (parts[i]->count > 0 && (newest == NULL || parts[i]->due_ms > newest->due_ms))
            newest = parts[i];
    if (newest == NULL)
        return STATUS_OK;

    /* The rows of hosts name no run, and level 4 may have stored an older run that ended last. */
    struct problem_part part = *newest;
    const int64_t due_ms = problem->last_ms <= p->request->reader->now_ms ? problem->last_ms : part.due_ms;
    const bool lacks_run =
        id_is_zero(&part.execution) ? problem->host_count > 0 : newest == &problem->failed && part.due_ms < due_ms;
    struct id run = {{0}};
    if (lacks_run)
        TRY(find_run_of_time(p, &(struct work_key){problem->key.serial, problem->key.values, due_ms}, false, &run));
    if (!id_is_zero(&run)) {
        part.execution = run;
        part.due_ms = due_ms;
    }

    /* The run of the newest time may still be open. Without any run, the retry could go to all hosts. */
    if (lacks_run && id_is_zero(&part.execution) && part.due_ms != due_ms)
        TRY(find_run_of_time(p, &(struct work_key){problem->key.serial, problem->key.values, part.due_ms}, false,
                             &part.execution));

    const struct missing_work work = {.serial = problem->key.serial,
                                      .values = problem->key.values | problem->key.variant,
                                      .part = &part,
                                      .first_execution = problem->first_execution,
                                      .nodes = id_is_zero(&newest->execution) ? "" : problem->nodes,
                                      .is_blocked = newest == &problem->blocked,
                                      .is_of_hosts = problem->host_count > 0 && problem->whole_ms == 0};
    return plan_if_space(p, &work);
}

/* --- a problem of single times --- */

static enum status plan_time(struct retry_planner *p, const struct problem *problem, const struct problem_time *time)
{
    const struct missing_work work = {.serial = problem->key.serial,
                                      .values = problem->key.values,
                                      .part = &time->part,
                                      .first_execution = problem->first_execution,
                                      .nodes = "",
                                      .is_blocked = time->event == EVENT_BLOCKED};
    return time->event != EVENT_NONE && !has_seen_enough(p, time->part.due_ms) ? plan_if_space(p, &work) : STATUS_OK;
}

static enum status plan_from_above(struct retry_planner *p, const struct problem *problem, struct problem_time time)
{
    if (has_seen_enough(p, time.part.due_ms))
        return STATUS_OK;

    struct missing_work work;
    TRY(find_work_above(p, &problem->key, time.event != EVENT_BLOCKED, &time.part, &work));
    return plan_if_space(p, &work);
}

/* A time of the range that has had a result since has a row of its own. */
static enum status plan_each_time(struct retry_planner *p, const struct problem *problem, struct timetable *timetable,
                                  int64_t due_ms, struct problem_time time)
{
    const struct problem_key *key = &problem->key;
    const int64_t last_ms = time.part.due_ms;
    for (int i = 0; i < TIMES_READ_MAX && !p->is_full && !p->plan->is_partial; i++) {
        bool has_row = false;
        time.part.due_ms = due_ms;
        TRY(row_exists(p->view, KEY(&problem_times_table, key->serial, key->values, TIME_SINGLE, due_ms), &has_row,
                       p->err));
        if (!has_row && time.part.culprit != 0)
            TRY(plan_leave_out(p, plan_from_above(p, problem, time)));
        else if (!has_row)
            TRY(plan_time(p, problem, &time));
        if (due_ms == last_ms)
            break;
        due_ms = range_next_time(timetable, due_ms, last_ms);
    }
    return STATUS_OK;
}

static enum status plan_range(struct retry_planner *p, const struct problem *problem, int64_t due_ms,
                              struct problem_time time)
{
    const uint64_t first = (uint64_t)time.part.culprit;
    if (first != 0 && !scope_has_job(p->view, first, p->request->reader->scope))
        return plan_leave_out(
            p, error_set(p->err, STATUS_FORBIDDEN, "these due times begin with a job outside of your scope"));

    struct timetable timetable = {.view = NULL};
    enum status status =
        range_timetable_open(&timetable, p->view, problem->key.serial, &time, p->request->zones, p->err);
    if (!status)
        status = plan_each_time(p, problem, &timetable, due_ms, time);
    timetable_close(&timetable);
    return plan_leave_out(p, status);
}

static enum status plan_times(struct retry_planner *p, const struct problem *problem)
{
    const struct problem_key *key = &problem->key;
    struct rows rows = rows_of(p->view, KEY(&problem_times_table, key->serial, key->values), p->err);
    struct problem_time time;
    enum status status = STATUS_OK;
    while (!status && !p->is_full && !p->plan->is_partial && rows_next(&rows, &time))
        status = key_number(&rows.key, 2) == TIME_RANGE
                     ? plan_range(p, problem, (int64_t)key_number(&rows.key, 3), time)
                     : plan_time(p, problem, &time);
    return rows_end(&rows, status);
}

/* --- failed calls --- */

struct listed_calls {
    struct call_counts counts;
    struct retry_planner *planner;
    uint64_t serial;
    struct retry_action *action; /* the newest one; NULL: none */
    uint32_t count, lost;
    bool lacks_memory;
};

static bool add_call(void *arg, const struct call *call)
{
    struct listed_calls *calls = arg;
    struct retry_plan *plan = calls->planner->plan;
    struct call named = *call;
    if (call_is_dismissed(&calls->counts, call))
        return true;
    plan->needs_lost |= call->losses > 0;
    if (call->losses > 0 && !calls->planner->request->includes_lost) {
        calls->lost++;
        return true;
    }
    if (calls->count % CALLS_PER_REQUEST_MAX == 0) {
        calls->lacks_memory = (calls->action = plan_add_action(plan)) == NULL;
        if (calls->lacks_memory)
            return false;
        calls->action->kind = RETRY_CALLS;
        calls_begin(&calls->action->command, CALLS_REPEAT, calls->serial);
    }
    named.params.size = 0;
    calls_add(&calls->action->command, &named);
    calls->action->calls++;
    if (calls->count++ < RETRY_KEYS_SHOWN_MAX)
        texts_add(&plan->call_keys, call->key);
    return true;
}

static enum status plan_calls(struct retry_planner *p, const struct problem *problem, const char *job)
{
    struct listed_calls calls = {.planner = p, .serial = problem->key.serial};
    struct call_query query = {.serial = calls.serial, .status = CALL_FAILED};
    const uint32_t first = p->plan->count;
    enum status status = row_get_or_zeros(p->view, KEY(&call_counts_table, calls.serial), &calls.counts, p->err);
    if (status)
        return status;
    if (calls.counts.of[CALL_FAILED] == calls.counts.dismissed && calls.counts.repeated == 0 &&
        calls.counts.expired > 0)
        return plan_leave_out(
            p, error_set_cause(p->err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
                               "retention has deleted the failed calls of %s; add them again, and dismiss the problem",
                               job));
    if (calls.counts.of[CALL_FAILED] == calls.counts.dismissed)
        return plan_leave_out(p, error_set(p->err, STATUS_CONFLICT, "%s is already repeating its failed calls", job));
    do
        status = state_list_calls(p->view, &query, add_call, &calls, p->err);
    while (!status && !calls.lacks_memory && query.cursor_size > 0 && calls.count + calls.lost < RETRY_CALLS_MAX);
    if (status || calls.lacks_memory)
        return status ? status : error_no_memory(p->err);
    for (uint32_t i = first; i < p->plan->count; i++)
        calls_end(&p->plan->actions[i].command);
    if (calls.count > 0)
        warnings_add(&p->plan->words.lines, "step", "", "%s repeats %u failed call%s, with the present version", job,
                     calls.count, calls.count == 1 ? "" : "s");
    if (query.cursor_size > 0)
        warnings_add_about(&p->plan->words.warnings, "work_left_out", "", SUBJECT("job", job),
                           "%s has more failed calls; retry again, or use call retry", job);
    if (calls.count > 0)
        status = plan_words_add_calls(&p->plan->words, p->view, calls.serial, texts_of(&p->plan->call_keys), p->err);
    if (!status && calls.count > 0)
        status = warn_of_restore(&p->plan->words.warnings, p->view, job, problem->since_ms, p->err);
    if (status || calls.lost == 0)
        return status;
    return plan_leave_out(p, error_set_field(p->err, STATUS_CONFLICT, "/include_lost", "%u call%s: %s", calls.lost,
                                             calls.lost == 1 ? "" : "s", lost_work_refusal));
}

/* --- a backfill that a restore has stopped --- */

static enum status plan_backfill(struct retry_planner *p, const struct problem *problem, const char *job)
{
    p->plan->needs_lost = true;
    if (p->request->params != NULL)
        return error_set(p->err, STATUS_CONFLICT, "a retry cannot correct a backfill; begin one with the right values");
    if (!p->request->includes_lost)
        return error_set_field(p->err, STATUS_CONFLICT, "/include_lost", "%s", lost_work_refusal);

    struct retry_action *action = plan_add_action(p->plan);
    if (action == NULL)
        return error_no_memory(p->err);
    action->kind = RETRY_BACKFILL;
    backfill_encode(
        &(struct backfill){.step = BACKFILL_RESUME, .job = p->plan->job, .id = problem->backfill, .row.parallel = 1},
        &action->command);
    warnings_add(&p->plan->words.lines, "step", "", "%s continues its backfill", job);
    return warn_of_restore(&p->plan->words.warnings, p->view, job, problem->since_ms, p->err);
}

/* --- problems --- */

static enum status plan_own_work(struct retry_planner *p, const struct problem *problem, const char *job)
{
    struct job_spec spec;
    TRY(state_get_spec(p->view, problem->key.serial, &spec, p->err));
    if (!spec.enabled)
        TRY(check_not_retired(p->view, &spec, p->err));
    const bool advises_in_vain = p->request->advised != NULL && problem->key.kind == PROBLEM_CALLS && !spec.enabled;
    if (advises_in_vain) {
        plan_suggest(p, "job enable %s", spec.name);
        return error_set(p->err, STATUS_CONFLICT, "the job %s is disabled, so its calls would wait", spec.name);
    }

    if (problem->key.kind == PROBLEM_BACKFILL)
        return plan_leave_out(p, plan_backfill(p, problem, job));
    if (problem->key.kind == PROBLEM_CALLS && p->request->params != NULL)
        return error_set(
            p->err, STATUS_CONFLICT,
            "a retry cannot correct calls; add each call again, with its key and the right values (call create)");
    if (problem->key.kind == PROBLEM_CALLS)
        return plan_calls(p, problem, job);
    return problem->key.kind == PROBLEM_TIMES ? plan_times(p, problem) : plan_newest(p, problem);
}

struct found_problems {
    struct problem *items;
    uint32_t count, capacity;
    bool lacks_memory;
};

static bool add_if_retriable(void *arg, const struct problem *problem)
{
    struct found_problems *found = arg;
    if (!problem_has_retry(problem->key.kind))
        return true;
    found->lacks_memory = !ARRAY_RESERVE(&found->items, &found->capacity, found->count + 1);
    if (!found->lacks_memory)
        found->items[found->count++] = *problem;
    return !found->lacks_memory;
}

static int by_due_time(const void *a, const void *b)
{
    const struct problem *x = a, *y = b;
    if (x->last_ms != y->last_ms)
        return x->last_ms < y->last_ms ? -1 : 1;
    return id_compare(&x->id, &y->id);
}

/* Oldest first, so that the newest result is the one that stays. The caller frees the items, also after an error. */
static enum status find_problems(struct retry_planner *p, uint64_t serial, struct found_problems *ret)
{
    *ret = (struct found_problems){.count = 0};
    const enum status status = state_walk_problems(p->view, serial, add_if_retriable, ret, p->err);
    if (ret->count > 1)
        qsort(ret->items, ret->count, sizeof *ret->items, by_due_time);
    return !status && ret->lacks_memory ? error_no_memory(p->err) : status;
}

/* A blocked job follows when the job that blocks it has done its work, which may belong to another round. */
static enum status plan_problem(struct retry_planner *p, const struct problem *problem)
{
    const uint64_t culprit = (uint64_t)problem->blocked.culprit;
    const uint32_t before = p->plan->count;
    struct found_problems causes;
    bool is_effect = false;
    enum status status = state_problem_is_effect(p->view, problem, &is_effect, p->err);
    is_effect = is_effect && scope_has_job(p->view, culprit, p->request->reader->scope);
    p->serial = problem->key.serial;
    p->is_quiet = (is_effect || p->has_waiting) && problem->key.kind == PROBLEM_WORK;
    if (!status)
        status = plan_own_work(p, problem, p->plan->job_name);
    p->is_quiet = false;
    if (!status && problem->key.kind == PROBLEM_CALLS)
        status = warn_of_restore(&p->plan->words.warnings, p->view, p->plan->job_name, problem->since_ms, p->err);
    if (status || !is_effect || p->plan->count > before)
        return status;
    status = find_problems(p, culprit, &causes);
    for (uint32_t i = 0; i < causes.count && !status; i++) {
        const struct problem_key *key = &causes.items[i].key;
        if (key->values == problem->key.values && key->kind != PROBLEM_CALLS && key->variant == 0)
            status = plan_own_work(p, &causes.items[i], "");
    }
    free(causes.items);
    return status;
}

/* --- the targets --- */

static enum status take_job(struct retry_planner *p, uint64_t serial)
{
    struct job_spec spec;
    const enum status status = state_get_spec(p->view, serial, &spec, p->err);
    if (status)
        return or_absent(status);
    p->plan->job = spec.id;
    memcpy(p->plan->job_name, spec.name, sizeof spec.name);
    return STATUS_OK;
}

static enum status plan_named_problem(struct retry_planner *p)
{
    char id[ID_TEXT_SIZE];
    struct problem_owner owner = {.is_notifier = false};
    struct problem problem;
    if (p->request->advised != NULL)
        problem = *p->request->advised;
    else
        TRY(problem_find(p->request->reader, p->view, &p->request->id, &owner, &problem, p->err));
    id_format(PROBLEM_ID_PREFIX, &problem.id, id);
    if (problem.key.kind == PROBLEM_SLOW)
        TRY(plan_waiting_runs(p, problem.key.serial, &(struct waiting_filter){.values = NULL}));
    if (p->has_waiting)
        return take_job(p, problem.key.serial);
    if (problem.key.kind <= PROBLEM_TIMES)
        TRY(plan_waiting_runs(p, problem.key.serial, &(struct waiting_filter){.values = &problem.key.values}));
    if (owner.is_notifier || !problem_has_retry(problem.key.kind))
        return error_set(p->err, STATUS_CONFLICT,
                         "this problem has no work that a retry could repeat; to see what helps: chronosctl problem "
                         "get %s",
                         id);
    TRY(take_job(p, problem.key.serial));
    return plan_problem(p, &problem);
}

/* A host that the newest run has left out for its drain lacks that work, without a problem. NOT_FOUND: none does. */
static enum status plan_after_drain(struct retry_planner *p, uint64_t serial)
{
    struct missing_hosts hosts;
    struct execution_row run;
    struct rollout_row rollout;
    struct job_marks marks;
    enum status status = state_get_marks(p->view, serial, &marks, p->err);
    if (status || (status = state_get_rollout(p->view, &marks.newest, &rollout, p->err)) ||
        (status = state_get_execution(p->view, &marks.newest, &run, p->err)))
        return status;
    const struct problem_part part = {.due_ms = run.scheduled_ms, .status = run.status, .execution = marks.newest};
    const struct host_work work = {.serial = serial,
                                   .values = values_key(run.params),
                                   .due_ms = part.due_ms,
                                   .run = part.execution,
                                   .has_overrides = execution_has_own_work(&run)};
    if (!rollout.is_all || run.status != RUN_SUCCESS)
        return STATUS_NOT_FOUND;
    status = state_count_missing_hosts(p->view, &work, &hosts, p->err);
    if (status || hosts.lacking.count == 0 || rollout.counts[RUN_SKIPPED] == 0)
        return status ? status : STATUS_NOT_FOUND;
    return plan_work(p, &(struct missing_work){.serial = serial, .values = work.values, .part = &part, .nodes = ""});
}

struct later_steps {
    uint64_t serials[STEPS_READ_MAX]; /* the first is the job itself */
    uint32_t count;
    struct found_problems causes; /* their problems, without those that only follow from another one */
};

static enum status add_children(struct retry_planner *p, uint64_t serial, struct later_steps *later)
{
    struct link_list children;
    const enum status status = list_links(p->view, &children_table, serial, STEPS_READ_MAX, &children, p->err);
    for (uint32_t i = 0; i < children.count && !status && later->count < STEPS_READ_MAX; i++) {
        const uint64_t child = children.items[i].serial;
        uint32_t at = 0;
        while (at < later->count && later->serials[at] != child)
            at++;
        if (at == later->count && scope_has_job(p->view, child, p->request->reader->scope))
            later->serials[later->count++] = child;
    }
    free(children.items);
    return status;
}

static enum status add_causes(struct retry_planner *p, uint64_t serial, struct found_problems *causes)
{
    struct found_problems own;
    enum status status = find_problems(p, serial, &own);
    for (uint32_t i = 0; i < own.count && !status; i++) {
        bool is_effect = false;
        status = state_problem_is_effect(p->view, &own.items[i], &is_effect, p->err);
        if (!status && !is_effect && !add_if_retriable(causes, &own.items[i]))
            status = error_no_memory(p->err);
    }
    free(own.items);
    return status;
}

/* NOT_FOUND unless all problems are those of items of one round, which has a step of the job. */
static enum status check_same_parent(struct retry_planner *p, uint64_t serial, const struct found_problems *causes)
{
    struct id parent = {{0}};
    for (uint32_t i = 0; i < causes->count; i++) {
        struct round_row item;
        TRY(state_get_round(p->view, &causes->items[i].failed.round, &item, p->err));
        if (!round_is_item(&item) || (i > 0 && id_compare(&item.parent, &parent) != 0))
            return STATUS_NOT_FOUND;
        parent = item.parent;
    }
    return row_find(p->view, KEY(&steps_table, &parent, serial), p->err);
}

/* Items count as their parent round, so the user need not choose between them. NOT_FOUND: see check_same_parent. */
static enum status plan_items(struct retry_planner *p, uint64_t serial, const struct found_problems *causes)
{
    if (p->request->params != NULL)
        return STATUS_NOT_FOUND;
    TRY(check_same_parent(p, serial, causes));

    for (uint32_t i = 0; i < causes->count && !p->is_full; i++) {
        const struct problem *problem = &causes->items[i];
        TRY(take_job(p, problem->key.serial));
        TRY(plan_waiting_runs(p, problem->key.serial, &(struct waiting_filter){.values = &problem->key.values}));
        TRY(plan_problem(p, problem));
    }
    return STATUS_OK;
}

/* Retries the only problem if it comes from a round of the job. Otherwise the user must choose. */
static enum status plan_only_cause(struct retry_planner *p, uint64_t serial, const struct found_problems *causes)
{
    const struct problem *first = &causes->items[0];
    char id[ID_TEXT_SIZE];
    struct step_row step;
    enum status status = plan_items(p, serial, causes);
    if (status != STATUS_NOT_FOUND)
        return status;

    if (causes->count == 1 && p->request->params == NULL && first->key.kind != PROBLEM_CALLS)
        status = state_get_step(p->view, &first->failed.round, serial, &step, p->err);
    if (status && status != STATUS_NOT_FOUND)
        return status;
    const bool is_of_round = status == STATUS_OK;
    if ((status = take_job(p, first->key.serial)))
        return status;
    if (is_of_round) {
        TRY(plan_waiting_runs(p, first->key.serial, &(struct waiting_filter){.values = &first->key.values}));
        return plan_problem(p, first);
    }
    id_format(PROBLEM_ID_PREFIX, &first->id, id);
    return error_set(p->err, STATUS_CONFLICT, "the later step %s has unfinished work: chronosctl retry %s%s",
                     p->plan->job_name, id, causes->count > 1 ? "; chronosctl problem list shows the rest" : "");
}

/* A new run of the job would repeat what has succeeded. NOT_FOUND: no later step lacks work. */
static enum status plan_later_steps(struct retry_planner *p, uint64_t serial)
{
    struct later_steps later = {.serials = {serial}, .count = 1};
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < later.count && !status; i++)
        if (!(status = add_children(p, later.serials[i], &later)) && i > 0)
            status = add_causes(p, later.serials[i], &later.causes);
    for (uint32_t i = 1; i < later.count && !status && later.causes.count == 0; i++)
        status = plan_waiting_runs(p, later.serials[i], &(struct waiting_filter){.values = NULL});
    if (!status && !p->has_waiting)
        status = later.causes.count > 0 ? plan_only_cause(p, serial, &later.causes) : STATUS_NOT_FOUND;
    free(later.causes.items);
    return status;
}

/* A trigger beside an open run would do its work twice. */
static enum status refuse_without_work(struct retry_planner *p, uint64_t serial)
{
    const char *name = p->plan->job_name;
    struct job_marks marks;
    TRY(state_get_marks(p->view, serial, &marks, p->err));

    if (marks.active > 0)
        return error_set(
            p->err, STATUS_CONFLICT,
            "the job %s has no unfinished work to retry, but a run is still open; see chronosctl job explain %s", name,
            name);
    return error_set(p->err, STATUS_CONFLICT, "the job %s has no unfinished work; trigger it for a new run", name);
}

static enum status plan_job(struct retry_planner *p)
{
    const char *name = p->plan->job_name;
    struct found_problems found;
    struct job_row job;
    struct id id;
    enum status status = scope_lookup(p->view, p->request->job, p->request->reader->scope, &id, p->err);
    if (status || (status = state_get_job(p->view, &id, &job, p->err)) || (status = take_job(p, job.serial)))
        return status;
    TRY(plan_waiting_runs(p, job.serial, &(struct waiting_filter){.values = NULL}));
    status = find_problems(p, job.serial, &found);
    if (!status && found.count == 0 && !p->has_waiting &&
        (status = plan_after_drain(p, job.serial)) == STATUS_NOT_FOUND &&
        (status = plan_later_steps(p, job.serial)) == STATUS_NOT_FOUND)
        status = refuse_without_work(p, job.serial);
    if (!status && found.count > 1 && p->request->params != NULL)
        status = error_set(
            p->err, STATUS_CONFLICT,
            "the job %s has %u problems, and you can correct only one at a time; name it by its id (problem list)",
            name, found.count);
    if (!status && found.count > 1 && !p->request->takes_all)
        status =
            error_set_field(p->err, STATUS_CONFLICT, "/all",
                            "the job %s has %u problems; name one by its id, or retry all (--all)", name, found.count);
    for (uint32_t i = 0; i < found.count && !status && !p->is_full; i++)
        status = plan_problem(p, &found.items[i]);
    free(found.items);
    return status;
}

/* A round without rows does not know its replays, and the newest one says what is still missing. */
static enum status follow_replays(struct round_reader *r)
{
    const struct id original = r->round.id;
    struct execution_row run;
    struct job_marks marks;
    enum status status = state_get_marks(r->view, (uint64_t)r->round.row.first, &marks, r->err);
    struct id at = status ? original : marks.newest;
    for (int i = 0; i < RUNS_READ_MAX && id_compare(&at, &original) != 0; i++, at = run.previous) {
        if ((status = history_read_run(r->view, &at, &run, r->err)))
            break;
        if (run.trigger != TRIGGER_REPLAY || run.scheduled_ms != r->round.row.scheduled_ms || run.status == RUN_SKIPPED)
            continue;
        if (run.status == RUN_PENDING)
            return error_set(r->err, STATUS_CONFLICT, "a replay for this due time is open; wait for its end");
        if (id_compare(&run.round, &original) == 0)
            return round_read(r, &at);
    }
    return or_absent(status);
}

/* A resume would drop the config that the trigger of the first step had. */
static enum status plan_named_round(struct retry_planner *p)
{
    struct round_reader r = {.view = p->view, .scope = p->request->reader->scope, .err = p->err};
    struct execution_row run = {.overrides = {NULL, 0}};
    struct step_row first;
    uint64_t serial;
    enum status status = round_read(&r, &p->request->id);
    for (struct id asked = {{0}}; !status && r.round.is_single && id_compare(&asked, &r.round.id) != 0;) {
        asked = r.round.id;
        status = follow_replays(&r);
    }
    if (status ||
        (status = state_next_step(p->view, &r.round, (uint64_t)r.round.row.first - 1, &serial, &first, p->err)))
        return status;
    const bool is_visible = scope_has_job(p->view, serial, r.scope);
    if ((is_visible && (status = take_job(p, serial))) ||
        (status = or_absent(state_get_execution(p->view, &first.execution, &run, p->err))))
        return status;
    const bool is_plain = !execution_has_own_work(&run) && run.only_hosts.size == 0;
    TRY(plan_waiting_steps(p, &r.round));
    if (p->has_waiting) { /* another branch may have failed for good */
        p->is_quiet = true;
        return r.round.is_single ? STATUS_OK : plan_leave_out(p, plan_round(p, &r));
    }
    if (!is_visible || id_is_zero(&p->plan->job) || is_plain || step_status(&first) == RUN_SUCCESS)
        return plan_round(p, &r);
    const struct problem_part part = {.due_ms = first.scheduled_ms,
                                      .status = first.end.status,
                                      .reason = first.end.reason,
                                      .execution = first.execution};
    return plan_work(p, &(struct missing_work){.serial = serial, .part = &part, .nodes = first.nodes});
}

static enum status refuse_without_force(struct retry_planner *p)
{
    struct job_label label;
    state_get_label(p->view, p->overtaken, &label);
    job_label_deinit(&label);
    return error_set_field(p->err, STATUS_CONFLICT, "/force",
                           "the job %s has succeeded for a later time, and older work may overwrite that result; if "
                           "that does no harm, retry with force (--force)",
                           label.name);
}

enum status retry_plan_init(struct retry_plan *plan, struct state_view *view, const struct retry_request *request,
                            struct error *err)
{
    struct retry_planner p = {.plan = plan, .request = request, .view = view, .err = err};
    *plan = (struct retry_plan){.count = 0};
    plan_words_init(&plan->words);
    plan->words.reader = request->reader;
    buffer_init(&plan->corrected, RUN_PARAMS_BYTES_MAX);
    buffer_init(&plan->call_keys, RETRY_KEYS_SHOWN_MAX * (CALL_KEY_MAX + 1) + 1);
    const enum status status = request->target == RETRY_OF_PROBLEM ? plan_named_problem(&p)
                               : request->target == RETRY_OF_JOB   ? plan_job(&p)
                                                                   : plan_named_round(&p);
    if (status)
        return status;
    plan->needs_force |= p.overtaken != 0;
    const bool may_force = request->force || request->advised != NULL;
    if (plan->count > 0)
        return p.overtaken != 0 && !may_force ? refuse_without_force(&p) : STATUS_OK;
    if (p.refusal.code == STATUS_OK)
        return error_set(err, STATUS_CONFLICT, "no work is left to repeat");
    *err = p.refusal;
    return err->code;
}

void retry_plan_deinit(struct retry_plan *plan)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        struct retry_action *action = &plan->actions[i];
        buffer_deinit(&action->command);
        buffer_deinit(&action->params);
        buffer_deinit(&action->overrides);
        buffer_deinit(&action->only_hosts);
        buffer_deinit(&action->outputs);
        cJSON_Delete(action->document);
    }
    free(plan->actions);
    plan_words_deinit(&plan->words);
    buffer_deinit(&plan->corrected);
    buffer_deinit(&plan->call_keys);
    *plan = (struct retry_plan){.count = 0};
}
