/* An edit changes the sets of a job. No later run would cover the work of a set that is gone. */
#include "state/hosts/apply/owing_hosts.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rounds/apply/pairs.h"
#include "state/sets/sets.h"

enum { JOBS_BELOW_MAX = 1000 }; /* the problems of further ones stay until somebody dismisses them */

static enum status close_removed(struct job_problems *p, const struct problem *problem)
{
    const struct problem_key *key = &problem->key;
    const bool has_hosts = key->kind == PROBLEM_WORK && key->variant == 0;
    const enum status status = has_hosts ? owing_hosts_release(p->a, p->serial, key->values, INT64_MAX) : STATUS_OK;
    p->recovery.error = texts_one("an edit has removed its set of values");
    p->recovery.closes |= problem->troubles;
    return status ? status : problem_close(p, problem);
}

/* The sets stand in for the defaults, so any of them covers the work that had those. The leader ends deadlines. */
static enum status follow_problem(struct job_problems *p, struct problem *problem, struct bytes before,
                                  struct bytes after)
{
    const struct problem_key *key = &problem->key;
    if (key->kind > PROBLEM_TIMES || sets_find(after, key->values, NULL) || (after.size == 0 && key->values == 0))
        return STATUS_OK;
    if (sets_find(before, key->values, NULL))
        return close_removed(p, problem);
    if (before.size > 0 || key->values != 0 || key->kind != PROBLEM_WORK || key->variant != 0)
        return STATUS_OK;
    problem->is_inherited = 1;
    return problem_save(p, problem);
}

static enum status follow_job(struct apply *a, uint64_t serial, struct bytes before, struct bytes after)
{
    struct problem problem = {.key.serial = serial};
    struct job_problems p;
    bool has_problems = false;
    enum status status = job_has_problems(a, serial, &has_problems);
    if (status || !has_problems || (status = job_problems_open(a, serial, &p)))
        return status;
    for (bool is_first = true; !status && !(status = problem_next(&p, false, &is_first, &problem));)
        status = follow_problem(&p, &problem, before, after);
    return job_problems_close(&p, or_absent(status));
}

struct jobs_below {
    uint64_t serials[JOBS_BELOW_MAX];
    uint32_t count;
};

static enum status follow_links(struct apply *a, uint64_t serial, struct bytes before, struct bytes after,
                                struct jobs_below *jobs)
{
    enum status status = STATUS_OK;
    uint64_t child = 0;
    while (jobs->count < JOBS_BELOW_MAX && !(status = next_link(a, &children_table, serial, child, &child)) &&
           !(status = ends_follow_sets(a, child, serial, before, after))) {
        uint32_t i = 0;
        while (i < jobs->count && jobs->serials[i] != child)
            i++;
        if (i == jobs->count)
            jobs->serials[jobs->count++] = child;
    }
    return or_absent(status);
}

enum status problems_follow_sets(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    struct jobs_below jobs = {.serials = {before->serial}, .count = 1};
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < jobs.count && !status; i++)
        if (!(status = follow_job(a, jobs.serials[i], before->rules.sets, after->rules.sets)))
            status = follow_links(a, jobs.serials[i], before->rules.sets, after->rules.sets, &jobs);
    return status;
}
