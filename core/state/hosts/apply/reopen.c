/* A report after a restore or a reconnect can show that a run still goes on, or that it has other hosts than the
 * snapshot says. */
#include "state/hosts/apply/hosts_internal.h"
#include "state/rounds/values.h"
#include "state/runs/apply/runs_internal.h"

/* The run gets an ended rollout without a host, like one that has waited for hosts in vain. */
enum status rollout_await_move(struct apply *a, const struct open_run *run)
{
    static const struct rollout_row none;
    struct host_census census = {.newest = 0};
    const bool may_move = (run->phase == PHASE_WAITING || run->phase == PHASE_READY) && !run->extras.on_hosts &&
                          !run->pinned && run->history_count == 0 && run->trigger != TRIGGER_NOTIFICATION &&
                          has_rule(a, RULE_RESTORE_KEEPS_HOST_RUNS);
    enum status status = may_move ? load_census(a, &census) : STATUS_OK;
    if (status || census.newest == 0)
        return status;
    const struct rollout_row row = {.serial = (int64_t)run->serial,
                                    .stage = ROLLOUT_SELECTED,
                                    .has_ended = 1,
                                    .has_failed = 1,
                                    .is_restored = 1,
                                    .begun_ms = a->now_ms,
                                    .last_host = census.newest,
                                    .scheduled_ms = run->scheduled_ms,
                                    .round_flags = run->extras.round_flags,
                                    .values = (int64_t)values_key(run->extras.params),
                                    .has_overrides = run_has_own_work(run)};
    struct open_run moved = *run;
    moved.extras.on_hosts = ON_ONE_HOST;
    moved.node[0] = '\0';
    moved.session = 0;
    status = apply_put(a, KEY(&rollout_runs_table, &run->execution), &moved);
    return status ? status : write_head(a, &run->execution, &none, &row);
}

enum status rollout_reopen(struct apply *a, const struct id *execution, const struct job_spec *plan,
                           struct job_marks *marks)
{
    struct rollout r;
    struct open_run run;
    enum run_status before;
    enum status status = rollout_open(a, execution, &r);
    if (status || r.row.packing != PACKING_NONE || r.row.has_copies)
        return status ? status : STATUS_NOT_FOUND;
    if ((status = apply_get(a, KEY(&rollout_runs_table, execution), &run)) ||
        (status = run_reopen(a, &run, marks, &before)))
        return status;
    if (r.plan.serial == 0) {
        r.plan = *plan;
        r.plan.rules.sets = r.plan.rules.set_names = r.plan.rules.list = NO_BYTES;
        status = apply_put(a, KEY(&rollout_plans_table, execution), &r.plan);
    }
    r.row.reopened_from = before;
    r.row.has_ended = r.row.has_failed = 0;
    r.row.is_restored = r.row.sweep = 1;
    return status ? status : rollout_flush(&r);
}

enum status rollout_reopen_line(struct rollout *r)
{
    struct apply *a = r->a;
    const uint64_t serial = (uint64_t)r->row.serial;
    struct job_marks marks;
    struct open_run run;
    enum run_status before;
    TRY(need_marks(a, serial, &marks));
    TRY(apply_get(a, KEY(&rollout_runs_table, &r->id), &run));
    TRY(run_reopen(a, &run, &marks, &before));
    TRY(save_marks(a, serial, &marks));

    if (r->plan.serial == 0) {
        struct job_spec spec;
        const struct id execution = r->id;
        TRY(need_spec(a, serial, &spec));
        TRY(apply_put(a, KEY(&rollout_plans_table, &execution), &spec));
        TRY(rollout_flush(r));
        TRY(rollout_open(a, &execution, r));
    }
    r->row.reopened_from = before;
    r->row.has_ended = r->row.has_failed = r->row.correct_ms = 0;
    return STATUS_OK;
}

enum status rollout_widen(struct rollout *r)
{
    struct open_run run;
    enum status status = apply_drop(r->a, KEY(&single_rollouts_table, (uint32_t)r->row.host, &r->id));
    if (status || (status = need_open(r->a, &r->id, &run)))
        return status;
    r->row.is_all = 1;
    r->row.is_movable = r->row.host = 0;
    run.extras.on_hosts = ON_ALL_HOSTS;
    run.extras.host = NO_BYTES;
    run.attempt = 1;
    run.history_count = 0;
    run.attempt_started_ms = run.next_attempt_ms = 0;
    return save_open(r->a, &run);
}
