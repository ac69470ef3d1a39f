#include "exec/supervisor/watch.h"

#include "exec/attempt/dispatcher.h"
#include "exec/attempt/verdict.h"
#include "lib/base/system_clock.h"
#include "lib/base/time_order.h"

enum {
    KILL_MARGIN_MS = 100, /* the processes are killed so long before the lease ends */
    NS_PER_MS = 1000000,
};

static uint64_t boot_ns(void *arg)
{
    (void)arg;
    return clock_boot_ns();
}

struct clock watch_clock(void)
{
    return (struct clock){.wall_ms = clock_system.wall_ms, .monotonic_ns = boot_ns};
}

bool watch_has_ended(const struct attempt_watch *watch)
{
    return watch->attempt->phase == ATTEMPT_FINISHED;
}

void watch_end(struct attempt_watch *watch, enum run_status outcome, enum reason reason, const char *error)
{
    const bool is_open = attempts_write_off(watch->attempts, watch->attempt);
    const struct attempt_times times = attempts_times(watch->attempts, watch->attempt);
    if (is_open)
        verdict_without_result(watch->attempt, &times, clock_boot_ns(), outcome, reason, error);
    else
        verdict_of_result(watch->attempt, &times);
    attempt_move(watch->attempt, ATTEMPT_FINISHED);
}

static void end_cancelled(struct attempt_watch *watch, const char *error)
{
    const enum reason reason = watch->attempt->cancel;
    watch_end(watch, reason == REASON_TIMEOUT ? RUN_TIMEOUT : RUN_CANCELLED, reason, error);
}

void watch_cancel(struct attempt_watch *watch, enum reason reason, int64_t grace_ms)
{
    struct attempt *attempt = watch->attempt;
    const int64_t kill_ms = clock_boot_ms() + grace_ms;
    const bool is_killed_sooner = attempt->cancel != REASON_NONE && kill_ms >= watch->kill_ms;
    attempt->ends_with_lease |= reason == REASON_NODE_LOSS;
    if (watch_has_ended(watch) || is_killed_sooner)
        return;

    if (attempt->cancel == REASON_NONE)
        attempt->cancel = reason;
    watch->kill_ms = kill_ms;

    const bool has_begun = attempt->dispatcher != NULL && !dispatcher_take_back(attempt->dispatcher, attempt);
    if (has_begun) {
        dispatcher_cancel(attempt->dispatcher, attempt->token, verdict_cancel_reason(attempt->cancel), grace_ms);
        return;
    }
    attempt->in_dispatcher = false;
    end_cancelled(watch, attempt->cancel == REASON_TIMEOUT ? "timed out before it started" : "");
}

int64_t watch_lease(struct attempt_watch *watch, int64_t until_ms)
{
    if (until_ms == LEASE_WITHOUT_END || !attempt_needs_lease(watch->attempt))
        return INT64_MAX;

    const int64_t kill_ms = until_ms + watch->attempt->lease_extra_ms - KILL_MARGIN_MS;
    const int64_t left_ms = kill_ms - clock_boot_ms();
    if (left_ms > watch->lease_grace_ms)
        return kill_ms - watch->lease_grace_ms;

    watch_cancel(watch, REASON_NODE_LOSS, later(left_ms, 0));
    return INT64_MAX;
}

/* Kills the process of an isolated plugin that does not end its cancelled run. The attempt then completes by itself,
 * so no result frees its locks while it works. Returns as watch_timeout. */
static int64_t watch_process(struct attempt_watch *watch)
{
    const int64_t at_ms = watch->kill_ms + (watch->attempt->ends_with_lease ? 0 : WRITE_OFF_MS);
    if (watch_has_ended(watch) || clock_boot_ms() < at_ms)
        return at_ms;

    const enum abandon_result result = dispatcher_abandon(watch->attempt, true);
    return result == ABANDON_UNKNOWN ? clock_boot_ms() + KILL_MARGIN_MS : INT64_MAX;
}

int64_t watch_timeout(struct attempt_watch *watch, const struct attempt_times *times)
{
    const struct attempt *attempt = watch->attempt;
    if (attempt->cancel == REASON_NONE) {
        if (attempt->timeout_ms == 0 || times->waits)
            return INT64_MAX;

        /* Rounded up, so that it is never too early. */
        const int64_t started_ms = times->called ? (int64_t)(times->started_ns / NS_PER_MS) : watch->began_ms;
        const int64_t at_ms = started_ms + 1 + attempt->timeout_ms;
        if (clock_boot_ms() < at_ms)
            return at_ms;
        watch_cancel(watch, REASON_TIMEOUT, watch->grace_ms);
    }

    if (dispatcher_can_abandon(attempt))
        return watch_process(watch);

    const int64_t write_off_ms = watch->kill_ms + WRITE_OFF_MS;
    if (!watch_has_ended(watch) && clock_boot_ms() >= write_off_ms)
        end_cancelled(watch, VERDICT_NOT_ENDED);
    return write_off_ms;
}
