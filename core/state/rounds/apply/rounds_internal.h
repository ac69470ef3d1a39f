/* Feature level 3 in apply: rounds, health and alerts. Conventions: state/apply/apply_internal.h. Where a function
 * takes `marks`, it may change them, and the caller saves them. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_ROUNDS_INTERNAL_H
#define CHRONOS_STATE_ROUNDS_APPLY_ROUNDS_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/health/alerts.h"
#include "state/jobs/selection.h"
#include "state/rounds/rows.h"

/* The id of a run as a field of a row; empty for a zero id. */
static inline struct bytes run_id_bytes(const struct id *execution)
{
    return (struct bytes){execution->bytes, id_is_zero(execution) ? 0 : ID_SIZE};
}

/* --- steps.c: the rows of rounds --- */

struct step {
    struct id round;
    uint64_t serial;
    struct step_row row;
};
/* NOT_FOUND: there is none, and *ret is an empty step with this key. */
must_use enum status load_step(struct apply *a, const struct id *round, uint64_t serial, struct step *ret);
must_use enum status need_step(struct apply *a, const struct id *round, uint64_t serial, struct step *ret);
/* Also counts the step in its round, which must exist. */
must_use enum status save_step(struct apply *a, struct step *step);
/* NOT_FOUND: there is none, and *ret is zero. */
must_use enum status load_round(struct apply *a, const struct id *round, struct round_row *ret);
must_use enum status need_round(struct apply *a, const struct id *round, struct round_row *ret);
must_use enum status save_round(struct apply *a, const struct id *round, const struct round_row *row);
/* Makes a round that has only its first step one that lists show. */
must_use enum status round_list(struct apply *a, const struct id *round);
/* Counts open runs and events. The round ends at 0, so count what follows before what has ended. */
must_use enum status round_count(struct apply *a, const struct id *round, int64_t change);
/* The caller saves the step. */
must_use enum status step_set_waiting(struct apply *a, struct step *step, bool is_waiting);
/* Forgets the result of a step that runs again. */
void step_reopen(struct step_row *step);
/* Saves the step. If it has its result, counts that for the job and announces it to the dependents. */
must_use enum status step_settle(struct apply *a, struct step *step, struct job_marks *marks);
/* The same, with the stored marks of the job, which may be deleted. */
must_use enum status step_settle_stored(struct apply *a, struct step *step);
/* Saves the step, and leaves the count of one of its runs to an event DEPENDENTS with the count STEP_ENDS. */
enum { STEP_ENDS = -1 };
must_use enum status step_end_later(struct apply *a, struct step *step);
must_use enum status rounds_restore(struct apply *a);

/* --- rounds.c: runs in rounds --- */

/* `count` runs of one due time or trigger are about to be created: sets the round in the first one's extras, which the
 * others copy. Call it for any trigger but DEPENDENCY. `replayed`: the round of the run that a replay repeats; or NULL.
 */
must_use enum status round_begin(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                                 struct open_run *first, uint32_t count, const struct id *replayed);
/* The same for the runs of a command that has several due times under `placement: all`. Call it for each run, with the
 * number of runs of its time that follow it. */
struct siblings {
    uint32_t left;
    struct id round;
};
must_use enum status round_join(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                                struct open_run *run, struct siblings *siblings, uint32_t following);
/* The same for the runs that answer the START event of a step. */
must_use enum status round_continue(struct apply *a, const struct event_row *start, uint32_t count,
                                    struct run_extras *extras);
/* Before that, under `placement: all`: leaves only the nodes that lack the work in `command`, if a resume asks so. */
must_use enum status round_choose_homes(struct apply *a, const struct event_row *start, struct trigger_run *command);
/* For each new run, before its row is written: gives it its parameters, and begins the round if dependents will
 * follow. The run borrows from state->params and state->people afterwards. */
