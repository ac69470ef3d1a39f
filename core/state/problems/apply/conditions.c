/* Conditions of a job that last: held, silent, and disabled by itself. */
#include <stdio.h>

#include "state/health/apply/health_internal.h"
#include "state/health/apply/old_health.h"
#include "state/problems/apply/problems_internal.h"

enum status condition_set(struct job_problems *p, const struct problem_key *key, int64_t troubles, int64_t since_ms,
                          const struct problem_part *details, struct problem *ret)
{
    struct problem problem;
    enum status status = problem_load(p, key, &problem);
    if (status)
        return status;
    if (problem_is_new(&problem))
        problem.since_ms = since_ms;
    problem.last_ms = details->due_ms != 0 ? details->due_ms : since_ms;
    problem.troubles = problem.is_dismissed ? 0 : troubles;
    problem.count = details->count;
    problem.failed = *details;
    status = problem_save(p, &problem);
    if (ret != NULL)
        *ret = problem;
    return status;
}

/* `details` NULL: it has ended. */
static enum status set_of_job(struct apply *a, uint64_t serial, enum problem_kind kind, enum trouble trouble,
                              int64_t since_ms, const struct problem_part *details)
{
    const struct problem_key key = {.serial = serial, .kind = kind};
    struct job_problems p;
    enum status status = job_problems_open(a, serial, &p);
    if (!status)
        status = details != NULL ? condition_set(&p, &key, trouble, since_ms, details, NULL) : problem_delete(&p, &key);
    return job_problems_close(&p, status);
}

enum status health_set_silent(struct apply *a, uint64_t serial, int64_t since_ms)
{
    if (!has_rule(a, RULE_PROBLEMS))
        return old_health_set_silent(a, serial, since_ms);
    const struct problem_part details = {.count = 1};
    return set_of_job(a, serial, PROBLEM_SILENT, TROUBLE_SILENT, since_ms, since_ms != 0 ? &details : NULL);
}

/* --- a job that has disabled itself --- */

enum status problems_set_stopped(struct apply *a, uint64_t serial, enum reason reason, const char *why)
{
    struct problem_part details = {.count = 1, .status = RUN_FAILED, .reason = reason};
    (void)snprintf(details.error, sizeof details.error, "%s", why);
    return set_of_job(a, serial, PROBLEM_STOPPED, TROUBLE_FAILED, a->wall_ms, &details);
}

enum status health_quarantine(struct apply *a, uint64_t serial, const char *why)
{
    if (!has_rule(a, RULE_PROBLEMS))
        return old_health_quarantine(a, serial, why);
    return problems_set_stopped(a, serial, REASON_QUARANTINED, why);
}

/* --- edits --- */

/* Nobody expects a job to run that a person has disabled. */
static enum status end_conditions(struct job_problems *p, const struct job_row *job)
{
    const bool is_retired = job->disabled_reason == DISABLED_RETIRED;
    const bool is_switched_off = !job->enabled && (job->disabled_reason <= DISABLED_USER || is_retired);
    enum status status = slow_review(p, NULL);
    if (!status && (job->enabled || is_switched_off))
        status = problem_delete(p, &(struct problem_key){.serial = p->serial, .kind = PROBLEM_STOPPED});
    if (status || !is_switched_off)
        return status;
    p->recovery.closes |= TROUBLE_HELD | TROUBLE_SILENT;
    if (is_retired)
        p->recovery.reason = REASON_NO_LINE;
    p->recovery.error = texts_one(is_retired ? "no host has the line any more" : "a person has disabled the job");
    status = problem_delete(p, &(struct problem_key){.serial = p->serial, .kind = PROBLEM_HELD});
    return status ? status : problem_delete(p, &(struct problem_key){.serial = p->serial, .kind = PROBLEM_SILENT});
}

enum status problems_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    (void)before;
    const uint64_t serial = after->serial;
    struct job_problems p;
    struct job_row job;
    bool has_problems = false;
    enum status status = job_has_problems(a, serial, &has_problems);
    if (status || !has_problems || (status = apply_need(a, KEY(&jobs_table, &after->id), &job)))
        return status;
    status = job_problems_open(a, serial, &p);
    status = job_problems_close(&p, status ? status : end_conditions(&p, &job));
    return status ? status : problems_follow_placement(a, serial);
}

/* --- HOLD --- */

static enum status hold_one(struct apply *a, const struct hold *hold)
{
    struct problem_part details = {.count = 1};
    struct health_row health;
    enum status status = apply_find(a, KEY(&sched_table, hold->serial));
    if (!status)
        status = load_health(a, hold->serial, &health);
    if (status == STATUS_NOT_FOUND || (!status && strcmp(health.held.why, hold->why) == 0)) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    if (status)
        return status;
    if (!has_rule(a, RULE_PROBLEMS))
        return old_health_hold(a, hold, &health);
    memcpy(details.error, hold->why, sizeof details.error);
    return set_of_job(a, hold->serial, PROBLEM_HELD, TROUBLE_HELD, a->wall_ms, hold->why[0] != '\0' ? &details : NULL);
}

enum status apply_hold(struct apply *a)
{
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        struct hold hold = {.serial = take_u64(&a->body)};
        take_string(&a->body, hold.why, sizeof hold.why);
        enum status status = a->body.failed ? STATUS_OK : hold_one(a, &hold);
        if (status)
            return status;
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}
