/* Due times that wait for a node that is down or drained. They follow `missed_run_policy` as if the cluster had been
 * down, except that the newest one always stays. The leader starts those that stay in turn (scheduler/nodes/waits.c).
 *
 * The same holds for the due times of a job with `forbid` that wait behind a run which its host does not start, and for
 * those that wait for earlier late commands (scheduler/nodes/late_order.h). */
#include <string.h>

#include "state/homes/apply/homes_internal.h"
#include "state/homes/failover.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/rounds/rows.h"
#include "state/runs/apply/runs_internal.h"

static bool is_due_time(const struct open_run *run)
{
    return run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP;
}

static bool shares_lane(const struct open_run *run, const struct open_run *other)
{
    return run->pinned == other->pinned && (!run->pinned || strcmp(run->node, other->node) == 0);
}

static bool may_supersede(const struct open_run *run, const struct open_run *other)
{
    const bool is_untouched =
        other->started_ms == 0 && other->history_count == 0 && other->extras.approval.state == APPROVAL_NONE;
    const bool is_unassigned = other->phase == PHASE_READY || other->phase == PHASE_WAITING;
    const bool is_older = is_due_time(other) && other->scheduled_ms < run->scheduled_ms;
    if (!is_untouched || !is_unassigned)
        return false;
    return is_older && shares_lane(run, other);
}

/* How many due times may wait, including the new one. */
static uint32_t kept_times(const struct job_spec *spec)
{
    if (spec->rules.every_run_counts || spec->concurrency == CONCURRENCY_QUEUE_ALL)
        return UINT32_MAX;
    return spec->missed_policy == MISSED_POLICY_EXECUTE_ALL ? spec->catchup_limit : 1;
}

struct backlog {
    uint32_t listed; /* in state->open_runs */
    uint32_t older;  /* due times that the new run may supersede */
    bool awaits_node, awaits_late_commands;
};

static enum status read_backlog(struct apply *a, uint64_t job, const struct open_run *run, struct backlog *ret)
{
    TRY(list_open_runs(a, job, &ret->listed));
    for (uint32_t i = 0; i < ret->listed; i++) {
        struct open_run other;
        TRY(need_open(a, &a->state->open_runs[i].execution, &other));
        ret->awaits_node |= other.extras.wait.node.size > 0 && shares_lane(run, &other);
        ret->awaits_late_commands |= other.reason == REASON_LATE_ORDER && shares_lane(run, &other);
        ret->older += may_supersede(run, &other);
    }
    return STATUS_OK;
}

/* A skipped run does not count for max_runs. */
static enum status uncount_run(struct apply *a, const struct job_spec *spec)
{
    if (spec->rules.max_runs == 0)
        return STATUS_OK;

    struct job_tally tally;
    TRY(load_tally(a, spec->serial, &tally));
    tally.runs -= tally.runs > 0;
    return save_tally(a, spec->serial, &tally);
}

static enum status miss(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                        const struct open_run *run, struct backlog backlog)
{
    /* Under `placement: all`, other nodes have run its due time. */
    const bool has_siblings = run->pinned && run->node[0] != '\0';
    if (!has_siblings)
        TRY(uncount_run(a, spec));

    struct run_end end = plain_end(a, RUN_SKIPPED, kept_times(spec) > 1 ? REASON_CATCHUP_LIMIT : REASON_MISSED);
    if (has_siblings)
        end.reason = REASON_NODE_ABSENT; /* as for a node that is left out */
    end.error = "a newer due time came while the run waited for its node";
    if (!backlog.awaits_node) {
        end.reason = REASON_SUPERSEDED;
        end.error = "a newer due time came while the run waited for earlier late commands";
    }
    begin_runs_of_job(a); /* the lanes are counted again */
    return finish_run(a, run, true, marks, &end);
}

static enum status supersede_oldest(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                    const struct open_run *run, struct backlog backlog)
{
    for (uint32_t i = 0; i < backlog.listed && backlog.older >= kept_times(spec); i++) {
        const struct id execution = a->state->open_runs[i].execution;
        struct open_run other;
        TRY(need_open(a, &execution, &other));
        const bool is_late = other.reason == REASON_LATE_ORDER || a->wall_ms - other.scheduled_ms > BACKLOG_LATE_MS;
        if (!may_supersede(run, &other) || !is_late)
            continue;

        TRY(miss(a, spec, marks, &other, backlog));
        backlog.older--;
    }
    return STATUS_OK;
}

