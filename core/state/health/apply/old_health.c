#include "state/health/apply/old_health.h"

#include <stdio.h>
#include <string.h>

#include "state/health/apply/health_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rows/members.h"

/* --- rows --- */

/* NOT_FOUND leaves *ret as it is. */
static enum status get_health(struct apply *a, uint64_t serial, struct health_row *ret)
{
    return apply_get(a, KEY(&health_table, serial), ret);
}

#define CLEAR(health, trouble, part)                                                                                   \
    ((health)->troubles &= ~(trouble), (void)memset(&(health)->part, 0, sizeof(health)->part))

/* --- events --- */

struct event_row old_health_event(const struct apply *a, uint64_t serial, const struct health_row *health,
                                  enum job_event kind)
{
    struct event_row event = {
        .kind = kind, .serial = (int64_t)serial, .at_ms = a->wall_ms, .scheduled_ms = a->wall_ms, .count = 1};
    if (kind == EVENT_FAILED) {
        event.status = health->failed.status;
        event.reason = health->failed.reason;
        event.scheduled_ms = health->failed.scheduled_ms;
        event.attempts = health->failed.attempts;
        event.executions = run_id_bytes(&health->failed.execution);
        event.error = texts_one(health->failed.error);
        event.nodes = texts_one(health->failed.nodes);
    } else if (kind == EVENT_MISSED) {
        event.status = RUN_SKIPPED;
        event.reason = health->missed.reason;
        event.scheduled_ms = health->missed.since_ms;
        event.count = health->missed.count;
        event.executions = run_id_bytes(&health->missed.execution);
    } else if (kind == EVENT_BLOCKED) {
        event.status = RUN_SKIPPED;
        event.reason = REASON_PARENT;
        event.scheduled_ms = health->blocked.scheduled_ms;
        event.executions = run_id_bytes(&health->blocked.execution);
        event.error = texts_one(health->blocked.error);
    } else if (kind == EVENT_RUNNING_TOO_LONG) {
        event.status = RUN_RUNNING;
        event.executions = run_id_bytes(&health->slow.execution);
    } else if (kind == EVENT_SILENT) {
        event.scheduled_ms = health->silent.since_ms;
    } else if (kind == EVENT_HELD) {
        event.scheduled_ms = health->held.since_ms;
        event.error = texts_one(health->held.why);
    }
    return event;
}

static enum status report(struct apply *a, uint64_t serial, const struct job_result *result, enum job_event kind,
                          int64_t count)
{
    if (a->state->work.notifier_count == 0 || result->is_message)
        return STATUS_OK;
    struct event_row event = {.kind = kind,
                              .serial = (int64_t)serial,
                              .at_ms = a->wall_ms,
                              .status = result->end.status,
                              .reason = result->end.reason,
                              .scheduled_ms = result->scheduled_ms,
                              .attempts = result->attempts,
                              .count = count,
                              .is_repeat = count > 1,
                              .error = texts_one(result->error),
                              .nodes = texts_one(result->nodes),
                              .executions = run_id_bytes(&result->execution)};
    return add_event(a, &event);
}

/* A recovery that no run has brought. */
static enum status report_recovery(struct apply *a, uint64_t serial)
{
    const struct job_result none = {.end.status = RUN_SUCCESS, .scheduled_ms = a->wall_ms, .error = "", .nodes = ""};
    return report(a, serial, &none, EVENT_RECOVERED, 1);
}

/* --- results --- */

/* A run has done, or tried, the work of this time. A parent that was still busy with the round before blocks nothing
 * once that round arrives. */
static void clear_skips(struct health_row *health, const struct job_result *result)
{
    bool is_late_round = reason_is_overlap((enum reason)health->blocked.cause) && (result->flags & ROUND_IS_OLD) == 0;
    if (result->scheduled_ms >= health->missed.scheduled_ms)
        CLEAR(health, TROUBLE_MISSED, missed);
    if (result->scheduled_ms >= health->blocked.scheduled_ms || is_late_round)
        CLEAR(health, TROUBLE_BLOCKED, blocked);
}

