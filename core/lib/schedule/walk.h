/* The rules that the leader and the agents share: which due times of a job run, from its mark to now. Pure.
 *
 * A due time is missed if it is older than the misfire threshold; otherwise it runs, even if late. Missed due times
 * before the catch-up window are dropped. Of the others the policy keeps the newest few, and the rest is dropped as a
 * range. Due times up to a restore are dropped whatever the policy says. Reasons are the caller's numbers, and not 0.
 */
#ifndef CHRONOS_LIB_SCHEDULE_WALK_H
#define CHRONOS_LIB_SCHEDULE_WALK_H

#include "lib/schedule/schedule.h"

enum { REFUSED_RANGES_MAX = 64 }; /* of one walk; further ones join the last, which then counts "at least" */

struct due_time_range {
    int64_t first_ms, last_ms;
    uint64_t count;
    bool at_least;
    uint8_t reason;
};

struct due_time_rules {
    bool (*next)(void *arg, int64_t from_ms, int64_t *ret_ms); /* as schedule_next */
    /* Why a pause or a calendar refuses the due time, up to *ret_until_ms; 0: none does. */
    uint8_t (*refuse)(void *arg, int64_t due_time_ms, int64_t *ret_until_ms);
    void *arg;
    uint32_t parts;                          /* schedules and calendars; a due time of many costs more of the budget */
    uint32_t keep;                           /* missed due times that run */
    bool ends_at_run;                        /* @after: the due times that follow a run depend on its end */
    int64_t misfire_threshold_ms, window_ms; /* window 0: unlimited */
    int64_t restored_ms;                     /* 0: no restore */
    uint64_t restored_count_max;
    uint8_t dropped_reason, expired_reason, restored_reason;
};

/* Zero it before its first use. Only `now_ms` is public. */
struct due_time_walk {
    struct due_time_rules rules;
    int64_t now_ms, at_ms;
    int64_t *kept; /* the newest due times that may run; a ring of kept_capacity */
    uint32_t kept_count, kept_capacity, kept_first;
    /* Due times that a pause or a calendar refuses. */
    struct due_time_range refused[REFUSED_RANGES_MAX];
    uint32_t refused_count;
    int64_t refused_ms, allowed_ms;         /* the newest of them, and the newest other one, that was seen */
    struct due_time_range expired, dropped; /* expired: before the catch-up window; dropped: by the policy */
    struct due_time_range restored;         /* dropped by a restore */
    /* Earlier parts of these, where refused due times are in between. */
    struct due_time_range parts[REFUSED_RANGES_MAX];
    uint32_t part_count;
    /* After `dropped` has counted GAP_COUNT_MAX due times, the walk jumps: where counting ended, how far before the
     * first due time that is not missed it continues (0: no jump), and where that was. */
    int64_t counted_ms, reach_ms, landed_ms;
};

/* For the due times after from_ms. False: out of memory. */
must_use bool due_time_walk_begin(struct due_time_walk *walk, const struct due_time_rules *rules, int64_t from_ms,
                                  int64_t now_ms);
/* Continues up to the first due time that is not missed. False: the budget, in due times, is used up; call it again. */
bool due_time_walk_on(struct due_time_walk *walk, uint32_t *budget);
/* Completes a walk that keeps no due time and has used up its budget. The dropped range then counts "at least". */
void due_time_walk_drop_rest(struct due_time_walk *walk);

struct due_time_sink {
    void (*run)(void *arg, int64_t due_time_ms, bool is_missed);
    void (*drop)(void *arg, const struct due_time_range *range); /* at most 3 + 2 * REFUSED_RANGES_MAX times */
    void *arg;
};
/* Gives at most `most` runs (at least 1) and the ranges to the sink, and returns the new mark. Unless the oldest must
 * be first, due times that are on time come before missed ones. If not all fit, it takes the oldest. */
int64_t due_time_walk_end(struct due_time_walk *walk, uint32_t most, bool is_oldest_first,
                          const struct due_time_sink *sink);
void due_time_walk_deinit(struct due_time_walk *walk);

/* Whether the clock was set back by at most five minutes, as NTP does it. Such a step repeats no due time. */
bool clock_step_is_small(int64_t back_ms);
/* The mark after the wall clock was set back by back_ms to now_ms. Due times up to ran_ms, that of the newest run, do
 * not run twice, with two exceptions from cron(8): schedules that repeat within an hour continue at once unless the
 * step is small, and so do fixed times if it is so large that it corrects a wrong clock. `schedule` NULL: unknown
 * times. */
int64_t due_time_mark_after_step(const struct schedule *schedule, int64_t mark_ms, int64_t ran_ms, int64_t now_ms,
                                 int64_t back_ms);
/* The delay of a run by `jitter`. It is below the distance to next_ms, the next due time or INT64_MAX, so that runs
 * keep their order. */
int64_t due_time_jitter_ms(const struct id *job, int64_t jitter_ms, int64_t due_time_ms, int64_t next_ms);

#endif
