#include <assert.h>

#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/runner/runner_internal.h"

#define attempt_of(node) ((struct attempt *)((char *)(node)-offsetof(struct attempt, deadline)))

static void arm(struct runner *runner)
{
    const struct heap_node *next = heap_peek(&runner->deadlines);
    if (runner->handles == NULL)
        return;
    if (next == NULL) {
        (void)uv_timer_stop(&runner->handles->deadlines); /* cannot fail */
        return;
    }
    int64_t delay = next->key - runner_now_ms(runner);
    uv_update_time(runner->config.loop); /* the timer counts from the loop's time, which may be old */
    /* Cannot fail. */
    timer_start(&runner->handles->deadlines, on_deadlines, delay > 0 ? (uint64_t)delay : 0, 0);
}

void deadline_set(struct runner *runner, struct attempt *attempt, int64_t at_ms, bool last)
{
    attempt->deadline_is_last = last;
    if (heap_set(&runner->deadlines, &attempt->deadline, at_ms) != STATUS_OK) {
        LOG_ERROR("out of memory: a run has no timeout", LOG_STRING("job", attempt->job_name));
        return;
    }
    if (heap_peek(&runner->deadlines) == &attempt->deadline)
        arm(runner);
}

void deadline_clear(struct runner *runner, struct attempt *attempt)
{
    heap_remove(&runner->deadlines, &attempt->deadline); /* the timer may fire once without need */
    (void)runner;
}

static void time_out(struct runner *runner, struct attempt *attempt)
{
    static const char too_long[] = VERDICT_NOT_ENDED;
    assert(attempt->phase == ATTEMPT_QUEUED || attempt->phase == ATTEMPT_RUNNING);
    if (!attempt->deadline_is_last) {
        attempt_cancel(runner, attempt, REASON_TIMEOUT);
        return;
    }
    const struct plugin_component *component = dispatcher_component(attempt->dispatcher);
    if (!attempt->is_abandoned)
        LOG_WARN("gave up waiting for a run", LOG_STRING("job", attempt->job_name),
                 LOG_STRING("executor", component->id), LOG_STRING("plugin", component->plugin_name),
                 LOG_STRING("function", "complete"), LOG_STRING("reason", too_long));
    if (dispatcher_can_abandon(attempt)) {
        overdue_abandon(runner, attempt);
        return;
    }
    (void)attempt_write_off(runner, attempt, attempt->cancel == REASON_TIMEOUT ? RUN_TIMEOUT : RUN_CANCELLED,
                            attempt->cancel, too_long); /* false: the attempt has just ended */
}

void on_deadlines(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    int64_t now = runner_now_ms(runner);
    struct heap_node *next;
    while ((next = heap_peek(&runner->deadlines)) != NULL && next->key <= now) {
        struct attempt *attempt = attempt_of(next);
        heap_remove(&runner->deadlines, next);
        if (attempt->phase == ATTEMPT_FINISHED) /* see attempt_holds_report */
            report_queue(runner, attempt);
        else
            time_out(runner, attempt);
    }
    arm(runner);
    reports_flush(runner);
    drain_step(runner);
}
