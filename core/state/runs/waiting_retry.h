/* A run that waits for its next attempt, and whether a person can start that attempt at once. The planner of a retry
 * and apply both ask here. Conventions: state/state.h. */
#ifndef CHRONOS_STATE_RUNS_WAITING_RETRY_H
#define CHRONOS_STATE_RUNS_WAITING_RETRY_H

#include "state/state.h"

struct host_run;

enum waiting_retry {
    WAITING_RETRY_NONE,       /* the run waits for no retry */
    WAITING_RETRY_STARTS,     /* with the present version of its job */
    WAITING_RETRY_STARTS_OLD, /* with its own version, which a person has chosen or approved */
    WAITING_RETRY_OF_AGENT,   /* it cannot start: the agent of an autonomous job has the timer */
    WAITING_RETRY_MISPLACED,  /* it cannot start: the job has moved to other machines or locks */
};
/* NOT_FOUND: the run has ended, or its job is deleted. */
must_use enum status waiting_retry_judge(struct state_view *view, const struct id *execution, enum waiting_retry *ret,
                                         struct error *err);
/* The same for the hosts that have failed for good, in a run that is still open on other hosts. */
must_use enum status waiting_retry_judge_failed(struct state_view *view, const struct id *execution,
                                                enum waiting_retry *ret, struct error *err);
/* Whether that attempt goes to this host: it has failed, takes runs now, and has run no newer work that replaces this.
 */
must_use enum status host_run_may_restart(struct state_view *view, const struct host_run *run, bool *ret,
                                          struct error *err);

/* Whether a person has chosen the run's config or version, so that no edit replaces it. */
bool run_has_own_version(const struct open_run *run);
/* Whether two versions of a job have the same hosts and locks. */
bool specs_have_same_place(const struct job_spec *x, const struct job_spec *y);

/* RETRY_NOW (level 5). STALE: the attempt cannot start, or the job does not have this version any more. */
void retry_now_encode(const struct id *execution, uint32_t job_version, bool with_failed_hosts, struct buffer *out);

#endif
