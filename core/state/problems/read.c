/* Reads problems, and derives them from what feature levels 1 to 3 have stored. */

#include "state/level.h"
#include "state/problems/problems.h"
#include "state/sets/items.h"
#include "state/tables.h"
#include "state/problems/tally.h"

/* --- a job without a summary --- */

struct old_job {
    uint64_t serial;
    struct health_row health;
    struct job_marks marks;
    enum disabled_reason disabled_for;
    int64_t disabled_ms;
    problem_visit visit;
    void *arg;
    bool is_over;
};

static void offer(struct old_job *job, struct problem *problem, enum problem_kind kind)
{
    problem->key = (struct problem_key){.serial = job->serial, .kind = kind};
    problem->id = problem_make_id(&problem->key, problem->since_ms, 0);
    if (!job->is_over && problem->troubles != 0)
        job->is_over = !job->visit(job->arg, problem);
}

static void offer_condition(struct old_job *job, enum problem_kind kind, enum trouble trouble, int64_t since_ms,
                            const struct problem_part *details)
{
    struct problem problem = {
        .troubles = trouble, .since_ms = since_ms, .last_ms = since_ms, .count = details->count, .failed = *details};
    offer(job, &problem, kind);
}

static struct problem_part failure_of(const struct old_job *job)
{
    const struct health_row *health = &job->health;
    struct problem_part part = {.count = job->marks.failures > 0 ? job->marks.failures : 1,
                                .due_ms = health->failed.scheduled_ms,
                                .status = health->failed.status,
                                .reason = health->failed.reason,
                                .attempts = health->failed.attempts,
                                .execution = health->failed.execution};
    memcpy(part.error, health->failed.error, sizeof part.error);
    return part;
}

static void add_part(struct problem *problem, enum trouble trouble, int64_t since_ms, const struct problem_part *part)
{
    if (problem->troubles == 0 || since_ms < problem->since_ms)
        problem->since_ms = since_ms;
    if (part->due_ms > problem->last_ms)
        problem->last_ms = part->due_ms;
    problem->troubles |= trouble;
    problem->count += part->count;
}

static void offer_work(struct old_job *job, bool has_failed)
{
    const struct health_row *health = &job->health;
    struct problem problem = {.is_inherited = 1};
    if (has_failed) {
        problem.failed = failure_of(job);
        memcpy(problem.nodes, health->failed.nodes, sizeof problem.nodes);
        add_part(&problem, TROUBLE_FAILED, health->failed.since_ms, &problem.failed);
    }
    if ((health->troubles & TROUBLE_MISSED) != 0) {
        problem.missed = (struct problem_part){.count = health->missed.count > 0 ? health->missed.count : 1,
                                               .due_ms = health->missed.scheduled_ms,
                                               .status = RUN_SKIPPED,
                                               .reason = health->missed.reason,
                                               .execution = health->missed.execution};
        add_part(&problem, TROUBLE_MISSED, health->missed.since_ms, &problem.missed);
    }
    if ((health->troubles & TROUBLE_BLOCKED) != 0) {
        problem.blocked = (struct problem_part){.count = 1,
                                                .due_ms = health->blocked.scheduled_ms,
                                                .status = RUN_SKIPPED,
                                                .reason = health->blocked.cause,
                                                .culprit = health->blocked.culprit,
                                                .execution = health->blocked.execution};
        memcpy(problem.blocked.error, health->blocked.error, sizeof problem.blocked.error);
        add_part(&problem, TROUBLE_BLOCKED, health->blocked.since_ms, &problem.blocked);
    }
    problem.whole_ms = problem.last_ms > 0 ? problem.last_ms : 1;
    problem.is_triggered = (job->marks.flags & MARKS_LAST_IS_TRIGGERED) != 0;
    offer(job, &problem, PROBLEM_WORK);
}

