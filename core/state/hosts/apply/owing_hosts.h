/* What problems ask about the hosts of a job (health.c). Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_HOSTS_APPLY_OWING_HOSTS_H
#define CHRONOS_STATE_HOSTS_APPLY_OWING_HOSTS_H

#include "state/problems/apply/problems_internal.h"
#include "state/results/ledger.h"

/* The hosts that lack work of the job with these values. */
struct owing_hosts {
    int64_t count, failed, missed; /* a host may have failed, and then missed a time */
    int64_t missed_ms;             /* the newest time that one has missed, and why */
    enum reason missed_for;
    int64_t ran_ms;     /* the newest time that ran on a host with a row */
    int64_t all_ran_ms; /* each host that lacks work has run this time, or a later one */
    char names[ERROR_TEXT_SIZE];
};
must_use enum status owing_hosts_sum(struct apply *a, uint64_t job, uint64_t values, struct owing_hosts *ret);
/* All hosts lacked its times. Those that were drained after one, and that the success has left out, still do. *ret:
 * there is one. */
must_use enum status owing_hosts_add_drained(struct apply *a, const struct work *work, const struct id *success,
                                             const struct problem *problem, bool *ret);
/* Whether each host that is not drained has a result for this time or a later one. */
must_use enum status hosts_have_all_run(struct apply *a, uint64_t job, int64_t due_ms, bool *ret);
/* For an autonomous job: the counts of the host that lacks most, and the first time of any. */
must_use enum status owing_hosts_undone(struct apply *a, uint64_t job, int64_t from_ms, struct undone_times *ret);
/* Whether each host of the result's run, unless it succeeded there, has run a later time of the work. */
must_use enum status owing_hosts_ran_later(struct apply *a, const struct work *work, const struct job_result *result,
                                           bool *ret);
/* Whether the host has done the work of the problem for this time or a later one. */
must_use enum status owing_host_judge(struct apply *a, const struct problem_key *problem, uint32_t host, int64_t due_ms,
                                      enum narrowed_work *ret);
/* They owe nothing up to this time. */
must_use enum status owing_hosts_release(struct apply *a, uint64_t job, uint64_t values, int64_t until_ms);
/* They have missed no time after this one. */
must_use enum status owing_hosts_rewind(struct apply *a, uint64_t job, uint64_t values, int64_t mark_ms);
/* NOT_FOUND: the host is removed, or has the job no longer. */
must_use enum status job_find_host(struct apply *a, const struct job_spec *spec, uint32_t host);
/* Forgets the host, or with 0 each host, if it is removed or does not match the job. *ret: one is forgotten. */
must_use enum status owing_hosts_prune(struct apply *a, uint64_t job, uint64_t values, uint32_t host, bool *ret);

#endif
