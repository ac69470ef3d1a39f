#include "lib/schedule/walk.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/codec.h"

static void range_add(struct due_time_range *range, int64_t first_ms, int64_t last_ms, uint64_t count, uint8_t reason)
{
    if (range->count == 0)
        *range = (struct due_time_range){.first_ms = first_ms, .reason = reason};
    range->last_ms = last_ms;
    range->count += count;
}

/* --- due times that a pause or a calendar refuses --- */

/* Ranges of one reason, as long as no other due time lies between them. */
static void note_refused(struct due_time_walk *walk, int64_t due_time_ms, uint8_t reason)
{
    struct due_time_range *last = walk->refused_count > 0 ? &walk->refused[walk->refused_count - 1] : NULL;
    if (due_time_ms <= walk->refused_ms)
        return; /* seen before: some parts are walked twice */
    walk->refused_ms = due_time_ms;
    bool is_continued = last != NULL && last->reason == reason && walk->allowed_ms < last->first_ms;
    bool is_full = walk->refused_count == REFUSED_RANGES_MAX;
    if (!is_continued && !is_full) {
        last = &walk->refused[walk->refused_count++];
        *last = (struct due_time_range){.count = 0};
    }
    range_add(last, due_time_ms, due_time_ms, 1, reason);
    last->at_least |= is_full && !is_continued;
}

/* The job's next due time that runs, or is missed. Refused due times up to now are noted. */
static bool walk_next(struct due_time_walk *walk, int64_t from_ms, int64_t *ret_ms)
{
    int64_t until_ms;
    while (walk->rules.next(walk->rules.arg, from_ms, ret_ms)) {
        if (*ret_ms > walk->now_ms)
            return true;
        uint8_t reason = walk->rules.refuse(walk->rules.arg, *ret_ms, &until_ms);
        if (reason == 0) {
            walk->allowed_ms = *ret_ms > walk->allowed_ms ? *ret_ms : walk->allowed_ms;
            return true;
        }
        note_refused(walk, *ret_ms, reason);
        from_ms = *ret_ms;
    }
    return false;
}

bool due_time_walk_begin(struct due_time_walk *walk, const struct due_time_rules *rules, int64_t from_ms,
                         int64_t now_ms)
{
    if (!ARRAY_RESERVE(&walk->kept, &walk->kept_capacity, rules->keep))
        return false;
    walk->rules = *rules;
    walk->at_ms = from_ms;
    walk->now_ms = now_ms;
    walk->kept_count = walk->kept_first = 0;
    walk->expired = walk->dropped = walk->restored = (struct due_time_range){.count = 0};
    walk->reach_ms = walk->counted_ms = walk->landed_ms = 0;
    walk->refused_count = walk->part_count = 0;
    walk->refused_ms = walk->allowed_ms = INT64_MIN;
    return true;
}

static bool is_refused_between(const struct due_time_walk *walk, int64_t from_ms, int64_t to_ms)
{
    for (uint32_t i = walk->refused_count; i-- > 0 && walk->refused[i].last_ms > from_ms;)
        if (walk->refused[i].first_ms < to_ms)
            return true;
    return false;
}

/* Each due time lies in one range, except that one which counts "at least" may span others. */
static void drop(struct due_time_walk *walk, struct due_time_range *range, int64_t due_time_ms, uint8_t reason)
{
    bool is_cut = range->count > 0 && !range->at_least && walk->reach_ms == 0 &&
                  walk->part_count < REFUSED_RANGES_MAX && is_refused_between(walk, range->last_ms, due_time_ms);
    if (is_cut) {
        walk->parts[walk->part_count++] = *range;
        *range = (struct due_time_range){.count = 0};
    }
    range_add(range, due_time_ms, due_time_ms, 1, reason);
}

