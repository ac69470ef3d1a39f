/* Trends (feature level 3): one row for each job and day (UTC) that had runs or edits.
 *
 * A run counts when it ends, on the day of its due time. A backfill or replay of an older time counts on the day on
 * which it was created. Rows stay for TRENDS_DAYS_MAX days, or until the job is deleted. Notifiers have none. */
#ifndef CHRONOS_STATE_TRENDS_TRENDS_H
#define CHRONOS_STATE_TRENDS_TRENDS_H

#include "state/state.h"

enum { TREND_DAY_MS = 24 * 60 * 60 * 1000 };

/* Days since 1970-01-01, which was a Thursday. */
static inline uint32_t trend_day_of(int64_t time_ms)
{
    return time_ms > 0 ? (uint32_t)(time_ms / TREND_DAY_MS) : 0;
}

/* Values of one day. `min` and `max` are exact. `median` is exact for up to 16 different values; beyond that it is
 * within an eighth of the true one. Of an even number of values it is the mean of the middle two. */
struct trend_values {
    uint64_t count; /* 0: no run has such a value, and the other members are 0 */
    int64_t min, median, max;
};

struct trend_edit {
    int64_t at_ms;
    uint32_t version; /* the new one */
};

struct trend_day {
    uint64_t runs; /* 0: the day has only edits */
    uint64_t results[RUN_STATUS_COUNT];
    uint64_t unusual;
    struct trend_values duration_ms, output_bytes, cpu_ms; /* of successes */
    struct trend_values late_ms; /* from the due time to the first start, of runs that the schedule started */
    int64_t peak_memory_bytes;   /* the largest of all runs; 0: unknown */
    uint32_t edit_count;
    struct trend_edit edits[TREND_EDITS_MAX]; /* oldest first */
};

/* NOT_FOUND: the job had no run and no edit on that day. One read of the store, which ends what earlier reads lend. */
must_use enum status trends_get_day(struct state_view *view, uint64_t serial, uint32_t day, struct trend_day *ret,
                                    struct error *err);

#endif
