/* The compiled schedule, shared by the files of this module. */
#ifndef CHRONOS_LIB_SCHEDULE_SCHEDULE_INTERNAL_H
#define CHRONOS_LIB_SCHEDULE_SCHEDULE_INTERNAL_H

#include <assert.h>

#include "lib/schedule/schedule.h"

enum member_kind { MEMBER_CRON, MEMBER_EVERY, MEMBER_AT, MEMBER_MANUAL, MEMBER_REPEAT, MEMBER_AFTER };

enum {
    CRON_SECONDS_GIVEN = 1,   /* the text has six fields */
    CRON_MINUTE_INTERVAL = 2, /* the field has a "*" or a step */
    CRON_HOUR_INTERVAL = 4,
    CRON_DAYS_EITHER = 8,    /* day-of-month or day-of-week must match, not both */
    CRON_PICKED = 16,        /* a field contains H */
    CRON_BUSINESS_DAYS = 32, /* `days` and `days_from_last` count business days: nB, LB-n */
};

enum field_index { FIELD_SECOND, FIELD_MINUTE, FIELD_HOUR, FIELD_DAY, FIELD_MONTH, FIELD_WEEKDAY, FIELD_COUNT };

enum { WEEKDAYS_ALL = 0x7f };
#define CRON_DAYS_ALL UINT32_C(0xfffffffe)
#define CRON_SIXTY_ALL ((UINT64_C(1) << 60) - 1)
#define CRON_HOURS_ALL ((UINT32_C(1) << 24) - 1)
#define CRON_MONTHS_ALL 0x1ffe

/* Sets of field values as bits. A day field without restriction has all bits set. */
struct cron {
    uint8_t kind; /* enum member_kind; first in every member */
    uint8_t flags;
    uint8_t weekdays;                   /* bit 0 is Sunday */
    uint8_t uneven;                     /* bits of enum field_index: fields whose step does not divide their range */
    uint16_t months;                    /* bits 1 to 12 */
    uint8_t stepped_weekday, week_step; /* of a form such as FRI/2, for advice; otherwise 0 */
    uint32_t hours;                     /* bits 0 to 23 */
    uint32_t days;                      /* bits 1 to 31 */
    uint32_t days_from_last;            /* bit n: L-n; bit 0: L */
    uint32_t nearest_weekdays;          /* bit n: nW; bit 0: LW */
    uint64_t seconds, minutes;          /* bits 0 to 59 */
    uint64_t nth_weekdays;              /* bit (k - 1) * 7 + weekday: n#k; k of 6 is nL */
};

/* Also of @after. */
struct every {
    uint8_t kind;
    int64_t interval_ms, anchor_ms;
};

struct at {
    uint8_t kind;
    int64_t at_ms;
};

/* ISO 8601: due time k, from 0, is the start plus k periods. Months and days count on the local clock, the rest is
 * elapsed time. */
struct repeat {
    uint8_t kind;
    uint32_t count; /* due times; 0: no end */
    int32_t months, days;
    int64_t elapsed_ms, start_ms;
};

struct manual {
    uint8_t kind;
    bool is_reboot;
    int64_t delay_ms; /* after the boot */
};

union member {
    uint8_t kind;
    struct manual manual;
    struct cron cron;
    struct every every;
    struct at at;
    struct repeat repeat;
};

struct schedule {
    const struct zone *zone;
    uint8_t count;
    uint8_t dst_gap, dst_overlap; /* enums of the same name */
    bool has_moves;               /* moves.c keeps its data behind the members */
    uint32_t references;          /* by schedule_pool_keep; 0: it is in no pool */
    union member members[];
};
/* With 100,000 jobs, memory matters: one cron expression takes 64 bytes. */
static_assert(sizeof(struct schedule) + sizeof(union member) <= 64, "a compiled schedule stays small");

/* All times are in the years 1 to 9999, so that no sum overflows. */
#define INSTANT_MS_MIN INT64_C(-62135596800000)
#define INSTANT_MS_MAX INT64_C(253402300799999)

/* schedule_parse.c: one text. `zone` NULL: the caller needs no start of a repeating interval. */
must_use enum status schedule_parse_member(const char *text, const struct zone *zone, int64_t anchor_ms,
                                           struct schedule_options options, union member *ret, struct error *err);
/* schedule.c: the first time of one member after from_ms. */
bool schedule_member_next(const struct schedule *schedule, const union member *member, int64_t from_ms,
                          int64_t *ret_ms);

