/* Sends the signals of a cancellation, and ends the grace period and the wait for output. */
#include <errno.h>
#include <signal.h>

#include "supervisor_internal.h"

static void send_signal(struct supervisor *s, struct run *run)
{
    struct guardian_request request = {
        .token = run->token,
        .kind = run->cancel_reason == CHRONOS_CANCEL_TIMEOUT ? GUARDIAN_SIGNAL_HUNG : GUARDIAN_SIGNAL,
        .signal = (uint32_t)run->pending_signal};
    int failed = guardian_send(&s->guardian, &request, NULL, 0);

    if (failed == EAGAIN) {
        s->send_blocked = true; /* the signal stays pending */
        return;
    }
    run_list_remove(supervisor_list_of(s, run), run);
    run->pending_signal = 0; /* after another error the guardian and its runs have gone */
    run_list_append(supervisor_list_of(s, run), run);
}

void run_cancel(struct supervisor *s, struct run *run, int32_t reason, uint64_t grace_ms)
{
    int64_t kill_at = supervisor_now_ns(s) + (int64_t)(grace_ms > 86400000 ? 86400000 : grace_ms) * 1000000;

    if (run->state == RUN_WAITING) {
        run_finish_with(s, run, CHRONOS_OUTCOME_CANCELLED, CHRONOS_RETRY_BY_OUTCOME, "cancelled before it started");
        return;
    }
    if (run->state == RUN_LINGERING || (run->cancel_reason != 0 && run->deadline_ns == 0)) {
        return; /* the run has ended, or SIGKILL is pending */
    }
    if (run->cancel_reason != 0) { /* a repeated cancellation, perhaps with less grace */
        run->deadline_ns = kill_at < run->deadline_ns ? kill_at : run->deadline_ns;
        return;
    }
    run_list_remove(supervisor_list_of(s, run), run);
    run->cancel_reason = reason != 0 ? reason : -1;
    run->was_cancelled_before_exec = run->state == RUN_SPAWNING;
    run->pending_signal = grace_ms == 0 ? SIGKILL : run->job.kill_signal;
    run->deadline_ns = grace_ms == 0 ? 0 : kill_at;
    run_list_append(supervisor_list_of(s, run), run);
    send_signal(s, run);
}

static void check_deadline(struct supervisor *s, struct run *run, int64_t now)
{
    if (run->deadline_ns != 0 && run->deadline_ns <= now) {
        if (run->state == RUN_LINGERING) {
            run_pipe_drain(s, &run->pipes[0]);
            run_pipe_drain(s, &run->pipes[1]);
            run_finish_exited(s, run);
            return;
        }
        run->pending_signal = SIGKILL; /* the grace period has ended */
        run->deadline_ns = 0;
    }
    if (run->pending_signal != 0) {
        send_signal(s, run);
    }
}

void run_check_deadlines(struct supervisor *s)
{
    int64_t now = s->timed.first == NULL ? 0 : supervisor_now_ns(s);

    for (struct run *run = s->timed.first, *next; run != NULL; run = next) {
        next = run->next;
        check_deadline(s, run, now);
    }
}
