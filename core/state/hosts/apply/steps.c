/* HOST_STEP and ROLLOUT_CONTROL. */
#include "state/copies/apply/copies.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/inventory/apply_internal.h"
#include "state/results/apply/results_internal.h"

/* --- a rollout --- */

/* Takes a stop, a cancellation or an edit of `concurrency` to each host run. */
static enum status sweep(struct rollout *r)
{
    struct host_run run;
    while (r->row.sweep != 0 && r->budget > 0) {
        struct rows rows = rows_from(&r->a->view, KEY(&host_runs_table, &r->id),
                                     KEY(&host_runs_table, &r->id, r->row.sweep), r->a->err);
        enum status status = rows_first_key(&rows);
        r->row.sweep = status ? 0 : (int64_t)key_number(&rows.key, 1) + 1;
        r->row.is_requeued &= r->row.sweep != 0;
        if (status)
            return or_absent(status);
        status = host_run_revisit(r, (uint32_t)r->row.sweep - 1, false, &run);
        if (status)
            return status;
    }
    return STATUS_OK;
}

/* `queue` is host_timers_table or ready_hosts_table. */
static enum status work_off(struct rollout *r, const struct row_table *queue)
{
    const bool is_timer = queue == &host_timers_table;
    struct row_key first;
    struct host_run run;
    enum status status = STATUS_OK;
    while (!status && r->budget > 0) {
        status = apply_first_key(r->a, KEY(queue, &r->id), &first);
        if (status)
            break;
        const uint64_t order = key_number(&first, 1);
        if (is_timer ? (int64_t)order > r->a->now_ms : !rollout_may_start(r, (enum ready_class)order))
            break;
        status = host_run_revisit(r, (uint32_t)key_number(&first, 2), !is_timer, &run);
    }
    return or_absent(status);
}

/* Neither an absent host nor `jitter` makes a host run wait beyond the next due time. With `catches_up` the leader
 * names a time that is several due times ahead, and `jitter` ends after their mean distance. */
static void take_next_time(struct rollout *r, int64_t next_time_ms)
{
    if (next_time_ms < r->row.absent_until_ms)
        r->row.absent_until_ms = next_time_ms;
    const int64_t limit = r->plan.catchup_limit < JOB_WAITING_MAX / 2 ? r->plan.catchup_limit : JOB_WAITING_MAX / 2;
    const int64_t room_ms = (next_time_ms - rollout_due_stamp(r)) / (r->row.catches_up && limit > 0 ? limit : 1);
    if (r->row.jitter_ms > 0 && room_ms < r->row.jitter_ms)
        r->row.jitter_ms = room_ms > 0 ? room_ms : 0;
}

/* Decisions on other jobs wait behind steps, but each entry has a cost of its own. So only large fleets get long ones.
 * The steps of a watched line start nothing, and share the log with the reports of all its hosts. */
static int64_t limit_budget(const struct rollout *r, int64_t budget)
{
    enum { STEPS_OF_ROUND = 80, HOSTS_MIN = 128, HOSTS_OF_LINE = 64 };
    if (r->plan.rules.watched)
        return budget < COST_CHANGE * HOSTS_OF_LINE ? budget : COST_CHANGE * HOSTS_OF_LINE;
    const int64_t hosts = r->row.last_host / STEPS_OF_ROUND,
                  most = COST_CHANGE * (hosts > HOSTS_MIN ? hosts : HOSTS_MIN);
    const bool assigns_all = r->row.is_all && !r->row.assigns_none;
    return assigns_all && has_rule(r->a, RULE_SHORT_STEPS) && most < budget ? most : budget;
}

/* An edit can make a rollout due before its run has left the queue. No step has work then, and rollout_begin sets the
 * due time again. */
static enum status clear_due_time(const struct rollout *r)
{
    struct rollout_row row = r->stored;
    row.due_ms = 0;
    return write_head(r->a, &r->id, &r->stored, &row);
}

static enum status step_rollout(struct apply *a, const struct rollout_step *step, int64_t budget)
{
    struct rollout r;
    enum status status = rollout_open(a, &step->execution, &r);
    const bool is_due_early = !status && r.row.stage == ROLLOUT_PENDING && r.row.due_ms != 0;
    if (is_due_early && has_rule(a, RULE_PENDING_ROLLOUTS_REST))
        return clear_due_time(&r);
    if (status || r.row.stage == ROLLOUT_PENDING) {
        apply_void_item(a, STATUS_STALE);
        return or_absent(status);
    }
    r.budget = limit_budget(&r, budget);
    r.row.is_held = step->is_held;
    if (r.row.is_deleted && rollout_open_count(&r.row) == 0)
        return rollout_delete(&r);
    if (!r.row.knows_next_time && step->next_time_ms > 0)
        take_next_time(&r, step->next_time_ms);
    r.row.knows_next_time = 1;
    status = rollout_correct(&r);
    if (!status)
        status = sweep(&r);
    if (!status)
        status = work_off(&r, &host_timers_table);
    if (!status)
        status = rollout_select(&r);
    if (!status)
        status = work_off(&r, &ready_hosts_table);
    if (!status && rollout_open_count(&r.row) == 0)
        status = rollout_pack(&r);
    return status ? status : rollout_close(&r);
}

enum status rollout_stop_held(struct apply *a, const struct id *execution, enum reason reason)
{
    TRY(rollout_halt(a, execution, reason, false));

    const int64_t share = STEP_BUDGET / (a->item_count > 0 ? a->item_count : 1);
    const struct rollout_step step = {.execution = *execution, .is_held = true};
    return step_rollout(a, &step, share > COST_CHANGE ? share : COST_CHANGE);
}

