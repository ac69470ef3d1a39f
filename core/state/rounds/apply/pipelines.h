/* The values of rounds, resume and cancel, and what retention does with rounds. Conventions:
 * state/rounds/apply/rounds_internal.h. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_PIPELINES_H
#define CHRONOS_STATE_ROUNDS_APPLY_PIPELINES_H

#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/read.h"

/* --- values.c --- */

/* Writes a row of values of a round that exists; an empty list deletes it. `row` does not borrow from the store. */
must_use enum status round_put_values(struct apply *a, const struct row_table *table, const struct id *round,
                                      uint64_t serial, const struct values_row *row);
/* The same for the parameters of a step, apart from those that are withheld from it (state/rounds/inheritance.h). */
must_use enum status step_put_params(struct apply *a, const struct id *round, uint64_t serial, struct bytes params);
enum { ANCESTORS_READ_MAX = 256 };
struct ancestors {
    uint64_t serials[ANCESTORS_READ_MAX]; /* the nearest first; further ones are left out */
    uint32_t count;
};
must_use enum status find_ancestors(struct apply *a, uint64_t serial, struct ancestors *ret);
/* Completes the parameters of a new run. `step` NULL: it has none. */
must_use enum status run_fill_params(struct apply *a, const struct job_spec *spec, const struct step *step,
                                     struct open_run *run);
/* Whether a trigger gives no value that the step has otherwise. A trigger of the first job also gives the defaults. */
must_use enum status step_fits_trigger(struct apply *a, const struct job_spec *spec, const struct step *step,
                                       const struct trigger_cause *cause, bool *ret);
/* `by`: the person who gives them; "": none. */
must_use enum status round_give_outputs(struct apply *a, const struct id *round, struct bytes outputs, const char *by);
/* For each report on an attempt. Below level 4 it removes the outputs of a failure. Otherwise the round keeps them at
 * once, because the run may end without a further report. */
must_use enum status round_take_report(struct apply *a, const struct id *execution, struct run_report *report);
/* A parent of a step, in another round. */
struct source {
    uint64_t parent; /* 0: no parent, but the round that a replay repeats */
    struct id round;
};
/* Copies the outputs of these rounds, and the parameters of these parents, so that retention cannot take them away.
 * `sources`: an array of struct source. */
must_use enum status step_take_values(struct apply *a, const struct step *step, struct bytes sources);

/* shared.c: finds or writes the round's list for these parameters, if they are large. *ret borrows from `own`. */
must_use enum status round_share_params(struct apply *a, const struct id *round, struct bytes params,
                                        struct buffer *own, struct shared_params *ret);

/* --- people.c: who triggered, replayed or resumed a round, and who gave which value --- */

enum { RETRIES_FOLLOWED_MAX = 256 }; /* from a run without a step back to the trigger that gave its values */
must_use enum status round_add_people(struct apply *a, const struct id *round, struct bytes names);
must_use enum status round_copy_people(struct apply *a, const struct id *round, const struct id *from); /* and givers */
must_use enum status run_fill_askers(struct apply *a, struct open_run *run);

/* Level 4. A list of givers says who gave a value first. A value is known by its name, its text and its `owner`: the
 * serial of the job whose output it is, or one of these. */
#define GIVEN_PARAM UINT64_C(0)
#define GIVEN_CONFIG UINT64_MAX
void givers_add(struct buffer *givers, uint64_t owner, const char *name, struct bytes text, const char *by);
const char *givers_find(struct bytes givers, uint64_t owner, const char *name, struct bytes text); /* "": nobody */
/* Both need an initialised buffer. The first one replaces it. */
must_use enum status round_load_givers(struct apply *a, const struct id *round, struct buffer *ret);
must_use enum status round_save_givers(struct apply *a, const struct id *round, const struct buffer *givers);
/* Adds a list of values, which does not borrow from the store. */
must_use enum status round_add_givers(struct apply *a, const struct id *round, uint64_t owner, struct bytes values,
                                      const char *by);

/* --- inputs.c --- */

/* Gives a new run its parameters, and with approval its askers and the record of state/runs/inputs.h. `step` NULL: it
 * has none. */
must_use enum status run_take_inputs(struct apply *a, const struct job_spec *spec, const struct step *step,
                                     struct open_run *run);

/* --- resume.c, cancel.c --- */

int64_t step_flags_of_repeat(enum repeat repeat);
/* As step_start, for a step with STEP_IS_FORCED. */
must_use enum status step_force_start(struct apply *a, struct step *step, const struct id *job, struct bytes parents);
/* *ret_is_taken: the dependent waits in a resume, which has dealt with the result. */
must_use enum status resume_arrive(struct apply *a, const struct step *arrived, uint64_t serial, bool *ret_is_taken);
/* Does a part of the round's resume and cancel. An event DEPENDENTS without a job, with the count ROUND_GOES_ON, asks
 * for the next part. */
enum { ROUND_GOES_ON = 1 };
must_use enum status round_go_on(struct apply *a, const struct id *round, uint32_t *budget, bool *ret_is_done);
must_use enum status round_begin_work(struct apply *a, const struct id *round); /* the first part, and the event */
must_use enum status resume_go_on(struct apply *a, const struct id *round, uint32_t *budget);

/* rounds/health.c: a person has marked the step of this result as done. If its run is the job's present trouble, the
 * job recovers; its last status and its last success stay. */
must_use enum status health_mark_done(struct apply *a, uint64_t serial, struct job_marks *marks,
                                      const struct job_result *result);

/* --- retention.c --- */

/* Deletes a round that is not open; of a large one, SWEEP deletes the rest. */
must_use enum status round_delete(struct apply *a, const struct id *round, struct round_row *row);
must_use enum status rounds_sweep(struct apply *a, bool *ret_more);
/* Retention deletes a run of this round. `is_missed` false: a resume would not need it. */
must_use enum status round_expire(struct apply *a, const struct id *round, bool is_missed);
/* The round has the job's newest failure. `round` NULL: the job is deleted. */
must_use enum status round_note_failure(struct apply *a, uint64_t serial, const struct id *round);

/* --- skips.c --- */

/* Makes a report of an exit code in skip_exit_codes that of a success with REASON_SKIPS_REST. */
bool report_skips_rest(const struct job_rules *rules, struct run_report *report);

#endif
