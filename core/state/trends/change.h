/* "Since when is it slower?": finds a lasting change in the median durations of days. */
#ifndef CHRONOS_STATE_TRENDS_CHANGE_H
#define CHRONOS_STATE_TRENDS_CHANGE_H

#include "state/trends/trends.h"

struct trend_point {
    uint32_t day;
    int64_t median_ms; /* below 2^48 */
};

struct trend_change {
    uint32_t since_day;
    int64_t from_ms, to_ms; /* medians of the days before it, and from it on */
};

/* The newest change, in either direction, by a quarter or more and by at least 100 ms that has lasted for three points.
 * Noise and a weekly pattern are no change. `points`: at most TRENDS_DAYS_MAX, oldest first. False: no change. */
bool trends_find_change(const struct trend_point *points, uint32_t count, struct trend_change *ret);

#endif
