/* Finds the next time of a schedule: maps matching local seconds to the spans of the zone. */
#include "lib/schedule/schedule_internal.h"

#include "lib/base/clock.h"
#include "lib/base/limits.h"
#include "lib/schedule/zone_internal.h"

#define SCHEDULE_SEARCH_MS ((int64_t)SCHEDULE_YEARS_MAX * 366 * DAY_SECONDS * 1000)

static int64_t floor_div(int64_t a, int64_t b)
{
    return a / b - (a % b < 0);
}

int64_t schedule_horizon(int64_t local_s)
{
    int64_t day = floor_div(local_s, DAY_SECONDS), year;
    int month, day_of_month;
    civil_from_days(day, &year, &month, &day_of_month);
    year += SCHEDULE_YEARS_MAX;
    /* Without a 29 February, the date is 1 March. */
    if (day_of_month > month_length(year, month)) {
        day_of_month = 1;
        month++;
    }
    return days_from_civil(year, month, day_of_month) * DAY_SECONDS + (local_s - day * DAY_SECONDS);
}

/* Whether an earlier span also shows that local second; *ret_until is the local end of that span. */
static bool shown_before(const struct zone *zone, uint32_t span, int64_t local, int64_t *ret_until)
{
    while (span-- > 0 && zone_span_end(zone, span) + ZONE_OFFSET_MAX > local) {
        if (zone_span_local_end(zone, span) > local && zone_span_start(zone, span) + zone->offsets[span] <= local) {
            *ret_until = zone_span_local_end(zone, span);
            return true;
        }
    }
    return false;
}

/* As shown_before, for a later span. */
static bool shown_after(const struct zone *zone, uint32_t span, int64_t local, int64_t *ret_until)
{
    while (span++ < zone->count && zone_span_start(zone, span) - ZONE_OFFSET_MAX <= local) {
        if (zone_span_local_end(zone, span) > local && zone_span_start(zone, span) + zone->offsets[span] <= local) {
            *ret_until = zone_span_local_end(zone, span);
            return true;
        }
    }
    return false;
}

/* Whether the local clock had passed that second before the span began: it showed the second, or an earlier gap
 * skipped it. */
static bool passed_before(const struct zone *zone, uint32_t span, int64_t local, int64_t *ret_until)
{
    while (span-- > 0 && zone_span_end(zone, span) + ZONE_OFFSET_MAX > local) {
        if (zone_span_local_end(zone, span) > local) {
            *ret_until = zone_span_local_end(zone, span);
            return true;
        }
    }
    return false;
}

/* Whether a fixed time is in the gap at the start of the span, and the local clock shows it at no other time. */
static bool gap_has_due_time(const struct zone *zone, uint32_t span, const struct cron *cron)
{
    int64_t local = zone_span_start(zone, span) + zone->offsets[span - 1], until = local;
    int64_t gap_end = zone_span_start(zone, span) + zone->offsets[span];
    while (cron_next_local(cron, local, gap_end, &local)) {
        if (!passed_before(zone, span, local, &until) && !shown_after(zone, span, local, &until))
            return true;
        local = until;
    }
    return false;
}

/* The first due time at UTC seconds [first, end), within one span. */
static bool span_next(const struct schedule *schedule, const struct cron *cron, uint32_t span, int64_t first,
                      int64_t end, int64_t *ret_s)
{
    const struct zone *zone = schedule->zone;
    int64_t offset = zone->offsets[span], local = first + offset;
    bool interval = cron_is_interval(cron);
    if (!interval && schedule->dst_gap == DST_GAP_FIRE && span > 0 && first == zone_span_start(zone, span) &&
        zone->offsets[span - 1] < offset && gap_has_due_time(zone, span, cron)) {
        *ret_s = first;
        return true;
    }
    while (cron_next_local(cron, local, end + offset, &local)) {
        int64_t until = local;
        bool other_pass = false;
        if (!interval && schedule->dst_overlap == DST_OVERLAP_FIRST)
            other_pass = shown_before(zone, span, local, &until);
        else if (!interval && schedule->dst_overlap == DST_OVERLAP_SECOND)
            other_pass = shown_after(zone, span, local, &until);
        if (!other_pass) {
            *ret_s = local - offset;
            return true;
        }
        local = until; /* all times of the overlap belong to the other pass */
    }
    return false;
}

static bool cron_next(const struct schedule *schedule, const struct cron *cron, int64_t from_ms, int64_t *ret_ms)
{
    const struct zone *zone = schedule->zone;
    int64_t from_s = floor_div(from_ms, 1000), shift = zone_fold(zone, from_s + 1);
    int64_t first = from_s + 1 - shift, horizon, found;
    uint32_t span = zone_span_at(zone, first);
    horizon = schedule_horizon(first - 1 + zone->offsets[span]) - zone->offsets[span];
    for (; first <= horizon; span++) {
        int64_t end = zone_span_end(zone, span) <= horizon ? zone_span_end(zone, span) : horizon + 1;
        if (span_next(schedule, cron, span, first, end, &found)) {
            *ret_ms = (found + shift) * 1000;
            return true;
        }
        first = end;
    }
    return false;
}

