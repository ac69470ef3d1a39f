/* A host that is removed or no longer matches leaves the problems of single times. Only the run of each time knows
 * which hosts lack it. */
#include "state/hosts/apply/hosts_internal.h"
#include "state/problems/apply/problems_internal.h"

enum { READS_MAX = 100000 }; /* in one entry; further times stay until a retry or a dismissal */

struct pruning {
    struct apply *a;
    uint32_t host;
    int64_t budget;
    struct job_spec spec;
    /* Of one run: */
    bool has_former, has_present;
    enum status status;
};

bool host_run_lacks_work(const struct host_run *run)
{
    return host_status_is_failure(host_run_status(run)) ||
           (run->outcome == RUN_SKIPPED && reason_class(run->reason) == CLASS_PROBLEM);
}

static bool count_host(void *arg, const struct host_run *run)
{
    struct pruning *c = arg;
    c->budget--;
    if (!host_run_lacks_work(run))
        return true;
    const enum status status = job_find_host(c->a, &c->spec, run->host);
    c->has_former |= status == STATUS_NOT_FOUND;
    c->has_present = status == STATUS_OK;
    c->status = or_absent(status);
    return status == STATUS_NOT_FOUND;
}

static enum status lacks_only_former(struct pruning *c, const struct id *execution, bool *ret)
{
    struct apply *a = c->a;
    struct rollout_row rollout;
    struct host_run run;
    *ret = c->has_former = c->has_present = false;
    enum status status = state_get_rollout(&a->view, execution, &rollout, a->err);
    if (status || !rollout.is_all || rollout.left_out > 0 ||
        (c->host != 0 &&
         ((status = state_get_host_run(&a->view, execution, c->host, &run, a->err)) || !host_run_lacks_work(&run))))
        return or_absent(status);
    status = state_walk_host_runs(&a->view, execution, 0, count_host, c, a->err);
    *ret = !status && !c->status && c->has_former && !c->has_present;
    return status ? status : c->status;
}

static enum status remove_time(struct apply *a, const struct problem_key *key, int64_t due_ms)
{
    struct job_problems p;
    struct problem problem;
    enum status status = job_problems_open(a, key->serial, &p);
    if (status || (status = problem_load(&p, key, &problem)))
        return status;
    p.recovery.error = texts_one(HOSTS_HAVE_LEFT);
    status = times_remove(&p, &problem, due_ms);
    return job_problems_close(&p, status ? status : problem_settle(&p, &problem));
}

/* Its own buffer, because the callers hold a spec. */
enum status times_follow_hosts(struct apply *a, uint64_t serial, uint32_t host)
{
    struct pruning c = {.a = a, .host = host, .budget = READS_MAX};
    const struct row_key prefix = serial != 0 ? *KEY(&problem_times_table, serial) : *KEY(&problem_times_table);
    struct rows rows = apply_rows(a, &prefix);
    struct problem_time time;
    struct buffer kept;
    uint64_t loaded = 0;
    enum status status = STATUS_OK;
    buffer_init(&kept, a->state->spec_row.limit);
    while (!status && c.budget-- > 0 && rows_next(&rows, &time)) {
        const struct problem_key key = {key_number(&rows.key, 0), key_number(&rows.key, 1), PROBLEM_TIMES, 0};
        bool is_over = false;
        if (key.serial != loaded)
            status = apply_need_loaded(a, KEY(&sched_table, loaded = key.serial), &kept, &c.spec);
        if (!status && c.spec.rules.on_all_hosts && time.event != EVENT_NONE && !id_is_zero(&time.part.execution))
            status = lacks_only_former(&c, &time.part.execution, &is_over);
        if (is_over)
            status = remove_time(a, &key, time.part.due_ms);
    }
    buffer_deinit(&kept);
    return rows_end(&rows, status);
}
