/* What the end of a run means for its call. */
#include "state/calls/apply_internal.h"
#include "state/health/apply/health_internal.h"
#include "state/health/apply/silence.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/jobs/selection.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rows/members.h"

/* What skips one call, such as a missing host, would skip the others, too. So they all wait, and keep their order. */
enum { SKIPPED_WAIT_MS = 10000 };

enum fate { FATE_DONE, FATE_WAITS, FATE_FAILED };

static bool has_final_loss(const struct apply *a, const struct open_run *run)
{
    const char *cause = run->history_count > 0 ? run->history[run->history_count - 1].cause : "";
    return has_rule(a, RULE_FINAL_LOSS_OF_CALLS) && policy_loss_is_final(cause);
}

/* A call runs at least once, unless a person cancels it, or it is withdrawn. */
static enum fate fate_of(const struct apply *a, const struct job_spec *spec, const struct open_run *run,
                         const struct run_end *end)
{
    if (end->status == RUN_LOST && has_final_loss(a, run) && !run->extras.is_call_withdrawn)
        return FATE_FAILED;
    if (end->status == RUN_SUCCESS || run->extras.is_call_withdrawn ||
        (end->status == RUN_CANCELLED && end->reason == REASON_USER))
        return FATE_DONE;
    if (end->status == RUN_LOST && end->reason != REASON_RESTORED)
        return policy_repeats_lost(spec->on_node_loss, CALL_LOSSES_MAX - run->extras.call_losses - 1) ? FATE_WAITS
                                                                                                      : FATE_FAILED;
    return end->status == RUN_FAILED || end->status == RUN_TIMEOUT ? FATE_FAILED : FATE_WAITS;
}

static enum status leave_group(struct call_queue *q, const char *name)
{
    struct call_group group;
    enum status status = group_load(q, name, &group);
    group.running--;
    q->counts.of[CALL_RUNNING]--;
    return status ? status : group.turn_ms != 0 ? group_store(q, name, &group) : group_save(q, name, &group);
}

static enum status settle_call(struct call_queue *q, const struct job_spec *spec, const struct open_run *run,
                               const struct job_marks *marks, const struct run_end *end)
{
    const struct job_result result = {.end = step_end_of(run->serial, end->status, end->reason),
                                      .scheduled_ms = run->scheduled_ms,
                                      .attempts = run->attempt,
                                      .execution = run->execution,
                                      .error = run_error(run, end),
                                      .nodes = ""};
    struct call call;
    call_of_run(run, &call);
    call.error = texts_one(result.error);
    call.losses += end->status == RUN_LOST && end->reason != REASON_RESTORED;
    const enum fate fate = fate_of(q->a, spec, run, end);
    const int64_t unfinished = queue_count_unfinished(q);
    enum status status = leave_group(q, call.group);
    if (end->status == RUN_SKIPPED && fate == FATE_WAITS) {
        q->counts.held_ms = q->a->wall_ms + SKIPPED_WAIT_MS;
        q->has_new_turns = true;
    }
    if (fate == FATE_WAITS && (run->extras.round_flags & RUN_REPEATS_CALL) != 0) {
        call.due_ms = call.at_ms;
        call.at_ms = id_time_ms(&run->execution);
    }
    if (status || fate == FATE_WAITS)
        return status ? status : queue_add_again(q, marks, &call);
    status = repeat_end(q, &call);
    if (!status && fate == FATE_FAILED)
        status = failed_add(q, &call, end->completed_ms);
    if (!status && end->status == RUN_SUCCESS)
        status = failed_cover(q, &call);
    if (status || (fate == FATE_DONE && unfinished == queue_count_unfinished(q)))
        return status;
    return health_count_calls(q->a, q->serial, marks, queue_count_unfinished(q), fate == FATE_FAILED ? &result : NULL);
}

/* The last result of a job with a schedule or with parents is that of those runs. At level 3, a call that succeeds
 * heals the failure of a triggered run in other jobs. */
static enum status count_for_job(struct apply *a, const struct job_spec *spec, const struct open_run *run,
                                 struct job_marks *marks, const struct run_end *end, bool has_failed_calls)
{
    const bool is_last = !spec_has_schedule(spec) && spec->rules.depends_count == 0 && end->status != RUN_SKIPPED;
    const struct job_result result = {.end.status = end->status,
                                      .flags = STEP_IS_TRIGGERED,
                                      .scheduled_ms = id_time_ms(&run->execution),
                                      .completed_ms = end->completed_ms,
                                      .attempts = run->attempt,
                                      .execution = run->execution,
                                      .error = "",
                                      .nodes = ""};
    if (!has_rule(a, RULE_PROBLEMS) && is_last && end->status == RUN_SUCCESS &&
        (!has_failed_calls || marks->failures > 0))
        return count_job_result(a, run->serial, marks, &result);
    if (is_last && result.scheduled_ms >= marks->last_run_ms) {
        marks->last_run_ms = result.scheduled_ms;
        marks->last_status = end->status;
        marks->flags |= MARKS_LAST_IS_TRIGGERED;
    }
    if (end->status != RUN_SUCCESS)
        return STATUS_OK;
    if (end->completed_ms > marks->success_ms)
        marks->success_ms = end->completed_ms;
    const bool counts = spec->rules.max_silence_ms > 0;
    const enum status status =
        has_rule(a, RULE_PROBLEMS) ? problems_note_success(a, run->serial, &run->execution) : STATUS_OK;
    if (status || !counts)
        return status;
    if (step_end_is_work(&(struct step_end){.status = end->status, .reason = end->reason}))
        TRY(silence_note_work(a, run->serial, marks));
    return count_result(a, run->serial, marks, RUN_SUCCESS, result.scheduled_ms, &result.execution);
}

