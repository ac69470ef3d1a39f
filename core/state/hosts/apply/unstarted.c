/* A rollout that has started nothing: when it counts as such, its removal, and how long it waits for an absent host. */
#include "state/copies/read.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"

/* Of a run on one host. A pending run has only the host of its plan. NOT_FOUND: that host has had no copy. */
static enum status find_copy(struct rollout *r, struct copy_row *ret)
{
    struct host_row host = {.serial = (uint32_t)r->row.host};
    if (host.serial == 0) {
        const char *name = job_named_host(&r->plan.rules);
        if (name == NULL)
            return STATUS_NOT_FOUND;
        TRY(state_find_host(&r->a->view, name, &host, r->a->err));
    }
    return state_get_copy(&r->a->view, &r->plan.id, host.serial, ret, r->a->err);
}

bool rollout_stays_with_copy(const struct rollout *r)
{
    return r->row.has_copies && !r->row.is_all && r->plan.rules.cron_entry.size == 0 &&
           has_rule(r->a, RULE_RUN_STAYS_WITH_COPY);
}

enum status rollout_is_unstarted(struct rollout *r, bool *ret)
{
    const struct rollout_row *row = &r->row;
    struct host_run run;
    *ret = (row->stop | row->cancel | row->is_paused | row->started_ms | row->has_ended | row->assigns_none |
            row->is_restored) == 0;
    /* The phase follows the copy only in a later entry, and an edit may come before that. */
    bool has_copy = false;
    if (*ret && rollout_stays_with_copy(r)) {
        struct copy_row copy;
        const enum status status = find_copy(r, &copy);
        TRY(or_absent(status));
        has_copy = status == STATUS_OK;
        *ret = !has_copy || !copy_covers(&copy, id_time_ms(&r->id));
    }

    if (!*ret || row->stage == ROLLOUT_PENDING)
        return STATUS_OK;
    if (row->is_all || row->host == 0) { /* an agent may have decided a time that it can report */
        *ret = (!row->has_copies || row->is_movable || has_copy) && row->begun + row->counts[RUN_SUCCESS] == 0;
        return STATUS_OK;
    }
    TRY(need_host_run(r, (uint32_t)row->host, &run));
    const bool was_given_back = has_copy && run.phase == HOST_AWAITED && run.attempt == 0;
    *ret = (run.phase < HOST_ASSIGNED || was_given_back) && run.outcome == RUN_PENDING;
    return STATUS_OK;
}

enum status rollout_discard(struct rollout *r)
{
    struct row_key first;
    struct host_run run;
    enum status status;
    while (!(status = apply_first_key(r->a, KEY(&host_runs_table, &r->id), &first)) &&
           !(status = need_host_run(r, (uint32_t)key_number(&first, 1), &run)) &&
           !(status = write_host_run(r, &run, NULL)))
        r->row.attempt = run.attempt > r->row.attempt ? run.attempt : r->row.attempt;
    if (r->row.stage == ROLLOUT_SELECTING)
        rollout_move(&r->row, ROLLOUT_SELECTED); /* the next round may get its hosts */
    if (or_absent(status) || (status = rollout_flush(r)) ||
        (status = apply_drop(r->a, KEY(&rollout_plans_table, &r->id))))
        return status;
    return write_head(r->a, &r->id, &r->stored, NULL);
}

/* --- `execute_all` --- */

/* On all hosts, a run that waits with its locks would keep the later runs from the hosts that are up. */
static bool catches_up(const struct rollout *r, const struct open_run *run)
{
    return r->plan.missed_policy == MISSED_POLICY_EXECUTE_ALL && !r->row.is_autonomous &&
           (run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP) &&
           !(r->row.is_all && r->plan.rules.locks.size > 0) && r->job.open_runs < JOB_HOST_RUNS_MAX / 2 &&
           has_rule(r->a, RULE_ABSENT_HOST_CATCHES_UP);
}

void rollout_catch_up(struct rollout *r, const struct open_run *run)
{
    const int64_t now_ms = r->a->now_ms, window_ms = r->plan.catchup_window_ms;
    if (!catches_up(r, run))
        return;
    r->row.catches_up = 1;
    if (r->plan.rules.wait_for_absent_ms == ROLLOUT_WAIT_FOR_ABSENT_MS && r->plan.rules.locks.size == 0)
        r->row.absent_until_ms = INT64_MAX / 2;
    const int64_t due_ms = run->scheduled_ms + (now_ms - r->a->wall_ms);
    if (window_ms > 0 && window_ms < r->row.absent_until_ms - due_ms)
        r->row.absent_until_ms = due_ms + window_ms;
}

static bool waits_for_host(const struct apply *a, const struct open_run *run)
{
    if (rollout_has_begun(run))
        return run->reason == REASON_HOST_ABSENT || run->reason == REASON_HOST_DRAINING ||
               run->reason == REASON_HOST_PAUSED || run->reason == REASON_BOOTING;
    return run->extras.on_hosts && run->trigger == TRIGGER_CATCHUP && run->created_ms < a->now_ms;
}

enum status due_time_follow_absence(struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    uint32_t count = 0;
    bool waits = false;
    if (spec->missed_policy != MISSED_POLICY_EXECUTE_ALL || run->trigger != TRIGGER_SCHEDULE ||
        job_tracks_hosts(&spec->rules) || !has_rule(a, RULE_ABSENT_HOST_CATCHES_UP))
        return STATUS_OK;
    enum status status = list_open_runs(a, spec->serial, &count);
    for (uint32_t i = 0; i < count && !status; i++) {
        struct open_run other;
        status = need_open(a, &a->state->open_runs[i].execution, &other);
        if (status || (rollout_has_begun(&other) && !waits_for_host(a, &other)))
            return status;
        waits |= waits_for_host(a, &other);
    }
    if (waits)
        run->trigger = TRIGGER_CATCHUP;
    return status;
}
