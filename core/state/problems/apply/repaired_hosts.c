#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/read.h"
#include "state/problems/apply/problems_internal.h"

/* A restarted host run keeps the outcome of its failed attempt until the new attempt ends. */
static bool find_lacking_host(void *arg, const struct host_run *run)
{
    bool *is_found = arg;
    *is_found = run_status_is_failure(run->outcome) || host_run_lacks_work(run);
    return !*is_found;
}

static enum status follow_owing_hosts(struct job_problems *p, uint64_t values)
{
    struct problem problem;
    TRY(problem_load(p, &(struct problem_key){p->serial, values, PROBLEM_WORK, 0}, &problem));
    if (problem.host_count == 0)
        return STATUS_OK;
    return problem_follow_hosts(p, &problem, false);
}

static enum status remove_time(struct job_problems *p, uint64_t values, int64_t due_ms)
{
    bool is_listed = false;
    TRY(times_has(p, values, due_ms, &is_listed));
    if (!is_listed)
        return STATUS_OK;

    struct problem problem;
    TRY(problem_load(p, &(struct problem_key){p->serial, values, PROBLEM_TIMES, 0}, &problem));
    TRY(times_remove(p, &problem, due_ms));
    return problem_settle_times(p, &problem, NULL);
}

enum status problems_follow_repaired_hosts(struct rollout *r)
{
    struct apply *a = r->a;
    bool lacks_work = false;
    TRY(state_walk_host_runs(&a->view, &r->id, 0, find_lacking_host, &lacks_work, a->err));
    r->row.is_repairing = lacks_work;

    bool has_problems = false;
    TRY(job_has_problems(a, (uint64_t)r->row.serial, &has_problems));
    if (!has_problems)
        return STATUS_OK;

    /* The due time of a retry or backfill may have been a problem before, also for the hosts that are pending. */
    struct open_run run;
    TRY(need_open(a, &r->id, &run));
    const bool is_first_run = !run_is_old(&run) && run.trigger != TRIGGER_REPLAY &&
                              (run.extras.round_flags & (ROUND_IS_REPAIR | STEP_IS_RESUMED)) == 0;

    struct job_problems p;
    TRY(job_problems_open(a, run.serial, &p));
    p.round = *run_round(&run);
    p.recovered_by = r->id;
    p.recovery.scheduled_ms = run.scheduled_ms;
    enum status status = follow_owing_hosts(&p, (uint64_t)r->row.values);
    const bool ends_time = is_first_run && !lacks_work;
    if (!status && ends_time)
        status = remove_time(&p, (uint64_t)r->row.values, run.scheduled_ms);
    return job_problems_close(&p, status);
}
