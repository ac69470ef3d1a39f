/* Levels are logarithms, so a distance between two is a factor. */
#include "state/unusual/judge.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"

enum {
    DOUBLE = 1024, /* the distance of a factor of 2 */
    FAR_MIN = 2 * DOUBLE,
    NEAR = 3 * DOUBLE / 2,
    WEEKS = 5,
    RUNS_OF_HOUR = 5,
    DAY_MINUTES = 24 * 60,
};

static const struct {
    int64_t noise;   /* smaller values count as this one */
    int64_t usually; /* less than usual is news only if the usual value reaches this */
    int64_t much;    /* more than usual is news only from here on */
} floors[USUAL_MEASURES] = {[USUAL_DURATION] = {100, 1000, 5000}, [USUAL_OUTPUT] = {16, 200, 2000}};

/* --- arithmetic --- */

/* Linear between powers of two, which is within 6 % of the logarithm. */
static int level_of(int64_t value)
{
    const int64_t most = INT64_C(1) << 48;
    const uint64_t number = (uint64_t)(value < most ? value : most) + 1;
    const int power = 63 - __builtin_clzll(number);
    return 1 + (power - 1) * DOUBLE + (int)(number * DOUBLE >> power);
}

static int64_t value_of(int level)
{
    const int steps = level < 1 ? 0 : level < 49 * DOUBLE ? level - 1 : 49 * DOUBLE;
    return ((int64_t)(DOUBLE + steps % DOUBLE) << steps / DOUBLE) / DOUBLE - 1;
}

struct sorted {
    int count, items[USUAL_ERRORS];
};

static void insert(struct sorted *list, int item)
{
    int at = list->count++;
    for (; at > 0 && list->items[at - 1] > item; at--)
        list->items[at] = list->items[at - 1];
    list->items[at] = item;
}

static int median(const struct sorted *list)
{
    return list->count > 0 ? (list->items[(list->count - 1) / 2] + list->items[list->count / 2]) / 2 : 0;
}

static int median_of_recent(const struct usual_series *series, int most)
{
    struct sorted list;
    list.count = 0;
    for (int i = 0; i < most && series->recent[i] != 0; i++)
        insert(&list, series->recent[i]);
    return median(&list);
}

static int16_t narrow(int distance)
{
    return (int16_t)(distance > INT16_MAX ? INT16_MAX : distance < -INT16_MAX ? -INT16_MAX : distance);
}

#define PUSH(list, item) (memmove((list) + 1, (list), sizeof(list) - sizeof(list)[0]), (list)[0] = (item))

/* --- times --- */

struct moment {
    int day, minute;
};

static struct moment moment_of(int64_t due_ms)
{
    const int64_t minutes = due_ms > 0 ? due_ms / 60000 : 0;
    return (struct moment){(uint16_t)(minutes / DAY_MINUTES), (int)(minutes % DAY_MINUTES)};
}

unsigned usual_hour_of(int64_t due_ms)
{
    return (unsigned)moment_of(due_ms).minute / 60;
}

static int level_on(const struct usual_hour *hour, int day, enum usual_measure measure)
{
    return day >= 0 && hour->days[day % USUAL_DAYS].day == day ? hour->days[day % USUAL_DAYS].levels[measure] : 0;
}

bool usual_needs_neighbours(const struct usual_hour *own, int64_t due_ms)
{
    const int day = moment_of(due_ms).day;
    return level_on(own, day - 7, USUAL_OUTPUT) == 0 || level_on(own, day - 21, USUAL_OUTPUT) == 0;
}

static int day_of_month(int day)
{
    int64_t year;
    int month, number;
    civil_from_days(day, &year, &month, &number);
    return number;
}

/* The same date, the last day, or a day such as the first Sunday. */
static bool is_month_later(int earlier, int day)
{
    const int days = day - earlier, from = day_of_month(earlier), to = day_of_month(day);
    if (days < 28 || days > 35)
        return false;
    return from == to || (day_of_month(earlier + 1) == 1 && day_of_month(day + 1) == 1) ||
           (days % 7 == 0 && (from - 1) / 7 == (to - 1) / 7);
}

/* An hour later; or a day, a week or a month, give or take the hour by which clocks change. A daily outlier that
 * is established may leave out days. */