static void set_failed(struct health_row *health, const struct job_result *result)
{
    if ((health->troubles & TROUBLE_FAILED) == 0)
        health->failed.since_ms = result->scheduled_ms;
    health->troubles |= TROUBLE_FAILED;
    health->failed.scheduled_ms = result->scheduled_ms;
    health->failed.status = result->end.status;
    health->failed.reason = result->end.reason;
    health->failed.attempts = result->attempts;
    health->failed.execution = result->execution;
    (void)snprintf(health->failed.error, sizeof health->failed.error, "%s", result->error);
    (void)snprintf(health->failed.nodes, sizeof health->failed.nodes, "%s", result->nodes);
}

static enum status count_failure(struct apply *a, uint64_t serial, struct job_marks *marks,
                                 const struct job_result *result)
{
    struct health_row health;
    enum status status = load_health(a, serial, &health);
    if (status)
        return status;
    set_failed(&health, result);
    clear_skips(&health, result);
    marks->failures += marks->failures < UINT16_MAX;
    status = save_health(a, serial, &health);
    if (!status)
        status = report(a, serial, result, EVENT_FAILED, marks->failures);
    if (result->end.reason == REASON_RESTORED)
        return status; /* it may have succeeded, so it does not count towards disable_on_failure */
    return status ? status
                  : count_result(a, serial, marks, (enum run_status)result->end.status, result->scheduled_ms,
                                 &result->execution);
}

static void set_missed(struct health_row *health, const struct decided_range *range)
{
    if ((health->troubles & TROUBLE_MISSED) == 0 || range->first_ms < health->missed.since_ms)
        health->missed.since_ms = range->first_ms;
    health->troubles |= TROUBLE_MISSED;
    health->missed.count += (int64_t)range->count;
    if (range->last_ms < health->missed.scheduled_ms)
        return;
    health->missed.scheduled_ms = range->last_ms;
    health->missed.reason = range->reason;
    health->missed.is_followed = 0;
    health->missed.execution = (struct id){{0}};
    if (range->last_ms >= health->blocked.scheduled_ms)
        CLEAR(health, TROUBLE_BLOCKED, blocked);
}

static void set_blocked(struct health_row *health, const struct job_result *result)
{
    if ((health->troubles & TROUBLE_BLOCKED) == 0)
        health->blocked.since_ms = result->scheduled_ms;
    health->troubles |= TROUBLE_BLOCKED;
    if (result->scheduled_ms < health->blocked.scheduled_ms)
        return;
    health->blocked.scheduled_ms = result->scheduled_ms;
    health->blocked.culprit = result->end.culprit;
    health->blocked.cause = result->end.cause;
    health->blocked.execution = result->execution;
    (void)snprintf(health->blocked.error, sizeof health->blocked.error, "%s", result->error);
}

/* Hosts did not get the run. A triggered run counts too, because its result can come long after the trigger. A job
 * that names no host, and finds none, is held instead. */
static bool has_missed_hosts(const struct job_result *result)
{
    const int64_t reason = result->end.reason;
    return reason == REASON_HOST_ABSENT || reason == REASON_HOST_PAUSED || reason == REASON_HOST_DRAINING ||
           reason == REASON_HOST_LOST || reason == REASON_ROLLOUT || reason == REASON_NOT_REPORTED ||
           (reason == REASON_NO_HOST && result->error[0] != '\0');
}

/* Skips by plan, such as an overlap or a pause, say nothing about the job. */
static enum status count_skip(struct apply *a, uint64_t serial, const struct job_result *result)
{
    const enum reason reason = (enum reason)result->end.reason;
    bool is_missed = has_missed_hosts(result) || reason == REASON_APPROVAL_TIMEOUT ||
                     (reason_loses_time(reason) && (result->flags & STEP_IS_TRIGGERED) == 0);
    struct health_row health;
    if (!is_missed && reason != REASON_PARENT)
        return STATUS_OK;
    enum status status = load_health(a, serial, &health);
    if (status)
        return status;
    if (is_missed) {
        set_missed(&health,
                   &(struct decided_range){result->scheduled_ms, result->scheduled_ms, 1, false, reason, false});
        health.missed.execution = result->execution;
    } else {
        set_blocked(&health, result);
    }
    status = save_health(a, serial, &health);
    const bool is_told =
        reason == REASON_CATCHUP_WINDOW || reason == REASON_APPROVAL_TIMEOUT || has_missed_hosts(result);
    return status || !is_told
               ? status
               : report(a, serial, result, EVENT_MISSED, has_missed_hosts(result) ? health.missed.count : 1);
}

