/* A review goes through all late runs by their due times, and gives each one the time at which it may start. A change
 * of one of them only asks for the next review. */
#include "state/scheduler/nodes/late_order.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/time_order.h"
#include "state/policy/policy.h"

enum {
    REVIEWED_RUNS_PER_MS = 200, /* the more runs there are, the less often they are reviewed */
    DECISION_GAP_MS = 1000,     /* after so long without a decision about missed due times, no further one is awaited */
    DECISIONS_WAIT_MAX_MS = 30 * 1000,
};

/* An open command that is late, or becomes late if its node does not return soon. */
struct late_run {
    struct run *run;  /* NULL: it has ended */
    int64_t due_ms;   /* the key of the order: see place_of */
    int64_t start_ms; /* when it may start; INT64_MAX: a review must find that out */
    int64_t held_ms;  /* when it was first held; 0: never */
    int64_t turn_ms;  /* when it no longer had to wait for earlier commands; 0: it still has to */
    bool is_held;
};

static struct late_run *find(const struct scheduler *s, const struct run *run)
{
    return run->late_position != 0 ? &s->late.runs[run->late_position - 1] : NULL;
}

static bool is_in_force(const struct scheduler *s)
{
    return s->now.feature_level >= LEVEL_LATE_ORDER;
}

static bool is_ordered_work(const struct job *job, const struct demand *demand)
{
    const bool runs_elsewhere = job != NULL && job->rules != NULL && job->rules->given.ping_grace_ms > 0;
    return demand->is_command && !demand->head.is_on_hosts && !runs_elsewhere;
}

/* --- the index --- */

/* Closes the gaps that ended runs have left. Returns whether the rest is in order. */
static bool compact(struct late_order *order)
{
    bool is_sorted = true;
    uint32_t count = 0;
    for (uint32_t i = 0; i < order->count; i++) {
        if (order->runs[i].run == NULL)
            continue;

        is_sorted &= count == 0 || order->runs[count - 1].due_ms <= order->runs[i].due_ms;
        order->runs[count] = order->runs[i];
        order->runs[count].run->late_position = count + 1;
        count++;
    }
    order->count = count;
    return is_sorted;
}

static void add(struct late_order *order, struct run *run)
{
    if (order->open < order->count / 2)
        (void)compact(order); /* the next review sorts them */

    const bool has_memory = ARRAY_RESERVE(&order->runs, &order->capacity, order->count + 1);
    assert(has_memory); /* as must_have */
    order->runs[order->count++] = (struct late_run){.run = run, .due_ms = run->scheduled_ms, .start_ms = INT64_MAX};
    order->open++;
    run->late_position = order->count;
}

void late_order_follow_run(struct scheduler *s, struct run *run)
{
    const bool has_met_outage =
        run->trigger == TRIGGER_CATCHUP || (run->trigger == TRIGGER_SCHEDULE && run->takes_turns);
    if (run->late_position == 0 && has_met_outage && !run->has_approval && is_ordered_work(run->job, run->demand))
        add(&s->late, run);

    /* Any waiting run can end a hold; see delays_other_work. */
    s->late.is_stale |= run->late_position != 0 || (s->late.held.count > 0 && run->phase == PHASE_WAITING);

    /* The next leader continues the holds of this one. */
    struct late_run *late = find(s, run);
    if (late == NULL || s->leading)
        return;

    late->is_held = run->reason == REASON_LATE_ORDER;
    if (late->is_held && run->share->held_from_ms == 0)
        run->share->held_from_ms = run->created_ms;
}

void late_order_remove_run(struct scheduler *s, const struct run *run)
{
    struct late_run *late = find(s, run);
    if (late == NULL)
        return;

    late->run = NULL;
    s->late.open--;
    s->late.is_stale = true;
}

bool run_is_held_in_order(const struct scheduler *s, const struct run *run)
{
    return run->late_position != 0 && find(s, run)->is_held;
}

int64_t late_order_waited_ms(const struct run *run, int64_t since_ms)
{
    const struct job_share *share = run->share;
    return later(share->held_until_ms - later(share->held_from_ms, since_ms), 0);
}

