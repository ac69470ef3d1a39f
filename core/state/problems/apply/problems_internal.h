/* Apply for problems. Conventions: state/rounds/apply/rounds_internal.h.
 *
 * A change of a job's problems lies between job_problems_open and job_problems_close. Nothing in between may end a run,
 * because that would open them again. */
#ifndef CHRONOS_STATE_PROBLEMS_APPLY_PROBLEMS_INTERNAL_H
#define CHRONOS_STATE_PROBLEMS_APPLY_PROBLEMS_INTERNAL_H

#include "state/apply/apply_internal.h"
#include "state/problems/problems.h"

struct backlog_result;
struct job_result;
struct rollout;
struct step;

/* --- store.c --- */

struct job_problems {
    struct apply *a;
    uint64_t serial;
    struct health_row health; /* the summary */
    int64_t told;             /* the troubles that have opened alerts */
    int64_t announced;        /* those and the ones that this change has reported */
    bool is_changed;
    bool has_closed_work; /* with these values, by a result in this round or else zero */
    uint64_t closed_values;
    struct id round;
    struct id closed_round;      /* in which that work was missing; zero: unknown */
    int64_t line_group, speaker; /* of a changed problem with problem_follows_group; 0: none */
    int64_t failing_lines;       /* what the change adds to the problems with `is_of_takeover` */
    /* For the event `recovered`: */
    struct event_row recovery;
    struct id recovered_by;
    char about[PROBLEM_ABOUT_SIZE];
    char note[ERROR_TEXT_SIZE]; /* space for its `error` */
};
/* Gives a job from feature level 3 its rows. */
must_use enum status job_problems_open(struct apply *a, uint64_t serial, struct job_problems *ret);
/* Writes the summary, and `recovered` if a trouble has ended. Returns `status` if that is an error. */
must_use enum status job_problems_close(struct job_problems *p, enum status status);
/* Whether the job may have problems; this is all that a healthy job pays. */
must_use enum status job_has_problems(struct apply *a, uint64_t serial, bool *ret);

/* Without such a row, *ret is empty and has the key. */
must_use enum status problem_load(struct job_problems *p, const struct problem_key *key, struct problem *ret);
bool problem_is_new(const struct problem *problem);
/* Gives a new one its id. */
must_use enum status problem_save(struct job_problems *p, struct problem *problem);
/* Also deletes its times. */
must_use enum status problem_delete(struct job_problems *p, const struct problem_key *key);
/* Deletes it, and keeps its subject for the event `recovered`. */
must_use enum status problem_close(struct job_problems *p, const struct problem *problem);
/* Sets `troubles` by the parts, and saves or closes the problem. */
must_use enum status problem_settle(struct job_problems *p, struct problem *problem);
struct problem_part *problem_part_of(struct problem *problem, enum job_event event);
/* The first problem of the job after `problem`; with `has_values`, only one with the same values. Start with
 * *is_first true. NOT_FOUND. */
must_use enum status problem_next(struct job_problems *p, bool has_values, bool *is_first, struct problem *problem);
/* The job fails no more: `consecutive_failures` and `disable_on_failure` count from 0. `marks` NULL: the stored ones.
 */
must_use enum status forget_failures(struct apply *a, uint64_t serial, struct job_marks *marks);

/* Changes how many problems need the round, which retention then spares. */
must_use enum status problem_count_round(struct apply *a, const struct id *round, int step);
must_use enum status problems_forget(struct apply *a, uint64_t serial); /* needs feature level 4 */

/* --- tell.c --- */

enum growth { GROWTH_NONE, GROWTH_MORE /* further hosts */, GROWTH_NEW /* a new problem */ };
/* Adds the event for a problem that was just saved. Notifiers without `repeat` get it only if it is news. */
must_use enum status problem_tell(struct job_problems *p, const struct problem *problem, enum job_event kind,
                                  enum growth growth);
