/* REPORT: a node reports on an attempt. */
#include <stdio.h>
#include <string.h>
#include <chronos/executor.h>

#include "state/health/apply/senders.h"
#include "state/homes/programs.h"
#include "state/notices/notices.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/detach.h"
#include "state/problems/apply/failures.h"
#include "state/runs/apply/runs_internal.h"
#include "state/runs/leases.h"
#include "state/runs/recall.h"
#include "state/runs/warning.h"
#include "state/warnings/apply_internal.h"

enum { SIGNAL_EXIT_BASE = 128 }; /* a process that signal n ended gets 128 + n, as in a shell */

/* The delays add up to an hour. If the node has not restarted by then, the run fails, so that somebody hears of it. */
enum { RESTART_STEP_MS = 2000, RESTART_ATTEMPTS_MAX = 60 };

/* The node's clock counts only while it does not contradict the leader's: nothing starts in the future. */
int64_t report_started_at(const struct apply *a, const struct run_report *report)
{
    return report->started_ms > 0 && report->started_ms < a->wall_ms ? report->started_ms : a->wall_ms;
}

static int64_t duration_of(const struct run_report *report)
{
    return report->duration_ms > 0 ? report->duration_ms : 0;
}

/* Start plus duration, but not after now. If the wall clock was set back since the start, the stamp is taken as now. */
static int64_t completed_at(const struct apply *a, int64_t started_ms, int64_t duration_ms)
{
    int64_t now_ms = started_ms <= a->wall_ms ? a->wall_ms : a->now_ms;
    return duration_ms < now_ms - started_ms ? started_ms + duration_ms : now_ms;
}

void report_copy_text(struct bytes text, char out[ERROR_TEXT_SIZE])
{
    memcpy(out, text.data ? text.data : "", text.size);
    for (size_t i = 0; i < text.size; i++)
        if (out[i] == '\0')
            out[i] = ' '; /* strings in rows must not contain it */
    out[text.size] = '\0';
}

static int32_t exit_code_of(const struct run_report *report)
{
    if (report->exit_code >= 0)
        return report->exit_code;
    bool killed = report->term_signal > 0 && report->term_signal < SIGNAL_EXIT_BASE;
    return killed ? SIGNAL_EXIT_BASE + report->term_signal : -1;
}

/* 0, a request without a response, exists since feature level 2. */
static int32_t status_code_of(const struct apply *a, const struct run_report *report)
{
    if (report->status_code > 0)
        return report->status_code;
    return has_rule(a, RULE_TAGGED_ROWS) && report->status_code < 0 ? 0 : -1;
}

static void record_cause(const struct apply *a, const struct run_report *report, struct attempt_record *record)
{
    *(char *)mempcpy(record->cause, report->cause.data, report->cause.size) = '\0';
    if (report->outcome == RUN_SUCCESS && has_rule(a, RULE_WARNINGS) && strcmp(record->cause, WARNING_CAUSE) == 0)
        memcpy(record->cause, record->error[0] != '\0' ? WARNING_MARK : "\0", sizeof WARNING_MARK);
}

void describe_attempt(const struct apply *a, const struct run_report *report, struct attempt_record *record)
{
    record->outcome = report->outcome;
    record->exit_code = exit_code_of(report);
    record->status_code = status_code_of(a, report);
    if (record->started_ms == 0 && report->started_ms > 0)
        record->started_ms = report_started_at(a, report);
    record->completed_ms =
        record->started_ms != 0 ? completed_at(a, record->started_ms, duration_of(report)) : a->wall_ms;
    report_copy_text(report->error, record->error);
    if (!has_rule(a, RULE_ATTEMPT_FACTS))
        return;
    if (report->cause.size > 0)
        record_cause(a, report, record);
    record->is_output_lost = report->is_output_lost;
    record->has_output_bytes = report->output_bytes > 0 || report->outcome != RUN_LOST;
    record->output_bytes = report->output_bytes < INT64_MAX ? (int64_t)report->output_bytes : INT64_MAX;
    record->usage = report->usage;
}

/* Adds the attempt to the run's history, and sets the run's first start if that was never reported. */
static void record_attempt(struct apply *a, struct open_run *run, const struct run_report *report)
{
    struct attempt_record record = {.attempt = run->attempt};
    if (report->started_ms > 0 || run->phase == PHASE_RUNNING)
        record.started_ms = run->attempt_started_ms ? run->attempt_started_ms : report_started_at(a, report);
    describe_attempt(a, report, &record);
    if (run->started_ms == 0)
        run->started_ms = record.started_ms;
    memcpy(record.node, run->node, sizeof record.node);
    open_run_add_attempt(run, &record);
}