static bool every_next(const struct every *every, int64_t from_ms, int64_t *ret_ms)
{
    int64_t passed = from_ms < every->anchor_ms ? 0 : (from_ms - every->anchor_ms) / every->interval_ms;
    *ret_ms = every->anchor_ms + (passed + 1) * every->interval_ms;
    return true;
}

bool schedule_member_next(const struct schedule *schedule, const union member *member, int64_t from_ms, int64_t *ret_ms)
{
    bool found = false;
    int64_t next = 0;
    switch ((enum member_kind)member->kind) {
    case MEMBER_CRON:
        found = member_has_business_days(member) ? business_next_key(&member->cron, from_ms, &next)
                                                 : cron_next(schedule, &member->cron, from_ms, &next);
        break;
    case MEMBER_EVERY:
    case MEMBER_AFTER:
        found = every_next(&member->every, from_ms, &next);
        break;
    case MEMBER_AT:
        next = member->at.at_ms;
        found = next > from_ms;
        break;
    case MEMBER_REPEAT:
        found = repeat_next(schedule, &member->repeat, from_ms, &next);
        break;
    case MEMBER_MANUAL:
        break;
    }
    if (!found || next > INSTANT_MS_MAX)
        return false;
    *ret_ms = next;
    return true;
}

bool schedule_next_original(const struct schedule *schedule, int64_t from_ms, int64_t *ret_ms)
{
    bool any = false;
    int64_t earliest = 0, next;
    if (from_ms >= INSTANT_MS_MAX)
        return false;
    if (from_ms < INSTANT_MS_MIN)
        from_ms = INSTANT_MS_MIN - 1;
    for (uint8_t i = 0; i < schedule->count; i++) {
        if (!schedule_member_next(schedule, &schedule->members[i], from_ms, &next))
            continue;
        if (!any || next < earliest)
            earliest = next;
        any = true;
    }
    if (any)
        *ret_ms = earliest;
    return any;
}

bool schedule_next(const struct schedule *schedule, int64_t from_ms, int64_t *ret_ms)
{
    if (!schedule->has_moves)
        return schedule_next_original(schedule, from_ms, ret_ms);

    struct schedule_cursor cursor = schedule_cursor_of(schedule);
    return schedule_cursor_next(&cursor, from_ms, ret_ms);
}

struct schedule_cursor schedule_cursor_of(const struct schedule *schedule)
{
    struct schedule_cursor cursor = {.schedule = schedule};
    assert(schedule->count <= JOB_SCHEDULES_MAX);
    for (uint8_t i = 0; i < schedule->count; i++)
        cursor.next_ms[i] = INT64_MIN;
    return cursor;
}

bool schedule_cursor_next(struct schedule_cursor *cursor, int64_t from_ms, int64_t *ret_ms)
{
    const struct schedule *schedule = cursor->schedule;
    int64_t earliest = INT64_MAX;
    if (from_ms >= INSTANT_MS_MAX)
        return false;
    if (from_ms < INSTANT_MS_MIN)
        from_ms = INSTANT_MS_MIN - 1;
    if (schedule->has_moves)
        return schedule_next_moved(schedule, from_ms, ret_ms, &cursor->steps);
    for (uint8_t i = 0; i < schedule->count; i++) {
        int64_t *next = &cursor->next_ms[i];
        cursor->steps += *next <= from_ms;
        if (*next > from_ms || schedule_member_next(schedule, &schedule->members[i], from_ms, next))
            earliest = *next < earliest ? *next : earliest;
    }
    if (earliest != INT64_MAX)
        *ret_ms = earliest;
    return earliest != INT64_MAX;
}

/* Between `low`, where a due time lies behind, and `high`, where none does, the search halves the distance. */
bool schedule_previous(const struct schedule *schedule, int64_t before_ms, int64_t *ret_ms)
{
    int64_t low, high = before_ms - 1, next;
    if (before_ms <= INSTANT_MS_MIN + SCHEDULE_SEARCH_MS)
        return false;
    if (!schedule_next(schedule, before_ms - SCHEDULE_SEARCH_MS, &low) || low >= before_ms)
        return false;
    while (high > low) {
        int64_t middle = low + (high - low) / 2;
        if (schedule_next(schedule, middle, &next) && next < before_ms)
            low = next;
        else
            high = middle;
    }
    *ret_ms = low;
    return true;
}

static bool all_of_kind(const struct schedule *schedule, enum member_kind kind)
{
    for (uint8_t i = 0; i < schedule->count; i++) {
        if (schedule->members[i].kind != kind)
            return false;
    }
    return true;
}

