/* Cancelled runs that an isolated executor does not end. Only the end of their process stops such work, so the attempt
 * stays RUNNING until then, and keeps its locks and its place. The process gets no new runs, and is killed when its
 * other runs have ended. */
#include "node/runner/runner_internal.h"

static void report_overdue(struct runner *runner, struct attempt *attempt)
{
    if (attempt->phase != ATTEMPT_RUNNING || attempt->report.kind == REPORT_OVERDUE)
        return;

    attempt->report.kind = REPORT_OVERDUE;
    attempt->report.reason = attempt->cancel;
    report_queue(runner, attempt);
}

/* They may wait for the very connection that the overdue run holds, and they have no timeout meanwhile. */
static void recall_deferred(struct runner *runner, const struct dispatcher *dispatcher)
{
    for (uint32_t i = 0; i < runner->attempts.capacity; i++) {
        struct attempt *attempt = runner->attempts.slots[i];
        if (attempt != NULL && attempt->dispatcher == dispatcher)
            deferred_recall(runner, attempt, REASON_EXECUTOR_FAILED);
    }
}

void overdue_abandon(struct runner *runner, struct attempt *attempt)
{
    const bool was_abandoned = attempt->is_abandoned;
    const enum abandon_result result = dispatcher_abandon(attempt, attempt->ends_with_lease);
    if (result == ABANDON_WAITS)
        recall_deferred(runner, attempt->dispatcher);

    /* If the process ends now, the run's result is the alert. A process in the kernel can outlast even SIGKILL. */
    if (result == ABANDON_WAITS || (was_abandoned && result == ABANDON_KILLS))
        report_overdue(runner, attempt);
    else
        deadline_set(runner, attempt, runner_now_ms(runner) + runner->write_off_ms, true);
}

void overdue_end_with_lease(struct runner *runner, struct attempt *attempt)
{
    const bool is_working = attempt->phase <= ATTEMPT_RUNNING && dispatcher_can_abandon(attempt);
    if (!is_working || attempt->ends_with_lease)
        return;

    attempt->ends_with_lease = true;
    const int64_t at_ms = runner_now_ms(runner) + grace_of(runner, REASON_NODE_LOSS) + LEASE_MARGIN_MS / 2;
    if (attempt->deadline.position == 0 || at_ms < attempt->deadline.key)
        deadline_set(runner, attempt, at_ms, true);
}
