/* Makes decisions about due times, from the job's mark to now, by the rules of lib/schedule/walk.h. */
#include <stddef.h>

#include "lib/base/array.h"
#include "state/jobs/missed.h"
#include "state/scheduler/calendars/moves.h"
#include "state/scheduler/index/rare_jobs.h"
#include "state/scheduler/nodes/late_order.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/tables.h"

enum { LINED_UP_PER_TURN = 100000, DECISIONS_IN_FLIGHT = 2 * DECISIONS_PER_ENTRY_MAX };

/* --- the walk --- */

/* The walk also meets each business day that its month lacks, and refuses it. */
static bool next_due_time(void *arg, int64_t from_ms, int64_t *ret_ms)
{
    const struct walk *walk = arg;
    const bool is_found = job_next_due_time(walk->job, from_ms, ret_ms);
    return job_find_missing_day(walk->job, from_ms, is_found ? *ret_ms : INT64_MAX, ret_ms) || is_found;
}

static uint8_t refuse_due_time(void *arg, int64_t due_time_ms, int64_t *ret_until_ms)
{
    const struct walk *walk = arg;
    int64_t ignored = 0;
    if (job_find_missing_day(walk->job, due_time_ms - 1, due_time_ms, &ignored)) {
        *ret_until_ms = due_time_ms + 1;
        return job_is_paused(walk->s, walk->job->serial, due_time_ms, &ignored) ? REASON_PAUSED
                                                                                : REASON_NO_BUSINESS_DAY;
    }
    return job_is_filtered(walk->s, walk->job) ? (uint8_t)job_refuses(walk->s, walk->job, due_time_ms, ret_until_ms)
                                               : 0;
}

/* All jobs have a gap after a restore, and the due times that are due wait for these walks. So the jobs share a budget.
 */
static uint64_t restored_count_max(const struct scheduler *s)
{
    enum { COUNT_OF_ALL = 10 * 1000 * 1000, COUNT_MIN = 10 };
    uint64_t share = COUNT_OF_ALL / (s->jobs.count + UINT64_C(1)) + COUNT_MIN;
    return share < GAP_COUNT_MAX ? share : GAP_COUNT_MAX;
}

static uint32_t parts_of(const struct job *job)
{
    enum { PARTS_OF_MOVES = 256 }; /* each search reads the times of several days */
    const struct job_rules *given = job->rules != NULL ? &job->rules->given : NULL;
    if (job_moves_due_times(job))
        return PARTS_OF_MOVES;
    return (job->schedule != NULL ? schedule_member_count(job->schedule) : 0) +
           (given != NULL ? texts_count(given->exclude) + texts_count(given->only) : 0);
}

/* Its agents catch it up and report what was missed. After an outage the leader awaits the newest due time, so that a
 * host that has died meanwhile is noticed. */
static bool is_autonomous(const struct job *job)
{
    return job->rules != NULL && job->rules->given.is_autonomous;
}

static bool counts_each_time_below(struct scheduler *s, struct state_view *view, uint64_t serial, uint32_t *budget)
{
    struct error ignored; /* other reads report a damaged row */
    struct rows rows = rows_of(view, KEY(&children_table, serial), &ignored);
    bool is_found = false;
    while (!is_found && *budget > 0 && rows_next_key(&rows)) {
        const struct job *step = scheduler_job(s, key_number(&rows.key, 1));
        --*budget;
        is_found = step != NULL && ((step->rules != NULL && step->rules->given.every_run_counts) ||
                                    (step->has_dependents && counts_each_time_below(s, view, step->serial, budget)));
    }
    return rows_end(&rows, STATUS_OK) == STATUS_OK && is_found;
}

/* The due times of an outage that get a round. A range that an agent reports creates none, and so starts no step. */
static uint32_t awaited_times(struct scheduler *s, const struct job *job)
{
    enum { LINKS_READ_MAX = 256, AWAITED_TIMES_MAX = JOB_CONCURRENT_MAX / 2 };
    uint32_t budget = LINKS_READ_MAX;
    struct state_view view;
    if (!job->has_dependents || s->config.begin_view == NULL || !s->config.begin_view(s->config.arg, &view))
        return 1;
    const bool needs_each = counts_each_time_below(s, &view, job->serial, &budget);
    state_view_end(&view);
    return needs_each ? AWAITED_TIMES_MAX : 1;
}

