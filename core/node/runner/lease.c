/* This node's lease: while a leader answers, the node keeps its runs. Without answers, it must end them before the
 * lease ends, because then other nodes get them. Runs of jobs with on_lease_loss: continue keep running, so they may
 * run twice. Bound runs keep running too, and no other node gets them (state/runs/binding.h).
 *
 * An attempt with extra time (state/runs/leases.h) counts that time from covered_until_ms. The lease of a new session
 * does not renew it until the state has moved the attempt there, because until then the leader counts for the old one.
 */
#include "lib/base/logging.h"
#include "lib/base/time_order.h"
#include "lib/base/timer.h"
#include "node/runner/runner_internal.h"

/* Early enough for a run to have ended at `until_ms`. */
static int64_t cancel_at_ms(const struct runner *runner, int64_t until_ms)
{
    return until_ms - grace_of(runner, REASON_NODE_LOSS) - LEASE_MARGIN_MS;
}

static int64_t ends_ms(const struct runner *runner)
{
    return cancel_at_ms(runner, runner->lease_until_ms);
}

bool lease_is_held(const struct runner *runner)
{
    return runner->has_lease && (runner->config.lease_ms == 0 || ends_ms(runner) > runner_now_ms(runner));
}

static void arm(struct runner *runner)
{
    if (runner->handles == NULL)
        return;

    int64_t next_ms = runner->extra_ends_ms != 0 ? runner->extra_ends_ms : INT64_MAX;
    if (runner->has_lease && runner->lease_until_ms != INT64_MAX)
        next_ms = earlier(next_ms, ends_ms(runner));
    if (next_ms == INT64_MAX) {
        (void)uv_timer_stop(&runner->handles->lease); /* cannot fail */
        return;
    }

    const int64_t delay = next_ms - runner_now_ms(runner);
    uv_update_time(runner->config.loop); /* the timer counts from the loop's time, which may be old */
    timer_start(&runner->handles->lease, on_lease_end, delay > 0 ? (uint64_t)delay : 0, 0);
}

/* Calls `end` for all active attempts; it may end some at once. */
static void each_attempt(struct runner *runner, void (*end)(struct runner *runner, struct attempt *attempt))
{
    for (uint32_t i = 0; i < runner->attempts.capacity; i++) {
        struct attempt *attempt = runner->attempts.slots[i];
        if (attempt != NULL && attempt->phase <= ATTEMPT_RUNNING)
            end(runner, attempt);
    }
}

/* Only an attempt that the next session names may continue, because the leader repeats the others at once. */
static bool has_extra_time(const struct attempt *attempt)
{
    return attempt->lease_extra_ms > 0 && attempt_needs_lease(attempt) && reattach_can_carry(attempt);
}

/* A supervisor counts by itself, and it alone knows the lease that an earlier process has given it. */
static void watch_extra_time(struct runner *runner, struct attempt *attempt)
{
    if (!has_extra_time(attempt) || attempt->is_supervised)
        return;
    if (runner->covered_until_ms == INT64_MAX)
        return;

    const int64_t at_ms = cancel_at_ms(runner, runner->covered_until_ms + attempt->lease_extra_ms);
    if (runner->covered_until_ms == 0 || at_ms <= runner_now_ms(runner))
        attempt_cancel(runner, attempt, REASON_NODE_LOSS);
    else if (runner->extra_ends_ms == 0 || at_ms < runner->extra_ends_ms)
        runner->extra_ends_ms = at_ms;
}

static void go_without_lease(struct runner *runner, struct attempt *attempt)
{
    if (has_extra_time(attempt))
        watch_extra_time(runner, attempt);
    else if (attempt_needs_lease(attempt))
        attempt_cancel(runner, attempt, REASON_NODE_LOSS);
    else if (dispatcher_take_back(attempt->dispatcher, attempt)) /* without a lease nothing starts */
        attempt_cancel_unstarted(runner, attempt, REASON_NODE_LOSS);
}

static void lose_lease(struct runner *runner)
{
    runner->has_lease = false;
    detach_all(runner, REASON_NODE_LOSS);
    if (runner->active > 0)
        LOG_ERROR("no leader has answered for almost the lease time: cancelling the runs on this node, except those "
                  "within their failover_after, with on_lease_loss: continue or with no other node",
                  LOG_U64("runs", runner->active), LOG_MS("lease", runner->config.lease_ms));
    else
        LOG_WARN("no leader has answered for almost the lease time: this node starts nothing");

    deferred_recall_all(runner, REASON_NODE_LOSS);
    each_attempt(runner, go_without_lease);
}

void on_lease_end(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    const int64_t now_ms = runner_now_ms(runner); /* the loop's clock may be slightly ahead */
    if (runner->has_lease && ends_ms(runner) <= now_ms)
        lose_lease(runner);

    if (runner->extra_ends_ms != 0 && runner->extra_ends_ms <= now_ms) {
        runner->extra_ends_ms = 0;
        each_attempt(runner, watch_extra_time);
    }

    arm(runner);
    reports_flush(runner);
}

void lease_cover_attempts(struct runner *runner)
{
    if (!runner->reattaching.is_pending && runner->lease_until_ms != 0)
        runner->covered_until_ms = runner->lease_until_ms;
    supervisors_share_lease(runner);
}

void lease_granted(void *arg, int64_t until_ms)
{
    struct runner *runner = arg;
    bool had = lease_is_held(runner);
    if (runner->stage >= RUNNER_FLUSHING)
        return;
    if (until_ms > runner->lease_until_ms ||
        runner->lease_until_ms == INT64_MAX) /* an older beat may be answered later */
        runner->lease_until_ms = until_ms;
    if (!had && ends_ms(runner) <= runner_now_ms(runner))
        return; /* too late to start anything */
    runner->has_lease = true;
    arm(runner);
    lease_cover_attempts(runner);
    if (!had)
        starts_walk(runner);
}

static void cancel_after_removal(struct runner *runner, struct attempt *attempt)
{
    const bool was_spared = attempt->is_bound || attempt->lease_extra_ms > 0;
    if (was_spared && !attempt->outlives_lease)
        attempt_cancel(runner, attempt, REASON_NODE_LOSS);
}

void lease_follow_removal(struct runner *runner)
{
    if (runner->active == 0 || lease_is_held(runner))
        return;

    struct cluster_status cluster;
    cluster_status_get(runner->cluster, &cluster);
    if (cluster.is_removed)
        each_attempt(runner, cancel_after_removal);
}

static void leave_session(struct runner *runner, struct attempt *attempt)
{
    if (attempt->is_carried)
        go_without_lease(runner, attempt);
    else
        attempt_disown(runner, attempt);
}

/* Other nodes may have got this session's runs. Gives up those that need a lease, and begins a new session. */
void lease_session_over(void *arg)
{
    struct runner *runner = arg;
    if (runner->stage >= RUNNER_FLUSHING)
        return;
    LOG_WARN("the lease of this node expired, or the cluster has forgotten the node; it starts a new session",
             LOG_U64("runs", runner->active));
    deferred_recall_all(runner, REASON_NODE_LOSS);
    runner->covered_until_ms = earlier(runner->covered_until_ms, runner_now_ms(runner));
    reattach_carry(runner);
    each_attempt(runner, leave_session);
    runner->has_lease = false;
    runner->lease_until_ms = 0;
    arm(runner);
    runner->session = runner_draw_session(runner);
    runner->announce_wanted = true;
    announce(runner);
}