/* The late run gives way to a newer due time. Any other run is queued behind it, and the leader then lets it start. */
static enum status pass_late_run(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                 struct open_run *run, struct backlog backlog)
{
    if (is_due_time(run) && kept_times(spec) == 1)
        return supersede_oldest(a, spec, marks, run, backlog);

    if (run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_MANUAL)
        run->extras.round_flags |= RUN_HAS_OTHER_WORK;
    return STATUS_OK;
}

static bool follows_absent_node(const struct job_spec *spec, const struct open_run *run)
{
    if (run->trigger == TRIGGER_MANUAL)
        return spec->concurrency == CONCURRENCY_REPLACE; /* it would take the work to another machine */
    if (run->trigger == TRIGGER_CATCHUP)
        return kept_times(spec) == 1; /* otherwise it queues anyway */
    return run->trigger == TRIGGER_SCHEDULE;
}

enum status backlog_admit(struct apply *a, const struct job_spec *spec, struct job_marks *marks, struct open_run *run)
{
    const bool may_have_backlog = marks->active > 0 && has_rule(a, RULE_FAILOVER);
    const bool has_one_lane_per_node = spec->rules.hosts.size == 0 && spec->rules.set_count == 0;
    const bool may_meet_late_run = run->trigger == TRIGGER_MANUAL && spec->concurrency != CONCURRENCY_ALLOW;
    if (!may_have_backlog || !has_one_lane_per_node || !(follows_absent_node(spec, run) || may_meet_late_run))
        return STATUS_OK;

    struct backlog backlog = {.listed = 0};
    TRY(read_backlog(a, spec->serial, run, &backlog));
    if (!backlog.awaits_node || !follows_absent_node(spec, run))
        return backlog.awaits_late_commands ? pass_late_run(a, spec, marks, run, backlog) : STATUS_OK;

    if (!is_due_time(run) || kept_times(spec) > 1)
        run->extras.round_flags |= RUN_HAS_OTHER_WORK;
    run->extras.wait.takes_turns = is_due_time(run);
    return is_due_time(run) ? supersede_oldest(a, spec, marks, run, backlog) : STATUS_OK;
}

/* --- behind a host --- */

/* Whether the run has had its turn for long, and its host has not reported a start. The command may be running, or the
 * host may never have got it. Due times wait behind a backfill by plan, so that does not count. */
static bool is_stuck_on_host(const struct apply *a, const struct open_run *run)
{
    const bool is_unstarted =
        run->extras.on_hosts == ON_ONE_HOST && run->phase == PHASE_ASSIGNED && run->started_ms == 0;
    const bool delays_due_times = run->trigger == TRIGGER_BACKFILL || run_delays_due_times(run);
    return is_unstarted && !delays_due_times && a->now_ms - run->created_ms > BACKLOG_LATE_MS;
}

static enum status skip_behind_host(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                    const struct open_run *run)
{
    TRY(uncount_run(a, spec));

    struct run_end end = plain_end(a, RUN_SKIPPED, REASON_OVERLAP);
    end.error = "a newer due time came while an earlier run was waiting for its host";
    begin_runs_of_job(a); /* the lanes are counted again */
    return finish_run(a, run, true, marks, &end);
}

enum status backlog_supersede_behind_host(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                          const struct open_run *run)
{
    const bool keeps_only_newest = spec->concurrency == CONCURRENCY_FORBID && !spec->rules.every_run_counts &&
                                   spec->missed_policy != MISSED_POLICY_EXECUTE_ALL;
    const bool is_plain_due_time = run->trigger == TRIGGER_SCHEDULE && spec->rules.set_count == 0;
    if (!keeps_only_newest || !is_plain_due_time || !has_rule(a, RULE_HOST_BACKLOG))
        return STATUS_OK;

    uint32_t count = 0;
    bool is_stuck = false;
    TRY(list_open_runs(a, spec->serial, &count));
    for (uint32_t i = 0; i < count && !is_stuck; i++) {
        struct open_run other;
        TRY(need_open(a, &a->state->open_runs[i].execution, &other));
        is_stuck = is_stuck_on_host(a, &other);
    }
    if (!is_stuck)
        return STATUS_OK;

    /* The end of a run may list the open runs of its job again, so this walks the index. */
    struct rows rows = apply_rows(a, KEY(&open_by_job_table, spec->serial));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 1);
        struct open_run other;
        status = need_open(a, &execution, &other);
        if (!status && may_supersede(run, &other) && !run_keeps_turn(&other))
            status = skip_behind_host(a, spec, marks, &other);
    }
    return rows_end(&rows, status);
}
