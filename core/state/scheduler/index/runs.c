/* The open runs in the scheduler's index. Each change of a run's row ends in run_classify, which chooses its next
 * action. */
#include <stdlib.h>

#include "state/policy/policy.h"
#include "state/rounds/awaited.h"
#include "state/rounds/holds.h"
#include "state/rounds/rows.h"
#include "state/rounds/shared.h"
#include "state/runs/excluded_hours.h"
#include "state/scheduler/index/index_internal.h"
#include "state/scheduler/messages/senders.h"
#include "state/scheduler/nodes/claims.h"
#include "state/scheduler/nodes/connection_waits.h"
#include "state/scheduler/nodes/late_order.h"
#include "state/scheduler/parents/waits.h"

struct run *scheduler_find_run(const struct scheduler *s, const struct id *execution)
{
    return map_get(&s->runs, execution->bytes, sizeof execution->bytes);
}

static struct run *add_run(struct scheduler *s, const struct open_run *row)
{
    struct run *run = calloc(1, sizeof *run);
    if (run == NULL)
        return NULL;
    run->execution = row->execution;
    run->round = *run_round(row);
    run->serial = row->serial;
    run->trigger = (uint8_t)row->trigger;
    run->scheduled_ms = row->scheduled_ms;
    run->node = -1;
    run->job = scheduler_job(s, row->serial);
    if (!s->is_loading)
        (void)job_follow_teams(s, run->job); /* the demand is current either way */
    run->pinned = row->pinned;
    run->has_approval = row->extras.approval.state != APPROVAL_NONE;
    run->is_queued_step = (row->extras.round_flags & (RUN_QUEUES | ROUND_IS_OLD | ROUND_IS_REPAIR)) == RUN_QUEUES;
    run->values = run_values_key(row);
    run->is_of_set = (row->extras.round_flags & ROUND_OF_SET) != 0;
    run->fills_set_queue = (row->extras.round_flags & RUN_FILLS_SET_QUEUE) != 0;
    run->is_queued_step &= !run->is_of_set || run->fills_set_queue;
    run->demand = demand_of_run(s, run->job, row);
    if (run->demand == NULL ||
        map_put(&s->runs, run->execution.bytes, sizeof run->execution.bytes, run, NULL) != STATUS_OK) {
        demand_unref(s, run->demand);
        free(run);
        return NULL;
    }
    run->share = job_share_ref(s, run->serial);
    run->is_step = id_compare(run_round(row), &row->execution) != 0;
    run_join_team(s, run);
    run_count(s, run, +1);
    pause_pass_add(s, run);
    if (row->extras.on_full_disk)
        exempt_run_add(s, run);
    if (run->job != NULL) {
        run->job_next = run->job->runs;
        if (run->job_next != NULL)
            run->job_next->job_previous = run;
        else
            run->share->oldest = run;
        run->job->runs = run;
    }
    return run;
}

/* Notes whether `concurrency: replace` leaves the run alone. That policy applies only after a wait for the parents, so
 * the end of the wait can change the answer. Call it while the run has its previous phase. */
static void follow_keeps_turn(struct run *run, const struct open_run *row)
{
    if (run->phase != 0 && run->phase != PHASE_APPROVAL)
        return;

    const bool has_own_turn = policy_keeps_turn(CONCURRENCY_REPLACE, row->trigger) || run_keeps_turn(row);
    run->keeps_turn = has_own_turn || run_awaits_parents(row);
}