static bool is_period_later(const struct usual_outlier *outlier, struct moment now)
{
    const int minutes = (now.day - outlier->day) * DAY_MINUTES + now.minute - outlier->minute;
    const int hours = minutes / 60, days = (hours + 1) / 24;
    if (minutes <= 0 || minutes % 60 != 0 || (hours + 1) % 24 > 2)
        return false;
    return days <= 1 || (outlier->count > 2 && days < 7) || days == 7 || is_month_later(now.day - days, now.day);
}

/* --- what is expected --- */

/* One measure of one run. */
struct trial {
    struct usual_series *series;
    enum usual_measure measure;
    struct moment now;
    int level, noise;
    struct sorted weeks; /* levels at this time of earlier weeks */
    bool knows_week;
};

static int distance(const struct trial *t, int from)
{
    return (t->level > t->noise ? t->level : t->noise) - (from > t->noise ? from : t->noise);
}

static void gather(const struct trial *t, const struct usual_hours *hours, int step, int count, struct sorted *ret)
{
    const int hour = t->now.minute / 60;
    ret->count = 0;
    for (int day = t->now.day - step; count > 0; day -= step, count--) {
        int level = level_on(&hours->own, day, t->measure);
        if (level == 0)
            level = level_on(&hours->before, day - (hour == 0), t->measure);
        if (level == 0)
            level = level_on(&hours->after, day + (hour == 23), t->measure);
        if (level != 0)
            insert(ret, level);
    }
}

/* The median at this time of the week, or else of the day, or else of the recent runs. Where week and day agree, their
 * mean has less noise. */
static int find_reference(struct trial *t, const struct usual_hours *hours)
{
    struct sorted days;
    gather(t, hours, 7, WEEKS, &t->weeks);
    gather(t, hours, 1, 7, &days);
    t->knows_week = t->weeks.count > 2 || (t->weeks.count == 2 && t->weeks.items[1] - t->weeks.items[0] <= DOUBLE);
    if (!t->knows_week)
        return days.count > 2 ? median(&days) : median_of_recent(t->series, USUAL_RECENT);
    const int weekly = median(&t->weeks), daily = median(&days);
    return days.count > 2 && abs(weekly - daily) < 3 * DOUBLE / 4 ? (weekly + daily) / 2 : weekly;
}

/* By how much most of the last runs have left their references: growth, or a lasting change. */
static int find_drift(const struct usual_series *series)
{
    struct sorted list;
    list.count = 0;
    for (int i = 0; i < USUAL_DRIFTS; i++)
        insert(&list, series->drifts[i]);
    return abs(median(&list)) >= DOUBLE / 2 ? median(&list) : 0;
}

static int nearer(int a, int b)
{
    return abs(b) < abs(a) ? b : a;
}

/* The reference counts also while there is a drift, because the change may end, and the reference catches up with it.
 */
static int find_error(const struct trial *t, int reference, int drift)
{
    int error = nearer(distance(t, reference), distance(t, reference + drift));
    for (int i = 0; i < t->weeks.count && !t->knows_week && abs(error) > NEAR; i++)
        error = nearer(error, distance(t, t->weeks.items[i]));
    return error;
}

/* --- reasons why a distant run is usual all the same --- */

static bool is_below_floor(const struct trial *t, int error, int usual)
{
    return error < 0 ? value_of(usual) < floors[t->measure].usually : t->level < level_of(floors[t->measure].much);
}

/* The job varies that much, or it often has such a run. With normal noise, 4 in 5 errors are below 1.28 deviations. */
static bool is_within_spread(const struct trial *t, int error)
{
    enum { OFTEN = 4 };
    struct sorted sizes;
    int alike = 0;
    sizes.count = 0;
    for (int i = 0; i < USUAL_ERRORS && i < t->series->count - 1; i++) {
        const int earlier = t->series->errors[i];
        insert(&sizes, abs(earlier));
        alike += (earlier < 0) == (error < 0) && abs(earlier) >= FAR_MIN && abs(earlier) + NEAR >= abs(error);
    }
    return alike >= OFTEN || 4 * abs(error) < 11 * sizes.items[(sizes.count - 1) * 4 / 5];
}