static bool walk_begin(struct scheduler *s, struct walk *walk, struct job *job, int64_t now_ms)
{
    const struct due_time_rules rules = {
        .next = next_due_time,
        .refuse = refuse_due_time,
        .arg = walk,
        .parts = parts_of(job),
        .keep =
            is_autonomous(job) ? awaited_times(s, job) : missed_policy_keeps(job->missed_policy, job->catchup_limit),
        .ends_at_run = job_counts_from_end(job),
        .misfire_threshold_ms = s->config.misfire_threshold_ms,
        .window_ms = is_autonomous(job) ? 0 : job->catchup_window_ms,
        .restored_ms = restore_holds_due_times(s, job, now_ms) ? now_ms : s->restored_ms, /* an edit cannot wait */
        .restored_count_max = restored_count_max(s),
        .dropped_reason = (uint8_t)missed_policy_reason(job->missed_policy),
        .expired_reason = REASON_CATCHUP_WINDOW,
        .restored_reason = REASON_RESTORED,
    };
    if (!due_time_walk_begin(&walk->due_times, &rules, job_decided_ms(s, job, now_ms), now_ms))
        return false;
    walk->s = s;
    walk->job = job;
    walk->from_ms = job->mark_ms;
    return true;
}

/* --- the decision --- */

static void add_run(struct scheduler *s, struct decision *decision, int64_t due_time_ms, enum run_trigger trigger,
                    int64_t now_ms, uint32_t home)
{
    s->due_times[decision->due_time_count++] = (struct decided_due_time){.execution = id_next(&s->ids, now_ms),
                                                                         .scheduled_ms = due_time_ms,
                                                                         .trigger = trigger,
                                                                         .node = NODE_NONE,
                                                                         .home = (uint8_t)home};
}

/* `homes`: bits of the nodes that get a run each; 0: one run, on any node. */
static void add_due_time(struct scheduler *s, struct decision *decision, int64_t due_time_ms, enum run_trigger trigger,
                         int64_t now_ms, uint32_t homes)
{
    if (homes == 0)
        add_run(s, decision, due_time_ms, trigger, now_ms, 0);
    for (uint32_t i = 0; i < s->node_count; i++)
        if ((homes & 1U << i) != 0)
            add_run(s, decision, due_time_ms, trigger, now_ms, i + 1);
}

static uint32_t homes_of(struct scheduler *s, struct job *job)
{
    const uint32_t nodes = demand_is_for_all(job->demand) ? nodes_present_or_awaited(s, job) : 0;
    return nodes != 0 ? nodes | nodes_restarting(s, job) : 0;
}

static uint32_t sets_of(const struct job *job)
{
    return job_has_sets(job) ? (uint32_t)job->rules->given.set_count : 1;
}

static uint32_t runs_per_due_time(uint32_t homes)
{
    uint32_t count = 0;
    for (; homes != 0; homes &= homes - 1)
        count++;
    return count > 0 ? count : 1;
}

struct taking {
    const struct walk *walk;
    struct decision *decision;
    uint32_t homes;
};

static void take_run(void *arg, int64_t due_time_ms, bool is_missed)
{
    const struct taking *taking = arg;
    add_due_time(taking->walk->s, taking->decision, due_time_ms,
                 is_missed && !is_autonomous(taking->walk->job) ? TRIGGER_CATCHUP : TRIGGER_SCHEDULE,
                 taking->walk->due_times.now_ms, taking->homes);
}

static void take_range(void *arg, const struct due_time_range *range)
{
    const struct taking *taking = arg;
    const bool is_refused =
        range->reason == REASON_PAUSED || range->reason == REASON_CALENDAR || range->reason == REASON_NO_BUSINESS_DAY;
    if (is_autonomous(taking->walk->job) && !is_refused &&
        taking->walk->due_times.rules.keep == 1) /* otherwise a step lacks these times */
        return;
    const bool is_owed =
        range->reason == REASON_PAUSED && pause_owes_due_time(taking->walk->s, taking->walk->job, range->last_ms);
    taking->walk->s->ranges[taking->decision->range_count++] =
        (struct decided_range){range->first_ms, range->last_ms, range->count, range->at_least, range->reason, is_owed};
}

/* Runs that wait for each other start in the order of the decision, and under `replace` the last one wins. Under
 * `queue`, a due time that is on time would be skipped behind missed ones. */
