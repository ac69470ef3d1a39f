/* Moves the due times that calendars refuse (moves.h).
 *
 * Moves can change the order of due times: Saturday 10:00 comes after Monday 08:00 once it has moved to Monday. So each
 * search compares all original times that can reach its result.
 *
 * The searches and the marks go by keys, which no calendar changes. The key of a business day is explained in
 * business_days.c, and any other original time is its own key. */
#include "lib/schedule/moves.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/time_order.h"
#include "lib/schedule/local_time.h"
#include "lib/schedule/schedule_internal.h"
#include "lib/schedule/zone_internal.h"

#define DAY_MS (DAY_SECONDS * INT64_C(1000))
#define REACH_MS ((MOVE_DAYS_MAX + 2) * DAY_MS) /* no move is longer, even across a change of the clock */
#define BUSINESS_REACH_MS (2 * REACH_MS)        /* a business day lies in the month of its key, and may then move */
#define NO_TIME INT64_MIN

enum { STEPS_OF_A_MOVE = 8 }; /* for the budgets of searches; a move compares up to 31 days with the calendars */

/* Follows the members of a schedule with `has_moves`. */
struct moves {
    int step; /* +1 or -1 days; 0: only business days follow the calendars */
    bool has_business_days;
    const struct calendar *exclude[JOB_CALENDARS_MAX], *only[JOB_CALENDARS_MAX];
    struct calendar_rules rules;
    struct move_marks marks;
};

static const struct moves *moves_of(const struct schedule *schedule)
{
    const void *behind_members = schedule->members + schedule->count;
    return behind_members;
}

static struct moves *writable_moves_of(struct schedule *schedule)
{
    void *behind_members = schedule->members + schedule->count;
    return behind_members;
}

/* --- setting up --- */

static int64_t times_per_day(int64_t interval_ms)
{
    return (DAY_MS + interval_ms - 1) / interval_ms;
}

static int64_t member_times_per_day(const union member *member)
{
    switch ((enum member_kind)member->kind) {
    case MEMBER_CRON:
        return (int64_t)__builtin_popcount(member->cron.hours) * __builtin_popcountll(member->cron.minutes) *
               __builtin_popcountll(member->cron.seconds);
    case MEMBER_EVERY:
        return times_per_day(member->every.interval_ms);
    case MEMBER_REPEAT:
        if (member->repeat.months > 0 || member->repeat.days > 0)
            return 1;
        return times_per_day(later(member->repeat.elapsed_ms, 1));
    case MEMBER_AT:
        return 1;
    case MEMBER_AFTER:
        return MOVED_TIMES_PER_DAY_MAX + 1;
    case MEMBER_MANUAL:
        break;
    }
    return 0;
}

bool schedule_can_move(const struct schedule *schedule)
{
    int64_t count = 0;
    for (uint8_t i = 0; i < schedule->count; i++)
        count += member_times_per_day(&schedule->members[i]);
    return count <= MOVED_TIMES_PER_DAY_MAX;
}

bool schedule_set_moves(struct schedule **schedule, enum on_excluded direction, const struct calendar_rules *rules)
{
    const bool has_business_days = schedule_has_business_days(*schedule);
    if ((direction == ON_EXCLUDED_SKIP && !has_business_days) || !schedule_can_move(*schedule))
        return true;

    if (!(*schedule)->has_moves) {
        struct schedule *larger = realloc(*schedule, schedule_memory(*schedule) + sizeof(struct moves));
        if (larger == NULL)
            return false;
        *schedule = larger;
        larger->has_moves = true;
        *writable_moves_of(larger) = (struct moves){.has_business_days = has_business_days};
    }

    struct moves *moves = writable_moves_of(*schedule);
    assert(rules->exclude_count <= JOB_CALENDARS_MAX && rules->only_count <= JOB_CALENDARS_MAX);
    moves->step = (direction == ON_EXCLUDED_NEXT) - (direction == ON_EXCLUDED_PREVIOUS);
    for (uint32_t i = 0; i < rules->exclude_count; i++)
        moves->exclude[i] = rules->exclude[i];
    for (uint32_t i = 0; i < rules->only_count; i++)
        moves->only[i] = rules->only[i];
    moves->rules = (struct calendar_rules){moves->exclude, moves->only, rules->exclude_count, rules->only_count};
    return true;
}

