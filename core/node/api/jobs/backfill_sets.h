/* A backfill of a job with `each`: which sets it runs, and which of them have done a due time already. */
#ifndef CHRONOS_NODE_API_JOBS_BACKFILL_SETS_H
#define CHRONOS_NODE_API_JOBS_BACKFILL_SETS_H

#include "state/sets/sets.h"

struct backfill_sets {
    uint64_t *keys; /* values_key of the runs of one due time, ascending */
    uint32_t count; /* 0: it runs no sets */
    struct done_set {
        int64_t due_ms;
        uint64_t key;
    } * done;
    uint32_t done_count, done_capacity, done_taken;
    bool is_sorted;
    int64_t runs;          /* that the due times so far get */
    struct buffer partial; /* for backfill_row.done_sets */
};
/* Finds the sets that `given` picks. *ret is zeroed before. */
must_use enum status backfill_sets_pick(const struct job_rules *rules, struct bytes given, struct backfill_sets *ret,
                                        struct error *err);
void backfill_sets_deinit(struct backfill_sets *sets); /* accepts a zeroed one */
bool backfill_sets_have(const struct backfill_sets *sets, uint64_t key);
/* A run of one of the sets has succeeded, or is open. */
must_use enum status backfill_sets_add_done(struct backfill_sets *sets, struct done_set done, struct error *err);
/* After the last of those, for the due times in ascending order. Sets is_done[i] for keys[i]. */
void backfill_sets_find_done(struct backfill_sets *sets, int64_t due_ms, bool is_done[JOB_SETS_MAX]);
/* Plans the runs of the other sets. False: there is none. */
bool backfill_sets_take_time(struct backfill_sets *sets, int64_t due_ms, const bool is_done[JOB_SETS_MAX]);

#endif