/* Handles a missed due time: the ring keeps the newest ones, and the oldest is dropped. */
static void walk_missed(struct due_time_walk *walk, int64_t due_time_ms)
{
    uint32_t keep = walk->rules.keep;
    if (walk->rules.window_ms > 0 && walk->now_ms - due_time_ms > walk->rules.window_ms) {
        drop(walk, &walk->expired, due_time_ms, walk->rules.expired_reason);
        return;
    }
    if (keep == 0) {
        drop(walk, &walk->dropped, due_time_ms, walk->rules.dropped_reason);
        return;
    }
    if (walk->kept_count == keep) {
        int64_t oldest = walk->kept[walk->kept_first];
        drop(walk, &walk->dropped, oldest, walk->rules.dropped_reason);
        walk->kept_first = (walk->kept_first + 1) % keep;
        walk->kept_count--;
    }
    walk->kept[(walk->kept_first + walk->kept_count) % keep] = due_time_ms;
    walk->kept_count++;
}

/* --- long gaps: at most GAP_COUNT_MAX due times are counted --- */

/* Continues at the start of the catch-up window, where the range then ends. */
static void skip_expired(struct due_time_walk *walk)
{
    int64_t edge_ms = walk->now_ms - walk->rules.window_ms - 1; /* the last time before the window */
    if (edge_ms <= walk->at_ms)
        return;
    walk->expired.at_least = true;
    walk->expired.last_ms = walk->at_ms = edge_ms;
}

static void land(struct due_time_walk *walk, int64_t limit_ms)
{
    int64_t target_ms = limit_ms - walk->reach_ms;
    walk->landed_ms = walk->at_ms = target_ms > walk->counted_ms ? target_ms : walk->counted_ms;
}

/* Continues close to the newest due times, estimated from the distance between those seen. */
static void leap(struct due_time_walk *walk, int64_t limit_ms)
{
    int64_t keep = walk->rules.keep;
    int64_t spacing_ms = (walk->at_ms - walk->dropped.first_ms) / (int64_t)walk->dropped.count + 1;
    walk->counted_ms = walk->at_ms;
    walk->reach_ms = keep == 0 ? 1 : (keep + 2) * spacing_ms * 2;
    land(walk, limit_ms);
}

static int64_t *kept_due_time(const struct due_time_walk *walk, uint32_t i)
{
    return &walk->kept[(walk->kept_first + i) % walk->rules.keep];
}

/* Schedules can be uneven ("* * * * * MON"): if the leap left too few due times, makes a shorter one. */
static bool leapt_too_far(struct due_time_walk *walk, int64_t limit_ms)
{
    enum { LEAP_GROWTH = 8 };
    if (walk->landed_ms == walk->counted_ms || walk->kept_count == 0 || *kept_due_time(walk, 0) > walk->counted_ms)
        return false;
    while (walk->kept_count > 0 && *kept_due_time(walk, walk->kept_count - 1) > walk->counted_ms)
        walk->kept_count--; /* the walk will find it again */
    walk->reach_ms *= LEAP_GROWTH;
    land(walk, limit_ms);
    return true;
}

static void count_leap(struct due_time_walk *walk)
{
    if (walk->landed_ms == walk->counted_ms)
        return;
    walk->dropped.at_least = true;
    if (walk->dropped.last_ms < walk->landed_ms)
        walk->dropped.last_ms = walk->landed_ms;
}

/* A pause or a calendar refuses the due time. After GAP_COUNT_MAX such due times the walk resumes at the end of the
 * pause or the refused period. */
static bool walk_refused(struct due_time_walk *walk, int64_t due_time_ms, int64_t limit_ms)
{
    int64_t until_ms;
    uint8_t reason = walk->rules.refuse(walk->rules.arg, due_time_ms, &until_ms);
    if (reason == 0) {
        walk->allowed_ms = due_time_ms > walk->allowed_ms ? due_time_ms : walk->allowed_ms;
        return false;
    }
    note_refused(walk, due_time_ms, reason);
    struct due_time_range *last = &walk->refused[walk->refused_count - 1];
    int64_t end_ms = (until_ms < limit_ms ? until_ms : limit_ms) - 1;
    if (last->count < GAP_COUNT_MAX || end_ms <= due_time_ms)
        return true;
    walk->at_ms = walk->refused_ms = last->last_ms = end_ms;
    last->at_least = true;
    return true;
}

