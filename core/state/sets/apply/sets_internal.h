/* Apply for jobs with `each`, and for the steps of their rounds. A job has sets only from feature level 4 on, so none
 * of this asks for a rule. Conventions: state/rounds/apply/rounds_internal.h. */
#ifndef CHRONOS_STATE_SETS_APPLY_SETS_INTERNAL_H
#define CHRONOS_STATE_SETS_APPLY_SETS_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/sets/sets.h"

struct job_result;
struct siblings;

static inline bool run_is_of_set(const struct open_run *run)
{
    return (run->extras.round_flags & ROUND_OF_SET) != 0;
}

/* --- runs.c --- */

/* Walks the sets that `given` picks. If it picks none, the only item has the given values. Set the first two members,
 * and zero the others. */
struct set_walk {
    const struct job_spec *spec;
    struct bytes given;
    struct buffer params; /* of the present item */
    uint32_t count;       /* items so far */
    struct value_set set;
};
bool set_walk_next(struct set_walk *walk);
/* Frees it. Returns `status`, or if that is OK, the error that has ended the walk. */
must_use enum status set_walk_end(struct apply *a, struct set_walk *walk, enum status status);

/* A due time of the schedule or of a backfill. */
struct set_time {
    const struct open_run *model; /* as for a job without sets */
    struct bytes done_sets;       /* as in backfill_row */
    struct siblings *siblings;    /* this one and the next: as for round_join */
    uint32_t following;
    uint32_t begun, skipped; /* the result */
};
/* As begin_run, for each set. */
must_use enum status sets_begin_runs(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                     struct set_time *time);
/* A new run of a job with sets has got its parameters. */
void set_flag_run(const struct job_spec *spec, struct open_run *run);

/* --- overlap.c: for runs that have ROUND_OF_SET --- */

/* `concurrency` within the set, and the places that all sets share. May end or cancel older runs of the set. */
must_use enum status set_admit(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                               struct open_run *run, bool *ret_waits, enum reason *ret_skipped_as);
/* As list_open_runs, but only those of the run's set. */
must_use enum status list_runs_of_set(struct apply *a, const struct open_run *run, uint32_t *ret_count);

/* --- results.c --- */

/* A run with RUN_IS_SET has ended, and its job exists. */
must_use enum status set_note_end(struct apply *a, const struct open_run *run, const struct run_end *end);
/* Whether a result with ROUND_OF_SET counts for `disable_on_failure`. A due time fails if all its sets do. */
must_use enum status set_counts_result(struct apply *a, uint64_t serial, const struct job_result *result, bool *ret);
/* After the new version is stored. `after` NULL: the job is being deleted. */
must_use enum status sets_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after);

#endif
