/* A host leaves the problems of single times if it is removed, no longer matches, or reports a success late. Only the
 * runs of each time know which hosts lack it. */
#include "state/hosts/apply/owing_hosts.h"
#include "state/hosts/missing.h"
#include "state/hosts/tracking_jobs.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/classes.h"

enum { READS_MAX = 100000 }; /* in one entry; further times stay until a retry or a dismissal */

struct pruning {
    struct apply *a;
    uint32_t host;
    int64_t budget;
    struct job_spec spec;
    /* Of one run: */
    struct id repeats;
    bool has_former, has_present; /* of the hosts that lack its work */
    enum status status;
};

void recovery_note_hosts_left(struct job_problems *p)
{
    p->recovery.error =
        texts_one("the hosts that lacked the work are removed, or the job does not run on them any more");
    if (has_rule(p->a, RULE_CLEAR_ALERTS))
        p->recovery.reason = REASON_HOST_REMOVED;
}

bool host_run_lacks_work(const struct host_run *run)
{
    return host_status_is_failure(host_run_status(run)) ||
           (run->outcome == RUN_SKIPPED && reason_class(run->reason) == CLASS_PROBLEM);
}

static bool count_host(void *arg, const struct host_run *run)
{
    struct pruning *c = arg;
    c->budget--;
    const bool is_dropped =
        c->spec.rules.every_run_counts && reason_is_overlap(run->reason) && has_rule(c->a, RULE_DROPPED_WORK);
    if (!is_dropped && !host_run_lacks_work(run))
        return true;
    bool has_done = false;
    enum status status = job_find_host(c->a, &c->spec, run->host);
    if (!status && !(status = state_host_has_done(&c->a->view, c->repeats, run->host, &has_done, c->a->err)) &&
        has_done)
        status = STATUS_NOT_FOUND;
    c->has_former |= status == STATUS_NOT_FOUND;
    c->has_present = status == STATUS_OK;
    c->status = or_absent(status);
    return status == STATUS_NOT_FOUND;
}

static enum status lacks_only_former(struct pruning *c, const struct host_work *work, bool *ret)
{
    const struct id *execution = &work->run;
    struct missing_hosts missing;
    struct apply *a = c->a;
    struct rollout_row rollout;
    struct host_run run;
    *ret = c->has_former = c->has_present = false;
    enum status status = state_get_rollout(&a->view, execution, &rollout, a->err);
    if (status || !rollout.is_all ||
        (c->host != 0 &&
         ((status = state_get_host_run(&a->view, execution, c->host, &run, a->err)) || !host_run_lacks_work(&run))))
        return or_absent(status);
    c->repeats = rollout.failed_of;
    status = state_walk_host_runs(&a->view, execution, 0, count_host, c, a->err);
    if (status || c->status || c->has_present)
        return status ? status : c->status;
    *ret = c->has_former;
    if (rollout.left_out == 0)
        return STATUS_OK;
    status = state_count_missing_hosts(&a->view, work, &missing, a->err);
    c->budget -= missing.done;
    *ret = !status && missing.lacking.count + missing.lost.count == 0;
    return status;
}

static enum status is_over(struct pruning *c, uint64_t values, const struct problem_time *time, bool *ret)
{
    const struct host_work work = {
        .serial = c->spec.serial, .values = values, .due_ms = time->part.due_ms, .run = time->part.execution};
    *ret = false;
    if (!c->spec.rules.on_all_hosts || time->event == EVENT_NONE || id_is_zero(&work.run))
        return STATUS_OK;
    return lacks_only_former(c, &work, ret);
}

static enum status remove_time(struct job_problems *p, uint64_t values, const struct problem_time *time)
{
    struct problem problem;
    enum status status = problem_load(p, &(struct problem_key){p->serial, values, PROBLEM_TIMES, 0}, &problem);
    if (!status)
        status = times_remove(p, &problem, time->part.due_ms);
    return status ? status : problem_settle_times(p, &problem, &time->part.round);
}

enum status times_follow_report(struct job_problems *p, uint64_t values, int64_t due_ms)
{
    struct pruning c = {.a = p->a};
    struct problem_time time;
    bool is_done = false;
    enum status status = apply_get(p->a, KEY(&problem_times_table, p->serial, values, TIME_SINGLE, due_ms), &time);
    if (status)
        return or_absent(status);
    status = need_spec(p->a, p->serial, &c.spec);
    if (!status)
        status = is_over(&c, values, &time, &is_done);
    return status || !is_done ? status : remove_time(p, values, &time);
}

enum status times_follow_hosts(struct apply *a, uint64_t serial, uint32_t host)
{
    struct pruning c = {.a = a, .host = host, .budget = READS_MAX};
    const struct row_key prefix = serial != 0 ? *KEY(&problem_times_table, serial) : *KEY(&problem_times_table);
    struct rows rows = apply_rows(a, &prefix);
    struct problem_time time;
    uint64_t loaded = 0;
    enum status status = STATUS_OK;
    while (!status && c.budget-- > 0 && rows_next_of_tracking_jobs(&rows, &serial)) {
        const uint64_t job = key_number(&rows.key, 0), values = key_number(&rows.key, 1);
        if (job == loaded && !c.spec.rules.on_all_hosts)
            continue;
        if (!rows_decode(&rows, &time))
            break;

        struct job_problems p;
        bool has_left = false;
        if (job != loaded)
            status = need_spec(a, loaded = job, &c.spec);
        if (status || (status = is_over(&c, values, &time, &has_left)) || !has_left)
            continue;
        status = job_problems_open(a, job, &p);
        recovery_note_hosts_left(&p);
        status = job_problems_close(&p, status ? status : remove_time(&p, values, &time));
    }
    return rows_end(&rows, status);
}
