/* Notifiers leave `blocked` out by default, because the message about the parent says it all. A step is stranded if no
 * problem above it explains its block: an edit has cut it off, or that problem has closed. It then counts as `missed`,
 * too, and the leader finds that event. */
#include "state/health/apply/health_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/read.h"

/* --- one job --- */

struct search {
    uint64_t values;
    bool is_of_call, is_found;
};

/* These problems do not list the jobs that they block. */
static bool find_unlisted_cause(void *arg, const struct problem *problem)
{
    struct search *search = arg;
    const struct problem_key *key = &problem->key;
    search->is_found = (key->kind == PROBLEM_CALLS && search->is_of_call) || key->kind == PROBLEM_REST ||
                       (key->kind == PROBLEM_WORK && key->variant != 0 && key->values == search->values);
    return !search->is_found;
}

static enum status is_explained(struct apply *a, const struct problem *problem, bool *ret)
{
    struct search search = {.values = problem->key.values};
    struct problem blocked = *problem;
    blocked.troubles = TROUBLE_BLOCKED;
    enum status status = state_problem_is_effect(&a->view, &blocked, ret, a->err);
    if (status || *ret || problem->blocked.culprit == 0)
        return status;
    struct round_row round;
    if (or_absent(status = load_round(a, &problem->blocked.round, &round)))
        return status;
    search.is_of_call = round.trigger == TRIGGER_CALL;
    status = state_walk_problems(&a->view, (uint64_t)problem->blocked.culprit, find_unlisted_cause, &search, a->err);
    *ret = search.is_found;
    return status;
}

/* One that may cover the block. Beyond the limit, the job counts as having one. */
static enum status has_open_run(struct apply *a, const struct problem *problem, bool *ret)
{
    enum { RUNS_READ_MAX = 100 };
    const struct problem_key *key = &problem->key;
    struct rows rows = apply_rows(a, KEY(&open_by_job_table, key->serial));
    enum status status = STATUS_OK;
    for (uint32_t i = 0; !status && !*ret && rows_next_key(&rows); i++) {
        const struct id execution = key_id(&rows.key, 1);
        struct open_run run;
        status = need_open(a, &execution, &run);
        if (status)
            break;
        const bool has_time = key->kind == PROBLEM_WORK || run.scheduled_ms == problem->blocked.due_ms;
        *ret = i == RUNS_READ_MAX || (has_time && values_key(run.extras.params) == key->values);
    }
    return rows_end(&rows, status);
}

/* A resume may be about to run the step, or another round is running it. */
static enum status is_on_its_way(struct apply *a, const struct problem *problem, bool *ret)
{
    struct step step;
    enum status status = load_step(a, &problem->blocked.round, problem->key.serial, &step);
    *ret = !status && !step_has_result(&step.row);
    return or_absent(status) || *ret ? or_absent(status) : has_open_run(a, problem, ret);
}

static enum status judge_problem(struct job_problems *p, struct problem *problem)
{
    bool is_fine = false;
    if (problem->blocked.count == 0 || problem->is_stranded || problem->blocked.reason == REASON_RESTORED)
        return STATUS_OK;
    enum status status = is_explained(p->a, problem, &is_fine);
    if (!status && !is_fine)
        status = is_on_its_way(p->a, problem, &is_fine);
    if (status || is_fine)
        return status;
    problem->is_stranded = 1;
    return problem_settle(p, problem);
}

enum status problems_find_stranded(struct job_problems *p, uint64_t values)
{
    struct problem problem = {.key = {.serial = p->serial, .values = values}};
    enum status status = STATUS_OK;
    for (bool is_first = true; !status && !(status = problem_next(p, true, &is_first, &problem));)
        status = judge_problem(p, &problem);
    return or_absent(status);
}

/* --- the jobs below a problem that has closed --- */

static enum status judge_blocked_jobs(struct apply *a, uint64_t culprit, uint64_t values)
{
    struct rows rows = apply_rows(a, KEY(&blocked_jobs_table, culprit, values));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows)) {
        struct job_problems p;
        status = job_problems_open(a, key_number(&rows.key, 2), &p);
        status = job_problems_close(&p, status ? status : problems_find_stranded(&p, values));
    }
    return rows_end(&rows, status);
}

enum status problems_follow_close(struct job_problems *p)
{
    struct apply *a = p->a;
    struct round_row round;
    bool blocks = false;
    TRY(problems_follow_item(p));
    enum status status = rows_exist(&a->view, KEY(&blocked_jobs_table, p->serial, p->closed_values), &blocks, a->err);
    if (status || !blocks || or_absent(status = load_round(a, &p->round, &round)))
        return status;
    if (round.active == 0)
        return judge_blocked_jobs(a, p->serial, p->closed_values);
    round.has_closed_problem = 1; /* it may still run them */
    return save_round(a, &p->round, &round);
}

static enum status add_block(struct apply *a, const struct step *step)
{
    const struct step_row *row = &step->row;
    struct job_problems p;
    struct work work;
    enum status status = apply_find(a, KEY(&sched_table, step->serial));
    if (status || (status = work_of(a, step->serial, &row->execution, &work)))
        return or_absent(status);
    const struct job_result result = {
        .end = row->end, .scheduled_ms = row->run_ms, .execution = row->execution, .error = row->error, .nodes = ""};
    const struct gap gap = gap_of_result(EVENT_BLOCKED, &work, &result);
    status = job_problems_open(a, step->serial, &p);
    return job_problems_close(&p, status ? status : problems_add(&p, &work, &gap));
}

/* In a backfill, the time of the culprit has stood for the steps that it blocks. */
static enum status add_blocks_of_backfill(struct apply *a, const struct id *round, uint64_t culprit)
{
    struct round_row row;
    struct step step;
    enum status status = load_round(a, round, &row);
    for (uint64_t serial = 0; !status && row.trigger == TRIGGER_BACKFILL &&
                              !(status = round_next_serial(&a->view, &steps_table, round, serial, &serial, a->err)) &&
                              !(status = need_step(a, round, serial, &step));) {
        const struct step_end *end = &step.row.end;
        if (end->reason == REASON_PARENT && !end->is_planned && (uint64_t)end->culprit == culprit &&
            !id_is_zero(&step.row.execution))
            status = add_block(a, &step);
    }
    return or_absent(status);
}

enum status problem_settle_times(struct job_problems *p, struct problem *problem, const struct id *stopped)
{
    const enum status status = stopped != NULL ? add_blocks_of_backfill(p->a, stopped, p->serial) : STATUS_OK;
    p->has_closed_work = true;
    p->closed_values = problem->key.values;
    p->closed_round = problem_newest_round(problem);
    return status ? status : problem_settle(p, problem);
}

enum status problems_follow_round(struct apply *a, const struct id *round)
{
    enum status status = STATUS_OK;
    for (uint64_t serial = 0;
         !status && !(status = round_next_serial(&a->view, &steps_table, round, serial, &serial, a->err));) {
        struct values_row params;
        status = apply_get_or_zeros(a, KEY(&round_params_table, round, serial), &params);
        if (!status)
            status = judge_blocked_jobs(a, serial, values_key(params.list));
    }
    TRY(or_absent(status));
    return problems_review_gathers(a, round);
}