/* --- holds --- */

/* A due time that has waited for its node only for a moment is on time. */
static bool is_late(const struct scheduler *s, const struct run *run)
{
    if (run->trigger == TRIGGER_CATCHUP)
        return true;

    const int64_t planned_ms = later(run->scheduled_ms, run_start_ms(s, run));
    const int64_t start_ms = run->started_ms != 0 ? run->started_ms : s->wall_ms;
    return start_ms - planned_ms > s->config.misfire_threshold_ms;
}

/* Other runs of the job may be queued behind this one, so the time is noted for the whole job. */
static void note_hold(struct scheduler *s, struct late_run *late)
{
    struct job_share *share = late->run->share;
    if (late->held_ms == 0 || late->held_ms > s->wall_ms)
        late->held_ms = s->wall_ms;
    if (share->held_from_ms == 0)
        share->held_from_ms = s->wall_ms;
    share->held_until_ms = late->held_ms + LATE_WAIT_MAX_MS;
}

static void release(struct scheduler *s, struct late_run *late)
{
    struct run *run = late->run;
    late->is_held = false;
    run->share->held_until_ms = s->wall_ms;
    if (run->list == &s->late.held)
        run_classify(s, run);
    if (run->job != NULL && run->job->catchup_window_ms > 0)
        expiries_of_job_changed(s, run->job);
}

bool late_order_holds(struct scheduler *s, struct run *run)
{
    struct late_run *late = find(s, run);
    if (late == NULL || late->start_ms <= s->wall_ms || run->started_ms != 0 || !is_in_force(s) || !is_late(s, run))
        return false;

    late->is_held = true;
    note_hold(s, late);
    run_unlist(s, run);
    run_list_push(&s->late.held, run);
    s->late.is_stale = true;
    return true;
}

bool job_has_run_held_in_order(const struct scheduler *s, const struct job *job)
{
    for (const struct run *run = s->late.held.count > 0 ? job->runs : NULL; run != NULL; run = run->job_next)
        if (run_is_held_in_order(s, run))
            return true;
    return false;
}

bool late_order_note_decision(struct scheduler *s, const struct job *job)
{
    if (s->wall_ms - job->next_ms <= s->config.misfire_threshold_ms || !is_in_force(s))
        return false;

    if (llabs(s->wall_ms - s->late.decided_ms) > DECISION_GAP_MS)
        s->late.deciding_since_ms = s->wall_ms;
    s->late.decided_ms = s->wall_ms;
    return is_ordered_work(job, job->demand);
}

/* --- the review --- */

/* The nodes on which the run is running or may start. While its home is away, that can be any node that fits. */
static uint32_t possible_nodes(const struct scheduler *s, const struct run *run, uint32_t open_nodes)
{
    if (run_is_under_way(run) && run->node >= 0)
        return 1U << run->node;

    const uint32_t fitting = demand_nodes(s, run->demand);
    const uint32_t home = run->demand->home;
    return (home & fitting & open_nodes) != 0 ? home : fitting | home;
}

/* A run that waits for its absent home keeps no command of another node waiting. */
static uint32_t blocked_nodes(const struct scheduler *s, const struct run *run, uint32_t open_nodes)
{
    const uint32_t nodes = possible_nodes(s, run, open_nodes);
    const bool awaits_home = run->told_wait != 0 && !run_is_under_way(run) && run->demand->home != 0;
    return awaits_home ? run->demand->home : nodes;
}

/* For each node, by how much the earlier commands of the run's team are late there. */
static int64_t *lags_of(const struct scheduler *s, const struct run *run)
{
    struct team_share *team = run->demand->team;
    if (team->late_review != s->late.reviews)
        memset(team->late_lags_ms, 0, sizeof team->late_lags_ms);
    team->late_review = s->late.reviews;
    return team->late_lags_ms;
}

/* Whether a run that is not late is queued behind the late runs of this job. That is the job's newest run. */
static bool delays_other_work(const struct run *run)
{
    const struct run *newest = run->job != NULL ? run->job->runs : NULL;
    return newest != NULL && newest->phase == PHASE_WAITING && newest->late_position == 0;
}

