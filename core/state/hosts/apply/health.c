/* The newest result of a job with `all`, or of an autonomous one, on each of its hosts. The job's health follows from
 * these rows. Work with other values than the defaults keeps only the rows that it needs. */
#include "lib/base/time_order.h"
#include "state/copies/read.h"
#include "state/health/apply/health_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/apply/owing_hosts.h"
#include "state/hosts/match.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/classes.h"
#include "state/results/apply/results_internal.h"

enum status host_health_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    if (!job_tracks_hosts(&before->rules) || job_tracks_hosts(&after->rules))
        return STATUS_OK;

    TRY(apply_delete_all(a, KEY(&host_health_table, after->serial)));
    return apply_delete_all(a, KEY(&owing_hosts_table, after->serial));
}

static struct row_key hosts_of(uint64_t job, uint64_t values)
{
    return values == 0 ? *KEY(&host_health_table, job) : *KEY(&owing_hosts_table, job, values);
}

static uint32_t host_in(const struct row_key *key)
{
    return (uint32_t)key_number(key, key->table == &host_health_table ? 1 : 2);
}

/* `missed_for` USER: the times up to `missed_ms` are dismissed; see owing_hosts_release. */
static bool has_miss(const struct host_health *health)
{
    return health->missed_ms > health->ran_ms && health->missed_for != REASON_USER;
}

static bool is_owing(const struct host_health *health)
{
    return host_status_is_failure(health->status) || has_miss(health);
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
    status = load_spec(a, job, &spec);
    return status || job_tracks_hosts(&spec.rules) ? status : STATUS_NOT_FOUND;
}

/* A time in the future is from a clock that was ahead, and hides nothing. `is_report`: an agent tells of a time that
 * the cluster may have counted as missed already. */
static void take_result(struct host_health *health, const struct host_result *result, bool is_report, int64_t wall_ms)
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
    if (result->reason == REASON_DECLINED && host_status_is_failure(health->status))
        return; /* the command has not run since */
    if (result->status != RUN_SKIPPED) {
        health->is_declined = result->reason == REASON_DECLINED;
        health->status = result->status;
        health->ran_ms = result->due_ms;
        health->is_narrowed = result->is_narrowed;
        return;
    }
    if (health->status == HOST_STATUS_UNKNOWN && health->ran_ms == result->due_ms) { /* it never started */
        health->status = RUN_PENDING;
        health->ran_ms--;
    }
    const bool is_dismissed = health->missed_for == REASON_USER;
    if (is_dismissed ? !is_report || result->due_ms > health->missed_ms : result->due_ms >= health->missed_ms) {
        health->missed_ms = result->due_ms;
        health->missed_for = result->reason;
    }
}

static enum status follow_lock(struct apply *a, uint64_t job, uint32_t host, const struct host_health *before,
                               const struct host_result *result)
{
    const bool has_started = result->status == RUN_SUCCESS || host_status_is_failure(result->status);
    if (!has_started || !has_rule(a, RULE_LOCKOUTS))
        return STATUS_OK;

    if (result->reason == REASON_DECLINED && result->due_ms > before->ran_ms)
        return lockout_count_decline(a, job, host, result->due_ms,
                                     before->status == RUN_SUCCESS && !before->is_declined);
    /* An older run that ends late may still have left a process behind that holds the lock. */
    const bool has_got_lock = result->reason != REASON_DECLINED && result->due_ms >= before->ran_ms;
    return before->is_declined && has_got_lock ? lockout_end(a, job, host) : STATUS_OK;
}

static enum status note_result(struct apply *a, uint64_t job, uint32_t host, const struct host_result *result,
                               bool is_report)
{
    struct row_key prefix = hosts_of(job, result->values);
    const struct row_key *key = key_add(&prefix, host);
    struct host_health health;
    enum status status = load_or_begin(a, job, key, &health);
    if (status)
        return or_absent(status);
    /* The ledger and the round both note a reported result. */
    if (result->status == RUN_SUCCESS && health.status == RUN_SUCCESS && health.ran_ms == result->due_ms &&
        health.is_narrowed == result->is_narrowed && health.missed_ms <= a->wall_ms)
        return STATUS_OK;

    TRY(follow_lock(a, job, host, &health, result));

    /* A run with nothing to do leaves earlier work missing. */
    struct host_result noted = *result;
    const bool lacks_earlier = is_owing(&health) && result->due_ms > later(health.ran_ms, health.missed_ms);
    if (result->reason == REASON_SKIPS_REST && lacks_earlier && has_rule(a, RULE_ONLY_WORK_CLOSES))
        noted.status = RUN_CANCELLED;
    take_result(&health, &noted, is_report, a->wall_ms);
    return apply_put(a, key, &health);
}

