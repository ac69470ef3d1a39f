/* Host runs that the agent decides: how long a round waits for them, and how they take a result. */
#include "lib/base/time_order.h"
#include "state/copies/apply/copies.h"
#include "state/copies/read.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/results/apply/results_internal.h"

static void set_awaited(struct host_run *run, int64_t until_ms)
{
    host_run_move(run, HOST_AWAITED, REASON_NOT_REPORTED);
    run->timer_ms = until_ms;
    run->is_autonomous = true;
    run->is_admitted = false;
}

static void end_unanswered(const struct rollout *r, struct host_run *run, enum run_status status, enum reason reason)
{
    run->is_autonomous = run->is_unanswered = true;
    host_run_end(r, run, status, reason);
}

/* How long a host that is up may report nothing. */
static int64_t patience_ms(const struct rollout_row *row)
{
    enum { SILENT_TIMES = 3 };
    const int64_t wait_ms = SILENT_TIMES * later(row->absent_until_ms - row->begun_ms, 0) + REPORT_SLACK_MS;
    return wait_ms < REPORT_WAIT_MS ? wait_ms : REPORT_WAIT_MS;
}

/* After an enable or a new schedule, an agent decides no earlier due time. Only a report that it has already can come.
 */
static enum status find_if_withdrawn(struct rollout *r, const struct host_run *run, bool *ret)
{
    if (run->attempt > 0 || !has_rule(r->a, RULE_DUE_ORDER))
        return STATUS_OK;

    struct job_copies copies;
    TRY(state_get_job_copies(&r->a->view, &r->plan.id, &copies, r->a->err));
    *ret = r->row.scheduled_ms <= copies.reset_ms;
    return STATUS_OK;
}

static int64_t awaited_until(const struct rollout *r, const struct host_run *run, const struct host_row *host,
                             bool is_withdrawn)
{
    const struct rollout_row *row = &r->row;
    const int64_t spread_ms = r->plan.rules.spread_ms + r->plan.rules.jitter_ms,
                  due_ms = row->scheduled_ms + (r->a->now_ms - r->a->wall_ms);
    int64_t until_ms =
        spread_ms + (host->is_up ? row->begun_ms + patience_ms(row) : row->absent_until_ms + REPORT_SLACK_MS);
    const int64_t up_since_ms = host->since_ms + (r->a->now_ms - r->a->wall_ms);
    const int64_t reported_by_ms = later(row->begun_ms + spread_ms, up_since_ms) + REPORT_SLACK_MS;
    if (is_withdrawn && host->is_up && reported_by_ms < until_ms)
        until_ms = reported_by_ms;
    if (row->begun_ms - due_ms > LATE_MS)
        until_ms = later(until_ms, row->begun_ms + REPORT_RETURN_MS);
    return run->is_overdue ? later(until_ms, run->timer_ms) : until_ms;
}

/* The due time may be in a queue behind a run of the job, or its result behind a backlog. */
static enum status is_busy(struct rollout *r, const struct host_row *host, bool *ret)
{
    *ret = false;
    if (!host->is_up || r->a->now_ms >= r->row.begun_ms + REPORT_WAIT_MS)
        return STATUS_OK;
    enum status status = backlog_is_behind(r->a, (uint64_t)r->row.serial, host->serial, ret);
    return status || *ret ? status : lane_is_busy(r, host->serial, ret);
}

/* The agent holds a late start in excluded hours, and reports nothing until then. Sets *ret_ms to a stamp. */
static enum status find_end_of_hold(struct rollout *r, const struct host_row *host, int64_t *ret_ms)
{
    if (!host->is_up || !job_rules_have_calendars(&r->plan.rules))
        return STATUS_OK;

    struct open_run run;
    const enum status status = load_open(r->a, &r->id, &run);
    if (status)
        return or_absent(status);

    const int64_t until_ms = run.extras.hours.until_ms;
    if (until_ms != 0 && until_ms < INT64_MAX / 2)
        *ret_ms = until_ms + (r->a->now_ms - r->a->wall_ms) + patience_ms(&r->row);
    return STATUS_OK;
}