/* The same for a run whose failure the problem has had before. It adds the event only for a different failure. */
must_use enum status problem_tell_if_different(struct job_problems *p, const struct problem *problem);
/* As add_event, unless the job is a notifier. */
must_use enum status add_problem_event(struct apply *a, const struct event_row *event);
/* The troubles of the problem that open no alert. A restore makes most jobs miss a time, and a person has asked for it.
 */
int64_t problem_untold(const struct problem *problem);
/* Level 4. Adds the event for the newest problem with this trouble. `notifier` 0: for all. */
must_use enum status problems_tell_again(struct apply *a, uint64_t serial, enum job_event kind, uint64_t notifier);
/* Adds the event that counts the failed items or sets of the job. */
must_use enum status problems_tell_count(struct apply *a, uint64_t serial, int64_t failed, int64_t total);
/* Adds the events that have waited for their hour. STALE: there is none. */
must_use enum status problems_remind(struct apply *a, uint64_t serial);

/* --- work.c --- */

/* The work that a result is about. */
struct work {
    uint64_t serial, values, overrides;
    char text[PROBLEM_VALUES_SIZE];
    struct id round;
    enum run_trigger trigger;
    bool is_backfill; /* or of a call's round: only a success of its own time covers it */
    bool is_of_call;  /* a step in the round of a call; it covers nothing else */
    bool counts_each_time, is_on_all_nodes;
    struct id backfill; /* as in struct job_result, with the next one */
    int64_t backfill_total;
    bool is_corrected;   /* state/rounds/correction.h: `values` are its first ones */
    uint64_t run_values; /* those that the run had */
    bool has_hosts;      /* each of its hosts has a row that says whether it lacks the work */
    uint64_t only_hosts; /* of a run with STEP_IS_NARROWED: a hash of its patterns; otherwise 0 */
    bool is_of_set;      /* ROUND_OF_SET */
    bool is_owed_gather; /* problems_find_owed_gather */
    struct id execution; /* zero: the time had no run */
    bool has_params;
    int64_t now_ms; /* 0 below RULE_DUE_ORDER */
};
must_use enum status work_of(struct apply *a, uint64_t serial, const struct id *execution, struct work *ret);
/* Whether a success with these values for this time or a later one came before this result. */
must_use enum status work_is_covered(struct apply *a, const struct work *work, const struct job_marks *marks,
                                     const struct job_result *result, bool *ret);
struct late_nodes {
    char lacking[NODE_LIST_SIZE]; /* the nodes of the result that have no later success */
    struct id open_round;         /* of the earliest later run that is still open; zero: none */
};
/* For `placement: all`. */
must_use enum status work_find_late_nodes(struct apply *a, const struct work *work, const struct job_marks *marks,
                                          const struct job_result *result, struct late_nodes *ret);
/* How many runs of this work in a row, up to `max`, were replaced; the newest is `execution`. */
must_use enum status work_count_replaced(struct apply *a, const struct work *work, const struct id *execution,
                                         uint32_t max, uint32_t *ret);
/* Whether `count` successes in a row, from this run back, took longer than the limit. */
must_use enum status work_was_slow(struct apply *a, const struct id *execution, uint32_t count, int64_t limit_ms,
                                   bool *ret);

/* --- unfinished.c --- */

