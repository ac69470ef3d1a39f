/* What all feature levels share: the row of `health`, and the newest result in the marks of a job. */
#include "state/health/apply/health_internal.h"
#include "state/health/apply/old_health.h"
#include "state/health/apply/silence.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/classes.h"
#include "state/trials/names.h"

enum status load_health(struct apply *a, uint64_t serial, struct health_row *ret)
{
    return apply_get_or_zeros(a, KEY(&health_table, serial), ret);
}

enum status save_health(struct apply *a, uint64_t serial, const struct health_row *health)
{
    const struct row_key *key = KEY(&health_table, serial);
    const bool is_healthy = health->troubles == 0 && health->summary.problems == 0;
    enum status status = is_healthy ? apply_delete(a, key) : apply_put(a, key, health);
    if (status)
        return status;
    struct state_change *change = apply_add_change(a, CHANGE_HEALTH, serial, is_healthy ? NO_BYTES : apply_written(a));
    if (change == NULL)
        return STATUS_NO_MEMORY;
    change->count = (uint64_t)health->troubles;
    return STATUS_OK;
}

enum status forget_health(struct apply *a, uint64_t serial)
{
    enum status status = apply_find(a, KEY(&health_table, serial));
    if (status)
        return or_absent(status);
    if (has_rule(a, RULE_PROBLEMS))
        status = problems_forget(a, serial);
    return status ? status : save_health(a, serial, &(struct health_row){.troubles = 0});
}

/* --- results --- */

/* By scheduled time. A trigger has the time of the request, which must not hide the result of a run that was created
 * after it for an earlier time, such as a late step of a round. */
static bool is_newest(const struct job_marks *marks, const struct job_result *result)
{
    if (result->scheduled_ms >= marks->last_run_ms || marks->last_status == RUN_PENDING)
        return true;
    return (marks->flags & MARKS_LAST_IS_TRIGGERED) != 0 && (result->flags & (ROUND_IS_OLD | STEP_IS_TRIGGERED)) == 0 &&
           id_time_ms(&result->execution) > marks->last_run_ms;
}

void marks_set_last(struct job_marks *marks, const struct job_result *result)
{
    marks->last_run_ms = result->scheduled_ms;
    marks->last_status = (enum run_status)result->end.status;
    marks->flags &= (uint16_t)~MARKS_LAST_IS_TRIGGERED;
    if ((result->flags & STEP_IS_TRIGGERED) != 0)
        marks->flags |= MARKS_LAST_IS_TRIGGERED;
}

static int64_t success_due_after(const struct job_marks *marks, const struct job_result *result)
{
    const int64_t before_ms = marks_success_due_ms(marks);
    const struct step_end *end = &result->end;
    if (end->status != RUN_SUCCESS || result->has_own_work || result->scheduled_ms <= before_ms)
        return before_ms;

    const bool is_whole = (result->flags & STEP_IS_NARROWED) == 0 && work_end_of(end, true) == WORK_DONE;
    return is_whole ? result->scheduled_ms : before_ms;
}

enum status count_job_result(struct apply *a, uint64_t serial, struct job_marks *marks, const struct job_result *result)
{
    const enum run_status ended = (enum run_status)result->end.status;
    TRY(subscriptions_note_success(a, serial, result));
    if ((result->flags & STEP_IS_CALL) != 0) /* call_end_run has counted it */
        return STATUS_OK;
    const bool is_last = is_newest(marks, result);
    /* A cancelled run says nothing about the job, so it hides no older result. */
    const bool counts = (is_last || marks->last_status == RUN_CANCELLED) && (result->flags & ROUND_IS_OLD) == 0;
    const int64_t success_due_ms = success_due_after(marks, result);
    if (is_last && ended != RUN_SKIPPED)
        marks_set_last(marks, result);
    if (has_rule(a, RULE_SUCCESS_DUE))
        marks_set_success_due(marks, success_due_ms);
    const bool has_worked = ended == RUN_SUCCESS && result->end.reason != REASON_DECLINED;
    if (has_worked && (result->flags & STEP_IS_NARROWED) == 0 && result->completed_ms > marks->success_ms)
        marks->success_ms = result->completed_ms;
    if (marks->deleted)
        return STATUS_OK;
    if (ended != RUN_SUCCESS && has_rule(a, RULE_PREFLIGHT)) {
        struct job_spec spec = {.serial = 0};
        TRY(or_absent(load_spec(a, serial, &spec)));
        if (job_name_is_trial(spec.name))
            return STATUS_OK;
    }
    enum status status = STATUS_OK;
    if (has_rule(a, RULE_PROBLEMS) && (result->flags & STEP_IS_LATE) == 0)
        status = problems_count_result(a, serial, marks, result, counts);
    else if ((result->flags & (STEP_IS_OLD_VERSION | STEP_IS_LATE)) == 0)
        status = old_count_result(a, serial, marks, result, counts);

    /* Runs that have nothing to do may overtake the one that works, so it need not be the newest. A late result counts
     * with its backlog. */
    if (!status && step_end_is_work(&result->end) && (result->flags & (STEP_IS_NARROWED | STEP_IS_LATE)) == 0)
        status = silence_note_work(a, serial, marks);
    return status || (marks->flags & MARKS_HAS_RULES) == 0 ? status : note_last_run(a, serial, marks);
}

enum status count_backlog_streak(struct apply *a, uint64_t serial, struct job_marks *marks,
                                 const struct backlog_result *result)
{
    struct job_tally tally;
    enum status status = load_tally(a, serial, &tally);
    const int64_t most = tally.failures + result->failures, streak = result->streak < most ? result->streak : most;
    if (!status && (marks->flags & MARKS_HAS_RULES) != 0 && streak - 1 > tally.failures) {
        tally.failures = streak - 1;
        status = save_tally(a, serial, &tally);
    }
    return status ? status
                  : count_result(a, serial, marks, (enum run_status)result->failure.end.status,
                                 result->failure.scheduled_ms, &result->failure.execution);
}
