/* The due times of a problem of the kind TIMES. A range stores only its ends, so the job's timetable gives the times
 * between them. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_RETRY_DUE_TIMES_H
#define CHRONOS_NODE_VIEWS_RETRY_DUE_TIMES_H

#include "node/views/timetable.h"
#include "state/problems/identity.h"

/* Opens the timetable that the range comes from: that of its own job, or of the job that has blocked it. */
must_use enum status range_timetable_open(struct timetable *ret, struct state_view *view, uint64_t serial,
                                          const struct problem_time *range, struct zone_loader zones,
                                          struct error *err);
/* The due time after `due_ms`, and at most `last_ms`. */
int64_t range_next_time(struct timetable *timetable, int64_t due_ms, int64_t last_ms);

/* OK: the problem has this due time. Otherwise CONFLICT or NOT_FOUND with a message. */
must_use enum status problem_check_time(struct state_view *view, const struct problem *problem, int64_t due_ms,
                                        struct zone_loader zones, struct error *err);
/* Writes the member `due_times` with the oldest ones. */
must_use enum status problem_write_times(struct state_view *view, const struct problem *problem, struct json_writer *w,
                                         struct error *err);

#endif
