/* A backfill leaves out the due times that have succeeded. This judges those whose runs retention has deleted.
 * Programs for 0.4.0 expect no refusal, so a backfill is refused only if the state shows that it may repeat work, and
 * not which work. The thread pool. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_FORGOTTEN_H
#define CHRONOS_NODE_VIEWS_RETRY_FORGOTTEN_H

#include "lib/base/messages/warnings.h"
#include "node/views/timetable.h"
#include "state/problems/identity.h"
#include "state/retention/history.h"

struct forgotten_span {
    int64_t count, first_ms, last_ms;
};
struct forgotten_times {
    struct timetable *timetable; /* borrowed */
    struct history_row history;
    int64_t scheduled_until_ms; /* the history has all runs of the schedule from this time on */
    int64_t recorded_since_ms;  /* from this time on, each due time without a run is in a stored range */
    int64_t settled_since_ms;   /* from this time on, a run of the schedule was the whole work of the backfill */
    struct forgotten_span settled, unknown;
};
/* `is_scheduled`: the schedule runs the job with the values of the backfill. */
must_use enum status forgotten_times_init(struct forgotten_times *ret, struct timetable *timetable, bool is_scheduled,
                                          int64_t recorded_since_ms, struct error *err);
/* For work that has no success in the history, in the order of due times. `has_run`: the history has another result of
 * it. *ret_is_settled: it had a run that has left no problem; never with `each`. CONFLICT with a message. */
must_use enum status forgotten_times_judge(struct forgotten_times *times, const struct work_key *work, bool has_run,
                                           bool *ret_is_settled, struct error *err);
void forgotten_times_warn(const struct forgotten_times *times, struct warnings *warnings); /* accepts zeroed times */

#endif
