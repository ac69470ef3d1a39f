#include "exec/attempt/verdict.h"

#include <stdio.h>
#include <string.h>

#include "exec/attempt/check/check.h"
#include "exec/attempt/dispatcher.h"
#include "exec/attempt/expectation.h"
#include "exec/attempt/output_end.h"
#include "exec/attempt/progress.h"
#include "exec/attempt/run_values.h"
#include "exec/attempt/run_variables.h"
#include "exec/attempt/strict_run.h"
#include "lib/base/cleanup.h"
#include "lib/base/logging.h"
#include "state/notices/notices.h"
#include "state/policy/exit_code.h"
#include "state/policy/policy.h"
#include "exec/attempt/script_hints.h"

enum {
    NS_PER_MS = 1000000,
    SHELL_SIGNAL_BASE = 128, /* shells add the number of the signal that has ended a program */
};

static const char ssh_leaves_work[] =
    "only the local ssh was stopped, so the command on the other machine may still run; the executor ssh would stop it";

void verdict_set_error(struct attempt *attempt, const char *text)
{
    size_t size = utf8_cut(text, strlen(text), sizeof attempt->message - 1);
    memmove(attempt->message, text, size);
    attempt->message[size] = '\0';
}

static void append_error(struct attempt *attempt, const char *text)
{
    const size_t size = strlen(attempt->message);
    (void)snprintf(attempt->message + size, sizeof attempt->message - size, "%s%s", size > 0 ? "; " : "", text);
}

static enum run_status outcome_of(int32_t outcome)
{
    switch (outcome) {
    case CHRONOS_OUTCOME_SUCCESS:
        return RUN_SUCCESS;
    case CHRONOS_OUTCOME_CANCELLED:
        return RUN_CANCELLED;
    case CHRONOS_OUTCOME_TIMEOUT:
        return RUN_TIMEOUT;
    case CHRONOS_OUTCOME_LOST:
        return RUN_LOST;
    default:
        return RUN_FAILED;
    }
}

/* The end of a plugin's process has a message, and a line in the log. */
static void say_lost(struct attempt *attempt)
{
    const struct plugin_component *component = dispatcher_component(attempt->dispatcher);
    if (attempt->message[0] != '\0')
        return;
    verdict_set_error(attempt, "the executor does not know how the run ended");
    LOG_WARN("an executor has lost a run", LOG_STRING("job", attempt->job_name), LOG_STRING("executor", component->id),
             LOG_STRING("plugin", component->plugin_name), LOG_STRING("function", "complete"));
}

static bool has_output(const struct attempt *attempt)
{
    return attempt->has_dropped_output || attempt->report.is_output_lost || attempt->capture != NULL;
}

/* Gives the report REASON_SKIPS_REST if the executor or the exit code says that there was nothing to do. */
static bool judge_nothing_to_do(struct attempt *attempt)
{
    struct run_report *report = &attempt->report;
    if (report->outcome == RUN_SUCCESS && strcmp(attempt->cause, VERDICT_CAUSE_NOTHING_TO_DO) == 0) {
        report->reason = REASON_SKIPS_REST;
        return true;
    }
    if (attempt->values.size == 0 || report->term_signal != 0)
        return false;

    const struct run_values values = run_values_of(buffer_bytes(&attempt->values));
    const struct exit_code_rules rules = {.skip_exit_codes = values.skip_exit_codes,
                                          .is_guarded = values.is_guarded || attempt->guards.has_declined};
    const bool has_printed = has_output(attempt) && !guard_notices_excuse_output(&attempt->guards);
    return policy_judge_exit_code(&rules, has_printed, report);
}

/* A plugin need not give a message, but problems and notifications show only that text. */
static void describe_failure(struct attempt *attempt)
{
    const struct run_report *report = &attempt->report;
    if (report->term_signal != 0)
        (void)snprintf(attempt->message, sizeof attempt->message, "ended by signal %d", report->term_signal);
    else if (report->exit_code > 0)
        (void)snprintf(attempt->message, sizeof attempt->message, "exit code %d", report->exit_code);
    else if (report->status_code > 0)
        (void)snprintf(attempt->message, sizeof attempt->message, "status code %d", report->status_code);
    else
        verdict_set_error(attempt, attempt->cause);
}

/* After a signal or at a limit, the program has not had the last word, so the executor's message stays. */
static void take_last_line(struct attempt *attempt, bool has_met_limit)
{
    const struct run_report *report = &attempt->report;
    const bool has_ended_itself = report->exit_code > 0 && report->term_signal == 0 && !has_met_limit;
    if (attempt->reports_last_line && has_ended_itself && !report->is_output_lost)
        output_end_write(attempt->capture, 1, attempt->message);
}

