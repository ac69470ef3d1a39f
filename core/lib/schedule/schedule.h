/* Computes when a job is due: cron expressions, intervals and single times. Pure functions: no clock, no I/O, no
 * global. docs/guides/schedules.md describes the syntax.
 *
 * A schedule does not change except for its zone and the times of @after, and several threads may read it. Times are
 * int64 milliseconds since 1970 UTC. */
#ifndef CHRONOS_LIB_SCHEDULE_SCHEDULE_H
#define CHRONOS_LIB_SCHEDULE_SCHEDULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/id.h"
#include "lib/base/limits.h"
#include "lib/schedule/zone.h"

/* A fixed local time that the clock skips: run at the first instant after the gap, or not at all. */
enum dst_gap { DST_GAP_FIRE, DST_GAP_SKIP };
/* A fixed local time that the clock shows twice: run the first time, the second, or both. */
enum dst_overlap { DST_OVERLAP_FIRST, DST_OVERLAP_SECOND, DST_OVERLAP_BOTH };
/* How day-of-month and day-of-week combine if both are restricted. ANY (POSIX): one must match; "restricted" is
 * anything but "*" and "?". ALL: both must match. VIXIE: one must match, but both if one of them begins with "*" or
 * "?", as in a star with a step. */
enum day_match { DAY_MATCH_ANY, DAY_MATCH_ALL, DAY_MATCH_VIXIE };

struct schedule_options {
    enum dst_gap dst_gap;
    enum dst_overlap dst_overlap;
    enum day_match day_match;
    const struct id *job; /* for which H picks its values; borrowed for the call; NULL: those of no job */
    bool from_anchor;     /* @every is due at the anchor, too */
    bool allows_reboot;   /* @reboot is valid: for an autonomous job, and for each stored schedule */
};

struct schedule;

/* Parses 1 to JOB_SCHEDULES_MAX texts of at most JOB_SCHEDULE_TEXT_MAX bytes; the schedule is due when any of them
 * is. INVALID: the message names the field and what is allowed ("minute: 61 is out of range 0-59"), after "schedule
 * <n>: " if there are several. The zone is borrowed until schedule_free; @every counts from `anchor_ms`. */
must_use enum status schedule_parse(const char *const *texts, size_t text_count, const struct zone *zone,
                                    struct schedule_options options, int64_t anchor_ms, struct schedule **ret,
                                    struct error *err);
void schedule_free(struct schedule *schedule); /* accepts NULL */
/* The text to store, which nodes of version 0.2 read, too: plain spaces for no-break spaces, and +01:00 for +0100 and
 * +01. False: it is too long. */
must_use bool schedule_text_canonical(const char *text, char out[JOB_SCHEDULE_TEXT_MAX + 1]);

/* The first time after from_ms. False: there is none: @manually, an @at in the past, a cron expression without a
 * match in the next SCHEDULE_YEARS_MAX years (inclusive), or any time after the year 9999. The work is limited for
 * every expression. */
bool schedule_next(const struct schedule *schedule, int64_t from_ms, int64_t *ret_ms);

/* For many times in a row: it remembers the next time of each member, which may be years away. */
struct schedule_cursor {
    const struct schedule *schedule;
    int64_t next_ms[JOB_SCHEDULES_MAX];
    uint64_t steps; /* the work so far: each search of a member is one, and callers add their own */
};
struct schedule_cursor schedule_cursor_of(const struct schedule *schedule);
/* As schedule_next. from_ms must not be earlier than in the call before. */
bool schedule_cursor_next(struct schedule_cursor *cursor, int64_t from_ms, int64_t *ret_ms);

bool schedule_is_manual(const struct schedule *schedule);          /* only @manually and @reboot: never due by time */
bool schedule_has_reboot(const struct schedule *schedule);         /* contains @reboot */
int64_t schedule_reboot_delay_ms(const struct schedule *schedule); /* the longest of `@reboot DELAY`; 0: none */
bool schedule_is_once(const struct schedule *schedule);            /* only @at */
bool schedule_has_end(const struct schedule *schedule);            /* only @at and R<n>/: there is a last due time */
bool schedule_has_picked(const struct schedule *schedule);         /* contains H: each job has its own values */