static void offer_conditions(struct old_job *job)
{
    const struct health_row *health = &job->health;
    struct problem_part details = {.count = 1};
    if ((health->troubles & TROUBLE_SILENT) != 0)
        offer_condition(job, PROBLEM_SILENT, TROUBLE_SILENT, health->silent.since_ms, &details);
    if ((health->troubles & TROUBLE_SLOW) != 0)
        offer_condition(job, PROBLEM_SLOW, TROUBLE_SLOW, id_time_ms(&health->slow.execution),
                        &(struct problem_part){.count = health->slow.count, .execution = health->slow.execution});
    memcpy(details.error, health->held.why, sizeof details.error);
    if ((health->troubles & TROUBLE_HELD) != 0)
        offer_condition(job, PROBLEM_HELD, TROUBLE_HELD, health->held.since_ms, &details);
}

static void offer_all(struct old_job *job)
{
    const struct health_row *health = &job->health;
    const bool has_failure = (health->troubles & TROUBLE_FAILED) != 0;
    const bool is_quarantined = (job->marks.flags & MARKS_IS_QUARANTINED) != 0;
    const bool is_of_calls = health->failed_calls > 0 && job->marks.failures == 0;
    const bool is_of_quarantine = is_quarantined && health->failed.reason == REASON_QUARANTINED;
    struct problem_part failure = failure_of(job);
    offer_work(job, has_failure && !is_of_calls && !is_of_quarantine);
    failure.count = health->failed_calls;
    if (health->failed_calls > 0)
        offer_condition(job, PROBLEM_CALLS, TROUBLE_FAILED, health->failed.since_ms, &failure);
    failure = (struct problem_part){
        .count = 1, .status = RUN_FAILED, .reason = is_quarantined ? REASON_QUARANTINED : REASON_FAILURES};
    if (is_of_quarantine)
        memcpy(failure.error, health->failed.error, sizeof failure.error);
    if (is_quarantined || job->disabled_for == DISABLED_FAILURES)
        offer_condition(job, PROBLEM_STOPPED, TROUBLE_FAILED, job->disabled_ms, &failure);
    offer_conditions(job);
}

static enum status read_disabling(struct state_view *view, struct old_job *job, struct error *err)
{
    struct job_spec spec;
    struct job_row row;
    enum status status = state_get_spec(view, job->serial, &spec, err);
    if (status || spec.enabled)
        return status;
    status = state_get_job(view, &spec.id, &row, err);
    if (status)
        return status;
    job->disabled_for = row.disabled_reason;
    job->disabled_ms = row.disabled_ms;
    return STATUS_OK;
}

/* Below feature level 3 the marks alone know of failures. */
static enum status read_old_job(struct state_view *view, struct old_job *job, struct error *err)
{
    uint32_t level = LEVEL_ROUNDS;
    enum status status = state_get_marks(view, job->serial, &job->marks, err);
    if (!status)
        status = read_disabling(view, job, err);
    if (!status && job->marks.failures > 0 && job->health.troubles == 0)
        status = state_get_feature_level(view, &level, err);
    if (status || level >= LEVEL_ROUNDS)
        return status;
    job->health.troubles = TROUBLE_FAILED;
    job->health.failed.status = run_status_is_failure(job->marks.last_status) ? job->marks.last_status : RUN_FAILED;
    return STATUS_OK;
}

/* --- walks --- */

static enum status walk_rows(struct state_view *view, const struct row_key *prefix, problem_visit visit, void *arg,
                             struct error *err)
{
    struct rows rows = rows_of(view, prefix, err);
    struct problem problem;
    while (rows_next(&rows, &problem) && visit(arg, &problem))
        continue;
    return rows_end(&rows, STATUS_OK);
}

enum status state_walk_problems(struct state_view *view, uint64_t serial, problem_visit visit, void *arg,
                                struct error *err)
{
    struct old_job job = {.serial = serial, .visit = visit, .arg = arg};
    enum status status = state_get_health(view, serial, &job.health, err);
    if (status)
        return status;
    if (!problem_serial_is_job(serial) || job.health.summary.problems > 0)
        return walk_rows(view, KEY(&problems_table, serial), visit, arg, err);
    status = read_old_job(view, &job, err);
    if (!status)
        offer_all(&job);
    return or_absent(status);
}