enum status index_put_run(struct scheduler *s, const struct id *execution, struct bytes row, struct error *err)
{
    struct open_run open;
    enum status status = open_run_decode(execution, row, &open, err);
    if (status != STATUS_OK)
        return status;
    struct run *run = scheduler_find_run(s, execution);
    if (run == NULL)
        run = add_run(s, &open);
    if (run == NULL)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a run of job %s", open.job_name);
    node_vacate(s, run);
    if (open.extras.round_flags != 0 && run_follow_edit(s, run, &open) != STATUS_OK)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a run of job %s", open.job_name);
    connection_wait_follow(s, run);
    bool was_assigned = run->phase == PHASE_ASSIGNED;
    if (!was_assigned || run->attempt != open.attempt || run->is_detached)
        run->assigned_ms = s->leading ? s->wall_ms : 0;
    run->created_ms = open.created_ms;
    run->started_ms = open.started_ms;
    run->is_warned = open.extras.is_warned != 0;
    run->is_held_by_round = run_is_held_by_round(&open);
    follow_keeps_turn(run, &open);
    run_count(s, run, -1);
    run->phase = (uint8_t)open.phase;
    if (run->reason == REASON_BOOTING || open.reason == REASON_BOOTING)
        s->booting_ms = s->wall_ms;
    run->reason = run->stored_reason = (uint8_t)open.reason;
    run->shows_excluded_hours = run_shown_reason(&open) == REASON_EXCLUDED_HOURS;
    detached_follow(s, run, &open);
    sender_follow_run(s, run, &open);
    connection_wait_follow(s, run);
    if (s->stuck.count > 0 || open.extras.attachment.waiting_for.size > 0)
        hold_follow_run(s, run, &open);
    run_count(s, run, +1);
    run->cancel = (uint8_t)open.cancel;
    run->attempt = open.attempt;
    run->session = open.session;
    if (run->told_wait != 0) /* the wait may have been a problem */
        watched_look_at(s, watched_find(s, run->serial), INT64_MIN);
    wait_follow_row(run, &open);
    run->is_bound = open.extras.is_bound != 0;
    run->claim = open.extras.claim & 3;
    run->lease = open.extras.lease;
    run->node = (int8_t)(open.node[0] == '\0' ? -1 : node_find(s, open.node));
    run->last_node = run->node;
    if (run->is_detached && !run->pinned)
        run->node = -1; /* its last node may leave */
    run->home_gone = run->pinned && open.node[0] != '\0' && run->node < 0;
    if (run->pinned && run_pin(s, run, open.node) != STATUS_OK)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a run of job %s", open.job_name);
    heap_remove(&s->retries, &run->retry);
    run->retry.key = open.next_attempt_ms;
    if (ruled_follow(s, run, &open) != STATUS_OK)
        return error_set(err, STATUS_NO_MEMORY, "out of memory for a run of job %s", open.job_name);
    node_occupy(s, run);
    late_order_follow_run(s, run);
    parent_waits_follow_run(s, run, &open);
    run_classify(s, run);
    if (run->is_queued_step)
        hold_follow_step(s, run);
    if (run->phase == PHASE_BACKOFF)
        run_pass_turn(s, run);
    if (was_assigned)
        runs_follow_start(s, run->job);
    if (run->job != NULL)
        scheduler_attend(s, run->job);
    return STATUS_OK;
}

void index_remove_run(struct scheduler *s, const struct id *execution)
{
    struct run *run = scheduler_find_run(s, execution);
    if (run == NULL)
        return;
    connection_wait_follow(s, run);
    claims_count_end(s, run);
    run_unlink(s, run);
    run_count(s, run, -1);
    pause_pass_remove(s, run);
    late_order_remove_run(s, run);
    run_pass_turn(s, run);
    if (s->waits.has_absent_node) /* its wait may have been a problem */
        watched_look_at(s, watched_find(s, run->serial), INT64_MIN);
    if (s->stuck.count > 0)
        hold_follow_run(s, run, NULL);
    if (run->is_queued_step)
        hold_follow_step(s, run);
    runs_follow_start(s, run->job);
    if (run->job != NULL)
        scheduler_attend(s, run->job);
    (void)map_remove(&s->runs, run->execution.bytes, sizeof run->execution.bytes);
    ruled_forget(s, run);
    run_leave_team(run);
    demand_unref(s, run->demand);
    job_share_unref(s, run->share);
    free(run);
}
