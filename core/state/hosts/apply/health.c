/* The newest result of a job with `all`, or of an autonomous one, on each of its hosts. The job's health follows from
 * these rows. */
#include "state/results/apply/results_internal.h"

enum status host_health_forget(struct apply *a, uint64_t job)
{
    return apply_delete_all(a, KEY(&host_health_table, job));
}

/* --- results --- */

/* NOT_FOUND: the job is deleted, or does not track its hosts any more. */
static enum status load_or_begin(struct apply *a, uint64_t job, const struct row_key *key, struct host_health *ret)
{
    struct job_spec spec;
    *ret = (struct host_health){.status = RUN_PENDING};
    enum status status = apply_get(a, key, ret);
    if (status != STATUS_NOT_FOUND)
        return status;
    status = glance_spec(a, job, &spec);
    return status || job_tracks_hosts(&spec.rules) ? status : STATUS_NOT_FOUND;
}

/* A time in the future is from a clock that was ahead, and hides nothing. */
static void take_result(struct host_health *health, const struct host_result *result, int64_t wall_ms)
{
    if (health->missed_ms > wall_ms)
        health->missed_ms = 0;
    if (result->due_ms < health->ran_ms && health->ran_ms <= wall_ms)
        return;
    if (result->status == RUN_CANCELLED) { /* by plan */
        if (health->missed_for == REASON_NOT_REPORTED && health->missed_ms <= result->due_ms)
            health->missed_ms = 0;
        return;
    }
    if (result->status != RUN_SKIPPED) {
        health->status = result->status;
        health->ran_ms = result->due_ms;
        return;
    }
    if (health->status == HOST_STATUS_UNKNOWN && health->ran_ms == result->due_ms) { /* it never started */
        health->status = RUN_PENDING;
        health->ran_ms--;
    }
    if (result->due_ms >= health->missed_ms) {
        health->missed_ms = result->due_ms;
        health->missed_for = result->reason;
    }
}

enum status host_health_note(struct apply *a, uint64_t job, uint32_t host, const struct host_result *result)
{
    const struct row_key *key = KEY(&host_health_table, job, host);
    struct host_health health;
    enum status status = load_or_begin(a, job, key, &health);
    if (status)
        return or_absent(status);
    take_result(&health, result, a->wall_ms);
    return apply_put(a, key, &health);
}

static bool agent_has_missed(enum reason reason)
{
    return reason == REASON_MISSED || reason == REASON_CATCHUP_WINDOW || reason == REASON_CATCHUP_LIMIT ||
           reason == REASON_QUEUE_FULL || reason == REASON_CAPACITY || reason == REASON_EXECUTOR_FAILED ||
           reason == REASON_HOST_PAUSED;
}

enum status host_health_report(struct apply *a, uint64_t job, uint32_t host, const struct host_result *result)
{
    struct host_result noted = *result;
    if (noted.status == RUN_SKIPPED && !agent_has_missed(noted.reason))
        noted.status = RUN_CANCELLED;
    return host_health_note(a, job, host, &noted);
}

bool host_run_is_missed(const struct host_run *run, const struct host_row *host)
{
    if (run->outcome == RUN_SKIPPED && run->reason == REASON_NOT_REPORTED)
        return !host->is_ephemeral && !host->is_draining;
    return run->outcome == RUN_SKIPPED &&
           (((run->is_autonomous || run->is_packed) && agent_has_missed(run->reason)) ||
            (run->reason == REASON_HOST_ABSENT && !host->is_ephemeral) || run->reason == REASON_HOST_PAUSED ||
            run->reason == REASON_HOST_LOST || run->reason == REASON_ROLLOUT);
}

/* As for the job: an old round can only heal, and a run of an old version says nothing. */
enum status host_health_follow(struct rollout *r, const struct host_run *run)
{
    const struct host_result result = {r->row.scheduled_ms, host_run_status(run), run->reason};
    struct host_row host;
    if (!(r->row.is_all || r->row.tracks_hosts) || run->reason == REASON_RESTORED ||
        (r->row.round_flags & STEP_IS_OLD_VERSION) != 0 ||
        ((r->row.round_flags & ROUND_IS_OLD) != 0 && result.status != RUN_SUCCESS))
        return STATUS_OK;
    if (result.status == RUN_SKIPPED) {
        const enum status status = state_get_host(&r->a->view, run->host, &host, r->a->err);
        if (status || !host_run_is_missed(run, &host))
            return or_absent(status);
    } else if (result.status != RUN_SUCCESS && !host_status_is_failure(result.status)) {
        return STATUS_OK;
    }
    return host_health_note(r->a, (uint64_t)r->row.serial, run->host, &result);
}