/* If the end of the wait is noticed late, the cluster was away, and the host gets time to return. */
static enum status wait_for_report(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    bool is_withdrawn = false;
    TRY(find_if_withdrawn(r, run, &is_withdrawn));

    int64_t held_until_ms = 0;
    TRY(find_end_of_hold(r, host, &held_until_ms));

    const int64_t now_ms = r->a->now_ms, until_ms = later(awaited_until(r, run, host, is_withdrawn), held_until_ms);
    bool waits_on = now_ms - until_ms > LATE_MS;
    enum status status = now_ms < until_ms || waits_on ? STATUS_OK : is_busy(r, host, &waits_on);
    if (!host->is_up && !r->row.knows_next_time && !run->is_overdue) {
        set_awaited(run, now_ms); /* a step brings the next due time */
    } else if (now_ms < until_ms) {
        set_awaited(run, until_ms);
    } else if (waits_on) {
        run->is_overdue = true;
        set_awaited(run, now_ms + later(host->is_up ? patience_ms(&r->row) : 0, REPORT_RETURN_MS));
    } else {
        const bool is_to_come = r->row.scheduled_ms > r->a->wall_ms + HOST_SKEW_MAX_MS && run->attempt == 0 &&
                                has_rule(r->a, RULE_WRONG_CLOCKS); /* the leader's clock was ahead */
        end_unanswered(r, run, RUN_SKIPPED, is_to_come ? REASON_CLOCK_AHEAD : REASON_NOT_REPORTED);
    }
    return status;
}

/* A silent host must neither delay the failures of the others, nor become a problem of each of its lines. */
static void wait_for_line(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    const int64_t until_ms = run->is_overdue ? run->timer_ms : r->row.begun_ms + REPORT_SLACK_MS;
    if (host->is_up && r->a->now_ms < until_ms)
        set_awaited(run, until_ms);
    else
        end_unanswered(r, run, RUN_SKIPPED, REASON_HOST_SILENT);
}

/* Nor must a host on which the line hangs. `look_ms`: when the round looks for failures next. */
static void follow_running_line(struct rollout *r, struct host_run *run, int64_t look_ms)
{
    enum { LOOK_EVERY_MAX_MS = 5 * 60 * 1000 };
    const int64_t now_ms = r->a->now_ms, pause_ms = later((now_ms - r->row.begun_ms) / 4, REPORT_SLACK_MS);
    if (now_ms < look_ms) {
        run->timer_ms = look_ms;
    } else if (r->row.counts[RUN_FAILED] + r->row.counts[RUN_TIMEOUT] + r->row.counts[RUN_LOST] > 0) {
        end_unanswered(r, run, RUN_SKIPPED, REASON_HOST_SILENT);
    } else if (rollout_total(&r->row) > 1) {
        run->timer_ms = now_ms + (pause_ms < LOOK_EVERY_MAX_MS ? pause_ms : LOOK_EVERY_MAX_MS);
    }
}

/* The host has run this due time too early. If its clock was set back since, it may run it again. */
static enum status limit_wait_after_early(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    const int64_t until_ms = r->row.begun_ms + r->plan.rules.spread_ms + r->plan.rules.jitter_ms + LATE_MS;
    bool was_early = false;
    if (run->phase != HOST_AWAITED || run->attempt > 0 || !host->is_up || !has_rule(r->a, RULE_WRONG_CLOCKS))
        return STATUS_OK;
    const enum status status = host_health_was_early(r, run->host, &was_early);
    if (was_early && r->a->now_ms >= until_ms)
        end_unanswered(r, run, RUN_SKIPPED, REASON_CLOCK_AHEAD);
    else if (was_early && until_ms < run->timer_ms)
        run->timer_ms = until_ms;
    return status;
}

/* The agent keeps the due times of a drain for its end, and a report of that run corrects this one. */
static void follow_drain(struct rollout *r, struct host_run *run)
{
    enum { START_ARRIVES_MS = 3000 }; /* of a run that began just before the drain */
    if (r->a->now_ms < r->row.begun_ms + START_ARRIVES_MS)
        set_awaited(run, r->row.begun_ms + START_ARRIVES_MS);
    else
        end_unanswered(r, run, RUN_SKIPPED, REASON_HOST_DRAINING);
}

