/* Counts the runs of one job on one host for state/policy/policy.h. Each open host run has one entry in its lane. */
#include "state/hosts/apply/hosts_internal.h"
#include "state/rounds/apply/rounds_internal.h"

struct lane_count {
    const struct rollout *r;
    uint32_t entries[LANE_UNKNOWN + 1]; /* of other runs; COMING and WAITING only of older ones */
    bool has_newer_admitted, has_newer_waiting;
    struct id newest_waiting;
    struct id holder; /* the oldest other run that is admitted; zero: none */
    uint32_t reads;
};

static void count_entry(struct lane_count *c, struct id run, uint32_t lane)
{
    const int order = id_compare(&run, &c->r->id);
    const uint32_t entry = lane & LANE_UNKNOWN;
    c->reads++;
    if (lane == LANE_AWAITED)
        return; /* its agent applies the policy */
    if (order != 0 && entry == LANE_ADMITTED && id_is_zero(&c->holder))
        c->holder = run;
    c->entries[entry] += order < 0 || (order > 0 && entry >= LANE_ADMITTED);
    c->has_newer_admitted |= order > 0 && entry >= LANE_ADMITTED;
    if (order > 0 && entry == LANE_WAITING)
        c->newest_waiting = run;
    c->has_newer_waiting |= order > 0 && entry == LANE_WAITING;
}

/* In a job with sets, `concurrency` compares only the runs of one set. */
static enum status is_of_other_set(struct rollout *r, const struct id *run, bool *ret)
{
    struct rollout_row other;
    r->budget--;
    const enum status status = state_get_rollout(&r->a->view, run, &other, r->a->err);
    *ret = !status && other.values != r->row.values;
    return or_absent(status);
}

static enum status count_lane(struct rollout *r, uint32_t host, bool only_its_set, struct lane_count *c)
{
    struct rows rows = apply_rows(r->a, KEY(&lanes_table, host, r->row.serial));
    uint32_t lane;
    *c = (struct lane_count){.r = r};
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &lane)) {
        const struct id run = key_id(&rows.key, 2);
        bool is_apart = false;
        status = only_its_set ? is_of_other_set(r, &run, &is_apart) : STATUS_OK;
        if (!is_apart)
            count_entry(c, run, lane);
    }
    r->budget -= c->reads / 4;
    return rows_end(&rows, status);
}

enum status lane_wake(struct rollout *r, uint32_t host)
{
    struct lane_count c;
    enum status status = count_lane(r, host, false, &c);
    const bool has_waiting = c.entries[LANE_WAITING] > 0 || c.has_newer_waiting;
    return status || !has_waiting ? status : ask_for_visit(r->a, host, (uint64_t)r->row.serial);
}

enum status lane_is_busy(struct rollout *r, uint32_t host, bool *ret)
{
    struct lane_count c;
    enum status status = count_lane(r, host, r->plan.rules.set_count > 0, &c);
    *ret = c.entries[LANE_ADMITTED] > 0;
    return status;
}

/* Why a run that has others in its way does not wait for them. A run that is coming may never start, so it does not
 * overlap. An unknown one may be about to be reported, so one run waits for it. */
static enum reason skipped_as(const struct rollout *r, const struct lane_count *c)
{
    const bool overlaps =
        c->entries[LANE_ADMITTED] > 0 || (c->entries[LANE_UNKNOWN] > 0 && c->entries[LANE_WAITING] > 0);
    const struct crowd crowd = {.waiting = c->entries[LANE_WAITING],
                                .overlap = overlaps ? REASON_OVERLAP : REASON_NONE};
    return policy_skip_reason(r->plan.concurrency, &crowd, r->row.keeps_turn || !r->row.tracks_hosts);
}

/* Without `all` or `autonomous` the ordinary runs have obeyed the policy, but one that has ended may have left an
 * unknown host run. Runs that were awaited have not, and a handover may give several of them to the cluster. */
static bool is_in_the_way(const struct rollout *r, const struct lane_count *c)
{
    const enum concurrency concurrency = r->plan.concurrency;
    uint32_t taken = c->entries[LANE_ADMITTED] + c->entries[LANE_UNKNOWN];
    if (r->row.is_forced)
        return false;
    if (!r->row.tracks_hosts && !r->row.has_copies)
        return concurrency != CONCURRENCY_ALLOW && c->entries[LANE_UNKNOWN] > 0;
    if (concurrency != CONCURRENCY_ALLOW) /* the runs keep their order */
        taken += c->entries[LANE_WAITING] + c->entries[LANE_COMING];
    return taken >= policy_places(concurrency, r->plan.max_concurrent);
}