/* business_days.c: each due time on a business day has a key, which is an original time for moves.c. */
enum { BUSINESS_DAYS_MAX = 28 }; /* so each month has each key */
struct business_day {
    int64_t at_ms;
    bool is_missing; /* the month has too few business days, and `at_ms` is on the day on which the count ends */
    bool is_skipped; /* by dst_gap */
};
struct calendar_rules;
static inline bool member_has_business_days(const union member *member)
{
    return member->kind == MEMBER_CRON && (member->cron.flags & CRON_BUSINESS_DAYS) != 0;
}
bool business_next_key(const struct cron *cron, int64_t from_ms, int64_t *ret_ms);
bool business_is_key(const struct schedule *schedule, int64_t at_ms);
struct business_day business_day_of_key(const struct schedule *schedule, const struct calendar_rules *rules,
                                        int64_t key_ms);
/* Whether the expression names the day of this local second. */
bool business_has_day(const struct schedule *schedule, const struct calendar_rules *rules, const struct cron *cron,
                      int64_t local_s);
/* business_advice.c: sets an error with the expression, if a text that is no schedule asks for a business day. */
bool business_suggest(const char *text, size_t size, struct error *err);
/* calendar.c: whether the day of this instant is a business day. */
bool calendar_rules_have_business_day(const struct calendar_rules *rules, const struct zone *job_zone, int64_t at_ms);

/* week_advice.c: whether a text that is no schedule seems to ask for every second week, or the like. */
bool text_means_weeks(const char *text, size_t size);

/* cron_parse.c: the 5 or 6 fields. */
must_use enum status cron_parse(const char *text, size_t size, enum day_match day_match, const struct id *job,
                                struct cron *ret, struct error *err);

/* Days of the week alone, as in the last field of a cron expression: "MON-FRI", "SAT,SUN". Bit 0 is Sunday. */
must_use enum status weekdays_parse(const char *text, size_t size, uint8_t *ret, struct error *err);
/* INVALID: names the first character that is neither printable ASCII nor a tab, and what to write instead. */
must_use enum status characters_check(const char *text, size_t size, struct error *err);

/* repeat.c: R5/2027-01-01T00:00:00Z/PT1H */
must_use enum status repeat_parse(const char *text, size_t size, const struct zone *zone, struct repeat *ret,
                                  struct error *err);
bool repeat_next(const struct schedule *schedule, const struct repeat *repeat, int64_t from_ms, int64_t *ret_ms);
void repeat_describe(const struct repeat *repeat, struct buffer *out);

/* cron_match.c: the calendar without a zone. The first matching local second in [from_s, end_s). */
bool cron_next_local(const struct cron *cron, int64_t from_s, int64_t end_s, int64_t *ret_s);
/* The days of a month that match, as bits 1 to 31; first_weekday is the weekday of day 1. */
uint32_t cron_month_days(const struct cron *cron, int month_length, int first_weekday);
int month_length(int64_t year, int month);

/* With `*` or a step in minute or hour, the job runs whenever the local clock shows a match; dst_gap and dst_overlap
 * have no effect. */
static inline bool cron_is_interval(const struct cron *cron)
{
    return (cron->flags & (CRON_MINUTE_INTERVAL | CRON_HOUR_INTERVAL)) != 0;
}

/* schedule.c: schedule_next without the moves of moves.h, and with the keys of business days. */
bool schedule_next_original(const struct schedule *schedule, int64_t from_ms, int64_t *ret_ms);
/* moves.c: schedule_next with them. Adds its work to *steps, as in struct schedule_cursor. */
bool schedule_next_moved(const struct schedule *schedule, int64_t from_ms, int64_t *ret_ms, uint64_t *steps);
/* moves.c: the calendars of a schedule that has moves. */
const struct calendar_rules *schedule_calendars(const struct schedule *schedule);

/* schedule.c: the same second, eight calendar years later. */
int64_t schedule_horizon(int64_t local_s);

/* User text for a message: printable ASCII, at most 32 characters. */
enum { QUOTED_SIZE = 36 };
const char *quoted(const char *text, size_t size, char out[QUOTED_SIZE]);

static inline char ascii_upper(char c)
{
    return c >= 'a' && c <= 'z' ? (char)(c - 'a' + 'A') : c;
}
bool text_is(const char *text, size_t size, const char *upper_case); /* compares ASCII text, ignoring case */

#endif
