/* A host reports a success after its run was given up. That success counts, and nothing repeats its work. */
#include <stdio.h>

#include "state/calls/apply_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/missing.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/classes.h"
#include "state/results/report.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/values.h"
#include "state/runs/apply/runs_internal.h"
#include "state/runs/warning.h"

enum { REPORTS_ARRIVE_MS = 3000 };
static const char done_before[] = "it did not start, because an earlier run of this work has reported its success late";

int64_t rollout_awaits_reports_until(const struct rollout *r, const struct host_row *host)
{
    const bool may_repeat = r->row.may_repeat || (r->row.takeovers > 0 && has_rule(r->a, RULE_LATE_SUCCESS));
    const int64_t until_ms = host->sent_until_ms + REPORTS_ARRIVE_MS;
    return may_repeat && until_ms > r->a->now_ms ? until_ms : 0;
}

/* --- its step --- */

static enum status forget_broken_round(struct apply *a, const struct step *step)
{
    struct job_tally tally;
    const enum status status = load_tally(a, step->serial, &tally);
    if (status || id_compare(&tally.broken_round, &step->round) != 0)
        return status;
    tally.broken_round = (struct id){{0}};
    return save_tally(a, step->serial, &tally);
}

/* `goes_on`: the steps below get the result. Otherwise they wait for a person, who may have acted on the failure. */
static enum status correct_step(struct apply *a, const struct open_run *run, const struct run_end *end, bool goes_on)
{
    struct round_row round;
    struct step step;
    enum status status = load_round(a, run_round(run), &round);
    if (status || round.is_deleted || (status = load_step(a, run_round(run), run->serial, &step)) ||
        !step_has_result(&step.row) || id_compare(&step.row.execution, &run->execution) != 0)
        return or_absent(status);
    step.row.end = step_end_of(run->serial, RUN_SUCCESS, end->reason);
    step.row.completed_ms = end->completed_ms;
    step.row.flags |= work_end_of(&step.row.end, false) == WORK_MISSED ? STEP_IS_PARTIAL : 0;
    (void)snprintf(step.row.error, sizeof step.row.error, "%s", run_error(run, end));
    if ((status = round_put_values(a, &round_outputs_table, &step.round, run->serial,
                                   &(struct values_row){.list = end->outputs})) ||
        (status = forget_broken_round(a, &step)))
        return status;
    if (!goes_on)
        return save_step(a, &step);
    step.row.flags = (step.row.flags & ~(int64_t)STEP_IS_ALONE) | ROUND_IS_REPAIR;
    return step_settle_stored(a, &step);
}

/* A call that has ended leaves no problem from which a retry could start its steps, so they start by themselves. */
enum status late_success_count(struct apply *a, const struct open_run *run, const struct run_end *end)
{
    bool has_ended_call = false;
    const enum status status =
        run->trigger == TRIGGER_CALL ? call_take_late_success(a, run, end, &has_ended_call) : STATUS_OK;
    return status ? status : correct_step(a, run, end, has_ended_call && !run->extras.no_dependents);
}

/* --- the run that waits to repeat it --- */

static bool repeats(const struct open_run *run, const struct open_run *late)
{
    if (late->trigger == TRIGGER_CALL)
        return run->trigger == TRIGGER_CALL && id_compare(&run->extras.call_id, &late->extras.call_id) == 0;
    return run_is_retry(run) && run->scheduled_ms == late->scheduled_ms &&
           values_include(late->extras.params, run->extras.params) && texts_equal(run->overrides, late->overrides) &&
           (run->extras.parents.size == 0 || texts_equal(run->extras.parents, late->extras.parents));
}

/* NOT_FOUND: there is none. */
static enum status find_repeat(struct apply *a, const struct open_run *late, struct open_run *ret)
{
    uint32_t count = 0;
    enum status status = list_open_runs(a, late->serial, &count);
    for (uint32_t i = 0; i < count && !status; i++)
        if (!(status = need_open(a, &a->state->open_runs[i].execution, ret)) && repeats(ret, late))
            return STATUS_OK;
    return status ? status : STATUS_NOT_FOUND;
}

