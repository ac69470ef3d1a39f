/* Handles an attempt after an executor has got it: started, cancelled, ended, or given up. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "exec/attempt/params.h"
#include "exec/attempt/script_hints.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/jobs/ssh_target.h"
#include "lib/base/jobs/user_option.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "node/runner/node_sandbox.h"
#include "node/runner/runner_internal.h"
#include "state/homes/homes.h"
#include "state/notices/notices.h"
#include "state/runs/warning.h"
#include "state/warnings/kinds.h"

/* --- shared steps --- */

bool attempt_is_command(const struct attempt *attempt)
{
    const bool is_of_run = attempt->dispatcher != NULL && attempt->tried == NULL;
    return is_of_run && executor_uses_node_files(dispatcher_component(attempt->dispatcher)->id);
}

/* Returns what node_sandbox_explain needs of the command that has run. The user stays that of the job, because the
 * overrides also hold a user that the job inherits from its team. */
static cJSON *command_of_attempt(const struct attempt *attempt)
{
    if (attempt->overrides == NULL)
        return node_sandbox_command(attempt->job->config);

    auto_json cJSON *overrides = cJSON_ParseWithLength(attempt->overrides, attempt->overrides_size);
    cJSON_DeleteItemFromObjectCaseSensitive(overrides, "user");
    auto_json cJSON *config = overrides != NULL ? config_merge(attempt->job->config, overrides) : NULL;
    return config != NULL ? node_sandbox_command(config) : NULL;
}

/* The options of a program are its own, even if they have names such as `command` and `user`. Needs attempt->job. */
static bool is_of_program(const struct attempt *attempt)
{
    return attempt->dispatcher != NULL && dispatcher_find_program(attempt->dispatcher, attempt->job->executor) != NULL;
}

/* As command_of_attempt, for a program. It has only the user that the job names. */
static cJSON *command_of_program(const struct attempt *attempt)
{
    auto_json cJSON *overrides = cJSON_ParseWithLength(attempt->overrides, attempt->overrides_size);
    const cJSON *config = json_get(overrides, RUN_AS_OPTION) != NULL ? overrides : attempt->job->config;
    const char *user = json_get_string(config, RUN_AS_OPTION);

    cJSON *command = cJSON_CreateObject();
    if (user != NULL && cJSON_AddStringToObject(command, "user", user) == NULL) {
        cJSON_Delete(command);
        return NULL;
    }
    return command;
}

static void keep_command(const struct runner *runner, struct attempt *attempt)
{
    const bool is_wanted = runner->sandbox != NULL && attempt->command == NULL;
    if (is_wanted && attempt->job != NULL)
        attempt->command = is_of_program(attempt) ? command_of_program(attempt) : command_of_attempt(attempt);
}

/* The dispatcher has finished with the attempt. */
static void leave_dispatcher(const struct runner *runner, struct attempt *attempt)
{
    attempt->in_dispatcher = false;
    keep_command(runner, attempt);
    job_unref(attempt->job);
    attempt->job = NULL;
    buffer_deinit(&attempt->variables);
}

/* The attempt is not QUEUED or RUNNING any more. */
static void leave_active(struct runner *runner, struct attempt *attempt)
{
    deadline_clear(runner, attempt);
    assert(runner->active > 0);
    runner->active--;
    if (attempt->given_up)
        given_up_note_end(runner);
}

void attempt_base_report(const struct runner *runner, struct attempt *attempt, enum report_kind kind)
{
    attempt->report = (struct run_report){
        .execution = attempt->execution,
        .attempt = attempt->number,
        .session = runner->session,
        .kind = kind,
        .outcome = RUN_FAILED,
        .exit_code = -1,
        .attachment = attempt->detaching != NULL ? attempt->detaching->number : 0,
    };
}

/* Whether the attempt may have left a command on another machine. An attempt from before a restart does not know its
 * executor, so this asks the state. */
static bool leaves_remote_command(const struct runner *runner, const struct attempt *attempt)
{
    const bool is_unconfirmed = attempt->report.outcome == RUN_LOST || attempt->written_off;
    if (!is_unconfirmed || attempt->tried != NULL || runner->cluster == NULL)
        return false;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct open_run run;
    struct error ignored; /* The run has ended, or the node cannot continue anyway. */
    if (state_view_begin(cluster_state(runner->cluster), &view, &ignored) != STATUS_OK)
        return false;
    if (state_get_open(&view, &attempt->execution, &run, &ignored) != STATUS_OK)
        return false;
    return strcmp(run.executor, SSH_EXECUTOR) == 0;
}

