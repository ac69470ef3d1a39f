/* DUE_REPORT: agents report on the due times that they have decided. */
#include <stdio.h>

#include "state/copies/read.h"
#include "state/health/apply/health_internal.h"
#include "state/health/apply/silence.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/results/apply/results_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/runs_internal.h"
#include "state/unusual/apply_internal.h"
#include "state/warnings/apply_internal.h"
#include "state/watched/decline.h"

struct reporting {
    struct apply *a;
    char node[NODE_TEXT_SIZE];
    uint64_t jobs[DUE_REPORTS_MAX]; /* whose backlog may be over */
    uint32_t job_count;
    int64_t redated; /* see redate */
    /* Neighbouring items of one due time write the head of their round once. */
    struct rollout round;
    bool is_round_open;
    struct id round_job;
    struct run_report grouped; /* the newest report in that round that has got a group, and its number */
    uint32_t group;
    /* Of the current item: */
    struct due_report item;
    uint64_t job;         /* 0: it is deleted, or the host has no copy; then only a round that waits takes it */
    uint32_t job_version; /* the newest */
    bool tracks_hosts;    /* the health of the job follows from that of its hosts */
    bool is_old, is_late; /* is_late: a part of a backlog */
    bool is_new;          /* for the ledger */
    bool is_taken;        /* by a round */
    bool is_live;         /* by a round that will count it for the job */
    struct attempt_record record;
    struct ledger ledger;
    bool had_nothing_to_do; /* the reason counts only for the run, so that the ranges of the ledger stay long */
    bool is_declined;       /* the agent has seen that; the ledger leaves it out, too */
    enum reason of_line;    /* the reason of the item, if only a line may give it; or NONE */
};

/* Other reasons would change how the cluster counts the result. */
static enum reason trusted_reason(enum run_status outcome, enum reason reason)
{
    static const enum reason of_skips[] = {
        REASON_OVERLAP,       REASON_MAX_CONCURRENT, REASON_SUPERSEDED,  REASON_MISSED,          REASON_CATCHUP_WINDOW,
        REASON_CATCHUP_LIMIT, REASON_IGNORED,        REASON_QUEUE_FULL,  REASON_PAUSED,          REASON_CALENDAR,
        REASON_DISABLED,      REASON_HOST_DRAINING,  REASON_HOST_PAUSED, REASON_STOOD_DOWN,      REASON_HANDOVER,
        REASON_REPLACED,      REASON_JOB_DELETED,    REASON_CAPACITY,    REASON_EXECUTOR_FAILED, REASON_MAX_RUNS};
    for (size_t i = 0; outcome == RUN_SKIPPED && i < COUNT(of_skips); i++)
        if (of_skips[i] == reason)
            return reason;
    if (outcome == RUN_SKIPPED || outcome == RUN_SUCCESS || outcome == RUN_PENDING)
        return outcome == RUN_SKIPPED ? REASON_MISSED : REASON_NONE;
    const bool is_trusted = reason == REASON_TIMEOUT || reason == REASON_SHUTDOWN || reason == REASON_HOST_RESTART ||
                            reason == REASON_EXECUTOR_FAILED || reason == REASON_REPLACED;
    return is_trusted ? reason : REASON_NONE;
}

static enum reason reason_of_item(const struct reporting *p)
{
    return p->is_declined ? REASON_DECLINED : p->item.report.reason;
}

/* --- the round of a single report --- */

static enum status take_attempt(struct reporting *p, struct rollout *r, struct host_run *run)
{
    const struct due_report *item = &p->item;
    struct host_row host;
    enum status status = load_host(p->a, item->host, &host);
    if (status)
        return status;
    memcpy(run->name, host.name, sizeof run->name);
    memset(run->node, 0, sizeof run->node);
    if (item->has_output)
        memcpy(run->node, p->node, sizeof run->node);
    run->incarnation = host.incarnation;
    run->is_autonomous = run->is_admitted = true;
    run->is_unanswered = run->is_overdue = false;
    run->attempt = item->report.attempt;
    run->started_ms = p->record.started_ms;
    run->timer_ms = run->completed_ms = run->group = 0;
    run->facts = (struct reported_facts){.cause = ""};
    host_run_move(run, HOST_RUNNING, item->kind == DUE_RETRIES ? REASON_RETRY : REASON_NONE);
    if (r->plan.rules.watched && item->kind == DUE_STARTED)
        run->timer_ms = p->a->now_ms + REPORT_SLACK_MS; /* see follow_running_line */
    run->cancel = (enum reason)r->row.cancel;
    if (r->row.started_ms == 0 || (run->started_ms != 0 && run->started_ms < r->row.started_ms))
        r->row.started_ms = run->started_ms;
    return STATUS_OK;
}

