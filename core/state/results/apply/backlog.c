/* Collects the late results of a job, so that a backlog changes its health once, and gives one message of each kind. */
#include <stdio.h>

#include "state/results/apply/results_internal.h"

enum {
    BEHIND_MAX_MS = 10 * 60 * 1000, /* a host that has announced more, and is silent so long, is not waited for */
    PENDING_MAX_MS = 2 * REPORT_WAIT_MS,
};

static struct fleet_key backlog_key(uint64_t job)
{
    return fleet_key_of(FLEET_BACKLOG, 0, job, NULL);
}

enum status load_backlog(struct apply *a, uint64_t job, struct backlog *ret)
{
    const struct fleet_key key = backlog_key(job);
    struct bytes row;
    *ret = (struct backlog){.told_ms = 0};
    enum status status = apply_get(a, STATE_FLEET, FLEET_BYTES(key), &row);
    return status ? or_absent(status) : backlog_decode(row, ret, a->err);
}

/* A deleted job has none. */
static enum status save_backlog(struct apply *a, uint64_t job, const struct backlog *backlog)
{
    const struct serial_key key = serial_key(job);
    struct bytes spec;
    enum status status = apply_get(a, STATE_SCHED, KEY_BYTES(key), &spec);
    if (status)
        return or_absent(status);
    backlog_encode(backlog, apply_new_row(a));
    return put_new_row(a, STATE_FLEET, backlog_key(job));
}

static enum status forget_kind(struct apply *a, enum fleet_kind kind, uint64_t job)
{
    const struct fleet_key from = fleet_key_of(kind, 0, job, NULL), to = fleet_key_of(kind, 0, job + 1, NULL);
    return apply_delete_range(a, STATE_FLEET, FLEET_BYTES(from), FLEET_BYTES(to));
}

enum status results_forget(struct apply *a, uint64_t job)
{
    enum status status = STATUS_OK;
    for (int kind = FLEET_HEALTH; kind <= FLEET_BACKLOG && !status; kind++)
        status = forget_kind(a, (enum fleet_kind)kind, job);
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

/* --- collecting --- */

enum status backlog_is_behind(struct apply *a, uint64_t job, uint32_t host, bool *ret)
{
    const struct fleet_key key = job_host_key(FLEET_BEHIND, job, host);
    struct bytes row;
    enum status status = apply_get(a, STATE_FLEET, FLEET_BYTES(key), &row);
    *ret = status == STATUS_OK;
    return or_absent(status);
}

enum status backlog_set_behind(struct apply *a, uint64_t job, uint32_t host, bool is_behind)
{
    const struct fleet_key key = job_host_key(FLEET_BEHIND, job, host);
    return is_behind ? put_number(a, STATE_FLEET, key, 0) : drop_row(a, STATE_FLEET, key);
}

enum status backlog_add(struct apply *a, uint64_t job, const struct job_result *result, int64_t failures,
                        int64_t streak)
{
    struct backlog backlog;
    struct backlog_pending *pending = &backlog.pending;
    enum status status = load_backlog(a, job, &backlog);
    if (status)
        return status;
    pending->since_ms = pending->since_ms != 0 ? pending->since_ms : a->now_ms;
    pending->behind_ms = a->now_ms;
    pending->has_success |= result->end.status == RUN_SUCCESS;
    pending->failures = pending->failures + failures < INT32_MAX ? pending->failures + failures : INT32_MAX;
    pending->streak = streak > pending->streak ? streak : pending->streak;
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
    return save_backlog(a, job, &backlog);
}

/* --- counting --- */

static enum status has_rows(struct apply *a, enum fleet_kind kind, uint64_t job, bool *ret)
{
    struct found_row first;
    enum status status = first_row(a, STATE_FLEET, fleet_key_of(kind, 0, job, NULL), &first);
    *ret = status == STATUS_OK;
    return or_absent(status);
}

static enum status has_more_to_come(struct apply *a, uint64_t job, const struct backlog_pending *pending, bool *ret)
{
    *ret = false;
    if (a->now_ms - pending->since_ms > PENDING_MAX_MS)
        return STATUS_OK;
    enum status status = has_rows(a, FLEET_LATE, job, ret);
    if (!status && !*ret && a->now_ms - pending->behind_ms <= BEHIND_MAX_MS)
        status = has_rows(a, FLEET_BEHIND, job, ret);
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
    status = count_backlog(a, job, &marks, &result);
    return status ? status : save_marks(a, job, &marks);
}

enum status backlog_settle(struct apply *a, uint64_t job)
{
    struct backlog backlog;
    bool has_more = true;
    enum status status = load_backlog(a, job, &backlog);
    if (!status && backlog.pending.since_ms != 0)
        status = has_more_to_come(a, job, &backlog.pending, &has_more);
    if (status || has_more)
        return status;
    status = count_pending(a, job, &backlog);
    backlog.pending = (struct backlog_pending){.since_ms = 0};
    if (!status)
        status = forget_kind(a, FLEET_BEHIND, job);
    return status ? status : save_backlog(a, job, &backlog);
}
