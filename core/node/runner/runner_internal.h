/* Shared by the files of this module. Loop thread. */
#ifndef CHRONOS_NODE_RUNNER_RUNNER_INTERNAL_H
#define CHRONOS_NODE_RUNNER_RUNNER_INTERNAL_H

#include "exec/attempt/attempts.h"
#include "exec/attempt/dispatcher.h"
#include "exec/attempt/verdict.h"
#include "lib/base/process/boot.h"
#include "node/runner/claims.h"
#include "node/runner/detach.h"
#include "node/runner/failure_log.h"
#include "node/runner/host_outputs.h"
#include "node/runner/job_cache.h"
#include "node/runner/jobs_file/hooks.h"
#include "node/runner/lists/upload.h"
#include "node/runner/local_writer.h"
#include "node/runner/reattach.h"
#include "model/questions.h"
#include "node/runner/node_sandbox.h"
#include "node/runner/runner.h"
#include "node/runner/strikes.h"
#include "node/runner/supervised/supervised.h"
#include "state/resources/team.h"

enum {
    REPORTS_PER_COMMAND = 512,
    REPORT_RETRY_MS = 100, /* a new leader is usually elected within this time */
    START_REPORT_MS = 50,  /* a run that ends earlier is reported once */
    COMMIT_WAIT_MS = 5000, /* while stopping: how long the runner waits for a cluster that commits nothing */
    DRAIN_LOOK_MS = 50,
    /* Consecutive checks without a majority, so that a link that is being replaced does not matter. */
    HOPELESS_LOOKS = 10,
    WITHDRAWALS = 2,            /* NODE_UP entries with capacity 0, see drain.c */
    WATCH_MS = 1000,            /* interval of checks while calls into plugins are running */
    WEDGED_MS = 5000,           /* after a call of this duration, nothing more is started on the instance */
    DROPPED_SAY_MS = 60 * 1000, /* shortest interval between log lines about dropped output */
    LEASE_MARGIN_MS = 1000,     /* the runs of a node end so long before its lease */
    NS_PER_MS = 1000000,
};

/* The loop closes these handles after the runner is freed. */
struct runner_handles {
    uv_async_t wakeup;
    uv_timer_t deadlines, retry, watch, drain, lease, starts, reports, outbox, sweep, boot;
    uv_idle_t postponed;
    int open;
    void (*closed)(void *arg); /* NULL: no callback */
    void *arg;
};

struct instance {
    struct dispatcher *dispatcher;
    bool wedged, failed;
    bool quarantined;       /* the cluster has quarantined this version of the plugin */
    bool is_down;           /* its process has ended, and is to start again */
    bool validates_quickly; /* the plugin promises it */
    bool is_for_programs;   /* a shell executor that the node does not offer to jobs */
    struct claim_window claims;
};

/* Reports that were proposed together. They refer to attempts by token, because the runner may have freed these
 * before the result arrives. */
struct report_batch {
    uint64_t number, sent_ms; /* loop time */
    uint32_t count;
    bool is_outboxed;
    struct {
        uint64_t token;
        enum report_kind kind;
    } items[];
};

struct reports {
    struct attempt *head, **tail; /* attempts with a report to send */
    struct attempt *trials;       /* that have ended */
    struct attempt *uploads;      /* whose reports wait for their long values, the oldest first */
    struct uploader uploader;
    struct map in_flight; /* batches by number */
    uint64_t last_number;
    struct run_report *items;  /* REPORTS_PER_COMMAND elements */
    struct attempt **attempts; /* REPORTS_PER_COMMAND elements */
    struct buffer command, row, outbox_rows, outbox_keys;
    bool refused;             /* the last proposal was refused */
    bool has_claims;          /* among the reports to send */
    uint64_t sent_ms;         /* loop time of the last command; 0: none */
    uint64_t usual_commit_us; /* a moving average */
};

struct start_reports {
    struct attempt *head, **tail; /* the oldest first; also attempts that have ended since */
};

/* The outbox of earlier sessions, proposed in parts. */
struct replay {
    enum { REPLAY_WAITING, REPLAY_RUNNING, REPLAY_DONE } stage;
    struct local_key after; /* everything up to this key is proposed */
    uint32_t in_window, in_flight;
    bool failed;
    struct local_key *window; /* REPORTS_PER_COMMAND elements; element i belongs to token i */
};