must_use enum status round_admit(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                                 struct open_run *run);
/* A START event gets no run: REASON_CALENDAR or REASON_DISABLED. */
must_use enum status round_pass_over(struct apply *a, const struct event_row *start, enum reason reason);
must_use enum status round_end_run(struct apply *a, const struct open_run *run, struct job_marks *marks,
                                   const struct run_end *end);
/* Due times of a job with dependents got no run. */
must_use enum status round_drop(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                const struct decided_range *range);

/* shared.c: counts the ended runs whose parameters the round stores. */
must_use enum status round_count_sharing(struct apply *a, const struct id *round, int64_t change);

/* --- joins.c: what the result of a step means for the steps below it --- */

/* A result on its way to the dependents. */
struct arrival {
    struct step step;
    struct source_times times;
    uint32_t *budget; /* as in follow_step; at least 1 */
};
/* The runs that start a step, each once; more than EVENTS_LISTED_MAX are left out. */
struct parent_runs {
    uint32_t count;
    struct id ids[EVENTS_LISTED_MAX];
};
void parent_runs_add(struct parent_runs *runs, const struct id *execution); /* ignores a zero id */
struct bytes parent_runs_bytes(const struct parent_runs *runs);
/* An event DEPENDENTS that names a round. `budget`: links that the entry may still look at. */
must_use enum status follow_step(struct apply *a, const struct event_key *key, const struct event_row *event,
                                 struct source_times times, uint32_t *budget);
/* Asks the leader for a run of the step. `parents`: ids of runs. The caller saves the step. */
must_use enum status step_start(struct apply *a, struct step *step, struct bytes parents);
/* Ends the step because of this end of a parent: with a skipped run if it is BLOCKED. The caller settles the step. */
must_use enum status step_skip(struct apply *a, struct step *step, enum step_verdict verdict, uint64_t parent,
                               const struct step_end *end, const struct id *execution);
/* The same for a reason of its own, always with a skipped run. */
must_use enum status step_skip_for(struct apply *a, struct step *step, enum reason reason, const char *why);

/* --- collect.c: joins across rounds --- */

must_use enum status collect_end(struct apply *a, const struct arrival *arrival, uint64_t serial,
                                 uint32_t parent_count);
/* A resume has repeated a parent of a join that was decided in this round: replaces the end that the join has of it. */
must_use enum status collect_again(struct apply *a, const struct step *arrived, uint64_t serial);

/* --- state/runs/apply/runs.c --- */

/* Ends the run, or asks its node or its hosts to. */
must_use enum status cancel_open_run(struct apply *a, struct open_run *run, enum reason reason);

/* --- state/runs/apply/backfill.c --- */

must_use enum status count_backfill_failure(struct apply *a, uint64_t serial,
                                            const struct id *id); /* of a later step */

/* --- reach.c --- */

/* Whether the round of `from` gets to the job: through any parent of an `any` job, through all parents of others. */
must_use enum status round_reaches(struct apply *a, const struct step *from, uint64_t serial, bool *ret);
/* A job with a schedule that also runs when its one parent fails. It belongs to the parent's round only then, so that
 * joins below it otherwise collect its scheduled runs. */
must_use enum status is_fallback(struct apply *a, const struct job_spec *spec, bool *ret);
/* The job itself if it has a schedule, or else the nearest job above it that has one. *ret 0: none. */
must_use enum status find_source(struct apply *a, uint64_t serial, uint64_t *ret);

/* --- state/health/apply/health.c and state/problems/apply/ --- */

/* Zeros where there is none. */
must_use enum status load_health(struct apply *a, uint64_t serial, struct health_row *ret);
/* Deletes a row without troubles and problems; that must exist. */
must_use enum status save_health(struct apply *a, uint64_t serial, const struct health_row *health);
/* The result of a job in a round. */
struct job_result {
    struct step_end end;
    int64_t flags; /* of its step */
    int64_t scheduled_ms, completed_ms, attempts;
    struct id execution;
    const char *error, *nodes;
    bool is_message;
    bool has_own_work;    /* run_has_own_work */
    bool is_late_success; /* the run has counted as a failure before */
    struct id backfill;   /* of a run that has no step, with the number of its due times; zero: none */
    int64_t backfill_total;
};
void marks_set_last(struct job_marks *marks, const struct job_result *result);
/* Last status, failures in a row, health, events, disable_on_failure. */
must_use enum status count_job_result(struct apply *a, uint64_t serial, struct job_marks *marks,
                                      const struct job_result *result);