/* Work that has ended without being done. */
struct gap {
    enum job_event event; /* FAILED, MISSED or BLOCKED */
    int64_t first_ms;     /* of a range; `part.due_ms` is its last time */
    struct problem_part part;
    int64_t in_a_row; /* of a backlog: at least so many times have ended like this */
    const char *nodes;
    bool is_triggered;
    bool is_of_hosts;       /* the rows of the hosts say what is missing */
    bool is_known;          /* the problem has had this failure since before its run ended */
    bool is_told;           /* level 9: it is known, and no further host has failed since */
    enum reason missed_for; /* of a failure: why other hosts have missed its run; NONE: none has */
};
struct gap gap_as_miss(struct gap gap, enum reason reason); /* the part of a failed run that hosts have missed */
must_use enum status problems_add(struct job_problems *p, const struct work *work, const struct gap *gap);
/* The same for a problem that the caller has loaded and saves, of another kind than TIMES. */
void problem_take_gap(struct problem *problem, const struct work *work, const struct gap *gap);
struct done {
    int64_t due_ms;
    struct id execution;
    int64_t flags;   /* of its step */
    bool is_by_hand; /* a person has marked it as done, or refused it: it covers nothing else */
    bool is_late;    /* a late report, which starts no step */
    bool is_idle;    /* it had nothing to do, so it covers no other time */
};
must_use enum status problems_cover(struct job_problems *p, const struct work *work, const struct done *done);
/* Compares a problem of the kind WORK with the rows of its hosts, and saves or closes it. */
must_use enum status problem_follow_hosts(struct job_problems *p, struct problem *problem, bool adds_misses);
/* These times are blocked no more; the second: in all problems of the work, or with NULL of the job. */
must_use enum status problem_unblock(struct job_problems *p, struct problem *problem, int64_t from_ms,
                                     int64_t until_ms);
must_use enum status problems_unblock(struct job_problems *p, const struct work *work, int64_t from_ms,
                                      int64_t until_ms);

/* --- times.c --- */

/* What a success leaves of a time that drained hosts lack. It becomes the run that a retry repeats on them. */
struct problem_part part_of_drained(const struct done *done);
must_use enum status times_has(struct job_problems *p, uint64_t values, int64_t due_ms, bool *ret);
/* *ret: the time stays, because the success has left out a drained host that lacks it. */
must_use enum status times_keep_for_drained(struct job_problems *p, struct problem *problem, const struct done *done,
                                            bool *ret);
/* Whether the time is listed, and a host lacks it that has not succeeded in the run of `work` either. */
must_use enum status times_outlast_run(struct job_problems *p, const struct work *work, int64_t due_ms, bool *ret);
/* TOO_MANY: nothing has changed. */
must_use enum status times_add(struct job_problems *p, struct problem *problem, const struct gap *gap);
must_use enum status times_remove(struct job_problems *p, struct problem *problem, int64_t due_ms);
/* The same for the time that had its result in this round. */
must_use enum status times_remove_round(struct job_problems *p, struct problem *problem, const struct id *round);
/* Removes the blocked ranges that lie within these times. */
must_use enum status times_unblock_ranges(struct job_problems *p, struct problem *problem, int64_t from_ms,
                                          int64_t until_ms);
/* Removes the missed times after this one. */
must_use enum status times_cut(struct job_problems *p, struct problem *problem, int64_t mark_ms);

must_use enum status times_delete_all(struct apply *a, const struct problem_key *key);

/* --- defaults.c --- */

/* A key has only the values that differed from their defaults. After an edit of a default, equal keys can stand for
 * different values, and the other way round. So this compares the values of the runs. */
enum likeness { VALUES_UNKNOWN, VALUES_EQUAL, VALUES_DIFFER };
must_use enum status defaults_compare(struct apply *a, const struct work *work, const struct problem *problem,
                                      enum likeness *ret);
/* Gives the key of the kind WORK a variant if its problem is about other values. */
must_use enum status defaults_find_key(struct job_problems *p, const struct work *work, struct problem_key *key);
/* A success with another default has left the problem open. */
must_use enum status defaults_keep_problem(struct job_problems *p, struct problem *problem);
/* Closes the problems that have the values of this success under another key. */
must_use enum status defaults_cover(struct job_problems *p, const struct work *work, const struct done *done);

/* --- rewind.c --- */

/* The job's mark has moved back to this time. No marks may be loaded. */
must_use enum status problems_rewind(struct apply *a, uint64_t serial, int64_t mark_ms);

/* --- former_hosts.c --- */

struct host_run;
bool host_run_lacks_work(const struct host_run *run);
void recovery_note_hosts_left(struct job_problems *p); /* the message says that nothing has succeeded */
/* Removes the single times that only hosts lack which have left the job. `host` 0: any of them; `serial` 0: all jobs.
 */
