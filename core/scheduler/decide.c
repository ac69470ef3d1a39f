/* Makes decisions about due slots, from the job's mark to now, as the job's policy says.
 *
 * A slot is missed if it is older than the misfire threshold; otherwise it runs, even if late. Missed slots before
 * the catch-up window are dropped. Of the others the policy keeps the newest few, and the rest is dropped as a
 * range. Slots up to a restore are dropped whatever the policy says. */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "scheduler/scheduler_internal.h"

/* --- the walk --- */

static uint32_t kept_missed(const struct job *job)
{
    if (job->missed_policy == MISSED_POLICY_IGNORE)
        return 0;
    return job->missed_policy == MISSED_POLICY_EXECUTE_ONE ? 1 : job->catchup_limit;
}

static void range_add(struct decided_range *range, int64_t first_ms, int64_t last_ms, uint64_t count,
                      enum reason reason)
{
    if (range->count == 0)
        *range = (struct decided_range){.first_ms = first_ms, .reason = reason};
    range->last_ms = last_ms;
    range->count += count;
}

static enum reason drop_reason(const struct job *job)
{
    switch (job->missed_policy) {
    case MISSED_POLICY_IGNORE:
        return REASON_IGNORED;
    case MISSED_POLICY_EXECUTE_ALL:
        return REASON_CATCHUP_LIMIT;
    default:
        return REASON_MISSED;
    }
}

/* --- slots that a pause or a calendar refuses --- */

/* Ranges of one reason, as long as no other slot lies between them. */
static void note_refused(struct walk *walk, int64_t slot_ms, enum reason reason)
{
    struct decided_range *last = walk->refused_count > 0 ? &walk->refused[walk->refused_count - 1] : NULL;
    if (slot_ms <= walk->refused_ms)
        return; /* seen before: some parts are walked twice */
    walk->refused_ms = slot_ms;
    bool is_continued = last != NULL && last->reason == reason && walk->allowed_ms < last->first_ms;
    bool is_full = walk->refused_count == REFUSED_RANGES_MAX;
    if (!is_continued && !is_full) {
        last = &walk->refused[walk->refused_count++];
        *last = (struct decided_range){.count = 0};
    }
    range_add(last, slot_ms, slot_ms, 1, reason);
    last->at_least |= is_full && !is_continued;
}

/* The job's next slot that runs, or is missed. Refused slots up to now are noted. */
static bool walk_next(struct scheduler *s, struct walk *walk, int64_t from_ms, int64_t *ret_ms)
{
    struct job *job = walk->job;
    bool is_filtered = job_is_filtered(s, job);
    int64_t until_ms;
    while (job_next_slot(job, from_ms, ret_ms)) {
        if (!is_filtered || *ret_ms > walk->now_ms)
            return true;
        enum reason reason = job_refuses(s, job, *ret_ms, &until_ms);
        if (reason == REASON_NONE) {
            walk->allowed_ms = *ret_ms > walk->allowed_ms ? *ret_ms : walk->allowed_ms;
            return true;
        }
        note_refused(walk, *ret_ms, reason);
        from_ms = *ret_ms;
    }
    return false;
}

static bool walk_begin(const struct scheduler *s, struct walk *walk, struct job *job, int64_t now_ms)
{
    uint32_t capacity = kept_missed(job);
    if (walk->kept_capacity < capacity) {
        int64_t *kept = realloc(walk->kept, capacity * sizeof *kept);
        if (kept == NULL)
            return false;
        walk->kept = kept;
        walk->kept_capacity = capacity;
    }
    walk->job = job;
    walk->from_ms = job->mark_ms;
    walk->at_ms = job_decided_ms(s, job, now_ms);
    walk->now_ms = now_ms;
    walk->kept_count = walk->kept_first = 0;
    walk->expired = walk->dropped = walk->restored = (struct decided_range){.count = 0};
    walk->reach_ms = walk->counted_ms = walk->landed_ms = 0;
    walk->refused_count = walk->part_count = 0;
    walk->refused_ms = walk->allowed_ms = INT64_MIN;
    return true;
}

