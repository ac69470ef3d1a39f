/* Stopping in order: no new run starts, running ones may end, the rest is cancelled, and everything is reported and
 * stored. */
#include <stdlib.h>

#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "node/runner/consent/consent.h"
#include "node/runner/runner_internal.h"

static void on_closed(uv_handle_t *handle)
{
    struct runner_handles *handles = (struct runner_handles *)uv_handle_get_data(handle);
    if (--handles->open > 0)
        return;
    void (*closed)(void *arg) = handles->closed;
    void *arg = handles->arg;
    free(handles);
    if (closed != NULL)
        closed(arg);
}

void runner_close_handles(struct runner *runner, void (*closed)(void *arg), void *arg)
{
    struct runner_handles *handles = runner->handles;
    uv_handle_t *all[] = {
        (uv_handle_t *)&handles->wakeup, (uv_handle_t *)&handles->deadlines, (uv_handle_t *)&handles->retry,
        (uv_handle_t *)&handles->watch,  (uv_handle_t *)&handles->drain,     (uv_handle_t *)&handles->lease,
        (uv_handle_t *)&handles->starts, (uv_handle_t *)&handles->reports,   (uv_handle_t *)&handles->outbox,
        (uv_handle_t *)&handles->sweep,  (uv_handle_t *)&handles->postponed, (uv_handle_t *)&handles->boot};
    supervisors_close(runner);
    consent_close(runner);
    attempts_stop_posting(&runner->attempts);
    runner->handles = NULL;
    handles->closed = closed;
    handles->arg = arg;
    handles->open = (int)(sizeof all / sizeof all[0]);
    for (int i = 0; i < handles->open; i++) {
        all[i]->data = handles;
        uv_close(all[i], on_closed);
    }
}

static void on_all_closed(void *arg)
{
    struct runner *runner = arg;
    runner->stage = RUNNER_DRAINED;
    LOG_INFO("executors drained");
    runner->drain.drained(runner->drain.arg);
}

/* --- telling the cluster that this node stops --- */

/* This node announces capacity 0 (NODE_UP) twice. Once the first entry is applied, no leader gives runs to this
 * node. Runs that it got before are in the log before the second entry. */
void drain_note_withdrawal(struct runner *runner)
{
    if (runner->drain.withdrawals < WITHDRAWALS && ++runner->drain.withdrawals < WITHDRAWALS)
        runner->announce_wanted = true;
    attempts_wake(&runner->attempts); /* calls the owner from the loop, not during a call of the cluster */
}

/* A session that was never announced never got a run. */
static bool is_withdrawn(const struct runner *runner)
{
    return runner->drain.withdrawals == WITHDRAWALS || runner->replay.stage != REPLAY_DONE;
}

/* The disk is full, no majority can be reached, or this node is not a member: then proposals have no result. */
static bool commits_nothing(const struct runner *runner)
{
    struct cluster_status cluster;
    uint32_t voters = 0, reachable = 0;
    cluster_status_get(runner->cluster, &cluster);
    for (uint32_t i = 0; i < cluster.member_count; i++) {
        voters += cluster.members[i].is_voter;
        reachable += cluster.members[i].is_voter && cluster.members[i].is_reachable;
    }
    return cluster.disk == DISK_CRITICAL || cluster.is_removed || 2 * reachable <= voters;
}

static bool is_over(const struct runner *runner, int64_t until_ms)
{
    return runner_now_ms(runner) >= until_ms || runner->drain.hopeless_looks >= HOPELESS_LOOKS;
}

static void withdraw(struct runner *runner)
{
    bool is_done = is_withdrawn(runner);
    if (!is_done && !is_over(runner, runner->drain.withdraw_until_ms))
        return;
    if (!is_done)
        LOG_WARN(
            "no majority confirms that this node stops: its waiting runs stay assigned to it until its next start");
    void (*withdrawn)(void *arg) = runner->drain.withdrawn;
    runner->drain.withdrawn = NULL;
    withdrawn(runner->drain.arg);
}

/* --- the last steps --- */

/* Nothing more to wait for. Reports that are not committed are in the outbox. A run without a report there is taken
 * over when the next session begins. */
static bool has_reported(const struct runner *runner)
{
    return reports_idle(runner) || is_over(runner, runner->drain.report_until_ms);
}

/* If the cluster did not commit the withdrawal in time, the runner does not wait again. */
static void begin_reporting(struct runner *runner)
{
    runner->stage = RUNNER_REPORTING;
    runner->drain.report_until_ms = runner_now_ms(runner) + (is_withdrawn(runner) ? runner->commit_wait_ms : 0);
    reports_flush(runner);
}

/* No call into a plugin is running, except those that do not return. */
static bool dispatchers_idle(const struct runner *runner)
{
    for (uint32_t i = 0; i < runner->instance_count; i++)
        if (!runner->instances[i].wedged && !dispatcher_look(runner->instances[i].dispatcher).idle)
            return false;
    return true;
}

static bool outlives_node(const struct runner *runner, const struct attempt *attempt)
{
    if (attempt == NULL || !runner->drain.keeps_commands)
        return false;
    return attempt->phase == ATTEMPT_RUNNING && attempt->supervisor != NULL;
}

