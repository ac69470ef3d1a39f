#include "node/runner/jobs_file/hooks.h"

#include "node/runner/runner_internal.h"

void runner_set_hooks(struct runner *runner, struct runner_hooks hooks)
{
    runner->hooks = hooks;
}

bool hooks_hold(struct runner *runner, const struct open_run *run)
{
    const bool would_start = run->cancel == REASON_NONE && runner->stage == RUNNER_OPEN;
    if (runner->hooks.holds == NULL || !would_start)
        return false;

    const bool is_held = runner->hooks.holds(runner->hooks.arg, run);
    runner->has_held_starts |= is_held;
    return is_held;
}

void hooks_note_end(struct runner *runner, const struct state_change *change)
{
    if (runner->hooks.ended == NULL)
        return;

    runner->hooks.ended(runner->hooks.arg, change);
    if (change->was_open)
        given_up_note_end(runner); /* looks at all held runs again */
}

static bool is_work(const struct attempt *attempt, bool detachable)
{
    if (attempt == NULL || attempt->phase > ATTEMPT_RUNNING)
        return false;
    return attempt->trigger != TRIGGER_NOTIFICATION && (detachable || attempt->detaching == NULL);
}

bool runner_has_work(const struct runner *runner, bool detachable)
{
    for (uint32_t i = 0; i < runner->attempts.capacity; i++)
        if (is_work(runner->attempts.slots[i], detachable))
            return true;
    return false;
}

void runner_cancel_work(struct runner *runner)
{
    deferred_recall_all(runner, REASON_SHUTDOWN);
    for (uint32_t i = 0; i < runner->attempts.capacity; i++)
        if (is_work(runner->attempts.slots[i], false))
            attempt_cancel(runner, runner->attempts.slots[i], REASON_SHUTDOWN);
}

void runner_end_wait(struct runner *runner)
{
    runner->drain.cancel_at_ms = runner_now_ms(runner);
}

bool runner_has_reported(const struct runner *runner)
{
    return reports_idle(runner);
}