static bool is_refused_between(const struct walk *walk, int64_t from_ms, int64_t to_ms)
{
    for (uint32_t i = walk->refused_count; i-- > 0 && walk->refused[i].last_ms > from_ms;)
        if (walk->refused[i].first_ms < to_ms)
            return true;
    return false;
}

/* Each slot lies in one range, except that one which counts "at least" may span others. */
static void drop(struct walk *walk, struct decided_range *range, int64_t slot_ms, enum reason reason)
{
    bool is_cut = range->count > 0 && !range->at_least && walk->reach_ms == 0 &&
                  walk->part_count < REFUSED_RANGES_MAX && is_refused_between(walk, range->last_ms, slot_ms);
    if (is_cut) {
        walk->parts[walk->part_count++] = *range;
        *range = (struct decided_range){.count = 0};
    }
    range_add(range, slot_ms, slot_ms, 1, reason);
}

/* Handles a missed slot: the ring keeps the newest ones, and the oldest is dropped. */
static void walk_missed(struct walk *walk, int64_t slot_ms)
{
    const struct job *job = walk->job;
    uint32_t keep = kept_missed(job);
    if (job->catchup_window_ms > 0 && walk->now_ms - slot_ms > job->catchup_window_ms) {
        drop(walk, &walk->expired, slot_ms, REASON_CATCHUP_WINDOW);
        return;
    }
    if (keep == 0) {
        drop(walk, &walk->dropped, slot_ms, drop_reason(job));
        return;
    }
    if (walk->kept_count == keep) {
        int64_t oldest = walk->kept[walk->kept_first];
        drop(walk, &walk->dropped, oldest, drop_reason(job));
        walk->kept_first = (walk->kept_first + 1) % keep;
        walk->kept_count--;
    }
    walk->kept[(walk->kept_first + walk->kept_count) % keep] = slot_ms;
    walk->kept_count++;
}

/* --- long gaps: at most GAP_COUNT_MAX slots are counted --- */

/* Continues at the start of the catch-up window, where the range then ends. */
static void skip_expired(struct walk *walk)
{
    int64_t edge_ms = walk->now_ms - walk->job->catchup_window_ms - 1; /* the last time before the window */
    if (edge_ms <= walk->at_ms)
        return;
    walk->expired.at_least = true;
    walk->expired.last_ms = walk->at_ms = edge_ms;
}

static void land(struct walk *walk, int64_t limit_ms)
{
    int64_t target_ms = limit_ms - walk->reach_ms;
    walk->landed_ms = walk->at_ms = target_ms > walk->counted_ms ? target_ms : walk->counted_ms;
}

/* Continues close to the newest slots, estimated from the distance between those seen. */
static void leap(struct walk *walk, int64_t limit_ms)
{
    int64_t keep = kept_missed(walk->job);
    int64_t spacing_ms = (walk->at_ms - walk->dropped.first_ms) / (int64_t)walk->dropped.count + 1;
    walk->counted_ms = walk->at_ms;
    walk->reach_ms = keep == 0 ? 1 : (keep + 2) * spacing_ms * 2;
    land(walk, limit_ms);
}

static int64_t *kept_slot(const struct walk *walk, uint32_t i)
{
    return &walk->kept[(walk->kept_first + i) % kept_missed(walk->job)];
}

/* Schedules can be uneven ("* * * * * MON"): if the leap left too few slots, makes a shorter one. */
static bool leapt_too_far(struct walk *walk, int64_t limit_ms)
{
    enum { LEAP_GROWTH = 8 };
    if (walk->landed_ms == walk->counted_ms || walk->kept_count == 0 || *kept_slot(walk, 0) > walk->counted_ms)
        return false;
    while (walk->kept_count > 0 && *kept_slot(walk, walk->kept_count - 1) > walk->counted_ms)
        walk->kept_count--; /* the walk will find it again */
    walk->reach_ms *= LEAP_GROWTH;
    land(walk, limit_ms);
    return true;
}

