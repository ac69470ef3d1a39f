/* Apply for hosts and rollouts, by the rules of apply_internal.h.
 *
 * A host run follows from the present state of its host and its rollout, never from an event (host_run_follow). So a
 * command that concerns many host runs only notes that they must be looked at, and steps do that in limited parts. */
#ifndef CHRONOS_STATE_HOSTS_APPLY_HOSTS_INTERNAL_H
#define CHRONOS_STATE_HOSTS_APPLY_HOSTS_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/hosts/keys_internal.h"

struct host_troubles;

/* Work is counted in reads of a host; a change of a host run costs COST_CHANGE. */
enum { COST_CHANGE = 16, STEP_BUDGET = HOST_BATCH_MAX * COST_CHANGE };
/* What so many bytes of patterns add to the read of a host. */
static inline int64_t cost_of_patterns(const struct apply *a, size_t size)
{
    return has_rule(a, RULE_PATTERNS_COST) ? (int64_t)(size / 512) : 0;
}

/* A rollout between rollout_open and rollout_close. Only one is open at a time. */
struct rollout {
    struct apply *a;
    struct id id;
    struct rollout_row row, stored;
    struct fleet_job job, stored_job;
    struct job_spec plan;
    int64_t budget;
    bool is_reported;        /* a report has changed a host run */
    struct bytes outputs;    /* of the attempt that this entry reports; borrowed from it */
    struct bytes only_hosts; /* of the run, during rollout_select */
};

/* --- tables.c --- */

/* The prefix in lanes_table. `job` 0: of all jobs. */
struct row_key lanes_of(uint32_t host, uint64_t job);

/* Adds or deletes the entry of an index if `is_in` differs from `was_in`. */
must_use enum status follow_index(struct apply *a, const struct row_key *key, bool was_in, bool is_in);
must_use enum status load_census(struct apply *a, struct host_census *ret);
must_use enum status save_census(struct apply *a, const struct host_census *census);
/* The open host runs of the host are looked at again; `job` 0: of all jobs. */
must_use enum status ask_for_visit(struct apply *a, uint32_t host, uint64_t job);

must_use enum status ask_for_census_step(struct apply *a);

/* --- hosts.c --- */

/* NOT_FOUND: there is no such host. */
must_use enum status load_host(struct apply *a, uint32_t serial, struct host_row *ret);
/* `before` NULL: a new host. Keeps indexes and census. */
must_use enum status write_host(struct apply *a, const struct host_row *before, const struct host_row *after);
must_use enum status host_delete_rows(struct apply *a, const struct host_row *host); /* for react_to_host_deletion */
must_use enum status remove_hosts(struct apply *a, const uint32_t *serials, uint32_t count);
must_use enum status survey_by(struct apply *a, int64_t stamp_ms); /* or earlier */
bool host_lists_fit(struct bytes tags, struct bytes scopes);

/* --- survey.c --- */

must_use enum status survey_hosts(struct apply *a);
/* Adds `hosts_lost` or `hosts_back` for this notifier. STALE: the other one is true. */
must_use enum status hosts_tell_again(struct apply *a, uint64_t notifier, enum job_event kind);
must_use enum status hosts_find_losses(struct apply *a); /* level 4 begins: the next step gives them their problem */

/* --- rollout.c --- */

must_use enum status rollout_open(struct apply *a, const struct id *execution, struct rollout *ret); /* NOT_FOUND */
must_use enum status rollout_flush(struct rollout *r); /* writes what has changed; leaves the ordinary run alone */
must_use enum status rollout_close(struct rollout *r); /* also updates, ends or corrects the ordinary run */
/* False: rollout_close may end or correct its run, so it must come before the next change of a host run. */
bool rollout_may_stay_open(const struct rollout *r);
/* Writes the row of fleet_jobs_table, or deletes it if it has only zeros. */
must_use enum status save_fleet_job(struct apply *a, uint64_t serial, const struct fleet_job *job);
/* Writes a head that is not open; `row` NULL: deletes it. */
must_use enum status write_head(struct apply *a, const struct id *execution, const struct rollout_row *stored,
                                const struct rollout_row *row);