/* Without a weekly reference, as for a full backup that a person starts. */
static bool is_like_recent(const struct trial *t)
{
    int alike = 0;
    for (int i = 0; i < USUAL_RECENT && t->series->recent[i] != 0; i++)
        alike += abs(distance(t, t->series->recent[i])) <= DOUBLE;
    return !t->knows_week && alike >= 2;
}

/* Outliers that have come again stay before those that came once, and younger before older ones. */
static int worth_of(const struct usual_outlier *outlier, struct moment now)
{
    const bool repeats = outlier->count > 1 && now.day - outlier->day < USUAL_DAYS;
    return (outlier->day + (repeats ? USUAL_DAYS : 0)) * DAY_MINUTES + outlier->minute;
}

/* Remembers the run. True: it is at least the third like it at regular times. */
static bool is_regular(const struct trial *t)
{
    struct usual_outlier *all = t->series->outliers, *same = NULL, *least = all;
    for (struct usual_outlier *at = all; at < all + USUAL_OUTLIERS; at++) {
        if (at->count > (same != NULL ? same->count : 0) && abs(distance(t, at->level)) <= NEAR &&
            is_period_later(at, t->now))
            same = at;
        if (worth_of(at, t->now) < worth_of(least, t->now))
            least = at;
    }
    const uint16_t count = same == NULL ? 1 : same->count == 1 ? 2 : 3;
    *(same != NULL ? same : least) =
        (struct usual_outlier){(uint16_t)t->now.day, (uint16_t)t->now.minute, (uint16_t)t->level, count};
    return count == 3;
}

/* --- the verdict --- */

static int64_t judge_measure(struct trial *t, const struct usual_hours *hours)
{
    struct usual_series *series = t->series;
    bool is_unusual = false;
    const int reference = find_reference(t, hours), drift = find_drift(series);
    if (series->count > 0) {
        const int error = find_error(t, reference, drift);
        is_unusual = abs(error) >= FAR_MIN && !is_below_floor(t, error, reference + drift) && !is_regular(t) &&
                     series->count >= USUAL_RUNS_MIN && !is_within_spread(t, error) && !is_like_recent(t);
        PUSH(series->drifts, narrow(distance(t, reference)));
        PUSH(series->errors, narrow(error));
    }
    PUSH(series->recent, (uint16_t)t->level);
    series->count += series->count < USUAL_ERRORS;
    return is_unusual ? value_of(reference + drift) : -1;
}

static void note_hour(struct usual_history *history, struct usual_hour *own, const struct usual_run *run)
{
    const struct moment now = moment_of(run->due_ms);
    const uint16_t hour = (uint16_t)(now.day * 24 + now.minute / 60);
    if (history->hour != hour)
        history->runs_in_hour = 0;
    history->hour = hour;
    if (history->runs_in_hour >= RUNS_OF_HOUR)
        return;
    history->runs_in_hour++;
    own->days[now.day % USUAL_DAYS].day = (uint16_t)now.day;
    for (int m = 0; m < USUAL_MEASURES; m++)
        own->days[now.day % USUAL_DAYS].levels[m] =
            (uint16_t)(run->values[m] >= 0 ? median_of_recent(&history->series[m], history->runs_in_hour) : 0);
}

bool usual_is_slight(const struct usual_run *run)
{
    return run->values[USUAL_DURATION] < floors[USUAL_DURATION].usually &&
           run->values[USUAL_OUTPUT] < floors[USUAL_OUTPUT].usually;
}

struct usual_verdict usual_judge(struct usual_history *history, struct usual_hours *hours, const struct usual_run *run)
{
    struct usual_verdict verdict = {{-1, -1}};
    struct trial t;
    t.now = moment_of(run->due_ms);
    for (t.measure = 0; t.measure < USUAL_MEASURES; t.measure++) {
        if (run->values[t.measure] < 0)
            continue;
        t.series = &history->series[t.measure];
        t.level = level_of(run->values[t.measure]);
        t.noise = level_of(floors[t.measure].noise);
        verdict.usual[t.measure] = judge_measure(&t, hours);
    }
    history->is_noticeable |= !usual_is_slight(run);
    note_hour(history, &hours->own, run);
    return verdict;
}
