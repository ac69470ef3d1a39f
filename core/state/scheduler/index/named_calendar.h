/* A value of the scheduler's map `calendars`. */
#ifndef CHRONOS_STATE_SCHEDULER_INDEX_NAMED_CALENDAR_H
#define CHRONOS_STATE_SCHEDULER_INDEX_NAMED_CALENDAR_H

#include "lib/schedule/calendar.h"
#include "lib/schedule/calendar_end.h"

struct named_calendar {
    struct calendar *calendar;
    struct calendar_end end;
    /* During calendar_warnings_search: the serial of the job that is to have the warning about the end, or 0. */
    uint64_t carrier;
    int carrier_rank;
    char name[];
};

struct scheduler;
struct job;
/* Whether the job's calendars allow this due time or a later one. Pauses do not count. */
bool job_has_allowed_time(struct scheduler *s, struct job *job, int64_t due_time_ms);

#endif
