#include "state/trends/change.h"

#include <assert.h>
#include <stdlib.h>

enum {
    BEFORE_MIN = 4,
    BEFORE_MAX = 28, /* points that say what was usual */
    AFTER_MIN = 3,
    BY_WEEKDAY_MIN = 21, /* among so many points, each is ranked among those of its weekday */
    CHANGE_MIN_MS = 100,
    SPLITS_MAX = 4, /* each takes time in the square of the points */
    ANY_WEEKDAY = 7
};

struct points {
    const struct trend_point *at;
    uint32_t count;
};

static int compare(const void *x, const void *y)
{
    const int64_t a = *(const int64_t *)x, b = *(const int64_t *)y;
    return (a > b) - (a < b);
}

/* The median distance from `center` of the points on this weekday; from 0, their median. -1: there is none. */
static int64_t median_from(struct points points, uint32_t weekday, int64_t center)
{
    int64_t values[TRENDS_DAYS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < points.count; i++)
        if (weekday == ANY_WEEKDAY || points.at[i].day % 7 == weekday)
            values[count++] = llabs(points.at[i].median_ms - center);
    qsort(values, count, sizeof *values, compare);
    return count == 0 ? -1 : (values[(count - 1) / 2] + values[count / 2]) / 2;
}

/* The index that best separates low from high points: the largest Mann-Whitney statistic, as in Pettitt's test. Ranks
 * keep single days from deciding it. */
static uint32_t best_split(struct points points)
{
    int64_t sum = 0, best_square = 0, best_pairs = 1;
    uint32_t best = BEFORE_MIN;
    for (uint32_t split = 1; split + AFTER_MIN <= points.count; split++) {
        const int64_t pairs = (int64_t)split * (points.count - split);
        const struct trend_point *last = &points.at[split - 1];
        for (uint32_t i = 0; i < points.count; i++)
            if (points.count < BY_WEEKDAY_MIN || points.at[i].day % 7 == last->day % 7)
                sum += compare(&points.at[i].median_ms, &last->median_ms);
        if (split >= BEFORE_MIN && sum * sum * best_pairs > best_square * pairs) {
            best = split;
            best_square = sum * sum;
            best_pairs = pairs;
        }
    }
    return best;
}

/* Whether `to` differs from `from` in this direction by a `part`-th of the smaller one. */
static bool has_moved(int64_t from, int64_t to, bool is_up, int64_t part)
{
    const int64_t low = is_up ? from : to, high = is_up ? to : from;
    return high > low && (high - low) * part >= low;
}

/* Each point is compared with its own weekday, and the first one that differs begins the change. */
static bool lasts(struct points before, struct points after, struct trend_change *change)
{
    const bool is_up = change->to_ms > change->from_ms;
    int64_t usual[7];
    const int64_t part = has_moved(change->from_ms, change->to_ms, is_up, 2) ? 4 : 6;
    uint32_t moved = 0, first = 0;
    for (uint32_t weekday = 0; weekday < 7; weekday++)
        usual[weekday] = median_from(before, weekday, 0);
    for (uint32_t i = after.count; i-- > 0;) {
        const struct trend_point *point = &after.at[i];
        const int64_t from_ms = usual[point->day % 7] >= 0 ? usual[point->day % 7] : change->from_ms;
        if (has_moved(from_ms, point->median_ms, is_up, part)) {
            moved++;
            first = i;
        }
    }
    change->since_day = after.at[first].day;
    return moved >= AFTER_MIN && 4 * moved >= 3 * (after.count - first);
}

static bool changes_at(struct points points, uint32_t split, struct trend_change *ret)
{
    const uint32_t first = split > BEFORE_MAX ? split - BEFORE_MAX : 0;
    const struct points before = {points.at + first, split - first}, after = {points.at + split, points.count - split};
    struct trend_change change = {.from_ms = median_from(before, ANY_WEEKDAY, 0),
                                  .to_ms = median_from(after, ANY_WEEKDAY, 0)};
    const int64_t distance = llabs(change.to_ms - change.from_ms);
    if (distance < CHANGE_MIN_MS || !has_moved(change.from_ms, change.to_ms, change.to_ms > change.from_ms, 4) ||
        distance < 3 * median_from(before, ANY_WEEKDAY, change.from_ms) || !lasts(before, after, &change))
        return false;
    *ret = change;
    return true;
}

bool trends_find_change(const struct trend_point *at, uint32_t count, struct trend_change *ret)
{
    struct points points = {at, count};
    bool is_found = false;
    assert(count <= TRENDS_DAYS_MAX);
    for (int i = 0; i < SPLITS_MAX && points.count >= BEFORE_MIN + AFTER_MIN; i++) {
        const uint32_t split = best_split(points);
        is_found |= changes_at(points, split, ret);
        points = (struct points){points.at + split, points.count - split};
    }
    return is_found;
}