/* With one attempt, the duration that the node measured. With several, from the first start to the last end. */
static int64_t run_duration(const struct open_run *run, const struct run_report *report)
{
    const struct attempt_record *last = &run->history[run->history_count - 1];
    if (run->started_ms == 0)
        return -1;
    return run->started_ms == last->started_ms ? duration_of(report) : last->completed_ms - run->started_ms;
}

static enum status end_run(struct apply *a, struct open_run *run, struct job_marks *marks,
                           const struct run_report *report, enum run_status status, enum reason reason)
{
    struct run_end end = {
        .status = status,
        .reason = reason,
        .completed_ms = run->history[run->history_count - 1].completed_ms,
        .duration_ms = run_duration(run, report),
        .output_head = report->output_head,
        .output_tail = report->output_tail,
        .output_bytes = report->output_bytes,
        .output_truncated = report->output_truncated,
        .hashes = failure_hashes_of(a, report),
        .outputs = report->outputs,
    };
    TRY(warnings_judge_run(a, run, marks, report, &end));
    enum status result = finish_run(a, run, true, marks, &end);
    return result ? result : save_marks(a, run->serial, marks);
}

/* The package of the node was upgraded, and the command can start after its restart. The attempt has not begun, so it
 * counts as no failure. The text is CAUSE_OTHER_VERSION of plugins/as_cron/as_cron_marks.h. */
static bool awaits_restart(const struct apply *a, const struct open_run *run)
{
    const char *cause = run->history[run->history_count - 1].cause;
    const bool is_other_version = strcmp(cause, "other_version") == 0 && run_is_command(run);
    const bool may_wait = run->cancel == REASON_NONE && run->attempt <= RESTART_ATTEMPTS_MAX;
    return has_rule(a, RULE_CONSENT) && is_other_version && may_wait;
}

static enum status back_off(struct apply *a, struct open_run *run, int64_t delay_ms)
{
    run_move(run, PHASE_BACKOFF, REASON_RETRY);
    run->next_attempt_ms = a->now_ms + delay_ms;
    TRY(free_locks(a, run));
    return save_open(a, run);
}

/* The attempt failed or timed out: the run is tried again later, or ends. */
static enum status fail_attempt(struct apply *a, struct open_run *run, struct job_marks *marks,
                                const struct run_report *report)
{
    struct job_spec spec;
    const bool waits = awaits_restart(a, run);
    run->failures += !waits;
    if (marks->deleted || (marks->flags & MARKS_IS_QUARANTINED) != 0 || run->extras.is_call_withdrawn)
        return end_run(a, run, marks, report, report->outcome, report->reason);
    if (waits)
        return back_off(a, run, (int64_t)run->attempt * RESTART_STEP_MS);
    if (message_tests_node(run))
        return end_run(a, run, marks, report, report->outcome, report->reason);
    enum status status = need_spec(a, run->serial, &spec);
    if (status)
        return status;

    char refused[NODE_LIST_SIZE];
    bool moves = false;
    if (report->retry == CHRONOS_RETRY_NO)
        TRY(senders_note_refusal(a, run, refused, &moves));
    if (moves)
        return back_off(a, run, spec.retry.initial_interval_ms);

    if (!policy_retries(&spec.retry, run->failures, run->cancel, report))
        return end_run(a, run, marks, report, report->outcome, report->reason);
    return back_off(a, run, policy_retry_delay_ms(&spec.retry, run->failures, &run->execution, report));
}

static enum status end_interrupted(struct apply *a, struct open_run *run, struct job_marks *marks,
                                   const struct run_report *report)
{
    const enum run_status before = run->history_count > 1 ? run->history[run->history_count - 2].outcome : RUN_PENDING;
    const struct run_result result =
        level_interrupt(a->level, before, run->cancel != REASON_NONE ? run->cancel : report->reason);
    return end_run(a, run, marks, report, result.status, result.reason);
}

/* True if the node gave up the attempt without being asked to. */
static bool is_node_loss(const struct run_report *report)
{
    return reason_is_interruption(report->reason);
}

/* Whether a lost attempt ends its run as lost. A cancel does not hide that the work may continue. */
static bool is_final_loss(const struct apply *a, const struct open_run *run, const struct run_report *report)
{
    if (!has_rule(a, RULE_FINAL_LOSS) || report->retry != CHRONOS_RETRY_NO)
        return false;
    if (run->cancel == REASON_NONE)
        return true;
    return has_rule(a, RULE_UNCONFIRMED_CANCEL) && policy_loss_is_final(run->history[run->history_count - 1].cause);
}