static void add_script_hint(struct attempt *attempt)
{
    /* Exit code 1 comes from the last grep, so the code of the command before it says more. */
    const bool has_failed_before_grep = attempt->guards.has_declined && attempt->guards.has_pipe_failure;
    if (has_failed_before_grep)
        (void)guard_notices_describe(&attempt->guards, attempt->message, sizeof attempt->message);

    const char *hint = script_hint(attempt->report.exit_code, attempt->capture);
    if (attempt->is_of_shell && attempt->report.exit_code > 0 && !has_output(attempt))
        hint = script_hint_of_silence(attempt->report.exit_code, attempt->script_errors);
    if (hint == NULL && attempt->has_default_directory)
        hint = script_hint_of_directory(attempt->capture);
    if (hint != NULL)
        append_error(attempt, hint);
}

void verdict_hint_at_guards(struct attempt *attempt)
{
    const struct run_report *report = &attempt->report;
    const bool is_exit_1 = report->outcome == RUN_FAILED && report->exit_code == 1 && report->cause.size == 0;
    const bool shows_errors = attempt->is_of_shell && attempt->script_errors == SCRIPT_ERRORS_CAPTURED;
    const bool is_silent = report->output_bytes == 0 && !report->is_output_lost && !attempt->has_dropped_output;
    if (!is_exit_1 || !shows_errors || !is_silent)
        return;
    if (report->outputs.size > 0)
        return; /* It has begun its work. */
    if (attempt->is_of_program)
        return; /* The exit code 1 of an executor always means a failure. */

    /* The job of `chronos --jobs` may be a crontab line, which has no fields. A call does not know the last success. */
    const bool has_fields = attempt->check == 0 && attempt->trigger != TRIGGER_NOTIFICATION && !attempt->logs_output;
    const bool has_never_succeeded = attempt->facts.last_success_ms == 0 && id_is_zero(&attempt->call_id);
    if (!has_fields || !has_never_succeeded)
        return;

    /* No guard has caused this exit code, so the work has failed. */
    if (attempt->values.size > 0 && run_values_of(buffer_bytes(&attempt->values)).observes_guards)
        return;

    if (guard_is_in_script(&attempt->kept_script))
        append_error(attempt, "it printed nothing and has never succeeded; if 1 only means that a test, flock -n or "
                              "grep in the command found nothing to do, set --observe-guards");
}

/* `message`: that of the executor. Returns "" if there is nothing to add. */
static const char *timeout_detail(const struct attempt *attempt, const char *message)
{
    /* Such an executor can tell what the attempt was waiting for. */
    if (attempt->detaching != NULL)
        return message;
    if (attempt->runs_ssh)
        return ssh_leaves_work;
    if (attempt->is_remote && attempt->report.exit_code < 0)
        return "the command has not started, because the login has not ended";

    if (attempt->script_errors != SCRIPT_ERRORS_CAPTURED && !has_output(attempt))
        return script_hint_of_silence(0, attempt->script_errors);

    /* Many programs buffer what they write to a pipe, and a signal discards the buffer. */
    const bool was_killed = attempt->report.term_signal != 0 || attempt->report.exit_code > SHELL_SIGNAL_BASE;
    if (!was_killed || has_output(attempt))
        return "";

    const bool has_env = attempt->is_of_shell && !attempt->is_of_program;
    return has_env
               ? "no output arrived, perhaps because the program buffers it (for Python, set PYTHONUNBUFFERED=1 in env)"
               : "no output arrived, perhaps because the program buffers it";
}

/* A bundled executor marks a message that says where the run hung with this cause (plugins/run_params.h). */
static const char *take_hang(struct attempt *attempt, const char *message)
{
    if (strcmp(attempt->cause, "hung") != 0)
        return "";

    attempt->cause[0] = '\0';
    return attempt->is_remote ? "" : message; /* The local processes of `ssh` are always the same. */
}

/* The shell executor marks a message that names a limit of the run with this cause (plugins/run_params.h). */
static bool take_limit(struct attempt *attempt)
{
    if (!attempt->is_of_shell || strcmp(attempt->cause, "limit") != 0)
        return false;

    attempt->cause[0] = '\0';
    return true;
}

/* The shell executor calls a missing directory or program final, and marks it with this cause (plugins/run_params.h).
 * A deployment may remove either for a moment, so a job gets its further attempts. A message does not, because a final
 * failure moves it to another node. */