enum status state_walk_problems_like(struct state_view *view, const struct id *id, problem_visit visit, void *arg,
                                     struct error *err)
{
    const uint64_t serial = problem_id_serial(id);
    bool has_tally = false;
    TRY(row_exists(view, KEY(&problem_tallies_table, serial), &has_tally, err));
    if (!has_tally)
        return state_walk_problems(view, serial, visit, arg, err);

    struct problem_place place; /* a problem without values has no row */
    TRY(row_get_or_zeros(view, KEY(&problem_ids_table, serial, id), &place, err));
    return walk_rows(view, KEY(&problems_table, serial, place.values), visit, arg, err);
}

struct search {
    const struct id *id;
    struct problem *ret;
    bool is_found;
};

static bool find_id(void *arg, const struct problem *problem)
{
    struct search *search = arg;
    search->is_found = id_compare(&problem->id, search->id) == 0 && !problem->is_dismissed;
    if (search->is_found)
        *search->ret = *problem;
    return !search->is_found;
}

enum status state_find_problem(struct state_view *view, const struct id *id, struct problem *ret, struct error *err)
{
    struct search search = {.id = id, .ret = ret};
    TRY(state_walk_problems_like(view, id, find_id, &search, err));
    return search.is_found ? STATUS_OK : STATUS_NOT_FOUND;
}

/* The times may differ if a later success covers both, because a join has the time of its last parent. */
static bool has_times_of(const struct problem *cause, const struct problem *effect)
{
    if (cause->is_inherited || (cause->key.kind == PROBLEM_WORK && effect->key.kind == PROBLEM_WORK))
        return true;
    return cause->since_ms <= effect->since_ms && effect->blocked.due_ms <= problem_newest_ms(cause);
}

/* A problem from level 3 has no known values. */
static enum status has_cause(struct state_view *view, const struct problem *effect, bool *ret, struct error *err)
{
    const uint64_t serial = (uint64_t)effect->blocked.culprit;
    struct health_row health;
    enum status status = state_get_health(view, serial, &health, err);
    *ret = (health.troubles & (TROUBLE_FAILED | TROUBLE_MISSED)) != 0;
    if (status || !*ret || health.summary.problems == 0)
        return status;
    *ret = false;
    for (enum problem_kind kind = PROBLEM_WORK; kind <= PROBLEM_TIMES && !status && !*ret; kind++) {
        struct problem cause;
        status = row_get(view, KEY(&problems_table, serial, effect->key.values, kind, 0), &cause, err);
        *ret = !status && has_times_of(&cause, effect);
        status = status == STATUS_NOT_FOUND ? STATUS_OK : status;
    }
    return status;
}

enum status state_problem_is_effect(struct state_view *view, const struct problem *problem, bool *ret,
                                    struct error *err)
{
    const uint64_t culprit = (uint64_t)problem->blocked.culprit;
    *ret = problem_is_echo(problem);
    if (problem->troubles != TROUBLE_BLOCKED || culprit == 0 || culprit == problem->key.serial)
        return STATUS_OK;

    /* The problems of items have other values than the step that gathers them. */
    TRY(state_items_have_problem(view, &problem->blocked.round, culprit, ret, err));
    if (*ret)
        return STATUS_OK;

    /* A row of level 3 is in no index, so the problem of its cause could not name it. */
    const enum status status =
        row_exists(view, KEY(&blocked_jobs_table, culprit, problem->key.values, problem->key.serial), ret, err);
    return status || !*ret ? status : has_cause(view, problem, ret, err);
}

enum status state_round_has_problem(struct state_view *view, const struct id *round, bool *ret, struct error *err)
{
    return row_exists(view, KEY(&problem_rounds_table, round), ret, err);
}
