/* `rollout.reboots`: a host run stays open, and keeps its place, until its host is back with a new boot id. */
#include <stdio.h>

#include "state/hosts/apply/hosts_internal.h"
#include "state/results/apply/results_internal.h"

/* A shutdown sends these to all processes at once, so the command can end before its supervisor notices. A shell
 * reports the signal of its child as an exit code. The numbers are those of Linux. */
static bool has_shutdown_signal(const struct run_report *report)
{
    enum { HANG_UP = 1, KILL = 9, TERMINATE = 15, SHELL_OFFSET = 128 };
    const int64_t signal = report->term_signal != 0 ? report->term_signal : (int64_t)report->exit_code - SHELL_OFFSET;
    return signal == HANG_UP || signal == KILL || signal == TERMINATE;
}

static bool may_be_cut(const struct host_run *run, const struct run_report *report)
{
    if (report->outcome == RUN_CANCELLED)
        return report->reason == REASON_SHUTDOWN;
    return report->outcome == RUN_LOST ||
           (report->outcome == RUN_FAILED && run->cancel == REASON_NONE && has_shutdown_signal(report));
}

bool reboot_confirms_report(const struct host_run *run, struct run_report *report)
{
    if (!may_be_cut(run, report))
        return report->outcome == RUN_SUCCESS && report->reason != REASON_SKIPS_REST;
    report->outcome = RUN_SUCCESS;
    report->reason = REASON_NONE;
    report->exit_code = -1;
    report->term_signal = 0;
    report->error.size = report->cause.size = 0;
    return true;
}

bool reboot_is_done(const struct host_run *run, const struct host_row *host)
{
    return memcmp(&run->incarnation, &host->incarnation, INCARNATION_BOOT_SIZE) != 0;
}

static bool is_down(const struct host_row *host)
{
    return !host->is_up || host->is_away;
}

/* The reboot belongs to the duration. */
static void end_now(const struct rollout *r, struct host_run *run, enum run_status status, enum reason reason)
{
    run->completed_ms = r->a->wall_ms > run->started_ms ? r->a->wall_ms : run->started_ms;
    run->duration_ms = run->started_ms != 0 ? run->completed_ms - run->started_ms : -1;
    host_run_end(r, run, status, reason);
}

static enum status end_without_reboot(struct rollout *r, struct host_run *run, enum run_status status,
                                      enum reason reason, const char *error)
{
    (void)snprintf(run->error, sizeof run->error, "%s", error);
    run->facts.cause[0] = '\0';
    end_now(r, run, status, reason);
    return group_restate(r, run);
}

enum status reboot_give_up(struct rollout *r, struct host_run *run)
{
    return end_without_reboot(r, run, RUN_LOST, REASON_HOST_LOST, "a person has given up the wait for the reboot");
}

/* A host that stays down keeps its place, as each unknown one does, or more would be down than `at_once` allows. */
static enum status time_out(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    if (!is_down(host))
        return end_without_reboot(r, run, RUN_TIMEOUT, REASON_TIMEOUT,
                                  "the host did not reboot within the timeout; if it needs no reboot, end the command "
                                  "with one of skip_exit_codes");
    if (!rollout_outlasts_down_host(r))
        rollout_stop(r);
    host_run_move(run, HOST_UNKNOWN, REASON_TIMEOUT);
    run->timer_ms = 0;
    run->is_overdue = true;
    (void)snprintf(run->error, sizeof run->error,
                   "the host did not come back from its reboot within the timeout; it keeps its place in at_once until "
                   "it is back, removed or given up (run give-up)");
    return STATUS_OK;
}

static int64_t deadline_of(const struct rollout *r, const struct host_run *run)
{
    const bool has_timeout = r->plan.timeout_ms > 0 && r->plan.timeout_ms < INT64_MAX / 2;
    return run->latest_start_ms - HOST_START_WITHIN_MS +
           (has_timeout ? r->plan.timeout_ms : INT64_C(3600000) * HOST_UNKNOWN_HOURS);
}

/* If the deadline is noticed late, the cluster was away, maybe for this very reboot. The host gets time to dial. */
enum status reboot_await(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    host_run_move(run, run->phase, REASON_REBOOTING);
    if (!run->is_overdue)
        run->timer_ms = deadline_of(r, run);
    if (run->timer_ms > r->a->now_ms)
        return STATUS_OK;
    if (run->is_overdue || r->a->now_ms - run->timer_ms <= LATE_MS)
        return time_out(r, run, host);
    run->is_overdue = true;
    run->timer_ms = r->a->now_ms + HOST_GRACE_MS;
    return STATUS_OK;
}

bool reboot_may_have_begun(const struct rollout *r, const struct host_run *run, const struct host_row *host)
{
    return r->plan.rules.reboots && run->cancel == REASON_NONE && run->phase != HOST_UNKNOWN && is_down(host);
}

/* The timer only ends the hold on the locks of the run. */
void reboot_keep_place(const struct rollout *r, struct host_run *run)
{
    if (r->row.is_deleted) {
        host_run_write_off(r, run, REASON_HOST_LOST);
    } else if (run->timer_ms <= r->a->now_ms) {
        run->timer_ms = 0;
        run->is_overdue = true;
    }
}

/* A cancel ends the run, but a host that is down keeps its place, as each unknown one does. */
static enum status cancel(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    if (!is_down(host))
        return end_without_reboot(r, run, RUN_CANCELLED, run->cancel, "");
    host_run_move(run, HOST_UNKNOWN, REASON_HOST_LOST);
    (void)snprintf(run->error, sizeof run->error, "the host is not back from its reboot");
    return STATUS_OK;
}

enum status reboot_follow(struct rollout *r, struct host_run *run, const struct host_row *host)
{
    if (host == NULL)
        return end_without_reboot(r, run, RUN_LOST, REASON_HOST_REMOVED, "the host was removed during its reboot");
    if (reboot_is_done(run, host)) {
        end_now(r, run, RUN_SUCCESS, REASON_NONE);
        return STATUS_OK;
    }
    if (run->cancel == REASON_NONE)
        run->cancel = (enum reason)r->row.cancel;
    return run->cancel != REASON_NONE ? cancel(r, run, host) : reboot_await(r, run, host);
}