static void queue_finished(struct runner *runner, struct attempt *attempt)
{
    attempt->report.error = (struct bytes){attempt->message, strlen(attempt->message)};
    attempt_move(attempt, ATTEMPT_FINISHED);
    leave_active(runner, attempt);
    if (leaves_remote_command(runner, attempt)) {
        LOG_WARN("the end of a remote command is not confirmed; its run stays open until it must have stopped",
                 LOG_STRING("job", attempt->job_name), LOG_MS("wait", SSH_STOP_MS));
        deadline_set(runner, attempt, runner_now_ms(runner) + SSH_STOP_MS, true);
    }
    report_queue(runner, attempt);
}

static void say_dropped(struct runner *runner, const struct attempt *attempt, const struct capture *capture)
{
    int64_t now_ms = runner_now_ms(runner);
    if (runner->dropped_said_ms != 0 && now_ms - runner->dropped_said_ms < DROPPED_SAY_MS)
        return;
    runner->dropped_said_ms = now_ms;
    LOG_WARN(
        "cannot store the full output of a run (low disk space or store error); only its beginning and end are kept",
        LOG_STRING("job", attempt->job_name), LOG_U64("bytes", capture_total(capture)));
}

static bool has_room(const struct runner *runner)
{
    if (runner->config.output_free_bytes == 0)
        return true;

    struct cluster_status cluster;
    cluster_status_get(runner->cluster, &cluster);
    return cluster.disk_free_bytes < 0 || cluster.disk_free_bytes >= runner->config.output_free_bytes;
}

/* If the disk is low, output is dropped first: the space is needed for log, state and outbox. */
static bool may_store(struct runner *runner, const struct attempt *attempt, const struct capture *capture)
{
    struct cluster_status cluster;
    cluster_status_get(runner->cluster, &cluster);
    output_retention_make_room(runner, capture_kept(capture).size);
    bool may = has_room(runner) && cluster.disk == DISK_OK &&
               local_writer_takes_output(runner->writer, capture_kept(capture).size);
    if (!may)
        say_dropped(runner, attempt, capture);
    return may;
}

/* A timeout counts, because the sendmail of Postfix tries again without end. */
static void name_sandbox(struct runner *runner, struct attempt *attempt, struct capture *capture)
{
    if (runner->sandbox == NULL || attempt->dispatcher == NULL)
        return;
    if (!executor_runs_commands(dispatcher_component(attempt->dispatcher)))
        return;

    keep_command(runner, attempt); /* A quick command can end before start() has returned. */

    struct run_report *report = &attempt->report;
    const struct bytes output = capture != NULL ? capture_kept(capture) : (struct bytes){NULL, 0};
    if (report->outcome == RUN_FAILED || report->outcome == RUN_TIMEOUT)
        node_sandbox_explain(runner->sandbox, attempt, output);

    const bool is_plain_success =
        report->outcome == RUN_SUCCESS && report->reason == REASON_NONE && attempt->check == 0;
    if (!is_plain_success)
        return;
    if (node_sandbox_hint(runner->sandbox, attempt, output)) {
        memcpy(attempt->cause, WARNING_CAUSE, sizeof WARNING_CAUSE);
        report->cause = (struct bytes){attempt->cause, strlen(attempt->cause)};
        report->warning.kind = WARNING_ACCESS_DENIED;
        report->warning.lines_hash = script_hash_complaints(capture);
        verdict_find_error_lines(attempt, capture);
    }
}

static void keep_output(struct runner *runner, struct attempt *attempt)
{
    struct capture *capture = attempts_close_capture(&runner->attempts, attempt);
    name_sandbox(runner, attempt, capture);
    if (capture == NULL)
        return;
    size_t replicated = runner->config.replicated_output_bytes;
    const bool is_copy = attempt->result_record.size > 0; /* the report has its part of the output already */
    const bool is_truncated = is_copy ? attempt->report.output_truncated : capture_exceeds(capture, replicated);
    bool more = is_truncated || !capture_is_text(capture); /* more than the report can hold */
    /* An execution's record only has the output of its last attempt, and there may be another attempt after this
     * one. */
    bool may_be_followed = attempt->report.outcome != RUN_SUCCESS && capture_total(capture) > 0;
    /* The cluster may have closed the attempt as lost, and then ignores the report with its output. */
    const bool may_be_ignored = attempt->given_up || attempt->is_carried || !lease_is_held(runner);
    const bool is_incomplete = is_copy && attempt->has_dropped_output;
    bool takes = attempt->tried == NULL && capture_total(capture) > 0 && !is_incomplete;
    bool stored = takes && (more || may_be_followed || may_be_ignored) && may_store(runner, attempt, capture) &&
                  runner_take_output_share(runner, &attempt->execution, &attempt->job_id, capture_kept(capture).size);
    if (!is_copy)
        capture_report(capture, replicated, stored, &attempt->report);
    else if (is_truncated && !stored)
        memset(attempt->report.output_digest, 0, sizeof attempt->report.output_digest);
    struct local_key key = local_key(&attempt->execution, attempt->number);
    if (stored)
        local_writer_put_output(runner->writer, &key, capture);
    else if (takes && !more && has_room(runner))
        local_writer_put_marks(runner->writer, &key, capture);
    capture_unref(capture); /* the attempt has its own reference until its report is committed */
}

