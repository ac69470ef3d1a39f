/* Collects the late results of a job, so that a backlog changes its health once, and gives one message of each kind. */
#include <stdio.h>

#include "lib/base/time_order.h"
#include "state/health/apply/health_internal.h"
#include "state/health/apply/silence.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/results/apply/results_internal.h"

enum {
    BEHIND_MAX_MS = 10 * 60 * 1000, /* a host that has announced more, and is silent so long, is not waited for */
    PENDING_MAX_MS = 2 * REPORT_WAIT_MS,
    FAILURE_WAIT_MAX_MS = 10 * 60 * 1000, /* for the late results of other hosts and due times */
    SETTLED_PER_STEP_MAX = 16,
};

enum status load_backlog(struct apply *a, uint64_t job, struct backlog *ret)
{
    return apply_get_or_zeros(a, KEY(&backlogs_table, job), ret);
}

/* A deleted job has none. */
static enum status save_backlog(struct apply *a, uint64_t job, const struct backlog *backlog)
{
    enum status status = apply_find(a, KEY(&sched_table, job));
    if (status)
        return or_absent(status);
    return apply_put(a, KEY(&backlogs_table, job), backlog);
}

enum status results_forget(struct apply *a, uint64_t job)
{
    static const struct row_table *const tables[] = {&host_health_table, &ledgers_table,  &hosts_behind_table,
                                                     &rechecks_table,    &backlogs_table, &owing_hosts_table};
    enum status status = STATUS_OK;
    for (size_t i = 0; i < COUNT(tables) && !status; i++)
        status = apply_delete_all(a, KEY(tables[i], job));
    return status;
}

enum status backlog_note_expiry(struct apply *a, uint64_t job, int64_t due_ms)
{
    struct backlog backlog;
    enum status status = load_backlog(a, job, &backlog);
    if (status || due_ms <= backlog.expired_ms)
        return status;
    backlog.expired_ms = due_ms;
    return save_backlog(a, job, &backlog);
}

enum status backlog_note_dismissal(struct apply *a, uint64_t job, int64_t until_ms)
{
    struct backlog backlog;
    const enum status status = load_backlog(a, job, &backlog);
    if (status || (until_ms <= backlog.dismissed_ms && backlog.dismissed_ms <= a->wall_ms))
        return status;
    backlog.dismissed_ms = until_ms;
    return save_backlog(a, job, &backlog);
}

/* --- collecting --- */

enum status backlog_is_behind(struct apply *a, uint64_t job, uint32_t host, bool *ret)
{
    return apply_exists(a, KEY(&hosts_behind_table, job, host), ret);
}

enum status backlog_set_behind(struct apply *a, uint64_t job, uint32_t host, bool is_behind)
{
    const struct row_key *key = KEY(&hosts_behind_table, job, host);
    return is_behind ? apply_put_key(a, key) : apply_drop(a, key);
}

/* Asks for a step of the census at this stamp, which then settles the job's backlog. */
static enum status start_timer(struct apply *a, uint64_t job, int64_t at_ms)
{
    TRY(apply_put_key(a, KEY(&backlog_timers_table, (uint64_t)at_ms, job)));

    struct host_census census;
    TRY(load_census(a, &census));
    if (census.settle_ms != 0 && census.settle_ms <= at_ms)
        return STATUS_OK;
    census.settle_ms = at_ms;
    return save_census(a, &census);
}

enum status backlog_add(struct apply *a, uint64_t job, const struct job_result *result, int64_t first_ms,
                        int64_t failures, int64_t streak)
{
    struct backlog backlog;
    struct backlog_pending *pending = &backlog.pending;
    enum status status = load_backlog(a, job, &backlog);
    if (status)
        return status;
    const struct backlog before = backlog;
    pending->since_ms = pending->since_ms != 0 ? pending->since_ms : a->now_ms;
    pending->behind_ms = a->now_ms;
    if (has_rule(a, RULE_SILENCE_OF_WORK))
        pending->has_success |= step_end_is_work(&result->end);
    else
        pending->has_success |= result->end.status == RUN_SUCCESS && result->end.reason != REASON_DECLINED;
    pending->failures = pending->failures + failures < INT32_MAX ? pending->failures + failures : INT32_MAX;
    pending->streak = streak > pending->streak ? streak : pending->streak;
    if (has_rule(a, RULE_PROBLEMS) && first_ms != 0 && (pending->first_ms == 0 || first_ms < pending->first_ms))
        pending->first_ms = first_ms;
    /* One with a run says more. */
    const int order = !id_is_zero(&result->execution) - !id_is_zero(&pending->execution);
    if (run_status_is_failure((enum run_status)result->end.status) &&
        (order > 0 || (order == 0 && result->scheduled_ms >= pending->due_ms))) {
        pending->due_ms = result->scheduled_ms;
        pending->status = result->end.status;
        pending->reason = result->end.reason;
        pending->attempts = result->attempts;
        pending->execution = result->execution;
        (void)snprintf(pending->error, sizeof pending->error, "%s", result->error);
    }
    if (pending->due_ms != 0 && pending->limit_ms == 0 && has_rule(a, RULE_BACKLOG_LIMIT)) {
        pending->limit_ms = a->now_ms + FAILURE_WAIT_MAX_MS;
        TRY(start_timer(a, job, pending->limit_ms));
    }
    return memcmp(&before.pending, pending, sizeof *pending) != 0 ? save_backlog(a, job, &backlog) : STATUS_OK;
}