static bool is_same_success(const struct run_report *a, const struct run_report *b)
{
    return a->outcome == RUN_SUCCESS && b->outcome == RUN_SUCCESS && a->exit_code == b->exit_code &&
           a->term_signal == b->term_signal && a->status_code == b->status_code && a->output_bytes == b->output_bytes &&
           !a->output_truncated && !b->output_truncated && a->error.size + b->error.size == 0 &&
           a->cause.size + b->cause.size == 0 && texts_equal(a->output_head, b->output_head) &&
           texts_equal(a->output_tail, b->output_tail);
}

/* A packed round keeps no further outputs but a few of failures. */
static enum status take_end(struct reporting *p, struct rollout *r, struct host_run *run, bool is_packed)
{
    const struct run_report *report = &p->item.report;
    const int64_t group_bytes = r->row.group_bytes;
    run->completed_ms = p->record.completed_ms;
    run->duration_ms = run->started_ms == 0 ? -1 : run->completed_ms - run->started_ms;
    run->exit_code = p->record.exit_code;
    run->status_code = p->record.status_code;
    run->facts = reported_facts_of(&p->record);
    run->outcome = report->outcome;
    memcpy(run->error, p->record.error, sizeof run->error);
    if (p->item.kind == DUE_RETRIES)
        return rollout_keep_attempt(r, run);
    const bool is_cancelled = report->outcome == RUN_CANCELLED && run->cancel != REASON_NONE;
    struct run_report judged = *report; /* the agent has decided the outcome */
    const bool skips_rest =
        report->outcome == RUN_SUCCESS && (p->had_nothing_to_do || report_skips_rest(&r->plan.rules, &judged));
    const enum reason reason = skips_rest && !p->is_declined ? REASON_SKIPS_REST : reason_of_item(p);
    host_run_end(r, run, report->outcome, is_cancelled ? run->cancel : reason);
    if (is_packed && (!run_status_is_failure(run->outcome) || r->row.kept_bytes >= ROLLOUT_OUTPUT_BYTES_KEPT))
        return STATUS_OK;
    const enum status status =
        p->group != 0 && is_same_success(&p->grouped, report) ? STATUS_OK : group_find(r, run, report, &p->group);
    p->grouped = *report;
    run->group = p->group;
    r->row.kept_bytes += is_packed ? r->row.group_bytes - group_bytes : 0;
    return status;
}

/* A returning agent starts its due times in a burst, which the dependents must not take for overlaps. Under `queue`
 * each run may start late. */
static bool is_of_burst(const struct reporting *p, const struct rollout *r)
{
    enum { PUNCTUAL_MS = 1000 };
    const int64_t late_ms = p->record.started_ms - p->item.due_ms - r->plan.rules.spread_ms - r->plan.rules.jitter_ms;
    return p->item.has_more ||
           (p->item.report.attempt == 1 && late_ms > PUNCTUAL_MS && r->plan.concurrency != CONCURRENCY_QUEUE);
}

static bool is_progress(const struct due_report *item, const struct host_run *run)
{
    if (item->kind == DUE_ENDED || item->report.attempt > run->attempt)
        return true;
    return item->report.attempt == run->attempt && item->kind == DUE_RETRIES && run->completed_ms == 0;
}

