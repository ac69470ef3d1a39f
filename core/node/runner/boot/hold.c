#include "node/runner/boot/hold.h"

#include "lib/base/cleanup.h"
#include "lib/base/timer.h"
#include "node/runner/jobs_file/held.h"
#include "node/runner/runner_internal.h"

enum { PUNCTUAL_WINDOW_MAX_MS = 60 * 1000 };

static void on_look(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    boot_wait_look(&runner->boot);
    if (runner->boot.is_booting)
        return;

    (void)uv_timer_stop(timer); /* cannot fail */
    held_review(runner);
}

void boot_hold_begin(struct runner *runner)
{
    runner->boot = boot_wait_begin();
    if (runner->boot.is_booting)
        timer_start(&runner->handles->boot, on_look, BOOT_LOOK_MS, BOOT_LOOK_MS);
}

bool boot_holds(struct runner *runner, const struct open_run *run)
{
    const bool would_start = run->cancel == REASON_NONE && runner->stage == RUNNER_OPEN && !detach_is_takeover(run);
    if (!would_start || run->trigger == TRIGGER_NOTIFICATION)
        return false;
    if (!boot_wait_holds(&runner->boot, run->trigger == TRIGGER_CATCHUP ? 0 : run->scheduled_ms))
        return false;

    runner->has_held_starts = runner->has_held_for_boot = true;
    held_report(runner, run, REASON_BOOTING);
    return true;
}

bool boot_outlasted_window(const struct runner *runner, const struct open_run *run)
{
    const bool is_due_time = run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP;
    const bool has_waited_unstarted = run->reason == REASON_BOOTING && run->history_count == 0;
    if (!is_due_time || !has_waited_unstarted)
        return false;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_spec spec;
    struct error ignored; /* the start of the run reports it */
    if (state_view_begin(cluster_state(runner->cluster), &view, &ignored) != STATUS_OK)
        return false;
    if (state_get_spec(&view, run->serial, &spec, &ignored) != STATUS_OK)
        return false;

    const int64_t window_ms = spec.catchup_window_ms;
    const bool is_punctual = window_ms > 0 && window_ms <= PUNCTUAL_WINDOW_MAX_MS;
    return is_punctual && cluster_wall_ms(runner->cluster) - run->scheduled_ms > window_ms;
}