static void allow_retry_of_missing_path(struct attempt *attempt)
{
    if (!attempt->is_of_shell || strcmp(attempt->cause, "missing_path") != 0)
        return;

    attempt->cause[0] = '\0';
    if (attempt->trigger != TRIGGER_NOTIFICATION)
        attempt->report.retry = CHRONOS_RETRY_BY_OUTCOME;
}

/* A bundled executor marks a cancelled run whose work may continue, or is partly done, with such a cause. */
static bool is_unsafe_to_repeat(const struct attempt *attempt)
{
    return attempt->report.retry == CHRONOS_RETRY_NO && policy_loss_is_final(attempt->cause);
}

/* The timeout had passed when this node attached, but the work had failed by itself, or is missing. */
static bool has_ended_unwatched(const struct attempt *attempt)
{
    return attempt->detaching != NULL && attempt->detaching->before_ms >= attempt->timeout_ms &&
           (attempt->report.outcome == RUN_FAILED || attempt->report.outcome == RUN_LOST);
}

/* A code in success_exit_codes stops a strict command like any other, so the work after it is not done. */
static void fail_unfinished_success(struct attempt *attempt)
{
    struct run_report *report = &attempt->report;
    if (report->reason != REASON_NONE || !strict_run_has_skipped_work(attempt))
        return;

    report->outcome = RUN_FAILED;
    report->outputs = report->long_values = (struct bytes){NULL, 0};
    describe_failure(attempt);
    strict_run_describe_failure(attempt);

    char advice[128];
    (void)snprintf(advice, sizeof advice, "to continue after that exit code, end that line with || [ $? = %d ]",
                   report->exit_code);
    append_error(attempt, advice);
}

/* Combines the executor's result with what it was asked to do. A success stays one, even if a cancel was in flight. */
static void judge(struct attempt *attempt, bool has_met_limit)
{
    struct run_report *report = &attempt->report;
    report->outcome = outcome_of(attempt->result.outcome);
    report->outputs = buffer_bytes(&attempt->outputs);
    report->long_values = buffer_bytes(&attempt->long_values);
    if (judge_nothing_to_do(attempt))
        attempt->message[0] = '\0';
    if (report->outcome == RUN_SUCCESS) {
        fail_unfinished_success(attempt);
        return;
    }
    if (attempt->cancel == REASON_TIMEOUT && has_ended_unwatched(attempt))
        attempt->cancel = REASON_NONE;
    if (attempt->cancel == REASON_TIMEOUT) {
        char text[DURATION_TEXT_SIZE], error[ERROR_TEXT_SIZE + DURATION_TEXT_SIZE + 48];
        duration_format(attempt_start_limit_ms(attempt), text);
        const size_t progress = run_progress_size(attempt->message);
        const char *message = attempt->message + progress;
        const char *detail = is_unsafe_to_repeat(attempt) ? message : timeout_detail(attempt, message);
        const char *hang = take_hang(attempt, message);
        if (snprintf(error, sizeof error, "%.*stimed out after %s (timeout of the job)%s%s%s%s", (int)progress,
                     attempt->message, text, detail[0] != '\0' ? "; " : "", detail, hang[0] != '\0' ? "; " : "",
                     hang) < 0)
            error[0] = '\0';
        report->outcome = RUN_TIMEOUT;
        report->reason = REASON_TIMEOUT;
        verdict_set_error(attempt, error);
    } else if (reason_is_interruption(attempt->cancel) && is_unsafe_to_repeat(attempt)) {
        report->outcome = RUN_LOST; /* An interrupted attempt would be repeated, but a final loss is not. */
        report->reason = attempt->cancel;
    } else if (attempt->cancel != REASON_NONE) {
        report->outcome = RUN_CANCELLED;
        report->reason = attempt->cancel;
        if (attempt->runs_ssh)
            append_error(attempt, ssh_leaves_work);
    } else if (report->outcome == RUN_CANCELLED) {
        report->outcome = RUN_FAILED;
        verdict_set_error(attempt, "the executor ended the run as cancelled, but the node had not cancelled it");
    } else if (report->outcome == RUN_TIMEOUT) {
        report->reason = REASON_TIMEOUT;
    } else if (report->outcome == RUN_LOST) {
        const bool is_work_lost = attempt->detaching != NULL && attempt->cause[0] != '\0';
        report->reason = is_work_lost ? REASON_NONE : REASON_EXECUTOR_FAILED;
        say_lost(attempt);
    } else if (attempt->message[0] == '\0') {
        describe_failure(attempt);
    } else {
        take_last_line(attempt, has_met_limit);
        if (!has_met_limit)
            strict_run_describe_failure(attempt);
        add_script_hint(attempt);
    }
}

