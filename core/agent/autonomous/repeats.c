#include "agent/autonomous/repeats.h"

#include "agent/autonomous/copies_internal.h"
#include "exec/attempt/run_values.h"
#include "state/rounds/values.h"

/* Autonomous runs have the job's own config and default values. */
static bool repeats_due_time(const struct run_assignment *assignment)
{
    if (assignment->trigger != TRIGGER_REPLAY && assignment->trigger != TRIGGER_BACKFILL)
        return false;
    return assignment->overrides.size == 0 && values_key(run_values_of(assignment->values).params) == 0;
}

/* The reason keeps the due time a problem until the other run has succeeded. */
static void drop_waiting_run(struct copies *copies, struct copy *copy, int64_t due_ms)
{
    for (uint32_t i = copy->run_count; i-- > 0;) {
        const struct due_run *run = &copy->runs[i];
        const bool has_process = run->phase == DUE_STARTING || run->phase == DUE_RUNNING;
        if (run->due_ms == due_ms && !has_process)
            runs_cancel(copies, copy, i, REASON_MISSED);
    }
}

static bool may_still_run(const struct copies *copies, const struct copy *copy, int64_t due_ms)
{
    for (uint32_t i = 0; i < copy->run_count; i++)
        if (copy->runs[i].due_ms == due_ms)
            return true;

    const bool is_undecided = copy->next_ms <= due_ms;
    return is_undecided && due_ms <= copies->now_ms;
}

static bool has_unacknowledged_result(const struct copy *copy, int64_t due_ms)
{
    for (uint32_t i = 0; i < copy->result_count; i++)
        if (copy->results[i].first_ms <= due_ms && due_ms <= copy->results[i].last_ms)
            return true;
    return false;
}

enum repeat_obstacle repeats_make_way(struct copies *copies, const struct id *job,
                                      const struct run_assignment *assignment)
{
    if (copies == NULL || !repeats_due_time(assignment))
        return OBSTACLE_NONE;
    struct copy *copy = (struct copy *)copies_find(copies, job);
    if (copy == NULL)
        return OBSTACLE_NONE;

    copies_read_clocks(copies);
    if (assignment->trigger == TRIGGER_REPLAY)
        drop_waiting_run(copies, copy, assignment->scheduled_ms);

    if (may_still_run(copies, copy, assignment->scheduled_ms))
        return OBSTACLE_OWN_RUN;
    return has_unacknowledged_result(copy, assignment->scheduled_ms) ? OBSTACLE_OWN_RESULT : OBSTACLE_NONE;
}