static int64_t find_start_ms(struct scheduler *s, const struct late_run *late, uint32_t open_nodes)
{
    const struct run *run = late->run;
    if (delays_other_work(run))
        return 0;

    const int64_t *lags_ms = lags_of(s, run);
    const uint32_t nodes = possible_nodes(s, run, open_nodes);
    int64_t lag_ms = 0;
    for (uint32_t i = 0; i < s->node_count; i++)
        if ((nodes & 1U << i) != 0)
            lag_ms = later(lag_ms, lags_ms[i]);
    if (lag_ms == 0)
        return 0;

    const int64_t held_ms = late->held_ms != 0 ? late->held_ms : s->wall_ms;
    const int64_t start_ms = policy_late_start_ms(late->due_ms, lag_ms, held_ms);
    if (!job_has_sets(run->job))
        return start_ms;

    /* The waiting run of a set does the work of the next due time, so it must not be later than that. */
    return run->job->mark_ms > held_ms ? 0 : earlier(start_ms, run->job->next_ms);
}

static bool takes_part(struct scheduler *s, const struct run *run)
{
    return is_late(s, run) && (run_is_under_way(run) || !run_is_paused(s, run));
}

static void review_run(struct scheduler *s, struct late_run *late, uint32_t open_nodes)
{
    const struct run *run = late->run;
    if (run->started_ms != 0)
        return;

    const bool is_in_order = takes_part(s, run);
    late->start_ms = is_in_order ? find_start_ms(s, late, open_nodes) : INT64_MAX;
    const bool must_wait = is_in_order && late->start_ms > s->wall_ms;
    if (must_wait)
        late->turn_ms = 0;
    else if (is_in_order && late->turn_ms == 0)
        late->turn_ms = s->wall_ms;

    if (must_wait)
        s->late.review_ms = earlier(s->late.review_ms, late->start_ms);
    if (must_wait && late->is_held)
        note_hold(s, late);
    else if (late->is_held)
        release(s, late);
}

/* A run that waits for a lock or for its own job counts as started, as it would without the outage. */
static int64_t lag_of(const struct scheduler *s, const struct late_run *late)
{
    const struct run *run = late->run;
    if (run->started_ms != 0)
        return run->started_ms - late->due_ms;

    const bool is_blocked = run->list == &s->gated || (run->phase == PHASE_WAITING && run_is_blocked(run));
    return is_blocked && late->turn_ms != 0 ? late->turn_ms - late->due_ms : LATE_NOT_STARTED;
}

/* Whether the run waits for its parents or for a person. Later commands must not wait for it, because one of them may
 * be that parent. While a verdict is in flight, the run may be about to start, so it keeps its place. */
static bool awaits_other_work(const struct run *run)
{
    return run->phase == PHASE_APPROVAL && !run->in_flight;
}

static void add_lag(struct scheduler *s, const struct late_run *late, uint32_t open_nodes)
{
    if (!takes_part(s, late->run) || awaits_other_work(late->run))
        return;

    int64_t *lags_ms = lags_of(s, late->run);
    const uint32_t nodes = blocked_nodes(s, late->run, open_nodes);
    const int64_t lag_ms = lag_of(s, late);
    for (uint32_t i = 0; i < s->node_count; i++)
        if ((nodes & 1U << i) != 0)
            lags_ms[i] = later(lags_ms[i], lag_ms);
}

/* After a change of the clock, an earlier due time can be queued behind a later one of its job. A held run takes the
 * earliest place of its queue, or it would wait for a run that waits for it. */
static int64_t place_of(const struct late_run *late)
{
    const struct job *job = late->run->job;
    const int node = late->run->pinned ? late->run->node : -1;
    int64_t due_ms = late->run->scheduled_ms;
    for (const struct run *run = late->is_held && job != NULL ? job->runs : NULL; run != NULL; run = run->job_next)
        if (run->phase == PHASE_WAITING && run->late_position != 0 && run_shares_turn(run, node))
            due_ms = earlier(due_ms, run->scheduled_ms);
    return due_ms;
}

