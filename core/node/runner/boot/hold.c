#include "node/runner/boot/hold.h"

#include "lib/base/timer.h"
#include "node/runner/jobs_file/held.h"
#include "node/runner/runner_internal.h"
#include "state/level.h"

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
    if (cluster_feature_level(runner->cluster) >= LEVEL_MACHINES)
        held_report(runner, run, REASON_BOOTING);
    return true;
}