/* The round waits for it without a limit, as long as the agent that started it is there. */
static bool follow_started(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    if (run->attempt > 0 && host->is_up && id_compare(&run->incarnation, &host->incarnation) == 0) {
        host_run_move(run, HOST_RUNNING, run->reason == REASON_RETRY ? REASON_RETRY : REASON_NONE);
        run->timer_ms = 0;
        run->is_admitted = true;
        return true;
    }
    if (run->phase != HOST_RUNNING)
        return false;
    run->is_overdue = true;
    set_awaited(run, r->a->now_ms + later(r->row.absent_until_ms - r->row.begun_ms, REPORT_RETURN_MS));
    return true;
}

/* The agent has started this due time and has given it back all the same, so its disk has lost the attempt. */
static enum status end_if_forgotten(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    struct copy_row copy;
    if (run->phase != HOST_AWAITED || run->attempt == 0 || !host->is_up)
        return STATUS_OK;
    const enum status status = state_get_copy(&r->a->view, &r->plan.id, run->host, &copy, r->a->err);
    if (!status && !copy_covers(&copy, r->row.scheduled_ms))
        host_run_write_off(r, run, REASON_HOST_RESTART);
    return or_absent(status);
}

/* Under `replace`, for a run that the cluster assigns. */
static enum status make_way(struct rollout *r, struct host_run *run)
{
    struct lane_verdict lane;
    if (run->phase != HOST_RUNNING || run->cancel != REASON_NONE || r->plan.concurrency != CONCURRENCY_REPLACE)
        return STATUS_OK;
    enum status status = lane_judge(r, run->host, &lane);
    if (lane.is_replaced)
        run->cancel = REASON_REPLACED;
    return status;
}

static enum status follow_agent(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    const enum reason cancel = (enum reason)r->row.cancel;
    if (r->plan.rules.watched) {
        const int64_t look_ms = run->timer_ms;
        if (host == NULL)
            host_run_end(r, run, RUN_SKIPPED, REASON_NO_LINE);
        else if (!follow_started(r, run, host) || !host->is_up)
            wait_for_line(r, run, host);
        else
            follow_running_line(r, run, look_ms);
        return STATUS_OK;
    }
    if (host == NULL) {
        host_run_end(r, run, run->attempt > 0 ? RUN_LOST : RUN_SKIPPED, REASON_HOST_REMOVED);
        return STATUS_OK;
    }
    const bool has_started = follow_started(r, run, host);
    if (cancel != REASON_NONE && run->phase == HOST_RUNNING)
        run->cancel = cancel;
    else if (cancel != REASON_NONE)
        end_unanswered(r, run, RUN_CANCELLED, cancel);
    else if (r->row.stop == REASON_JOB_DELETED && run->phase != HOST_RUNNING)
        end_unanswered(r, run, RUN_SKIPPED, REASON_JOB_DELETED);
    else if (host->is_draining && run->attempt == 0 && has_rule(r->a, RULE_DRAINED_HOSTS))
        follow_drain(r, run);
    else
        return has_started ? make_way(r, run) : wait_for_report(r, run, host);
    return STATUS_OK;
}

/* --- adopted lines that the agent does not run --- */

/* NOT_FOUND: the host had not adopted the line at that time, or its copy has another stage. */
static enum status find_line(struct rollout *r, const struct host_run *run, enum copy_stage stage, struct copy_row *ret)
{
    if (r->plan.rules.cron_entry.size == 0 || run->attempt > 0)
        return STATUS_NOT_FOUND;
    const enum status status = state_get_copy(&r->a->view, &r->plan.id, run->host, ret, r->a->err);
    return status || (ret->stage == stage && ret->held.version != 0 && ret->start_after_ms < r->row.scheduled_ms)
               ? status
               : STATUS_NOT_FOUND;
}