must_use enum status times_follow_hosts(struct apply *a, uint64_t serial, uint32_t host);
/* Removes this time if late reports have shown that no host lacks it. */
must_use enum status times_follow_report(struct job_problems *p, uint64_t values, int64_t due_ms);

/* --- narrowed.c --- */

/* What the hosts of a narrowed run have done since; the worst comes last. UNKNOWN also for any other problem. */
enum narrowed_work { NARROWED_DONE /* or they have left the job */, NARROWED_UNKNOWN, NARROWED_LACKS };
must_use enum status narrowed_judge(struct apply *a, const struct problem *problem, enum narrowed_work *ret);
/* Closes the problems that are DONE: those with these values, or all of a job. `serial` 0: of all jobs. */
must_use enum status narrowed_review(struct job_problems *p, uint64_t values);
must_use enum status narrowed_follow_hosts(struct apply *a, uint64_t serial);

/* --- stranded.c --- */

/* Sets `is_stranded` of the job's problems with these values, where it applies. */
must_use enum status problems_find_stranded(struct job_problems *p, uint64_t values);
/* The same for the jobs that closed work has blocked: at once, or when its round ends. */
must_use enum status problems_follow_close(struct job_problems *p);
/* problem_settle after a time has left, which may strand steps, too. `stopped` is its round, if no step follows there;
 * otherwise NULL. */
must_use enum status problem_settle_times(struct job_problems *p, struct problem *problem, const struct id *stopped);
/* The round has ended, and has `has_closed_problem`. */
must_use enum status problems_follow_round(struct apply *a, const struct id *round);

/* --- items.c (state/sets/items.h) --- */

/* Whether the work is a step that gathers, which its items have blocked, and which needs a problem of its own. */
must_use enum status problems_find_owed_gather(struct apply *a, const struct work *work, const struct step_end *end,
                                               bool *ret);

struct id problem_newest_round(const struct problem *problem);
/* A summary has a list now. That covers what its job lacked for the whole list, as opposed to one item. */
must_use enum status problems_cover_list(struct apply *a, const struct step *summary);
/* If the closed work was that of an item, reviews the steps that gather it: at once, or when the round ends that may
 * still run them. */
must_use enum status problems_follow_item(struct job_problems *p);
/* Strands the steps of the round that items block, unless an item still has a problem. A dismissal releases them. */
must_use enum status problems_review_gathers(struct apply *a, const struct id *round);
/* A person has skipped the item that has this step, so nobody expects its work any more. `why` names the person. */
must_use enum status problems_dismiss_step(struct apply *a, const struct step *step, const char *why);

/* --- results.c --- */

struct gap gap_of_result(enum job_event event, const struct work *work, const struct job_result *result);
struct gap gap_of_range(const struct decided_range *range);
must_use enum status problems_follow_placement(struct apply *a, uint64_t serial);
/* A host has reported late, and its run has still failed. */
must_use enum status problems_follow_report(struct apply *a, uint64_t serial, uint64_t values, int64_t due_ms);
must_use enum status count_backlog(struct apply *a, uint64_t serial, struct job_marks *marks,
                                   const struct backlog_result *result);
/* `is_followed`: a later due time gets a run. */
must_use enum status health_miss(struct apply *a, uint64_t serial, const struct decided_range *range, bool is_followed);
/* The job is not needed in the round of this time, so an earlier round blocks it no longer. */
must_use enum status health_unblock(struct apply *a, uint64_t serial, int64_t scheduled_ms);
/* These four need feature level 4. `is_newest`: the result is the job's last status. */
must_use enum status problems_count_result(struct apply *a, uint64_t serial, struct job_marks *marks,
                                           const struct job_result *result, bool is_newest);
/* Level 5: hosts have failed for good in a run that is still open. */
must_use enum status problems_count_early_failure(struct apply *a, uint64_t serial, const struct job_result *result);
/* Of a call, which covers no work. */
must_use enum status problems_note_success(struct apply *a, uint64_t serial, const struct id *execution);
/* The hosts are removed or edited. */
must_use enum status problems_follow_hosts(struct apply *a, const uint32_t *hosts, uint32_t count);
/* The problem of the job has so many calls now. `failure`: the run of the one that was added; NULL: there are fewer. */
must_use enum status health_count_calls(struct apply *a, uint64_t serial, const struct job_marks *marks, int64_t failed,
                                        const struct job_result *failure);
