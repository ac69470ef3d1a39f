/* When a job was, is and will be due, by each of its versions that the state keeps.
 *
 * It reads the state alone and loads time zones itself, so that requests about thousands of due times leave the event
 * loop free. Any thread; a timetable belongs to one. */
#ifndef CHRONOS_NODE_VIEWS_TIMETABLE_H
#define CHRONOS_NODE_VIEWS_TIMETABLE_H

#include <cjson/cJSON.h>

#include "lib/schedule/moves.h"
#include "state/state.h"

/* A version while it was in force. */
struct era {
    int64_t from_ms, until_ms; /* [from, until); INT64_MAX: it is the newest */
    uint32_t version;
    bool is_enabled;
    enum disabled_reason disabled_reason;
    int64_t disabled_ms; /* the job disabled itself then; 0: it did not */
    char updated_by[PRINCIPAL_TEXT_SIZE];
    cJSON *document;
    /* After era_compile: */
    struct schedule *schedule;
    struct era_calendars *moved_by; /* `schedule` borrows them for `on_excluded`; NULL: no time moves */
    int64_t start_ms, end_ms;       /* due times lie in [start, end); 0: no bound */
};

enum { ERA_CALENDARS_MAX = 2 * JOB_CALENDARS_MAX };
struct timetable {
    struct state_view *view; /* borrowed */
    struct zone_table *zones;
    struct job_row job;
    struct job_spec spec; /* the newest */
    struct job_marks marks;
    uint32_t era_count; /* at least 1; the oldest first */
    struct era *eras;
};

/* NOT_FOUND with a message. */
must_use enum status timetable_open(struct timetable *ret, struct state_view *view, struct bytes job,
                                    struct zone_loader zones, struct error *err);
void timetable_close(struct timetable *timetable); /* accepts a zeroed one */

/* The version in force at that time. NULL: the job was not there yet, or the version is gone. */
struct era *timetable_era(struct timetable *timetable, int64_t at_ms);
/* The version whose due times the backfill runs. */
struct era *timetable_era_of_backfill(const struct timetable *timetable, const struct backfill_row *row);
/* INVALID: this node cannot read the schedule or its time zone. */
must_use enum status era_compile(struct timetable *timetable, struct era *era, struct error *err);
/* The first due time after from_ms, whatever calendars and pauses say. The era is compiled. */
bool era_next(const struct era *era, int64_t from_ms, int64_t *ret_ms);

/* The nearest due time before and after an instant, each by the version that was in force then. False: there is none.
 */
bool timetable_before(struct timetable *timetable, int64_t at_ms, int64_t *ret_ms);
bool timetable_after(struct timetable *timetable, int64_t at_ms, int64_t *ret_ms);

/* The calendars of a version, as they are now. */
struct era_calendars {
    struct calendar *calendars[ERA_CALENDARS_MAX];
    const char *names[ERA_CALENDARS_MAX]; /* borrowed from the era's document */
    struct calendar_rules rules;
    const struct zone *zone;
};
must_use enum status era_calendars_open(struct timetable *timetable, const struct era *era, struct era_calendars *ret,
                                        struct error *err);
void era_calendars_close(struct era_calendars *calendars);
/* The name of the calendar that leaves the instant out; for `only`, of the first one. NULL: none does. */
const char *era_calendars_refuse(const struct era_calendars *calendars, int64_t at_ms);

#endif
