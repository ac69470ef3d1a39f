/* What `on_excluded` adds to a backfill. An edit of a calendar changes the job's past due times too. So a backfill
 * stores its due times, and recognises earlier work by the original time. */
#ifndef CHRONOS_NODE_VIEWS_BACKFILL_MOVED_TIMES_H
#define CHRONOS_NODE_VIEWS_BACKFILL_MOVED_TIMES_H

#include "node/views/timetable.h"
#include "state/runs/backfill_times.h"

enum { BACKFILL_MOVED_TIMES_MAX = 5000 }; /* the row has them all, and is written for each run */

/* Prepares the job's schedule for a backfill up to `to_ms`. Otherwise it lacks a missed time that an edit has moved
 * to a day after the job's last decision. */
void moved_times_prepare(const struct timetable *timetable, struct schedule *schedule, int64_t to_ms);

/* Appends the due time to `times` of a new backfill, if the schedule has moves. INVALID: there are too many. */
must_use enum status moved_times_add(struct buffer *times, const struct schedule *schedule, int64_t due_ms,
                                     struct error *err);

/* Returns the due time that the work of a run or of a stored backfill has with today's calendars. */
int64_t moved_times_current(const struct schedule *schedule, struct backfill_time time);
int64_t moved_times_current_of_ended(const struct schedule *schedule, const struct execution_row *run);

/* Sets *due_ms, which holds the due time before it, to the one at this position of an active backfill. `era` has the
 * backfill's schedule, and `schedule` is that of the job. False: the backfill has no further due time. */
bool moved_times_next_planned(const struct backfill_row *row, const struct era *era, const struct schedule *schedule,
                              int64_t position, int64_t *due_ms);

#endif
