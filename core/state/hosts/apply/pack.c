/* Old rounds shrink to ranges of hosts and a few outputs, and go with their run. All in steps. */
#include "state/hosts/apply/hosts_internal.h"
#include "state/results/apply/results_internal.h"

static enum status ask_for_packing(struct rollout *r, const struct id *execution)
{
    struct rollout_row stored;
    enum status status = state_get_rollout(&r->a->view, execution, &stored, r->a->err);
    if (status)
        return or_absent(status);
    struct rollout_row row = stored;
    row.packing = PACKING_HOSTS;
    row.cursor = 0;
    row.due_ms = r->a->now_ms;
    return write_head(r->a, execution, &stored, &row);
}

enum status rollout_retire(struct rollout *r)
{
    struct fleet_job *job = &r->job;
    const bool may_be_corrected =
        r->row.is_all && r->row.counts[RUN_LOST] + r->row.unreported > 0; /* that needs the names in its plan */
    enum status status = rollout_open_count(&r->row) == 0 && !may_be_corrected
                             ? apply_drop(r->a, KEY(&rollout_plans_table, &r->id))
                             : STATUS_OK;
    if (status || !r->row.is_all)
        return status;
    if (r->row.stop == REASON_NONE && r->row.counts[RUN_SUCCESS] > 0 && !r->row.has_only_hosts &&
        id_compare(&job->stopped, &r->row.suspects_of) == 0)
        job->stopped = (struct id){{0}};
    struct id oldest = r->id; /* reported rounds end in any order */
    for (int i = 0; i < ROLLOUT_ROUNDS_KEPT; i++) {
        const struct id kept = job->newest[i];
        if (r->row.has_copies && id_compare(&kept, &oldest) > 0)
            continue;
        job->newest[i] = oldest;
        oldest = kept;
    }
    if (id_compare(&oldest, &r->id) == 0) {
        r->row.packing = PACKING_HOSTS;
        return STATUS_OK;
    }
    return id_is_zero(&oldest) ? STATUS_OK : ask_for_packing(r, &oldest);
}

/* --- packing --- */

struct packing {
    struct rollout *r;
    struct packed_range ranges[HOST_BATCH_MAX];
    uint32_t count, hosts;
    bool has_more;
};

static bool pack_run(void *arg, const struct host_run *run)
{
    struct packing *p = arg;
    struct rollout *r = p->r;
    p->has_more = p->hosts++ == HOST_BATCH_MAX || r->budget <= 0;
    if (p->has_more)
        return false;
    r->row.cursor = run->host;
    r->budget -= COST_CHANGE / 2;
    if (run_status_is_failure(run->outcome)) {
        r->row.kept_rows++;
        return true;
    }
    const struct packed_range one = {run->host, 1, (uint8_t)run->outcome, (uint8_t)run->reason,
                                     run->group <= ROLLOUT_GROUPS_KEPT ? (uint8_t)run->group : 0};
    struct packed_range *last = p->count > 0 ? &p->ranges[p->count - 1] : NULL;
    if (last != NULL && last->first + last->count == one.first && last->outcome == one.outcome &&
        last->reason == one.reason && last->group == one.group)
        last->count++;
    else
        p->ranges[p->count++] = one;
    return true;
}

static enum status pack_hosts(struct rollout *r)
{
    struct packing p = {.r = r};
    enum status status = state_walk_host_runs(&r->a->view, &r->id, (uint32_t)r->row.cursor, pack_run, &p, r->a->err);
    struct buffer *row = apply_new_row(r->a);
    uint32_t last = 0;
    put_u8(row, ROW_FORMAT);
    for (uint32_t i = 0; i < p.count && !status; i++) {
        last = p.ranges[i].first + p.ranges[i].count - 1;
        put_packed_range(row, &p.ranges[i]);
        status = apply_delete_range(r->a, KEY(&host_runs_table, &r->id, p.ranges[i].first),
                                    KEY(&host_runs_table, &r->id, last), UINT64_MAX, NULL);
    }
    if (!p.has_more) {
        r->row.packing = PACKING_GROUPS;
        r->row.cursor = 0;
    }
    return status || p.count == 0 ? status : apply_put_row(r->a, KEY(&packed_host_runs_table, &r->id, last));
}

/* `*last` waits, because the next range may continue it. */
static void append_range(struct buffer *out, struct packed_range *last, struct packed_range next)
{
    if (last->count > 0 && last->first + last->count == next.first && last->outcome == next.outcome &&
        last->reason == next.reason && last->group == next.group) {
        last->count = (uint16_t)(last->count + next.count);
    } else if (next.count > 0) {
        if (last->count > 0)
            put_packed_range(out, last);
        *last = next;
    }
}