/* An old round heals only the trouble of its own time. With `all`, the job has recovered when no host's newest result
 * is a failure, whichever round brings that about. */
static bool recovers(const struct health_row *health, const struct job_marks *marks, const struct job_result *result,
                     const struct host_troubles *hosts, bool counts)
{
    const bool has_failed = (health->troubles & TROUBLE_FAILED) != 0;
    if (has_failed && hosts->has_hosts && (hosts->has_failure || marks->last_status == RUN_SUCCESS))
        return !hosts->has_failure;
    return (result->flags & ROUND_IS_OLD) != 0 ? has_failed && result->scheduled_ms >= health->failed.scheduled_ms
                                               : counts;
}

/* A round that leaves out a host by plan does not make up for the run that the host has missed. */
static void follow_missed_hosts(struct health_row *health, const struct health_row *before,
                                const struct host_troubles *hosts)
{
    if (hosts->missed_ms == 0 || (health->troubles & TROUBLE_MISSED) != 0)
        return;
    health->troubles |= TROUBLE_MISSED;
    health->missed = before->missed;
    if (before->missed.scheduled_ms == hosts->missed_ms)
        return;
    CLEAR(health, TROUBLE_MISSED, missed);
    set_missed(health, &(struct decided_range){hosts->missed_ms, hosts->missed_ms, 1, false, hosts->missed_for, false});
}

static enum status count_success(struct apply *a, uint64_t serial, struct job_marks *marks,
                                 const struct job_result *result, bool counts)
{
    struct host_troubles hosts = {.has_hosts = false};
    struct health_row before;
    enum status status = get_health(a, serial, &before);
    if (!status)
        status = host_health_sum(a, serial, result->scheduled_ms, &hosts);
    const bool is_missed = counts && has_missed_hosts(result);
    bool has_recovered = counts, has_failed_calls = false;
    if (!status) {
        struct health_row health = before;
        has_recovered = recovers(&health, marks, result, &hosts, counts);
        has_failed_calls = health.failed_calls > 0;
        if (has_recovered && !has_failed_calls)
            CLEAR(&health, TROUBLE_FAILED, failed);
        clear_skips(&health, result);
        if (is_missed) { /* the row of misses goes on */
            health.troubles |= before.troubles & TROUBLE_MISSED;
            health.missed = before.missed;
        } else {
            follow_missed_hosts(&health, &before, &hosts);
        }
        status = save_health(a, serial, &health);
    }
    if (status && status != STATUS_NOT_FOUND)
        return status;
    status = has_recovered && marks->failures > 0 && !has_failed_calls ? report(a, serial, result, EVENT_RECOVERED, 1)
                                                                       : STATUS_OK;
    if (has_recovered) {
        marks->failures = 0;
        marks->flags &= (uint16_t)~MARKS_IS_UNTOLD;
    }
    if (!status && (counts || has_recovered))
        status = count_result(a, serial, marks, RUN_SUCCESS, result->scheduled_ms, &result->execution);
    return status || !is_missed ? status : count_skip(a, serial, result);
}

enum status old_count_result(struct apply *a, uint64_t serial, struct job_marks *marks, const struct job_result *result,
                             bool counts)
{
    struct host_troubles hosts = {.has_failure_then = false};
    if (result->end.status == RUN_SUCCESS)
        return count_success(a, serial, marks, result, counts);
    if (result->end.reason == REASON_APPROVAL_TIMEOUT && counts)
        return count_skip(a, serial, result); /* no person has cancelled it, so the work is missing */
    if (result->end.status == RUN_CANCELLED || (result->flags & ROUND_IS_OLD) != 0)
        return STATUS_OK;
    if (result->end.status == RUN_SKIPPED)
        return counts ? count_skip(a, serial, result) : STATUS_OK;
    enum status status = counts ? STATUS_OK : host_health_sum(a, serial, result->scheduled_ms, &hosts);
    return status || !(counts || hosts.has_failure_then) ? status : count_failure(a, serial, marks, result);
}

