/* AWAIT_PARENTS, and the begin of a run's wait for the parents of its job. */
#include "state/runs/apply/parent_waits.h"

#include "state/jobs/apply/jobs_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/awaited.h"
#include "state/rows/members.h"
#include "state/runs/apply/runs_internal.h"

bool run_needs_parents(const struct job_spec *spec, const struct open_run *run)
{
    const bool is_due_time =
        run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP || run->trigger == TRIGGER_BACKFILL;
    return is_due_time && spec->rules.awaited_count > 0;
}

enum status parent_wait_begin(struct apply *a, struct job_marks *marks, struct open_run *run)
{
    marks->active++;
    marks->waiting++;
    marks->asking++;
    marks->newest = run->execution;

    run->extras.parent_wait = PARENT_WAIT_PENDING;
    run_move(run, PHASE_APPROVAL, REASON_PARENT);
    return insert_open(a, run);
}

/* --- the end of the wait --- */

static enum status skip(struct apply *a, struct job_marks *marks, const struct open_run *run, enum reason reason,
                        const char *why)
{
    struct run_end end = plain_end(a, RUN_SKIPPED, reason);
    end.error = why;
    return finish_run(a, run, true, marks, &end);
}

/* An approval is about the job as it is when the run asks for it. */
static enum status take_present_job(struct apply *a, const struct job_spec *spec, struct open_run *run)
{
    TRY(run_take_version(a, spec, run));
    run->extras.approval = (struct run_approval){.state = APPROVAL_NONE};
    if (spec->rules.approval_role == 0)
        return STATUS_OK;
    return run_take_inputs(a, spec, NULL, run);
}

/* The due time of the run, for max_runs. */
static struct decided_due_time due_time_of(const struct open_run *run)
{
    return (struct decided_due_time){.trigger = run->trigger, .scheduled_ms = run->scheduled_ms};
}

/* The run is judged like a due time that comes now, but keeps its place in the history of its job. */
static enum status release(struct apply *a, const struct job_spec *spec, struct job_marks *marks, struct open_run *run)
{
    if (run->pinned != (spec->placement == PLACEMENT_ALL))
        return skip(a, marks, run, REASON_NO_NODE, "the placement of the job changed while the run was waiting");

    const struct decided_due_time due_time = due_time_of(run);
    bool has_runs_left = true;
    TRY(may_begin(a, spec, &due_time, &has_runs_left));
    if (!has_runs_left)
        return skip(a, marks, run, REASON_MAX_RUNS, NULL);
    TRY(take_present_job(a, spec, run));

    TRY(delete_open(a, run));
    marks->active--;
    marks->waiting--;
    marks->asking--;

    run->phase = 0;
    run->reason = REASON_NONE;
    run->created_ms = a->now_ms;
    const struct id newest = marks->newest;
    begin_runs_of_job(a);
    TRY(admit_after_parents(a, spec, marks, run));
    marks->newest = newest;
    return run->phase != 0 ? count_due_time(a, spec, &due_time) : STATUS_OK;
}

/* A trigger has done the work of the due time, so that counts for max_runs. */
static enum status skip_as_done(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                const struct open_run *run, const char *why)
{
    const struct decided_due_time due_time = due_time_of(run);
    TRY(count_due_time(a, spec, &due_time));
    return skip(a, marks, run, REASON_REPLACED, why);
}

static enum status end_wait(struct apply *a, struct job_spec *spec, struct open_run *run,
                            const struct parent_verdict *verdict)
{
    struct job_marks marks;
    TRY(need_marks(a, run->serial, &marks));

    run->extras.awaited_parent = 0;
    run->extras.attachment.waiting_for = NO_BYTES;
    if (verdict->wait == PARENT_WAIT_SUPERSEDED)
        TRY(skip(a, &marks, run, REASON_SUPERSEDED, verdict->why));
    else if (verdict->wait == PARENT_WAIT_REPLACED)
        TRY(skip_as_done(a, spec, &marks, run, verdict->why));
    else
        TRY(release(a, spec, &marks, run));
    TRY(save_marks(a, spec->serial, &marks));

    bool is_over = false;
    TRY(has_had_all_runs(a, spec, &is_over));
    return is_over && spec->enabled ? disable_job(a, spec, &marks, DISABLED_MAX_RUNS) : STATUS_OK;
}

/* --- the entry --- */

/* NOT_FOUND: the run has stopped waiting, or its job has changed since the verdict. */
static enum status take_verdict(struct apply *a, const struct parent_verdict *verdict)
{
    struct open_run run;
    TRY(load_open(a, &verdict->execution, &run));
    if (!run_awaits_parents(&run))
        return STATUS_NOT_FOUND;

    struct job_spec spec;
    TRY(need_spec(a, run.serial, &spec)); /* The deletion of a job ends the runs that wait. */
    if (spec.version != verdict->job_version)
        return STATUS_NOT_FOUND;

    run.extras.parent_wait = verdict->wait;
    if (verdict->wait >= PARENT_WAIT_OVER)
        return end_wait(a, &spec, &run, verdict);

    run.extras.awaited_parent = (int64_t)verdict->parent;
    run.extras.attachment.waiting_for = texts_one(verdict->why);
    return save_open(a, &run);
}

enum status apply_await_parents(struct apply *a)
{
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count; i++) {
        struct parent_verdict verdict = {.execution = take_id(&a->body)};
        verdict.job_version = take_u32(&a->body);
        const uint8_t wait = take_u8(&a->body);
        verdict.parent = take_u64(&a->body);
        take_string(&a->body, verdict.why, sizeof verdict.why);
        if (a->body.failed || wait == PARENT_WAIT_NONE || wait > PARENT_WAIT_REPLACED)
            return apply_malformed(a);

        verdict.wait = (enum parent_wait)wait;
        const enum status status = take_verdict(a, &verdict);
        if (status == STATUS_NOT_FOUND)
            apply_void_item(a, STATUS_STALE);
        TRY(or_absent(status));
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}
