/* `on_excluded`: a due time that the job's calendars refuse moves to the next or the previous allowed day, and keeps
 * its local time of day. Pure.
 *
 * The moves are part of the compiled schedule, so schedule_next and all functions that build on it return the moved
 * times. The times without moves are called original. A time without an allowed day within MOVE_DAYS_MAX stays where it
 * is, and the calendars then refuse it as usual. A business day (business_days.h) is an original time, too. */
#ifndef CHRONOS_LIB_SCHEDULE_MOVES_H
#define CHRONOS_LIB_SCHEDULE_MOVES_H

#include "lib/schedule/business_days.h"
#include "lib/schedule/calendar.h"
#include "lib/schedule/move_marks.h"

enum {
    MOVE_DAYS_MAX = 31,
    MOVED_TIMES_PER_DAY_MAX = 24, /* each search reads the original times of up to two months */
};

/* Whether the schedule has fixed times, and at most MOVED_TIMES_PER_DAY_MAX of them in a day. */
bool schedule_can_move(const struct schedule *schedule);

/* Makes the due times move, and may replace *schedule, which must be in no pool. It copies the lists of `rules`, and
 * borrows their calendars. It does nothing for ON_EXCLUDED_SKIP without business days, or without schedule_can_move.
 * A further call replaces the calendars and cannot fail. False: out of memory, and *schedule is unchanged. */
must_use bool schedule_set_moves(struct schedule **schedule, enum on_excluded direction,
                                 const struct calendar_rules *rules);
bool schedule_has_moves(const struct schedule *schedule);

/* With marks, no original time is due twice or never, whatever the calendars were before. A decided time is not due
 * after marks->at_ms. An undecided one that would be due before then gets the first allowed day afterwards. Does
 * nothing for a schedule without moves. */
void schedule_set_move_marks(struct schedule *schedule, const struct move_marks *marks);
/* Returns the marks after all due times up to mark_ms are decided. The schedule has moves. */
struct move_marks schedule_move_marks_at(const struct schedule *schedule, int64_t mark_ms);

/* Returns the original time that has moved to this due time, the nearest of several. 0: the due time is an original one
 * itself, or nothing has moved there. */
int64_t schedule_moved_from(const struct schedule *schedule, int64_t due_time_ms);
/* Finds the first original time in [from_ms, until_ms) that has moved, and its due time. That is 0 if the time was
 * decided on another day before the calendars changed. False: there is none. */
bool schedule_find_move(const struct schedule *schedule, int64_t from_ms, int64_t until_ms, int64_t *ret_original_ms,
                        int64_t *ret_due_time_ms);

/* Iterates over the original times that get no due time of their own, because they move onto that of another one. Set
 * the first two members, and zero the others. */
struct merged_times {
    int64_t after_ms, until_ms;       /* the due times lie in (after_ms, until_ms] */
    int64_t original_ms, due_time_ms; /* of the present one */
    int64_t key_ms, last_ms;          /* private */
};
/* False: there is no further one. */
bool schedule_next_merged(const struct schedule *schedule, struct merged_times *times);

struct lost_month {
    int64_t due_time_ms;
    enum on_excluded direction; /* that keeps the run in its month */
};
/* Finds the first original time in (from_ms, until_ms) that is the only one of its month, that `rules` refuse, and that
 * a move would keep. False: there is none. */
bool schedule_find_lost_month(const struct schedule *schedule, const struct calendar_rules *rules, int64_t from_ms,
                              int64_t until_ms, struct lost_month *ret);

#endif
