/* A run on some hosts can have a problem of its own (problems_add), which has no rows of hosts. Its runs say which
 * hosts lacked the work, and the rows of the job's hosts say whether they have succeeded since. */
#include "state/hosts/apply/owing_hosts.h"
#include "state/hosts/read.h"
#include "state/hosts/tracking_jobs.h"
#include "state/problems/apply/problems_internal.h"

enum { READS_MAX = 100000 }; /* in one entry; further problems stay until the next result of their job */

struct judging {
    struct apply *a;
    const struct problem_key *key;
    int64_t due_ms;
    struct job_spec spec;
    enum narrowed_work work; /* the worst so far */
    bool has_host;
    enum status status;
};

static bool judge_host(void *arg, const struct host_run *run)
{
    struct judging *j = arg;
    enum narrowed_work work = NARROWED_DONE;
    const bool is_replaced = run->reason == REASON_REPLACED && has_rule(j->a, RULE_REPLACED_HOSTS_LACK);
    if (!is_replaced && !host_run_lacks_work(run))
        return true;
    j->has_host = true;
    j->status = job_find_host(j->a, &j->spec, run->host);
    if (!j->status)
        j->status = owing_host_judge(j->a, j->key, run->host, j->due_ms, &work);
    j->status = or_absent(j->status);
    j->work = work > j->work ? work : j->work;
    return !j->status && j->work != NARROWED_LACKS;
}

static enum status judge_part(struct judging *j, const struct problem_part *part)
{
    struct execution_row run;
    if (part->count == 0)
        return STATUS_OK;
    j->has_host = false;
    j->due_ms = part->due_ms;
    enum status status = apply_get(j->a, KEY(&executions_table, &part->execution), &run);
    if (!status && run.is_narrowed && run.overrides.size == 0)
        status = state_walk_host_runs(&j->a->view, &part->execution, 0, judge_host, j, j->a->err);
    if (!j->has_host && j->work == NARROWED_DONE)
        j->work = NARROWED_UNKNOWN;
    return or_absent(status) ? status : j->status;
}

enum status narrowed_judge(struct apply *a, const struct problem *problem, enum narrowed_work *ret)
{
    struct judging j = {.a = a, .key = &problem->key, .work = NARROWED_DONE};
    *ret = NARROWED_UNKNOWN;
    if (problem->key.kind != PROBLEM_WORK || problem->key.variant == 0 || problem->blocked.count > 0)
        return STATUS_OK;
    enum status status = need_spec(a, problem->key.serial, &j.spec);
    if (!status && j.spec.rules.on_all_hosts && !(status = judge_part(&j, &problem->failed)) &&
        !(status = judge_part(&j, &problem->missed)))
        *ret = j.work;
    return status;
}

enum status narrowed_review(struct job_problems *p, uint64_t values)
{
    struct problem problem = {.key = {.serial = p->serial, .values = values}};
    enum status status = STATUS_OK;
    for (bool is_first = true; !status && !(status = problem_next(p, true, &is_first, &problem));) {
        enum narrowed_work work;
        if (!(status = narrowed_judge(p->a, &problem, &work)) && work == NARROWED_DONE)
            status = problem_close(p, &problem);
    }
    return or_absent(status);
}

enum status narrowed_follow_hosts(struct apply *a, uint64_t serial)
{
    const struct row_key prefix = serial != 0 ? *KEY(&problems_table, serial) : *KEY(&problems_table);
    struct rows rows = apply_rows(a, &prefix);
    uint64_t reviewed[2] = {0, 0}; /* job and values */
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < READS_MAX && !status && rows_next_of_tracking_jobs(&rows, &serial); i++) {
        const uint64_t job = key_number(&rows.key, 0), values = key_number(&rows.key, 1);
        struct job_problems p;
        if (key_number(&rows.key, 2) != PROBLEM_WORK || key_number(&rows.key, 3) == 0 ||
            (job == reviewed[0] && values == reviewed[1]))
            continue;
        status = job_problems_open(a, reviewed[0] = job, &p);
        recovery_note_hosts_left(&p);
        status = job_problems_close(&p, status ? status : narrowed_review(&p, reviewed[1] = values));
    }
    return rows_end(&rows, status);
}