/* A person has marked the step of this result as done. If its run is the job's present trouble, the
 * job recovers; its last status and its last success stay. */
must_use enum status health_mark_done(struct apply *a, uint64_t serial, struct job_marks *marks,
                                      const struct job_result *result);
/* As health_miss, for each set. */
must_use enum status problems_miss_sets(struct apply *a, const struct job_spec *spec,
                                        const struct decided_range *range);

/* --- corrections.c --- */

/* The success of corrected work. It covers the work with its first values, and that with the new ones. */
must_use enum status correction_cover(struct job_problems *p, const struct work *work, const struct done *done);
/* Puts the new values in front of the error. */
must_use enum status correction_name_in(struct apply *a, const struct work *work, struct problem_part *part);
/* Whether a corrected step has blocked this one again. The problem for the first values already says so. */
must_use enum status correction_has_blocked(struct apply *a, const struct work *work, const struct gap *gap, bool *ret);

/* --- dismiss.c --- */

/* The jobs that this problem blocks are blocked no more. */
must_use enum status problem_unblock_below(struct apply *a, const struct problem *cause);

/* --- conditions.c --- */

/* Begins or changes a condition, which `details` describes. One that was dismissed stays so. *ret may be NULL. */
must_use enum status condition_set(struct job_problems *p, const struct problem_key *key, int64_t troubles,
                                   int64_t since_ms, const struct problem_part *details, struct problem *ret);
must_use enum status health_quarantine(struct apply *a, uint64_t serial, const char *why);
/* `since_ms` 0: the job is not silent. */
must_use enum status health_set_silent(struct apply *a, uint64_t serial, int64_t since_ms);
/* These two need feature level 4. */
must_use enum status problems_set_stopped(struct apply *a, uint64_t serial, enum reason reason, const char *why);
must_use enum status problems_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after);

/* --- failing_lines.c --- */

/* line_groups.c. Sets `line_group` and `speaker` of a problem of the job's hosts, before it takes a failure. */
must_use enum status line_group_join(struct apply *a, struct problem *problem);
/* Tells the failure of a problem with problem_follows_group in the alert of its speaker. */
must_use enum status line_group_tell(struct apply *a, const struct problem *follower, enum growth growth);
/* After the problems of a job have changed: the last follower lets the alert of the speaker end. */
must_use enum status line_group_release(const struct job_problems *changed);

/* Sets or clears `is_of_takeover` of a problem of the job's hosts, before it takes a failure. */
must_use enum status failing_lines_judge(struct apply *a, struct problem *problem);
/* Changes the problem that stands for them. `step`: see job_problems.failing_lines. `reason` NO_LINE: they leave it
 * without a success. */
must_use enum status failing_lines_follow(struct apply *a, int64_t step, enum reason reason);

/* --- hook.c --- */

/* Removes from the troubles of a job those that only its refused events cause, which are no failed runs. */
must_use enum status troubles_leave_out_hook(struct apply *a, uint64_t serial, int64_t *troubles);

/* --- slow.c --- */

/* Ends the condition of a job that was always slow, if this success was in time. NULL: the newest slow one, after an
 * edit. */
must_use enum status slow_review(struct job_problems *p, const struct id *success);
/* A run has passed warn_after, or blocks its job. *ret_is_known: that is no news. */
must_use enum status health_begin_slow(struct apply *a, const struct open_run *run, const struct slow_cause *cause,
                                       bool *ret_is_known);
/* Sets whether an open run of the job is slow. */
must_use enum status health_has_slow_run(struct apply *a, uint64_t serial, bool *ret);
/* Gives the problem of a run that is slow already another cause. It sends no message. */
must_use enum status health_explain_slow(struct apply *a, const struct open_run *run, const char *why);
must_use enum status health_end_slow(struct apply *a, const struct open_run *run, const struct run_end *end);

