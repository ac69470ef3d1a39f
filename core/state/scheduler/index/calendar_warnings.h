/* Finds the early warnings about calendars:
 *
 *   EARLY_WARNING_CALENDAR  A calendar is near its last date. The warning is stored at just enough of its jobs to
 *                           reach each of their notifiers and teams. A notifier sends it once
 *                           (state/preflight/calendar_alerts.h).
 *   EARLY_WARNING_ENDED     `only` leaves a job no due time. It sends no message, because the first kind has done so.
 */
#ifndef CHRONOS_STATE_SCHEDULER_INDEX_CALENDAR_WARNINGS_H
#define CHRONOS_STATE_SCHEDULER_INDEX_CALENDAR_WARNINGS_H

#include "state/preflight/preflight.h"
#include "state/scheduler/scheduler.h"

/* A search reads no further job after so many changes or so much work. The next search continues there. */
enum { CALENDAR_WARNING_CHANGES_MAX = 100, CALENDAR_WARNING_WORK_MAX = 2000 };

struct calendar_warning_search {
    struct state_view *view;
    int64_t now_ms;
    void (*propose)(void *arg, struct bytes command); /* for each difference from the state */
    void *arg;
    uint32_t job_cursor; /* as the previous search has left it, or 0 */

    /* Results; start with zeros. */
    uint32_t change_count;
    uint32_t work; /* jobs with calendars, and their comparisons with notifiers */
};

must_use enum status calendar_warnings_search(struct scheduler *s, struct calendar_warning_search *search,
                                              struct error *err);

#endif
