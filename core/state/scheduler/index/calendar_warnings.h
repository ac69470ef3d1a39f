/* Finds the early warnings about calendars (feature level 9):
 *
 *   EARLY_WARNING_CALENDAR  A calendar is near its last date. The warning is stored at one of the jobs that use it, so
 *                           that the calendar causes one message.
 *   EARLY_WARNING_ENDED     `only` leaves a job no due time. It sends no message, because the first kind has done so.
 */
#ifndef CHRONOS_STATE_SCHEDULER_INDEX_CALENDAR_WARNINGS_H
#define CHRONOS_STATE_SCHEDULER_INDEX_CALENDAR_WARNINGS_H

#include "state/preflight/preflight.h"
#include "state/scheduler/scheduler.h"

enum { CALENDAR_WARNING_CHANGES_MAX = 100 }; /* of one search; the next one finds the rest */

struct calendar_warning_search {
    struct state_view *view;
    int64_t now_ms;
    /* Gets each warning that differs from the state. An empty cause ends it. */
    void (*propose)(void *arg, uint64_t job, const struct early_warning *warning);
    void *arg;

    /* Results; start with zeros. */
    uint32_t change_count;
    uint32_t job_count; /* with calendars; it measures the work */
};

must_use enum status calendar_warnings_search(struct scheduler *s, struct calendar_warning_search *search,
                                              struct error *err);

#endif