static enum status finish_attempt(struct apply *a, struct open_run *run, struct job_marks *marks,
                                  const struct run_report *given)
{
    struct run_report judged = *given;
    const struct run_report *report = &judged;
    struct job_spec spec;
    enum status status =
        has_rule(a, RULE_ATTEMPT_FACTS) && given->exit_code > 0 ? load_spec(a, run->serial, &spec) : STATUS_NOT_FOUND;
    if (status && status != STATUS_NOT_FOUND)
        return status;
    const bool skips_rest = !status && report_skips_rest(&spec.rules, &judged);
    const bool had_handle = run_has_handle(run);
    if (had_handle && run->extras.attachment.number > 0) /* the node has measured only its own part */
        judged.duration_ms = a->wall_ms - run->attempt_started_ms;
    record_attempt(a, run, report);
    TRY(senders_note_attempt(a, run));
    if (had_handle && run->cancel == REASON_NONE &&
        (report->outcome == RUN_LOST || (report->outcome == RUN_CANCELLED && is_node_loss(report))))
        return end_run(a, run, marks, report, RUN_LOST, report->reason); /* its work is never done again */
    switch (report->outcome) {
    case RUN_SUCCESS:
        return end_run(a, run, marks, report, RUN_SUCCESS, skips_rest ? REASON_SKIPS_REST : REASON_NONE);
    case RUN_FAILED:
    case RUN_TIMEOUT:
        return fail_attempt(a, run, marks, report);
    case RUN_CANCELLED:
        if (run->cancel == REASON_NONE && is_node_loss(report))
            return lose_attempt(a, run, marks, report->reason, false, report);
        return end_interrupted(a, run, marks, report);
    case RUN_LOST:
        if (is_final_loss(a, run, report))
            return end_run(a, run, marks, report, RUN_LOST, report->reason);
        return lose_attempt(a, run, marks, report->reason == REASON_NONE ? REASON_NODE_LOSS : report->reason, false,
                            report);
    case RUN_PENDING:
    case RUN_RUNNING:
    case RUN_SKIPPED:
    case RUN_STATUS_COUNT:
        break;
    }
    return apply_malformed(a); /* take_report refuses these values */
}

enum status release_attempt(struct apply *a, struct open_run *run, struct job_marks *marks, enum reason reason)
{
    bool is_quarantined = (marks->flags & MARKS_IS_QUARANTINED) != 0;
    enum reason cancel = run->cancel != REASON_NONE      ? run->cancel
                         : marks->deleted                ? REASON_JOB_DELETED
                         : is_quarantined                ? REASON_QUARANTINED
                         : run->extras.is_call_withdrawn ? REASON_USER
                                                         : REASON_NONE;
    if (cancel != REASON_NONE || reason_skips_recalled(run->reason)) {
        struct run_end end =
            cancel != REASON_NONE ? cancelled_end(a, run, cancel) : plain_end(a, RUN_SKIPPED, run->reason);
        enum status status = finish_run(a, run, true, marks, &end);
        return status ? status : save_marks(a, run->serial, marks);
    }
    if (reason == REASON_CATCHUP_WINDOW && has_rule(a, RULE_PUNCTUAL_RUNS)) { /* see boot_outlasted_window */
        struct run_end end = plain_end(a, RUN_SKIPPED, reason);
        TRY(finish_run(a, run, true, marks, &end));
        return save_marks(a, run->serial, marks);
    }
    run_move(run, PHASE_READY, reason);
    run->extras.attachment = (struct run_attachment){.number = 0};
    enum status status = free_locks(a, run);
    return status ? status : save_open(a, run);
}

/* An attempt that cannot continue on another node is lost. */
static enum status leave_attempt(struct apply *a, struct open_run *run, struct job_marks *marks,
                                 const struct run_report *report)
{
    bool is_detached;
    enum status status = detach_attempt(a, run, marks, report->error, false, &is_detached);
    if (status || is_detached)
        return status;
    const struct run_report lost = {.kind = REPORT_FINISHED,
                                    .outcome = RUN_LOST,
                                    .reason = report->reason,
                                    .duration_ms = a->wall_ms - run->attempt_started_ms,
                                    .exit_code = -1,
                                    .error = report->error};
    return finish_attempt(a, run, marks, &lost);
}

void report_note_start(const struct apply *a, struct open_run *run, const struct run_report *report)
{
    run_move(run, PHASE_RUNNING, REASON_NONE);
    run->attempt_started_ms = report_started_at(a, report);
    if (run->started_ms == 0)
        run->started_ms = run->attempt_started_ms;
}

static enum status note_wait(struct apply *a, struct open_run *run, const struct run_report *report)
{
    const bool yields = report->kind == REPORT_YIELD && run->extras.claim == CLAIM_INCLUDED;
    const bool is_recalled = run->phase == PHASE_ASSIGNED && reason_is_recall(run->reason);
    if (is_recalled && !yields)
        return STATUS_OK;