enum runner_stage { RUNNER_OPEN, RUNNER_DRAINING, RUNNER_REPORTING, RUNNER_FLUSHING, RUNNER_CLOSING, RUNNER_DRAINED };

struct runner {
    struct runner_questions questions; /* must be the first member */
    struct runner_config config;       /* the lists of executors are NULL */
    char node_id[NODE_TEXT_SIZE];
    char cluster_id[2 * sizeof(struct id) + 1]; /* "" until the first run starts */
    uint64_t session;
    struct cluster *cluster;
    struct runner_handles *handles;
    pthread_t loop_thread;

    struct instance *instances;
    uint32_t instance_count;
    struct attempts attempts;
    struct capture_budget budget;
    struct host_outputs host_outputs;
    struct job_cache jobs;
    struct node_sandbox *sandbox; /* NULL: none */
    struct consent *consent;      /* NULL: this node is no installed service with the shell executor */
    struct teams teams;
    struct map output_uses;     /* by owner */
    bool has_teams;             /* false: the next attempt loads them */
    struct pause_table *pauses; /* NULL: the next copy loads them */
    struct heap deadlines;
    struct reports reports;
    struct start_reports start_reports;
    struct replay replay;
    struct strikes strikes;
    struct reattaching reattaching;
    struct supervisors *supervisors; /* NULL: commands run in this process */
    bool may_have_given_up;          /* false: no attempt with `given_up` is running */
    bool has_held_starts;            /* runs wait for the end of such an attempt (given_up.c), or for `hooks` */
    bool wants_walk;                 /* the loop is to call starts_walk */
    struct postponed {
        struct map runs; /* by execution */
        struct postponed_run *first, *last;
    } postponed;
    /* announced_is_withdrawal: the NODE_UP in flight has capacity 0. */
    bool announce_wanted, announce_in_flight, announced_is_withdrawal;
    char announced_keys[NODE_KEYS_SIZE];
    char jobs_digest[NODE_JOBS_DIGEST_SIZE];
    bool is_drained;            /* as its row says */
    bool has_held_waits;        /* see detach_tell_held */
    uint64_t announced_session; /* the newest session whose NODE_UP is applied; 0: none */
    int64_t lease_until_ms;     /* monotonic; INT64_MAX: without end */
    int64_t covered_until_ms;   /* likewise, of the newest session to which the state has given the attempts; 0: none */
    int64_t extra_ends_ms;      /* monotonic: when lease.c must look at attempts with extra time again; 0: never */
    bool has_lease;
    struct local_store *local;
    struct local_writer *writer;
    const struct state *swept_state; /* held while the writer deletes old output; NULL: it does not */
    int64_t swept_ms;                /* monotonic: when it was last lent; 0: never */
    atomic_bool writer_stopped;      /* set by its thread */

    int64_t write_off_ms, wedged_ms, commit_wait_ms; /* WRITE_OFF_MS, WEDGED_MS, COMMIT_WAIT_MS; tests shorten them */
    uint64_t start_report_ms;                        /* START_REPORT_MS; a test lengthens it */
    enum runner_stage stage;
    struct {
        void (*withdrawn)(void *arg); /* NULL after the call */
        void (*drained)(void *arg);
        void *arg;
        uint32_t withdrawals; /* number applied on this node, at most WITHDRAWALS */
        /* Monotonic; report_until_ms is set from RUNNER_REPORTING on. */
        int64_t withdraw_until_ms, cancel_at_ms, report_until_ms;
        uint32_t hopeless_looks;
        bool is_cancelling;
        bool keeps_commands; /* the node restarts, so it neither waits for supervised attempts nor cancels them */
    } drain;

    uint32_t active; /* number of attempts QUEUED or RUNNING */
    uint64_t started, finished;
    struct histogram start_late;
    struct failure_log failure_log;
    struct runner_hooks hooks;
    struct boot_wait boot;
    bool has_held_for_boot;  /* at some time */
    uint32_t unsure_yields;  /* reports of held_report that may still be applied */
    int64_t dropped_said_ms; /* time of the last log line about dropped output; 0: none */
};

int64_t runner_now_ms(const struct runner *runner); /* monotonic */
uint64_t runner_draw_session(const struct runner *runner);

must_use enum status runner_load_teams(struct runner *runner, struct error *err); /* unless it has them */
void output_shares_deinit(struct runner *runner);

