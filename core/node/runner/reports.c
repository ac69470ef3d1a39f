/* Sends reports to the cluster, many attempts in one command. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/runner/runner_internal.h"

enum {
    REPORT_FIXED_BYTES = 192, /* size of one report in a command, without its texts */
    OUTBOX_ROWS_MAX = 64 << 20,
    /* Each command costs writes to three stores and several changes of threads, more than the reports in it. So many
     * runs that end soon after each other share one. */
    SPACING_MS = 5,
};

enum status reports_init(struct reports *reports, struct error *err)
{
    *reports = (struct reports){.tail = &reports->head};
    map_init(&reports->in_flight);
    reports->items = calloc(REPORTS_PER_COMMAND, sizeof *reports->items);
    reports->attempts = calloc(REPORTS_PER_COMMAND, sizeof(struct attempt *));
    buffer_init(&reports->command, ENTRY_SIZE_MAX);
    buffer_init(&reports->row, ENTRY_SIZE_MAX);
    buffer_init(&reports->outbox_rows, OUTBOX_ROWS_MAX);
    buffer_init(&reports->outbox_keys, OUTBOX_ROWS_MAX);
    if (reports->items == NULL || reports->attempts == NULL)
        return error_no_memory(err);
    return STATUS_OK;
}

void reports_deinit(struct reports *reports)
{
    uint32_t cursor = 0;
    struct report_batch *batch;
    while ((batch = map_next(&reports->in_flight, &cursor)) != NULL) /* the cluster stopped without an answer */
        free(batch);
    map_deinit(&reports->in_flight);
    free(reports->items);
    free(reports->attempts);
    buffer_deinit(&reports->command);
    buffer_deinit(&reports->row);
    buffer_deinit(&reports->outbox_rows);
    buffer_deinit(&reports->outbox_keys);
}

bool reports_in_flight(const struct runner *runner)
{
    return runner->reports.in_flight.count > 0;
}

bool reports_idle(const struct runner *runner)
{
    return runner->reports.head == NULL && runner->reports.uploads == NULL && !reports_in_flight(runner);
}

static void enqueue(struct reports *reports, struct attempt *attempt)
{
    if (attempt->report_queued)
        return;
    attempt->report_queued = true;
    attempt->next_report = NULL;
    *reports->tail = attempt;
    reports->tail = &attempt->next_report;
}

/* The queue may still have the attempt for the report of its start. */
static void withdraw(struct reports *reports, struct attempt *attempt)
{
    if (!attempt->report_queued)
        return;

    struct attempt **link = &reports->head;
    while (*link != attempt)
        link = &(*link)->next_report;
    *link = attempt->next_report;
    if (*link == NULL)
        reports->tail = link;
    attempt->report_queued = false;
}

void report_queue(struct runner *runner, struct attempt *attempt)
{
    if (attempt_holds_report(attempt)) {
        withdraw(&runner->reports, attempt);
    } else if (attempt->tried == NULL) {
        enqueue(&runner->reports, attempt);
    } else if (attempt->phase == ATTEMPT_FINISHED) {
        attempt->next_report = runner->reports.trials;
        runner->reports.trials = attempt;
    }
    attempts_wake(&runner->attempts); /* the loop sends the collected reports */
}

static struct attempt *unqueue(struct reports *reports)
{
    struct attempt *attempt = reports->head;
    reports->head = attempt->next_report;
    if (reports->head == NULL)
        reports->tail = &reports->head;
    attempt->report_queued = false;
    return attempt;
}

/* --- results --- */

/* No report of the attempt is needed any more: deletes its row in the outbox. */
static void settle(struct runner *runner, struct attempt *attempt)
{
    if (attempt->is_outboxed || attempt->is_kept) {
        struct local_key key = local_key(&attempt->execution, attempt->number);
        buffer_append(&runner->reports.outbox_keys, key.bytes, sizeof key.bytes);
    }
    if (attempt->is_supervised)
        supervised_release(runner, attempt);
    if (attempt->detaching != NULL)
        detach_forget(runner, attempt);
    else
        attempts_forget(&runner->attempts, attempt);
}

static void answered(struct runner *runner, const struct report_batch *batch, enum status status)
{
    for (uint32_t i = 0; i < batch->count; i++) {
        struct attempt *attempt = attempts_by_token(&runner->attempts, batch->items[i].token);
        if (attempt == NULL || attempt->phase == ATTEMPT_GONE || attempt->report.kind != batch->items[i].kind)
            continue; /* the attempt was given up, or there is a newer report */
        if (status != STATUS_OK)
            enqueue(&runner->reports,
                    attempt); /* attempt and session identify the report, so a repetition is harmless */
        else if (attempt->phase == ATTEMPT_FINISHED)
            settle(runner, attempt);
        else if (attempt->detaching != NULL && batch->items[i].kind != REPORT_CLAIM)
            detach_reported(runner, attempt);
    }
    if (status != STATUS_OK)
        outbox_keep_all(runner);
    local_writer_delete_outbox(runner->writer, &runner->reports.outbox_keys);
}