int64_t rollout_open_count(const struct rollout_row *row); /* with the unknown ones */
bool rollout_is_gated(const struct rollout *r);            /* its hosts start from the queue, once all are known */
int64_t rollout_due_stamp(const struct rollout *r);        /* its due time; never later than its begin */
bool rollout_may_start(const struct rollout *r, enum ready_class class);
void rollout_judge_failures(struct rollout *r); /* stops it if too many hosts have failed */
void rollout_stop(struct rollout *r);           /* as if they had */
/* Whether `stop_after` lets it go on beside one more host that stays down, and `at_once` leaves a place for that. */
bool rollout_outlasts_down_host(const struct rollout *r);
/* Before a host run takes a result of its agent. `is_late`: it is a part of a backlog. */
void rollout_note_report(struct rollout *r, bool is_late, int64_t completed_ms);
must_use enum status rollout_may_select(struct rollout *r, bool *ret);

/* --- host_run.c --- */

/* `before` NULL: a new one; `after` NULL: it is deleted. Keeps indexes and counts. */
must_use enum status write_host_run(struct rollout *r, const struct host_run *before, const struct host_run *after);
/* As state_get_host_run, but faster for a host that the round lacks. */
must_use enum status load_host_run(struct rollout *r, uint32_t host, struct host_run *ret);
must_use enum status need_host_run(struct rollout *r, uint32_t host, struct host_run *ret);
must_use enum status host_run_name_again(struct rollout *r, struct host_run *run); /* a packed one has lost its name */
enum ready_class ready_class_of(const struct host_run *run);
void host_run_end(const struct rollout *r, struct host_run *run, enum run_status status, enum reason reason);

/* --- follow.c --- */

/* Changes `run` as the present state requires; the caller writes it. `host` NULL: it is removed. `is_its_turn`: it
 * comes from the front of the queue. */
must_use enum status host_run_follow(struct rollout *r, struct host_run *run, const struct host_row *host,
                                     bool is_its_turn);
/* The same for a stored one, which it writes. */
must_use enum status host_run_revisit(struct rollout *r, uint32_t host, bool is_its_turn, struct host_run *ret);
void host_run_assign(struct rollout *r, struct host_run *run, const struct host_row *host);
void host_run_give_up(const struct rollout *r, struct host_run *run, enum reason reason);   /* one that is not sent */
void host_run_cancel(const struct rollout *r, struct host_run *run, enum reason reason);    /* likewise */
void host_run_write_off(const struct rollout *r, struct host_run *run, enum reason reason); /* one that is sent */
void host_run_release(struct rollout *r, struct host_run *run); /* its attempt has not started and never will */
/* The attempt has ended as lost. If `may_repeat`, the job's on_node_loss decides whether the run gets another one. */
must_use enum status host_run_lose(struct rollout *r, struct host_run *run, enum reason reason, bool may_repeat);
/* Lets the host run wait for its next attempt; `report` is that of the failed one. */
void host_run_back_off(const struct rollout *r, struct host_run *run, const struct run_report *report);
/* Releases the attempts of host_presence.unsent. */
must_use enum status host_release_unsent(struct apply *a, uint32_t host, struct bytes unsent);
bool rollout_frees_locks_early(const struct rollout *r); /* as soon as the timeout must have ended the command */
/* Of the attempt that is sent. It becomes earlier only if that function says so. */
int64_t host_run_deadline(const struct rollout *r, const struct host_run *run, const struct host_row *host);

/* --- comeback.c --- */

bool host_run_awaits_journal(const struct host_run *run);
/* Begins or ends that wait, for an attempt that is sent. */
must_use enum status host_run_follow_journal(struct rollout *r, struct host_run *run, const struct host_row *host);
/* A stamp: until then a run from before the host's link waits for the end of the boot. 0: it may start. */
int64_t rollout_awaits_boot_until(const struct rollout *r, const struct host_row *host);

/* --- reboot.c: `rollout.reboots` --- */

/* Makes a success of an attempt that a shutdown may have cut. True: the result holds only after a reboot. */
bool reboot_confirms_report(const struct host_run *run, struct run_report *report);
bool reboot_is_done(const struct host_run *run, const struct host_row *host);
/* For a host run that is REBOOTING. `host` NULL: it is removed. */
must_use enum status reboot_follow(struct rollout *r, struct host_run *run, const struct host_row *host);
/* Whether the attempt is sent, and the link of its host has ended. Then reboot_await takes the place of UNKNOWN. */
bool reboot_may_have_begun(const struct rollout *r, const struct host_run *run, const struct host_row *host);
must_use enum status reboot_await(struct rollout *r, struct host_run *run, const struct host_row *host);
void reboot_keep_place(const struct rollout *r, struct host_run *run); /* for one that is UNKNOWN */
must_use enum status reboot_give_up(struct rollout *r, struct host_run *run);

/* --- lane.c: the runs of one job on one host --- */

