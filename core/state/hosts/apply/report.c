/* HOST_REPORT: agents report on their attempts. */
#include <chronos/executor.h>

#include "state/hosts/apply/hosts_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/runs_internal.h"
#include "state/unusual/apply_internal.h"
#include "state/warnings/apply_internal.h"

enum { RELEASED_DELAY_MS = 1000, ASSIGNMENTS_MAX = 2 * ATTEMPTS_MAX };

/* Other reasons would change how the cluster counts the result. */
static enum reason trusted_reason(enum reason reason)
{
    const bool is_trusted = reason == REASON_TIMEOUT || reason == REASON_SHUTDOWN || reason == REASON_EXECUTOR_FAILED;
    return is_trusted ? reason : REASON_NONE;
}

static void note_start(struct rollout *r, struct host_run *run, int64_t started_ms)
{
    run->started_ms = started_ms;
    if (r->row.started_ms == 0)
        r->row.started_ms = started_ms;
}

static void delay(struct host_run *run, enum reason reason, int64_t until_ms)
{
    host_run_move(run, HOST_DELAYED, reason);
    run->timer_ms = until_ms;
}

/* It keeps its place in `at_once` meanwhile, so that a failing job does not reach further hosts. */
void host_run_back_off(const struct rollout *r, struct host_run *run, const struct run_report *report)
{
    struct id seed = r->id; /* each host has its own jitter */
    store_le32(seed.bytes, run->host);
    delay(run, REASON_RETRY, r->a->now_ms + policy_retry_delay_ms(&r->plan.retry, run->failures, &seed, report));
}

static bool is_retried(const struct rollout *r, struct host_run *run, const struct run_report *report)
{
    run->failures++;
    if (run->phase >= HOST_UNKNOWN || !policy_retries(&r->plan.retry, run->failures, run->cancel, report))
        return false;
    host_run_back_off(r, run, report);
    return true;
}

/* A due time of an autonomous job has taken the place of a run that the cluster assigned. */
static bool was_replaced_by_agent(const struct rollout *r, const struct run_report *report)
{
    return report->outcome == RUN_CANCELLED && report->reason == REASON_REPLACED &&
           r->plan.concurrency == CONCURRENCY_REPLACE && has_rule(r->a, RULE_AGENT_REPLACES);
}

/* An attempt that has rebooted its host is not repeated, whatever its result is. */
static enum status finish_reboot(struct rollout *r, struct host_run *run, bool needs_reboot, bool *ret_has_finished)
{
    struct host_row host;
    const enum status status = load_host(r->a, run->host, &host);
    if (or_absent(status))
        return status;
    *ret_has_finished = needs_reboot || (run_status_is_failure(run->outcome) && !status && reboot_is_done(run, &host));
    if (needs_reboot) {
        host_run_move(run, HOST_REBOOTING, REASON_REBOOTING);
        run->completed_ms = 0;
        run->duration_ms = -1;
        return reboot_follow(r, run, status ? NULL : &host);
    }
    if (*ret_has_finished)
        host_run_end(r, run, run->outcome, run->outcome == RUN_TIMEOUT ? REASON_TIMEOUT : REASON_NONE);
    return STATUS_OK;
}

/* The attempt has succeeded before, and its host stayed down. The state has its result, and the agent has dropped it.
 */
static enum status finish_late_reboot(struct rollout *r, struct host_run *run)
{
    bool has_finished;
    run->error[0] = run->facts.cause[0] = '\0';
    return finish_reboot(r, run, true, &has_finished);
}

static enum status finish(struct rollout *r, struct host_run *run, struct run_report *report)
{
    struct attempt_record record = {.started_ms = run->started_ms};
    const enum reason if_success = report_skips_rest(&r->plan.rules, report) ? REASON_SKIPS_REST : REASON_NONE;
    const bool needs_reboot = r->plan.rules.reboots && reboot_confirms_report(run, report);
    const enum run_status before = run->outcome;
    bool has_finished = false;
    describe_attempt(r->a, report, &record);
    note_start(r, run, record.started_ms);
    run->completed_ms = record.completed_ms;
    run->duration_ms = record.started_ms == 0 ? -1 : report->duration_ms > 0 ? report->duration_ms : 0;
    run->exit_code = record.exit_code;
    run->status_code = record.status_code;
    run->facts = reported_facts_of(&record);
    run->outcome = report->outcome;
    run->is_unanswered = false;
    memcpy(run->error, record.error, sizeof run->error);
    enum status status = group_find(r, run, report, &run->group);
    const enum reason reason = trusted_reason(report->reason);
    if (!status && r->plan.rules.reboots)
        status = finish_reboot(r, run, needs_reboot, &has_finished);
    if (status || has_finished)
        return status;
    r->outputs = report->outputs;
    if (run->cancel == REASON_NONE && was_replaced_by_agent(r, report))
        run->cancel = REASON_REPLACED;
    if (report->outcome == RUN_CANCELLED && run->cancel == REASON_REPLACED) {
        const struct run_result result = level_interrupt(r->a->level, before, run->cancel);
        run->is_movable &= run->phase < HOST_UNKNOWN;
        host_run_end(r, run, result.status, result.reason);
        return STATUS_OK;
    }
    if (report->outcome == RUN_LOST || report->outcome == RUN_CANCELLED) {
        const bool is_late = run->phase >= HOST_UNKNOWN;
        const bool may_repeat = !is_late && (report->outcome == RUN_CANCELLED || report->retry != CHRONOS_RETRY_NO);
        run->is_movable &= may_repeat;
        return host_run_lose(r, run, reason != REASON_NONE ? reason : REASON_HOST_LOST, may_repeat);
    }
    if (report->outcome != RUN_SUCCESS && is_retried(r, run, report))
        return rollout_keep_attempt(r, run);
    host_run_end(r, run, report->outcome, report->outcome == RUN_SUCCESS ? if_success : reason);
    TRY(warnings_judge_host_run(r, run, report));
    return usual_judge_host_run(r, run, report);
}