static int compare_due_times(const void *left, const void *right)
{
    const struct late_run *a = left, *b = right;
    if (a->due_ms != b->due_ms)
        return a->due_ms < b->due_ms ? -1 : 1;
    return id_compare(&a->run->execution, &b->run->execution);
}

static void sort(struct late_order *order)
{
    if (compact(order))
        return;

    qsort(order->runs, order->count, sizeof *order->runs, compare_due_times);
    for (uint32_t i = 0; i < order->count; i++)
        order->runs[i].run->late_position = i + 1;
}

/* Jobs are decided in no order, so the earliest late command may have no run yet. */
static int64_t decisions_end_ms(const struct scheduler *s)
{
    const bool is_deciding = s->deciding > 0 || due_times_next_ms(s) <= s->wall_ms;
    if (!is_deciding || s->late.decided_ms > s->wall_ms)
        return INT64_MIN;
    return earlier(s->late.decided_ms + DECISION_GAP_MS, s->late.deciding_since_ms + DECISIONS_WAIT_MAX_MS);
}

int64_t late_order_next_ms(const struct scheduler *s)
{
    const struct late_order *order = &s->late;
    if (order->open == 0 || !is_in_force(s))
        return INT64_MAX;
    if (order->reviewed_ms > s->wall_ms)
        return INT64_MIN; /* the clock was set back */

    const int64_t wanted_ms = order->is_stale ? INT64_MIN : order->review_ms;
    const int64_t allowed_ms = order->reviewed_ms + order->open / REVIEWED_RUNS_PER_MS;
    return later(later(wanted_ms, allowed_ms), decisions_end_ms(s));
}

bool late_order_review(struct scheduler *s)
{
    struct late_order *order = &s->late;
    if (late_order_next_ms(s) > s->wall_ms)
        return false;

    for (struct late_run *late = order->runs; late < order->runs + order->count; late++)
        if (late->run != NULL)
            late->due_ms = place_of(late);
    sort(order);
    order->reviews++;
    order->reviewed_ms = s->wall_ms;
    order->review_ms = INT64_MAX;
    order->is_stale = false;

    /* Runs with equal due times do not wait for each other. */
    const uint32_t open_nodes = placeable_nodes(s);
    uint32_t added = 0;
    for (uint32_t i = 0; i < order->count; i++) {
        for (; order->runs[added].due_ms < order->runs[i].due_ms; added++)
            add_lag(s, &order->runs[added], open_nodes);
        review_run(s, &order->runs[i], open_nodes);
    }
    return true;
}

/* --- reasons --- */

/* NONE: another file explains the wait. */
static enum reason find_reason(const struct scheduler *s, const struct run *run)
{
    if (run->told_wait != 0)
        return REASON_NONE;
    if (run->list == &s->late.held)
        return REASON_LATE_ORDER;

    const bool lacks_reason = run->reason == REASON_NONE || run->reason == REASON_LATE_ORDER;
    if (lacks_reason && run->list == &s->paused)
        return REASON_PAUSED;

    enum reason obstacle = REASON_NONE;
    if (lacks_reason && run->is_in_turn)
        (void)node_choose_for(s, run, &obstacle);
    return obstacle == REASON_CAPACITY || reason_is_team(obstacle) ? obstacle : REASON_NONE;
}

void late_order_propose_reasons(struct scheduler *s)
{
    struct telling telling = {.count = 0};
    for (uint32_t i = 0; i < s->late.count; i++) {
        struct run *run = s->late.runs[i].run;
        const enum reason reason = find_reason(s, run);
        if (reason == REASON_NONE || reason == run->reason)
            continue;

        if (!flight_can_begin(s)) {
            s->late.is_stale = true;
            return;
        }
        telling_add(&telling, run, reason);
        if (telling.count == DECISIONS_PER_ENTRY_MAX)
            telling_propose(s, &telling);
    }
    telling_propose(s, &telling);
}
