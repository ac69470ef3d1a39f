/* Apply for runs, from the due time to the end. Conventions: state/apply/apply_internal.h. */
#ifndef CHRONOS_STATE_RUNS_APPLY_RUNS_INTERNAL_H
#define CHRONOS_STATE_RUNS_APPLY_RUNS_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/rounds/offers.h"

/* --- overlap.c --- */

/* Call it before the first run that a command creates for a job. */
void begin_runs_of_job(struct apply *a);
/* Creates a run as the job's overlap policy says. `node` NULL: no node yet. Changes `marks`; the caller saves it. */
must_use enum status begin_run(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                               struct open_run *run, bool force, const struct placement_node *node);
/* A run that is skipped at once. `error` may be NULL. Changes `marks`; the caller saves it. */
must_use enum status skip_run(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                              struct open_run *run, enum reason reason, const char *error);
/* The same for a run that fails without an attempt. */
must_use enum status fail_run(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                              struct open_run *run, const char *error);
/* Whether the new `run` may be dropped beside this open one with equal values. */
bool run_stands_in(const struct apply *a, const struct job_spec *spec, const struct open_run *run,
                   const struct open_run *other);
enum reason run_held_by(const struct open_run *run); /* as in struct run_in_front */
/* Whether a run that waits for others may start. */
must_use enum status lane_is_free(struct apply *a, const struct open_run *run, const struct job_marks *marks,
                                  bool *ret);

/* --- decide.c --- */

/* Whether the decision fits the current state of the job. */
bool decision_fits(const struct decision *decision, const struct job_spec *spec, const struct job_marks *marks);
/* Carries out a decision that fits. `nodes`: session 0 means that the session is over. */
must_use enum status run_decision(struct apply *a, struct decision_reader *decision, const struct job_spec *spec,
                                  struct job_marks *marks, const struct placement_node *nodes, uint32_t node_count);
/* Creates the next items of the job's list in this round, with their runs (state/sets/items.h). */
must_use enum status trigger_further_items(struct apply *a, const struct id *round, uint64_t serial);
/* Answers the event START as a TRIGGER does, if the offer fits the job. */
must_use enum status trigger_by_offer(struct apply *a, const struct event_key *start, const struct offer *offer);
/* The part of TRIGGER that a trial uses. It may refuse the entry. */
must_use enum status trigger_job(struct apply *a, const struct trigger_run *command);

/* --- runs.c --- */

/* Moves an ended run to `executions`. `was_open`: it was in `open`; otherwise it was skipped at once. Its phase is
 * the one before the end. Changes `marks`; the caller saves it. */
must_use enum status finish_run(struct apply *a, const struct open_run *run, bool was_open, struct job_marks *marks,
                                const struct run_end *end);
/* Gives an ended run another end; changes nothing else. NOT_FOUND: retention has deleted it. */
must_use enum status rewrite_execution(struct apply *a, struct open_run *run, struct run_end *end,
                                       bool *ret_had_failed);
/* Of a run that goes on after its newest attempt; PENDING: it had none. A node that stops cancels its attempts. */
enum run_status run_last_outcome(const struct open_run *run);
/* The end of a run without a result of its own. */
struct run_end plain_end(const struct apply *a, enum run_status status, enum reason reason);
/* The end of a run that is cancelled while no attempt is under way. */
struct run_end cancelled_end(const struct apply *a, const struct open_run *run, enum reason reason);
/* The node has lost the attempt, whose record is already added. The job's on_node_loss decides whether the run
 * gets another attempt or ends; a run that is pinned to a node that is `gone` ends. Saves all rows. `report` may be
 * NULL. */
must_use enum status lose_attempt(struct apply *a, struct open_run *run, struct job_marks *marks, enum reason reason,
                                  bool gone, const struct run_report *report);
/* Whether the node's row has this session. */
must_use enum status node_is_current(struct apply *a, const struct placement_node *node, bool *ret);
/* Reads the command's nodes; those whose session is over get session 0. */
must_use enum status take_current_nodes(struct apply *a, struct placement_node nodes[COMMAND_NODES_MAX],
                                        uint32_t *ret_count);
/* Whether attempt and session are those of the current attempt. */
bool attempt_fits(const struct open_run *run, uint32_t attempt, uint64_t session);
/* Ends the run, or asks its node or its hosts to. */
must_use enum status cancel_open_run(struct apply *a, struct open_run *run, enum reason reason);
/* After a restore, the rollout begins without an approval, a turn or locks. */
must_use enum status run_stop_waiting(struct apply *a, struct open_run *run, struct job_marks *marks);
/* Makes an ended run open again. Its round, trends and problems keep the old end, and the
 * caller corrects them after run_end_again. NOT_FOUND: retention has deleted it. */
must_use enum status run_reopen(struct apply *a, struct open_run *run, struct job_marks *marks,
                                enum run_status *ret_before);
must_use enum status run_end_again(struct apply *a, struct open_run *run, struct run_end *end, enum run_status before);

/* --- excluded_hours.c --- */

/* An agent has reported that an attempt of its own waits for a retry. Reports that failure if the hours hold the run.
 */
must_use enum status excluded_hours_follow_retry(struct apply *a, const struct id *execution);
/* Whether open runs are in front of this new one, and excluded hours hold them all. With `placement: all`, only the
 * runs of its own node count, and with `is_within_set` only those of its set. */
must_use enum status run_waits_only_for_held(struct apply *a, const struct open_run *run, bool is_within_set,
                                             bool *ret);

/* --- locks.c --- */