/* A host that the round lacks joins it, unless the round is for one other host. NOT_FOUND: it does not take it. */
static enum status find_host_run(struct reporting *p, struct rollout *r, struct host_run *ret, bool *ret_exists)
{
    const struct due_report *item = &p->item;
    if (!r->row.has_copies || r->row.is_deleted || r->row.stage == ROLLOUT_PENDING ||
        (r->row.has_ended && item->kind != DUE_ENDED))
        return STATUS_NOT_FOUND;
    enum status status = load_host_run(r, item->host, ret);
    *ret_exists = status == STATUS_OK;
    if (status != STATUS_NOT_FOUND)
        return status || (host_run_takes_report(p->a, ret) && is_progress(item, ret) &&
                          (ret->phase != HOST_ENDED || item->kind == DUE_ENDED))
                   ? status
                   : STATUS_NOT_FOUND;
    bool is_left = false;
    if (p->is_new && ((status = due_run_is_left_to(r, item->host, &is_left)) || is_left))
        return status ? status : due_run_take_over(r, item->host, ret);
    if (!p->is_new || (!r->row.is_all && r->row.host != 0))
        return STATUS_NOT_FOUND;
    *ret = (struct host_run){
        .execution = r->id, .host = item->host, .duration_ms = -1, .exit_code = -1, .status_code = -1};
    if (!r->row.is_all) {
        r->row.host = item->host;
        rollout_move(&r->row, ROLLOUT_SELECTED);
        r->row.is_movable = r->row.retry_ms = 0;
    }
    return STATUS_OK;
}

static enum status close_round(struct reporting *p)
{
    const bool was_open = p->is_round_open;
    p->is_round_open = false;
    return was_open ? rollout_close(&p->round) : STATUS_OK;
}

static bool is_of_open_round(const struct reporting *p)
{
    return p->is_round_open && p->item.kind != DUE_RANGE && p->item.due_ms == id_time_ms(&p->round.id) &&
           id_compare(&p->item.job, &p->round_job) == 0;
}

/* Creates it for a new due time. NOT_FOUND. */
static enum status open_round(struct reporting *p)
{
    if (p->is_round_open)
        return STATUS_OK;
    const struct id id = due_run_id(&p->item.job, p->item.due_ms);
    const enum status status = p->is_new ? due_run_create(p->a, p->job, &p->item) : STATUS_OK;
    p->round_job = p->item.job;
    p->group = 0;
    return status ? status : rollout_open(p->a, &id, &p->round);
}

/* The round has given up on a watched line, and its host says that it still runs. NOT_FOUND: that is not so. */
static enum status reopen_silent_run(struct reporting *p, struct rollout *r, struct host_run *ret)
{
    if (p->item.kind != DUE_STARTED || !p->is_new || !has_rule(p->a, RULE_OBSERVED_LINES))
        return STATUS_NOT_FOUND;
    const bool is_being_packed = r->row.packing == PACKING_HOSTS || r->row.packing == PACKING_GROUPS;
    if (!r->row.has_copies || r->row.is_deleted || is_being_packed)
        return STATUS_NOT_FOUND;

    TRY(load_host_run(r, p->item.host, ret));
    if (ret->phase != HOST_ENDED || ret->reason != REASON_HOST_SILENT)
        return STATUS_NOT_FOUND;
    return r->row.has_ended ? rollout_reopen_line(r) : STATUS_OK;
}

static enum status report_to_round(struct reporting *p)
{
    struct rollout *r = &p->round;
    struct host_run before;
    bool exists = false;
    enum status status = open_round(p);
    if (status)
        return or_absent(status);

    status = find_host_run(p, r, &before, &exists);
    if (status == STATUS_NOT_FOUND) {
        status = reopen_silent_run(p, r, &before);
        exists = true;
    }
    if (status)
        return or_absent(status);
    struct host_run run = before;
    status = take_attempt(p, r, &run);
    if (!status && p->item.kind != DUE_STARTED)
        status = take_end(p, r, &run, before.is_packed);
    if (!status && p->item.kind == DUE_ENDED)
        status = warnings_judge_host_run(r, &run, &p->item.report);
    if (!status && p->item.kind == DUE_ENDED)
        status = usual_judge_host_run(r, &run, &p->item.report);
    if (status)
        return or_absent(status);
    if (p->item.kind == DUE_ENDED)
        rollout_note_report(r, p->is_late, run.completed_ms);
    r->row.round_flags |= is_of_burst(p, r) ? ROUND_WAITS : 0;
    p->is_taken = true;
    p->is_live = !r->row.has_ended && !r->row.is_late && r->row.reopened_from == RUN_PENDING;
    status = write_reported_run(r, exists ? &before : NULL, &run);
    p->is_round_open = true;
    if (!status && p->item.kind == DUE_RETRIES && job_rules_have_calendars(&r->plan.rules))
        status = excluded_hours_follow_retry(p->a, &r->id);
    return status || (has_rule(p->a, RULE_REPORTS_SHARE_ROUND) && rollout_may_stay_open(r)) ? status : close_round(p);
}