static void end_as_done_before(const struct rollout *r, struct host_run *run)
{
    host_run_end(r, run, RUN_SUCCESS, REASON_NONE);
    run->facts = (struct reported_facts){.has_output_bytes = true, .cause = WARNING_MARK};
    memcpy(run->error, done_before, sizeof done_before);
}

static enum status end_on_host(struct rollout *r, uint32_t host)
{
    struct host_run before;
    enum status status = state_get_host_run(&r->a->view, &r->id, host, &before, r->a->err);
    if (status || before.phase >= HOST_ASSIGNED)
        return status;
    struct host_run run = before;
    end_as_done_before(r, &run);
    status = write_host_run(r, &before, &run);
    return status ? status : rollout_close(r);
}

static enum status end_repeat(struct apply *a, const struct open_run *run, uint32_t host, struct bytes outputs)
{
    struct job_marks marks;
    struct rollout r;
    bool is_unstarted = run->phase == PHASE_WAITING || run->phase == PHASE_READY;
    enum status status = run->extras.on_hosts ? rollout_open(a, &run->execution, &r) : STATUS_OK;
    if (status || run->extras.on_hosts == ON_ALL_HOSTS)
        return status ? status : end_on_host(&r, host);
    if (run->extras.on_hosts && !(status = rollout_is_unstarted(&r, &is_unstarted)) && is_unstarted)
        status = rollout_discard(&r);
    if (status || !is_unstarted || (status = need_marks(a, run->serial, &marks)))
        return status;
    const uint64_t serial = run->serial;
    struct run_end end = plain_end(a, RUN_SUCCESS, REASON_NONE);
    end.outputs = outputs;
    end.warning = done_before;
    status = finish_run(a, run, true, &marks, &end);
    return status ? status : save_marks(a, serial, &marks);
}

enum status late_success_end_repeat(struct apply *a, const struct id *execution, uint32_t host, struct bytes outputs)
{
    struct open_run late, repeat;
    enum status status = apply_get(a, KEY(&rollout_runs_table, execution), &late);
    if (!status)
        status = find_repeat(a, &late, &repeat);
    return or_absent(status ? status : end_repeat(a, &repeat, host, outputs));
}

/* --- a due time that the agent catches up by itself; agent/autonomous/repeats.h has the agent's part --- */

enum status catch_up_decide_skip(struct apply *a, const struct job_spec *spec, const struct open_run *run,
                                 struct rollout_row *row)
{
    const bool has_work_of_agent = spec->rules.is_autonomous && row->values == 0 && !row->has_overrides;
    if (!has_work_of_agent || !has_rule(a, RULE_CAUGHT_UP_WORK))
        return STATUS_OK;

    row->skips_caught_up |= row->skips_done || (run->extras.round_flags & STEP_ONLY_MISSING) != 0;
    if (!run_is_retry(run))
        return STATUS_OK;

    /* A person who resumes a round from a step that has succeeded on any host wants the work again. */
    const struct id own_run = due_run_id(&spec->id, run->scheduled_ms);
    struct execution_row ended = {.status = RUN_SKIPPED};
    TRY(or_absent(state_get_execution(&a->view, &own_run, &ended, a->err)));
    const bool may_have_success = row->is_all ? ended.status != RUN_SKIPPED : ended.status == RUN_SUCCESS;
    row->skips_caught_up |= !may_have_success;
    return STATUS_OK;
}

enum status catch_up_end_repeat(struct rollout *r, struct host_run *run)
{
    if (!r->row.skips_caught_up)
        return STATUS_OK;

    bool has_done = false;
    r->budget -= 2;
    TRY(state_host_has_done(&r->a->view, due_run_id(&r->plan.id, r->row.scheduled_ms), run->host, &has_done,
                            r->a->err));
    if (has_done)
        end_as_done_before(r, run);
    return STATUS_OK;
}
