/* A waiting run has the reason of the moment when it began to wait. If its team becomes the cause, or stops being the
 * cause, the leader writes that to the state. Likewise if a run with locks waits for something else than a lock. */
#include "state/scheduler/scheduler_internal.h"

void telling_add(struct telling *telling, struct run *run, enum reason reason)
{
    telling->runs[telling->count] = run;
    telling->items[telling->count++] = (struct run_report){
        .execution = run->execution, .attempt = run->attempt, .kind = REPORT_WAITS, .reason = reason};
}

/* The runs are not marked as in flight: the command changes only their reason, and they keep their turn. */
void telling_propose(struct scheduler *s, struct telling *telling)
{
    if (telling->count == 0)
        return;

    struct flight *flight = flight_begin(s, COMMAND_REPORT);
    for (uint32_t i = 0; i < telling->count; i++) {
        run_count(s, telling->runs[i], -1);
        telling->runs[i]->reason = (uint8_t)telling->items[i].reason;
        run_count(s, telling->runs[i], +1);
    }
    report_encode(telling->items, telling->count, &s->arena);
    flight_end(s, flight);
    telling->count = 0;
}

/* A team at its limit is below it for a moment after each run, and that is not worth a write for each waiting run. */
static bool is_outdated(const struct scheduler *s, const struct run *run, enum reason reason)
{
    const struct team *team = run->demand->team->team;
    if (reason == REASON_NONE || reason == run->reason)
        return false;
    if (run->list == &s->gated &&
        (reason == REASON_NO_NODE || run->reason == REASON_NO_NODE || run->reason == REASON_CAPACITY ||
         run->reason == REASON_LOCK || run->reason == REASON_PAUSED || run->reason == REASON_LATE_ORDER))
        return true;
    return reason_is_team(reason) || run->reason == REASON_TEAM_NODES ||
           (run->reason == REASON_TEAM_LIMIT && (team == NULL || team->max_running == 0));
}

void team_wait_watch(const struct scheduler *s, const struct run *run)
{
    enum reason *told = &run->demand->told[run->trigger == TRIGGER_CATCHUP];
    if (is_outdated(s, run, *told))
        *told = REASON_NONE;
}

/* False: the command is full. */
static bool add(const struct scheduler *s, struct telling *telling, struct run *run, enum reason reason)
{
    if (!is_outdated(s, run, reason))
        return true;
    if (telling->count == DECISIONS_PER_ENTRY_MAX)
        return false;
    telling_add(telling, run, reason);
    return true;
}

static void add_demand(struct scheduler *s, struct telling *telling, const struct turn *turn)
{
    const struct run_queue *first = (const struct run_queue *)turn->waiting.nodes[0];
    const enum reason reason = demand_waits_for(s, first->demand, first->is_catchup);
    enum reason *told = &first->demand->told[first->is_catchup];
    if (reason == REASON_NONE || reason == *told)
        return;
    for (uint32_t i = 0; i < turn->waiting.count; i++)
        for (struct run *run = ((struct run_queue *)turn->waiting.nodes[i])->runs.head; run != NULL; run = run->next)
            if (!add(s, telling, run, reason))
                return;
    *told = reason;
}

static void add_teams(struct scheduler *s, struct telling *telling, const struct heap *teams)
{
    for (uint32_t i = 0; i < teams->count; i++) {
        const struct heap *demands = &((const struct turn *)teams->nodes[i])->waiting;
        for (uint32_t n = 0; n < demands->count; n++)
            add_demand(s, telling, (const struct turn *)demands->nodes[n]);
    }
}

/* NONE: its nodes are silent, as after each election; that is not worth a write for each waiting run. */
static enum reason gated_waits_for(const struct scheduler *s, const struct run *run)
{
    const enum reason reason = demand_waits_for(s, run->demand, run->trigger == TRIGGER_CATCHUP);
    if (reason == REASON_NO_NODE)
        return demand_has_node(s, run->demand) ? REASON_NONE : reason;
    if (run->told_wait != 0)
        return REASON_NONE; /* its row names the absent node */
    const enum reason at_gate = job_needs_locks(run->job) ? REASON_LOCK : REASON_WAITING;
    return reason_is_team(reason) ? reason : run->lacks_place ? REASON_CAPACITY : at_gate;
}

static void add_gated(struct scheduler *s, struct telling *telling)
{
    for (struct run *run = s->gated.head; run != NULL; run = run->next)
        if (!add(s, telling, run, gated_waits_for(s, run)))
            return;
}

void team_waits_propose(struct scheduler *s)
{
    struct telling telling; /* most turns use none of its items, so they are not cleared */
    telling.count = 0;
    if (!flight_can_begin(s))
        return;
    if (s->team_changes > 0) {
        add_teams(s, &telling, &s->waiting[0]);
        add_teams(s, &telling, &s->waiting[1]);
    }
    add_gated(s, &telling);
    telling_propose(s, &telling);
}

void team_waits_retry(struct scheduler *s)
{
    s->late.is_stale = true;

    uint32_t cursor = 0;
    for (struct run *run = map_next(&s->runs, &cursor); run != NULL; run = map_next(&s->runs, &cursor)) {
        if (run->reason == run->stored_reason)
            continue;

        run_count(s, run, -1);
        run->reason = run->stored_reason;
        run_count(s, run, +1);
        team_wait_watch(s, run);
    }
}