/* Cron does not run the line either. */
static void fail_for_copy(const struct rollout *r, struct host_run *run, const struct copy_row *copy)
{
    const size_t size = utf8_cut(copy->text, strlen(copy->text), sizeof run->error - 1);
    memcpy(run->error, copy->text, size);
    run->error[size] = '\0';
    host_run_end(r, run, RUN_FAILED, REASON_NONE);
}

/* An agent that has failed to take an edit still runs the version before, so it gets a moment to report. */
static enum status limit_wait(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    enum { MOMENT_MS = 3000 };
    const int64_t until_ms = r->row.begun_ms + r->plan.rules.spread_ms + r->plan.rules.jitter_ms + MOMENT_MS;
    struct copy_row copy;
    if (run->phase != HOST_AWAITED || host == NULL || !host->is_up)
        return STATUS_OK;
    const enum status status = find_line(r, run, COPY_FAILED, &copy);
    if (status)
        return or_absent(status);
    run->is_unanswered = r->a->now_ms >= until_ms;
    if (run->is_unanswered)
        fail_for_copy(r, run, &copy);
    else if (until_ms < run->timer_ms)
        run->timer_ms = until_ms;
    return STATUS_OK;
}

/* A round that finds no other host says that this one is still to get the job. */
static enum status note_adoption(struct rollout *r, const struct host_run *run)
{
    struct copy_row copy;
    if (r->plan.rules.cron_entry.size == 0 ||
        (r->row.skipped_for != REASON_NONE && r->row.skipped_for != REASON_WITH_CRON))
        return STATUS_OK;
    const enum status status = state_get_copy(&r->a->view, &r->plan.id, run->host, &copy, r->a->err);
    if (!status && copy.stage == COPY_PENDING)
        r->row.skipped_for = REASON_HANDOVER;
    return or_absent(status);
}

/* Why the host owes nothing for this time; NONE: it may. */
static enum reason reason_to_leave_out(const struct rollout *r, const struct copy_row *copy)
{
    if (copy->has_left || copy_is_in_other_zone(copy, r->plan.timezone))
        return REASON_NO_LINE;
    const bool is_with_cron = has_rule(r->a, RULE_LINES_FOLLOW) && copy_left_time_to_cron(copy, r->row.scheduled_ms);
    return is_with_cron ? REASON_WITH_CRON : REASON_NONE;
}

/* A host whose cron has the line back stays in the round, which then says why the agent has not run it. */
static enum status leave_out(struct rollout *r, struct host_run *run, enum awaiting *ret)
{
    struct copy_row copy;
    enum status status = state_get_copy(&r->a->view, &r->plan.id, run->host, &copy, r->a->err);
    if (or_absent(status))
        return status;
    const enum reason reason = r->plan.rules.watched ? REASON_NO_LINE
                               : status              ? REASON_NONE
                                                     : reason_to_leave_out(r, &copy);
    if (reason != REASON_NONE) { /* it joins if it reports */
        *ret = AWAITING_NEEDLESS;
        end_unanswered(r, run, RUN_SKIPPED, reason);
        r->row.skipped_for = r->row.skipped_for != REASON_NONE ? r->row.skipped_for : reason;
        return STATUS_OK;
    }
    status = find_line(r, run, COPY_STOOD_DOWN, &copy);
    *ret = status ? AWAITING_NEEDLESS : AWAITING_FOLLOWED;
    if (status)
        host_run_end(r, run, RUN_SKIPPED, REASON_HANDOVER);
    else
        end_unanswered(r, run, RUN_SKIPPED, REASON_STOOD_DOWN);
    return status == STATUS_NOT_FOUND ? note_adoption(r, run) : status;
}

/* --- who decides --- */

static enum status find_decider(struct rollout *r, const struct host_run *run, const struct host_row *host,
                                enum decider *ret)
{
    *ret = run->is_autonomous ? DECIDER_AGENT : DECIDER_CLUSTER;
    if (run->attempt > 0 || host == NULL || r->row.stop == REASON_JOB_DELETED || r->row.has_ended)
        return STATUS_OK;
    enum status status = copy_find_decider(r->a, &r->plan, host, r->row.scheduled_ms, ret);
    if (*ret == DECIDER_CLUSTER && r->row.assigns_none)
        *ret = DECIDER_NONE;
    return status;
}

