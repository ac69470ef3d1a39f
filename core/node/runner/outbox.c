/* Keeps the end of a run, or that it never started, until the cluster knows it: after its next start the node sends
 * what is in the outbox. Usually the cluster knows it within milliseconds, so only what takes longer than usual or is
 * refused is stored. Storing all would nearly double the syncs of a busy node. */
#include "lib/base/codec.h"
#include "lib/base/timer.h"
#include "node/runner/runner_internal.h"

enum { EXPECTED_MS_MIN = 10, EXPECTED_MS_MAX = 50, FLUSH_BYTES = 1 << 20 };

/* On a slow disk, a row of the outbox would be durable no sooner than the commit, and would delay the log. */
static uint64_t expected_ms(const struct runner *runner)
{
    const uint64_t ms = 2 * runner->reports.usual_commit_us / 1000;
    return ms < EXPECTED_MS_MIN ? EXPECTED_MS_MIN : ms < EXPECTED_MS_MAX ? ms : EXPECTED_MS_MAX;
}

void outbox_note_commit(struct runner *runner, const struct report_batch *batch)
{
    const uint64_t ms = timer_now_ms(runner->config.loop) - batch->sent_ms;
    uint64_t *usual_us = &runner->reports.usual_commit_us;
    *usual_us = (7 * *usual_us + 1000 * (ms < EXPECTED_MS_MAX ? ms : EXPECTED_MS_MAX)) / 8;
}

/* Stores what was added. */
static void flush(struct runner *runner)
{
    local_writer_put_outbox(runner->writer, &runner->reports.outbox_rows);
}

/* No effect for a running attempt, a stored report, or an attempt that was given up. */
static void add(struct runner *runner, struct attempt *attempt)
{
    struct reports *reports = &runner->reports;
    if (attempt->phase != ATTEMPT_FINISHED || attempt->is_outboxed || attempt_holds_report(attempt))
        return;
    if (attempt->detaching != NULL && attempt->detaching->stored.size > 0)
        return; /* the node that attaches gets the result again, and then releases the work */
    if (attempt->report.long_values.size > 0 && !attempt->are_long_values_stored)
        return; /* the report would name a list that nobody has */
    buffer_clear(&reports->command);
    buffer_clear(&reports->row);
    report_encode(&attempt->report, 1, &reports->command);
    local_outbox_row(buffer_bytes(&reports->command), &reports->row);
    if (reports->command.failed != STATUS_OK || reports->row.failed != STATUS_OK)
        return; /* without memory the report is only sent */
    struct local_key key = local_key(&attempt->execution, attempt->number);
    buffer_append(&reports->outbox_rows, key.bytes, sizeof key.bytes);
    put_blob(&reports->outbox_rows, reports->row.data, reports->row.size);
    attempt->is_outboxed = true;
    if (reports->outbox_rows.size >= FLUSH_BYTES)
        flush(runner);
}

static void add_batch(struct runner *runner, struct report_batch *batch)
{
    for (uint32_t i = 0; i < batch->count && !batch->is_outboxed; i++) {
        struct attempt *attempt = attempts_by_token(&runner->attempts, batch->items[i].token);
        if (attempt != NULL)
            add(runner, attempt);
    }
    batch->is_outboxed = true;
}

static void on_due(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    const uint64_t now_ms = timer_now_ms(runner->config.loop);
    uint64_t next_ms = UINT64_MAX;
    uint32_t cursor = 0;
    struct report_batch *batch;
    while ((batch = map_next(&runner->reports.in_flight, &cursor)) != NULL) {
        const uint64_t due_ms = batch->sent_ms + expected_ms(runner);
        if (due_ms <= now_ms)
            add_batch(runner, batch);
        else if (due_ms < next_ms)
            next_ms = due_ms;
    }
    flush(runner);
    if (next_ms != UINT64_MAX)
        timer_start(timer, on_due, next_ms - now_ms, 0);
}

void outbox_watch(struct runner *runner, struct report_batch *batch)
{
    batch->sent_ms = timer_now_ms(runner->config.loop);
    if (runner->handles != NULL && !uv_is_active((uv_handle_t *)&runner->handles->outbox))
        timer_start(&runner->handles->outbox, on_due, expected_ms(runner), 0);
}

void outbox_keep_all(struct runner *runner)
{
    uint32_t cursor = 0;
    struct report_batch *batch;
    while ((batch = map_next(&runner->reports.in_flight, &cursor)) != NULL)
        add_batch(runner, batch);
    for (struct attempt *attempt = runner->reports.head; attempt != NULL; attempt = attempt->next_report)
        add(runner, attempt);
    flush(runner);
}