static bool is_oldest_first(const struct job *job)
{
    return is_autonomous(job) || job->concurrency == CONCURRENCY_REPLACE || job->concurrency == CONCURRENCY_QUEUE_ALL ||
           job->concurrency == CONCURRENCY_FORBID;
}

static void decide(struct scheduler *s, struct walk *walk, struct decision *ret)
{
    struct job *job = walk->job;
    struct taking taking = {walk, ret, homes_of(s, job)};
    int64_t ignored;
    *ret = (struct decision){.serial = job->serial,
                             .job_version = job->version,
                             .from_mark_ms = walk->from_ms,
                             .due_times = s->due_times,
                             .ranges = s->ranges};
    const uint32_t most = DECISION_DUE_TIMES_MAX / runs_per_due_time(taking.homes) / sets_of(job);
    ret->to_mark_ms = due_time_walk_end(&walk->due_times, most > 0 ? most : 1, is_oldest_first(job),
                                        &(struct due_time_sink){take_run, take_range, &taking});
    const bool has_missed = walk->due_times.dropped.count + walk->due_times.expired.count > 0;
    job->has_only_missed = has_missed && ret->due_time_count == 0 && !is_autonomous(job);
    ret->disable_after =
        job->schedule != NULL && job_has_end(job) && !job_next_due_time(job, ret->to_mark_ms, &ignored);
    if (job_moves_due_times(job))
        decision_add_moves(s, job, ret);
}

/* Whether the job already has a run for which one at this home (0: anywhere) must wait. */
static bool is_taken(const struct job *job, uint8_t home)
{
    if (home == 0)
        return job->active > 0;
    for (const struct run *run = job->runs; run != NULL; run = run->job_next)
        if (run->phase != PHASE_APPROVAL && run_shares_turn(run, home - 1))
            return true;
    return false;
}

/* -1: no node; due time->reason says why. */
static int place_for(struct scheduler *s, struct job *job, struct decided_due_time *due_time)
{
    bool catchup = due_time->trigger == TRIGGER_CATCHUP;
    if (due_time->home == 0)
        return node_choose(s, job, catchup, &due_time->reason);
    return node_takes(s, job, due_time->home - 1, catchup, &due_time->reason) ? due_time->home - 1 : -1;
}

/* Its start is delayed, it has to get locks or an approval first, no node runs it, or apply creates
 * a run for each set. */
static bool starts_later(const struct scheduler *s, const struct job *job, struct decided_due_time *due_time)
{
    if (job->rules == NULL)
        return false;
    if (due_time->trigger == TRIGGER_SCHEDULE && job_delay_ms(s, job, due_time->scheduled_ms) > 0)
        due_time->reason = REASON_JITTER;
    return due_time->reason == REASON_JITTER || job_has_gate(job) || job->rules->given.ping_grace_ms > 0 ||
           job->rules->given.approval_role != 0 || job_has_sets(job);
}

/* A run that will wait for other runs of its job needs no node yet. */
static void place_due_times(struct scheduler *s, struct flight *flight, struct job *job, struct decision *decision)
{
    struct decided_due_time *due_times = s->due_times;
    const bool keeps_late_order = late_order_note_decision(s, job);
    if (job_has_run_held_in_order(s, job) || (job_awaits_start(s, job) && !demand_is_for_all(job->demand)))
        return;
    uint32_t first = 0; /* the runs of the first due time wait for none of this decision */
    while (first < decision->due_time_count && due_times[first].scheduled_ms == due_times[0].scheduled_ms)
        first++;
    for (uint32_t i = 0; i < decision->due_time_count; i++) {
        bool catchup = due_times[i].trigger == TRIGGER_CATCHUP;
        if (job->concurrency != CONCURRENCY_ALLOW && (i >= first || is_taken(job, due_times[i].home)))
            continue;
        if (starts_later(s, job, &due_times[i]))
            continue;
        if (job->rules != NULL && !is_autonomous(job) && job_hours_hold(s, job, due_times[i].scheduled_ms))
            continue;
        int node = place_for(s, job, &due_times[i]);
        if (node < 0 || (catchup && keeps_late_order))
            continue;
        due_times[i].node = (uint8_t)node;
        flight_place_due_time(s, flight, job, node, catchup);
    }
}

struct deciding {
    struct flight *flight;
    struct decide_builder builder;
    uint32_t due_times;
    size_t begun_at;
};

static void flush_decisions(struct scheduler *s, struct deciding *deciding)
{
    if (deciding->flight == NULL)
        return;
    decide_end(&deciding->builder);
    flight_end(s, deciding->flight);
    deciding->flight = NULL;
}