struct lane_verdict {
    enum reason skipped_as; /* NONE: it is admitted, or waits */
    bool waits;
    bool waits_for_newer;
    bool is_replaced; /* a newer run waits under `replace` */
};
/* For a step that waits on the host. *ret: the newest one that waits there supersedes it (step_supersede). */
must_use enum status lane_supersede(struct rollout *r, uint32_t host, bool *ret);
must_use enum status lane_judge(struct rollout *r, uint32_t host, struct lane_verdict *ret);
must_use enum status lane_wake(struct rollout *r, uint32_t host);               /* if a run waits in it */
must_use enum status lane_is_busy(struct rollout *r, uint32_t host, bool *ret); /* another run is admitted */

/* --- runs.c --- */

/* As rollout_create, for a run that an edit has moved. `before`: its discarded rollout. */
must_use enum status rollout_create_again(struct apply *a, const struct job_spec *spec, struct open_run *run,
                                          const struct rollout_row *before);
must_use enum status rollout_put_plan(struct apply *a, const struct job_spec *spec, const struct open_run *run);
static inline bool rollout_has_begun(const struct open_run *run)
{
    return run->extras.on_hosts != 0 && (run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING);
}
/* For a new run, before its row is written. */
must_use enum status rollout_create(struct apply *a, const struct job_spec *spec, struct open_run *run, bool force);
/* In the place of an assignment; writes the run, and never ends it. */
must_use enum status rollout_begin(struct apply *a, struct open_run *run, bool is_new);
/* No further host starts; with `cancels` the running ones are cancelled. Steps do the work and end the run. */
must_use enum status rollout_halt(struct apply *a, const struct id *execution, enum reason reason, bool cancels);
/* Ends the host runs of a held rollout that have no attempt under way. It takes a step at once, so that the next entry
 * finds a small run ended. */
must_use enum status rollout_stop_held(struct apply *a, const struct id *execution, enum reason reason);
/* After an edit of `concurrency` or `max_concurrent`: the open runs of the job follow it on their hosts. */
must_use enum status rollouts_follow_concurrency(struct apply *a, const struct job_spec *spec);
must_use enum status rollout_follow_end(struct apply *a, const struct id *execution, enum reason reason);
must_use enum status hosts_restore(struct apply *a); /* before the runs end */
/* The host of a run on one host, as a list of nodes. It stays as it is for any other run. */
must_use enum status rollout_name_host(struct apply *a, struct bytes execution, char ret[NODE_LIST_SIZE]);
/* The stamp up to which all hosts of the job have done their work: when its oldest open round began, or now. */
must_use enum status rollouts_done_until(struct apply *a, uint64_t job, int64_t *ret_ms);
/* Of rollout_halt, for a run that has ended. NOT_FOUND: none of its host runs is unknown. */
must_use enum status rollout_cancel_unknown(struct apply *a, const struct id *execution);
/* The old cluster may have started each open run on hosts. So a restore keeps such a run open until its hosts have
 * reported, and the run starts nothing. *ret false: the restore must end the run. */
must_use enum status rollout_outlive_restore(struct apply *a, const struct id *execution, bool *ret);

/* --- unstarted.c --- */

/* The run is for one host, and may move only while that host's copy of the job does not cover its due time. */
bool rollout_stays_with_copy(const struct rollout *r);
/* No link has sent it, no agent decides it, and no person has stopped it. */
must_use enum status rollout_is_unstarted(struct rollout *r, bool *ret);
/* Deletes such a rollout, and sets `attempt` of its row. Do not close it afterwards. */
must_use enum status rollout_discard(struct rollout *r);
void rollout_catch_up(struct rollout *r, const struct open_run *run); /* it begins: sets `catches_up` and its wait */
/* With `execute_all`, a new due time is a catch-up while the runs before it wait for their host. */
must_use enum status due_time_follow_absence(struct apply *a, const struct job_spec *spec, struct open_run *run);

/* --- late.c --- */

/* A stamp: until then a host that has just connected may report the work that this run repeats. 0: it may start. */
int64_t rollout_awaits_reports_until(const struct rollout *r, const struct host_row *host);
/* Sets `skips_caught_up` of the new rollout of this run. */
must_use enum status catch_up_decide_skip(struct apply *a, const struct job_spec *spec, const struct open_run *run,
                                          struct rollout_row *row);
/* Ends a host run without an attempt as a success, if its agent has done the work in its own run. */
must_use enum status catch_up_end_repeat(struct rollout *r, struct host_run *run);
must_use enum status late_success_count(struct apply *a, const struct open_run *run, const struct run_end *end);
/* The host has reported a late success of this run. No rollout may be open. */
must_use enum status late_success_end_repeat(struct apply *a, const struct id *execution, uint32_t host,
                                             struct bytes outputs);

