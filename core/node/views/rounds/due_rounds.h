/* Collects the rounds of the latest due times. The state has rounds in the order of their creation, in which a
 * backfilled day would be the newest. Any thread but the loop.
 *
 * Set the two limits, add jobs, and call due_rounds_sort. The additions overwrite r->round. */
#ifndef CHRONOS_NODE_VIEWS_ROUNDS_DUE_ROUNDS_H
#define CHRONOS_NODE_VIEWS_ROUNDS_DUE_ROUNDS_H

#include "lib/schedule/schedule.h"
#include "node/views/rounds/round.h"

enum { DUE_TIMES_MAX = 30, ROUND_RANK_COUNT = 5 };

struct due_round {
    struct id id;
    int64_t due_ms;
    int64_t began_ms;       /* its creation, or its newest retry */
    uint64_t first, values; /* with due_ms, these name its work */
    enum run_status status; /* by round_status */
    bool has_run;           /* false: all its steps were skipped */
    bool is_lone_run, has_several_steps;
};

struct due_time {
    int64_t at_ms;
    uint32_t round_count;
    enum reason missed; /* why it got no run when it was due; REASON_NONE: it got one */
};

struct due_rounds {
    uint32_t times_max;  /* at most DUE_TIMES_MAX */
    uint32_t rounds_max; /* the oldest times are dropped beyond it, but never the only one */

    struct due_time times[DUE_TIMES_MAX + 1]; /* the latest first */
    uint32_t time_count;
    bool has_older; /* a time was dropped */

    struct due_round *rounds;
    uint32_t count, capacity;
    uint32_t walked;
};
void due_rounds_deinit(struct due_rounds *due);

/* Adds the rounds with a step of the job. `with_lone_runs`: also its runs that are in no pipeline. */
must_use enum status due_rounds_add_job(struct due_rounds *due, struct round_reader *r, uint64_t serial,
                                        bool with_lone_runs);
/* Adds the due times of the job that got no run, unless its calendars or `max_runs` left them out. */
must_use enum status due_rounds_add_missed(struct due_rounds *due, struct round_reader *r, uint64_t serial,
                                           struct zone_loader zones);

/* Leaves one round for each piece of work, so that a backfill or a replay replaces the earlier round. Then `rounds` has
 * `round_count` rounds for each of `times` in turn, and within a time the one that began last comes first. */
void due_rounds_sort(struct due_rounds *due);

/* The statuses of rounds, the worst first, and the index of a status among them. */
extern const enum run_status round_ranks[ROUND_RANK_COUNT];
uint32_t round_rank(enum run_status status);

#endif