/* The attempts that end before the node does. */
static uint32_t count_awaited(const struct runner *runner)
{
    uint32_t count = runner->active;
    for (uint32_t i = 0; i < runner->attempts.capacity && runner->drain.keeps_commands; i++)
        count -= outlives_node(runner, runner->attempts.slots[i]);
    return count;
}

void drain_step(struct runner *runner)
{
    if (runner->stage == RUNNER_DRAINING && runner->drain.withdrawn != NULL)
        withdraw(runner);
    if (runner->stage == RUNNER_DRAINING && runner->drain.withdrawn == NULL && count_awaited(runner) == 0 &&
        dispatchers_idle(runner))
        begin_reporting(runner);
    if (runner->stage == RUNNER_REPORTING && has_reported(runner) && dispatchers_idle(runner)) {
        runner->stage = RUNNER_FLUSHING;
        (void)uv_timer_stop(&runner->handles->drain); /* cannot fail */
        if (!reports_idle(runner)) {
            LOG_WARN("reports of runs are kept for the next start: the cluster does not commit them now");
            outbox_keep_all(runner);
        }
        local_writer_stop(runner->writer);
    }
    if (runner->stage == RUNNER_FLUSHING && atomic_load(&runner->writer_stopped)) {
        runner->stage = RUNNER_CLOSING;
        local_writer_tell_stored(runner->writer);
        output_retention_end(runner);
        runner_close_handles(runner, on_all_closed, runner);
    }
}

static void cancel_all(struct runner *runner)
{
    runner->drain.is_cancelling = true;
    if (count_awaited(runner) > 0)
        LOG_WARN("cancelling runs: the node is shutting down", LOG_U64("count", count_awaited(runner)));
    deferred_recall_all(runner, REASON_SHUTDOWN);
    for (uint32_t i = 0; i < runner->attempts.capacity; i++)
        if (runner->attempts.slots[i] != NULL && !outlives_node(runner, runner->attempts.slots[i]))
            attempt_cancel(runner, runner->attempts.slots[i], REASON_SHUTDOWN);
}

/* There are no events for the disk or the deadlines, and proposals that were refused during a change of leader must
 * be repeated soon. */
static void on_drain_look(uv_timer_t *timer)
{
    struct runner *runner = timer->data;
    runner->drain.hopeless_looks = commits_nothing(runner) ? runner->drain.hopeless_looks + 1 : 0;
    if (runner->stage == RUNNER_DRAINING && !runner->drain.is_cancelling &&
        runner_now_ms(runner) >= runner->drain.cancel_at_ms)
        cancel_all(runner);
    deferred_recall_reported(runner);
    announce(runner);
    reports_flush(runner);
    drain_step(runner);
}

void runner_log_awaited(const struct runner *runner)
{
    enum { NAMED_MAX = 10 };
    uint32_t named = 0;
    for (uint32_t i = 0; i < runner->attempts.capacity && named < NAMED_MAX; i++) {
        const struct attempt *attempt = runner->attempts.slots[i];
        if (attempt == NULL || attempt->phase >= ATTEMPT_FINISHED || outlives_node(runner, attempt))
            continue;
        LOG_INFO("unfinished run at the stop", LOG_STRING("job", attempt->job_name));
        named++;
    }
}

void runner_keep_commands(struct runner *runner)
{
    runner->drain.keeps_commands = true;
}

void runner_drain(struct runner *runner, int64_t timeout_ms, void (*withdrawn)(void *arg), void (*drained)(void *arg),
                  void *arg)
{
    int64_t now_ms = runner_now_ms(runner);
    runner->stage = RUNNER_DRAINING;
    runner->drain.withdrawn = withdrawn;
    runner->drain.drained = drained;
    runner->drain.arg = arg;
    runner->drain.withdraw_until_ms = now_ms + runner->commit_wait_ms;
    runner->drain.cancel_at_ms = now_ms + timeout_ms;
    LOG_INFO("draining executors", LOG_U64("running", count_awaited(runner)), LOG_MS("timeout", timeout_ms));
    if (!runner->drain.keeps_commands)
        supervisors_end_with_node(runner);
    /* Before runs are given back, so that the leader does not assign them to this node again. */
    runner->announce_wanted = true;
    announce(runner);
    if (!lease_is_held(runner) || runner->postponed.runs.count > 0 || runner->has_held_starts)
        starts_walk(runner); /* gives back the runs that waited for a lease or for their turn */
    instances_give_back_queues(runner, REASON_SHUTDOWN);
    detach_all(runner, REASON_SHUTDOWN);
    deferred_recall_reported(runner);
    for (uint32_t i = 0; i < runner->instance_count; i++)
        dispatcher_drain(runner->instances[i].dispatcher, timeout_ms);
    instances_watch(runner);
    uv_ref((uv_handle_t *)&runner->handles->wakeup); /* keeps the loop running until everything is done */
    uv_update_time(runner->config.loop);
    timer_start(&runner->handles->drain, on_drain_look, 0,
                DRAIN_LOOK_MS); /* so that the callbacks do not run during this call */
}