/* As on nodes, a run overlaps only a time that came due after its start. So late times run one after the other. */
static bool overlaps(const struct rollout *r, const struct rollout_row *holder, const struct host_run *run)
{
    const int64_t late_ms = r->a->wall_ms > r->row.scheduled_ms ? r->a->wall_ms - r->row.scheduled_ms : 0;
    const bool is_first_attempt = host_run_is_sent(run) && run->failures == 0;
    const int64_t began_ms = is_first_attempt ? run->latest_start_ms - HOST_START_WITHIN_MS : holder->begun_ms;
    if (r->plan.rules.every_run_counts && holder->started_ms == 0) /* it waits for the rollout of another set */
        return false;
    if (r->plan.concurrency == CONCURRENCY_ALLOW)
        return true;
    if (r->plan.concurrency == CONCURRENCY_QUEUE && has_rule(r->a, RULE_QUEUE_HAS_ONE_PLACE))
        return true;
    return !holder->keeps_turn && began_ms <= r->a->now_ms - late_ms;
}

/* A catch-up or a step waits for its turn, but once it runs, it overlaps as any other run does. */
static enum status forget_turn(struct apply *a, const struct id *execution, struct rollout_row *row)
{
    struct open_run run;
    const enum status status = load_open(a, execution, &run);
    if (!status && run.trigger != TRIGGER_BACKFILL && !run_delays_due_times(&run))
        row->keeps_turn = false;
    return or_absent(status);
}

/* An overlap is by plan only if the other run goes on: not if it is unknown, or waits in a paused rollout. */
static enum status blame_holder(struct rollout *r, uint32_t host, const struct lane_count *c, enum reason *reason)
{
    struct rollout_row holder;
    struct host_run run;
    if (c->entries[LANE_UNKNOWN] > 0)
        *reason = REASON_HOST_LOST;
    if (c->entries[LANE_UNKNOWN] > 0 || id_is_zero(&c->holder))
        return STATUS_OK;
    r->budget -= 2;
    enum status status = state_get_rollout(&r->a->view, &c->holder, &holder, r->a->err);
    if (!status)
        status = state_get_host_run(&r->a->view, &c->holder, host, &run, r->a->err);
    if (!status && holder.keeps_turn && has_rule(r->a, RULE_SAME_OVERLAP))
        status = forget_turn(r->a, &c->holder, &holder);
    if (!status && holder.is_paused && !host_run_is_sent(&run))
        *reason = REASON_ROLLOUT;
    else if (!status && !overlaps(r, &holder, &run))
        *reason = REASON_NONE;
    return or_absent(status);
}

static enum status check_replacement(struct rollout *r, const struct id *newer, bool *replaces)
{
    struct rollout_row row;
    const enum status status = state_get_rollout(&r->a->view, newer, &row, r->a->err);
    *replaces = status || (row.values == r->row.values && row.has_overrides == r->row.has_overrides);
    const bool is_older = !status && row.scheduled_ms < r->row.scheduled_ms && r->row.scheduled_ms <= r->a->wall_ms;
    if (is_older && has_rule(r->a, RULE_DUE_ORDER))
        *replaces = false;
    return or_absent(status);
}

enum status lane_supersede(struct rollout *r, uint32_t host, bool *ret)
{
    struct open_run older, newer;
    struct lane_count c;
    enum status status = count_lane(r, host, r->plan.rules.set_count > 0, &c);
    *ret = false;
    if (status || !c.has_newer_waiting)
        return status;
    r->budget -= 4;
    if ((status = load_open(r->a, &r->id, &older)) || (status = load_open(r->a, &c.newest_waiting, &newer)))
        return or_absent(status);
    return newer.cancel == REASON_NONE ? step_supersede(r->a, &older, &newer, ret) : STATUS_OK;
}

/* A reboot would cut the other run, which would then count as a success. */
static enum status wait_for_other_reboot(struct rollout *r, uint32_t host, bool *ret)
{
    struct lane_count c;
    const enum status status = count_lane(r, host, false, &c);
    *ret = c.entries[LANE_ADMITTED] + c.entries[LANE_UNKNOWN] > 0;
    return status;
}

enum status lane_judge(struct rollout *r, uint32_t host, struct lane_verdict *ret)
{
    struct lane_count c;
    enum status status = count_lane(r, host, r->plan.rules.set_count > 0, &c);
    const bool is_blocked = is_in_the_way(r, &c);
    *ret = (struct lane_verdict){
        .skipped_as = is_blocked ? skipped_as(r, &c) : REASON_NONE,
        .waits = is_blocked,
        .waits_for_newer = c.has_newer_admitted,
        .is_replaced = c.has_newer_waiting && policy_replaces(r->plan.concurrency, r->row.keeps_turn)};
    if (!status && !is_blocked && r->plan.rules.reboots)
        status = wait_for_other_reboot(r, host, &ret->waits);
    if (!status && ret->is_replaced && has_rule(r->a, RULE_OTHER_WORK_WAITS))
        status = check_replacement(r, &c.newest_waiting, &ret->is_replaced);
    const bool is_overlap = ret->skipped_as == REASON_OVERLAP || ret->skipped_as == REASON_MAX_CONCURRENT;
    return status || !is_overlap ? status : blame_holder(r, host, &c, &ret->skipped_as);
}
