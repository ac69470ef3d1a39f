#include "state/runs/apply/due_order.h"

#include "state/retention/history.h"
#include "state/rounds/rows.h"
#include "state/rounds/values.h"
#include "state/runs/ended.h"

enum { RUNS_READ_MAX = 200 };

struct later_runs {
    bool has_open;
    bool has_step; /* that is open, or has done its work */
};

static enum status compare(struct apply *a, uint64_t values, const struct id *id, const struct execution_row *other,
                           struct later_runs *found)
{
    const bool is_step = other->trigger == TRIGGER_DEPENDENCY;
    if (other->status == RUN_SUCCESS && ended_reason(other) == REASON_NONE)
        found->has_step |= is_step && values_key(other->params) == values;
    if (other->status != RUN_PENDING)
        return STATUS_OK;

    struct open_run open;
    TRY(need_open(a, id, &open));
    const bool is_rival = values_key(open.extras.params) == values && open.cancel == REASON_NONE;
    found->has_open |= is_rival;
    found->has_step |= is_rival && is_step;
    return STATUS_OK;
}

/* A run is created at its due time or later, so the search ends at runs from before this due time. */
static enum status find_later_runs(struct apply *a, const struct open_run *run, struct later_runs *found)
{
    const uint64_t values = values_key(run->extras.params);
    struct id at = run->previous;
    for (int i = 0; i < RUNS_READ_MAX && id_time_ms(&at) > run->scheduled_ms; i++) {
        struct execution_row other;
        TRY(history_read_run(&a->view, &at, &other, a->err));
        if (other.scheduled_ms > run->scheduled_ms && other.scheduled_ms <= a->wall_ms)
            TRY(compare(a, values, &at, &other, found));
        at = other.previous;
    }
    return STATUS_OK;
}

enum status due_order_judge(struct apply *a, const struct job_spec *spec, struct open_run *run, enum reason *skipped_as)
{
    const bool waits_anyway = run_delays_due_times(run) || run->trigger == TRIGGER_BACKFILL;
    const bool replaces = spec->concurrency == CONCURRENCY_REPLACE && !waits_anyway;
    if (!replaces || !has_rule(a, RULE_DUE_ORDER))
        return STATUS_OK;

    struct later_runs found = {.has_open = false};
    TRY(or_absent(find_later_runs(a, run, &found)));

    const bool is_needless = found.has_step && run->trigger == TRIGGER_DEPENDENCY && !spec->rules.every_run_counts;
    if (is_needless)
        *skipped_as = REASON_SUPERSEDED;
    else if (found.has_open)
        run->extras.round_flags |= RUN_HAS_OTHER_WORK;
    return STATUS_OK;
}