static bool begin_decisions(struct scheduler *s, struct deciding *deciding, int64_t now_ms)
{
    struct placement_node nodes[COMMAND_NODES_MAX];
    if (deciding->flight != NULL)
        return true;
    deciding->flight = flight_begin(s, COMMAND_DECIDE);
    if (deciding->flight == NULL)
        return false;
    nodes_encode(s, nodes);
    deciding->flight->now_ms = now_ms;
    deciding->begun_at = s->arena.size;
    deciding->due_times = 0;
    decide_begin(&deciding->builder, &s->arena, nodes, s->node_count);
    return true;
}

static bool propose_decision(struct scheduler *s, struct deciding *deciding, struct walk *walk)
{
    struct decision decision;
    struct job *job = walk->job;
    if (!ARRAY_RESERVE(&s->due_times, &s->due_time_capacity, DECISION_DUE_TIMES_MAX) ||
        !begin_decisions(s, deciding, walk->due_times.now_ms) ||
        !flight_add(deciding->flight, (union flight_item){.serial = job->serial}))
        return false;
    decide(s, walk, &decision);
    place_due_times(s, deciding->flight, job, &decision);
    decide_add(&deciding->builder, &decision);
    job->in_flight = true;
    s->deciding++;
    scheduler_dequeue_job(s, job);
    s->stats.decided_due_times += decision.due_time_count;
    deciding->due_times += decision.due_time_count * sets_of(job) + decision.range_count * (sets_of(job) - 1) +
                           decision.merged_count * sets_of(job);
    if (deciding->flight->count >= DECISIONS_PER_ENTRY_MAX || deciding->due_times >= DECISIONS_PER_ENTRY_MAX ||
        s->arena.size - deciding->begun_at > DECISION_ENTRY_BYTES_MAX)
        flush_decisions(s, deciding);
    return true;
}

/* --- the order of decisions --- */

static struct job *first_job(const struct heap *heap)
{
    static_assert(offsetof(struct job, due) == 0, "for the cast");
    return (struct job *)heap_peek(heap);
}

/* A job joins the line behind the others of its team, so the rush of one team does not delay another's single job. */
static void line_up(struct scheduler *s, int64_t now_ms)
{
    struct job *job;
    for (uint32_t left = LINED_UP_PER_TURN; left > 0 && (job = first_job(&s->due)) != NULL && job->due.key <= now_ms;
         left--) {
        struct team_share *team = job->demand->team;
        team->last_in_line = (team->last_in_line > s->line_at ? team->last_in_line : s->line_at) + 1;
        scheduler_dequeue_job(s, job);
        must_be(heap_set(&s->line, &job->due, team->last_in_line));
        job->is_in_line = true;
    }
}

/* Everything else in the log waits behind the decisions, so few are in flight. That ends long before the wait could
 * turn a due time into a missed one. */
static int64_t decidable_from_ms(const struct scheduler *s, const struct job *job)
{
    const bool must_wait = s->deciding >= DECISIONS_IN_FLIGHT && job->next_ms <= s->wall_ms;
    return must_wait ? job->next_ms + s->config.misfire_threshold_ms / 2 : INT64_MIN;
}

int64_t due_times_next_ms(const struct scheduler *s)
{
    const struct job *due = first_job(&s->due), *in_line = first_job(&s->line);
    const int64_t next_ms = due != NULL ? due->due.key : INT64_MAX;
    return in_line != NULL && decidable_from_ms(s, in_line) < next_ms ? decidable_from_ms(s, in_line) : next_ms;
}

static struct job *next_due(struct scheduler *s, int64_t now_ms)
{
    for (struct job *job; (job = first_job(&s->line)) != NULL && decidable_from_ms(s, job) <= now_ms;) {
        s->line_at = job->due.key;
        scheduler_queue_job(s, job); /* it leaves the line if the clock was set back */
        if (!job->is_in_line)
            continue;
        if (!restore_holds_due_times(s, job, now_ms))
            return job;
        scheduler_dequeue_job(s, job);
        must_be(heap_set(&s->due, &job->due, now_ms + RESTORE_LOOK_EVERY_MS));
    }
    return NULL;
}

static bool awaits_roll_call(struct scheduler *s, const struct job *job, int64_t now_ms)
{
    const bool needs_node = job->next_ms <= now_ms && !job->demand->head.is_on_hosts;
    return needs_node && !roll_call_admits_time(s, job->next_ms);
}

