/* Counts due times without listing each. Pure. */
#ifndef CHRONOS_LIB_SCHEDULE_COUNT_H
#define CHRONOS_LIB_SCHEDULE_COUNT_H

#include "lib/schedule/schedule.h"

struct due_time_count {
    uint64_t count;
    int64_t next_ms;  /* the first due time that was not counted; INT64_MAX: there is none */
    uint32_t steps;   /* the work: searches for a due time */
    bool is_estimate; /* several members or R/ are due so often that a sample stands for the rest of its hour */
};
/* The due times in [first_ms, until_ms). first_ms is a due time, or INT64_MAX. A single cron expression takes one step
 * for each day, and @every one in all. */
struct due_time_count schedule_count(const struct schedule *schedule, int64_t first_ms, int64_t until_ms);

bool schedule_is_cron(const struct schedule *schedule); /* only cron expressions, which follow the local clock */

#endif