/* False: the budget is used up. */
static bool pay_for_due_time(const struct due_time_walk *walk, uint32_t *budget)
{
    enum { PARTS_PER_DUE_TIME = 4 };
    const uint32_t cost = 1 + walk->rules.parts / PARTS_PER_DUE_TIME;
    if (*budget == 0)
        return false;
    *budget -= cost < *budget ? cost : *budget;
    return true;
}

/* Drops the due times up to the restore: the old cluster may have run them. False: the budget is used up. */
static bool walk_restored(struct due_time_walk *walk, uint32_t *budget)
{
    int64_t due_time_ms, end_ms = walk->rules.restored_ms < walk->now_ms ? walk->rules.restored_ms : walk->now_ms;
    while (walk->at_ms < end_ms && walk->rules.next(walk->rules.arg, walk->at_ms, &due_time_ms) &&
           due_time_ms <= end_ms) {
        if (!pay_for_due_time(walk, budget))
            return false;
        walk->at_ms = due_time_ms;
        if (walk_refused(walk, due_time_ms, end_ms + 1))
            continue;
        drop(walk, &walk->restored, due_time_ms, walk->rules.restored_reason);
        if (walk->restored.count > walk->rules.restored_count_max) {
            walk->restored.at_least = true;
            walk->restored.last_ms = walk->at_ms = end_ms;
        }
    }
    return true;
}

bool due_time_walk_on(struct due_time_walk *walk, uint32_t *budget)
{
    int64_t due_time_ms, limit_ms = walk->now_ms - walk->rules.misfire_threshold_ms;
    if (!walk_restored(walk, budget))
        return false;
    do {
        while (walk->rules.next(walk->rules.arg, walk->at_ms, &due_time_ms) && due_time_ms < limit_ms) {
            if (!pay_for_due_time(walk, budget))
                return false;
            walk->at_ms = due_time_ms;
            if (walk_refused(walk, due_time_ms, limit_ms))
                continue;
            walk_missed(walk, due_time_ms);
            if (walk->rules.ends_at_run && walk->kept_count > 0)
                return true;
            if (walk->expired.count == GAP_COUNT_MAX && !walk->expired.at_least)
                skip_expired(walk);
            if (walk->dropped.count == GAP_COUNT_MAX && walk->reach_ms == 0)
                leap(walk, limit_ms);
        }
    } while (leapt_too_far(walk, limit_ms));
    count_leap(walk);
    return true;
}

void due_time_walk_drop_rest(struct due_time_walk *walk)
{
    int64_t next_ms = 0;
    if (!walk->rules.next(walk->rules.arg, walk->at_ms, &next_ms) || next_ms > walk->now_ms)
        return;

    range_add(&walk->dropped, next_ms, walk->now_ms, 1, walk->rules.dropped_reason);
    walk->dropped.at_least = true;
    walk->at_ms = walk->now_ms;
}

/* --- the end --- */

/* Counts the due times after the walk that are due and not missed. */
static uint32_t count_on_time(struct due_time_walk *walk, uint32_t max, int64_t *ret_last_ms)
{
    int64_t at = walk->at_ms, due_time_ms;
    uint32_t count = 0;
    while (count < max && walk_next(walk, at, &due_time_ms) && due_time_ms <= walk->now_ms) {
        at = due_time_ms;
        count++;
    }
    *ret_last_ms = at;
    return count;
}

static void give_on_time(struct due_time_walk *walk, uint32_t count, const struct due_time_sink *sink)
{
    int64_t due_time_ms = walk->at_ms;
    for (uint32_t i = 0; i < count && walk_next(walk, due_time_ms, &due_time_ms); i++)
        sink->run(sink->arg, due_time_ms, false);
}

