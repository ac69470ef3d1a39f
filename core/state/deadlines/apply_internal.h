/* Deadlines in apply; from feature level 3 on. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_DEADLINES_APPLY_INTERNAL_H
#define CHRONOS_STATE_DEADLINES_APPLY_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/deadlines/deadlines.h"

/* A new run that has its round: opens the deadline of its job, and with `has_steps` those of the jobs below it. */
must_use enum status deadlines_begin(struct apply *a, const struct job_spec *spec, const struct open_run *run,
                                     bool has_steps);
/* Level 4: a due time has no run. The first opens the job's deadline; the second those of the jobs below it, in the
 * round that blocks them; `first` stands for the run that it lacks. */
must_use enum status deadlines_miss(struct apply *a, const struct job_spec *spec, const struct decided_range *range);
must_use enum status deadlines_miss_below(struct apply *a, const struct open_run *first,
                                          const struct decided_range *range);
/* A job that has or had a deadline is edited. `rules` NULL: it is deleted. */
must_use enum status deadlines_follow_edit(struct apply *a, uint64_t serial, const struct job_rules *rules);
/* Deletes the deadlines of deleted rounds, among the ids that a sweep has passed. `to` not above `from`: to the end. */
must_use enum status deadlines_sweep(struct apply *a, const struct id *from, const struct id *to);

/* --- for this folder --- */

/* Writes the row, and tells the leader if it watches the row no longer. */
must_use enum status deadline_save(struct apply *a, const struct deadline_key *key, const struct deadline_row *row);

/* problems.c, level 4. `row` has taken the note, and the caller saves it. */
must_use enum status deadline_problem_raise(struct apply *a, const struct deadline_note *note,
                                            struct deadline_row *row);
/* The round is on time again, does not count, or is done. */
must_use enum status deadline_problems_end(struct apply *a, const struct deadline_note *note, struct deadline_row *row);
/* The job has no deadline any more. */
must_use enum status deadline_problems_forget(struct apply *a, uint64_t serial);

#endif
