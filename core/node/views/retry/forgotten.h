/* A backfill leaves out the due times that have succeeded. This finds those for which retention has deleted the
 * evidence, so that the backfill does not guess. The thread pool. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_FORGOTTEN_H
#define CHRONOS_NODE_VIEWS_RETRY_FORGOTTEN_H

#include "node/views/timetable.h"
#include "state/problems/identity.h"

struct forgotten_times {
    struct timetable *timetable;          /* borrowed */
    int64_t scheduled_until_ms;           /* the history has all runs of the schedule from this time on */
    int64_t filled_from_ms, filled_to_ms; /* as in struct history_row */
};
/* `is_scheduled`: the schedule runs the job with the values of the backfill. */
must_use enum status forgotten_times_init(struct forgotten_times *ret, struct timetable *timetable, bool is_scheduled,
                                          struct error *err);
/* For work that has no success in the history. CONFLICT with a message: it may have had one. */
must_use enum status forgotten_times_check(const struct forgotten_times *times, const struct work_key *work,
                                           struct error *err);

#endif