/* --- ledger, health and backlog --- */

static enum status read_job(struct reporting *p)
{
    struct job_spec spec;
    struct job_row job;
    enum status status = apply_get(p->a, KEY(&jobs_table, &p->item.job), &job);
    if (status || (status = load_spec(p->a, job.serial, &spec)))
        return status;
    p->job = job.serial;
    p->job_version = job.version;
    p->tracks_hosts = job_tracks_hosts(&spec.rules);
    return STATUS_OK;
}

static enum status follow_line(struct reporting *p, struct copy_row *copy)
{
    struct run_report *report = &p->item.report;
    if (has_rule(p->a, RULE_OBSERVED_LINES))
        p->is_declined = report->outcome == RUN_SUCCESS && cause_is_decline(report->cause);
    if (p->of_line != REASON_NONE)
        report->reason = p->of_line;
    if (!copy->is_untried || p->item.kind == DUE_STARTED || report->outcome != RUN_SUCCESS)
        return STATUS_OK;
    copy->is_untried = 0;
    return apply_put(p->a, KEY(&copies_table, &copy->job, copy->host), copy);
}

static enum status find_job(struct reporting *p)
{
    struct apply *a = p->a;
    struct copy_row copy;
    enum status status = state_get_copy(&a->view, &p->item.job, p->item.host, &copy, a->err);
    if (!status && !copy_may_report(&copy))
        status = STATUS_NOT_FOUND;
    if (!status && !(p->is_round_open && p->job != 0)) /* or the item before had this job */
        status = read_job(p);
    if (status) {
        p->job = 0;
        return or_absent(status);
    }
    /* An agent cannot tell a move from a delete. */
    if (p->item.report.reason == REASON_JOB_DELETED && !copy.is_adopted && has_rule(a, RULE_LEFT_TIMES))
        p->item.report.reason = REASON_HANDOVER;
    if (copy.is_line && (status = follow_line(p, &copy)))
        return status;
    return state_get_ledger(&a->view, p->job, p->item.host, &p->ledger, a->err);
}

/* The clock of the host may be behind; no attempt starts before its due time. */
static void describe_item(struct reporting *p)
{
    struct run_report *report = &p->item.report;
    p->had_nothing_to_do = report->reason == REASON_SKIPS_REST && has_rule(p->a, RULE_AGENT_SKIPS_REST);
    if (p->item.kind != DUE_STARTED)
        report->reason = trusted_reason(report->outcome, report->reason);
    if ((report->started_ms > 0 || p->item.kind == DUE_STARTED) && report->started_ms < p->item.due_ms)
        report->started_ms = p->item.due_ms;
    p->record = (struct attempt_record){.started_ms = 0};
    describe_attempt(p->a, report, &p->record);
    p->is_old = p->a->wall_ms - (p->record.started_ms != 0 ? p->record.completed_ms : p->item.last_ms) > LATE_MS;
}

static enum status enter_result(struct reporting *p)
{
    const struct due_report *item = &p->item;
    const struct run_report *report = &item->report;
    int64_t outdated_ms = INT64_MAX;
    if (item->job_version != 0 && item->job_version < p->job_version && has_rule(p->a, RULE_OLD_COPIES))
        TRY(due_report_find_outdated(p->a, p->job, item, &outdated_ms));