static void on_reported(void *arg, uint64_t number, const struct outcome *outcome)
{
    struct runner *runner = arg;
    struct report_batch *batch = map_remove(&runner->reports.in_flight, &number, sizeof number);
    if (batch == NULL)
        return;
    if (outcome->status != STATUS_OK) {
        LOG_WARN("reports of runs were not committed; they are sent again", LOG_U64("count", batch->count),
                 LOG_STRING("reason", outcome->message));
        retry_later(runner);
    } else {
        outbox_note_commit(runner, batch);
    }
    if (runner->stage < RUNNER_FLUSHING)
        answered(runner, batch, outcome->status);
    free(batch);
    if (runner->reports.has_claims)
        attempts_wake(&runner->attempts); /* the loop sends them */
    drain_step(runner);
}

/* --- sending --- */

static size_t bytes_of(const struct run_report *report)
{
    return REPORT_FIXED_BYTES + report->error.size + report->output_head.size + report->output_tail.size +
           report->outputs.size + report->handle.size + report->cause.size;
}

static bool awaits_upload(const struct attempt *attempt)
{
    return attempt->report.long_values.size > 0 && !attempt->are_long_values_stored;
}

/* Collects the first reports of the queue that fit into one command; they stay in the queue until the cluster has
 * accepted it. */
static uint32_t gather(struct runner *runner)
{
    struct reports *reports = &runner->reports;
    struct attempt *attempt = reports->head;
    size_t bytes = COMMAND_HEADER_SIZE + sizeof(uint32_t);
    uint32_t count = 0;
    while (attempt != NULL && count < REPORTS_PER_COMMAND && !awaits_upload(attempt)) {
        bytes += bytes_of(&attempt->report);
        if (bytes > ENTRY_SIZE_MAX - COMMAND_RAISE_SIZE)
            break;
        reports->attempts[count] = attempt;
        reports->items[count++] = attempt->report;
        attempt = attempt->next_report;
    }
    return count;
}

static struct report_batch *make_batch(struct runner *runner, uint32_t count)
{
    struct reports *reports = &runner->reports;
    struct report_batch *batch = calloc(1, sizeof *batch + count * sizeof batch->items[0]);
    if (batch == NULL)
        return NULL;
    batch->number = ++reports->last_number;
    batch->count = count;
    for (uint32_t i = 0; i < count; i++) {
        batch->items[i].token = reports->attempts[i]->token;
        batch->items[i].kind = reports->items[i].kind;
    }
    if (map_put(&reports->in_flight, &batch->number, sizeof batch->number, batch, NULL) != STATUS_OK) {
        free(batch);
        return NULL;
    }
    return batch;
}