enum status old_health_mark_done(struct apply *a, uint64_t serial, struct job_marks *marks,
                                 const struct job_result *result)
{
    struct health_row health;
    struct job_tally tally;
    enum status status = get_health(a, serial, &health);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    const bool heals = id_compare(&health.failed.execution, &result->execution) == 0 && health.failed_calls == 0;
    if (heals)
        CLEAR(&health, TROUBLE_FAILED, failed);
    if (id_compare(&health.missed.execution, &result->execution) == 0)
        CLEAR(&health, TROUBLE_MISSED, missed);
    if ((status = save_health(a, serial, &health)) || !heals || (status = load_tally(a, serial, &tally)))
        return status;
    marks->failures = 0;
    marks->flags &= (uint16_t)~MARKS_IS_UNTOLD;
    if (tally.failures > 0) {
        tally.failures = 0;
        status = save_tally(a, serial, &tally);
    }
    return status ? status : report_recovery(a, serial);
}

/* --- a backlog: one `failed` and one `recovered` at most --- */

static void follow_hosts(struct health_row *health, const struct host_troubles *hosts)
{
    const struct health_row before = *health;
    if (hosts->missed_ms > 0 || before.missed.reason == REASON_NOT_REPORTED ||
        hosts->ran_ms >= before.missed.scheduled_ms)
        CLEAR(health, TROUBLE_MISSED, missed);
    follow_missed_hosts(health, &before, hosts);
    if (!hosts->has_failure && hosts->ran_ms >= health->failed.scheduled_ms && health->failed_calls == 0)
        CLEAR(health, TROUBLE_FAILED, failed);
}

enum status old_count_backlog(struct apply *a, uint64_t serial, struct job_marks *marks,
                              const struct backlog_result *result)
{
    const struct host_troubles *hosts = &result->hosts;
    const struct job_result newest = {
        .end.status = hosts->ran_as, .scheduled_ms = hosts->ran_ms, .error = "", .nodes = ""};
    const bool has_failure = result->failure.scheduled_ms != 0;
    struct health_row health;
    enum status status = load_health(a, serial, &health);
    if (status)
        return status;
    const bool had_troubles = health.troubles != 0, had_failed = (health.troubles & TROUBLE_FAILED) != 0;
    if (hosts->ran_ms > 0 && hosts->ran_ms >= marks->last_run_ms)
        marks_set_last(marks, &newest);
    if (has_failure && (!had_failed || result->failure.scheduled_ms > health.failed.scheduled_ms))
        set_failed(&health, &result->failure);
    follow_hosts(&health, hosts);
    const bool fails = (health.troubles & TROUBLE_FAILED) != 0, recovers = !fails && (had_failed || has_failure);
    const int64_t failures = result->streak > marks->failures ? result->streak : marks->failures + has_failure;
    marks->failures = (uint16_t)(!fails ? 0 : failures < UINT16_MAX ? failures : UINT16_MAX);
    marks->flags &= (uint16_t) ~(fails ? 0 : MARKS_IS_UNTOLD);
    if (had_troubles || health.troubles != 0)
        status = save_health(a, serial, &health);
    if (!status && has_failure && !had_failed)
        status = report(a, serial, &result->failure, EVENT_FAILED, 1);
    if (!status && recovers)
        status = report(a, serial, &newest, EVENT_RECOVERED, 1);
    if (!status && !fails && (result->has_success || recovers))
        status = count_result(a, serial, marks, RUN_SUCCESS, newest.scheduled_ms, &newest.execution);
    return status || !fails || !has_failure ? status : count_backlog_streak(a, serial, marks, result);
}

/* --- calls: one `failed` for the first failed call, and one `recovered` when none is left --- */