bool schedule_has_moves(const struct schedule *schedule)
{
    return schedule->has_moves;
}

const struct calendar_rules *schedule_calendars(const struct schedule *schedule)
{
    return &moves_of(schedule)->rules;
}

void schedule_set_move_marks(struct schedule *schedule, const struct move_marks *marks)
{
    if (!schedule->has_moves)
        return;

    /* Stored marks may be damaged, and sums with them must not overflow. */
    const bool is_sane = marks->at_ms > 0 && marks->at_ms <= INSTANT_MS_MAX && marks->bounds_ms[0] > 0 &&
                         marks->bounds_ms[0] <= INSTANT_MS_MAX;
    writable_moves_of(schedule)->marks = is_sane ? *marks : (struct move_marks){.at_ms = 0};
}

/* --- one original time --- */

/* The answer holds until *ret_until_ms. */
static bool is_allowed(const struct schedule *schedule, int64_t at_ms, int64_t *ret_until_ms)
{
    return calendar_rules_refuse(&moves_of(schedule)->rules, schedule->zone, at_ms, ret_until_ms) < 0;
}

/* Returns the same local time so many days away, or NO_TIME. A clock change there has its usual effect, except that a
 * time which the clock shows twice is due once. */
static int64_t add_days(const struct schedule *schedule, int64_t at_ms, int days)
{
    if (days == 0)
        return at_ms;

    const int64_t fraction_ms = (at_ms % 1000 + 1000) % 1000, second = (at_ms - fraction_ms) / 1000;
    const int64_t local_s = second + zone_offset(schedule->zone, second) + (int64_t)days * DAY_SECONDS;
    int64_t found_s[2], gap_end_s = 0;
    const int count = local_time_find(schedule->zone, local_s, found_s, &gap_end_s);
    if (count == 0)
        return schedule->dst_gap == DST_GAP_FIRE ? gap_end_s * 1000 : NO_TIME;

    const int64_t moved_ms = found_s[schedule->dst_overlap == DST_OVERLAP_SECOND ? count - 1 : 0] * 1000 + fraction_ms;
    return moved_ms >= INSTANT_MS_MIN && moved_ms <= INSTANT_MS_MAX ? moved_ms : NO_TIME;
}

/* What the calendars and the marks make of one key. */
struct occurrence {
    int64_t original_ms;
    int64_t due_ms; /* NO_TIME: it was decided on an earlier day than the calendars now give it, or dst_gap skips it */
    bool is_business_day;
    bool is_missing; /* its month lacks the business day, so it is only reported at `due_ms` */
};

/* Walks from the original time by `step` days, and returns the first allowed time after after_ms. If there is none,
 * it returns the first refused one, and otherwise NO_TIME. */
static int64_t find_allowed(const struct schedule *schedule, const struct occurrence *from, int step, int64_t after_ms)
{
    int64_t first_ms = NO_TIME, refused_from_ms = 0, refused_until_ms = 0;
    for (int days = 0; days <= MOVE_DAYS_MAX; days++) {
        const int64_t at_ms = add_days(schedule, from->original_ms, days * step);
        const bool is_known = at_ms >= refused_from_ms && at_ms < refused_until_ms;
        if (at_ms <= after_ms || is_known)
            continue;
        if (from->is_business_day &&
            !calendar_rules_have_business_day(&moves_of(schedule)->rules, schedule->zone, at_ms))
            continue;
        if (is_allowed(schedule, at_ms, &refused_until_ms))
            return at_ms;
        refused_from_ms = at_ms;
        if (first_ms == NO_TIME)
            first_ms = at_ms;
    }
    return first_ms;
}

