/* HOST_STEP and ROLLOUT_CONTROL. */
#include "state/copies/apply/copies.h"
#include "state/inventory/apply_internal.h"
#include "state/results/apply/results_internal.h"

/* --- a rollout --- */

/* Takes a stop or a cancellation to each host run. */
static enum status sweep(struct rollout *r)
{
    struct found_row next;
    struct host_run run;
    enum status status = STATUS_OK;
    while (!status && r->row.sweep != 0 && r->budget > 0) {
        const struct fleet_key from = host_run_key(&r->id, (uint32_t)r->row.sweep);
        status = fleet_seek(&r->view, STATE_HOST_RUNS, &from, ID_SIZE, false, &next, r->a->err);
        r->row.sweep = status ? 0 : (int64_t)key_number(next.key.bytes + ID_SIZE, 4) + 1;
        status = status ? or_absent(status) : host_run_revisit(r, (uint32_t)r->row.sweep - 1, false, &run);
    }
    return status;
}

static enum status work_off(struct rollout *r, enum rollout_part queue)
{
    struct found_row first;
    struct host_run run;
    enum status status = STATUS_OK;
    while (!status && r->budget > 0) {
        status = first_row(r->a, STATE_ROLLOUTS, part_key(&r->id, queue, 0), &first);
        const uint8_t *at = first.key.bytes + ID_SIZE + 1;
        if (status || (queue == PART_TIMER ? (int64_t)key_number(at, 8) > r->a->now_ms
                                           : !rollout_may_start(r, (enum ready_class)key_number(at, 8))))
            break;
        status = host_run_revisit(r, (uint32_t)key_number(at + 8, 4), queue == PART_READY, &run);
    }
    return or_absent(status);
}

static enum status step_rollout(struct apply *a, const struct rollout_step *step, int64_t budget)
{
    struct rollout r;
    enum status status = rollout_open(a, &step->execution, &r);
    if (status || r.row.stage == ROLLOUT_PENDING) {
        apply_void_item(a, STATUS_STALE);
        return or_absent(status);
    }
    r.budget = budget;
    r.row.is_held = step->is_held;
    if (r.row.is_deleted && rollout_open_count(&r.row) == 0)
        return rollout_delete(&r);
    if (!r.row.knows_next_time && step->next_time_ms > 0 && step->next_time_ms < r.row.absent_until_ms)
        r.row.absent_until_ms = step->next_time_ms;
    r.row.knows_next_time = 1;
    status = rollout_correct(&r);
    if (!status)
        status = sweep(&r);
    if (!status)
        status = work_off(&r, PART_TIMER);
    if (!status)
        status = rollout_select(&r);
    if (!status)
        status = work_off(&r, PART_READY);
    if (!status && rollout_open_count(&r.row) == 0)
        status = rollout_pack(&r);
    return status ? status : rollout_close(&r);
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
            return status == STATUS_NOT_FOUND ? apply_missing(a, STATE_ROLLOUTS, KEY_BYTES(*execution)) : status;
        v->is_open = true;
    }
    v->r.budget = v->budget;
    status = host_run_revisit(&v->r, host, false, ret);
    v->budget = v->r.budget;
    return status;
}

/* Looks at the next host run of a visit. The row moves on first, so that a new request begins the visit again. */
static enum status visit_next(struct apply *a, struct visiting *v, struct found_row *visit)
{
    struct state_view view = apply_view(a);
    const uint32_t host = (uint32_t)key_number(visit->key.bytes + 1, 4);
    const uint64_t job = key_number(visit->key.bytes + 5, SERIAL_KEY_SIZE);
    struct fleet_key from = fleet_key_of(FLEET_LANE, host, job, NULL);
    const size_t front = from.size, skipped = job != 0 ? SERIAL_KEY_SIZE : 0;
    struct found_row next;
    struct host_run run;
    key_add_bytes(&from, visit->row + 1 + skipped, VISIT_ROW_SIZE - 1 - skipped);
    key_add_number(&from, 0, 1);
    v->budget -= 2;
    enum status status = fleet_seek(&view, STATE_FLEET, &from, front, false, &next, a->err);
    if (status)
        return status == STATUS_NOT_FOUND ? drop_row(a, STATE_FLEET, visit->key) : status;
    memcpy(visit->row + 1, next.key.bytes + 5, VISIT_ROW_SIZE - 1);
    status = apply_put(a, STATE_FLEET, FLEET_BYTES(visit->key), (struct bytes){visit->row, VISIT_ROW_SIZE});
    const struct id execution = found_id(&next);
    return status ? status : visit_run(a, v, &execution, host, &run);
}

static enum status visit_hosts(struct apply *a, int64_t budget)
{
    struct visiting v = {.budget = budget};
    struct found_row visit;
    struct host_census census;
    enum status status = STATUS_OK;
    while (!status && v.budget > 0) {
        status = first_row(a, STATE_FLEET, fleet_key(FLEET_VISIT, NULL, 0), &visit);
        if (!status)
            status = visit_next(a, &v, &visit);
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
    }
    return status || reader_done(&a->body) ? status : apply_malformed(a);
}

/* --- ROLLOUT_CONTROL --- */

static enum status give_up(struct rollout *r, uint32_t host)
{
    struct host_run before;
    enum status status = state_get_host_run(&r->view, &r->id, host, &before, r->a->err);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_refuse(r->a, status) : status;
    struct host_run run = before;
    if (run.is_autonomous && run.phase != HOST_ENDED) {
        run.is_unanswered = true;
        host_run_end(r, &run, RUN_SKIPPED, REASON_NOT_REPORTED);
    } else if (run.phase == HOST_UNKNOWN)
        host_run_write_off(r, &run, REASON_HOST_LOST);
    else if (run.phase == HOST_ABSENT || (run.phase == HOST_DELAYED && run.reason == REASON_HOST_ABSENT))
        host_run_give_up(r, &run, run.reason);
    else
        return apply_refuse(r->a, STATUS_CONFLICT);
    if (r->row.is_movable)
        r->row.retry_ms = 0; /* the next step ends its search */
    return write_host_run(r, &before, &run);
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
