/* A job has one problem for all hosts on which its line is locked out. The problem names the first of them. */
#include "state/watched/lockouts.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "state/hosts/apply/owing_hosts.h"
#include "state/hosts/read.h"
#include "state/jobs/selection.h"
#include "state/problems/apply/problems_internal.h"
#include "state/runs/typical.h"
#include "state/trends/trends.h"

enum { USUAL_DAYS = 32 }; /* enough for a monthly line */

static bool contains(struct bytes text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

/* An agent does not say which guard has declined. A test may decline for days on purpose, so a line that has one does
 * not count. */
static enum status has_only_lock(struct apply *a, uint64_t serial, bool *ret)
{
    static const char *const tests[] = {"[ ", "\"test ", " test ", "bin/test ", "command -v ", "which "};
    struct job_spec spec;
    struct job_row job;
    TRY(load_spec(a, serial, &spec));
    TRY(apply_need(a, KEY(&jobs_table, &spec.id), &job));

    const struct bytes config = document_member(job.document, "config");
    const struct bytes command = config.size > 0 ? document_member(config, "command") : NO_BYTES;
    *ret = contains(command, "flock ");
    for (size_t i = 0; i < COUNT(tests); i++)
        *ret &= !contains(command, tests[i]);
    return STATUS_OK;
}

/* A line that only restarts a daemon is usually declined. Trends have no duration for a declined run. */
static enum status usually_gets_lock(struct apply *a, uint64_t job, bool *ret)
{
    const uint32_t today = trend_day_of(a->wall_ms);
    uint64_t successes = 0, worked = 0;
    for (uint32_t age = 0; age < USUAL_DAYS && age < today; age++) {
        struct trend_day day;
        const enum status status = trends_get_day(&a->view, job, today - age, &day, a->err);
        if (status == STATUS_NOT_FOUND)
            continue;
        TRY(status);

        successes += day.results[RUN_SUCCESS];
        worked += day.duration_ms.count;
    }
    *ret = 2 * worked >= successes;
    return STATUS_OK;
}

/* NOT_FOUND: the line is stuck on no host. */
static enum status describe_first(struct apply *a, uint64_t job, struct problem_part *ret)
{
    struct rows rows = apply_rows(a, KEY(&lockouts_table, job));
    struct lockout lockout;
    struct host_row host;
    enum status status = STATUS_NOT_FOUND;
    while (status == STATUS_NOT_FOUND && rows_next(&rows, &lockout))
        if (lockout.is_stuck)
            status = state_get_host(&a->view, (uint32_t)key_number(&rows.key, 1), &host, a->err);
    TRY(rows_end(&rows, or_absent(status)));
    TRY(status);

    char time[TIME_TEXT_SIZE];
    time_format(lockout.since_ms, time);
    *ret = (struct problem_part){.count = 1, .due_ms = lockout.since_ms, .reason = REASON_LOCK};
    (void)snprintf(ret->error, sizeof ret->error,
                   "flock has declined each run on %.100s since %.10s %.8s UTC; end the process that holds the lock",
                   host.name, time, time + strlen("YYYY-MM-DDT"));
    return STATUS_OK;
}

static enum status update_problem(struct apply *a, uint64_t job)
{
    const struct problem_key key = {.serial = job, .kind = PROBLEM_SLOW, .variant = PROBLEM_VARIANT_LOCKOUT};
    struct problem_part details = {.count = 0};
    TRY(or_absent(describe_first(a, job, &details)));

    struct job_problems p;
    TRY(job_problems_open(a, job, &p));
    if (details.count == 0)
        return job_problems_close(&p, problem_delete(&p, &key));
    return job_problems_close(&p, condition_set(&p, &key, TROUBLE_SLOW, details.due_ms, &details, NULL));
}

static enum status judge(struct apply *a, uint64_t job, struct lockout *lockout)
{
    bool has_slow_run = false; /* It holds the lock, and its problem says so. */
    TRY(apply_exists(a, KEY(&problems_table, job, 0, PROBLEM_SLOW, 0), &has_slow_run));
    if (has_slow_run)
        return STATUS_OK;

    struct job_spec spec;
    struct typical usual;
    TRY(load_spec(a, job, &spec));
    TRY(typical_duration(&a->view, job, lockout->last_ms, &usual, a->err));

    const int64_t elapsed_ms = lockout->last_ms - lockout->since_ms;
    if (elapsed_ms > spec.rules.warn_after_ms)
        lockout->is_stuck = policy_is_blocking(elapsed_ms, (uint32_t)lockout->count, usual.ms);
    return STATUS_OK;
}

enum status lockout_count_decline(struct apply *a, uint64_t job, uint32_t host, int64_t due_ms, bool follows_work)
{
    const struct row_key *key = KEY(&lockouts_table, job, host);
    struct lockout lockout;
    TRY(apply_get_or_zeros(a, key, &lockout));
    if (lockout.is_stuck || due_ms <= lockout.last_ms)
        return STATUS_OK;

    if (lockout.count == 0) {
        bool counts = false;
        if (follows_work)
            TRY(or_absent(has_only_lock(a, job, &counts)));
        if (counts)
            TRY(usually_gets_lock(a, job, &counts));
        if (!counts)
            return STATUS_OK;
        lockout.since_ms = due_ms;
    }

    lockout.count++;
    lockout.last_ms = due_ms;
    TRY(judge(a, job, &lockout));
    TRY(apply_put(a, key, &lockout));
    if (!lockout.is_stuck)
        return STATUS_OK;
    return update_problem(a, job);
}

enum status lockout_end(struct apply *a, uint64_t job, uint32_t host)
{
    const struct row_key *key = KEY(&lockouts_table, job, host);
    struct lockout lockout;
    const enum status status = apply_get(a, key, &lockout);
    if (status)
        return or_absent(status);

    TRY(apply_delete(a, key));
    if (!lockout.is_stuck)
        return STATUS_OK;
    return update_problem(a, job);
}

static enum status end_if_former(struct apply *a, uint64_t job, uint32_t host)
{
    struct job_spec spec;
    TRY(load_spec(a, job, &spec));

    const enum status status = job_find_host(a, &spec, host);
    if (status == STATUS_NOT_FOUND)
        return lockout_end(a, job, host);
    return status;
}

enum status lockouts_follow_hosts(struct apply *a, uint64_t job)
{
    struct rows rows = apply_rows(a, job != 0 ? KEY(&lockouts_table, job) : KEY(&lockouts_table));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows))
        status = end_if_former(a, key_number(&rows.key, 0), (uint32_t)key_number(&rows.key, 1));
    return rows_end(&rows, status);
}
