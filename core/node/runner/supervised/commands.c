/* The node's copy of an attempt that a supervisor has. The supervisor masks its output and judges its result. */
#include "exec/supervisor/report_record.h"
#include "lib/base/cleanup.h"
#include "lib/base/time_order.h"
#include "node/runner/supervised/supervised_internal.h"

/* --- orders --- */

void supervised_start(struct runner *runner, struct attempt *attempt)
{
    const bool is_wanted = attempt->phase == ATTEMPT_QUEUED && attempt->cancel == REASON_NONE && !attempt->given_up;
    if (is_wanted && supervisors_take(runner, attempt->dispatcher)) {
        struct supervisor_link *link = runner->supervisors->current;
        supervisor_share_lease(link);
        supervisor_link_take_order(link, &attempt->order);
        attempt->supervisor = link;
        link->attempts++;
        attempt_started(runner, attempt);
        return;
    }

    attempts_end(&runner->attempts, attempt);
    if (attempt->phase != ATTEMPT_QUEUED)
        attempt_started(runner, attempt); /* it only leaves the dispatcher */
    else if (is_wanted)
        attempt_give_back(runner, attempt, REASON_EXECUTOR_FAILED);
    else
        attempt_cancel_unstarted(runner, attempt, attempt->cancel != REASON_NONE ? attempt->cancel : REASON_NODE_LOSS);
}

void supervised_cancel(const struct attempt *attempt, int64_t grace_ms)
{
    struct buffer *out = supervisor_link_orders(attempt->supervisor);
    const size_t message = message_begin(out, ORDER_CANCEL);
    key_put(out, attempt);
    put_u8(out, (uint8_t)attempt->cancel);
    put_i64(out, grace_ms);
    message_end(out, message);
}

void supervised_release(struct runner *runner, struct attempt *attempt)
{
    struct supervisor_link *link = attempt->supervisor;
    attempts_end(&runner->attempts, attempt); /* the node may have stopped waiting for it */

    const bool is_orphan = link != NULL ? link->is_lost : attempt->has_run_files;
    if (is_orphan && runner->supervisors != NULL) {
        const struct run_file_name name = run_file_name_of(attempt);
        run_files_remove(runner->supervisors->folder, &name);
    }
    if (link == NULL)
        return;

    struct buffer *out = supervisor_link_orders(link);
    const size_t message = message_begin(out, ORDER_FORGET);
    key_put(out, attempt);
    message_end(out, message);
    attempt->supervisor = NULL;
    link->attempts--;
}

/* --- attempts of earlier processes --- */

struct attempt *supervised_adopt(struct runner *runner, struct reader *identity)
{
    struct attempt *attempt;
    struct error ignored; /* the leader closes the attempt as lost */
    if (identity_take(identity, &runner->attempts, &attempt, &ignored) != STATUS_OK)
        return NULL;

    attempt->dispatcher = runner->supervisors->shell;
    attempt->is_supervised = true;
    attempt->is_found = true;
    attempt->is_carried = true;
    runner->active++;
    runner->reattaching.is_pending = true;

    /* Its supervisor has the timeout, so the attempt needs none here. */
    attempts_call_begins(&runner->attempts, attempt);
    attempt_started(runner, attempt);
    return attempt;
}

/* --- results --- */

static bool has_result(struct runner *runner, const struct attempt *attempt)
{
    return attempt->phase != ATTEMPT_RUNNING || attempts_times(&runner->attempts, attempt).completed;
}

/* False: the record is damaged. */
static bool end_with_record(struct runner *runner, struct attempt *attempt, struct bytes record)
{
    struct reader fields = reader_of(record.data, record.size);
    struct run_report report;
    bool needs_store;
    if (!report_record_take(&fields, &report, &needs_store))
        return false;

    buffer_init(&attempt->result_record, RUN_STATE_MAX);
    buffer_append(&attempt->result_record, record.data, record.size);
    if (attempt->result_record.failed != STATUS_OK)
        return false;
    attempts_end(&runner->attempts, attempt);
    return true;
}

static void copy_text(struct bytes text, char *out, size_t out_size)
{
    const size_t size = utf8_cut(text.data, text.size, out_size - 1);
    if (size > 0)
        memcpy(out, text.data, size);
    out[size] = '\0';
}

void supervised_take_report(struct runner *runner, struct attempt *attempt)
{
    struct run_report *report = &attempt->report;
    struct reader fields = reader_of(attempt->result_record.data, attempt->result_record.size);
    bool needs_store;
    (void)!report_record_take(&fields, report, &needs_store); /* end_with_record has checked it */

    copy_text(report->error, attempt->message, sizeof attempt->message);
    copy_text(report->cause, attempt->cause, sizeof attempt->cause);
    report->cause = (struct bytes){attempt->cause, strlen(attempt->cause)};

    struct capture *capture = attempts_capture(&runner->attempts, attempt);
    if (capture != NULL)
        capture_close_copy(capture, report->output_bytes, (struct bytes){NULL, 0});
    capture_unref(capture);
}

