/* Writes a host run, with all indexes and counts that follow from it. */
#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/selection.h"
#include "state/notices/overlaps.h"
#include "state/trials/names.h"

enum ready_class ready_class_of(const struct host_run *run)
{
    return run->has_place    ? READY_WITH_PLACE
           : run->has_begun  ? READY_BEGUN
           : run->is_suspect ? READY_SUSPECT
                             : READY_OTHER;
}

void host_run_end(const struct rollout *r, struct host_run *run, enum run_status status, enum reason reason)
{
    if (r->row.is_restored && status == RUN_LOST) { /* the old cluster may have taken its result */
        reason = REASON_RESTORED;
        run->error[0] = '\0';
    }
    host_run_move(run, HOST_ENDED, reason);
    run->outcome = status;
    if (run->completed_ms == 0)
        run->completed_ms = r->a->wall_ms;
}

enum status load_host_run(struct rollout *r, uint32_t host, struct host_run *ret)
{
    if (r->row.packing == PACKING_NONE)
        return apply_get(r->a, KEY(&host_runs_table, &r->id, host), ret);
    return state_get_host_run(&r->a->view, &r->id, host, ret, r->a->err);
}

enum status need_host_run(struct rollout *r, uint32_t host, struct host_run *ret)
{
    const struct row_key *key = KEY(&host_runs_table, &r->id, host);
    enum status status = state_get_host_run(&r->a->view, &r->id, host, ret, r->a->err);
    return status == STATUS_NOT_FOUND ? apply_missing(r->a, key) : status;
}

enum status host_run_name_again(struct rollout *r, struct host_run *run)
{
    struct host_row host;
    const enum status status =
        run->is_packed ? state_get_host(&r->a->view, run->host, &host, r->a->err) : STATUS_NOT_FOUND;
    if (!status)
        memcpy(run->name, host.name, sizeof run->name);
    return or_absent(status); /* for a removed host, readers show the serial */
}

/* The entries of a host run in the indexes; -1: none. */
struct entries {
    int64_t lane, timer, ready;
    uint32_t group;
};

static struct entries entries_of(const struct host_run *run)
{
    if (run == NULL || run->phase == HOST_ENDED)
        return (struct entries){-1, -1, -1, run != NULL ? run->group : 0};
    return (struct entries){.lane = run->phase == HOST_UNKNOWN   ? LANE_UNKNOWN
                                    : run->phase == HOST_AWAITED ? LANE_AWAITED
                                    : run->is_admitted           ? LANE_ADMITTED
                                    : run->phase == HOST_WAITING ? LANE_WAITING
                                                                 : LANE_COMING,
                            .timer = run->timer_ms > 0 ? run->timer_ms : -1,
                            .ready = run->phase == HOST_READY ? (int64_t)ready_class_of(run) : -1};
}

static void count(struct rollout *r, const struct host_run *run, int64_t step)
{
    if (run == NULL)
        return;
    const bool is_open = run->phase != HOST_ENDED;
    const unsigned status = is_open ? host_run_status(run) : run->outcome; /* `unknown` counts only open ones */
    r->row.counts[status] += step;
    r->row.declined += !is_open && run->reason == REASON_DECLINED ? step : 0;
    r->row.skips_rest += !is_open && run->reason == REASON_SKIPS_REST ? step : 0;
    r->row.begun += run->has_begun && status != RUN_SKIPPED && status != RUN_CANCELLED ? step : 0;
    r->row.suspects += run->is_suspect && is_open && run->phase != HOST_ABSENT && run->phase != HOST_UNKNOWN ? step : 0;
    r->row.unreported += !is_open && run->reason == REASON_NOT_REPORTED ? step : 0;
    r->job.places += is_open && run->has_place ? step : 0;
    r->job.open_runs += is_open ? step : 0;
}

/* Moves the host within host_timers_table or ready_hosts_table. Below 0: it is not in it. */
static enum status requeue(struct rollout *r, const struct row_table *queue, uint32_t host, int64_t from, int64_t to)
{
    if (from == to)
        return STATUS_OK;
    enum status status = from >= 0 ? apply_delete(r->a, KEY(queue, &r->id, from, host)) : STATUS_OK;
    if (status || to < 0)
        return status;
    return apply_put_key(r->a, KEY(queue, &r->id, to, host));
}

static enum status write_entries(struct rollout *r, uint32_t host, struct entries from, struct entries to)
{
    const struct row_key *lane = KEY(&lanes_table, host, (uint64_t)r->row.serial, &r->id);
    enum status status = requeue(r, &host_timers_table, host, from.timer, to.timer);
    if (!status)
        status = requeue(r, &ready_hosts_table, host, from.ready, to.ready);
    if (!status && from.group != to.group)
        status = group_count(r, from.group, -1);
    if (!status && from.group != to.group)
        status = group_count(r, to.group, 1);
    if (status || from.lane == to.lane)
        return status;
    status = to.lane >= 0 ? apply_put_number(r->a, lane, (uint32_t)to.lane) : apply_drop(r->a, lane);
    if (!status && to.lane == LANE_WAITING && (r->plan.concurrency == CONCURRENCY_REPLACE || r->row.step_key != 0))
        return ask_for_visit(r->a, host, (uint64_t)r->row.serial); /* the older runs learn that they are replaced */
    const bool frees =
        from.lane >= 0 && from.lane != LANE_AWAITED && (to.lane <= LANE_COMING || to.lane == LANE_AWAITED);
    return status || !frees ? status : lane_wake(r, host);
}

