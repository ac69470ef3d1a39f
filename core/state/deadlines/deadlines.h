/* Deadlines (feature level 3), in the table `links`. Conventions: state/state.h.
 *
 * Apply writes a row when a round begins. It knows no time zone and no clock, so the leader judges the open rows
 * (outlook.h), and records each change with the command DEADLINE. A row stays as long as its round.
 *
 *   deadlines_table         id of a round, serial of the job that has the deadline
 *   deadline_alarms_table   serial: a copy of the job's newest row that was at risk or missed, until a later one is met
 *   deadline_steps_table    serial of a job that has a deadline and parents; the row is empty */
#ifndef CHRONOS_STATE_DEADLINES_DEADLINES_H
#define CHRONOS_STATE_DEADLINES_DEADLINES_H

#include "state/state.h"

/* job_rules.deadline for a time of day, and back. */
static inline int64_t deadline_of_minute(int64_t minute)
{
    return -1 - minute;
}
static inline int64_t deadline_minute(int64_t deadline)
{
    return -1 - deadline;
}

/* Stored: only append. The first two are open. VOID is only in commands: the deadline does not count. */
enum deadline_state { DEADLINE_ON_TIME, DEADLINE_AT_RISK, DEADLINE_MISSED, DEADLINE_MET, DEADLINE_VOID };

struct deadline_row {
    int64_t due_ms;                     /* scheduled time of the round */
    int64_t at_ms;                      /* 0: a time of day that the leader has not computed yet */
    int64_t state;                      /* AT_RISK stays once it was reported; readers judge again */
    int64_t done_ms;                    /* of MET */
    struct id round;                    /* only in an alarm, as the next two */
    int64_t risk_told_ms, miss_told_ms; /* `at_ms` of the newest event that was no repeat; a miss counts for both */
};

struct deadline_key {
    struct id round; /* zero in the keys that have only a serial */
    uint64_t serial;
};

/* `table` is one of the three. Only the keys of deadlines_table have a round. */
struct row_table;
struct row_key deadline_row_key(const struct row_table *table, const struct deadline_key *key);
must_use enum status state_get_deadline(struct state_view *view, const struct row_table *table,
                                        const struct deadline_key *key, struct deadline_row *ret,
                                        struct error *err); /* NOT_FOUND */
/* Moves *key to the next row of this kind; start with zeros. NOT_FOUND: there is none. */
must_use enum status state_next_deadline(struct state_view *view, const struct row_table *table,
                                         struct deadline_key *key, struct deadline_row *ret, struct error *err);

/* DEADLINE: an item is void if its row is not open. AT_RISK and MISSED each add an event, once for a row.
 * While a job meets no deadline, those within DEADLINE_REPEAT_MS of one that was told are repeats. */
enum { DEADLINE_REPEAT_MS = 12 * 3600 * 1000 };
struct deadline_note {
    struct deadline_key key;
    enum deadline_state state;
    int64_t at_ms, done_ms;
    char why[ERROR_TEXT_SIZE]; /* for the event */
};
void deadline_notes_encode(const struct deadline_note *items, uint32_t count, struct buffer *out);

#endif