static void count_start(struct runner *runner, const struct attempt *attempt, int64_t started_ms)
{
    if (attempt->detaching != NULL && attempt->detaching->number > 0)
        return;
    runner->started += attempt->check == 0;
    if (attempt->trigger != TRIGGER_SCHEDULE || attempt->number != 1)
        return;
    int64_t late = started_ms > attempt->scheduled_ms ? started_ms - attempt->scheduled_ms : 0;
    histogram_add(&runner->start_late, (uint64_t)late * 1000);
}

static void send_cancel(struct runner *runner, const struct attempt *attempt)
{
    if (attempt->supervisor != NULL) {
        supervised_cancel(attempt, grace_of(runner, attempt->cancel));
        return;
    }
    dispatcher_cancel(attempt->dispatcher, attempt->token, verdict_cancel_reason(attempt->cancel),
                      grace_of(runner, attempt->cancel));
    instances_watch(runner);
}

/* --- start --- */

void attempt_started(struct runner *runner, struct attempt *attempt)
{
    struct attempt_times times = attempts_times(&runner->attempts, attempt);
    leave_dispatcher(runner, attempt);
    if (attempt->phase == ATTEMPT_QUEUED && times.called && !attempt->is_found)
        count_start(runner, attempt, times.started_ms);
    if (attempt->phase == ATTEMPT_QUEUED && !times.completed) {
        attempt_move(attempt, ATTEMPT_RUNNING);
        attempt_base_report(runner, attempt, REPORT_STARTED);
        attempt->report.started_ms = times.started_ms;
        if (attempt->detaching == NULL)
            start_report_later(runner, attempt);
        else if (attempt->cancel != REASON_NONE)
            send_cancel(runner, attempt);
        /* Rounded up, so that it is never too early. */
        int64_t started_at_ms = (int64_t)(times.started_ns / NS_PER_MS) + 1;
        started_at_ms -= attempt->detaching != NULL ? attempt->detaching->before_ms : 0;
        if (attempt->cancel == REASON_NONE && attempt->timeout_ms > 0)
            deadline_set(runner, attempt, started_at_ms + attempt->timeout_ms, false);
        else if (attempt->cancel == REASON_NONE)
            deadline_clear(runner, attempt); /* It may have had one for its start. */
    }
}

/* --- end --- */

/* The sandbox may have changed the text of the warning since the report got it. */
static void fit_warning(struct attempt *attempt)
{
    attempt->report.error = (struct bytes){attempt->message, strlen(attempt->message)};
    report_fit_warning(&attempt->report);
    if (attempt->report.warning.kind == WARNING_SECOND_GUARD) /* queue_finished takes the text from the attempt */
        verdict_set_error(attempt, attempt->report.error.data);
}

void attempt_report_detached(struct runner *runner, struct attempt *attempt, enum reason reason, const char *error)
{
    attempt_base_report(runner, attempt, REPORT_DETACHED);
    attempt->report.reason = reason;
    verdict_set_error(attempt, error);
    queue_finished(runner, attempt);
}

/* A container may exit with 0 because the end of the lease has stopped it. That must not count as a late success. */
static void judge_own_result(struct attempt *attempt, const struct attempt_times *times)
{
    const bool was_cut_off = attempt->cancel == REASON_NODE_LOSS && attempt_is_command(attempt);
    if (was_cut_off && attempt->result.outcome == CHRONOS_OUTCOME_SUCCESS)
        attempt->result.outcome = CHRONOS_OUTCOME_CANCELLED;
    verdict_of_result(attempt, times);
}