/* starts.c: carries out the applied state. */
void starts_apply(struct runner *runner, const struct state_changes *changes);

void starts_dispatch(struct runner *runner, struct attempt *attempt);  /* gives it to its dispatcher */
void starts_follow(struct runner *runner, const struct open_run *run); /* as in the applied state */
void starts_walk(struct runner *runner);                               /* checks all runs in the applied state */
void starts_reload(void *arg);                                         /* a snapshot has replaced the state */

/* postponed.c: a start checks the run's values, so many starts take several turns of the loop. */
/* Copies the row, and calls starts_follow in a later turn. False: out of memory. */
must_use bool postponed_add(struct runner *runner, const struct id *execution, struct bytes row);
void postponed_forget(struct runner *runner, const struct id *execution); /* if it is there */
void postponed_clear(struct runner *runner);

/* lease.c */
/* Whether a run may start. It reads the clock, because after a pause of the process the timer has not fired yet. */
bool lease_is_held(const struct runner *runner);
void lease_granted(void *arg, int64_t until_ms);
void lease_session_over(void *arg);
void on_lease_end(uv_timer_t *timer);
/* Lets the present lease count for the running attempts, unless they still belong to an earlier session. */
void lease_cover_attempts(struct runner *runner);
/* Cancels the attempts that have outlasted the lease if this node was removed, because it cannot report them. */
void lease_follow_removal(struct runner *runner);

/* given_up.c */
/* Whether the run must wait for the end of an attempt that the cluster has given up. starts_walk follows that end. */
bool given_up_holds(struct runner *runner, const struct open_run *run);
void given_up_note_end(struct runner *runner);

/* conclude.c: changes of an attempt after its start. */
bool attempt_is_command(const struct attempt *attempt); /* a run of a shell command or a container */
void attempt_base_report(const struct runner *runner, struct attempt *attempt, enum report_kind kind);
void attempt_started(struct runner *runner, struct attempt *attempt);
/* The executor has completed it, or start() failed. */
void attempt_completed(struct runner *runner, struct attempt *attempt);
/* The attempt never ran: makes it FINISHED with that outcome and message, without a retry. */
void attempt_never_ran(struct runner *runner, struct attempt *attempt, enum run_status outcome, enum reason reason,
                       const char *error);
/* Ends an attempt that was taken from a queue. If the reason is a stop or a lost lease, another node gets the run. */
void attempt_cancel_unstarted(struct runner *runner, struct attempt *attempt, enum reason reason);
/* Gives the attempt back; it must not be in a queue any more. */
void attempt_give_back(struct runner *runner, struct attempt *attempt, enum reason reason);
/* The executor does not watch the attempt any more; `error` may be attempt->message. */
void attempt_report_detached(struct runner *runner, struct attempt *attempt, enum reason reason, const char *error);
/* Forgets an attempt that no executor has, without a report. Frees it. */
void attempt_drop(struct runner *runner, struct attempt *attempt);
/* Stops waiting for the executor. False: the attempt has just ended by itself. */
bool attempt_write_off(struct runner *runner, struct attempt *attempt, enum run_status outcome, enum reason reason,
                       const char *error);
void attempt_cancel(struct runner *runner, struct attempt *attempt, enum reason reason);
int64_t grace_of(const struct runner *runner, enum reason reason);
/* The state has given up the attempt: it is cancelled, or continues if its job asks for that (on_lease_loss). */
void attempt_disown(struct runner *runner, struct attempt *attempt);

/* deferred.c */
void attempt_set_places(const struct runner *runner, struct attempt *attempt); /* before a dispatcher gets it */
void deferred_follow(struct runner *runner, struct attempt *attempt, const struct attempt_times *times);
/* Call it before the report of a long wait. That report gives up the claim, if the executor asks for claims. */
void deferred_yield(struct runner *runner, struct attempt *attempt);
/* Of a completed attempt: why it is given back; NONE: it has ended. */
enum reason deferred_given_back_for(const struct attempt *attempt, const struct attempt_times *times);
uint32_t deferred_count(const struct runner *runner);
/* Asks the executor to give back an attempt that waits. No effect on others, or if it begins first. */
void deferred_recall(struct runner *runner, struct attempt *attempt, enum reason reason);
/* Call it before cancelling other attempts, because waiting ones would get their connections. */
void deferred_recall_all(struct runner *runner, enum reason reason);
void deferred_recall_reported(struct runner *runner); /* while the node drains */