void host_run_release(struct rollout *r, struct host_run *run)
{
    const bool is_late = run->phase == HOST_ENDED || r->row.has_ended;
    run->error[0] = '\0';
    run->is_unanswered = run->has_place = false;
    run->has_begun = run->failures > 0;
    if (run->phase == HOST_ENDED)
        run->outcome = run->failures > 0 ? RUN_FAILED : RUN_PENDING;
    if (run->cancel != REASON_NONE)
        host_run_cancel(r, run, run->cancel);
    else if (is_late || run->attempt >= ASSIGNMENTS_MAX)
        host_run_give_up(r, run, REASON_HOST_ABSENT);
    else
        delay(run, REASON_HOST_ABSENT, r->a->now_ms + RELEASED_DELAY_MS);
}

/* The agent keeps a trial or a retry apart from the runs of its autonomous job. The growing delays add up to about an
 * hour. */
static void release_for_trial(struct rollout *r, struct host_run *run)
{
    enum { DELAY_STEP_MS = 180 };
    const bool waited_too_long = run->attempt >= ASSIGNMENTS_MAX && run->cancel == REASON_NONE;
    host_run_release(r, run);
    if (run->phase == HOST_DELAYED) {
        run->reason = REASON_WAITING;
        run->timer_ms += (int64_t)run->attempt * DELAY_STEP_MS;
    } else if (waited_too_long) {
        run->reason = REASON_CATCHUP_WINDOW; /* as after a long wait for a lock */
    }
}

/* An unknown run runs again only while its round is open, and its host is back. */
static enum status start(struct rollout *r, struct host_run *run, const struct run_report *report)
{
    struct host_row host = {.is_up = 1};
    const bool needs_host = run->phase == HOST_UNKNOWN || rollout_frees_locks_early(r);
    enum status status = needs_host ? load_host(r->a, run->host, &host) : STATUS_OK;
    if (run->started_ms == 0)
        note_start(r, run, report_started_at(r->a, report));
    if (status || !host.is_up || r->row.has_ended)
        return or_absent(status);
    if (host_run_awaits_journal(run))
        run->timer_ms = 0; /* that was the end of its wait */
    host_run_move(run, HOST_RUNNING, REASON_NONE);
    run->error[0] = '\0';
    run->timer_ms = host_run_deadline(r, run, &host);
    return STATUS_OK;
}

static bool fits(const struct rollout *r, const struct host_run *run, const struct run_report *report)
{
    if (run->attempt != report->attempt || r->row.is_deleted || run->is_autonomous)
        return false;
    if (report->kind == REPORT_STARTED)
        return host_run_is_sent(run);
    if (run->is_unanswered && run->phase < HOST_ASSIGNED) /* it waits for another host, unless its work is done */
        return report->kind == REPORT_FINISHED && report->outcome == RUN_SUCCESS;
    const bool is_awaited = host_run_is_sent(run) || (run->is_unanswered && r->row.packing <= PACKING_HOSTS);
    return is_awaited && (report->kind == REPORT_FINISHED || (report->kind == REPORT_RELEASED && run->started_ms == 0));
}

/* The clock of the host may be behind. Retention would delete a run that seems to have ended long ago. */
static int64_t bounded_start(const struct rollout *r, const struct host_run *run, int64_t started_ms)
{
    /* A host run that has ended does not keep the time of its assignment. */
    const int64_t stamp_ms = !host_run_is_sent(run) ? r->row.begun_ms : run->latest_start_ms - HOST_START_WITHIN_MS;
    const int64_t earliest_ms = r->row.is_restored ? id_time_ms(&r->id) : stamp_ms - (r->a->now_ms - r->a->wall_ms);
    return started_ms > 0 && started_ms < earliest_ms ? earliest_ms : started_ms;
}