static bool is_decided(const struct move_marks *marks, int64_t key_ms)
{
    for (int i = 0; i < MOVE_BOUNDS_MAX && marks->bounds_ms[i] != 0; i++)
        if (key_ms <= marks->bounds_ms[i])
            return i % 2 == 0;
    return false;
}

static struct occurrence occurrence_of(const struct schedule *schedule, const struct move_marks *marks, int64_t key_ms)
{
    const struct moves *moves = moves_of(schedule);
    struct occurrence found = {.original_ms = key_ms, .due_ms = NO_TIME};
    if (moves->has_business_days && business_is_key(schedule, key_ms)) {
        const struct business_day day = business_day_of_key(schedule, &moves->rules, key_ms);
        found =
            (struct occurrence){day.at_ms, NO_TIME, .is_business_day = !day.is_missing, .is_missing = day.is_missing};
        if (day.is_skipped)
            return found;
    }

    const bool stays = found.is_missing || moves->step == 0;
    found.due_ms = stays ? found.original_ms : find_allowed(schedule, &found, moves->step, NO_TIME);
    if (marks->bounds_ms[0] == 0)
        return found;

    const bool is_past = found.due_ms <= marks->at_ms;
    const bool was_decided = is_decided(marks, key_ms);
    if (was_decided && !is_past)
        found.due_ms = NO_TIME;
    if (!was_decided && is_past)
        found.due_ms = find_allowed(schedule, &found, +1, marks->at_ms);
    return found;
}

/* --- which keys matter --- */

/* Whether the calendars allow two days from there on. These have each time of day, even if a clock change skips one. */
static bool are_allowed_days(const struct schedule *schedule, int64_t from_ms)
{
    enum { LOOKS_MAX = 4 };
    int64_t at_ms = from_ms;
    for (int i = 0; i < LOOKS_MAX && is_allowed(schedule, at_ms, &at_ms); i++)
        if (at_ms >= from_ms + 2 * DAY_MS)
            return true;
    return false;
}

static int64_t longest_reach_ms(const struct schedule *schedule)
{
    return moves_of(schedule)->has_business_days ? BUSINESS_REACH_MS : REACH_MS;
}

/* No time moves across such days. So no key before the result is due after at_ms. */
static int64_t reach_before(const struct schedule *schedule, const struct move_marks *marks, int64_t at_ms)
{
    if (moves_of(schedule)->has_business_days)
        return at_ms - BUSINESS_REACH_MS;

    int64_t from_ms = at_ms - 2 * DAY_MS;
    while (from_ms > at_ms - REACH_MS && !are_allowed_days(schedule, from_ms))
        from_ms -= DAY_MS;

    const bool has_late_times = marks->bounds_ms[0] != 0 && marks->at_ms >= from_ms;
    return later(has_late_times ? earlier(from_ms, marks->bounds_ms[0]) : from_ms, at_ms - REACH_MS);
}

/* Likewise, no key after the result is due by at_ms. */
static int64_t reach_after(const struct schedule *schedule, int64_t at_ms)
{
    if (moves_of(schedule)->has_business_days)
        return at_ms + BUSINESS_REACH_MS;
    if (moves_of(schedule)->step > 0)
        return at_ms;

    int64_t from_ms = at_ms;
    while (from_ms < at_ms + REACH_MS && !are_allowed_days(schedule, from_ms))
        from_ms += DAY_MS;
    return from_ms + 2 * DAY_MS;
}

/* --- searches --- */

/* Returns the first due time after from_ms, or with `of_missing` the first report of a missing business day. It reads
 * no key after last_ms. INT64_MAX: there is none. */