enum status backlog_add_round(struct apply *a, uint64_t job, const struct job_result *result, bool has_lost_hosts)
{
    struct backlog backlog;
    TRY(load_backlog(a, job, &backlog));

    /* Each failure that a host has reported came here with its report. */
    struct job_result news = *result;
    const bool is_counted = result->scheduled_ms <= backlog.counted_ms && backlog.counted_ms <= a->wall_ms;
    if (is_counted && !has_lost_hosts && run_status_is_failure((enum run_status)result->end.status))
        news.end.status = RUN_SKIPPED;
    return backlog_add(a, job, &news, result->scheduled_ms, 0, 0);
}

/* --- counting --- */

static enum status has_more_to_come(struct apply *a, uint64_t job, const struct backlog_pending *pending, bool *ret)
{
    *ret = false;
    if (a->now_ms - pending->since_ms > PENDING_MAX_MS)
        return STATUS_OK;
    enum status status = rows_exist(&a->view, KEY(&late_rollouts_table, job), ret, a->err);
    if (!status && !*ret && a->now_ms - pending->behind_ms <= BEHIND_MAX_MS)
        status = rows_exist(&a->view, KEY(&hosts_behind_table, job), ret, a->err);
    return status || *ret || pending->due_ms == 0 ? status
                                                  : host_health_find_returned(a, job, a->wall_ms - BEHIND_MAX_MS, ret);
}

/* Hosts that return one after the other from the same outage do not each report their healed failure. */
static enum status count_pending(struct apply *a, uint64_t job, struct backlog *backlog)
{
    const struct backlog_pending *pending = &backlog->pending;
    struct backlog_result result = {
        .failure = {.end = step_end_of(job, (enum run_status)pending->status, (enum reason)pending->reason),
                    .scheduled_ms = pending->due_ms,
                    .attempts = pending->attempts,
                    .execution = pending->execution,
                    .error = pending->error,
                    .nodes = ""},
        .failures = pending->failures,
        .streak = pending->streak,
        .first_ms = pending->first_ms,
        .has_success = pending->has_success != 0};
    struct job_marks marks;
    enum status status = host_health_prune(a, job, 0);
    if (!status)
        status = host_health_sum(a, job, 0, &result.hosts);
    if (!status)
        status = need_marks(a, job, &marks);
    if (status || !result.hosts.has_hosts)
        return status;
    if (pending->due_ms != 0 && !result.hosts.has_failure) {
        if (pending->due_ms < backlog->told_ms && a->wall_ms - backlog->told_ms < REPORT_WAIT_MS)
            result.failure.scheduled_ms = 0;
        else
            backlog->told_ms = a->wall_ms;
    }
    TRY(count_backlog(a, job, &marks, &result));
    if (result.has_success && !result.hosts.has_failure)
        TRY(silence_note_work(a, job, &marks));
    return save_marks(a, job, &marks);
}

enum status backlog_settle(struct apply *a, uint64_t job)
{
    struct backlog backlog;
    bool has_more = true;
    enum status status = load_backlog(a, job, &backlog);
    if (!status && backlog.pending.since_ms != 0)
        status = has_more_to_come(a, job, &backlog.pending, &has_more);
    const bool is_overdue = backlog.pending.limit_ms != 0 && backlog.pending.limit_ms <= a->now_ms;
    if (status || (has_more && !is_overdue))
        return status;

    TRY(count_pending(a, job, &backlog));
    if (has_more)
        backlog.counted_ms = later(backlog.counted_ms, backlog.pending.due_ms);
    else
        TRY(apply_delete_all(a, KEY(&hosts_behind_table, job)));

    /* The rest of the backlog is still collected, but only a further failure has a limit. */
    const struct backlog_pending rest = {.since_ms = backlog.pending.since_ms, .behind_ms = backlog.pending.behind_ms};
    backlog.pending = has_more ? rest : (struct backlog_pending){.since_ms = 0};
    return save_backlog(a, job, &backlog);
}

enum status backlogs_settle_due(struct apply *a)
{
    struct host_census census;
    TRY(load_census(a, &census));
    if (census.settle_ms == 0 || census.settle_ms > a->now_ms)
        return STATUS_OK;

    int64_t next_ms = 0;
    for (int count = 0; next_ms == 0; count++) {
        struct row_key timer;
        const enum status status = apply_first_key(a, KEY(&backlog_timers_table), &timer);
        if (status == STATUS_NOT_FOUND)
            break;
        TRY(status);

        const int64_t at_ms = (int64_t)key_number(&timer, 0);
        if (at_ms > a->now_ms || count == SETTLED_PER_STEP_MAX) {
            next_ms = at_ms;
        } else {
            TRY(apply_delete(a, &timer));
            TRY(backlog_settle(a, key_number(&timer, 1)));
        }
    }

    TRY(load_census(a, &census));
    census.settle_ms = next_ms;
    return save_census(a, &census);
}
