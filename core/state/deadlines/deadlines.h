/* Deadlines (feature level 3), in the table `links`. Conventions: state/state.h.
 *
 * Apply writes a row when a round begins. It knows no time zone and no clock, so the leader judges the open rows
 * (outlook.h), and records each change with the command DEADLINE. A row stays as long as its round.
 *
 *   deadlines_table         id of a round, serial of the job that has the deadline
 *   deadline_alarms_table   serial: a copy of the job's newest row that was at risk or missed, until a later one is
 * met. Level 4 has problems for these (problems.c), and adds only a row whose work was done late deadline_steps_table
 * serial of a job that has a deadline and parents; the row is empty */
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
    int64_t state;                      /* readers judge an open one again. At level 3 AT_RISK stays */
    int64_t done_ms;                    /* of MET; at level 4 also of MISSED, once the work is done */
    struct id round;                    /* only in an alarm, as the next two */
    int64_t risk_told_ms, miss_told_ms; /* `at_ms` of the newest event that was no repeat; a miss counts for both */
    /* Feature level 4: */
    int64_t is_owed;     /* 1: it is MISSED, and its problem stays until the leader sees that the work is done */
    int64_t missed_for;  /* enum reason: why its due time has no run, and so no round; NONE: it has one */
    int64_t set_of, set; /* the round is for a set of this job, with this values_key; 0: it is not */
    int64_t is_listed;   /* level 10: 1: a pause has skipped its due time, which has become a problem with the miss */
};
/* The leader judges these rows. */
static inline bool deadline_is_watched(const struct deadline_row *row)
{
    return row->state < DEADLINE_MISSED || row->is_owed;
}
/* `count` of a CHANGE_DEADLINE. */
enum deadline_change { DEADLINE_CLOSED, DEADLINE_OPENED };

/* Bits of `variant` in the key of a problem. Of its rounds, a problem names the newest. */
enum { DEADLINE_PROBLEM_IS_MISSED = 1, DEADLINE_PROBLEM_OF_CALLS = 2 };

struct deadline_key {
    struct id round; /* zero in the keys that have only a serial */
    uint64_t serial;
};

/* The key for a due time without a run. */
struct deadline_key deadline_key_of_time(uint64_t serial, int64_t due_ms, uint64_t set);

/* `table` is one of the three. Only the keys of deadlines_table have a round. */
struct row_table;
struct row_key deadline_row_key(const struct row_table *table, const struct deadline_key *key);
must_use enum status state_get_deadline(struct state_view *view, const struct row_table *table,
                                        const struct deadline_key *key, struct deadline_row *ret,
                                        struct error *err); /* NOT_FOUND */
/* Moves *key to the next row of this kind; start with zeros. NOT_FOUND: there is none. */
must_use enum status state_next_deadline(struct state_view *view, const struct row_table *table,
                                         struct deadline_key *key, struct deadline_row *ret, struct error *err);

/* DEADLINE: an item is void if its row is not watched. AT_RISK and MISSED each add an event, once for a row.
 * While a job meets no deadline, those within DEADLINE_REPEAT_MS of one that was told are repeats. */
enum { DEADLINE_REPEAT_MS = 12 * 3600 * 1000 };
struct deadline_note {
    struct deadline_key key;
    enum deadline_state state;
    int64_t at_ms, done_ms;
    char why[ERROR_TEXT_SIZE]; /* for the event */
    /* Feature level 4: */
    uint64_t culprit;       /* the job whose step has ended without a success; 0: none */
    int64_t stopped_due_ms; /* not 0: the job has disabled itself, so the note creates the row for this due time */
};
enum { DEADLINE_NOTE_IS_LONG = 128 }; /* a bit in the encoded state: the two members of level 4 follow */
void deadline_notes_encode(const struct deadline_note *items, uint32_t count, struct buffer *out);

#endif