/* The host had this result for this due time of the job. Results may come in any order. The job's health follows with
 * its next count_job_result. */
static enum status host_health_note(struct apply *a, uint64_t job, uint32_t host, const struct host_result *result)
{
    return note_result(a, job, host, result, false);
}

static bool agent_has_missed(const struct apply *a, enum reason reason)
{
    if (has_rule(a, RULE_PROBLEMS))
        return reason_class(reason) == CLASS_PROBLEM;
    return reason == REASON_MISSED || reason == REASON_CATCHUP_WINDOW || reason == REASON_CATCHUP_LIMIT ||
           reason == REASON_QUEUE_FULL || reason == REASON_CAPACITY || reason == REASON_EXECUTOR_FAILED ||
           reason == REASON_HOST_PAUSED;
}

enum status host_health_report(struct apply *a, uint64_t job, uint32_t host, const struct host_result *result)
{
    struct host_result noted = *result;
    if (noted.status == RUN_SKIPPED && !agent_has_missed(a, noted.reason))
        noted.status = RUN_CANCELLED;
    return note_result(a, job, host, &noted, true);
}

/* While the clock stays ahead, each report continues the times before it. */
enum status host_health_note_early(struct apply *a, uint64_t job, uint32_t host, const struct host_result *result)
{
    const struct row_key *key = KEY(&host_health_table, job, host);
    struct host_health health;
    if (result->status == RUN_PENDING || (result->status == RUN_SKIPPED && agent_has_missed(a, result->reason)))
        return STATUS_OK;
    const enum status status = load_or_begin(a, job, key, &health);
    if (status)
        return or_absent(status);
    if (health.early_last_ms < a->wall_ms - REPORT_WAIT_MS || health.early_last_ms > result->due_ms)
        health.early_after_ms = a->wall_ms;
    health.early_last_ms = result->due_ms;
    return apply_put(a, key, &health);
}

enum status host_health_was_early(struct rollout *r, uint32_t host, bool *ret)
{
    struct host_health health;
    const enum status status = apply_get(r->a, KEY(&host_health_table, r->row.serial, host), &health);
    *ret = !status && health.early_after_ms < r->row.scheduled_ms && r->row.scheduled_ms <= health.early_last_ms;
    return or_absent(status);
}

bool host_run_is_missed(const struct apply *a, const struct host_run *run, const struct host_row *host)
{
    if (run->outcome == RUN_SKIPPED && run->reason == REASON_NOT_REPORTED)
        return !host->is_ephemeral && !host->is_draining;
    if (has_rule(a, RULE_PROBLEMS))
        return run->outcome == RUN_SKIPPED && reason_class(run->reason) == CLASS_PROBLEM &&
               run->reason != REASON_HOST_REMOVED && !(run->reason == REASON_HOST_ABSENT && host->is_ephemeral);
    return run->outcome == RUN_SKIPPED &&
           (((run->is_autonomous || run->is_packed) && agent_has_missed(a, run->reason)) ||
            (run->reason == REASON_HOST_ABSENT && !host->is_ephemeral) || run->reason == REASON_HOST_PAUSED ||
            run->reason == REASON_HOST_LOST || run->reason == REASON_ROLLOUT);
}

/* The retry of a problem of hosts may reach further ones, such as those that were drained. The problem may get later
 * times while it runs. */