static void count_leap(struct walk *walk)
{
    if (walk->landed_ms == walk->counted_ms)
        return;
    walk->dropped.at_least = true;
    if (walk->dropped.last_ms < walk->landed_ms)
        walk->dropped.last_ms = walk->landed_ms;
}

/* A pause or a calendar refuses the slot. After GAP_COUNT_MAX such slots the walk resumes at the end of the pause or
 * the refused period. */
static bool walk_refused(struct scheduler *s, struct walk *walk, int64_t slot_ms, int64_t limit_ms)
{
    int64_t until_ms;
    enum reason reason = job_is_filtered(s, walk->job) ? job_refuses(s, walk->job, slot_ms, &until_ms) : REASON_NONE;
    if (reason == REASON_NONE) {
        walk->allowed_ms = slot_ms > walk->allowed_ms ? slot_ms : walk->allowed_ms;
        return false;
    }
    note_refused(walk, slot_ms, reason);
    struct decided_range *last = &walk->refused[walk->refused_count - 1];
    int64_t end_ms = (until_ms < limit_ms ? until_ms : limit_ms) - 1;
    if (last->count < GAP_COUNT_MAX || end_ms <= slot_ms)
        return true;
    walk->at_ms = walk->refused_ms = last->last_ms = end_ms;
    last->at_least = true;
    return true;
}

/* All jobs have a gap after a restore, and the slots that are due wait for these walks. So the jobs share a budget. */
static uint64_t restored_count_max(const struct scheduler *s)
{
    enum { COUNT_OF_ALL = 10 * 1000 * 1000, COUNT_MIN = 10 };
    uint64_t share = COUNT_OF_ALL / (s->jobs.count + UINT64_C(1)) + COUNT_MIN;
    return share < GAP_COUNT_MAX ? share : GAP_COUNT_MAX;
}

/* False: the budget is used up. A slot of many schedules or calendars counts as several. */
static bool pay_for_slot(const struct job *job, uint32_t *budget)
{
    enum { PARTS_PER_SLOT = 4 };
    const struct calendar_rules *calendars = job->rules != NULL ? &job->rules->calendars : NULL;
    const uint32_t parts = schedule_member_count(job->schedule) +
                           (calendars != NULL ? calendars->exclude_count + calendars->only_count : 0);
    const uint32_t cost = 1 + parts / PARTS_PER_SLOT;
    if (*budget == 0)
        return false;
    *budget -= cost < *budget ? cost : *budget;
    return true;
}

/* Drops the slots up to the restore: the old cluster may have run them. False: the budget is used up. */
static bool walk_restored(struct scheduler *s, struct walk *walk, uint32_t *budget)
{
    int64_t slot_ms, end_ms = s->restored_ms < walk->now_ms ? s->restored_ms : walk->now_ms;
    while (walk->at_ms < end_ms && job_next_slot(walk->job, walk->at_ms, &slot_ms) && slot_ms <= end_ms) {
        if (!pay_for_slot(walk->job, budget))
            return false;
        walk->at_ms = slot_ms;
        if (walk_refused(s, walk, slot_ms, end_ms + 1))
            continue;
        drop(walk, &walk->restored, slot_ms, REASON_RESTORED);
        if (walk->restored.count > restored_count_max(s)) {
            walk->restored.at_least = true;
            walk->restored.last_ms = walk->at_ms = end_ms;
        }
    }
    return true;
}

/* Continues up to the first slot that is not missed. False: the budget is used up. */
static bool walk_on(struct scheduler *s, struct walk *walk, uint32_t *budget)
{
    int64_t slot_ms, limit_ms = walk->now_ms - s->config.misfire_threshold_ms;
    if (!walk_restored(s, walk, budget))
        return false;
    do {
        while (job_next_slot(walk->job, walk->at_ms, &slot_ms) && slot_ms < limit_ms) {
            if (!pay_for_slot(walk->job, budget))
                return false;
            walk->at_ms = slot_ms;
            if (walk_refused(s, walk, slot_ms, limit_ms))
                continue;
            walk_missed(walk, slot_ms);
            if (walk->expired.count == GAP_COUNT_MAX && !walk->expired.at_least)
                skip_expired(walk);
            if (walk->dropped.count == GAP_COUNT_MAX && walk->reach_ms == 0)
                leap(walk, limit_ms);
        }
    } while (leapt_too_far(walk, limit_ms));
    count_leap(walk);
    return true;
}

