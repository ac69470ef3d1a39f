/* Keeps the tables of state/problems/tally.h. */
#ifndef CHRONOS_STATE_PROBLEMS_APPLY_TALLY_H
#define CHRONOS_STATE_PROBLEMS_APPLY_TALLY_H

#include "state/problems/apply/problems_internal.h"

/* Adds a problem to the tally of its job, or with -1 takes it out. No effect if the job has no tally. */
must_use enum status tally_count_problem(struct apply *a, const struct problem *problem, int step);
/* Makes the tally of a job that has many problems, unless it has one. `count`: its problems with values. */
must_use enum status tally_begin_if_many(struct apply *a, uint64_t serial, int64_t count);

/* What the problems with values add to the summary of their job. */
struct tallied {
    int64_t count; /* 0: the tally cannot say it, so the caller reads them */
    int64_t troubles, told;
};
must_use enum status tally_sum_up(struct apply *a, uint64_t serial, struct tallied *ret);

#endif
