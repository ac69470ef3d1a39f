#include "state/scheduler/parents/results.h"

#include <stdlib.h>

#include "lib/base/cleanup.h"
#include "state/problems/classes.h"
#include "state/retention/history.h"
#include "state/rounds/read.h"
#include "state/rounds/values.h"
#include "state/runs/ended.h"
#include "state/sets/sets.h"

enum { RUNS_READ_MAX = 8 * JOB_SETS_MAX };

struct wanted_values {
    uint64_t key; /* values_key */
    bool is_done;
};

struct reading {
    struct parent_search *search;
    const struct results_query *query;
    struct wanted_values *wanted; /* by key */
    uint32_t count, done;
    struct step_end other;
    int64_t other_ms;
};

/* --- the values that need a result --- */

static int compare_values(const void *a, const void *b)
{
    const struct wanted_values *x = a, *y = b;
    return (x->key > y->key) - (x->key < y->key);
}

static enum status list_sets(struct reading *r)
{
    struct job_spec spec;
    TRY(state_get_spec(r->search->view, r->query->sets_of, &spec, r->search->err));

    r->count = 0;
    for (struct value_set set = {.key = 0}; r->count < JOB_SETS_MAX && sets_next(spec.rules.sets, &set);)
        r->wanted[r->count++] = (struct wanted_values){.key = set.key};
    qsort(r->wanted, r->count, sizeof *r->wanted, compare_values);
    return STATUS_OK;
}

/* NULL: nobody waits for these values. */
static struct wanted_values *find_wanted(const struct reading *r, uint64_t key)
{
    return bsearch(&(struct wanted_values){.key = key}, r->wanted, r->count, sizeof *r->wanted, compare_values);
}

/* --- one result --- */

/* A success that some hosts or nodes have missed is no success. */
static bool is_as_asked(enum link_on on, const struct step_end *end)
{
    const bool is_partial = end->status == RUN_SUCCESS && work_end_of(end, true) != WORK_DONE;
    return step_verdict(on, end) == VERDICT_RUNS && (!is_partial || on == LINK_ON_ANY);
}

static void take_end(struct reading *r, uint64_t key, int64_t due_ms, const struct step_end *end)
{
    struct wanted_values *wanted = find_wanted(r, key);
    if (wanted == NULL || wanted->is_done)
        return;

    if (is_as_asked(r->query->on, end)) {
        wanted->is_done = true;
        r->done++;
    } else if (due_ms < r->other_ms) {
        r->other = *end;
        r->other_ms = due_ms;
    }
}

/* The step of another team does not get the values of its set, but its round has them. */
static enum status take_step(struct reading *r, const struct id *round, int64_t due_ms, const struct step_row *step)
{
    if (!step_has_result(step) || (step->flags & STEP_IS_NARROWED) != 0)
        return STATUS_OK;

    auto_buffer struct buffer params = {.limit = ENTRY_SIZE_MAX};
    TRY(state_get_passed_params(r->search->view, round, r->query->job->serial, &params, r->search->err));
    take_end(r, values_key(buffer_bytes(&params)), due_ms, &step->end);
    return STATUS_OK;
}

/* A step has the result of all nodes, and knows that a person has marked it as done. A round without failures may have
 * no rows, and a late report of a host may have corrected only the run. */
static enum status take_run(struct reading *r, const struct id *id, const struct execution_row *run)
{
    const bool is_whole = !execution_has_own_work(run) && !run->is_narrowed && run->trigger != TRIGGER_CALL;
    if (run->status == RUN_PENDING || run->scheduled_ms < r->query->from_ms || !is_whole)
        return STATUS_OK;

    const struct job *job = r->query->job;
    const struct id round = id_is_zero(&run->round) ? *id : run->round;
    const uint64_t key = values_key(run->params);
    const struct step_end own = step_end_of(job->serial, run->status, ended_reason(run));

    struct step_row step;
    const enum status status = row_get(r->search->view, KEY(&steps_table, &round, job->serial), &step, r->search->err);
    TRY(or_absent(status));
    if (status == STATUS_OK)
        TRY(take_step(r, &round, run->scheduled_ms, &step));
    if (status == STATUS_NOT_FOUND || !demand_is_for_all(job->demand))
        take_end(r, key, run->scheduled_ms, &own);
    return STATUS_OK;
}

/* --- the history --- */

/* A run is created at its due time or later, unless a ping has come early. */
static enum status take_runs(struct reading *r)
{
    struct parent_search *search = r->search;
    struct job_marks marks;
    TRY(state_get_marks(search->view, r->query->job->serial, &marks, search->err));

    struct execution_row run = {.previous = marks.newest};
    for (uint32_t i = 0; i < RUNS_READ_MAX && r->done < r->count; i++) {
        const struct id at = run.previous;
        search->work++;
        TRY(history_read_run(search->view, &at, &run, search->err));
        if (id_time_ms(&at) < r->query->from_ms && run.scheduled_ms < r->query->from_ms)
            break;
        TRY(take_run(r, &at, &run));
    }
    return STATUS_OK;
}

/* A step can end without a run, such as a disabled one. */
static enum status take_newest_round(struct reading *r)
{
    struct parent_search *search = r->search;
    const uint64_t serial = r->query->job->serial;
    struct round round;
    struct step_row step;
    TRY(state_previous_round(search->view, serial, &(struct id){{0}}, &round, search->err));
    TRY(row_get(search->view, KEY(&steps_table, &round.id, serial), &step, search->err));
    if (!id_is_zero(&step.newest_run) || step.scheduled_ms < r->query->from_ms)
        return STATUS_OK;

    auto_buffer struct buffer params = {.limit = ENTRY_SIZE_MAX};
    TRY(state_get_passed_params(search->view, &round.id, (uint64_t)round.row.first, &params, search->err));
    if (step_has_result(&step) && step.end.reason != REASON_CALENDAR && step.end.cause != REASON_CALENDAR)
        take_end(r, values_key(buffer_bytes(&params)), step.scheduled_ms, &step.end);
    return STATUS_OK;
}

enum status results_find(struct parent_search *search, const struct results_query *query, struct results *ret)
{
    struct wanted_values wanted[JOB_SETS_MAX];
    struct reading r = {.search = search, .query = query, .wanted = wanted, .count = 1, .other_ms = INT64_MAX};
    wanted[0] = (struct wanted_values){.key = values_key((struct bytes){NULL, 0})};
    if (query->sets_of != 0)
        TRY(list_sets(&r));

    TRY(or_absent(take_runs(&r)));
    if (r.done < r.count)
        TRY(or_absent(take_newest_round(&r)));
    *ret = (struct results){.is_as_asked = r.done == r.count, .other = r.other};
    return STATUS_OK;
}