static enum status propose(struct runner *runner, uint32_t count, struct error *err)
{
    struct reports *reports = &runner->reports;
    buffer_clear(&reports->command);
    report_encode(reports->items, count, &reports->command);
    struct report_batch *batch = reports->command.failed == STATUS_OK ? make_batch(runner, count) : NULL;
    if (batch == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for reports");
    enum status status = cluster_propose(runner->cluster, PROPOSE_REPORT, buffer_bytes(&reports->command),
                                         (struct waiter){on_reported, runner, batch->number}, err);
    if (status != STATUS_OK) {
        (void)map_remove(&reports->in_flight, &batch->number, sizeof batch->number);
        free(batch);
        return status;
    }
    outbox_watch(runner, batch);
    return STATUS_OK;
}

/* Removes reports from the head of the queue that are not needed any more, or that need an upload first. */
static void skip_unready(struct runner *runner)
{
    struct reports *reports = &runner->reports;
    while (reports->head != NULL && (reports->head->phase == ATTEMPT_GONE || awaits_upload(reports->head))) {
        struct attempt *attempt = unqueue(reports);
        if (attempt->phase == ATTEMPT_GONE) {
            attempts_reap(&runner->attempts, attempt);
            continue;
        }

        struct attempt **last = &reports->uploads;
        while (*last != NULL)
            last = &(*last)->next_report;
        *last = attempt;
        attempt->next_report = NULL;
        attempt->report_queued = true; /* so nobody frees it */
        attempts_wake(&runner->attempts);
    }
}

static void on_piece(void *arg, bool has_failed)
{
    struct runner *runner = arg;
    if (has_failed)
        retry_later(runner);
    else if (runner->stage < RUNNER_FLUSHING)
        attempts_wake(&runner->attempts);
}

/* Puts the reports back into the queue whose long values the state has. */
static void continue_uploads(struct runner *runner)
{
    struct reports *reports = &runner->reports;
    reports->uploader.wake = on_piece;
    reports->uploader.arg = runner;
    while (reports->uploads != NULL) {
        struct attempt *attempt = reports->uploads;
        struct error err;
        const enum status status = attempt->phase == ATTEMPT_GONE
                                       ? STATUS_OK
                                       : uploader_continue(&reports->uploader, runner->cluster, &attempt->report, &err);
        if (status != STATUS_OK && status != STATUS_BUSY) {
            reports->refused = true;
            retry_later(runner);
        }
        if (status != STATUS_OK)
            return;

        reports->uploads = attempt->next_report;
        attempt->are_long_values_stored = true;
        attempt->report_queued = false;
        enqueue(reports, attempt);
    }
}

static void on_reports_due(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    reports_flush(runner);
    drain_step(runner);
}

/* Starts wait for a claim, and further steps may wait for the end of a step. So these reports wait only for a command
 * that is on its way. */
static bool is_urgent(const struct runner *runner)
{
    const struct attempt *first = runner->reports.head;
    const bool ends_step = first->trigger == TRIGGER_DEPENDENCY && first->phase == ATTEMPT_FINISHED;
    return (ends_step || runner->reports.has_claims) && !reports_in_flight(runner);
}

/* True: the last command was just sent, and the timer sends the next one. */
static bool is_too_soon(struct runner *runner)
{
    uint64_t now_ms = timer_now_ms(runner->config.loop), next_ms = runner->reports.sent_ms + SPACING_MS;
    if (runner->handles == NULL || runner->reports.sent_ms == 0 || now_ms >= next_ms || is_urgent(runner))
        return false;
    if (!uv_is_active((uv_handle_t *)&runner->handles->reports))
        timer_start(&runner->handles->reports, on_reports_due, next_ms - now_ms, 0);
    return true;
}

void reports_flush(struct runner *runner)
{
    struct reports *reports = &runner->reports;
    struct error err;
    trials_report(runner);
    claims_fill_windows(runner);
    if (runner->cluster != NULL)
        continue_uploads(runner);
    if (runner->cluster == NULL || reports->head == NULL || runner->reattaching.is_pending || is_too_soon(runner))
        return;
    reports->refused = reports->has_claims = false;
    for (;;) {
        skip_unready(runner);
        uint32_t count = gather(runner);
        if (count == 0)
            return;
        if (propose(runner, count, &err) != STATUS_OK) {
            reports->refused = true;
            outbox_keep_all(runner);
            LOG_DEBUG("reports of runs wait", LOG_U64("count", count), LOG_ERROR_FIELD(&err));
            retry_later(runner);
            return;
        }
        reports->sent_ms = timer_now_ms(runner->config.loop);
        for (uint32_t i = 0; i < count; i++) {
            struct attempt *attempt = unqueue(reports);
            if (attempt->phase == ATTEMPT_GONE)
                attempts_reap(&runner->attempts, attempt);
        }
    }
}

static void on_ignored(void *arg, uint64_t token, const struct outcome *outcome)
{
    (void)arg;
    (void)token;
    (void)outcome;
}

void report_give_back_unknown(struct runner *runner, const struct open_run *run)
{
    struct error err;
    struct run_report report = {.execution = run->execution,
                                .attempt = run->attempt,
                                .session = run->session,
                                .kind = detach_is_takeover(run) ? REPORT_DETACHED : REPORT_RELEASED,
                                .attachment = (uint32_t)run->extras.attachment.number,
                                .reason = REASON_CAPACITY,
                                .outcome = RUN_FAILED,
                                .exit_code = -1};
    struct buffer *command = &runner->reports.command;
    buffer_clear(command);
    report_encode(&report, 1, command);
    if (command->failed != STATUS_OK || cluster_propose(runner->cluster, PROPOSE_REPORT, buffer_bytes(command),
                                                        (struct waiter){on_ignored, NULL, 0}, &err) != STATUS_OK)
        LOG_ERROR("a run can be neither started nor given back; it waits until this node starts again",
                  LOG_STRING("job", run->job_name));
}

/* --- retry --- */

void retry_later(struct runner *runner)
{
    if (runner->handles != NULL && !uv_is_active((uv_handle_t *)&runner->handles->retry))
        timer_start(&runner->handles->retry, on_retry, REPORT_RETRY_MS, 0);
}

void on_retry(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    replay_go_on(runner);
    strikes_flush(runner);
    announce(runner);
    reports_flush(runner);
    drain_step(runner);
}
