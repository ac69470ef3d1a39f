/* Apply for jobs: edits, limits, dependencies, quarantine. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_JOBS_APPLY_JOBS_INTERNAL_H
#define CHRONOS_STATE_JOBS_APPLY_JOBS_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/rounds/awaited.h"

/* --- jobs.c --- */

/* These two are steps of react_to_job_deletion. The second one also publishes the deletion. */
must_use enum status job_delete_name(struct apply *a, const struct job *job);
must_use enum status job_delete_rows(struct apply *a, const struct job *job);
/* As a JOB_PUT that changes only the time zone. */
must_use enum status move_job_to_zone(struct apply *a, const struct id *id, const char *zone);
/* As JOB_PUT without its checks, and as JOB_ENABLE. They leave the result of the entry as it is. */
must_use enum status put_watched_job(struct apply *a, struct job_put *put);
must_use enum status switch_watched_job(struct apply *a, const struct id *id, bool enabled);
/* As JOB_DELETE. A job on which others depend stays. */
must_use enum status delete_released_job(struct apply *a, const struct id *id);
/* The part of JOB_PUT that a trial uses. It may refuse the entry. */
must_use enum status add_new_job(struct apply *a, struct job_put *put);

/* --- rules.c: what rules of level 2 do with a job; nothing for jobs without them --- */

/* Zeros where there is none. */
must_use enum status load_tally(struct apply *a, uint64_t serial, struct job_tally *ret);
must_use enum status save_tally(struct apply *a, uint64_t serial, const struct job_tally *tally);
/* *ret false: max_runs is reached, and the due time is dropped. */
must_use enum status may_begin(struct apply *a, const struct job_spec *spec, const struct decided_due_time *due_time,
                               bool *ret);
/* The due time has a run that was not skipped: counts it towards max_runs. */
must_use enum status count_due_time(struct apply *a, const struct job_spec *spec,
                                    const struct decided_due_time *due_time);
/* Whether the job has had all its runs. */
must_use enum status has_had_all_runs(struct apply *a, const struct job_spec *spec, bool *ret);
/* The job disables itself; its version stays, because this is no edit. */
must_use enum status disable_job(struct apply *a, struct job_spec *spec, struct job_marks *marks,
                                 enum disabled_reason reason);
/* Ends the runs that no node has got yet; for REASON_DISABLED only those of the schedule and of dependencies. Changes
 * `marks`; the caller saves it. */
must_use enum status skip_waiting_runs(struct apply *a, uint64_t serial, struct job_marks *marks, enum reason reason,
                                       bool only_queued);
/* disable_on_failure and max_silence, for a result that this run stands for. */
must_use enum status count_result(struct apply *a, uint64_t serial, struct job_marks *marks, enum run_status ended,
                                  int64_t scheduled_ms, const struct id *execution);
/* Runs that level 2 has created under `placement: all`: combines *ret with the status of the due time's other runs. */
must_use enum status end_of_due_time(struct apply *a, const struct open_run *run, enum run_status *ret,
                                     bool *ret_is_last);
/* The locks of an ended run, and its place in a backfill. */
must_use enum status release_holdings(struct apply *a, const struct open_run *run, const struct run_end *end);
/* Level 2: a run has ended and is in `executions`. */
must_use enum status settle_end(struct apply *a, const struct open_run *run, struct job_marks *marks,
                                const struct run_end *end);
/* An edit at level 2: links to what the job names. `before` NULL: a new job. */
must_use enum status settle_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after,
                                 struct job_marks *marks);
/* ... and counters begin anew with what they count. Call it after the job was published, because the scheduler keeps
 * tallies only of jobs that it knows. */
must_use enum status restart_counts(struct apply *a, const struct job_spec *before, const struct job_spec *after);
/* A job that is or was disabled drops the results that it has collected from its parents. */
must_use enum status collected_follow_edit(struct apply *a, const struct job_spec *before,
                                           const struct job_spec *after);
/* Deletes the links of the job to its parents, and to the resources that it names. */
must_use enum status job_delete_links(struct apply *a, const struct job *job);
uint16_t marks_flags_of(const struct job_rules *rules, uint16_t old);

/* --- dependencies.c --- */

/* `table` is one of struct link_tables. The first link from `from` whose other end is after `after`. NOT_FOUND:
 * there is none. */
must_use enum status next_link(struct apply *a, const struct row_table *table, uint64_t from, uint64_t after,
                               uint64_t *ret);
/* Borrowed until the next get or put. */
must_use enum status need_parent_link(struct apply *a, uint64_t serial, uint64_t parent, struct link_row *ret);
/* Are the dependencies possible? *ret: OK, NOT_FOUND (a job is gone), CONFLICT (they close a cycle) or TOO_MANY (the
 * search for a cycle takes too long). */
must_use enum status check_depends(struct apply *a, const struct id *job, enum status *ret);
must_use enum status set_depends(struct apply *a, uint64_t serial);
must_use enum status remove_links(struct apply *a, struct link_tables tables, uint64_t serial); /* to its parents */
/* A change of `start_when` moves the links of the job to the other two tables. */
must_use enum status links_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after);
must_use enum status has_dependents(struct apply *a, uint64_t serial, bool *ret); /* steps */
/* By a step, or by a job with `start_when: both`. */
must_use enum status is_depended_on(struct apply *a, const struct job *job, bool *ret);
must_use enum status forget_collected(struct apply *a, uint64_t serial);
must_use enum status link_names(struct apply *a, const struct row_table *table, struct bytes names, uint64_t serial,
                                bool add);
/* `key`: ping_key of job_rules. */
must_use enum status link_ping_key(struct apply *a, struct bytes key, uint64_t serial, bool add);
must_use enum status is_named(struct apply *a, const struct row_table *table, const char *name, bool *ret);

/* --- strikes.c --- */

/* The node of the run was lost, which counts as a crash if the job has ended another node before. Changes `marks`; the
 * caller saves it. */
must_use enum status suspect_loss(struct apply *a, const struct open_run *run, struct job_marks *marks);
/* A user has enabled or deleted the job. */
must_use enum status forget_strikes(struct apply *a, uint64_t serial);

/* --- last.c --- */

/* `after_last`: has the leader delete the job if it has disabled itself for this reason, and nothing is left to do. */
must_use enum status note_last(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                               enum disabled_reason reason);
/* The same after a run has ended. */
must_use enum status note_last_run(struct apply *a, uint64_t serial, const struct job_marks *marks);

/* --- deleted.c --- */

must_use enum status deleted_job_keep(struct apply *a, const struct job *job); /* it still has its row */
/* Deletes the job's marks: its last open run has ended. */
must_use enum status deleted_job_count_runs(struct apply *a, uint64_t serial, uint32_t count);
must_use enum status deleted_job_lose_run(struct apply *a, uint64_t serial); /* afterwards, by retention */

#endif
