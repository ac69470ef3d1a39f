/* Rules for runs: planned stops, overlap, and runs that are not retried. Checked for each change before the model
 * applies it. */
#include "stack_internal.h"

#include <stdio.h>
#include <string.h>

#include <chronos/executor.h>

#include "state/command_decode.h"

/* By due time; NODES_MAX: no node. */
static uint32_t due_time_of(const char *node)
{
    unsigned number = 0;
    return sscanf(node, "node-%u", &number) == 1 && number >= 1 && number <= NODES_MAX ? number - 1 : NODES_MAX;
}

static bool is_under_way(const struct model_run *run)
{
    return run->status == RUN_PENDING && (run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING);
}

static int64_t stamp_ms(const struct sim *sim)
{
    return sim->model->wall_ms + sim->model->behind_ms;
}

static _Noreturn void fail_run(struct sim *sim, uint64_t serial, const char *node, const char *rule)
{
    sim_fail(sim, "%s: a run of job %llu, node \"%s\"", rule, (unsigned long long)serial, node);
}

/* --- runs that are not retried --- */

static void note_report(struct sim *sim, const struct run_report *report)
{
    struct model_run *run = model_find(sim, &report->execution);
    bool fits = run != NULL && is_under_way(run) && run->attempt == report->attempt && run->session == report->session;
    if (fits && report->kind == REPORT_FINISHED && report->outcome == RUN_LOST && report->retry == CHRONOS_RETRY_NO)
        run->is_final = true;
}

void rules_entry(struct sim *sim, struct bytes command)
{
    if (sim->model->type != COMMAND_REPORT)
        return;
    struct reader body = command_body(command);
    for (uint32_t count = take_u32(&body); count > 0; count--) {
        struct run_report report;
        take_report(&body, &report);
        sim_require(sim, !body.failed, "stack: a report can be read", NULL);
        note_report(sim, &report);
    }
}

/* --- planned stops --- */

void rules_node(struct sim *sim, const struct state_change *change)
{
    struct node_row row;
    STACK_OK(sim, node_row_decode(change->row, &row, &stack_error));
    uint32_t due_time = due_time_of(row.name);
    if (due_time < NODES_MAX && row.capacity == 0 && strcmp(row.version, LAST_WITHDRAWAL) == 0)
        sim->model->withdrawn[due_time] = row.session;
}

static void check_given(struct sim *sim, const struct model_run *run, const struct open_run *open)
{
    uint32_t due_time = due_time_of(open->node);
    if (run->is_final)
        fail_run(sim, run->serial, open->node, "retry: what its executor ended for good goes on");
    if (open->attempt > run->attempt && due_time < NODES_MAX && open->session == sim->model->withdrawn[due_time])
        fail_run(sim, run->serial, open->node, "stops: a node that has withdrawn is given a run");
}

void rules_left(struct sim *sim, const struct node *node)
{
    for (const struct model_run *run = sim->model->first_run; run != NULL; run = run->next)
        if (is_under_way(run) && run->session == node->stack->session)
            fail_run(sim, run->serial, run->node, "stops: a node leaves what it was given");
}

/* The other nodes continue while one is away, so no due time waits long enough to be missed. */
static void check_missed(struct sim *sim, uint64_t serial)
{
    if (sim->options.orderly && sim->options.voters > 2 && !sim->model->sets_clock)
        fail_run(sim, serial, "", "stops: all were planned, and a slot is missed");
}

void rules_dropped(struct sim *sim, const struct state_change *change)
{
    if (change->reason != REASON_PAUSED && change->reason != REASON_MAX_RUNS)
        check_missed(sim, change->serial);
}

static bool is_loss(enum reason reason)
{
    return reason == REASON_NODE_LOSS || reason == REASON_NODE_RESTART;
}

/* --- overlap --- */

static bool is_place_taken(const struct sim *sim, const struct model_run *run)
{
    for (uint32_t i = 0; i < sim->model->job_count; i++)
        if (sim->model->jobs[i].serial == run->serial)
            return sim->model->jobs[i].lets_one_wait && run->phase == PHASE_WAITING;
    return false;
}

/* `forbid` also skips a due time behind an earlier run that waits for the lock. A due time that is
 * decided late needs a holder as proof, because the run may only have waited for a leader. */
static bool is_behind_lock(struct sim *sim, uint64_t serial, int64_t late_ms)
{
    enum { PUNCTUAL_MS = 2000 };
    const struct model_job *job = model_job_of(sim, serial);
    if (!job->forbids_overlap || !job->needs_lock)
        return false;

    bool is_held = false, has_waited = false;
    for (const struct model_run *run = sim->model->first_run; run != NULL; run = run->next) {
        const bool is_unstarted =
            run->status == RUN_PENDING && (run->phase == PHASE_READY || run->phase == PHASE_WAITING);
        const bool is_earlier = run->serial == serial && run->decided_ms < stamp_ms(sim) - late_ms;
        has_waited |= is_unstarted && is_earlier;
        is_held |= run->has_lock;
    }
    return has_waited && (is_held || late_ms <= PUNCTUAL_MS);
}

/* Late due times wait for each other. A run overlaps a due time only if a node had it, and its turn had come, before
 * the due time was due. */
static void check_skipped(struct sim *sim, const struct state_change *change)
{
    int64_t late_ms = sim->model->wall_ms > change->scheduled_ms ? sim->model->wall_ms - change->scheduled_ms : 0;
    for (const struct model_run *run = sim->model->first_run; run != NULL; run = run->next)
        if (run->serial == change->serial && run->status == RUN_PENDING &&
            (is_place_taken(sim, run) ||
             (run->phase != PHASE_WAITING && run->attempt > 0 && run->turn_ms < stamp_ms(sim) - late_ms)))
            return;
    if (is_behind_lock(sim, change->serial, late_ms))
        return;
    fail_run(sim, change->serial, "",
             "forbid: a slot is skipped as overlap, and nothing was under way when it was due");
}

/* --- changes --- */

void rules_open(struct sim *sim, struct model_run *run, const struct open_run *open)
{
    bool is_new = run->phase == 0, has_waited = run->phase == PHASE_WAITING && open->phase != PHASE_WAITING;
    check_given(sim, run, open);
    if (is_new && open->trigger == TRIGGER_CATCHUP)
        check_missed(sim, run->serial);
    if (sim->options.orderly && open->phase == PHASE_READY && is_loss(open->reason))
        fail_run(sim, run->serial, open->node, "stops: all were planned, and an attempt is lost");
    if (is_new)
        run->decided_ms = stamp_ms(sim);
    if (is_new || has_waited)
        run->turn_ms = stamp_ms(sim);
}

void rules_closed(struct sim *sim, const struct state_change *change)
{
    if (sim->options.orderly && change->status == RUN_LOST)
        fail_run(sim, change->serial, "", "stops: all were planned, and a run is lost");
    bool is_overlap =
        change->status == RUN_SKIPPED && change->reason == REASON_OVERLAP && change->trigger == TRIGGER_SCHEDULE;
    if (is_overlap)
        check_skipped(sim, change);
}
