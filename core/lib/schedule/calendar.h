/* Calendars: sets of instants that jobs exclude, or are restricted to. Days and hours count on a local clock.
 *
 * Pure and immutable after parsing: any thread may read one. */
#ifndef CHRONOS_LIB_SCHEDULE_CALENDAR_H
#define CHRONOS_LIB_SCHEDULE_CALENDAR_H

#include <cjson/cJSON.h>

#include "lib/schedule/schedule.h"

struct calendar;

/* An object with `days`, `weekly` and `periods` (docs/reference/api.md, "Ranges in calendars"); other members are the
 * caller's to check. INVALID: err->field is the JSON pointer of what is wrong. `zone` is borrowed; NULL: each job's
 * own. */
must_use enum status calendar_parse(const cJSON *document, const struct zone *zone, struct calendar **ret,
                                    struct error *err);
/* The rules of its zone have changed. */
void calendar_rezone(struct calendar *calendar, const struct zone *before, const struct zone *after);
void calendar_free(struct calendar *calendar); /* accepts NULL */

/* Whether the instant is inside. The answer stays the same until *ret_until_ms, which is later than at_ms, but may be
 * earlier than the next change. `job_zone` counts where the calendar has no zone of its own. */
bool calendar_contains(const struct calendar *calendar, const struct zone *job_zone, int64_t at_ms,
                       int64_t *ret_until_ms);

/* Which due times of a schedule a job takes: none of `exclude` contains them, and, where there are any, one of `only`
 * does. Borrowed. */
struct calendar_rules {
    const struct calendar *const *exclude, *const *only;
    uint32_t exclude_count, only_count;
};
/* -1: taken. Else the index of the calendar that decides: of `exclude`, or exclude_count plus that of the first of
 * `only`. */
int calendar_rules_refuse(const struct calendar_rules *rules, const struct zone *job_zone, int64_t at_ms,
                          int64_t *ret_until_ms);

/* Whether an entry with hours can hold back a start: a weekly one that is no whole day, or a period. */
bool calendar_rules_have_hours(const struct calendar_rules *rules);
/* Whether such entries hold back, at at_ms, the start of a run for this due time. Entries of whole days judge only the
 * due time: those of `exclude` hold nothing, and a due time in one of `only` may start outside the hours of `only`.
 *
 * True: *ret_until_ms is the first allowed instant, or INT64_MAX if none is found within SCHEDULE_YEARS_MAX years or
 * DUE_TIME_SEARCH_STEPS_MAX steps. False: no hold begins before *ret_until_ms. */
bool calendar_rules_hold(const struct calendar_rules *rules, const struct zone *job_zone, int64_t due_time_ms,
                         int64_t at_ms, int64_t *ret_until_ms);

/* Sets the first time of @after: its duration after from_ms, or start_ms if that is after from_ms. If the rules refuse
 * that time, it is the next instant that they allow, because fixed steps could miss the allowed hours for ever. No
 * other thread may read the schedule during the call. */
void schedule_count_from(struct schedule *schedule, int64_t from_ms, int64_t start_ms,
                         const struct calendar_rules *rules);

enum due_time_search {
    DUE_TIME_FOUND,
    DUE_TIME_NONE,    /* within SCHEDULE_YEARS_MAX years of the first due time */
    DUE_TIME_UNKNOWN, /* the cursor has reached DUE_TIME_SEARCH_STEPS_MAX */
};
/* The first due time after from_ms that the rules allow; it skips refused periods in one step. Without one,
 * *ret_ms tells how far the search came. */
enum due_time_search schedule_search_allowed(struct schedule_cursor *cursor, const struct calendar_rules *rules,
                                             int64_t from_ms, int64_t *ret_ms);
/* The same for the check of a job, which must not refuse what it cannot disprove. False: DUE_TIME_NONE. Otherwise no
 * due time before *ret_ms is allowed. */
bool schedule_next_allowed(const struct schedule *schedule, const struct calendar_rules *rules, int64_t from_ms,
                           int64_t *ret_ms);
/* Finds the last due time before before_ms that the rules allow, as schedule_previous does. */
bool schedule_previous_allowed(const struct schedule *schedule, const struct calendar_rules *rules, int64_t before_ms,
                               int64_t *ret_ms);

#endif