    if (yields)
        run->extras.claim = CLAIM_NEEDED;
    if (!is_recalled) /* a repeated report does not undo a recall */
        run->reason = report->reason;
    return save_open(a, run);
}

static enum status grant_claim(struct apply *a, struct open_run *run)
{
    if (run->extras.claim == CLAIM_GRANTED)
        return STATUS_OK;

    run->extras.claim = CLAIM_GRANTED;
    return save_open(a, run);
}

/* Raises the alert of a run that blocks its job, or gives the open alert this cause. */
static enum status note_overdue(struct apply *a, struct open_run *run, const struct run_report *report)
{
    if (run->phase == PHASE_ASSIGNED)
        report_note_start(a, run, report);

    char why[ERROR_TEXT_SIZE];
    (void)snprintf(why, sizeof why,
                   "a run %s on node %.64s, but the executor %.64s does not end it; it keeps its place and its locks "
                   "until the other runs in the plugin's process have ended, and is killed then; to end the wait, "
                   "cancel the executor's other runs among these: chronosctl run list --status running --node %.64s",
                   report->reason == REASON_TIMEOUT ? "has timed out" : "was cancelled", run->node, run->executor,
                   run->node);
    if (!run->extras.is_warned)
        return note_slow_run(a, run, &(struct slow_cause){.since_ms = run->started_ms, .text = why});

    TRY(save_open(a, run));
    return run->extras.is_warned == WARNED_AS_SLOW ? health_explain_slow(a, run, why) : STATUS_OK;
}

static bool report_fits(const struct open_run *run, const struct run_report *report)
{
    if (report->kind == REPORT_WAITS && report->session == 0)
        return run->attempt == report->attempt && run->phase != PHASE_ASSIGNED && run->phase != PHASE_RUNNING;
    if (!attempt_fits(run, report->attempt, report->session))
        return false;
    if (report->kind == REPORT_FINISHED)
        return true;
    if (report->attachment != run->extras.attachment.number)
        return false;
    if (report->kind == REPORT_CLAIM || report->kind == REPORT_YIELD)
        return run->phase == PHASE_ASSIGNED;
    if (report->kind == REPORT_HANDLE)
        return report->handle.size > 0 && report->handle.size <= RUN_HANDLE_MAX;
    const bool attaches = run->extras.attachment.detached_ms != 0 && report->kind != REPORT_WAITS;
    return report->kind > REPORT_HANDLE || run->phase == PHASE_ASSIGNED || attaches;
}

static enum status report_one(struct apply *a, struct run_report *report)
{
    struct open_run run;
    struct job_marks marks;
    enum status status = load_open(a, &report->execution, &run);
    if (status == STATUS_NOT_FOUND) {
        apply_void_item(a, STATUS_STALE);
        return ended_note_late_result(a, report);
    }
    TRY(status);

    if (report_is_result(report) && run_awaits_result(&run, report->attempt)) {
        run_reinstate(&run);
    } else if (!report_fits(&run, report)) {
        apply_void_item(a, STATUS_STALE); /* late: the run has another attempt */
        return run_note_late_result(a, &run, report);
    }

    if (report->kind == REPORT_STARTED && run.phase == PHASE_ASSIGNED)
        report_note_start(a, &run, report);
    if (report->kind == REPORT_STARTED || report->kind == REPORT_HANDLE || report->kind == REPORT_WAITING_FOR)
        return note_attached(a, &run, report);
    if (report->kind == REPORT_OVERDUE)
        return note_overdue(a, &run, report);
    if (report->kind == REPORT_WAITS || report->kind == REPORT_YIELD)
        return note_wait(a, &run, report);
    if (report->kind == REPORT_CLAIM)
        return grant_claim(a, &run);
    if ((status = round_take_report(a, &run.execution, report)) || (status = need_marks(a, run.serial, &marks)))
        return status;
    if (report->kind == REPORT_DETACHED || (report->kind == REPORT_RELEASED && run_has_handle(&run)))
        return leave_attempt(a, &run, &marks, report);
    return report->kind == REPORT_FINISHED ? finish_attempt(a, &run, &marks, report)
                                           : release_attempt(a, &run, &marks, report->reason);
}

enum status apply_report(struct apply *a)
{
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        struct run_report report;
        take_report(&a->body, &report);
        if (a->body.failed)
            break;
        if (report.kind >= REPORT_WAITS && !has_rule(a, RULE_ATTEMPT_FACTS))
            return apply_malformed(a);
        if (report.kind == REPORT_OVERDUE && !has_rule(a, RULE_OVERDUE_RUNS))
            return apply_malformed(a);
        enum status status = report_one(a, &report);
        if (status)
            return status;
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}
