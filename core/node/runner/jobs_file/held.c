#include "node/runner/jobs_file/held.h"

#include "lib/base/cleanup.h"
#include "lib/base/logging.h"
#include "node/runner/runner_internal.h"
#include "state/runs/recall.h"
#include "state/sources/jobs_file.h"

/* After a failure the report may still be applied at any time, so the node claims all further attempts itself. */
static void on_reported(void *arg, uint64_t yields, const struct outcome *outcome)
{
    struct runner *runner = arg;
    if (outcome->status == STATUS_OK)
        runner->unsure_yields -= (uint32_t)yields;
}

void held_report(struct runner *runner, const struct open_run *run, enum reason reason)
{
    if (run->phase != PHASE_ASSIGNED || open_run_is_deferred(run))
        return;

    const bool yields = claims_are_in_force(runner);
    const struct run_report report = {.execution = run->execution,
                                      .attempt = run->attempt,
                                      .session = run->session,
                                      .kind = yields ? REPORT_YIELD : REPORT_WAITS,
                                      .reason = reason,
                                      .outcome = RUN_FAILED,
                                      .exit_code = -1};
    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    report_encode(&report, 1, &command);
    if (command.failed)
        return;

    struct error err;
    const struct waiter waiter = {on_reported, runner, yields};
    if (cluster_propose(runner->cluster, PROPOSE_REPORT, buffer_bytes(&command), waiter, &err) == STATUS_OK)
        runner->unsure_yields += yields;
    else
        LOG_DEBUG("the report of a held run waits", LOG_ERROR_FIELD(&err));
}

void held_review(struct runner *runner)
{
    given_up_note_end(runner);
}

/* `run` may come from a change that is older than the end of its attempt, so the stored row decides. */
bool held_is_waiting(const struct runner *runner, const struct open_run *run)
{
    const bool may_hold = runner->hooks.holds != NULL || runner->has_held_for_boot;
    if (!may_hold || !open_run_is_deferred(run) || run->reason == REASON_CONNECTION)
        return false;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct open_run stored;
    struct error ignored; /* the run has ended, or other readers report it */
    if (state_view_begin(cluster_state(runner->cluster), &view, &ignored) != STATUS_OK)
        return false;
    if (state_get_open(&view, &run->execution, &stored, &ignored) != STATUS_OK)
        return false;
    return stored.phase == PHASE_ASSIGNED && stored.attempt == run->attempt && stored.reason == run->reason;
}

/* The removal recalls neither a triggered run, nor one whose report is still on its way. */
bool held_has_lost_line(const struct runner *runner, const struct open_run *run)
{
    if (run->reason != REASON_OVERLAP)
        return false;

    __attribute__((cleanup(state_view_end))) struct state_view view = {.state = NULL};
    struct job_row job;
    struct error ignored; /* the start of the run reports it */
    if (state_view_begin(cluster_state(runner->cluster), &view, &ignored) != STATUS_OK)
        return false;
    if (state_get_job(&view, &run->job, &job, &ignored) != STATUS_OK)
        return false;
    return jobs_file_has_retired(job.document);
}
