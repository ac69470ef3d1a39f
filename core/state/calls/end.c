/* What the end of a run means for its call. */
#include "state/calls/apply_internal.h"
#include "state/rows/members.h"

enum { SKIPPED_WAIT_MS = 10000 }; /* before the next run of a call that could not start, such as for an absent host */

enum fate { FATE_DONE, FATE_WAITS, FATE_FAILED };

/* A call runs at least once, unless a person cancels it. */
static enum fate fate_of(const struct job_spec *spec, const struct call *call, const struct run_end *end)
{
    if (end->status == RUN_SUCCESS || (end->status == RUN_CANCELLED && end->reason == REASON_USER))
        return FATE_DONE;
    if (end->status == RUN_LOST && end->reason != REASON_RESTORED)
        return spec->on_node_loss == NODE_LOSS_RETRY && call->losses < CALL_LOSSES_MAX ? FATE_WAITS : FATE_FAILED;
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

static enum status keep_failed(struct call_queue *q, const struct call *call, const struct job_marks *marks,
                               const struct job_result *result)
{
    const struct calls_key key = calls_key_by_key(CALLS_FAILED, q->serial, call);
    call_encode(call, CALLS_FAILED, apply_new_row(q->a));
    enum status status = apply_put_row(q->a, STATE_CALLS, CALLS_BYTES(key));
    return status ? status : health_count_calls(q->a, q->serial, marks, ++q->counts.of[CALL_FAILED], result);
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
    const enum fate fate = fate_of(spec, &call, end);
    enum status status = leave_group(q, call.group);
    if (status || fate == FATE_DONE)
        return status;
    if (end->status == RUN_SKIPPED)
        call.at_ms = q->a->wall_ms + SKIPPED_WAIT_MS;
    return fate == FATE_WAITS ? queue_add(q, &call) : keep_failed(q, &call, marks, &result);
}

/* The last result of a job with a schedule or with parents is that of those runs. */
static void note_last_result(const struct job_spec *spec, const struct open_run *run, struct job_marks *marks,
                             const struct run_end *end)
{
    if (end->status == RUN_SUCCESS && end->completed_ms > marks->success_ms)
        marks->success_ms = end->completed_ms;
    if (spec_has_schedule(spec) || spec->rules.depends_count > 0 || end->status == RUN_SKIPPED ||
        run->scheduled_ms < marks->last_run_ms)
        return;
    marks->last_run_ms = run->scheduled_ms;
    marks->last_status = end->status;
    marks->flags |= MARKS_LAST_IS_TRIGGERED;
}

enum status call_end_run(struct apply *a, const struct open_run *run, struct job_marks *marks,
                         const struct run_end *end)
{
    struct call_queue q;
    struct job_spec spec; /* only its numbers are used */
    enum status status = release_holdings(a, run, end);
    if (!status && run->extras.is_warned == WARNED_AS_SLOW)
        status = health_set_slow(a, run, false);
    if (status || marks->deleted || (status = glance_spec(a, run->serial, &spec)) != STATUS_OK)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    note_last_result(&spec, run, marks, end);
    status = queue_open(a, &spec, &q);
    status = queue_close(&q, status ? status : settle_call(&q, &spec, run, marks, end));
    if (status || end->status != RUN_SUCCESS || spec.rules.max_silence_ms == 0)
        return status;
    return count_result(a, run->serial, marks, RUN_SUCCESS, run->scheduled_ms, &run->execution);
}