static enum status is_retry_of_problem(struct rollout *r, bool *ret)
{
    struct problem problem = {.host_count = 0};
    const struct row_key *key = KEY(&problems_table, (uint64_t)r->row.serial, (uint64_t)r->row.values, PROBLEM_WORK, 0);
    const int64_t due_ms = r->row.scheduled_ms;
    bool is_single_time = false;
    enum status status =
        (r->row.round_flags & STEP_ONLY_MISSING) != 0 ? apply_get_or_zeros(r->a, key, &problem) : STATUS_OK;
    if (!status && due_ms < problem.last_ms)
        status = apply_exists(
            r->a, KEY(&problem_times_table, (uint64_t)r->row.serial, (uint64_t)r->row.values, TIME_SINGLE, due_ms),
            &is_single_time);
    *ret = problem.host_count > 0 && problem.since_ms <= due_ms && due_ms <= problem.last_ms && !is_single_time;
    return status;
}

/* Any other old round, or a run of an old version, can only heal. At level 3 the second says nothing. */
enum status host_health_follow(struct rollout *r, const struct host_run *run)
{
    /* A retry asks for all that the host lacks, so it has done that also if it finds nothing to do. */
    const bool is_idle_retry = run->reason == REASON_SKIPS_REST && (r->row.round_flags & STEP_ONLY_MISSING) != 0;
    const struct host_result result = {r->row.scheduled_ms, host_run_status(run),
                                       is_idle_retry ? REASON_NONE : run->reason, (uint64_t)r->row.values,
                                       (r->row.round_flags & STEP_IS_NARROWED) != 0};
    struct host_row host;
    if (!(r->row.is_all || r->row.tracks_hosts) || run->reason == REASON_RESTORED || r->row.has_overrides ||
        ((r->row.round_flags & STEP_IS_OLD_VERSION) != 0 && !has_rule(r->a, RULE_PROBLEMS)))
        return STATUS_OK;
    if ((r->row.round_flags & (ROUND_IS_OLD | STEP_IS_OLD_VERSION)) != 0 && result.status != RUN_SUCCESS) {
        bool counts = false;
        const enum status status = host_status_is_failure(result.status) ? is_retry_of_problem(r, &counts) : STATUS_OK;
        if (status || !counts)
            return status;
    }
    if (result.status == RUN_SKIPPED) {
        const enum status status = state_get_host(&r->a->view, run->host, &host, r->a->err);
        if (status || !host_run_is_missed(r->a, run, &host))
            return or_absent(status);
    } else if (result.status != RUN_SUCCESS && !host_status_is_failure(result.status)) {
        return STATUS_OK;
    }
    if (run->is_autonomous && r->row.has_ended)
        return note_result(r->a, (uint64_t)r->row.serial, run->host, &result, true);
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
    const bool has_failed = host_status_is_failure(health.status), has_missed = has_miss(&health);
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

enum status job_find_host(struct apply *a, const struct job_spec *spec, uint32_t serial)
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
            status = job_find_host(a, &spec, last);
            if (status == STATUS_NOT_FOUND)
                status = apply_drop(a, KEY(&host_health_table, job, last));
        }
    }
    return or_absent(status);
}

/* --- the hosts of a problem --- */

enum status owing_hosts_sum(struct apply *a, uint64_t job, uint64_t values, struct owing_hosts *ret)
{
    const struct row_key prefix = hosts_of(job, values);
    struct rows rows = apply_rows(a, &prefix);
    struct host_names names = {.count = 0};
    struct host_health health;
    struct host_row host;
    enum status status = STATUS_OK;
    *ret = (struct owing_hosts){.all_ran_ms = INT64_MAX};
    while (!status && rows_next(&rows, &health)) {
        ret->ran_ms = health.ran_ms > ret->ran_ms ? health.ran_ms : ret->ran_ms;
        if (!is_owing(&health))
            continue;
        ret->failed += host_status_is_failure(health.status);
        ret->missed += has_miss(&health);
        ret->count++;
        ret->all_ran_ms = health.ran_ms < ret->all_ran_ms ? health.ran_ms : ret->all_ran_ms;
        if (has_miss(&health) && health.missed_ms > ret->missed_ms) {
            ret->missed_ms = health.missed_ms;
            ret->missed_for = health.missed_for;
        }
        status = names.is_full ? STATUS_NOT_FOUND : state_get_host(&a->view, host_in(&rows.key), &host, a->err);
        if (!status)
            host_names_add(&names, host.name);
        status = or_absent(status);
    }
    memcpy(ret->names, names.text, sizeof names.text);
    return rows_end(&rows, status);
}