static int64_t find_first(const struct schedule *schedule, int64_t from_ms, int64_t last_ms, bool of_missing,
                          uint64_t *steps)
{
    const struct move_marks *marks = &moves_of(schedule)->marks;
    int64_t best_ms = INT64_MAX;
    int64_t key_ms = reach_before(schedule, marks, from_ms);
    while (schedule_next_original(schedule, key_ms, &key_ms) && key_ms <= last_ms) {
        const struct occurrence found = occurrence_of(schedule, marks, key_ms);
        *steps += schedule->count + STEPS_OF_A_MOVE;
        if (found.is_missing != of_missing || found.due_ms <= from_ms || found.due_ms >= best_ms)
            continue;
        best_ms = found.due_ms;
        last_ms = earlier(last_ms, reach_after(schedule, best_ms));
    }
    return best_ms;
}

/* Each month may lack its business day, so a search for one needs an end. */
static int64_t search_end_ms(int64_t from_ms)
{
    return schedule_horizon(from_ms / 1000) * 1000 + BUSINESS_REACH_MS;
}

bool schedule_next_moved(const struct schedule *schedule, int64_t from_ms, int64_t *ret_ms, uint64_t *steps)
{
    const int64_t last_ms = moves_of(schedule)->has_business_days ? search_end_ms(from_ms) : INT64_MAX;
    const int64_t due_ms = find_first(schedule, from_ms, last_ms, false, steps);
    if (due_ms != INT64_MAX)
        *ret_ms = due_ms;
    return due_ms != INT64_MAX;
}

bool schedule_find_missing_day(const struct schedule *schedule, int64_t after_ms, int64_t until_ms, int64_t *ret_ms)
{
    if (!schedule->has_moves || !moves_of(schedule)->has_business_days)
        return false;
    if (after_ms < INSTANT_MS_MIN || after_ms >= INSTANT_MS_MAX)
        return false;

    until_ms = earlier(until_ms, search_end_ms(after_ms));
    for (uint64_t ignored = 0;;) {
        const int64_t missing_ms = find_first(schedule, after_ms, until_ms + BUSINESS_REACH_MS, true, &ignored);
        if (missing_ms > until_ms)
            return false;
        if (find_first(schedule, missing_ms - 1, missing_ms + BUSINESS_REACH_MS, false, &ignored) != missing_ms) {
            *ret_ms = missing_ms;
            return true;
        }
        after_ms = missing_ms;
    }
}

struct move_marks schedule_move_marks_at(const struct schedule *schedule, int64_t mark_ms)
{
    static const struct move_marks unknown = {.at_ms = 0};
    const struct move_marks *before = &moves_of(schedule)->marks;
    if (mark_ms < before->at_ms)
        before = &unknown; /* the clock was set back */
    struct move_marks marks = {.at_ms = mark_ms};
    if (mark_ms <= longest_reach_ms(schedule) || mark_ms > INSTANT_MS_MAX)
        return marks;

    /* Times that have moved back may be decided far ahead, even if the calendars no longer move them. */
    const int64_t last_ms = mark_ms + longest_reach_ms(schedule);
    int64_t key_ms = reach_before(schedule, before, mark_ms);
    int bound = 0;
    marks.bounds_ms[0] = key_ms;
    while (schedule_next_original(schedule, key_ms, &key_ms) && key_ms <= last_ms) {
        const struct occurrence found = occurrence_of(schedule, before, key_ms);
        const bool is_skipped_later =
            found.due_ms == NO_TIME && found.original_ms > mark_ms && !is_decided(before, key_ms);
        const bool is_done = found.due_ms <= mark_ms && !is_skipped_later;
        bound += is_done != (bound % 2 == 0);
        if (bound < MOVE_BOUNDS_MAX)
            marks.bounds_ms[bound] = key_ms;
        else if (is_done)
            return (struct move_marks){.at_ms = mark_ms};
    }

    if (bound % 2 == 1 && bound < MOVE_BOUNDS_MAX)
        marks.bounds_ms[bound] = 0; /* the undecided times have no end */
    return marks;
}

