/* A backfill leaves out the due times that have succeeded. This classifies those whose runs retention has deleted. If
 * the result of a due time is not known, the time is left out too, and the response says so. The thread pool. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_FORGOTTEN_H
#define CHRONOS_NODE_VIEWS_RETRY_FORGOTTEN_H

#include "lib/base/messages/warnings.h"
#include "node/views/timetable.h"
#include "state/problems/identity.h"
#include "state/retention/deleted_times.h"
#include "state/sets/sets.h"

/* The parameters of a backfill. Neither list is borrowed from the view. */
struct backfill_values {
    struct bytes wanted; /* of its runs, with the defaults */
    struct bytes defaults;
    bool has_sets; /* it runs sets of the job, so only their keys count */
};
/* Whether a run with these parameters has done the work of a backfill without sets. A run from before a parameter was
 * declared counts as having its default. */
bool backfill_values_match(const struct backfill_values *values, struct bytes params);

struct forgotten_span {
    int64_t count, first_ms, last_ms;
};
struct forgotten_times {
    struct timetable *timetable; /* borrowed */
    struct backfill_values values;
    struct deleted_times successes, failures;
    uint64_t *digests;          /* for each era: the deleted_times_digest that a backfill would have had in it */
    int64_t scheduled_until_ms; /* the history has all runs of the schedule from this time on */
    int64_t forgotten_until_ms; /* and from this time on, all other successes */
    int64_t known_since_ms;     /* from this time on, a scheduled time that no record names has done the work */

    /* The values_key of each scheduled run of `era` that may have done work of the backfill, in ascending order: */
    const struct era *era;
    uint64_t keys[JOB_SETS_MAX];
    uint32_t key_count;

    struct forgotten_span done, unknown;
};
/* From `recorded_since_ms` on, each due time without a run is in a stored range. Call forgotten_times_deinit also after
 * an error. */
must_use enum status forgotten_times_init(struct forgotten_times *ret, struct timetable *timetable,
                                          struct backfill_values values, int64_t recorded_since_ms, struct error *err);
void forgotten_times_deinit(struct forgotten_times *times); /* accepts zeroed times */

struct forgotten_work {
    struct work_key key;
    bool has_failed; /* the history or a host has its scheduled run, which has not succeeded */
    /* Of a join: the earliest due time of its parents' results, which its run may have had. 0: it is no join. */
    int64_t joined_ms;
};
/* For work that has no success in the history, in the order of due times. */
must_use enum status forgotten_times_judge(struct forgotten_times *times, const struct forgotten_work *work,
                                           bool *ret_is_left_out, struct error *err);
void forgotten_times_warn(const struct forgotten_times *times, struct warnings *warnings); /* accepts zeroed times */

#endif