/* deadlines.c */
void deadline_set(struct runner *runner, struct attempt *attempt, int64_t at_ms, bool last);
void deadline_clear(struct runner *runner, struct attempt *attempt);
void on_deadlines(uv_timer_t *timer);

/* overdue.c */
void overdue_abandon(struct runner *runner, struct attempt *attempt); /* at its last deadline */
/* Other nodes get this cancelled attempt after the lease, so its process ends before that, even with other runs in it.
 */
void overdue_end_with_lease(struct runner *runner, struct attempt *attempt);

/* instances.c: the state of each executor. */
/* For an executor that is a program, this is the instance of the shell executor. NULL: the node lacks the executor. */
struct instance *instance_find(const struct runner *runner, const char *executor);
const struct plugin_component *instance_component(const struct instance *instance, const char *executor);
struct instance *instance_of_shell(const struct runner *runner); /* also one that is only for programs; or NULL */
void instances_watch(struct runner *runner); /* checks running calls into plugins from time to time */
void instances_check(struct runner *runner); /* looks for failed ones, and for processes that have ended */
/* False: it would give back each run. */
bool instance_takes_runs(const struct instance *instance);
void instances_give_back_queues(struct runner *runner, enum reason reason);
void instance_quarantine(struct runner *runner, struct instance *instance, bool is_quarantined);
void announce(struct runner *runner); /* proposes a NODE_UP with the node's current capabilities */
void on_watch(uv_timer_t *timer);

/* reports.c */
must_use enum status reports_init(struct reports *reports, struct error *err);
void reports_deinit(struct reports *reports);
void report_queue(struct runner *runner, struct attempt *attempt);
/* Gives back a run because the table is full, in a command of its own. */
void report_give_back_unknown(struct runner *runner, const struct open_run *run);
void reports_flush(struct runner *runner);           /* now or within some ms */
bool reports_idle(const struct runner *runner);      /* no report to send, and none in flight */
bool reports_in_flight(const struct runner *runner); /* a proposal has no result yet */
void retry_later(struct runner *runner);
void on_retry(uv_timer_t *timer);

/* outbox.c */
/* Stores the reports of a batch that was just proposed, unless it is committed in the usual time. */
void outbox_watch(struct runner *runner, struct report_batch *batch);
void outbox_note_commit(struct runner *runner, const struct report_batch *batch);
void outbox_keep_all(struct runner *runner); /* stores all reports that are not committed */

/* start_reports.c */
void start_reports_init(struct start_reports *reports);
void start_report_later(struct runner *runner, struct attempt *attempt); /* unless the attempt ends soon */
void on_start_reports(uv_timer_t *timer);

/* trial.c */
void trials_report(struct runner *runner); /* calls the functions of those that have ended */

/* outbox_replay.c */
void replay_go_on(struct runner *runner); /* starts or continues the replay */

/* drain.c */
void drain_step(struct runner *runner);
void drain_note_withdrawal(struct runner *runner); /* a NODE_UP with capacity 0 is applied on this node */
void runner_close_handles(struct runner *runner, void (*closed)(void *arg), void *arg);

/* output_retention.c */
struct output_space output_space_of(const struct runner_config *config);
void output_retention_begin(struct runner *runner);
/* Call it before storing output of that size. Old output gives way if the disk is low. */
void output_retention_make_room(struct runner *runner, size_t size);
void output_retention_end(struct runner *runner); /* the writer has stopped, or has ended its pass */

/* copies.c */
void runner_pauses_change(struct runner *runner, const struct state_change *change); /* RESOURCE, PAUSED_NAME */
void runner_pauses_forget(struct runner *runner);

/* --- team.c --- */

void runner_teams_change(struct runner *runner, struct bytes change); /* the row of a CHANGE_RESOURCE */
/* *ret NULL: the job is in no team. */
must_use enum status runner_find_team(struct runner *runner, const struct job *job, const struct team **ret,
                                      struct error *err);
/* Both need the attempt's job and dispatcher. After an error the attempt must not start. `team` NULL: none. */
must_use enum status attempt_join_team(struct runner *runner, struct attempt *attempt, const struct team *team,
                                       struct error *err);
must_use enum status attempt_find_team(struct runner *runner, struct attempt *attempt, struct error *err);

#endif