static enum status release_call(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    const enum status status = release_holdings(a, run, end);
    return status || run->extras.is_warned != WARNED_AS_SLOW ? status : health_end_slow(a, run, end);
}

/* With `calls.dependents`. A call that waits again gets a new round, so nothing follows in this one. */
static enum status end_first_step(struct apply *a, const struct open_run *run, struct job_marks *marks,
                                  const struct run_end *end, bool waits_again)
{
    struct step step;
    if (!waits_again)
        return round_end_run(a, run, marks, end);
    if ((run->extras.round_flags & STEP_HAS_ROW) == 0)
        return release_call(a, run, end);
    enum status status = need_step(a, run_round(run), run->serial, &step);
    step.row.flags |= STEP_IS_ALONE;
    if (status || (status = save_step(a, &step)))
        return status;
    return round_end_run(a, run, marks, end);
}

static enum status forget_start(struct apply *a, const struct open_run *run)
{
    const char *key = texts_next(run->extras.call, NULL);
    if (key == NULL || !has_rule(a, RULE_CALLS_FOLLOW_KEY))
        return STATUS_OK;
    return apply_drop(a, KEY(&started_calls_table, run->serial, key, &run->extras.call_id));
}

static enum status end_call(struct apply *a, const struct open_run *run, struct job_marks *marks,
                            const struct run_end *end, bool *ret_waits_again)
{
    struct call_queue q;
    struct job_spec spec;
    enum status status = marks->deleted ? STATUS_NOT_FOUND : need_spec(a, run->serial, &spec);
    if (status)
        return or_absent(status);
    *ret_waits_again = fate_of(a, &spec, run, end) == FATE_WAITS;
    status = queue_open(a, &spec, &q);
    status = queue_close(&q, status ? status : settle_call(&q, &spec, run, marks, end));
    return status ? status : count_for_job(a, &spec, run, marks, end, q.counts.of[CALL_FAILED] > 0);
}

enum status call_end_run(struct apply *a, const struct open_run *run, struct job_marks *marks,
                         const struct run_end *end)
{
    const bool is_alone = run->extras.no_dependents;
    bool waits_again = false;
    enum status status = forget_start(a, run);
    if (!status && is_alone)
        status = release_call(a, run, end);
    if (!status)
        status = end_call(a, run, marks, end, &waits_again);
    return status || is_alone ? status : end_first_step(a, run, marks, end, waits_again);
}

/* --- a late success --- */

static enum status remove_done(struct call_queue *q, const struct open_run *run, const struct job_marks *marks,
                               bool *ret_is_removed)
{
    struct call call, stored;
    call_of_run(run, &call);
    const struct row_key waiting = call_key_by_key(q->serial, &call);
    const int64_t unfinished = queue_count_unfinished(q);
    enum status status = queue_remove(q, &waiting, &stored);
    if (status == STATUS_NOT_FOUND)
        status = failed_remove(q, KEY(&failed_calls_table, q->serial, call.key, &call.id), false, &stored);
    *ret_is_removed = status == STATUS_OK;
    if (status || (status = repeat_end(q, &call)) || (status = failed_cover(q, &call)) ||
        unfinished == queue_count_unfinished(q))
        return or_absent(status);
    return health_count_calls(q->a, q->serial, marks, queue_count_unfinished(q), NULL);
}

enum status call_take_late_success(struct apply *a, const struct open_run *run, const struct run_end *end,
                                   bool *ret_has_ended)
{
    struct call_queue q;
    struct job_spec spec;
    struct job_marks marks;
    enum status status = load_marks(a, run->serial, &marks);
    if (status || marks.deleted || (status = need_spec(a, run->serial, &spec)))
        return or_absent(status);
    status = queue_open(a, &spec, &q);
    status = queue_close(&q, status ? status : remove_done(&q, run, &marks, ret_has_ended));
    if (!status)
        status = count_for_job(a, &spec, run, &marks, end, q.counts.of[CALL_FAILED] > 0);
    return status ? status : save_marks(a, run->serial, &marks);
}