/* The duration of @after, which is always the only member; 0: another schedule. Its times are those of @every, until
 * schedule_count_from (calendar.h) moves them. Only the first one is certain: the others come if that gets no run. */
int64_t schedule_after_ms(const struct schedule *schedule);

/* The last instant before before_ms, at most SCHEDULE_YEARS_MAX years earlier. False: there is none. */
bool schedule_previous(const struct schedule *schedule, int64_t before_ms, int64_t *ret_ms);

/* What excludes an instant that is not a due time: the field of the member that comes closest to it, in this order.
 * CLOCK: all fields match, but the zone's clock shows this time twice. */
enum schedule_absence {
    ABSENT_MANUAL,
    ABSENT_AFTER,
    ABSENT_INTERVAL,
    ABSENT_MONTH,
    ABSENT_DAY,
    ABSENT_HOUR,
    ABSENT_MINUTE,
    ABSENT_SECOND,
    ABSENT_CLOCK
};
enum schedule_absence schedule_absence(const struct schedule *schedule, int64_t at_ms);

/* Whether a member is due more than once in an hour, or in every hour: @every up to 1h; cron with several minutes or
 * seconds, or with all hours. Days and months do not matter. Also each @after: it has no time that could repeat. */
bool schedule_repeats_hourly(const struct schedule *schedule);
bool schedule_names_hours(const struct schedule *schedule); /* a cron expression of it is due only in some hours */
/* If the anchor of @every is so far after from_ms that the job would not be due for long: an earlier anchor with the
 * same times. INT64_MAX: the schedule's own anchor is fine. */
int64_t schedule_earlier_anchor(const struct schedule *schedule, int64_t from_ms);

/* INVALID: a member has no time after now_ms, such as "0 0 30 2 *" or an @at in the past; the message names the
 * field. Each member must have one, except @manually. */
must_use enum status schedule_check_reachable(const struct schedule *schedule, int64_t now_ms, struct error *err);

/* Appends the schedule in words: "every 15 minutes, Monday to Friday". */
void schedule_describe(const struct schedule *schedule, struct buffer *out);
struct warnings;
/* Warns about valid schedules that are often mistakes. */
void schedule_lint(const struct schedule *schedule, struct warnings *warnings);
/* Advises a repeating interval, beginning after now_ms, for FRI/2 and for @every with whole days. */
void schedule_advise_on_weeks(const struct schedule *schedule, int64_t now_ms, struct warnings *warnings);

/* cron(8) and Kubernetes differ if both day fields are restricted and one begins with "*". If cron has other days
 * for this text than day_match "any", appends a message that says what to write for each meaning. */
void schedule_compare_days(const char *text, struct buffer *out);

const struct zone *schedule_zone(const struct schedule *schedule); /* from schedule_parse or schedule_set_zone */
/* Changes the schedule's zone; no other thread may read the schedule during the call. */
void schedule_set_zone(struct schedule *schedule, const struct zone *zone);
uint32_t schedule_member_count(const struct schedule *schedule);
size_t schedule_memory(const struct schedule *schedule); /* in bytes, without the zone */

/* Keeps equal cron schedules once, for an owner of many. One thread. */
struct schedule_pool {
    struct schedule **slots; /* open addressing, power of two */
    uint32_t *hashes;        /* 0: the slot is empty */
    uint32_t count, capacity;
    uint64_t seed;
};
void schedule_pool_init(struct schedule_pool *pool);
void schedule_pool_deinit(struct schedule_pool *pool); /* frees those that can be shared */
/* Takes the schedule over, and returns it or an equal one. Release it instead of freeing it. schedule_set_zone changes
 * it for all its users: call it for all schedules of the old zone. */
struct schedule *schedule_pool_keep(struct schedule_pool *pool, struct schedule *schedule);
void schedule_pool_unref(struct schedule_pool *pool, struct schedule *schedule); /* accepts NULL */

#endif
