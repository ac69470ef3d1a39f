/* `after_last`: decides when a job that has had its last run is deleted. The leader deletes it (event LAST). */
#include "state/health/apply/health_internal.h"
#include "state/jobs/apply/jobs_internal.h"

/* A success from before the last due time, such as a trial, does not count if that due time got no run. */
static bool has_succeeded(const struct job_marks *marks, enum disabled_reason reason)
{
    return marks->active == 0 && marks->last_status == RUN_SUCCESS &&
           (reason != DISABLED_ENDED || marks->last_run_ms >= marks->mark_ms);
}

/* A job stays, so that somebody can trigger it, if a restore has dropped its last time, or if it waits for a success
 * that some of its hosts or sets lack. */
static enum status has_work_left(struct apply *a, const struct job_spec *spec, const struct job_marks *marks, bool *ret)
{
    struct health_row health;
    enum status status = load_health(a, spec->serial, &health);
    const bool lacks_part = (spec->rules.on_all_hosts || spec->rules.set_count > 0) &&
                            (health.troubles & (TROUBLE_MISSED | TROUBLE_FAILED)) != 0;
    const bool is_dropped = health.summary.problems > 0
                                ? (health.summary.untold & TROUBLE_MISSED) != 0 && marks->active == 0
                                : health.missed.reason == REASON_RESTORED && !health.missed.is_followed;
    *ret = is_dropped || (lacks_part && spec->rules.deletes_after_last == AFTER_LAST_DELETE_ON_SUCCESS);
    return status;
}

enum status note_last(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                      enum disabled_reason reason)
{
    int64_t wanted = spec->rules.deletes_after_last;
    bool is_over = reason == DISABLED_ENDED || reason == DISABLED_MAX_RUNS;
    if (!has_rule(a, RULE_JOB_RULES) || !is_over || wanted == AFTER_LAST_DISABLE ||
        (wanted == AFTER_LAST_DELETE_ON_SUCCESS && !has_succeeded(marks, reason)))
        return STATUS_OK;
    bool stays = false;
    enum status status = has_rule(a, RULE_ROUNDS) ? has_work_left(a, spec, marks, &stays) : STATUS_OK;
    if (status || stays)
        return status;
    struct event_row event = {
        .kind = EVENT_LAST, .serial = (int64_t)spec->serial, .at_ms = a->wall_ms, .count = spec->version};
    return add_event(a, &event);
}

enum status note_last_run(struct apply *a, uint64_t serial, const struct job_marks *marks)
{
    struct job_spec spec;
    struct job_row job;
    if (!has_rule(a, RULE_ROUNDS) || marks->active > 0 || marks->last_status != RUN_SUCCESS)
        return STATUS_OK;
    enum status status = need_spec(a, serial, &spec);
    if (status || spec.enabled || spec.rules.deletes_after_last != AFTER_LAST_DELETE_ON_SUCCESS)
        return status;
    status = apply_need(a, KEY(&jobs_table, &spec.id), &job);
    if (status)
        return status;
    return note_last(a, &spec, marks, job.disabled_reason);
}
