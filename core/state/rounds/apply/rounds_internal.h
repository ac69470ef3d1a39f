/* Apply for rounds, from feature level 3 on. Conventions: state/apply/apply_internal.h. Where a function
 * takes `marks`, it may change them, and the caller saves them. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_ROUNDS_INTERNAL_H
#define CHRONOS_STATE_ROUNDS_APPLY_ROUNDS_INTERNAL_H

#include "lib/base/json.h"
#include "state/apply/apply_internal.h"
#include "state/rounds/rows.h"

/* The id of a run as a field of a row; empty for a zero id. */
static inline struct bytes run_id_bytes(const struct id *execution)
{
    return (struct bytes){execution->bytes, id_is_zero(execution) ? 0 : ID_SIZE};
}

/* --- steps.c: the rows of rounds --- */

struct step {
    struct id round;
    uint64_t serial;
    struct step_row row;
};
/* NOT_FOUND: there is none, and *ret is an empty step with this key. */
must_use enum status load_step(struct apply *a, const struct id *round, uint64_t serial, struct step *ret);
must_use enum status need_step(struct apply *a, const struct id *round, uint64_t serial, struct step *ret);
/* Also counts the step in its round, which must exist. */
must_use enum status save_step(struct apply *a, struct step *step);
/* NOT_FOUND: there is none, and *ret is zero. */
must_use enum status load_round(struct apply *a, const struct id *round, struct round_row *ret);
must_use enum status need_round(struct apply *a, const struct id *round, struct round_row *ret);
must_use enum status save_round(struct apply *a, const struct id *round, const struct round_row *row);
/* Makes a round that has only its first step one that lists show. */
must_use enum status round_list(struct apply *a, const struct id *round);
/* Takes a round that has ended out of these lists, and saves `row`. */
must_use enum status round_unlist(struct apply *a, const struct id *round, struct round_row *row);
/* Counts open runs and events. The round ends at 0, so count what follows before what has ended. */
must_use enum status round_count(struct apply *a, const struct id *round, int64_t change);
/* The caller saves the step. */
must_use enum status step_set_waiting(struct apply *a, struct step *step, bool is_waiting);
/* Forgets the result of a step that runs again. */
void step_reopen(struct step_row *step);
/* Saves the step. If it has its result, counts that for the job and announces it to the dependents. */
must_use enum status step_settle(struct apply *a, struct step *step, struct job_marks *marks);
/* The same, with the stored marks of the job, which may be deleted. */
must_use enum status step_settle_stored(struct apply *a, struct step *step);
/* Saves the step, and leaves the count of one of its runs to an event DEPENDENTS with the count STEP_ENDS. */
enum { STEP_ENDS = -1 };
must_use enum status step_end_later(struct apply *a, struct step *step);
must_use enum status rounds_restore(struct apply *a);

/* --- rounds.c: runs in rounds --- */

/* `count` runs of one due time or trigger are about to be created: sets the round in the first one's extras, which the
 * others copy. Call it for any trigger but DEPENDENCY. `replayed`: the round of the run that a replay repeats; or NULL.
 */
must_use enum status round_begin(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                                 struct open_run *first, uint32_t count, const struct id *replayed);
/* The same for the runs of a command that has several due times under `placement: all`. Call it for each run, with the
 * number of runs of its time that follow it. */
struct siblings {
    uint32_t left;
    struct id round;
};
must_use enum status round_join(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                                struct open_run *run, struct siblings *siblings, uint32_t following);
/* The same for the runs that answer the START event of a step. */
must_use enum status round_continue(struct apply *a, const struct event_row *start, uint32_t count,
                                    struct run_extras *extras);
/* Before that, under `placement: all`: leaves only the nodes that lack the work in `command`, if a resume asks so. */
must_use enum status round_choose_homes(struct apply *a, const struct event_row *start, struct trigger_run *command);
/* For each new run, before its row is written: gives it its parameters, and begins the round if dependents will
 * follow. The run borrows from state->params and state->people afterwards. */
must_use enum status round_admit(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                                 struct open_run *run);
/* A START event gets no run: REASON_CALENDAR or REASON_DISABLED. */
must_use enum status round_pass_over(struct apply *a, const struct event_row *start, enum reason reason);
must_use enum status round_end_run(struct apply *a, const struct open_run *run, struct job_marks *marks,
                                   const struct run_end *end);
