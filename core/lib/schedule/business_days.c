/* Counts business days (business_days.h).
 *
 * Calendars change, so the move marks need a name for "the fourth business day of May at 07:00" that no edit changes.
 * This key is the time that the expression would have if each day were a business day: 4 May at 07:00. The key has the
 * local time in place of UTC, so that a clock change neither removes nor doubles it. Its milliseconds say from which
 * end of the month it counts, and tell it from the times of other expressions. */
#include "lib/schedule/business_days.h"

#include <string.h>

#include "lib/base/clock.h"
#include "lib/schedule/calendar.h"
#include "lib/schedule/local_time.h"
#include "lib/schedule/schedule_internal.h"
#include "lib/schedule/zone_internal.h"

enum { FROM_START_MS = 1, FROM_END_MS = 2 };

static int64_t floor_div(int64_t a, int64_t b)
{
    return a / b - (a % b < 0);
}

bool schedule_has_business_days(const struct schedule *schedule)
{
    for (uint8_t i = 0; i < schedule->count; i++)
        if (member_has_business_days(&schedule->members[i]))
            return true;
    return false;
}

/* No name of a month and no macro has a B after a digit or an L. */
static bool text_has_business_days(const char *text)
{
    for (const char *at = strpbrk(text, "Bb"); at != NULL; at = strpbrk(at + 1, "Bb"))
        if (at > text && strchr("0123456789Ll", at[-1]) != NULL)
            return true;
    return false;
}

bool schedule_texts_have_business_days(const char *const *texts, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (text_has_business_days(texts[i]))
            return true;
    return false;
}

/* --- keys --- */

/* Finds the first key after from_ms that counts from this end of the month. */
static bool next_key_of_side(struct cron cron, int side_ms, int64_t from_ms, int64_t *ret_ms)
{
    if (side_ms == FROM_START_MS)
        cron.days_from_last = 0;
    else
        cron.days = 0;
    if ((cron.days | cron.days_from_last) == 0)
        return false;

    const int64_t from_s = floor_div(from_ms - side_ms, 1000) + 1;
    int64_t found_s = 0;
    if (!cron_next_local(&cron, from_s, schedule_horizon(from_s), &found_s))
        return false;
    *ret_ms = found_s * 1000 + side_ms;
    return true;
}

bool business_next_key(const struct cron *cron, int64_t from_ms, int64_t *ret_ms)
{
    int64_t from_start_ms = INT64_MAX;
    int64_t from_end_ms = INT64_MAX;
    (void)next_key_of_side(*cron, FROM_START_MS, from_ms, &from_start_ms);
    (void)next_key_of_side(*cron, FROM_END_MS, from_ms, &from_end_ms);
    *ret_ms = from_start_ms < from_end_ms ? from_start_ms : from_end_ms;
    return *ret_ms != INT64_MAX;
}

static int side_of(int64_t key_ms)
{
    return (int)(key_ms - floor_div(key_ms, 1000) * 1000);
}

bool business_is_key(const struct schedule *schedule, int64_t at_ms)
{
    const int side_ms = side_of(at_ms);
    if (side_ms != FROM_START_MS && side_ms != FROM_END_MS)
        return false;

    for (const union member *member = schedule->members; member < schedule->members + schedule->count; member++) {
        int64_t key_ms = 0;
        const bool has_key =
            member_has_business_days(member) && next_key_of_side(member->cron, side_ms, at_ms - 1, &key_ms);
        if (has_key && key_ms == at_ms)
            return true;
    }
    return false;
}

/* --- counting --- */

/* Sets `at_ms` to the instant of this local time. If the clock skips the time, that is the end of the gap. */
static struct business_day instant_of(const struct schedule *schedule, int64_t local_s)
{
    int64_t found_s[2];
    int64_t gap_end_s = 0;
    const int count = local_time_find(schedule->zone, local_s, found_s, &gap_end_s);
    if (count == 0)
        return (struct business_day){.at_ms = gap_end_s * 1000, .is_skipped = schedule->dst_gap == DST_GAP_SKIP};
    return (struct business_day){.at_ms = found_s[schedule->dst_overlap == DST_OVERLAP_SECOND ? count - 1 : 0] * 1000};
}

struct business_day business_day_of_key(const struct schedule *schedule, const struct calendar_rules *rules,
                                        int64_t key_ms)
{
    const int64_t key_s = floor_div(key_ms, 1000);
    int64_t year = 0;
    int month = 0;
    int day = 0;
    civil_from_days(floor_div(key_s, DAY_SECONDS), &year, &month, &day);

    const int length = month_length(year, month);
    const bool is_from_end = side_of(key_ms) == FROM_END_MS;
    int left = is_from_end ? length - day + 1 : day;
    struct business_day found = {.at_ms = 0};
    for (int i = 1; i <= length && left > 0; i++) {
        const int counted_day = is_from_end ? length - i + 1 : i;
        found = instant_of(schedule, key_s + (int64_t)(counted_day - day) * DAY_SECONDS);
        left -= calendar_rules_have_business_day(rules, schedule->zone, found.at_ms);
    }

    if (left > 0)
        return (struct business_day){.at_ms = found.at_ms, .is_missing = true};
    return found;
}

bool business_has_day(const struct schedule *schedule, const struct calendar_rules *rules, const struct cron *cron,
                      int64_t local_s)
{
    const int64_t local_day = floor_div(local_s, DAY_SECONDS);
    int64_t year = 0;
    int month = 0;
    int day = 0;
    civil_from_days(local_day, &year, &month, &day);

    int64_t key_ms = (local_day - day + 1) * DAY_SECONDS * 1000;
    const int64_t end_ms = key_ms + (int64_t)month_length(year, month) * DAY_SECONDS * 1000;
    while (business_next_key(cron, key_ms, &key_ms) && key_ms < end_ms) {
        const struct business_day found = business_day_of_key(schedule, rules, key_ms);
        const int64_t found_s = floor_div(found.at_ms, 1000);
        if (!found.is_missing && floor_div(found_s + zone_offset(schedule->zone, found_s), DAY_SECONDS) == local_day)
            return true;
    }
    return false;
}