/* A run on all hosts can succeed although one host has skipped it, so the end of the run would not note that. */
static enum status note_overlap(struct rollout *r, const struct host_run *before, const struct host_run *after)
{
    const bool is_new_end =
        after != NULL && after->phase == HOST_ENDED && (before == NULL || before->phase != HOST_ENDED);
    if (!has_rule(r->a, RULE_OVERLAP_NOTICES) || !is_new_end)
        return STATUS_OK;
    if (after->outcome != RUN_SKIPPED || !reason_is_overlap(after->reason))
        return STATUS_OK;

    /* Only an agent that decides due times reports a skip after the end of the run. */
    struct open_run run = {.trigger = TRIGGER_SCHEDULE};
    TRY(or_absent(load_open(r->a, &r->id, &run)));
    return overlaps_note_skip(r->a, (uint64_t)r->row.serial, &r->id, run.trigger, after->reason);
}

static enum status publish(struct rollout *r, const struct host_run *before, const struct host_run *after)
{
    const struct host_run *run = after != NULL ? after : before;
    const enum host_phase phase = after != NULL ? after->phase : HOST_ENDED;
    const bool is_same = before != NULL && before->phase == phase && before->cancel == run->cancel;
    const bool is_cancelled = (before != NULL ? before->cancel : REASON_NONE) != run->cancel;
    if (phase < HOST_ASSIGNED || phase == HOST_AWAITED || (phase == HOST_RUNNING && !is_cancelled) ||
        (is_same && phase != HOST_ENDED))
        return STATUS_OK;
    struct state_change *change = apply_add_change(r->a, CHANGE_HOST_RUN, (uint64_t)r->row.serial, NO_BYTES);
    if (change == NULL)
        return STATUS_NO_MEMORY;
    change->execution = r->id;
    change->is_trial = job_name_is_trial(r->plan.name);
    change->host = run->host;
    change->host_phase = (uint8_t)phase;
    change->count = run->attempt;
    change->status = run->outcome;
    change->reason = phase == HOST_ENDED ? run->reason : run->cancel;
    change->is_new_status = after != NULL && (before == NULL || before->phase != phase);
    return STATUS_OK;
}

/* A round without any run has one reason: a lost due time counts before one that is left out by plan. */
static void note_skip(struct rollout *r, const struct host_run *run)
{
    /* A drain must not hide an overlap on another host, because the job or a step below it may count that time. */
    if (has_rule(r->a, RULE_DROPPED_WORK)) {
        if (run->reason == REASON_HOST_DRAINING && reason_is_overlap((enum reason)r->row.skipped_for))
            return;
        if (r->row.skipped_for == REASON_HOST_DRAINING && reason_is_overlap(run->reason))
            r->row.skipped_for = run->reason;
    }

    if (run->phase == HOST_ENDED && run->outcome == RUN_SKIPPED &&
        (r->row.skipped_for == REASON_NONE || r->row.skipped_for == REASON_NO_LINE ||
         r->row.skipped_for == REASON_WITH_CRON || r->row.skipped_for == REASON_CLOCK_AHEAD ||
         r->row.skipped_for == REASON_HOST_SILENT || reason_loses_time(run->reason)))
        r->row.skipped_for = run->reason;
}

/* A host that had nothing to do needs no rest. */
static void begin_rest(struct rollout *r, const struct host_run *before, const struct host_run *after)
{
    if (r->plan.rules.wait_between_ms > 0 && before != NULL && before->has_place && before->phase != HOST_ENDED &&
        after->phase == HOST_ENDED && after->outcome != RUN_SKIPPED && after->reason != REASON_SKIPS_REST)
        r->job.rest_until_ms = r->a->now_ms + r->plan.rules.wait_between_ms;
}

/* All that a host does after its selection belongs to its run, also a reboot. Its absence does not. */
static void note_work(struct rollout *r, const struct host_run *before, const struct host_run *after)
{
    if (before != NULL && before->phase != HOST_ABSENT && after->phase != HOST_ABSENT && spec_counts_from_end(&r->plan))
        r->row.last_work_ms = r->a->now_ms;
}

enum status write_host_run(struct rollout *r, const struct host_run *before, const struct host_run *after)
{
    const uint32_t host = after != NULL ? after->host : before->host;
    r->budget -= COST_CHANGE;
    count(r, before, -1);
    count(r, after, 1);
    enum status status = write_entries(r, host, entries_of(before), entries_of(after));
    if (!status && !r->row.is_all)
        status = follow_index(r->a, KEY(&single_rollouts_table, host, &r->id), before != NULL, after != NULL);
    if (!status)
        status = publish(r, before, after);
    if (!status)
        status = note_overlap(r, before, after);
    if (status || after == NULL)
        return status ? status : apply_drop(r->a, KEY(&host_runs_table, &r->id, host));
    note_skip(r, after);
    note_work(r, before, after);
    begin_rest(r, before, after);
    if (host_status_is_failure(host_run_status(after)))
        rollout_judge_failures(r);
    status = after->is_packed ? STATUS_OK : apply_put(r->a, KEY(&host_runs_table, &r->id, host), after);
    return status ? status : host_health_follow(r, after);
}
