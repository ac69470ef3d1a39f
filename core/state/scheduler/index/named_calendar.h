/* A value of the scheduler's map `calendars`. */
#ifndef CHRONOS_STATE_SCHEDULER_INDEX_NAMED_CALENDAR_H
#define CHRONOS_STATE_SCHEDULER_INDEX_NAMED_CALENDAR_H

#include "lib/base/limits.h"
#include "lib/schedule/calendar.h"
#include "lib/schedule/calendar_end.h"

/* Who learns of a calendar's end. Positions are those in the scheduler's `notifiers` and `teams`. */
struct calendar_audience {
    bool has_job;
    bool notifiers[NOTIFIERS_MAX], teams[TEAMS_MAX];
};

struct named_calendar {
    struct calendar *calendar;
    struct calendar_end end;
    struct calendar_audience warned; /* during calendar_warnings_search: by the jobs that it has read so far */
    char name[];
};

struct scheduler;
struct job;
/* Whether the job's calendars allow this due time or a later one. Pauses do not count. */
bool job_has_allowed_time(struct scheduler *s, struct job *job, int64_t due_time_ms);
/* The same, and moves *due_time_ms to that time. */
bool job_skip_excluded(struct scheduler *s, struct job *job, int64_t *due_time_ms);

#endif