void attempt_completed(struct runner *runner, struct attempt *attempt)
{
    if (attempt->detaching != NULL && detach_if_unwatched(runner, attempt))
        return;
    struct attempt_times times = attempts_times(&runner->attempts, attempt);
    if (attempt->in_dispatcher && times.called && attempt->phase == ATTEMPT_QUEUED && !attempt->is_found)
        count_start(runner, attempt, times.started_ms); /* the run ended before start() returned */
    attempt_base_report(runner, attempt, REPORT_FINISHED);
    if (attempt->result_record.size > 0)
        supervised_take_report(runner, attempt);
    else
        judge_own_result(attempt, &times);
    keep_output(runner, attempt);
    verdict_hint_at_guards(attempt);
    fit_warning(attempt);
    runner->finished += attempt->check == 0;
    queue_finished(runner, attempt);
}

void attempt_never_ran(struct runner *runner, struct attempt *attempt, enum run_status outcome, enum reason reason,
                       const char *error)
{
    leave_dispatcher(runner, attempt);
    if (attempt->detaching != NULL && attempt->detaching->attaches) {
        attempt_report_detached(runner, attempt, REASON_EXECUTOR_FAILED, error);
        return;
    }
    attempt_base_report(runner, attempt, REPORT_FINISHED);
    attempt->report.outcome = outcome;
    attempt->report.reason = reason;
    attempt->report.retry = CHRONOS_RETRY_NO;
    verdict_set_error(attempt, error);
    queue_finished(runner, attempt);
}

void attempt_drop(struct runner *runner, struct attempt *attempt)
{
    leave_dispatcher(runner, attempt);
    leave_active(runner, attempt);
    attempts_forget(&runner->attempts, attempt);
}

void attempt_give_back(struct runner *runner, struct attempt *attempt, enum reason reason)
{
    leave_dispatcher(runner, attempt);
    const bool is_takeover = attempt->detaching != NULL && attempt->detaching->number > 0;
    attempt_base_report(runner, attempt, is_takeover ? REPORT_DETACHED : REPORT_RELEASED);
    attempt->report.reason = reason;
    verdict_set_error(attempt, "");
    queue_finished(runner, attempt);
}

void attempt_cancel_unstarted(struct runner *runner, struct attempt *attempt, enum reason reason)
{
    if (reason_is_interruption(reason) && !attempt->is_found)
        attempt_give_back(runner, attempt, reason);
    else
        attempt_never_ran(runner, attempt, RUN_CANCELLED, reason, "");
}

bool attempt_write_off(struct runner *runner, struct attempt *attempt, enum run_status outcome, enum reason reason,
                       const char *error)
{
    if (!attempts_write_off(&runner->attempts, attempt))
        return false;
    struct attempt_times times = attempts_times(&runner->attempts, attempt);
    uint64_t now_ns = clock_read_monotonic_ns(runner->config.clock);
    attempt_base_report(runner, attempt, REPORT_FINISHED);
    verdict_without_result(attempt, &times, now_ns, outcome, reason, error);
    keep_output(runner, attempt);
    runner->finished += attempt->check == 0;
    queue_finished(runner, attempt);
    return true;
}

/* --- cancel --- */

/* After a lost lease there is less time: the run must be gone when the lease ends. */
int64_t grace_of(const struct runner *runner, enum reason reason)
{
    int64_t grace = runner->config.grace_ms, half = runner->config.lease_ms / 2;
    return reason == REASON_NODE_LOSS && half > 0 && half < grace ? half : grace;
}

/* Only its executor knows when the work has ended, so there is no last deadline. */
static void cancel_detaching(struct runner *runner, struct attempt *attempt, enum reason reason)
{
    if (reason == REASON_SHUTDOWN || reason == REASON_NODE_LOSS)
        attempt_detach(runner, attempt, reason);
    if (attempt->phase > ATTEMPT_RUNNING || attempt->cancel != REASON_NONE || reason == REASON_SHUTDOWN ||
        reason == REASON_NODE_LOSS)
        return;
    attempt->cancel = reason;
    deadline_clear(runner, attempt);
    if (attempt->detaching->number == 0 && dispatcher_take_back(attempt->dispatcher, attempt))
        attempt_never_ran(runner, attempt, RUN_CANCELLED, reason, "");
    else if (attempt->phase == ATTEMPT_RUNNING) /* otherwise attempt_started sends it */
        send_cancel(runner, attempt);
}