/* Takes all locks of the run, or none: *ret false. */
must_use enum status take_locks(struct apply *a, const struct job_spec *spec, struct open_run *run, bool *ret);
must_use enum status free_locks(struct apply *a, struct open_run *run); /* if it holds any */
/* Takes the locks even beyond their capacity, for a command that runs already. */
must_use enum status hold_locks(struct apply *a, const struct job_spec *spec, struct open_run *run);

/* --- fencing.c: level 3 --- */

must_use enum status next_fencing_number(struct apply *a, int64_t *ret);
/* For a restore: skips the numbers that the old cluster can have used in this time. */
must_use enum status skip_fencing_numbers(struct apply *a, int64_t elapsed_ms);

/* --- requeue.c --- */

/* `spec` is the new one, with another `concurrency`. Changes `marks`; the caller saves it. */
must_use enum status requeue_runs(struct apply *a, const struct job_spec *spec, struct job_marks *marks);

/* --- backfill.c --- */

must_use enum status end_backfill_run(struct apply *a, const struct open_run *run, const struct run_end *end);
/* A round keeps the place of its first run until its last step has ended. */
must_use enum status hold_backfill(struct apply *a, uint64_t serial, const struct id *id, bool holds);
must_use enum status forget_backfills(struct apply *a, uint64_t serial);
must_use enum status forget_backfill(struct apply *a, uint64_t serial, const struct id *id);
/* An edit changes the job's due times. Its backfills keep those that they were asked for. */
must_use enum status backfills_follow_schedule(struct apply *a, const struct job_spec *before);
/* For a restore, before it ends the runs: all backfills stay listed, and start no more runs. */
must_use enum status stop_backfills(struct apply *a);
must_use enum status count_backfill_failure(struct apply *a, uint64_t serial,
                                            const struct id *id); /* of a later step */

/* --- report.c --- */

/* The node never began the attempt. The run waits for a node again, or ends if it was cancelled. Saves all rows. */
must_use enum status release_attempt(struct apply *a, struct open_run *run, struct job_marks *marks,
                                     enum reason reason);
int64_t report_started_at(const struct apply *a, const struct run_report *report);
/* Sets times, outcome, codes and error. `started_ms` of *record is that of an earlier report, or 0. */
void describe_attempt(const struct apply *a, const struct run_report *report, struct attempt_record *record);

/* --- approval.c ---
 * How apply treats runs with approval (state/runs/approval.h). The caller saves the `marks` that a function changes. */

/* Whether the new run shares its decision with the job's previous run. */
must_use enum status approval_is_asked(struct apply *a, const struct open_run *run, bool *ret);
/* Writes the new run in PHASE_APPROVAL. `notifies`: with an event for the notifiers. */
must_use enum status approval_ask(struct apply *a, const struct job_spec *spec, struct open_run *run, bool notifies);
/* An edit has moved the run. If it waits for approval, the approvers are asked anew. The caller saves it. */
must_use enum status approval_follow_move(struct apply *a, const struct job_spec *spec, struct open_run *run);
/* The run leaves PHASE_APPROVAL, for whatever reason. */
must_use enum status approval_end_wait(struct apply *a, const struct open_run *run, struct job_marks *marks);
bool approval_is_overdue(const struct apply *a, const struct open_run *run);
/* Ends an overdue run, and saves the marks. */
must_use enum status approval_time_out(struct apply *a, struct open_run *run, struct job_marks *marks);
/* An edit has added `ping`: cancels the runs that wait for approval or for other runs, because a ping would start
 * them. */
must_use enum status withdraw_waiting_runs(struct apply *a, uint64_t serial, struct job_marks *marks);

/* overlap.c: gives an approved run its phase. It starts, or waits for other runs of its job; it is never skipped. The
 * caller saves it. */
must_use enum status admit_approved(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                    struct open_run *run);

/* --- gate.c ---
 * What a run needs besides a place: the locks of its job, and the turn of its round. state/scheduler/gate.c is the
 * leader's side. */

/* For an assignment: takes all that the run needs, or nothing (*ret false). */
must_use enum status gate_pass(struct apply *a, const struct job_spec *spec, struct open_run *run, bool *ret);

enum gate_state {
    GATE_OPEN,
    GATE_MAYBE_CLAIMED, /* its locks have no holder, but an older run that waits for another lock may come first */
    GATE_LOCKED,
    GATE_ROUND_OPEN, /* a round has the turn */
};
struct gate {
    enum gate_state state;
    const char *lock; /* the one that is held, or else the first; borrowed from the spec */
};
/* Finds out what a waiting run of the job waits for. */
must_use enum status gate_look(struct apply *a, const struct job_spec *spec, struct gate *ret);

/* --- unstarted.c ---
 * Work that has not started belongs to its job (RULE_WORK_FOLLOWS_JOB). */

/* The open runs that have not started take the present version and placement of their job. No marks, spec, run or
 * rollout may be loaded. */
must_use enum status runs_follow_job(struct apply *a, uint64_t serial);
must_use enum status runs_follow_edit(struct apply *a, uint64_t serial); /* the same within JOB_PUT */
must_use enum status run_follow_job(struct apply *a, const struct id *execution);
/* Gives the run the version and the default parameters of `spec`. The caller saves it. */
must_use enum status run_take_version(struct apply *a, const struct job_spec *spec, struct open_run *run);
/* Whether the node has the executor of the run and the tags of its job. */
must_use enum status run_fits_node(struct apply *a, const struct open_run *run, const char *node, bool *ret);
/* Whether it is a retry or a resumed step. A plain replay is not. */
bool run_is_retry(const struct open_run *run);

#endif