/* Due times of a job with dependents got no run. */
must_use enum status round_drop(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                const struct decided_range *range);

/* shared.c: counts the ended runs whose parameters the round stores. */
must_use enum status round_count_sharing(struct apply *a, const struct id *round, int64_t change);
/* The step of the run takes its version and parameters. */
must_use enum status round_follow_run(struct apply *a, const struct open_run *run);

/* --- joins.c: what the result of a step means for the steps below it --- */

/* A result on its way to the dependents. */
struct arrival {
    struct step step;
    struct source_times times;
    uint32_t *budget; /* as in follow_step; at least 1 */
};
/* The runs that start a step, each once; more than EVENTS_LISTED_MAX are left out. */
struct parent_runs {
    uint32_t count;
    struct id ids[EVENTS_LISTED_MAX];
};
void parent_runs_add(struct parent_runs *runs, const struct id *execution); /* ignores a zero id */
struct bytes parent_runs_bytes(const struct parent_runs *runs);
/* An event DEPENDENTS that names a round. `budget`: links that the entry may still look at. */
must_use enum status follow_step(struct apply *a, const struct event_key *key, const struct event_row *event,
                                 struct source_times times, uint32_t *budget);
/* Asks the leader for a run of the step. `parents`: ids of runs. The caller saves the step. */
must_use enum status step_start(struct apply *a, struct step *step, struct bytes parents);
/* Ends the step because of this end of a parent: with a skipped run if it is BLOCKED. The caller settles the step. */
must_use enum status step_skip(struct apply *a, struct step *step, enum step_verdict verdict, uint64_t parent,
                               const struct step_end *end, const struct id *execution);
/* The same for a reason of its own, always with a skipped run. */
must_use enum status step_skip_for(struct apply *a, struct step *step, enum reason reason, const char *why);

/* --- collect.c: joins across rounds --- */

must_use enum status collect_end(struct apply *a, const struct arrival *arrival, uint64_t serial,
                                 uint32_t parent_count);
/* A resume has repeated a parent of a join that was decided in this round: replaces the end that the join has of it. */
must_use enum status collect_again(struct apply *a, const struct step *arrived, uint64_t serial);

/* --- reach.c --- */

/* Whether the round of `from` gets to the job: through any parent of an `any` job, through all parents of others. */
must_use enum status round_reaches(struct apply *a, const struct step *from, uint64_t serial, bool *ret);
/* A job with a schedule that also runs when its one parent fails. It belongs to the parent's round only then, so that
 * joins below it otherwise collect its scheduled runs. */
must_use enum status is_fallback(struct apply *a, const struct job_spec *spec, bool *ret);
/* The job itself if it has a schedule, or else the nearest job above it that has one. *ret 0: none. */
must_use enum status find_source(struct apply *a, uint64_t serial, uint64_t *ret);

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
/* Does the first part, and adds that event. */
must_use enum status round_begin_work(struct apply *a, const struct id *round, uint32_t *budget);
/* Cancels an open round, unless it is cancelled that far already. */
must_use enum status round_cancel(struct apply *a, const struct id *round, enum round_cancel cancel, uint32_t *budget);
must_use enum status resume_go_on(struct apply *a, const struct id *round, uint32_t *budget);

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

/* --- supersede.c: steps that wait for an earlier run of their job or for a pause; RULE_STEPS_WAIT --- */

/* Sets `step_key` of a new run of a step, unless its round needs a run of its own. */
must_use enum status step_find_key(struct apply *a, const struct job_spec *spec, struct open_run *run);
/* For two waiting runs of one job. *ret: the step of `older` waits for the result of that of `newer`; the caller ends
 * `older` with REASON_SUPERSEDED, or its run on one host. */
must_use enum status step_supersede(struct apply *a, const struct open_run *older, const struct open_run *newer,
                                    bool *ret);
/* If a superseded step waits for the result of its group, it stops to. The caller settles the step. Its round must have
 * another open run or event. */
must_use enum status step_leave_group(struct apply *a, struct step *step);
/* The newest step of a group has its result. Settles the others with it, the oldest first. The caller saves `newest`.
 */
