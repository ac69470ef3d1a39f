/* A backfill leaves out the due times that have succeeded. This judges those whose runs retention has deleted. If the
 * result of a due time is not known, the time runs, and the response warns of that. The thread pool. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_FORGOTTEN_H
#define CHRONOS_NODE_VIEWS_RETRY_FORGOTTEN_H

#include "lib/base/messages/warnings.h"
#include "node/views/timetable.h"
#include "state/problems/identity.h"
#include "state/retention/deleted_times.h"

struct forgotten_span {
    int64_t count, first_ms, last_ms;
};
struct forgotten_times {
    struct timetable *timetable; /* borrowed */
    struct deleted_times successes, failures;
    int64_t scheduled_until_ms; /* the history has all runs of the schedule from this time on */
    int64_t known_since_ms;     /* from this time on, a scheduled time that no record names has done the work */
    struct forgotten_span done, unknown;
};
/* `is_scheduled`: the schedule runs the job with the values of the backfill. From `recorded_since_ms` on, each due time
 * without a run is in a stored range. */
must_use enum status forgotten_times_init(struct forgotten_times *ret, struct timetable *timetable, bool is_scheduled,
                                          int64_t recorded_since_ms, struct error *err);

struct forgotten_work {
    struct work_key key;
    struct bytes params; /* with the defaults; not borrowed from the view */
    bool has_failed;     /* the history has its scheduled run, which has not succeeded */
};
/* For work that has no success in the history, in the order of due times. */
must_use enum status forgotten_times_judge(struct forgotten_times *times, const struct forgotten_work *work,
                                           bool *ret_is_done, struct error *err);
void forgotten_times_warn(const struct forgotten_times *times, struct warnings *warnings); /* accepts zeroed times */

#endif