/* --- the decision --- */

static bool reserve_slots(struct scheduler *s, uint32_t count)
{
    if (s->slot_capacity >= count)
        return true;
    struct decided_slot *slots = realloc(s->slots, count * sizeof *slots);
    if (slots == NULL)
        return false;
    s->slots = slots;
    s->slot_capacity = count;
    return true;
}

static void add_run(struct scheduler *s, struct decision *decision, int64_t slot_ms, enum run_trigger trigger,
                    int64_t now_ms, uint32_t home)
{
    s->slots[decision->slot_count++] = (struct decided_slot){.execution = id_next(&s->ids, now_ms),
                                                             .scheduled_ms = slot_ms,
                                                             .trigger = trigger,
                                                             .node = NODE_NONE,
                                                             .home = (uint8_t)home};
}

/* `homes`: bits of the nodes that get a run each; 0: one run, on any node. */
static void add_slot(struct scheduler *s, struct decision *decision, int64_t slot_ms, enum run_trigger trigger,
                     int64_t now_ms, uint32_t homes)
{
    if (homes == 0)
        add_run(s, decision, slot_ms, trigger, now_ms, 0);
    for (uint32_t i = 0; i < s->node_count; i++)
        if ((homes & 1U << i) != 0)
            add_run(s, decision, slot_ms, trigger, now_ms, i + 1);
}

static uint32_t homes_of(struct scheduler *s, struct job *job)
{
    return demand_is_for_all(job->demand) ? nodes_of_all(s, job) : 0;
}

static uint32_t runs_per_slot(uint32_t homes)
{
    uint32_t count = 0;
    for (; homes != 0; homes &= homes - 1)
        count++;
    return count > 0 ? count : 1;
}

/* Counts the slots after the walk that are due and not missed. */
static uint32_t count_on_time(struct scheduler *s, struct walk *walk, uint32_t max, int64_t *ret_last_ms)
{
    int64_t at = walk->at_ms, slot_ms;
    uint32_t count = 0;
    while (count < max && walk_next(s, walk, at, &slot_ms) && slot_ms <= walk->now_ms) {
        at = slot_ms;
        count++;
    }
    *ret_last_ms = at;
    return count;
}

static void add_on_time(struct scheduler *s, struct walk *walk, struct decision *decision, uint32_t count,
                        uint32_t homes)
{
    int64_t slot_ms = walk->at_ms;
    for (uint32_t i = 0; i < count && walk_next(s, walk, slot_ms, &slot_ms); i++)
        add_slot(s, decision, slot_ms, TRIGGER_SCHEDULE, walk->now_ms, homes);
}

/* Those up to the mark; the others are seen again by the next decision. */
static void add_refused(struct scheduler *s, const struct walk *walk, struct decision *decision)
{
    for (uint32_t i = 0; i < walk->refused_count; i++) {
        struct decided_range range = walk->refused[i];
        if (range.first_ms > decision->to_mark_ms)
            return;
        if (range.last_ms > decision->to_mark_ms) { /* the rest is counted then */
            range.last_ms = decision->to_mark_ms;
            range.at_least = true;
            range.count = 1;
        }
        s->ranges[decision->range_count++] = range;
    }
}

/* Runs that wait for each other start in the order of the decision, and under `replace` the last one wins. Under
 * `queue` and at feature level 1 under `forbid`, a slot that is on time would be skipped behind missed ones. */
static bool is_oldest_first(const struct scheduler *s, const struct job *job)
{
    return job->concurrency == CONCURRENCY_REPLACE || job->concurrency == CONCURRENCY_QUEUE_ALL ||
           (job->concurrency == CONCURRENCY_FORBID && s->now.feature_level >= COMMAND_FORMAT_TAGGED);
}