enum status owing_hosts_add_drained(struct apply *a, const struct work *work, const struct id *success,
                                    const struct problem *problem, bool *ret)
{
    struct rows rows = apply_rows(a, KEY(&hosts_table));
    struct host_row host;
    struct host_run run;
    enum status status = STATUS_OK;
    *ret = false;
    while (!status && rows_next(&rows, &host)) {
        const int64_t due_ms = host.drained_ms > problem->whole_ms ? problem->whole_ms : problem->since_ms;
        const struct host_result miss = {due_ms, RUN_SKIPPED, REASON_HOST_DRAINING, work->values, false};
        if (host.drained_ms <= due_ms || host.joined_ms > due_ms || host.is_ephemeral)
            continue;
        status = state_get_host_run(&a->view, success, host.serial, &run, a->err);
        if (!status && run.outcome == RUN_SKIPPED && run.reason == REASON_HOST_DRAINING) {
            *ret = true;
            status = host_health_note(a, work->serial, host.serial, &miss);
        }
        status = or_absent(status);
    }
    return rows_end(&rows, status);
}

enum status hosts_have_all_run(struct apply *a, uint64_t job, int64_t due_ms, bool *ret)
{
    struct rows rows = apply_rows(a, KEY(&host_health_table, job));
    struct host_health health;
    struct host_row host;
    enum status status = STATUS_OK;
    *ret = true;
    while (!status && *ret && rows_next(&rows, &health)) {
        if (health.ran_ms >= due_ms)
            continue;
        status = state_get_host(&a->view, host_in(&rows.key), &host, a->err);
        *ret = status || host.is_draining;
        status = or_absent(status);
    }
    return rows_end(&rows, status);
}

enum status owing_hosts_undone(struct apply *a, uint64_t job, int64_t from_ms, struct undone_times *ret)
{
    enum { LEDGERS_READ_MAX = 64 };
    struct host_health health;
    struct backlog backlog;
    struct ledger ledger;
    enum status status = load_backlog(a, job, &backlog);
    if (status)
        return status;
    const int64_t dismissed_ms = backlog.dismissed_ms <= a->wall_ms ? backlog.dismissed_ms : 0;
    struct rows rows = apply_rows(a, KEY(&host_health_table, job));
    *ret = (struct undone_times){.first_ms = 0};
    for (uint32_t read = 0; read < LEDGERS_READ_MAX && rows_next(&rows, &health);) {
        if (!is_owing(&health))
            continue;
        read++;
        if ((status = state_get_ledger(&a->view, job, host_in(&rows.key), &ledger, a->err)))
            break;
        const struct undone_times own = ledger_undone(&ledger, from_ms, dismissed_ms);
        if (own.failed + own.missed > ret->failed + ret->missed) {
            ret->failed = own.failed;
            ret->missed = own.missed;
        }
        if (own.first_ms != 0 && (ret->first_ms == 0 || own.first_ms < ret->first_ms))
            ret->first_ms = own.first_ms;
    }
    return rows_end(&rows, status);
}

struct later_runs {
    struct apply *a;
    struct row_key hosts;
    int64_t due_ms;
    bool has_all;
    enum status status;
};

static bool find_later_run(void *arg, const struct host_run *run)
{
    struct later_runs *later = arg;
    struct row_key key = later->hosts;
    struct host_health health;
    if (host_run_status(run) == RUN_SUCCESS)
        return true;
    later->status = apply_get_or_zeros(later->a, key_add(&key, run->host), &health);
    later->has_all = !later->status && health.ran_ms > later->due_ms && health.ran_ms <= later->a->wall_ms;
    return later->has_all;
}

enum status owing_hosts_ran_later(struct apply *a, const struct work *work, const struct job_result *result, bool *ret)
{
    struct later_runs later = {.a = a, .hosts = hosts_of(work->serial, work->values), .due_ms = result->scheduled_ms};
    const enum status status = state_walk_host_runs(&a->view, &result->execution, 0, find_later_run, &later, a->err);
    *ret = later.has_all;
    return status ? or_absent(status) : later.status;
}