enum status old_health_count_calls(struct apply *a, uint64_t serial, const struct job_marks *marks, int64_t failed,
                                   const struct job_result *failure)
{
    struct health_row health;
    enum status status = load_health(a, serial, &health);
    if (status || health.failed_calls == failed)
        return status;
    const bool is_alone = marks->failures == 0 && (marks->flags & MARKS_IS_QUARANTINED) == 0; /* no other failure */
    const bool recovers = failed == 0 && is_alone;
    health.failed_calls = failed;
    if (failure != NULL && (is_alone || (health.troubles & TROUBLE_FAILED) == 0))
        set_failed(&health, failure);
    if (recovers)
        CLEAR(&health, TROUBLE_FAILED, failed);
    status = save_health(a, serial, &health);
    if (!status && failure != NULL && failed == 1)
        return report(a, serial, failure, EVENT_FAILED, 1);
    const struct job_result none = {.end.status = RUN_SUCCESS,
                                    .scheduled_ms = a->wall_ms,
                                    .error = "its failed calls were dropped, or wait for another run",
                                    .nodes = ""};
    return status || !recovers ? status : report(a, serial, &none, EVENT_RECOVERED, 1);
}

/* --- other troubles --- */

enum status old_health_miss(struct apply *a, uint64_t serial, const struct decided_range *range, bool is_followed)
{
    struct health_row health;
    if (!reason_loses_time(range->reason))
        return STATUS_OK;
    enum status status = load_health(a, serial, &health);
    if (status)
        return status;
    set_missed(&health, range);
    health.missed.is_followed = is_followed;
    return save_health(a, serial, &health);
}

enum status old_health_unblock(struct apply *a, uint64_t serial, int64_t scheduled_ms)
{
    struct health_row health;
    enum status status = load_health(a, serial, &health);
    if (status || (health.troubles & TROUBLE_BLOCKED) == 0 || scheduled_ms < health.blocked.scheduled_ms)
        return status;
    CLEAR(&health, TROUBLE_BLOCKED, blocked);
    return save_health(a, serial, &health);
}

enum status old_health_quarantine(struct apply *a, uint64_t serial, const char *why)
{
    struct job_result result = {.end = step_end_of(serial, RUN_FAILED, REASON_QUARANTINED),
                                .scheduled_ms = a->wall_ms,
                                .error = why,
                                .nodes = ""};
    struct health_row health;
    enum status status = load_health(a, serial, &health);
    if (status)
        return status;
    set_failed(&health, &result);
    return save_health(a, serial, &health);
}

enum status old_health_set_slow(struct apply *a, const struct open_run *run, bool is_slow)
{
    struct health_row health;
    enum status status = load_health(a, run->serial, &health);
    if (status || (!is_slow && health.slow.count == 0)) /* the job is deleted */
        return status;
    health.troubles |= TROUBLE_SLOW;
    health.slow.count += is_slow ? 1 : -1;
    if (is_slow)
        health.slow.execution = run->execution;
    if (health.slow.count == 0)
        CLEAR(&health, TROUBLE_SLOW, slow);
    return save_health(a, run->serial, &health);
}

enum status old_health_set_silent(struct apply *a, uint64_t serial, int64_t since_ms)
{
    struct health_row health;
    enum status status = has_rule(a, RULE_HEALTH) ? load_health(a, serial, &health) : STATUS_OK;
    if (status || !has_rule(a, RULE_HEALTH) || health.silent.since_ms == since_ms)
        return status;
    health.troubles = (health.troubles & ~TROUBLE_SILENT) | (since_ms != 0 ? TROUBLE_SILENT : 0);
    health.silent.since_ms = since_ms;
    return save_health(a, serial, &health);
}

/* --- HOLD --- */

enum status old_health_hold(struct apply *a, const struct hold *hold, struct health_row *health)
{
    if ((health->troubles & TROUBLE_HELD) == 0)
        health->held.since_ms = a->wall_ms;
    health->troubles |= TROUBLE_HELD;
    memcpy(health->held.why, hold->why, sizeof health->held.why);
    if (hold->why[0] == '\0')
        CLEAR(health, TROUBLE_HELD, held);
    return save_health(a, hold->serial, health);
}