/* --- select.c --- */

must_use enum status rollout_select(struct rollout *r);

/* --- health.c --- */

/* `status`: SUCCESS, a failure, or SKIPPED with a reason: the host missed the run. */
struct host_result {
    int64_t due_ms;
    unsigned status;
    enum reason reason;
    uint64_t values; /* values_key of the run */
    bool is_narrowed;
};
/* The same for what an agent reports: also a due time that it has left out by plan. */
must_use enum status host_health_report(struct apply *a, uint64_t job, uint32_t host, const struct host_result *result);
/* An agent whose clock is ahead has reported this due time before it has come. A time that it has missed is ignored. */
must_use enum status host_health_note_early(struct apply *a, uint64_t job, uint32_t host,
                                            const struct host_result *result);
must_use enum status host_health_was_early(struct rollout *r, uint32_t host, bool *ret); /* the round's due time */
must_use enum status host_health_follow(struct rollout *r, const struct host_run *run);  /* notes its result, if any */
/* Forgets the hosts that are removed or no longer match. Those with a success since `due_ms` are not looked at. */
must_use enum status host_health_prune(struct apply *a, uint64_t job, int64_t due_ms);
must_use enum status owing_hosts_tidy(struct apply *a, uint64_t job); /* after a run; level 3 has no such rows */
/* Whether a host that owes a report has come up since that time. */
must_use enum status host_health_find_returned(struct apply *a, uint64_t job, int64_t since_ms, bool *ret);
/* Skipped, and not by plan. */
bool host_run_is_missed(const struct apply *a, const struct host_run *run, const struct host_row *host);
must_use enum status host_health_sum(struct apply *a, uint64_t job, int64_t due_ms, struct host_troubles *ret);
/* Deletes the health of the hosts if the job stops tracking them. */
must_use enum status host_health_follow_edit(struct apply *a, const struct job_spec *before,
                                             const struct job_spec *after);

/* --- groups.c --- */

must_use enum status group_find(struct rollout *r, const struct host_run *run, const struct run_report *report,
                                uint32_t *ret); /* makes one; 0: there are too many */
/* Moves an attempt to the group for the `outcome` and `error` that it has got after its report. */
must_use enum status group_restate(struct rollout *r, struct host_run *run);
must_use enum status group_count(struct rollout *r, uint32_t group, int step);

/* --- result.c: the ordinary run --- */

/* Sets the members that users see. `texts` holds what they borrow. */
struct shown_texts {
    struct host_run one; /* `host` 0: there is none */
    uint8_t counts[4 * (HOST_STATUS_COUNT + 2)];
};
must_use enum status rollout_show(struct rollout *r, struct open_run *run, struct shown_texts *texts);
must_use enum status rollout_keep_attempt(struct rollout *r, const struct host_run *run); /* another one follows */
must_use enum status rollout_keep_run(struct rollout *r, const struct open_run *run);     /* for late results */
must_use enum status rollout_correct(struct rollout *r);                                  /* if `correct_ms` has come */

/* --- pack.c --- */

must_use enum status rollout_retire(struct rollout *r); /* it has ended: an older round is packed */
must_use enum status rollout_pack(struct rollout *r);
/* A packed host run gets this end, or leaves its range if it is not `is_packed`. */
must_use enum status rollout_repack(struct rollout *r, const struct host_run *run);
must_use enum status rollout_delete(struct rollout *r); /* a part of its rows; do not close it afterwards */
/* Retention deletes the run. */
must_use enum status rollout_expire(struct apply *a, const struct id *execution);

/* --- setup.c --- */

must_use enum status forget_node_addresses(struct apply *a, struct bytes node);

/* --- reopen.c --- */

/* Before a restore ends a run that waits for a node: an edit may have moved it to hosts. */
must_use enum status rollout_await_move(struct apply *a, const struct open_run *run);
/* Opens an ended run for an attempt that a host reports late. `plan` is for a rollout that has none. NOT_FOUND. */
must_use enum status rollout_reopen(struct apply *a, const struct id *execution, const struct job_spec *plan,
                                    struct job_marks *marks);
/* A run on one host becomes a run on all hosts that report it. */
must_use enum status rollout_widen(struct rollout *r);
/* Opens the ended round of a watched job again. The caller gives it an open host run. NOT_FOUND. */
must_use enum status rollout_reopen_line(struct rollout *r);

#endif