static void give_dropped(const struct due_time_walk *walk, const struct due_time_sink *sink)
{
    const struct due_time_range *const ranges[] = {&walk->restored, &walk->expired, &walk->dropped};
    for (uint32_t i = 0; i < walk->part_count; i++)
        sink->drop(sink->arg, &walk->parts[i]);
    for (size_t i = 0; i < sizeof ranges / sizeof ranges[0]; i++)
        if (ranges[i]->count > 0)
            sink->drop(sink->arg, ranges[i]);
}

/* Those up to the mark; the next walk sees the others again. */
static void give_refused(const struct due_time_walk *walk, int64_t mark_ms, const struct due_time_sink *sink)
{
    for (uint32_t i = 0; i < walk->refused_count && walk->refused[i].first_ms <= mark_ms; i++) {
        struct due_time_range range = walk->refused[i];
        if (range.last_ms > mark_ms) { /* the rest is counted then */
            range.last_ms = mark_ms;
            range.at_least = true;
            range.count = 1;
        }
        sink->drop(sink->arg, &range);
    }
}

int64_t due_time_walk_end(struct due_time_walk *walk, uint32_t most, bool is_oldest_first,
                          const struct due_time_sink *sink)
{
    int64_t last_ms = walk->at_ms;
    if (walk->rules.ends_at_run)
        most = 1;
    const uint32_t caught = walk->kept_count < most ? walk->kept_count : most;
    const uint32_t on_time = caught == walk->kept_count ? count_on_time(walk, most - caught, &last_ms) : 0;
    if (!is_oldest_first)
        give_on_time(walk, on_time, sink);
    for (uint32_t i = 0; i < caught; i++)
        sink->run(sink->arg, *kept_due_time(walk, i), true);
    if (is_oldest_first)
        give_on_time(walk, on_time, sink);
    give_dropped(walk, sink);
    const bool is_whole = caught == walk->kept_count && on_time < most - caught;
    int64_t mark_ms = caught < walk->kept_count ? *kept_due_time(walk, caught - 1) : last_ms;
    if (is_whole && walk->refused_ms > mark_ms)
        mark_ms = walk->refused_ms;
    give_refused(walk, mark_ms, sink);
    return mark_ms;
}

void due_time_walk_deinit(struct due_time_walk *walk)
{
    free(walk->kept);
    walk->kept = NULL;
    walk->kept_capacity = 0;
}

/* --- clock steps and delays --- */

bool clock_step_is_small(int64_t back_ms)
{
    /* A measured step includes the skew between nodes, and earlier steps that were too small to be noticed. */
    enum { SMALL_STEP_MS = 5 * 60 * 1000, MARGIN_MS = 15 * 1000 };
    return back_ms <= SMALL_STEP_MS + MARGIN_MS;
}

static bool goes_on_at_once(const struct schedule *schedule, int64_t back_ms)
{
    enum { CORRECTION_MS = 3 * 60 * 60 * 1000 };
    if (clock_step_is_small(back_ms))
        return false;
    if (schedule == NULL)
        return back_ms > CORRECTION_MS;
    return schedule_repeats_hourly(schedule) || (back_ms > CORRECTION_MS && !schedule_is_once(schedule));
}

int64_t due_time_mark_after_step(const struct schedule *schedule, int64_t mark_ms, int64_t ran_ms, int64_t now_ms,
                                 int64_t back_ms)
{
    if (mark_ms <= now_ms || (schedule != NULL && schedule_is_manual(schedule)))
        return mark_ms;
    const int64_t kept_ms = ran_ms > now_ms && !goes_on_at_once(schedule, back_ms) ? ran_ms : now_ms;
    return kept_ms < mark_ms ? kept_ms : mark_ms;
}

int64_t due_time_jitter_ms(const struct id *job, int64_t jitter_ms, int64_t due_time_ms, int64_t next_ms)
{
    const int64_t most_ms = next_ms < due_time_ms + jitter_ms ? next_ms - due_time_ms : jitter_ms;
    return most_ms > 0 ? (int64_t)(hash64((uint64_t)due_time_ms, job->bytes, sizeof job->bytes) % (uint64_t)most_ms)
                       : 0;
}