enum status rollout_repack(struct rollout *r, const struct host_run *run)
{
    const struct row_key *from = KEY(&packed_host_runs_table, &r->id, run->host);
    struct rows rows = rows_from(&r->a->view, KEY(&packed_host_runs_table, &r->id), from, r->a->err);
    struct packed_range last = {.count = 0};
    struct bytes row;
    enum status status = rows_first_key(&rows);
    if (status)
        return status == STATUS_NOT_FOUND ? apply_missing(r->a, from) : status;
    status = apply_need(r->a, &rows.key, &row);
    if (status)
        return status;
    struct reader ranges = reader_of(row.data, row.size);
    struct buffer *out = apply_new_row(r->a);
    put_u8(out, ROW_FORMAT);
    while (!ranges.failed && ranges.at < ranges.end) {
        struct packed_range range = take_packed_range(&ranges), front = range;
        if (run->host - range.first < range.count) {
            front.count = (uint16_t)(run->host - range.first);
            append_range(out, &last, front);
            append_range(
                out, &last,
                (struct packed_range){run->host, run->is_packed, (uint8_t)run->outcome, (uint8_t)run->reason, 0});
            range.count = (uint16_t)(range.count - front.count - 1);
            range.first = run->host + 1;
        }
        append_range(out, &last, range);
    }
    if (last.count == 0)
        return apply_drop(r->a, &rows.key);
    put_packed_range(out, &last);
    return apply_put_row(r->a, &rows.key);
}

/* As apply_delete_range, as far as the budget allows; if some budget is left, none of them is. */
static enum status delete_rows(struct rollout *r, const struct row_key *first, const struct row_key *last)
{
    enum { COST = COST_CHANGE / 4 };
    uint64_t count = 0;
    if (r->budget <= 0)
        return STATUS_OK;
    enum status status = apply_delete_range(r->a, first, last, (uint64_t)r->budget / COST + 1, &count);
    r->budget -= (int64_t)count * COST;
    return status;
}

static enum status thin_group(struct rollout *r, uint32_t number)
{
    enum { ROW_BYTES = 128 }; /* of a group, without its texts */
    struct output_group group;
    enum status status = state_get_output_group(&r->a->view, &r->id, number, &group, r->a->err);
    r->budget -= COST_CHANGE / 2;
    if (status)
        return or_absent(status);
    const int64_t bytes =
        r->row.kept_bytes + (int64_t)(ROW_BYTES + group.error.size + group.head.size + group.tail.size);
    if (group.count > 0 && bytes <= ROLLOUT_OUTPUT_BYTES_KEPT &&
        (number <= ROLLOUT_GROUPS_KEPT || group.status != RUN_SUCCESS)) {
        r->row.kept_bytes = bytes;
        return STATUS_OK;
    }
    status = apply_drop(r->a, KEY(&output_counts_table, &r->id, number));
    return status ? status : apply_drop(r->a, KEY(&output_groups_table, &r->id, number));
}

enum status rollout_pack(struct rollout *r)
{
    enum status status = r->row.packing == PACKING_HOSTS ? pack_hosts(r) : STATUS_OK;
    if (status || r->row.packing != PACKING_GROUPS)
        return status;
    status = apply_drop(r->a, KEY(&rollout_plans_table, &r->id));
    if (!status)
        status = delete_rows(r, KEY(r->row.has_copies ? &host_timers_table : &rollout_runs_table, &r->id),
                             KEY(&output_digests_table, &r->id));
    while (!status && r->budget > 0 && r->row.cursor < r->row.groups)
        status = thin_group(r, (uint32_t)++r->row.cursor);
    if (r->budget > 0)
        r->row.packing = PACKING_DONE;
    return status;
}

/* --- retention --- */

static void forget_round(struct fleet_job *job, const struct id *execution)
{
    if (id_compare(&job->stopped, execution) == 0)
        job->stopped = (struct id){{0}};
    for (int i = 0; i < ROLLOUT_ROUNDS_KEPT; i++)
        if (id_compare(&job->newest[i], execution) == 0)
            job->newest[i] = (struct id){{0}};
}

enum status rollout_delete(struct rollout *r)
{
    enum status status =
        r->row.host != 0 ? apply_drop(r->a, KEY(&single_rollouts_table, (uint32_t)r->row.host, &r->id)) : STATUS_OK;
    if (!status)
        status = delete_rows(r, KEY(&host_runs_table, &r->id), KEY(&host_runs_table, &r->id));
    if (!status)
        status = delete_rows(r, KEY(&rollout_plans_table, &r->id), KEY(&packed_host_runs_table, &r->id));
    forget_round(&r->job, &r->id);
    if (!status)
        status = rollout_flush(r);
    return status || r->budget <= 0 ? status : write_head(r->a, &r->id, &r->stored, NULL);
}

enum status rollout_expire(struct apply *a, const struct id *execution)
{
    struct rollout r;
    enum status status = rollout_open(a, execution, &r);
    if (status)
        return or_absent(status);
    r.row.is_deleted = 1;
    r.row.correct_ms = 0;
    if (r.plan.rules.reboots && rollout_open_count(&r.row) > 0)
        r.row.sweep = 1; /* no timer ends the wait for a host that stays down */
    r.budget = STEP_BUDGET;
    if (r.row.has_copies && (status = backlog_note_expiry(a, (uint64_t)r.row.serial, r.row.scheduled_ms)) != STATUS_OK)
        return status;
    return r.row.is_all || rollout_open_count(&r.row) > 0 ? rollout_flush(&r) : rollout_delete(&r);
}