static int64_t duration_ms(uint64_t from_ns, uint64_t to_ns)
{
    return to_ns > from_ns ? (int64_t)((to_ns - from_ns) / NS_PER_MS) : 0;
}

static void check_expectations(struct attempt *attempt)
{
    struct run_report *report = &attempt->report;
    if (attempt->values.size == 0 || report->outcome != RUN_SUCCESS || report->reason == REASON_SKIPS_REST)
        return;
    const struct attempt_facts facts = {
        .duration_ms = report->duration_ms + (attempt->detaching != NULL ? attempt->detaching->before_ms : 0),
        .watch = attempt->watch,
        .is_output_lost = report->is_output_lost || attempt->has_dropped_output};
    if (!expectation_is_broken(run_values_of(buffer_bytes(&attempt->values)).expect, &facts, attempt->message))
        return;
    report->outcome = RUN_FAILED;
    report->outputs = report->long_values = (struct bytes){NULL, 0};
    masker_clean(attempt->masker, attempt->message,
                 sizeof attempt->message); /* the text of the rule may have a secret */
    memcpy(attempt->cause, EXPECTATION_CAUSE, sizeof EXPECTATION_CAUSE);
}

/* A last grep hides the exit codes of the commands before it. */
static void warn_of_pipe(struct attempt *attempt)
{
    if (attempt->report.outcome != RUN_SUCCESS)
        return;

    const struct guard_notices *guards = &attempt->guards;
    struct reported_warning *warning = &attempt->report.warning;
    warning->is_filtered = guards->has_declined && !guards->has_guard_declined;
    if (attempt->report.reason == REASON_SKIPS_REST)
        warning->declined_probe = guards->declined_probe;
    if (!guard_notices_describe(guards, attempt->message, sizeof attempt->message))
        return;

    memcpy(attempt->cause, CHRONOS_CAUSE_WARNING, sizeof CHRONOS_CAUSE_WARNING);
    warning->kind = guards->has_pipe_failure ? WARNING_FAILED_IN_PIPE : WARNING_CHANGED_FILES;
    if (!guards->has_pipe_failure)
        warning->lines_hash = (uint32_t)guards->doubtful_code; /* Other files change each night. */
}

/* A script without `set -e` continues after a command that could not start, and its exit code hides that. */
static void warn_of_script(struct attempt *attempt)
{
    const struct run_report *report = &attempt->report;
    const bool is_plain_success =
        report->outcome == RUN_SUCCESS && report->reason == REASON_NONE && attempt->cause[0] == '\0';
    if (!attempt->is_of_shell || !is_plain_success)
        return;

    enum warning_kind kind = WARNING_NONE;
    const char *warning = script_warning(attempt->capture, attempt->has_default_directory, &kind);
    if (warning == NULL)
        return;

    verdict_set_error(attempt, warning);
    memcpy(attempt->cause, CHRONOS_CAUSE_WARNING, sizeof CHRONOS_CAUSE_WARNING);
    attempt->report.warning.kind = kind;
    attempt->report.warning.lines_hash = script_hash_complaints(attempt->capture);
}

/* A warning about a limit comes first, and the output still has the line. */
static void warn_of_program(struct attempt *attempt)
{
    const bool is_plain_success = attempt->report.outcome == RUN_SUCCESS && attempt->cause[0] == '\0';
    if (!attempt->warns_with_output || !is_plain_success || !has_output(attempt))
        return;

    output_end_write(attempt->capture, 1, attempt->message);
    memcpy(attempt->cause, CHRONOS_CAUSE_WARNING, sizeof CHRONOS_CAUSE_WARNING);
}

static uint32_t hash_output(struct capture *capture, uint32_t seed)
{
    enum { PIECE_SIZE = 64 * 1024 };
    auto_buffer struct buffer piece = {.limit = PIECE_SIZE};
    uint32_t hash = seed;
    for (uint64_t offset = 0, size = 1; offset < size; offset += PIECE_SIZE) {
        buffer_clear(&piece);
        size = capture_read(capture, offset, PIECE_SIZE, &piece);
        hash = warning_hash_add(hash, buffer_bytes(&piece));
    }
    return hash;
}

/* Adds what the cluster needs to tell one warning from another. Only the cluster knows whether output is a warning. */
static void identify_warning(struct attempt *attempt)
{
    struct reported_warning *warning = &attempt->report.warning;
    if (attempt->report.outcome != RUN_SUCCESS)
        return;

    if (warning->kind == WARNING_NONE && strcmp(attempt->cause, CHRONOS_CAUSE_WARNING) == 0)
        warning->kind = WARNING_EXECUTOR;

    /* The hash ignores digits, but another exit code before a filter is another failure. */
    if (attempt->is_of_shell && attempt->capture != NULL)
        warning->output_hash = hash_output(attempt->capture, (uint32_t)attempt->guards.failed_code);
}

