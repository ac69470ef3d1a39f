/* The condition SLOW. `failed.count` has the open runs that are past warn_after or block their job (blocking.c). If a
 * job is always past warn_after, the condition stays between its runs, with the count 0, so that its alert does not
 * open and close with each run. */
#include <stdio.h>

#include "state/health/apply/old_health.h"
#include "state/problems/apply/problems_internal.h"

enum { SLOW_IN_A_ROW = 3 };

static enum status open_slow(struct apply *a, uint64_t serial, struct job_problems *p, struct problem *ret)
{
    const enum status status = job_problems_open(a, serial, p);
    return status ? status : problem_load(p, &(struct problem_key){.serial = serial, .kind = PROBLEM_SLOW}, ret);
}

static bool is_between_runs(const struct problem *problem)
{
    return !problem_is_new(problem) && problem->failed.count == 0;
}

enum status health_begin_slow(struct apply *a, const struct open_run *run, const struct slow_cause *cause,
                              bool *ret_is_known)
{
    struct job_problems p;
    struct problem problem;
    *ret_is_known = false;
    if (!has_rule(a, RULE_PROBLEMS))
        return old_health_set_slow(a, run, true);
    const enum status status = open_slow(a, run->serial, &p, &problem);
    if (status)
        return status;
    *ret_is_known = is_between_runs(&problem) || problem.is_dismissed;
    struct problem_part details = {
        .count = problem.failed.count + 1, .reason = cause->reason, .execution = run->execution};
    (void)snprintf(details.error, sizeof details.error, "%s", cause->text);
    return job_problems_close(&p, condition_set(&p, &problem.key, TROUBLE_SLOW, cause->since_ms, &details, NULL));
}

enum status health_has_slow_run(struct apply *a, uint64_t serial, bool *ret)
{
    struct job_problems p;
    struct problem problem;
    TRY(open_slow(a, serial, &p, &problem));
    *ret = problem.failed.count > 0;
    return job_problems_close(&p, STATUS_OK);
}

enum status health_explain_slow(struct apply *a, const struct open_run *run, const char *why)
{
    struct job_problems p;
    struct problem problem;
    const enum status status = open_slow(a, run->serial, &p, &problem);
    if (status || problem_is_new(&problem))
        return job_problems_close(&p, status);

    problem.failed.execution = run->execution;
    (void)snprintf(problem.failed.error, sizeof problem.failed.error, "%s", why);
    return job_problems_close(&p, problem_save(&p, &problem));
}

/* Whether the job is enabled, and so many runs from this one back were successes past its warn_after. */
static enum status were_slow(struct job_problems *p, const struct id *execution, uint32_t count, bool *ret)
{
    struct job_spec spec;
    const enum status status = load_spec(p->a, p->serial, &spec);
    *ret = false;
    if (status || !spec.enabled || spec.rules.warn_after_ms == 0)
        return or_absent(status);
    return work_was_slow(p->a, execution, count, spec.rules.warn_after_ms, ret);
}

static enum status end_slow_run(struct job_problems *p, struct problem *problem, const struct open_run *run,
                                const struct run_end *end)
{
    problem->count = --problem->failed.count;
    if (problem->count > 0)
        return problem_save(p, problem);
    bool stays = false;
    const bool may_stay = end->status == RUN_SUCCESS && !problem_is_new(problem);
    const enum status status = may_stay ? were_slow(p, &run->previous, SLOW_IN_A_ROW - 1, &stays) : STATUS_OK;
    if (status || !stays)
        return status ? status : problem_delete(p, &problem->key);
    problem->count = SLOW_IN_A_ROW;
    problem->failed = (struct problem_part){.execution = run->execution};
    return problem_save(p, problem);
}

enum status health_end_slow(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    struct job_problems p;
    struct problem problem;
    if (!has_rule(a, RULE_PROBLEMS))
        return old_health_set_slow(a, run, false);
    const enum status status = open_slow(a, run->serial, &p, &problem);
    return job_problems_close(&p, status ? status : end_slow_run(&p, &problem, run, end));
}

enum status slow_review(struct job_problems *p, const struct id *success)
{
    struct problem problem;
    bool stays = true;
    enum status status = problem_load(p, &(struct problem_key){.serial = p->serial, .kind = PROBLEM_SLOW}, &problem);
    if (!status && is_between_runs(&problem))
        status = were_slow(p, success != NULL ? success : &problem.failed.execution, 1, &stays);
    if (status || stays)
        return status;
    p->recovery.closes |= TROUBLE_SLOW;
    return problem_delete(p, &problem.key);
}