    const struct result_range range = {.after_ms = item->after_ms,
                                       .first_ms = item->due_ms,
                                       .last_ms = item->last_ms,
                                       .count = item->count,
                                       .failed = item->failed,
                                       .skipped = item->skipped,
                                       .outcome = report->outcome,
                                       .reason = report->reason};
    p->is_new = ledger_add_outdated(&p->ledger, range, outdated_ms);
    if (!p->is_new)
        return STATUS_OK;
    enum status status = apply_put(p->a, KEY(&ledgers_table, p->job, item->host), &p->ledger);
    return status || report->outcome == RUN_PENDING
               ? status
               : host_health_report(p->a, p->job, item->host,
                                    &(struct host_result){item->last_ms, report->outcome, reason_of_item(p), 0, false});
}

static enum status add_to_backlog(struct reporting *p)
{
    const struct due_report *item = &p->item;
    const bool is_mixed = item->report.outcome == RUN_PENDING;
    const int64_t failures = is_mixed ? item->failed : run_status_is_failure(item->report.outcome) ? item->count : 0;
    char error[HOST_NAME_TEXT_SIZE + ERROR_TEXT_SIZE + 2] = "";
    struct host_row host;
    enum status status = failures > 0 ? load_host(p->a, item->host, &host) : STATUS_NOT_FOUND;
    if (!status) {
        (void)snprintf(error, sizeof error, "%s: %s", host.name,
                       p->record.error[0] != '\0' ? p->record.error : "it failed while the host had no link");
        error[utf8_cut(error, strlen(error), RUN_ERROR_MAX)] = '\0';
    }
    struct job_result result = {
        .end = step_end_of(p->job, is_mixed && failures > 0 ? RUN_FAILED : item->report.outcome, reason_of_item(p)),
        .scheduled_ms = item->last_ms,
        .attempts = item->report.attempt,
        .error = error};
    if (result.end.status == RUN_SUCCESS && p->had_nothing_to_do && !p->is_declined &&
        has_rule(p->a, RULE_SILENCE_OF_WORK))
        result.end.reason = REASON_SKIPS_REST;
    if (p->is_taken)
        result.execution = due_run_id(&item->job, item->due_ms);
    return or_absent(status) ? status
                             : backlog_add(p->a, p->job, &result, item->due_ms, failures,
                                           item->has_more ? 0 : ledger_failures_in_row(&p->ledger));
}

static void settle_later(struct reporting *p)
{
    for (uint32_t i = 0; i < p->job_count; i++)
        if (p->jobs[i] == p->job)
            return;
    if (p->job_count < DUE_REPORTS_MAX)
        p->jobs[p->job_count++] = p->job;
}

/* The host stays behind until its last result is pending, so that no round that ends meanwhile counts the backlog. */
static enum status report_result(struct reporting *p)
{
    const struct due_report *item = &p->item;
    struct apply *a = p->a;
    bool was_behind = false;
    enum status status =
        p->is_old || !item->has_more ? backlog_is_behind(a, p->job, item->host, &was_behind) : STATUS_OK;
    p->is_late = p->tracks_hosts && p->is_old && (item->has_more || was_behind || item->count > 1);
    if (!status)
        status = enter_result(p);
    if (!status && p->is_late && p->is_new)
        status = backlog_add(a, p->job, &(struct job_result){.error = ""}, 0, 0, 0);
    if (!status && p->is_late && p->is_new && !was_behind)
        status = backlog_set_behind(a, p->job, item->host, was_behind = true);
    if (!status)
        status = item->kind == DUE_ENDED ? report_to_round(p)
                 : p->is_new             ? rounds_follow_range(a, p->job, item, p->is_late, &p->is_live)
                                         : STATUS_OK;
    const bool is_routine = item->report.outcome == RUN_SKIPPED && !p->is_old; /* its round may be about to begin */
    if (!status && p->is_new && p->tracks_hosts && (p->is_late || !(p->is_live || is_routine)))
        status = add_to_backlog(p);
    if (status || item->has_more)
        return status;
    settle_later(p);
    return was_behind ? backlog_set_behind(a, p->job, item->host, false) : STATUS_OK;
}

/* The clock of the host is ahead, and the due time may still get a result of its own. So this result gets a run at the
 * time of its arrival, with milliseconds that no schedule has. False: nothing of the item is left. */