/* A program runs as a command. The output of other executors is a response or rows, in which any word may stand. */
static bool runs_process(const struct attempt *attempt)
{
    return attempt->dispatcher != NULL && executor_takes_run_variables(dispatcher_component(attempt->dispatcher)->id);
}

void verdict_find_error_lines(struct attempt *attempt, struct capture *output)
{
    struct run_report *report = &attempt->report;
    if (output == NULL || report->outcome != RUN_SUCCESS)
        return;

    const bool has_worked = report->reason == REASON_NONE || report->warning.is_filtered;
    const bool is_judged =
        attempt->values.size > 0 && expectation_judges_output(run_values_of(buffer_bytes(&attempt->values)).expect);
    if (has_worked && !is_judged && runs_process(attempt))
        report->warning.error_lines = script_find_error_lines(output, (enum warning_kind)report->warning.kind);
}

static struct run_usage usage_of(const struct chronos_result *result)
{
    return (struct run_usage){
        .cpu_ms = (int64_t)(result->cpu_ns / NS_PER_MS + (result->cpu_ns % NS_PER_MS != 0)),
        .peak_memory_bytes = result->peak_memory_bytes <= INT64_MAX ? (int64_t)result->peak_memory_bytes : 0};
}

void verdict_of_result(struct attempt *attempt, const struct attempt_times *times)
{
    const struct chronos_result *result = &attempt->result;
    if (attempt->is_abandoned && result->outcome == CHRONOS_OUTCOME_LOST) { /* it has ended with its process */
        const enum run_status outcome = attempt->cancel == REASON_TIMEOUT ? RUN_TIMEOUT : RUN_CANCELLED;
        verdict_without_result(attempt, times, times->ended_ns, outcome, attempt->cancel, VERDICT_NOT_ENDED);
        return;
    }
    attempt->report.started_ms = times->called ? times->started_ms : 0;
    attempt->report.duration_ms = times->called ? duration_ms(times->started_ns, times->ended_ns) : 0;
    attempt->report.retry = (uint8_t)result->retry;
    attempt->report.retry_after_ms = result->retry_after_ms;
    attempt->report.exit_code = result->exit_code;
    attempt->report.term_signal = result->term_signal;
    attempt->report.status_code = result->status_code;
    attempt->report.is_output_lost = (result->flags & CHRONOS_RESULT_OUTPUT_LOST) != 0;
    attempt->report.usage = usage_of(result);
    const bool has_met_limit = take_limit(attempt);
    if (attempt->check != 0) {
        check_judge(attempt);
        return;
    }
    allow_retry_of_missing_path(attempt);
    if (!program_result_judge(attempt))
        judge(attempt, has_met_limit);
    check_expectations(attempt);
    warn_of_pipe(attempt);
    warn_of_script(attempt);
    warn_of_program(attempt);
    identify_warning(attempt);
    verdict_find_error_lines(attempt, attempt->capture);
    if (attempt->report.outcome == RUN_FAILED && attempt->capture != NULL && runs_process(attempt))
        script_hash_failure(attempt->capture, &attempt->report.warning);
    attempt->report.cause = (struct bytes){attempt->cause, strlen(attempt->cause)};
}

void verdict_without_result(struct attempt *attempt, const struct attempt_times *times, uint64_t now_ns,
                            enum run_status outcome, enum reason reason, const char *error)
{
    attempt->report.outcome = outcome;
    attempt->report.reason = reason;
    attempt->report.started_ms = times->called ? times->started_ms : 0;
    attempt->report.duration_ms = times->called ? duration_ms(times->started_ns, now_ns) : 0;
    verdict_set_error(attempt, error);
}

enum chronos_cancel_reason verdict_cancel_reason(enum reason reason)
{
    switch (reason) {
    case REASON_TIMEOUT:
        return CHRONOS_CANCEL_TIMEOUT;
    case REASON_REPLACED:
        return CHRONOS_CANCEL_REPLACED;
    case REASON_JOB_DELETED:
        return CHRONOS_CANCEL_DELETED;
    case REASON_SHUTDOWN:
        return CHRONOS_CANCEL_SHUTDOWN;
    case REASON_NODE_LOSS:
        return CHRONOS_CANCEL_LEASE;
    default:
        return CHRONOS_CANCEL_USER;
    }
}