int64_t schedule_moved_from(const struct schedule *schedule, int64_t due_time_ms)
{
    if (!schedule->has_moves)
        return 0;

    const struct move_marks *marks = &moves_of(schedule)->marks;
    const int64_t last_ms = reach_after(schedule, due_time_ms);
    int64_t key_ms = reach_before(schedule, marks, due_time_ms - 1), nearest_ms = 0;
    while (schedule_next_original(schedule, key_ms, &key_ms) && key_ms <= last_ms) {
        const struct occurrence found = occurrence_of(schedule, marks, key_ms);
        const bool is_nearer =
            nearest_ms == 0 || llabs(found.original_ms - due_time_ms) < llabs(nearest_ms - due_time_ms);
        if (is_nearer && !found.is_missing && found.due_ms == due_time_ms)
            nearest_ms = found.original_ms;
    }
    return nearest_ms != due_time_ms ? nearest_ms : 0;
}

bool schedule_find_move(const struct schedule *schedule, int64_t from_ms, int64_t until_ms, int64_t *ret_original_ms,
                        int64_t *ret_due_time_ms)
{
    if (!schedule->has_moves)
        return false;

    const int64_t margin_ms = moves_of(schedule)->has_business_days ? REACH_MS : 0;
    int64_t key_ms = from_ms - margin_ms - 1;
    while (schedule_next_original(schedule, key_ms, &key_ms) && key_ms - margin_ms < until_ms) {
        const struct occurrence found = occurrence_of(schedule, &moves_of(schedule)->marks, key_ms);
        const bool is_asked_for = !found.is_missing && found.original_ms >= from_ms && found.original_ms < until_ms;
        if (!is_asked_for || found.due_ms == found.original_ms)
            continue;
        *ret_original_ms = found.original_ms;
        *ret_due_time_ms = found.due_ms != NO_TIME ? found.due_ms : 0;
        return true;
    }
    return false;
}

bool schedule_next_merged(const struct schedule *schedule, struct merged_times *times)
{
    if (!schedule->has_moves || times->until_ms <= times->after_ms)
        return false;

    const struct move_marks *marks = &moves_of(schedule)->marks;
    if (times->last_ms == 0) {
        times->key_ms = reach_before(schedule, marks, times->after_ms);
        times->last_ms = reach_after(schedule, times->until_ms);
    }

    while (schedule_next_original(schedule, times->key_ms, &times->key_ms) && times->key_ms <= times->last_ms) {
        const struct occurrence found = occurrence_of(schedule, marks, times->key_ms);
        times->original_ms = found.original_ms;
        times->due_time_ms = found.due_ms;
        const bool is_in_period = times->due_time_ms > times->after_ms && times->due_time_ms <= times->until_ms;
        const bool has_moved = is_in_period && !found.is_missing && times->due_time_ms != times->original_ms;
        if (has_moved && schedule_moved_from(schedule, times->due_time_ms) != times->original_ms)
            return true;
    }
    return false;
}

/* Returns the months since the year 0, and the day of the month. */
static int64_t month_of(const struct schedule *schedule, int64_t at_ms, int *ret_day)
{
    int64_t year;
    int month;
    civil_from_days((at_ms / 1000 + zone_offset(schedule->zone, at_ms / 1000)) / DAY_SECONDS, &year, &month, ret_day);
    return year * 12 + month - 1;
}

/* Whether only a shift by whole days, within the month, separates the two times. */
static bool differ_only_in_day(const struct schedule *schedule, int64_t a_ms, int64_t b_ms)
{
    int a_day = 0;
    int b_day = 0;
    if (month_of(schedule, a_ms, &a_day) != month_of(schedule, b_ms, &b_day))
        return false;
    return add_days(schedule, a_ms, b_day - a_day) == b_ms || add_days(schedule, b_ms, a_day - b_day) == a_ms;
}

