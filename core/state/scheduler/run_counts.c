/* Counts the runs that run and those that wait, for each job and for all, so that readers need not look at runs. */
#include "state/scheduler/scheduler_internal.h"

static void count(struct run_counts *counts, const struct run *run, uint32_t step)
{
    const bool waits_for_host =
        run->phase == PHASE_ASSIGNED && run->demand->head.is_on_hosts && run->reason != REASON_NONE;
    if (run_is_under_way(run) && !run_is_deferred(run) && !waits_for_host) {
        counts->running += step;
        counts->detached += run->detached_ms != 0 ? step : 0;
        counts->held_up += run->detached_ms == 0 && run->is_held_up ? step : 0;
        return;
    }
    counts->waiting += step;
    counts->reasons[run->shows_excluded_hours ? REASON_EXCLUDED_HOURS : run->reason] += step;
}

void run_count(struct scheduler *s, const struct run *run, int sign)
{
    sets_count_run(run, sign);
    if (run->trigger == TRIGGER_NOTIFICATION)
        return;
    count(&s->counts, run, (uint32_t)sign);
    count(&run->share->counts, run, (uint32_t)sign);
}

static void recount_if_away(const struct scheduler *s, const struct run *run, struct run_counts *counts)
{
    const bool has_started_on_node = run->phase == PHASE_RUNNING && run->node >= 0 && !run->demand->head.is_on_hosts;
    const bool has_own_wait = run->detached_ms != 0 || run->is_held_up || run_is_deferred(run);
    const bool counts_as_running = has_started_on_node && !has_own_wait && run->trigger != TRIGGER_NOTIFICATION;
    if (!counts_as_running || s->nodes[run->node].absence.stored_ms == 0)
        return;

    counts->running--;
    counts->waiting++;
    counts->reasons[REASON_NODE_ABSENT]++;
}

/* An attempt can outlast its node by minutes, and the cluster then only waits for it. Only an outage needs this walk.
 */
static void recount_absent_nodes(const struct scheduler *s, uint64_t serial, struct run_counts *counts)
{
    bool has_outage = false;
    for (uint32_t i = 0; i < s->node_count; i++)
        has_outage |= s->nodes[i].absence.stored_ms != 0;
    if (!has_outage)
        return;

    if (serial != 0) {
        const struct job *job = scheduler_job(s, serial);
        for (const struct run *run = job != NULL ? job->runs : NULL; run != NULL; run = run->job_next)
            recount_if_away(s, run, counts);
        return;
    }

    uint32_t cursor = 0;
    for (const struct run *run = map_next(&s->runs, &cursor); run != NULL; run = map_next(&s->runs, &cursor))
        recount_if_away(s, run, counts);
}

void scheduler_count_runs(const struct scheduler *s, uint64_t serial, struct run_counts *counts)
{
    const struct job_share *share = job_share_find(s, serial);
    if (serial != 0 && share == NULL)
        return;
    const struct run_counts *more = serial != 0 ? &share->counts : &s->counts;
    counts->running += more->running;
    counts->waiting += more->waiting;
    counts->detached += more->detached;
    counts->held_up += more->held_up;
    for (int reason = 0; reason < REASON_COUNT && more->waiting > 0; reason++)
        counts->reasons[reason] += more->reasons[reason];
    if (more->running > 0)
        recount_absent_nodes(s, serial, counts);
}