/* hosts/health.c: what the newest results of a job with `all` on its hosts say together. */
struct host_troubles {
    bool has_hosts;
    bool has_failure, has_failure_then; /* the second: for `due_ms` */
    int64_t missed_ms;                  /* the newest due time that a host has missed; 0: none */
    enum reason missed_for;
    int64_t ran_ms; /* the newest due time that ran on a host, and how; 0: none */
    enum run_status ran_as;
};
/* What a backlog of reports has brought. */
struct backlog_result {
    struct job_result failure; /* the newest one; scheduled_ms 0: none */
    int64_t failures, streak;  /* see struct backlog */
    int64_t first_ms;          /* likewise */
    bool has_success;
    struct host_troubles hosts;
};
must_use enum status count_backlog(struct apply *a, uint64_t serial, struct job_marks *marks,
                                   const struct backlog_result *result);
/* Only failures that have not healed count towards disable_on_failure. */
must_use enum status count_backlog_streak(struct apply *a, uint64_t serial, struct job_marks *marks,
                                          const struct backlog_result *result);
/* results/backlog.c: the job is deleted. */
must_use enum status results_forget(struct apply *a, uint64_t job);
/* results/due_runs.c: as begin_run, for a due time that agents may report. A report may have created the run. */
must_use enum status due_run_begin(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                   struct open_run *run, const struct placement_node *node, bool *ret_begun);
/* The same file: the run of a due time that a handover gives to the cluster. One that was not run has stopped waiting
 * for a report, so the time needs a new run. */
enum due_run { DUE_RUN_NONE, DUE_RUN_STANDS, DUE_RUN_WAS_NOT_RUN };
must_use enum status due_run_find(struct apply *a, const struct job_spec *spec, int64_t due_ms, enum due_run *ret);
/* state/retention/apply.c: makes the run `next` name another one as its predecessor. */
must_use enum status relink_run(struct apply *a, const struct id *next, const struct id *previous);
must_use enum status host_health_sum(struct apply *a, uint64_t job, int64_t due_ms, struct host_troubles *ret);
/* Deletes the health of the hosts if the job stops tracking them. */
must_use enum status host_health_follow_edit(struct apply *a, const struct job_spec *before,
                                             const struct job_spec *after);
/* hosts/survey.c: adds `hosts_lost` or `hosts_back` for this notifier. STALE: the other one is true. */
must_use enum status hosts_tell_again(struct apply *a, uint64_t notifier, enum job_event kind);
must_use enum status hosts_find_losses(struct apply *a); /* level 4 begins: the next step gives them their problem */
/* hosts/runs.c: the host of a run on one host, as a list of nodes. It stays as it is for any other run. */
must_use enum status rollout_name_host(struct apply *a, struct bytes execution, char ret[NODE_LIST_SIZE]);
/* The stamp up to which all hosts of the job have done their work: when its oldest open round began, or now. */
must_use enum status rollouts_done_until(struct apply *a, uint64_t job, int64_t *ret_ms);
/* Of rollout_halt, for a run that has ended. NOT_FOUND: none of its host runs is unknown. */
must_use enum status rollout_cancel_unknown(struct apply *a, const struct id *execution);
/* `is_followed`: a later due time gets a run. */
must_use enum status health_miss(struct apply *a, uint64_t serial, const struct decided_range *range, bool is_followed);
/* The job is not needed in the round of this time, so an earlier round blocks it no longer. */
must_use enum status health_unblock(struct apply *a, uint64_t serial, int64_t scheduled_ms);
must_use enum status health_quarantine(struct apply *a, uint64_t serial, const char *why);
/* A run has passed warn_after, or blocks its job. *ret_is_known: that is no news. */
must_use enum status health_begin_slow(struct apply *a, const struct open_run *run, const struct slow_cause *cause,
                                       bool *ret_is_known);