/* `capture` is closed; NULL: there is no output. */
static void end_as_lost(struct runner *runner, struct attempt *attempt, struct capture *capture, enum reason reason,
                        const char *error)
{
    const int64_t started_ms = attempts_times(&runner->attempts, attempt).started_ms;
    struct run_report report = {.execution = attempt->execution,
                                .attempt = attempt->number,
                                .started_ms = started_ms,
                                .duration_ms = later(clock_read_wall_ms(runner->config.clock) - started_ms, 0),
                                .outcome = RUN_LOST,
                                .reason = reason,
                                .exit_code = -1,
                                .error = {error, strlen(error)}};
    if (capture != NULL)
        capture_report(capture, runner->config.replicated_output_bytes, true, &report);

    auto_buffer struct buffer record = {.limit = RUN_STATE_MAX};
    report_record_put(&report, false, &record);
    if (end_with_record(runner, attempt, buffer_bytes(&record)))
        return;

    /* Without memory, the report lacks the output. */
    attempt->result = (struct chronos_result){.outcome = CHRONOS_OUTCOME_LOST, .exit_code = -1};
    attempts_end(&runner->attempts, attempt);
}

void supervised_end_from_files(struct runner *runner, struct attempt *attempt, enum reason reason, const char *error)
{
    attempt->has_run_files = true;
    if (has_result(runner, attempt))
        return;

    const int folder = runner->supervisors->folder;
    const struct run_file_name name = run_file_name_of(attempt);
    auto_buffer struct buffer memory = {.size = 0};
    struct run_state state;
    if (!run_state_read(folder, &name, &memory, &state))
        state = (struct run_state){.output_bytes = 0};

    struct capture *capture = attempts_open_capture(&runner->attempts, attempt);
    if (capture != NULL)
        run_output_read(folder, &name, capture);

    if (state.result.size > 0 && end_with_record(runner, attempt, state.result)) {
        attempt->has_dropped_output = capture == NULL || capture_total(capture) != state.text_bytes;
    } else {
        if (capture != NULL)
            capture_close_copy(capture, state.output_bytes, state.rest);
        end_as_lost(runner, attempt, capture, reason, error);
    }
    capture_unref(capture);
}

/* --- the messages of a supervisor --- */

static bool take_output(struct runner *runner, struct attempt *attempt, struct bytes stream)
{
    struct capture *capture = attempts_open_capture(&runner->attempts, attempt);
    attempt->has_dropped_output |= capture == NULL;
    if (attempt->has_dropped_output) {
        capture_unref(capture);
        return true;
    }

    struct error ignored; /* the log says that the supervisor is lost */
    const enum status status =
        output_stream_read(&attempt->stream, stream, CAPTURED_OUTPUT_MAX + CAPTURE_GAP_LINE_MAX, capture, &ignored);
    capture_unref(capture);
    return status == STATUS_OK;
}

static bool take_recent(struct runner *runner, const struct attempt *attempt, struct bytes data, struct reader *rest)
{
    const uint64_t end = take_u64(rest);
    if (rest->failed || end < data.size)
        return false;

    struct capture *capture = attempts_capture(&runner->attempts, attempt);
    if (capture != NULL)
        capture_copy_recent(capture, end - data.size, data);
    capture_unref(capture);
    return true;
}

bool supervised_take_news(struct supervisor_link *link, struct wire_frame *frame)
{
    struct runner *runner = link->runner;
    const enum supervisor_message kind = (enum supervisor_message)frame->kind;
    if (kind == NEWS_RUN) {
        struct attempt *adopted = supervised_adopt(runner, &frame->body);
        if (adopted == NULL)
            return false;
        adopted->supervisor = link;
        link->attempts++;
        return true;
    }
    if (kind == NEWS_SPAWNED) {
        const struct attempt *spawned = key_take(&frame->body, &runner->attempts);
        if (spawned != NULL)
            attempts_note_spawn(&runner->attempts, spawned->dispatcher, spawned->token);
        return true;
    }
    if (kind != NEWS_OUTPUT && kind != NEWS_RECENT && kind != NEWS_ENDED)
        return true;

    struct attempt *attempt = key_take(&frame->body, &runner->attempts);
    const struct bytes data = take_blob(&frame->body);
    if (frame->body.failed)
        return false;
    if (attempt == NULL || attempt->supervisor != link || has_result(runner, attempt))
        return true; /* the node has stopped waiting for it */
    if (kind == NEWS_RECENT)
        return take_recent(runner, attempt, data, &frame->body);
    return kind == NEWS_OUTPUT ? take_output(runner, attempt, data) : end_with_record(runner, attempt, data);
}
