/* The leader's clock was ahead, and a job's mark moves back. The due times after it are still to come, so nobody has
 * missed them. */
#include "state/hosts/apply/owing_hosts.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/classes.h"

/* Whether a due time from `since_ms` on had no run, also now that the later ones are cut off. */
static enum status has_dropped_since(struct job_problems *p, int64_t since_ms, bool *ret)
{
    struct rows rows = rows_backward(&p->a->view, KEY(&ranges_table, p->serial), NULL, p->a->err);
    struct dropped_range range;
    const enum status status = rows_first(&rows, &range);
    *ret = !status && range.last_ms >= since_ms && reason_class(range.reason) == CLASS_PROBLEM;
    return or_absent(status);
}

/* The number of the times that stay is unknown, as it is for their range. */
static enum status cut_work(struct job_problems *p, struct problem *problem, int64_t mark_ms)
{
    bool has_earlier = problem->since_ms <= mark_ms && problem->failed.count + problem->blocked.count == 0;
    enum status status = has_earlier ? STATUS_OK : has_dropped_since(p, problem->since_ms, &has_earlier);
    const int64_t others_ms =
        problem->failed.due_ms > problem->blocked.due_ms ? problem->failed.due_ms : problem->blocked.due_ms;
    problem->count = problem->count > problem->missed.count ? problem->count - problem->missed.count + has_earlier : 1;
    problem->missed.count = has_earlier;
    problem->missed.due_ms = mark_ms;
    problem->missed.execution = problem->missed.round = (struct id){{0}};
    problem->last_ms = has_earlier && mark_ms > others_ms ? mark_ms : others_ms;
    if (problem->whole_ms > problem->last_ms)
        problem->whole_ms = problem->last_ms;
    if (!status && problem->host_count > 0)
        status = owing_hosts_rewind(p->a, p->serial, problem->key.values, mark_ms);
    return status;
}

static enum status rewind_problem(struct job_problems *p, struct problem *problem, int64_t mark_ms)
{
    struct problem future = *problem;
    enum status status =
        problem->key.kind == PROBLEM_TIMES ? times_cut(p, problem, mark_ms) : cut_work(p, problem, mark_ms);
    future.since_ms = mark_ms + 1;
    if (!status && (problem->key.kind == PROBLEM_TIMES || problem->failed.count + problem->missed.count == 0))
        status = problem_unblock_below(p->a, &future);
    if (!status)
        status = problem_settle(p, problem);
    return status || problem->troubles == 0 || problem->host_count == 0 ? status
                                                                        : problem_follow_hosts(p, problem, false);
}

enum status problems_rewind(struct apply *a, uint64_t serial, int64_t mark_ms)
{
    struct problem problem = {.key.serial = serial};
    struct job_problems p;
    bool has_problems = false;
    enum status status = job_has_problems(a, serial, &has_problems);
    if (status || !has_problems || (status = job_problems_open(a, serial, &p)))
        return status;
    p.recovery.error = texts_one("the clock of the leader was ahead, and the missed times are still to come");
    for (bool is_first = true; !status && !(status = problem_next(&p, false, &is_first, &problem));)
        if (problem.key.kind <= PROBLEM_TIMES && problem.missed.count > 0 && problem.missed.due_ms > mark_ms)
            status = rewind_problem(&p, &problem, mark_ms);
    return job_problems_close(&p, or_absent(status));
}