must_use enum status health_end_slow(struct apply *a, const struct open_run *run, const struct run_end *end);
/* `since_ms` 0: the job is not silent. */
must_use enum status health_set_silent(struct apply *a, uint64_t serial, int64_t since_ms);
must_use enum status forget_health(struct apply *a, uint64_t serial);

/* These need feature level 4. `is_newest`: the result is the job's last status. */
must_use enum status problems_count_result(struct apply *a, uint64_t serial, struct job_marks *marks,
                                           const struct job_result *result, bool is_newest);
/* Level 5: hosts have failed for good in a run that is still open. */
must_use enum status problems_count_early_failure(struct apply *a, uint64_t serial, const struct job_result *result);
/* Due times of an autonomous job that get no round. */
must_use enum status problems_miss_below(struct apply *a, uint64_t serial, const struct decided_range *range);
/* Of a call, which covers no work. */
must_use enum status problems_note_success(struct apply *a, uint64_t serial, const struct id *execution);
must_use enum status problems_set_stopped(struct apply *a, uint64_t serial, enum reason reason, const char *why);
must_use enum status problems_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after);
/* The hosts are removed or edited. */
must_use enum status problems_follow_hosts(struct apply *a, const uint32_t *hosts, uint32_t count);
must_use enum status problems_forget(struct apply *a, uint64_t serial);
/* Adds the event for the newest problem with this trouble. `notifier` 0: for all. */
must_use enum status problems_tell_again(struct apply *a, uint64_t serial, enum job_event kind, uint64_t notifier);
/* The same for growth that was no news when it came. STALE: there is none. */
must_use enum status problems_remind(struct apply *a, uint64_t serial);

/* --- alerts.c --- */

must_use enum status save_alert(struct apply *a, uint64_t notifier, uint64_t serial, const struct alert_row *alert);
/* The message that this entry creates has the event. `ret_key`: for the receiver; *ret_is_first: no earlier event of
 * the message is about the job. */
must_use enum status alert_send(struct apply *a, uint64_t notifier, const struct event_row *event,
                                char ret_key[JOB_NAME_TEXT_SIZE], bool *ret_is_first);
must_use enum status alerts_end_message(struct apply *a, const struct open_run *message, const struct run_end *end);
must_use enum status forget_alerts(struct apply *a, uint64_t notifier);
/* The job is being deleted: its alerts keep its last name for the event `deleted`. */
must_use enum status alerts_keep_name(struct apply *a, const struct job *job);

/* --- state/resources/apply/pauses.c --- */

/* Pauses follow the job that they name. `name` NULL: it is deleted. */
must_use enum status pauses_follow_name(struct apply *a, const char *before, const char *name);

/* --- state/resources/apply/pause_limits.c --- */

/* For a new pause with this document. If it fits, an ended one may be deleted. */
must_use enum status pauses_make_space(struct apply *a, struct bytes document, bool *ret_fits);

/* --- state/jobs/apply/deleted.c --- */

must_use enum status deleted_job_keep(struct apply *a, const struct job *job); /* it still has its row */
/* Deletes the job's marks: its last open run has ended. */
must_use enum status deleted_job_count_runs(struct apply *a, uint64_t serial, uint32_t count);
must_use enum status deleted_job_lose_run(struct apply *a, uint64_t serial); /* afterwards, by retention */

/* --- state/apply/upgrade.c --- */

/* Level 3 begins: makes the rows of `health` and `alerts` from what level 2 has recorded. */
must_use enum status upgrade_to_rounds(struct apply *a);

#endif
