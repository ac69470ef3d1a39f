/* Reads rounds, their steps and their values (state/rounds/rows.h). Conventions: state/state.h. */
#ifndef CHRONOS_STATE_ROUNDS_READ_H
#define CHRONOS_STATE_ROUNDS_READ_H

#include "lib/base/value_reference.h"
#include "state/rounds/values.h"
#include "state/tables.h"

/* NOT_FOUND: the round has no rows. */
must_use enum status state_get_round(struct state_view *view, const struct id *round, struct round_row *ret,
                                     struct error *err);

/* A round, with or without rows. */
struct round {
    struct id id;
    struct round_row row;
    bool is_single; /* it has no rows: `id` is its one run, and `row` and `single` are made from that run */
    struct step_row single;
};
/* `id`: of a round, or of any of its runs. NOT_FOUND: neither is there. */
must_use enum status state_find_round(struct state_view *view, const struct id *id, struct round *ret,
                                      struct error *err);
/* The round's step with the lowest serial above `after`; start with 0. NOT_FOUND: there is none. A job that the round
 * has not reached has no step. */
must_use enum status state_next_step(struct state_view *view, const struct round *round, uint64_t after,
                                     uint64_t *ret_serial, struct step_row *ret, struct error *err);
/* Under `one_round_at_a_time`: the other round of the pipeline that has the turn. *ret zero: none has. */
must_use enum status state_find_round_in_front(struct state_view *view, const struct round *round, struct id *ret,
                                               struct error *err);
/* The newest listed round (round_row.is_listed) with an id below `before`; zero: the newest of all. `serial`: only
 * those with a step of this job; 0: any. NOT_FOUND: there is none. */
must_use enum status state_previous_round(struct state_view *view, uint64_t serial, const struct id *before,
                                          struct round *ret, struct error *err);

/* The lists are borrowed until the next read of the view; empty: there are none. */
must_use enum status state_get_step_params(struct state_view *view, const struct round *round, uint64_t serial,
                                           struct bytes *ret, struct error *err);
/* The same, but a step that had no run has the values of the first one. */
must_use enum status state_get_work_params(struct state_view *view, const struct round *round, uint64_t serial,
                                           struct bytes *ret, struct error *err);
/* Replaces `ret` by the parameters that a step passes on: also those that are withheld from it. No view shows these. */
must_use enum status state_get_passed_params(struct state_view *view, const struct id *round, uint64_t serial,
                                             struct buffer *ret, struct error *err);
/* The outputs of the job as the steps below it see them: those of its step, or else those that the trigger gave, that a
 * join has collected, or that the replayed round had. An item also has those of the steps before its list. `round`:
 * run_round of a run. */
must_use enum status state_get_outputs(struct state_view *view, const struct id *round, uint64_t serial,
                                       struct bytes *ret, struct error *err);
/* One of them, by the id of the job. NOT_FOUND: the round lacks it. */
must_use enum status state_find_output(struct state_view *view, const struct id *round, const struct id *job,
                                       const char *name, struct value *ret, struct error *err);

/* The output that a reference in the config of the job `reader` names. NOT_FOUND: the run cannot have it; then
 * *ret_serial is 0 if the job that it names is gone. TOO_LARGE: it is a gathered array that is beyond the limit, or
 * that lacks the value of an item. */
must_use enum status state_find_referred_output(struct state_view *view, const struct id *round, uint64_t reader,
                                                const struct value_reference *reference, uint64_t *ret_serial,
                                                struct value *ret, struct error *err);

/* Whether this principal triggered, backfilled, replayed or resumed the round, as `approval.others_only` counts it. */
must_use enum status state_round_was_asked_by(struct state_view *view, const struct round *round, const char *principal,
                                              bool *ret, struct error *err);

/* The round that a trigger of the job repairs, unless it has other values or overrides, or starts no dependents.
 * NOT_FOUND: there is none. */
must_use enum status state_find_broken_round(struct state_view *view, uint64_t serial, struct id *ret,
                                             struct error *err);

/* --- for state/rounds and state/apply --- */

/* Finds the round that has the job's outputs: this one, or for an item and a job that runs once, the parent. */
must_use enum status state_find_round_of_outputs(struct state_view *view, const struct id *round, uint64_t serial,
                                                 struct id *ret, struct error *err);
/* The lowest serial above `after` in the round's steps, parameters or outputs. NOT_FOUND: there is none. */
must_use enum status round_next_serial(struct state_view *view, const struct row_table *table, const struct id *round,
                                       uint64_t after, uint64_t *ret, struct error *err);

#endif