enum status host_run_await(struct rollout *r, struct host_run *run, const struct host_row *host, enum awaiting *ret)
{
    struct ledger ledger;
    enum decider decider;
    *ret = AWAITING_NOT;
    if (!host_run_takes_report(r->a, run))
        return STATUS_OK;
    r->budget -= 4;
    enum status status = state_get_ledger(&r->a->view, (uint64_t)r->row.serial, run->host, &ledger, r->a->err);
    if (!status)
        status = find_decider(r, run, host, &decider);
    if (status)
        return status;
    const struct result_range *range = ledger_find(&ledger, r->row.scheduled_ms);
    const bool is_reported = range != NULL && (decider == DECIDER_AGENT || range->first_ms <= r->row.scheduled_ms);
    *ret = is_reported || decider == DECIDER_AGENT ? AWAITING_FOLLOWED : AWAITING_NOT;
    if (is_reported) {
        status = host_run_take_range(r, run, range);
    } else if (decider == DECIDER_AGENT) {
        status = follow_agent(r, run, host);
        if (!status)
            status = limit_wait(r, run, host);
        if (!status)
            status = limit_wait_after_early(r, run, host);
        if (!status)
            status = end_if_forgotten(r, run, host);
    } else if (decider == DECIDER_NONE) {
        status = leave_out(r, run, ret);
    } else if (run->is_autonomous) { /* the agent has given the job back before this time */
        run->is_autonomous = run->is_overdue = false;
        host_run_move(run, HOST_DELAYED, run->reason);
        run->timer_ms = 0;
    }
    return status;
}

/* --- results --- */

bool host_run_takes_report(const struct apply *a, const struct host_run *run)
{
    if (run->phase != HOST_ENDED)
        return run->is_autonomous || run->attempt == 0;
    if (run->is_packed)
        return run->outcome == RUN_SKIPPED &&
               (run->reason == REASON_NOT_REPORTED || run->reason == REASON_CLOCK_AHEAD ||
                run->reason == REASON_HOST_SILENT ||
                (run->reason == REASON_HOST_DRAINING && has_rule(a, RULE_DRAINED_HOSTS)));
    return run->is_autonomous ? run->is_unanswered : run->outcome == RUN_SKIPPED && run->attempt == 0;
}

enum status host_run_take_range(struct rollout *r, struct host_run *run, const struct result_range *range)
{
    struct copy_row copy;
    const enum run_status outcome = result_range_outcome(range, r->row.scheduled_ms);
    if (outcome == RUN_PENDING) {
        end_unanswered(r, run, RUN_SKIPPED, REASON_NOT_REPORTED);
        return STATUS_OK;
    }
    run->is_autonomous = true;
    run->is_unanswered = false;
    run->error[0] = '\0';
    run->completed_ms = 0;
    host_run_end(r, run, outcome, range->reason);
    if (outcome != RUN_SKIPPED && r->row.started_ms == 0)
        r->row.started_ms = r->row.scheduled_ms < r->a->wall_ms ? r->row.scheduled_ms : r->a->wall_ms;
    if (outcome != RUN_SKIPPED || range->reason != REASON_STOOD_DOWN)
        return STATUS_OK;
    const enum status status = find_line(r, run, COPY_FAILED, &copy);
    if (!status)
        fail_for_copy(r, run, &copy);
    return or_absent(status);
}

enum status write_reported_run(struct rollout *r, const struct host_run *before, struct host_run *after)
{
    if (r->row.has_ended && r->row.skipped_for == REASON_NOT_REPORTED && r->row.unreported <= 1)
        r->row.skipped_for = REASON_NONE;
    r->is_reported = true;
    if (before == NULL || !before->is_packed)
        return write_host_run(r, before, after);
    after->is_packed = after->phase == HOST_ENDED && !run_status_is_failure(after->outcome);
    r->row.kept_rows += !after->is_packed;
    enum status status = rollout_repack(r, after);
    return status ? status : write_host_run(r, before, after);
}