/* --- hosts that have changed, and lanes in which a run may go on --- */

struct visiting {
    struct rollout r; /* stays open while the next host run is of the same run */
    bool is_open;
    int64_t budget;
};

static enum status leave(struct visiting *v)
{
    const bool was_open = v->is_open;
    v->is_open = false;
    return was_open ? rollout_close(&v->r) : STATUS_OK;
}

static enum status visit_run(struct apply *a, struct visiting *v, const struct id *execution, uint32_t host,
                             struct host_run *ret)
{
    enum status status = STATUS_OK;
    if (!v->is_open || id_compare(&v->r.id, execution) != 0) {
        v->budget -= COST_CHANGE;
        status = leave(v);
        if (!status)
            status = rollout_open(a, execution, &v->r);
        if (status)
            return status == STATUS_NOT_FOUND ? apply_missing(a, KEY(&rollouts_table, execution)) : status;
        v->is_open = true;
    }
    v->r.budget = v->budget;
    status = host_run_revisit(&v->r, host, false, ret);
    v->budget = v->r.budget;
    return status;
}

/* Looks at the next host run of a visit. The row moves on first, so that a new request begins the visit again. */
static enum status visit_next(struct apply *a, struct visiting *v, const struct row_key *visit, struct host_visit last)
{
    const uint32_t host = (uint32_t)key_number(visit, 0);
    const uint64_t job = key_number(visit, 1);
    const struct row_key lanes = lanes_of(host, job);
    struct row_key next;
    struct host_run run;
    v->budget -= 2;
    enum status status =
        apply_next_key(a, &lanes, KEY(&lanes_table, host, job != 0 ? job : last.job, &last.execution), &next);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_drop(a, visit) : status;
    last = (struct host_visit){key_number(&next, 1), key_id(&next, 2)};
    status = apply_put(a, visit, &last);
    if (status)
        return status;
    return visit_run(a, v, &last.execution, host, &run);
}

static enum status visit_hosts(struct apply *a, int64_t budget)
{
    struct visiting v = {.budget = budget};
    struct host_visit last;
    struct host_census census;
    enum status status = STATUS_OK;
    while (!status && v.budget > 0) {
        struct rows visits = apply_rows(a, KEY(&visits_table));
        status = rows_first(&visits, &last);
        if (!status)
            status = visit_next(a, &v, &visits.key, last);
    }
    bool is_done = status == STATUS_NOT_FOUND;
    status = or_absent(status);
    if (!status)
        status = leave(&v);
    if (!status && is_done)
        status = recheck_rounds(a, v.budget, &is_done);
    if (!status)
        status = load_census(a, &census);
    if (status || census.visit_ms == 0)
        return status;
    census.visit_ms = is_done ? 0 : a->now_ms;
    return save_census(a, &census);
}

enum status apply_host_step(struct apply *a)
{
    enum status status = STATUS_OK;
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !status; i++) {
        const int64_t share = STEP_BUDGET / a->item_count, budget = share > COST_CHANGE ? share : COST_CHANGE;
        struct rollout_step step = {.execution = take_id(&a->body)};
        step.next_time_ms = take_i64(&a->body);
        step.is_held = take_bool(&a->body);
        if (a->body.failed)
            break;
        const bool is_census = id_is_zero(&step.execution);
        status = is_census ? survey_hosts(a) : step_rollout(a, &step, budget);
        if (!status && is_census)
            status = visit_hosts(a, budget);
        if (!status && is_census)
            status = copies_step(a, budget);
        if (!status && is_census)
            status = inventory_free_removed(a);
        if (!status && is_census)
            status = backlogs_settle_due(a);
    }
    return status || reader_done(&a->body) ? status : apply_malformed(a);
}

/* --- ROLLOUT_CONTROL --- */

static enum status give_up(struct rollout *r, uint32_t host)
{
    struct host_run before;
    enum status status = state_get_host_run(&r->a->view, &r->id, host, &before, r->a->err);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(r->a, status) : status;
    struct host_run run = before;
    if (run.is_autonomous && run.phase != HOST_ENDED) {
        run.is_unanswered = true;
        host_run_end(r, &run, RUN_SKIPPED, REASON_NOT_REPORTED);
    } else if (run.reason == REASON_REBOOTING)
        status = reboot_give_up(r, &run);
    else if (run.phase == HOST_UNKNOWN || host_run_awaits_journal(&run))
        host_run_write_off(r, &run, REASON_HOST_LOST);
    else if (run.phase == HOST_ABSENT || (run.phase == HOST_DELAYED && run.reason == REASON_HOST_ABSENT))
        host_run_give_up(r, &run, run.reason);
    else
        return apply_refuse(r->a, STATUS_CONFLICT);
    if (r->row.is_movable)
        r->row.retry_ms = 0; /* the next step ends its search */
    return status ? status : write_host_run(r, &before, &run);
}

enum status apply_rollout_control(struct apply *a)
{
    struct rollout_control control;
    struct rollout r;
    take_rollout_control(&a->body, &control);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    a->result->id = control.execution;
    enum status status = rollout_open(a, &control.execution, &r);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(a, status) : status;
    if (control.action == ROLLOUT_GIVE_UP)
        status = give_up(&r, (uint32_t)control.host);
    else if (r.row.has_ended || !r.row.is_all)
        status = apply_refuse(a, STATUS_CONFLICT);
    else
        r.row.is_paused = control.action == ROLLOUT_PAUSE;
    return status || a->result->status ? status : rollout_close(&r);
}
