/* Rules for runs that always hold: overlap, runs that are not retried, and nodes that accept no runs. */
#include "sim.h"

#include <string.h>

#include <chronos/executor.h>

#include "state/command_decode.h"

static bool is_under_way(const struct sim_run *run)
{
    return run->status == RUN_PENDING && (run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING);
}

/* --- entries --- */

void rules_entry(struct sim *sim, struct bytes command)
{
    if (command_type_of(command) != COMMAND_REPORT || command_format_of(command) != COMMAND_FORMAT_TAGGED)
        return;
    struct reader body = command_body(command);
    for (uint32_t count = take_u32(&body); count > 0; count--) {
        struct run_report report;
        take_report(&body, &report);
        assert_false(body.failed);
        struct sim_run *run = sim_find(sim, &report.execution);
        bool fits =
            run != NULL && is_under_way(run) && run->attempt == report.attempt && run->session == report.session;
        if (fits && report.kind == REPORT_FINISHED && report.outcome == RUN_LOST && report.retry == CHRONOS_RETRY_NO)
            run->is_final = true;
    }
}

/* --- changes --- */

static const struct sim_job *job_of(const struct sim *sim, uint64_t serial)
{
    for (uint32_t i = 0; i < sim->job_count; i++)
        if (sim->jobs[i].serial == serial)
            return &sim->jobs[i];
    return NULL;
}

/* Under `queue`, one run waits. */
static bool is_queue_full(const struct sim *sim, uint64_t serial)
{
    const struct sim_job *job = job_of(sim, serial);
    for (uint32_t i = 0; i < sim->run_count; i++)
        if (sim->runs[i]->serial == serial && sim->runs[i]->status == RUN_PENDING &&
            sim->runs[i]->phase == PHASE_WAITING)
            return job != NULL && job->concurrency == CONCURRENCY_QUEUE;
    return false;
}

/* A run overlaps a due time only if a node had it, and its turn had come, before the due time was due. `forbid`
 * also skips a due time behind an earlier run that waits for a lock. */
static void check_skipped(const struct sim *sim, const struct state_change *change)
{
    int64_t late_ms = sim->proposed_ms > change->scheduled_ms ? sim->proposed_ms - change->scheduled_ms : 0;
    for (uint32_t i = 0; i < sim->run_count; i++) {
        const struct sim_run *run = sim->runs[i];
        if (run->serial == change->serial && run->status == RUN_PENDING && run->phase != PHASE_WAITING &&
            run->attempt > 0 && run->turn_ms < state_last_stamp(sim->state) - late_ms)
            return;

        const bool is_at_lock = run->serial == change->serial && run->status == RUN_PENDING && !is_under_way(run) &&
                                job_of(sim, run->serial)->has_locks;
        if (is_at_lock && job_of(sim, run->serial)->concurrency == CONCURRENCY_FORBID)
            return;
    }
    fail_msg("job %llu: a slot is skipped as overlap, and nothing was under way when it was due",
             (unsigned long long)change->serial);
}

static void check_given(const struct sim *sim, const struct sim_run *run, uint32_t attempt_before)
{
    if (run->is_final)
        fail_msg("job %llu: a run goes on that its executor ended for good", (unsigned long long)run->serial);
    for (uint32_t i = 0; i < sim->node_count && run->attempt > attempt_before; i++)
        if (sim->nodes[i].is_withdrawn && sim->nodes[i].session == run->session)
            fail_msg("%s has withdrawn, and is given a run", run->node);
}

void rules_change(struct sim *sim, const struct state_change *change)
{
    const struct sim_run *before = change->kind == CHANGE_OPEN ? sim_find(sim, &change->execution) : NULL;
    uint32_t attempt = before != NULL ? before->attempt : 0;
    bool waited = before != NULL && before->phase == PHASE_WAITING;
    bool is_overlap =
        change->kind == CHANGE_CLOSED && change->status == RUN_SKIPPED && change->reason == REASON_OVERLAP;
    /* One that was open waited, until an edit gave the job another policy. */
    if (is_overlap && change->trigger == TRIGGER_SCHEDULE && !change->was_open && !is_queue_full(sim, change->serial))
        check_skipped(sim, change);
    model_change(sim, change);
    if (change->kind != CHANGE_OPEN)
        return;
    struct sim_run *run = sim_find(sim, &change->execution);
    check_given(sim, run, attempt);
    if (before == NULL || (waited && run->phase != PHASE_WAITING))
        run->turn_ms = state_last_stamp(sim->state);
}