void due_times_propose(struct scheduler *s, int64_t now_ms)
{
    struct deciding deciding = {.flight = NULL};
    uint32_t total = WALK_BUDGET;
    struct job *job;
    if (s->walk.due_times.now_ms > now_ms)
        s->walk.job = NULL; /* the clock was set back in between */
    line_up(s, now_ms);
    while ((job = s->walk.job != NULL ? s->walk.job : next_due(s, now_ms)) != NULL) {
        uint32_t budget = total < WALK_INSTANTS_PER_TURN ? total : WALK_INSTANTS_PER_TURN;
        if (s->walk.job == NULL && awaits_roll_call(s, job, now_ms))
            break;
        if (s->walk.job == NULL && !walk_begin(s, &s->walk, job, now_ms))
            break;
        uint32_t before = budget;
        bool complete = due_time_walk_on(&s->walk.due_times, &budget);
        total -= before - budget;
        if (!complete) {
            s->again = true; /* the next call continues here */
            break;
        }
        bool proposed = propose_decision(s, &deciding, &s->walk);
        s->walk.job = NULL;
        if (!proposed)
            break;
        if (total == 0) {
            s->again = true;
            break;
        }
    }
    flush_decisions(s, &deciding);
}

/* Does the whole walk at once, for a user's edit. BUSY: it takes too long, or one decision cannot hold all due
 * due times. Then the leader's own decisions take them step by step, and the edit succeeds later. */
enum status due_times_due_now(struct scheduler *s, struct job *job, int64_t now_ms, struct decision *ret, bool *ret_any)
{
    struct walk walk = {.job = NULL};
    uint32_t budget = WALK_BUDGET;
    int64_t next_ms;
    if (!ARRAY_RESERVE(&s->due_times, &s->due_time_capacity, DECISION_DUE_TIMES_MAX) ||
        !walk_begin(s, &walk, job, now_ms)) {
        due_time_walk_deinit(&walk.due_times);
        return STATUS_NO_MEMORY;
    }
    bool complete = due_time_walk_on(&walk.due_times, &budget);
    if (complete)
        decide(s, &walk, ret);
    if (complete && homes_of(s, job) != 0) {
        nodes_encode(s, s->due_nodes);
        ret->nodes = s->due_nodes;
        ret->node_count = s->node_count;
    }
    due_time_walk_deinit(&walk.due_times);
    if (!complete || (job_next_due_time(job, ret->to_mark_ms, &next_ms) && next_ms <= now_ms))
        return STATUS_BUSY;
    for (uint32_t i = 0; complete && i < ret->due_time_count; i++)
        (void)starts_later(s, job, &s->due_times[i]); /* notes the delay of its start */
    ret->disable_after = false;                       /* the edit itself says whether the job is enabled */
    *ret_any =
        ret->due_time_count > 0 || ret->range_count > 0 || (is_autonomous(job) && ret->to_mark_ms > ret->from_mark_ms);
    if (!*ret_any)
        ret->to_mark_ms = ret->from_mark_ms;
    return STATUS_OK;
}

enum status scheduler_stopped_times(struct scheduler *s, uint64_t serial, int64_t now_ms, struct decision *ret)
{
    struct job *job = scheduler_job(s, serial);
    if (job == NULL || job->schedule == NULL)
        return STATUS_NOT_FOUND;
    const bool has_fixed_times = !is_autonomous(job) && !job->awaits_handover && !job_counts_from_end(job);
    if (job->enabled || !has_fixed_times)
        return STATUS_NOT_FOUND;

    struct walk walk = {.job = NULL};
    if (!walk_begin(s, &walk, job, now_ms))
        return STATUS_NO_MEMORY;
    walk.due_times.rules.keep = 0;
    walk.due_times.rules.misfire_threshold_ms = -1; /* even the due time `now_ms` is missed */
    walk.due_times.rules.dropped_reason = REASON_MISSED;

    uint32_t budget = WALK_BUDGET;
    if (!due_time_walk_on(&walk.due_times, &budget))
        due_time_walk_drop_rest(&walk.due_times);
    decide(s, &walk, ret);
    due_time_walk_deinit(&walk.due_times);

    ret->disable_after = false;
    return ret->range_count > 0 ? STATUS_OK : STATUS_NOT_FOUND;
}
