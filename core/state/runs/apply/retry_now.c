/* RETRY_NOW: ends the wait of a run for its next attempt. The attempt counts towards max_attempts as usual. On
 * request, each host that has failed for good gets one more attempt. */
#include "state/hosts/apply/hosts_internal.h"
#include "state/runs/apply/runs_internal.h"
#include "state/runs/waiting_retry.h"

enum { WOKEN_HOSTS_MAX = 8 * HOST_BATCH_MAX }; /* by one entry; another retry wakes the next ones */

static enum status wake_host(struct rollout *r, uint32_t host, uint32_t *woken)
{
    struct host_run before;
    TRY(need_host_run(r, host, &before));
    if (before.phase != HOST_DELAYED || before.reason != REASON_RETRY)
        return STATUS_OK;

    struct host_run after = before;
    after.timer_ms = r->a->now_ms;
    ++*woken;
    return write_host_run(r, &before, &after);
}

/* The host run takes its turn anew, but as one that waits already, so that `concurrency` does not skip it.
 * NOT_FOUND: it keeps its result. */
static enum status restart_host(struct rollout *r, const struct host_run *before)
{
    bool may_restart = false;
    TRY(host_run_may_restart(&r->a->view, before, &may_restart, r->a->err));
    if (!may_restart)
        return STATUS_NOT_FOUND;

    struct host_row host;
    TRY(load_host(r->a, before->host, &host));

    struct host_run after = *before;
    after.is_admitted = after.has_place = after.is_autonomous = after.is_unanswered = false;
    after.cancel = REASON_NONE;
    if (after.attempt == 0) /* its result came in a range */
        after.attempt = 1;
    after.failures = after.attempt;
    host_run_move(&after, HOST_DELAYED, REASON_RETRY);
    host_run_move(&after, HOST_WAITING, REASON_WAITING);
    TRY(host_run_follow(r, &after, &host, false));
    if (after.phase == HOST_ENDED) /* the host has left the job, so its failure stands */
        return STATUS_NOT_FOUND;

    r->row.is_repairing = 1;
    r->row.listed_failures -= r->row.listed_failures > 0;
    return write_host_run(r, before, &after);
}

static enum status restart_failed_hosts(struct rollout *r, uint32_t *woken)
{
    struct rows rows = apply_rows(r->a, KEY(&host_runs_table, &r->id));
    struct host_run run;
    enum status status = STATUS_OK;
    while (!status && *woken < WOKEN_HOSTS_MAX && rows_next(&rows, &run)) {
        status = restart_host(r, &run);
        *woken += status == STATUS_OK;
        status = or_absent(status);
    }
    return rows_end(&rows, status);
}

/* The next step of the rollout starts the hosts whose timers are due. */
static enum status wake_hosts(struct apply *a, const struct id *execution, bool with_failed_hosts)
{
    struct rollout r;
    TRY(rollout_open(a, execution, &r));

    struct rows timers = rows_from(&a->view, KEY(&host_timers_table, execution),
                                   KEY(&host_timers_table, execution, a->now_ms + 1), a->err);
    enum status status = STATUS_OK;
    uint32_t woken = 0;
    while (!status && woken < WOKEN_HOSTS_MAX && rows_next_key(&timers))
        status = wake_host(&r, (uint32_t)key_number(&timers.key, 2), &woken);
    TRY(rows_end(&timers, status));

    if (with_failed_hosts)
        TRY(restart_failed_hosts(&r, &woken));
    return rollout_close(&r);
}

static enum status start_attempt(struct apply *a, const struct job_spec *spec, struct open_run *run, bool takes_version,
                                 bool with_failed_hosts)
{
    if (takes_version)
        TRY(run_take_version(a, spec, run));
    const bool lifts_hours = has_rule(a, RULE_BUSINESS_CALENDAR) && job_rules_have_calendars(&spec->rules);
    run->extras.hours.is_lifted = lifts_hours;
    if (!run->extras.on_hosts) {
        run->next_attempt_ms = a->now_ms;
        return save_open(a, run);
    }

    if (takes_version)
        TRY(rollout_put_plan(a, spec, run));
    if (takes_version || lifts_hours)
        TRY(save_open(a, run));
    return wake_hosts(a, &run->execution, with_failed_hosts);
}

enum status apply_retry_now(struct apply *a)
{
    const struct id execution = take_id(&a->body);
    const uint32_t job_version = take_u32(&a->body);
    const bool with_failed_hosts = take_bool(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);

    enum waiting_retry retry;
    enum status status;
    if (with_failed_hosts)
        status = waiting_retry_judge_failed(&a->view, &execution, &retry, a->err);
    else
        status = waiting_retry_judge(&a->view, &execution, &retry, a->err);
    TRY(or_absent(status));
    const bool can_start = !status && (retry == WAITING_RETRY_STARTS || retry == WAITING_RETRY_STARTS_OLD);
    if (!can_start)
        return apply_refuse(a, STATUS_STALE);

    struct open_run run;
    struct job_spec spec;
    TRY(need_open(a, &execution, &run));
    TRY(need_spec(a, run.serial, &spec));
    if (spec.version != job_version)
        return apply_refuse(a, STATUS_STALE);

    a->result->id = *run_round(&run);
    return start_attempt(a, &spec, &run, retry == WAITING_RETRY_STARTS && run.job_version != spec.version,
                         with_failed_hosts);
}