/* Unless the oldest must be first, slots that are on time come before catch-up. If not all fit, the decision takes them
 * strictly in order of time, so that the mark can move to the last one taken. */
static void decide(struct scheduler *s, struct walk *walk, struct decision *ret)
{
    struct job *job = walk->job;
    int64_t last_ms = walk->at_ms, ignored;
    uint32_t homes = homes_of(s, job), most = DECISION_SLOTS_MAX / runs_per_slot(homes);
    uint32_t caught = walk->kept_count < most ? walk->kept_count : most;
    uint32_t on_time = caught == walk->kept_count ? count_on_time(s, walk, most - caught, &last_ms) : 0;
    *ret = (struct decision){.serial = job->serial,
                             .job_version = job->version,
                             .from_mark_ms = walk->from_ms,
                             .slots = s->slots,
                             .ranges = s->ranges};
    if (!is_oldest_first(s, job))
        add_on_time(s, walk, ret, on_time, homes);
    for (uint32_t i = 0; i < caught; i++)
        add_slot(s, ret, *kept_slot(walk, i), TRIGGER_CATCHUP, walk->now_ms, homes);
    if (is_oldest_first(s, job))
        add_on_time(s, walk, ret, on_time, homes);
    for (uint32_t i = 0; i < walk->part_count; i++)
        s->ranges[ret->range_count++] = walk->parts[i];
    if (walk->restored.count > 0)
        s->ranges[ret->range_count++] = walk->restored;
    if (walk->expired.count > 0)
        s->ranges[ret->range_count++] = walk->expired;
    if (walk->dropped.count > 0)
        s->ranges[ret->range_count++] = walk->dropped;
    bool is_whole = caught == walk->kept_count && on_time < most - caught;
    ret->to_mark_ms = caught < walk->kept_count ? *kept_slot(walk, caught - 1) : last_ms;
    if (is_whole && walk->refused_ms > ret->to_mark_ms)
        ret->to_mark_ms = walk->refused_ms;
    add_refused(s, walk, ret);
    ret->disable_after = job->schedule != NULL && job_has_end(job) && !job_next_slot(job, ret->to_mark_ms, &ignored);
}

/* Whether the job already has a run for which one at this home (0: anywhere) must wait. */
static bool is_taken(const struct job *job, uint8_t home)
{
    if (home == 0)
        return job->active > 0;
    for (const struct run *run = job->runs; run != NULL; run = run->job_next)
        if (run_shares_turn(run, home - 1))
            return true;
    return false;
}

/* -1: no node; slot->reason says why. */
static int place_for(struct scheduler *s, struct job *job, struct decided_slot *slot)
{
    bool catchup = slot->trigger == TRIGGER_CATCHUP;
    if (slot->home == 0)
        return node_choose(s, job, catchup, &slot->reason);
    return node_takes(s, job, slot->home - 1, catchup, &slot->reason) ? slot->home - 1 : -1;
}

/* Its start is delayed, it has to get locks first, or no node runs it. */
static bool starts_later(const struct job *job, struct decided_slot *slot)
{
    if (job->rules == NULL)
        return false;
    if (slot->trigger == TRIGGER_SCHEDULE && job_delay_ms(job, slot->scheduled_ms) > 0)
        slot->reason = REASON_JITTER;
    return slot->reason == REASON_JITTER || job->rules->given.locks.size > 0 || job->rules->given.ping_grace_ms > 0;
}

/* A run that will wait for other runs of its job needs no node yet. */
static void place_slots(struct scheduler *s, struct flight *flight, struct job *job, struct decision *decision)
{
    struct decided_slot *slots = s->slots;
    if (job_awaits_start(s, job) && !demand_is_for_all(job->demand))
        return;
    uint32_t first = 0; /* the runs of the first slot wait for none of this decision */
    while (first < decision->slot_count && slots[first].scheduled_ms == slots[0].scheduled_ms)
        first++;
    for (uint32_t i = 0; i < decision->slot_count; i++) {
        bool catchup = slots[i].trigger == TRIGGER_CATCHUP;
        if (job->concurrency != CONCURRENCY_ALLOW && (i >= first || is_taken(job, slots[i].home)))
            continue;
        if (starts_later(job, &slots[i]))
            continue;
        int node = place_for(s, job, &slots[i]);
        if (node < 0)
            continue;
        slots[i].node = (uint8_t)node;
        flight_place_slot(s, flight, job, node, catchup);
    }
}