int64_t schedule_present_original(const struct schedule *schedule, int64_t original_ms)
{
    if (!schedule->has_moves || !moves_of(schedule)->has_business_days)
        return original_ms;

    int64_t nearest_ms = 0;
    int64_t key_ms = original_ms - REACH_MS;
    while (schedule_next_original(schedule, key_ms, &key_ms) && key_ms <= original_ms + REACH_MS) {
        const struct occurrence found = occurrence_of(schedule, &moves_of(schedule)->marks, key_ms);
        if (found.original_ms == original_ms)
            return original_ms;

        const bool is_nearer = llabs(found.original_ms - original_ms) < llabs(nearest_ms - original_ms);
        if (found.is_business_day && is_nearer && differ_only_in_day(schedule, found.original_ms, original_ms))
            nearest_ms = found.original_ms;
    }
    return nearest_ms != 0 ? nearest_ms : original_ms;
}

/* --- advice --- */

static bool is_alone_in_month(const struct schedule *schedule, int64_t before_ms, int64_t at_ms, int64_t after_ms)
{
    int day;
    const int64_t month = month_of(schedule, at_ms, &day);
    return (before_ms == NO_TIME || month_of(schedule, before_ms, &day) != month) &&
           (after_ms == NO_TIME || month_of(schedule, after_ms, &day) != month);
}

/* Whether the month has an allowed day in that direction. A month that is excluded as a whole is so on purpose. */
static bool has_allowed_day(const struct schedule *schedule, const struct calendar_rules *rules, int64_t at_ms,
                            int step)
{
    int day;
    const int64_t month = month_of(schedule, at_ms, &day);
    for (int days = 1; days <= MOVE_DAYS_MAX; days++) {
        int64_t ignored;
        const int64_t moved_ms = add_days(schedule, at_ms, days * step);
        if (moved_ms == NO_TIME || month_of(schedule, moved_ms, &day) != month)
            continue;
        if (calendar_rules_refuse(rules, schedule->zone, moved_ms, &ignored) < 0)
            return true;
    }
    return false;
}

static enum on_excluded suggest_direction(const struct schedule *schedule, const struct calendar_rules *rules,
                                          int64_t at_ms)
{
    enum { LATE_DAY = 25 }; /* from here on, the next allowed day is often in the next month */
    int day;
    (void)month_of(schedule, at_ms, &day);
    const bool has_next = has_allowed_day(schedule, rules, at_ms, +1);
    if ((day >= LATE_DAY || !has_next) && has_allowed_day(schedule, rules, at_ms, -1))
        return ON_EXCLUDED_PREVIOUS;
    return has_next ? ON_EXCLUDED_NEXT : ON_EXCLUDED_SKIP;
}

bool schedule_find_lost_month(const struct schedule *schedule, const struct calendar_rules *rules, int64_t from_ms,
                              int64_t until_ms, struct lost_month *ret)
{
    enum { TIMES_READ_MAX = 64 }; /* a schedule with more times in a year is not monthly */
    int64_t before_ms = NO_TIME, at_ms, after_ms, ignored;
    if (!schedule_can_move(schedule) || !schedule_next(schedule, from_ms - REACH_MS, &at_ms))
        return false;

    for (int i = 0; i < TIMES_READ_MAX && at_ms != NO_TIME && at_ms < until_ms; i++) {
        if (!schedule_next(schedule, at_ms, &after_ms))
            after_ms = NO_TIME;

        const bool is_lost = at_ms > from_ms && is_alone_in_month(schedule, before_ms, at_ms, after_ms) &&
                             calendar_rules_refuse(rules, schedule->zone, at_ms, &ignored) >= 0;
        *ret = (struct lost_month){at_ms, is_lost ? suggest_direction(schedule, rules, at_ms) : ON_EXCLUDED_SKIP};
        if (ret->direction != ON_EXCLUDED_SKIP)
            return true;
        before_ms = at_ms;
        at_ms = after_ms;
    }
    return false;
}
