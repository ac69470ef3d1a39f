/* The types of lib/schedule/moves.h that rows and commands store. */
#ifndef CHRONOS_LIB_SCHEDULE_MOVE_MARKS_H
#define CHRONOS_LIB_SCHEDULE_MOVE_MARKS_H

#include <stdint.h>

/* The values are stored. */
enum on_excluded { ON_EXCLUDED_SKIP, ON_EXCLUDED_NEXT, ON_EXCLUDED_PREVIOUS };

enum { MOVE_BOUNDS_MAX = 9 };

/* Which original times of a job were decided when its mark was `at_ms`. The mark alone cannot say that, because an edit
 * of a calendar can move a due time across it.
 *
 * The bounds ascend, and unused ones are 0. Times up to the first bound are decided, those up to the second are not,
 * and so on; times after the last bound are not decided. Without bounds nothing is known, and only the mark counts. */
struct move_marks {
    int64_t at_ms;
    int64_t bounds_ms[MOVE_BOUNDS_MAX];
};

#endif