static void cancel_once(struct runner *runner, struct attempt *attempt, enum reason reason)
{
    if (attempt->phase > ATTEMPT_RUNNING || attempt->cancel != REASON_NONE)
        return; /* the first reason and its deadline stay */
    attempt->cancel = reason;
    if (dispatcher_take_back(attempt->dispatcher, attempt)) {
        attempt_cancel_unstarted(runner, attempt, reason);
        return;
    }
    send_cancel(runner, attempt);
    deadline_set(runner, attempt, runner_now_ms(runner) + grace_of(runner, reason) + runner->write_off_ms, true);
}

void attempt_cancel(struct runner *runner, struct attempt *attempt, enum reason reason)
{
    if (attempt->detaching != NULL) {
        cancel_detaching(runner, attempt, reason);
        return;
    }
    cancel_once(runner, attempt, reason);
    if (reason == REASON_NODE_LOSS)
        overdue_end_with_lease(runner, attempt);
}

static void disown_detaching(struct runner *runner, struct attempt *attempt)
{
    if (dispatcher_take_back(attempt->dispatcher, attempt))
        leave_dispatcher(runner, attempt);
    else if (attempts_write_off(&runner->attempts, attempt))
        dispatcher_detach(attempt->dispatcher, attempt->token);
    instances_watch(runner);
    leave_active(runner, attempt);
    detach_forget(runner, attempt);
}

/* A run of `placement: all` is repeated nowhere, so nothing is gained by ending it. */
static bool may_go_on(const struct attempt *attempt)
{
    const bool is_harmless = attempt->outlives_lease || (attempt->is_bound && attempt->pinned);
    return is_harmless && attempt->cancel == REASON_NONE;
}

static void say_disowned(const struct attempt *attempt, bool goes_on)
{
    const char *event = "the cluster counts a run of this node as lost: cancelling it";
    if (goes_on && attempt->outlives_lease)
        event =
            "the cluster counts a run of this node as lost: it continues because of on_lease_loss, but its result may be ignored";
    else if (goes_on)
        event =
            "the cluster counts a run of this node as lost: it continues because no node repeats it, but its result is ignored";
    LOG_WARN(event, LOG_STRING("job", attempt->job_name), LOG_U64("attempt", attempt->number));
}

/* It stays until its processes have ended, so that it can hold up other runs, and so that its output is stored. */
static void disown_running(struct runner *runner, struct attempt *attempt)
{
    if (attempt->given_up)
        return;

    attempt->given_up = true;
    if (attempts_times(&runner->attempts, attempt).completed)
        return;
    say_disowned(attempt, may_go_on(attempt));
    if (!may_go_on(attempt))
        attempt_cancel(runner, attempt, REASON_NODE_LOSS);
}

void attempt_disown(struct runner *runner, struct attempt *attempt)
{
    if (attempt->is_carried && runner->reattaching.is_pending)
        return; /* see reattach.h */
    if (attempt->phase > ATTEMPT_RUNNING)
        return; /* the end is already reported, and the result will arrive */
    if (attempt->tried != NULL) {
        attempt_cancel(runner, attempt, REASON_NODE_LOSS);
        return;
    }
    if (attempt->detaching != NULL) {
        disown_detaching(runner, attempt);
        return;
    }
    runner->may_have_given_up = true;
    if (attempt->is_supervised && attempt->phase == ATTEMPT_RUNNING) {
        disown_running(runner, attempt);
        return;
    }
    if (dispatcher_can_abandon(attempt) && attempts_times(&runner->attempts, attempt).called) {
        deferred_recall(runner, attempt, REASON_NODE_LOSS);
        disown_running(runner, attempt);
        return;
    }
    bool goes_on = may_go_on(attempt);
    if (goes_on && attempt->given_up)
        return;
    bool begun = !dispatcher_take_back(attempt->dispatcher, attempt);
    deferred_recall(runner, attempt, REASON_NODE_LOSS);
    if (!attempt->needs_claim) /* otherwise its run has only moved */
        say_disowned(attempt, goes_on && begun && !attempt->is_deferred);
    attempt->given_up = true;
    if (goes_on && begun)
        return;
    if (!begun) {
        leave_dispatcher(runner, attempt);
    } else if (attempts_write_off(&runner->attempts, attempt)) {
        dispatcher_cancel(attempt->dispatcher, attempt->token, verdict_cancel_reason(REASON_NODE_LOSS),
                          grace_of(runner, REASON_NODE_LOSS));
        instances_watch(runner);
    }
    leave_active(runner, attempt);
    attempts_forget(&runner->attempts, attempt);
}