static enum status report_one(struct rollout *r, const struct host_report *item, const char node[NODE_TEXT_SIZE],
                              bool *ret_is_late_success)
{
    struct host_run before;
    enum status status = state_get_host_run(&r->a->view, &r->id, item->host, &before, r->a->err);
    if (status || !fits(r, &before, &item->report)) {
        apply_void_item(r->a, STATUS_STALE);
        return or_absent(status);
    }
    r->is_reported = true;
    struct host_run run = before;
    struct run_report report = item->report;
    if ((status = round_take_report(r->a, &r->id, &report)))
        return status;
    report.started_ms = bounded_start(r, &run, report.started_ms);
    memcpy(run.node, node, sizeof run.node);
    if (!item->has_output)
        run.node[0] = '\0';
    if (item->report.kind == REPORT_STARTED)
        status = start(r, &run, &report);
    else if (r->plan.rules.reboots && run.phase == HOST_UNKNOWN && run.outcome == RUN_SUCCESS)
        status = finish_late_reboot(r, &run);
    else if (item->report.kind == REPORT_FINISHED)
        status = finish(r, &run, &report);
    else if (report.reason == REASON_OVERLAP && has_rule(r->a, RULE_PREFLIGHT))
        release_for_trial(r, &run);
    else
        host_run_release(r, &run);
    *ret_is_late_success = (r->row.has_ended || r->row.reopened_from != RUN_PENDING) && run.phase == HOST_ENDED &&
                           run.outcome == RUN_SUCCESS && has_rule(r->a, RULE_LATE_SUCCESS);
    if (before.phase < HOST_ASSIGNED) { /* the search for another host ends */
        rollout_move(&r->row, ROLLOUT_SELECTED);
        r->row.retry_ms = r->row.cursor = 0;
    }
    return status ? status : write_host_run(r, &before, &run);
}

enum status host_release_unsent(struct apply *a, uint32_t host, struct bytes unsent)
{
    struct reader list = reader_of(unsent.data, unsent.size - unsent.size % HOST_UNSENT_SIZE);
    while (list.at < list.end) {
        const struct id execution = take_id(&list);
        const uint32_t attempt = take_u32(&list);

        struct rollout r;
        struct host_run before;
        enum status status = rollout_open(a, &execution, &r);
        if (status == STATUS_OK)
            status = state_get_host_run(&a->view, &execution, host, &before, a->err);
        TRY(or_absent(status));
        if (status != STATUS_OK || before.phase != HOST_ASSIGNED || before.attempt != attempt)
            continue;

        struct host_run run = before;
        host_run_release(&r, &run);
        TRY(write_host_run(&r, &before, &run));
        TRY(rollout_close(&r));
    }
    return STATUS_OK;
}

/* Reports about the same run are applied together, in their order, so that its head is written once. */
struct pending_reports {
    char node[NODE_TEXT_SIZE];
    uint32_t count;
    struct pending_report {
        struct id execution; /* zero: it is done */
        const uint8_t *at;
        bool is_late_success;
    } items[HOST_BATCH_MAX];
};

static enum status end_repeats(struct apply *a, const struct pending_reports *p)
{
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < p->count && !status; i++) {
        struct host_report item;
        if (!p->items[i].is_late_success)
            continue;
        take_host_report(&(struct reader){.at = p->items[i].at, .end = a->body.end}, &item);
        status = late_success_end_repeat(a, &item.report.execution, item.host, item.report.outputs);
    }
    return status;
}

static enum status report_run(struct apply *a, struct pending_reports *p, uint32_t first)
{
    const struct id execution = p->items[first].execution;
    struct rollout r;
    enum status status = rollout_open(a, &execution, &r);
    const bool is_open = status == STATUS_OK;
    status = or_absent(status);
    for (uint32_t i = first; i < p->count && !status; i++) {
        struct reader body = {.at = p->items[i].at, .end = a->body.end};
        struct host_report item;
        if (memcmp(&p->items[i].execution, &execution, sizeof execution) != 0)
            continue;
        p->items[i].execution = (struct id){{0}};
        take_host_report(&body, &item);
        if (is_open)
            status = report_one(&r, &item, p->node, &p->items[i].is_late_success);
        else
            apply_void_item(a, STATUS_STALE);
    }
    return status || !is_open ? status : rollout_close(&r);
}

enum status apply_host_report(struct apply *a)
{
    struct pending_reports p;
    struct host_report item;
    enum status status = STATUS_OK;
    take_string(&a->body, p.node, sizeof p.node);
    a->item_count = take_u32(&a->body);
    for (uint32_t left = a->item_count; left > 0 && !status && !a->body.failed; left -= p.count) {
        for (p.count = 0; p.count < left && p.count < HOST_BATCH_MAX && !a->body.failed; p.count++) {
            p.items[p.count] = (struct pending_report){.at = a->body.at};
            take_host_report(&a->body, &item);
            p.items[p.count].execution = item.report.execution;
        }
        for (uint32_t i = 0; i < p.count && !status && !a->body.failed; i++)
            status = id_is_zero(&p.items[i].execution) ? STATUS_OK : report_run(a, &p, i);
        if (!status && !a->body.failed)
            status = end_repeats(a, &p);
    }
    return status || reader_done(&a->body) ? status : apply_malformed(a);
}