struct deciding {
    struct flight *flight;
    struct decide_builder builder;
    uint32_t slots;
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
    deciding->slots = 0;
    decide_begin(&deciding->builder, &s->arena, nodes, s->node_count);
    return true;
}

static bool propose_decision(struct scheduler *s, struct deciding *deciding, struct walk *walk)
{
    struct decision decision;
    struct job *job = walk->job;
    if (!reserve_slots(s, DECISION_SLOTS_MAX) || !begin_decisions(s, deciding, walk->now_ms) ||
        !flight_add(deciding->flight, (union flight_item){.serial = job->serial}))
        return false;
    decide(s, walk, &decision);
    place_slots(s, deciding->flight, job, &decision);
    decide_add(&deciding->builder, &decision);
    job->in_flight = true;
    scheduler_dequeue_job(s, job);
    s->stats.decided_slots += decision.slot_count;
    deciding->slots += decision.slot_count;
    if (deciding->flight->count >= DECISIONS_PER_ENTRY_MAX || deciding->slots >= DECISIONS_PER_ENTRY_MAX ||
        s->arena.size - deciding->begun_at > DECISION_ENTRY_BYTES_MAX)
        flush_decisions(s, deciding);
    return true;
}

static struct job *next_due(struct scheduler *s, int64_t now_ms)
{
    struct heap_node *top = heap_peek(&s->due);
    if (top == NULL || top->key > now_ms)
        return NULL;
    return (struct job *)((char *)top - offsetof(struct job, due));
}

void slots_propose(struct scheduler *s, int64_t now_ms)
{
    struct deciding deciding = {.flight = NULL};
    uint32_t total = WALK_BUDGET;
    struct job *job;
    if (s->walk.now_ms > now_ms)
        s->walk.job = NULL; /* the clock was set back in between */
    while ((job = s->walk.job != NULL ? s->walk.job : next_due(s, now_ms)) != NULL) {
        uint32_t budget = total < WALK_INSTANTS_PER_TURN ? total : WALK_INSTANTS_PER_TURN;
        if (s->walk.job == NULL && !walk_begin(s, &s->walk, job, now_ms))
            break;
        uint32_t before = budget;
        bool complete = walk_on(s, &s->walk, &budget);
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
 * slots. Then the leader's own decisions take them step by step, and the edit succeeds later. */
enum status slots_due_now(struct scheduler *s, struct job *job, int64_t now_ms, struct decision *ret, bool *ret_any)
{
    struct walk walk = {.job = NULL};
    uint32_t budget = WALK_BUDGET;
    int64_t next_ms;
    if (!reserve_slots(s, DECISION_SLOTS_MAX) || !walk_begin(s, &walk, job, now_ms)) {
        free(walk.kept);
        return STATUS_NO_MEMORY;
    }
    bool complete = walk_on(s, &walk, &budget);
    if (complete)
        decide(s, &walk, ret);
    if (complete && homes_of(s, job) != 0) {
        nodes_encode(s, s->due_nodes);
        ret->nodes = s->due_nodes;
        ret->node_count = s->node_count;
    }
    free(walk.kept);
    if (!complete || (job_next_slot(job, ret->to_mark_ms, &next_ms) && next_ms <= now_ms))
        return STATUS_BUSY;
    for (uint32_t i = 0; complete && i < ret->slot_count; i++)
        (void)starts_later(job, &s->slots[i]); /* notes the delay of its start */
    ret->disable_after = false;                /* the edit itself says whether the job is enabled */
    *ret_any = ret->slot_count > 0 || ret->range_count > 0;
    if (!*ret_any)
        ret->to_mark_ms = ret->from_mark_ms;
    return STATUS_OK;
}