enum status owing_host_judge(struct apply *a, const struct problem_key *problem, uint32_t host, int64_t due_ms,
                             enum narrowed_work *ret)
{
    struct row_key key = hosts_of(problem->serial, problem->values);
    struct host_health health;
    const enum status status = apply_get_or_zeros(a, key_add(&key, host), &health);
    if (status)
        return status;
    const bool is_done = health.status == RUN_SUCCESS && health.ran_ms >= due_ms;
    *ret = is_done ? NARROWED_DONE : is_owing(&health) ? NARROWED_LACKS : NARROWED_UNKNOWN;
    return STATUS_OK;
}

static enum status note_dismissal(struct apply *a, uint64_t job, int64_t until_ms)
{
    struct job_spec spec;
    const enum status status = load_spec(a, job, &spec);
    return status || !spec.rules.is_autonomous ? or_absent(status) : backlog_note_dismissal(a, job, until_ms);
}

/* An agent that is away may still report that it has missed these times, so its row remembers them. Autonomous jobs run
 * with the default values. */
enum status owing_hosts_release(struct apply *a, uint64_t job, uint64_t values, int64_t until_ms)
{
    const struct host_health released = {
        .status = RUN_PENDING, .missed_ms = until_ms < a->wall_ms ? until_ms : a->wall_ms, .missed_for = REASON_USER};
    const struct row_key prefix = hosts_of(job, values);
    struct rows rows = apply_rows(a, &prefix);
    struct host_health health;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &health))
        if (is_owing(&health) && health.ran_ms <= until_ms && (!has_miss(&health) || health.missed_ms <= until_ms))
            status = values == 0 ? apply_put(a, &rows.key, &released) : apply_delete(a, &rows.key);
    status = rows_end(&rows, status);
    return status || values != 0 ? status : note_dismissal(a, job, released.missed_ms);
}

enum status owing_hosts_rewind(struct apply *a, uint64_t job, uint64_t values, int64_t mark_ms)
{
    const struct row_key prefix = hosts_of(job, values);
    struct rows rows = apply_rows(a, &prefix);
    struct host_health health;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &health)) {
        if (health.missed_ms <= mark_ms)
            continue;
        health.missed_ms = 0;
        status = apply_put(a, &rows.key, &health);
    }
    return rows_end(&rows, status);
}

enum status owing_hosts_prune(struct apply *a, uint64_t job, uint64_t values, uint32_t host, bool *ret)
{
    struct row_key prefix = hosts_of(job, values);
    struct rows rows = apply_rows(a, host != 0 ? key_add(&prefix, host) : &prefix);
    struct host_health health;
    struct job_spec spec = {.serial = 0};
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &health)) {
        if (!is_owing(&health) || (spec.serial == 0 && (status = load_spec(a, job, &spec))))
            continue;
        status = job_tracks_hosts(&spec.rules) ? job_find_host(a, &spec, host_in(&rows.key)) : STATUS_NOT_FOUND;
        *ret |= status == STATUS_NOT_FOUND;
        if (status == STATUS_NOT_FOUND)
            status = apply_delete(a, &rows.key);
    }
    return rows_end(&rows, status);
}

/* An open run may still fail on a host for an earlier time than that of its success. */
enum status owing_hosts_tidy(struct apply *a, uint64_t job)
{
    struct open_run oldest = {.scheduled_ms = INT64_MAX};
    struct row_key first;
    enum status status = apply_first_key(a, KEY(&owing_hosts_table, job), &first);
    if (status)
        return or_absent(status);
    status = apply_first_key(a, KEY(&open_by_job_table, job), &first);
    if (!status) {
        const struct id execution = key_id(&first, 1);
        status = need_open(a, &execution, &oldest);
    }
    if (or_absent(status))
        return status;
    struct rows rows = apply_rows(a, KEY(&owing_hosts_table, job));
    struct host_health health;
    for (status = STATUS_OK; !status && rows_next(&rows, &health);) {
        bool is_needed = is_owing(&health) || health.ran_ms > oldest.scheduled_ms;
        if (!is_needed && health.is_narrowed) /* a retry of the problem must leave the host out */
            status = apply_exists(a, KEY(&host_problems_table, job, key_number(&rows.key, 1)), &is_needed);
        if (!status && !is_needed)
            status = apply_delete(a, &rows.key);
    }
    return rows_end(&rows, status);
}
