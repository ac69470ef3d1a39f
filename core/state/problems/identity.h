/* What tells pieces of work apart, and whether the list of problems still has one. Conventions: state/state.h. */
#ifndef CHRONOS_STATE_PROBLEMS_IDENTITY_H
#define CHRONOS_STATE_PROBLEMS_IDENTITY_H

#include "state/problems/problems.h"
#include "state/table.h"

/* Of a job and all jobs below it. */
struct counting_jobs {
    bool has_counting; /* one has `every_run_counts` */
    bool has_plain;    /* one lacks it */
};
must_use enum status state_find_counting_jobs(struct state_view *view, uint64_t serial, struct counting_jobs *ret,
                                              struct error *err);

/* As state_find_broken_round. A trigger has a time of its own, so it repairs no round whose due time counts. */
must_use enum status state_find_round_to_repair(struct state_view *view, uint64_t serial, struct id *ret,
                                                struct error *err);

/* Whether the job, or one above it, declares the parameter with `distinct: false`. `name` NULL: any parameter. */
must_use enum status state_has_indistinct(struct state_view *view, uint64_t serial, const char *name, bool *ret,
                                          struct error *err);

/* One due time of a job with these values. */
struct work_key {
    uint64_t serial, values;
    int64_t due_ms;
};
/* The row of problem_times_table that has the time: its own, or else its range. NOT_FOUND: none has, or it is done. */
must_use enum status state_find_problem_time(struct state_view *view, const struct work_key *work,
                                             struct row_key *ret_key, struct problem_time *ret, struct error *err);
/* Whether an open problem may include the work. */
must_use enum status state_work_is_listed(struct state_view *view, const struct work_key *work, bool *ret,
                                          struct error *err);

#endif