/* --- expire.c: for the walks of SWEEP through problems_table and problem_times_table --- */

must_use enum status problem_expire_texts(struct apply *a, const struct sweep *sweep, struct rows *rows);
must_use enum status problem_time_expire_text(struct apply *a, const struct sweep *sweep, struct rows *rows);

/* --- unawaited.c --- */

/* Level 4. Due times of an autonomous job that get no round. */
must_use enum status problems_miss_below(struct apply *a, uint64_t serial, const struct decided_range *range);

/* --- sets.c --- */

/* Closes the unfinished work of the sets that the edit removes, in the job and those below it. */
must_use enum status problems_follow_sets(struct apply *a, const struct job_spec *before, const struct job_spec *after);

/* --- lockouts.c --- */

/* No problems of the job may be loaded for these three. `follows_work`: the host's previous result was a success of the
 * command. */
must_use enum status lockout_count_decline(struct apply *a, uint64_t job, uint32_t host, int64_t due_ms,
                                           bool follows_work);
must_use enum status lockout_end(struct apply *a, uint64_t job, uint32_t host);
/* Ends those of hosts that have left the job. `job` 0: any job. */
must_use enum status lockouts_follow_hosts(struct apply *a, uint64_t job);

/* --- blocking.c ---
 * Finds the runs that block their job: they hang, or wait long for a retry, a lock or another round. Such a run opens
 * the condition SLOW, as a run past warn_after does, and its end closes it.
 *
 * Apply looks when new work meets an open run, so a job whose runs end in time pays nothing. policy_is_blocking tells a
 * blocking run from an occasional overlap. */

/* Call it when a due time or a step has got its runs, if the job had open runs before. No run may be loaded. */
must_use enum status blocking_review(struct apply *a, const struct job_spec *spec, const struct job_marks *marks);
/* Reviews the job after a run has ended that had nothing to do, so that the alert need not wait for the next due time.
 */
must_use enum status blocking_follow_end(struct apply *a, const struct open_run *run, const struct job_marks *marks,
                                         const struct run_end *end);
/* A job with @after has no due time while a run is open. The leader sends a NOTE when BLOCKING_DUE_TIMES would have
 * come. */
must_use enum status blocking_review_after(struct apply *a, const struct job_spec *spec, const struct job_marks *marks);
/* Nothing ends a run without a timeout, and it may be in the way of nothing. From BLOCKING_LONG_MS on, the leader sends
 * a NOTE from time to time, which asks whether this run hangs. */
must_use enum status blocking_review_unlimited(struct apply *a, const struct job_spec *spec, struct open_run *run);

/* --- dropped.c ---
 * Work that gets no run, although somebody has asked for it (feature level 5). */

/* A restore has stopped the backfill. `row` NULL: it goes on, or has ended. */
must_use enum status problems_follow_backfill(struct apply *a, uint64_t serial, const struct id *id,
                                              const struct backfill_row *row);
/* A restore has dropped these due times. Those that hosts have reported as done leave the job's problems. */
must_use enum status problems_take_recalled(struct apply *a, uint64_t serial, const struct id *newest_run,
                                            const struct decided_range *range);
/* The job has nothing left of the work that a restore dropped. The old cluster may have opened an alert for that work
 * after the snapshot, so receivers that keep alerts by key get `recovered`. Chats and mailboxes get nothing. */
must_use enum status problems_close_lost_alerts(struct apply *a, uint64_t serial);
/* The round has no work for this step, so its due time is not blocked any more. */
must_use enum status problems_release_step(struct apply *a, const struct step *step);

/* --- repaired_hosts.c ---
 * A retry can restart the failed hosts of a run that is still open on other hosts. Their successes close the problem
 * before the run ends. If another host then fails or misses the run, that is a new problem. */

/* For a rollout with `is_repairing`. Clears that field when no host lacks the work. */
must_use enum status problems_follow_repaired_hosts(struct rollout *r);

#endif