must_use enum status step_share_result(struct apply *a, struct step *newest, struct job_marks *marks);

/* --- edits.c: steps that an edit cuts off from their round; RULE_STEPS_WAIT --- */

/* When the round began, or was last asked for again. A pause or a disable up to then skips its steps. */
int64_t round_asked_ms(const struct id *id, const struct round_row *round);
/* Call it before the job gets other parents. In each open round that would have reached it, the job gets a step that
 * waits. If the new parents do not start that step, it ends as blocked. */
must_use enum status rounds_expect_job(struct apply *a, uint64_t serial);

/* --- offers.c ---
 * FOLLOW with offers (state/rounds/offers.h). */

/* In the place of the times of a source. A result stops in front of a join across rounds, which needs them. */
#define SOURCE_TIMES_UNKNOWN ((struct source_times){.next_ms = -1})

must_use enum status follow_with_offers(struct apply *a, struct bytes field);

/* --- cleanups.c ---
 * `on: always` and `on: not_failed` look further up than their parents. The parents ask for a start as for any step.
 * Before a run answers that start, cleanup_admit looks at all steps above: a join that is skipped early has a result
 * while other steps above it still run. */

/* For an event START of a job with one of these conditions. *ret_runs false: the start is answered without a run,
 * because the step waits for a step above it, or none of those has started. */
must_use enum status cleanup_admit(struct apply *a, const struct job_spec *spec, const struct event_row *start,
                                   bool *ret_runs);
/* The result of a step with `is_awaited` has reached all its dependents. Saves the step. */
must_use enum status cleanups_wake(struct apply *a, struct step *awaited);
/* A trigger or replay repairs this step, so the cleanups below it run again, whatever its result is. The caller saves
 * the step. */
must_use enum status cleanups_reopen(struct apply *a, struct step *repaired);
/* The step waits in vain. *ret: it is a cleanup that lacks only parents with `on: always`, and a step above it
 * has started; then it starts and is saved. */
must_use enum status cleanup_end_wait(struct apply *a, struct step *step, bool *ret);

/* --- correction.c ---
 * What a correction (state/rounds/correction.h) changes in its round. */

/* Stores the correction of a ROUND_RESUME, if it has one. Each later resume of the round uses it too. */
must_use enum status correction_begin(struct apply *a, const struct id *round);
/* For a step that a resume is about to repeat. The caller saves the step. */
must_use enum status correction_give_values(struct apply *a, struct step *step);
/* A new round repeats work of the round `from` with these parameters. It needs the same approval, unless they are those
 * from before the correction. */
must_use enum status correction_pass_on(struct apply *a, const struct id *round, const struct id *from,
                                        struct bytes params);
/* step_work_values, for a new run. */
must_use enum status run_work_values(struct apply *a, const struct open_run *run, uint64_t *ret);

/* --- settings.c ---
 * The inputs of a run with approval that editors set, and no trigger: defaults, variables and placement. */

/* A record is built in state->inputs, and the people that `others_only` bars in state->people. */
void record_bar(struct apply *a, const char *person);                               /* "": nobody */
must_use enum status record_finish(struct apply *a, struct run_approval *approval); /* it borrows from both */
must_use enum status record_parse(struct apply *a, struct bytes text, cJSON **ret); /* *ret NULL: no JSON */
void principal_copy(struct bytes text, char ret[PRINCIPAL_TEXT_SIZE]);              /* one text, or empty */

/* Adds who has changed a default of the job, or of a job above it, to a list of givers. A default that a job has had
 * from the start is part of it, like its command, and has no giver. */
must_use enum status settings_add_givers(struct apply *a, uint64_t serial, struct buffer *givers);

/* These two add to the record. */
must_use enum status settings_record_placement(struct apply *a, const struct job_spec *spec,
                                               const struct open_run *run);
/* `text`: a config or overrides, followed by a NUL. */
must_use enum status settings_record_variables(struct apply *a, uint64_t serial, const char *text);

/* An edit has moved a run that waits for approval. Puts the job's present hosts into its record; the caller saves the
 * run. *ret_differs: the record had others. */
must_use enum status settings_record_move(struct apply *a, const struct job_spec *spec, struct open_run *run,
                                          bool *ret_differs);

#endif