static bool redate(struct reporting *p)
{
    struct due_report *item = &p->item;
    const int64_t wall_ms = p->a->wall_ms;
    if (item->kind == DUE_RANGE && item->due_ms <= wall_ms) {
        const int64_t step_ms = (item->last_ms - item->due_ms) / item->count + 1;
        item->count = (wall_ms - item->due_ms) / step_ms + 1;
        item->failed = item->failed < item->count ? item->failed : item->count;
        item->skipped = item->skipped < item->count - item->failed ? item->skipped : item->count - item->failed;
        item->last_ms = wall_ms;
        return true;
    }
    if (item->kind != DUE_ENDED)
        return false;
    do
        item->due_ms = item->last_ms = wall_ms - DUE_REPORTS_MAX + p->redated++;
    while (item->due_ms % 1000 == 0);
    item->after_ms = 0;
    item->report.started_ms = item->due_ms;
    item->is_early = true;
    item->has_output = false; /* the node has it under the id of the due time */
    return true;
}

/* The agent may never decide this time again, so its round must not count it as missed. */
static enum status note_early(struct reporting *p)
{
    const struct due_report *item = &p->item;
    const struct host_result result = {.due_ms = item->last_ms,
                                       .status = item->report.outcome,
                                       .reason = trusted_reason(item->report.outcome, item->report.reason)};
    const enum status status = find_job(p);
    return status || p->job == 0 ? status : host_health_note_early(p->a, p->job, item->host, &result);
}

static enum status report_one(struct reporting *p)
{
    const struct due_report *item = &p->item;
    const bool is_result = item->kind == DUE_ENDED || item->kind == DUE_RANGE;
    p->is_new = p->is_taken = p->is_live = p->is_late = p->is_declined = false;
    const bool is_of_line = item->report.reason == REASON_WITH_CRON || item->report.reason == REASON_LINE_IGNORED;
    p->of_line = item->report.outcome == RUN_SKIPPED && is_of_line ? item->report.reason : REASON_NONE;
    const bool are_declines =
        item->kind == DUE_RANGE && item->report.outcome == RUN_SUCCESS && item->report.reason == REASON_DECLINED;
    if (are_declines && has_rule(p->a, RULE_OBSERVED_LINES))
        p->of_line = REASON_DECLINED;
    const bool knows_clocks = has_rule(p->a, RULE_WRONG_CLOCKS);
    const bool is_early = item->last_ms > p->a->wall_ms + (knows_clocks ? HOST_SKEW_MAX_MS : REPORT_AHEAD_MAX_MS);
    enum status status = is_early || !is_of_open_round(p) ? close_round(p) : STATUS_OK;
    if (!status && is_early && knows_clocks && is_result)
        status = note_early(p);
    if (status || (is_early && !(knows_clocks && redate(p))))
        return status;
    describe_item(p);
    status = find_job(p);
    if (status || (p->job != 0 && is_result))
        return status ? status : report_result(p);
    p->is_new = p->job != 0 && result_range_outcome(ledger_find(&p->ledger, item->due_ms), item->due_ms) == RUN_PENDING;
    if (item->kind != DUE_RANGE)
        status = report_to_round(p);
    else if (has_rule(p->a, RULE_RANGE_ENDS_DELETED))
        status = open_runs_take_range(p->a, item, &p->is_taken);
    p->is_new = false;
    return status;
}

enum status apply_due_report(struct apply *a)
{
    struct reporting p = {.a = a};
    enum status status = STATUS_OK;
    take_string(&a->body, p.node, sizeof p.node);
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !status; i++) {
        take_due_report(&a->body, &p.item);
        if (a->body.failed)
            break;
        p.item.is_early = false;
        status = report_one(&p);
        if (!p.is_new && !p.is_taken)
            apply_void_item(a, STATUS_STALE);
    }
    if (!status)
        status = close_round(&p);
    for (uint32_t i = 0; i < p.job_count && !status; i++)
        status = backlog_settle(a, p.jobs[i]);
    return status || reader_done(&a->body) ? status : apply_malformed(a);
}