bool schedule_is_manual(const struct schedule *schedule)
{
    return all_of_kind(schedule, MEMBER_MANUAL);
}

bool schedule_has_reboot(const struct schedule *schedule)
{
    for (uint8_t i = 0; i < schedule->count; i++)
        if (schedule->members[i].kind == MEMBER_MANUAL && schedule->members[i].manual.is_reboot)
            return true;
    return false;
}

int64_t schedule_reboot_delay_ms(const struct schedule *schedule)
{
    int64_t delay_ms = 0;
    for (uint8_t i = 0; i < schedule->count; i++)
        if (schedule->members[i].kind == MEMBER_MANUAL && schedule->members[i].manual.delay_ms > delay_ms)
            delay_ms = schedule->members[i].manual.delay_ms;
    return delay_ms;
}

bool schedule_is_once(const struct schedule *schedule)
{
    return all_of_kind(schedule, MEMBER_AT);
}

bool schedule_has_end(const struct schedule *schedule)
{
    for (uint8_t i = 0; i < schedule->count; i++) {
        const union member *member = &schedule->members[i];
        if (member->kind != MEMBER_AT && (member->kind != MEMBER_REPEAT || member->repeat.count == 0))
            return false;
    }
    return true;
}

bool schedule_has_picked(const struct schedule *schedule)
{
    for (uint8_t i = 0; i < schedule->count; i++)
        if (schedule->members[i].kind == MEMBER_CRON && (schedule->members[i].cron.flags & CRON_PICKED) != 0)
            return true;
    return false;
}

int64_t schedule_after_ms(const struct schedule *schedule)
{
    return schedule->members[0].kind == MEMBER_AFTER ? schedule->members[0].every.interval_ms : 0;
}

const struct zone *schedule_zone(const struct schedule *schedule)
{
    return schedule->zone;
}

void schedule_set_zone(struct schedule *schedule, const struct zone *zone)
{
    schedule->zone = zone;
}

uint32_t schedule_member_count(const struct schedule *schedule)
{
    return schedule->count;
}

size_t schedule_memory(const struct schedule *schedule)
{
    return sizeof *schedule + schedule->count * sizeof(union member);
}

/* True if the expression only has plain days of the month, and no month is long enough for the lowest of them. */
static bool days_beyond_months(const struct cron *cron, int *ret_day)
{
    int longest = 0;
    if (cron->days == 0 || (cron->days_from_last | cron->nearest_weekdays) != 0 ||
        (cron->flags & CRON_DAYS_EITHER) != 0)
        return false;
    for (int month = 1; month <= 12; month++) {
        if ((cron->months >> month & 1) != 0 && month_length(2000, month) > longest)
            longest = month_length(2000, month);
    }
    *ret_day = __builtin_ctz(cron->days);
    return *ret_day > longest;
}

static enum status check_member(const struct schedule *schedule, const union member *member, int64_t now_ms,
                                struct error *err)
{
    char now_text[TIME_TEXT_SIZE], at_text[TIME_TEXT_SIZE];
    int64_t next;
    int day;
    if (member->kind == MEMBER_MANUAL || schedule_member_next(schedule, member, now_ms, &next))
        return STATUS_OK;
    time_format(now_ms, now_text);
    if (member->kind == MEMBER_AT) {
        time_format(member->at.at_ms, at_text);
        return error_set(err, STATUS_INVALID, "@at: %s is not after now (%s)", at_text, now_text);
    }
    if (member->kind == MEMBER_REPEAT)
        return error_set(err, STATUS_INVALID, "the repeating interval has no instant after now (%s)", now_text);
    if (member->kind != MEMBER_CRON)
        return error_set(err, STATUS_INVALID, "%s: no instant is left before the year 10000",
                         member->kind == MEMBER_EVERY ? "@every" : "@after");
    if (days_beyond_months(&member->cron, &day))
        return error_set(err, STATUS_INVALID, "day-of-month: none of the months has a day %d", day);
    return error_set(err, STATUS_INVALID, "day-of-month, month, day-of-week: no day matches within %d years after %s",
                     SCHEDULE_YEARS_MAX, now_text);
}

enum status schedule_check_reachable(const struct schedule *schedule, int64_t now_ms, struct error *err)
{
    assert(schedule != NULL && err != NULL);
    if (now_ms < INSTANT_MS_MIN)
        now_ms = INSTANT_MS_MIN - 1;
    for (uint8_t i = 0; i < schedule->count; i++) {
        enum status s = check_member(schedule, &schedule->members[i], now_ms, err);
        if (s != STATUS_OK)
            return schedule->count > 1 ? error_wrap(err, "schedule %d", i + 1) : s;
    }
    return STATUS_OK;
}
