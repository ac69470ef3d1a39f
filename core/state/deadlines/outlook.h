/* When a run or the steps of a round are expected to end, by the usual times of their jobs. Any thread; the work is
 * limited by DEADLINE_STEPS_MAX. Conventions: state/state.h. */
#ifndef CHRONOS_STATE_DEADLINES_OUTLOOK_H
#define CHRONOS_STATE_DEADLINES_OUTLOOK_H

#include "state/deadlines/deadlines.h"
#include "state/tables.h"

enum {
    DEADLINE_STEPS_MAX = 1000,
    OUTLOOK_KNOWN_JOBS = 64,
    APPROVAL_MARGIN_MS = 15 * 60 * 1000, /* a deadline is at risk if a person has less time left to approve a step */
};

/* Set the first three members. The leader also sets the next two. Zero the others. */
struct outlook_reader {
    struct state_view *view;
    struct error *err;
    int64_t now_ms;
    /* Whether a pause covers the job at this time. NULL: the state that the leader has stored for the deadline says
     * whether a pause leaves a step out. */
    bool (*is_paused)(void *arg, uint64_t serial, int64_t at_ms);
    void *arg;
    uint32_t work; /* rows that it has read, roughly */
    struct usual_time {
        uint64_t serial, values;
        uint32_t day;
        int64_t ms;
    } known[OUTLOOK_KNOWN_JOBS];
};

/* The most serious kind among the steps counts. */
enum outlook_kind {
    OUTLOOK_NONE,   /* the round does not get to the job, leaves it out by plan, or is deleted */
    OUTLOOK_DONE,   /* all have succeeded */
    OUTLOOK_OPEN,   /* steps run, or are going to */
    OUTLOOK_BROKEN, /* a step has ended without a success */
};
struct outlook {
    enum outlook_kind kind;
    int64_t end_ms;      /* DONE: the last success. OPEN: the expected end */
    bool is_guess;       /* OPEN: something is unknown, so `end_ms` is only the earliest end */
    uint64_t culprit;    /* BROKEN: serial of such a step. OPEN: of one that waits for approval. 0: none known */
    struct step_end end; /* ... and how it ended */
};

/* Of one open run. */
must_use enum status outlook_of_run(struct outlook_reader *r, const struct open_run *run, struct outlook *ret);
/* Of the job and the steps below it in the round; serial 0: of the whole round. With `accepts_later`, a later success
 * of a job with the same values makes up for its step. A step below the job is left out if it was disabled or paused
 * before the round began. Beyond DEADLINE_STEPS_MAX steps, the round counts as a whole. */
must_use enum status outlook_of_steps(struct outlook_reader *r, const struct deadline_key *key, bool accepts_later,
                                      struct outlook *ret);
/* What the culprit did, such as "failed", to follow its name. NULL: the outlook has no culprit. */
const char *outlook_cause(const struct outlook *outlook);
/* The state of a deadline that has this outlook. `has_passed`: its time is over. */
enum deadline_state outlook_judge(const struct outlook *outlook, int64_t at_ms, bool has_passed);

/* Moves *other to the job's next parent or child that does not need a failure to run; start with 0. NOT_FOUND. */
must_use enum status outlook_next_link(struct state_view *view, const struct row_table *table, uint64_t serial,
                                       uint64_t *other, struct error *err);

#endif
