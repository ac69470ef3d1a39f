/* Level 9: `times` of struct backfill_row, the due times of a job with `on_excluded` in ascending order. */
#ifndef CHRONOS_STATE_RUNS_BACKFILL_TIMES_H
#define CHRONOS_STATE_RUNS_BACKFILL_TIMES_H

#include "lib/base/codec.h"

struct backfill_time {
    int64_t due_ms;
    int64_t moved_from_ms; /* as in struct run_extras */
};
enum { BACKFILL_TIME_SIZE = 2 * sizeof(int64_t) };

static inline void backfill_time_put(struct buffer *times, struct backfill_time time)
{
    put_i64(times, time.due_ms);
    put_i64(times, time.moved_from_ms);
}

/* False: there is no such position. */
static inline bool backfill_time_at(struct bytes times, int64_t position, struct backfill_time *ret)
{
    if ((uint64_t)position >= times.size / BACKFILL_TIME_SIZE)
        return false;

    const uint8_t *at = (const uint8_t *)times.data + (size_t)position * BACKFILL_TIME_SIZE;
    *ret = (struct backfill_time){(int64_t)load_le64(at), (int64_t)load_le64(at + sizeof(int64_t))};
    return true;
}

/* Returns the time from which this due time has moved, or 0. */
static inline int64_t backfill_time_moved_from(struct bytes times, int64_t due_ms)
{
    struct backfill_time time;
    for (int64_t position = 0; backfill_time_at(times, position, &time); position++)
        if (time.due_ms == due_ms)
            return time.moved_from_ms;
    return 0;
}

#endif
