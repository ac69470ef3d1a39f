/* Work that counts: no later run makes up for it, so a pause or a drain does not settle it. Any thread. */
#ifndef CHRONOS_STATE_PROBLEMS_COUNTING_H
#define CHRONOS_STATE_PROBLEMS_COUNTING_H

#include "state/state.h"

/* Whether the job has `max_runs: 1` and a cron expression with a fixed time and day of the month, such as "0 3 15 1 *".
 * That names a date, so nobody wants to wait for its next due time. */
bool spec_is_dated(const struct job_spec *spec);
/* Whether it is dated, or has only `@at`. */
bool spec_is_one_off(const struct job_spec *spec);

/* Whether the job runs only once, is a step below such a job, or has `every_run_counts`. With `asks_steps`, also
 * whether a step that needs its runs has `every_run_counts`. It reads a limited number of jobs. Apply uses it, so a
 * change of the result needs a rule in old_rules.h. */
must_use enum status job_work_counts(struct state_view *view, uint64_t serial, bool asks_steps, bool *ret,
                                     struct error *err);

/* Whether a step that needs the job's runs has `every_run_counts`, or a deadline. Apply uses these, too. */
must_use enum status job_has_counting_below(struct state_view *view, uint64_t serial, bool *ret, struct error *err);
must_use enum status job_has_deadline_below(struct state_view *view, uint64_t serial, bool *ret, struct error *err);

/* Whether the step comes after items of this round that were new (`only_new`) and have succeeded. No other round has
 * these items, so no other run of the step does its work. False for a cleanup. Apply uses it. */
must_use enum status step_follows_new_items(struct state_view *view, const struct id *round, uint64_t serial, bool *ret,
                                            struct error *err);

/* Whether no run of the step in another round does its work: the step follows new items, or, from level 10 on, it is a
 * cleanup that learns from this round's outputs what to clean up. Apply uses it. */
must_use enum status step_has_own_work(struct state_view *view, const struct id *round, const struct job_spec *spec,
                                       bool *ret, struct error *err);

/* Whether a backfill has started the run, or the round of this step. */
must_use enum status run_is_of_backfill(struct state_view *view, const struct open_run *run, bool *ret,
                                        struct error *err);

#endif
