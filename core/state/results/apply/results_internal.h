/* Apply for the results of autonomous jobs, by the rules of hosts_internal.h.
 *
 * Each result enters the ledger of its job and host, and the health of that host. Rounds follow the ledgers. A round
 * that takes a part of a backlog is `late`: the job's health and messages follow once, when the backlog is over. */
#ifndef CHRONOS_STATE_RESULTS_APPLY_RESULTS_INTERNAL_H
#define CHRONOS_STATE_RESULTS_APPLY_RESULTS_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/results/report.h"
#include "state/results/rows_internal.h"

struct job_result;
struct rollout;

enum { LATE_MS = 10 * 1000 }; /* a result, a round or a timer is late after this time */

/* --- await.c --- */

enum awaiting {
    AWAITING_NOT,      /* the cluster assigns it */
    AWAITING_FOLLOWED, /* it waits for its agent, or has ended */
    AWAITING_NEEDLESS, /* the host does not have that due time; the host run has ended */
};
/* As host_run_follow, for a round with `has_copies`. */
must_use enum status host_run_await(struct rollout *r, struct host_run *run, const struct host_row *host,
                                    enum awaiting *ret);
bool host_run_takes_report(const struct apply *a, const struct host_run *run);
must_use enum status host_run_take_range(struct rollout *r, struct host_run *run, const struct result_range *range);
/* As write_host_run, also in a round that has ended or is packed. */
must_use enum status write_reported_run(struct rollout *r, const struct host_run *before, struct host_run *after);

/* --- due_runs.c --- */

/* Creates the round that a report is about, if it may have one. Changes nothing if the run exists. */
must_use enum status due_run_create(struct apply *a, uint64_t job, const struct due_report *item);
/* For a report of an old version: after which time the job may have had other due times. INT64_MAX: it never had. */
must_use enum status due_report_find_outdated(struct apply *a, uint64_t job, const struct due_report *item,
                                              int64_t *ret_ms);
/* Begins a run that a host has already, at its place among the runs of the job. The caller saves the marks. */
must_use enum status due_run_insert(struct apply *a, const struct job_spec *plan, struct job_marks *marks,
                                    struct open_run *run);
/* The first round of the job with a due time from `from_ms` on. NOT_FOUND. */
must_use enum status due_run_next(struct apply *a, uint64_t job, int64_t from_ms, struct id *ret);
/* Whether the run is for one other host, which has left the due time to this one. */
must_use enum status due_run_is_left_to(struct rollout *r, uint32_t host, bool *ret);
/* Makes such a run that of the host. The caller writes *ret, its new host run. */
must_use enum status due_run_take_over(struct rollout *r, uint32_t host, struct host_run *ret);
/* The dependents of an ended round that had been skipped get its corrected end. */
must_use enum status due_run_repair(struct rollout *r, const struct job_result *result);
must_use enum status due_run_note_delay(struct rollout *r); /* in the step of a round that has just ended */
/* As begin_run, for a due time that agents may report. A report may have created the run. */
must_use enum status due_run_begin(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                   struct open_run *run, const struct placement_node *node, bool *ret_begun);
/* The run of a due time that a handover gives to the cluster. One that was not run has stopped waiting
 * for a report, so the time needs a new run. */
enum due_run { DUE_RUN_NONE, DUE_RUN_STANDS, DUE_RUN_WAS_NOT_RUN };
must_use enum status due_run_find(struct apply *a, const struct job_spec *spec, int64_t due_ms, enum due_run *ret);

/* --- ranges.c --- */

/* The rounds of the range follow the host's ledger: a few at once, the others in steps. *ret_is_live: a round that is
 * open and not late has taken it. */
must_use enum status rounds_follow_range(struct apply *a, uint64_t job, const struct due_report *item, bool is_late,
                                         bool *ret_is_live);
/* The host's copy has ended at that due time. In steps, the later rounds that gave up their wait for it count as
 * missed. */
must_use enum status rounds_follow_end_of_copy(struct apply *a, uint64_t job, uint32_t host, int64_t last_due_ms);
/* A deleted job has no ledger, so only the open runs of the host take the range. No rollout may be open. */
must_use enum status open_runs_take_range(struct apply *a, const struct due_report *item, bool *ret_is_taken);
must_use enum status recheck_rounds(struct apply *a, int64_t budget, bool *ret_is_done);

/* --- backlog.c --- */

must_use enum status load_backlog(struct apply *a, uint64_t job, struct backlog *ret); /* zeros if there is none */
must_use enum status backlog_is_behind(struct apply *a, uint64_t job, uint32_t host, bool *ret);
/* A result that no round counts for the job's health. `first_ms` and `streak`: see struct backlog. */
must_use enum status backlog_add(struct apply *a, uint64_t job, const struct job_result *result, int64_t first_ms,
                                 int64_t failures, int64_t streak);
must_use enum status backlog_set_behind(struct apply *a, uint64_t job, uint32_t host, bool is_behind);
/* The end of a late round. `has_lost_hosts`: it has a failure that no host has reported. */
must_use enum status backlog_add_round(struct apply *a, uint64_t job, const struct job_result *result,
                                       bool has_lost_hosts);
/* Counts what is pending, unless more is to come and no failure has waited for ten minutes. No rollout of the job may
 * have unwritten changes. */
must_use enum status backlog_settle(struct apply *a, uint64_t job);
/* A part of the step of the census: settles the backlogs whose failures have waited that long. */
must_use enum status backlogs_settle_due(struct apply *a);
must_use enum status backlog_note_expiry(struct apply *a, uint64_t job, int64_t due_ms);
must_use enum status backlog_note_dismissal(struct apply *a, uint64_t job, int64_t until_ms);
/* The job is deleted. */
must_use enum status results_forget(struct apply *a, uint64_t job);

#endif