/* --- all hosts of a job --- */

struct scan {
    int64_t due_ms;
    struct host_troubles troubles;
    uint32_t doubtful[HOST_BATCH_MAX], doubtful_count; /* the first hosts without a success for `due_ms` or later */
    bool lists_doubtful, lists_unreported;             /* the second: only those that owe a report */
};

static void count_host(struct scan *s, uint32_t host, struct host_health health)
{
    const bool has_failed = host_status_is_failure(health.status), has_missed = health.missed_ms > health.ran_ms;
    s->troubles.has_hosts = true;
    s->troubles.has_failure |= has_failed;
    s->troubles.has_failure_then |= has_failed && health.ran_ms == s->due_ms;
    if (health.ran_ms > s->troubles.ran_ms || (health.ran_ms == s->troubles.ran_ms && has_failed)) {
        s->troubles.ran_ms = health.ran_ms;
        s->troubles.ran_as = health.status == HOST_STATUS_UNKNOWN ? RUN_LOST : (enum run_status)health.status;
    }
    if (has_missed && health.missed_ms > s->troubles.missed_ms) {
        s->troubles.missed_ms = health.missed_ms;
        s->troubles.missed_for = health.missed_for;
    }
    if ((s->lists_doubtful && (has_failed || has_missed || health.ran_ms < s->due_ms)) ||
        (s->lists_unreported && has_missed && health.missed_for == REASON_NOT_REPORTED))
        s->doubtful[s->doubtful_count++] = host;
}

static enum status scan_from(struct apply *a, uint64_t job, uint32_t host, struct scan *s)
{
    struct rows rows = rows_from(&a->view, KEY(&host_health_table, job), KEY(&host_health_table, job, host), a->err);
    struct host_health health;
    s->doubtful_count = 0;
    while (s->doubtful_count < HOST_BATCH_MAX && rows_next(&rows, &health))
        count_host(s, (uint32_t)key_number(&rows.key, 1), health);
    return rows_end(&rows, STATUS_OK);
}

enum status host_health_sum(struct apply *a, uint64_t job, int64_t due_ms, struct host_troubles *ret)
{
    struct scan s = {.due_ms = due_ms};
    enum status status = scan_from(a, job, 0, &s);
    *ret = s.troubles;
    return status;
}

enum status host_health_find_returned(struct apply *a, uint64_t job, int64_t since_ms, bool *ret)
{
    struct scan s = {.lists_unreported = true};
    struct host_row host;
    uint32_t last = 0;
    enum status status = STATUS_OK;
    *ret = false;
    for (bool has_more = true; has_more && !status && !*ret; has_more = s.doubtful_count == HOST_BATCH_MAX) {
        status = scan_from(a, job, last + 1, &s);
        for (uint32_t i = 0; i < s.doubtful_count && !status && !*ret; i++) {
            last = s.doubtful[i];
            status = state_get_host(&a->view, last, &host, a->err);
            *ret = !status && host.is_up && host.since_ms >= since_ms;
            status = or_absent(status);
        }
    }
    return status;
}

/* NOT_FOUND: the host is removed, or has the job no longer. */
static enum status find_member(struct apply *a, const struct job_spec *spec, uint32_t serial)
{
    struct host_row host;
    struct copy_row copy;
    enum status status = state_get_host(&a->view, serial, &host, a->err);
    if (status || !host_matches(&host, spec))
        return status ? status : STATUS_NOT_FOUND;
    if (spec->rules.cron_entry.size == 0)
        return STATUS_OK;
    status = state_get_copy(&a->view, &spec->id, serial, &copy, a->err);
    return status || (copy.stage != COPY_DROPPED && copy.stage != COPY_STOOD_DOWN) ? status : STATUS_NOT_FOUND;
}

enum status host_health_prune(struct apply *a, uint64_t job, int64_t due_ms)
{
    struct scan s = {.due_ms = due_ms, .lists_doubtful = true};
    struct job_spec spec;
    uint32_t last = 0;
    enum status status = load_spec(a, job, &spec);
    for (bool has_more = true; has_more && !status; has_more = s.doubtful_count == HOST_BATCH_MAX) {
        status = scan_from(a, job, last + 1, &s);
        for (uint32_t i = 0; i < s.doubtful_count && !status; i++) {
            last = s.doubtful[i];
            status = find_member(a, &spec, last);
            if (status == STATUS_NOT_FOUND)
                status = apply_drop(a, KEY(&host_health_table, job, last));
        }
    }
    return or_absent(status);
}
