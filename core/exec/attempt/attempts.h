/* The attempts that this node or supervisor knows: by token for executors, by run id for the applied state.
 *
 * Threads: fields marked [loop] belong to the loop. Fields marked [lock] are shared with the dispatchers and with
 * the threads of plugins, under the table's lock; while holding it, take no other lock. All other fields are set
 * before a dispatcher gets the attempt, and do not change. */
#ifndef CHRONOS_EXEC_ATTEMPT_ATTEMPTS_H
#define CHRONOS_EXEC_ATTEMPT_ATTEMPTS_H

#include <pthread.h>

#include <chronos/executor.h>

#include "exec/attempt/capture.h"
#include "exec/attempt/detaching.h"
#include "exec/attempt/config_files.h"
#include "exec/attempt/guard_notice.h"
#include "exec/attempt/masker.h"
#include "exec/attempt/output_stream.h"
#include "exec/attempt/program_result.h"
#include "exec/attempt/run_facts.h"
#include "exec/attempt/script_hints.h"
#include "lib/base/clock.h"
#include "lib/base/heap.h"
#include "lib/base/map.h"
#include "lib/shell/strict_failure.h"
#include "state/command.h"

struct attempt_queue;
struct dispatcher;
struct job;
struct output_watch;
struct plugin_end;
struct prepared_run;
struct supervised_run;
struct supervisor_link;

/* The loop's view of the attempt; attempt_move knows the possible changes. */
enum attempt_phase {
    ATTEMPT_QUEUED,   /* the dispatcher has it, and start() has not returned */
    ATTEMPT_RUNNING,  /* start() returned OK */
    ATTEMPT_FINISHED, /* ended or given back; the report is not committed yet */
    ATTEMPT_GONE,     /* nothing more to report; an executor may still have its token */
    ATTEMPT_PHASE_COUNT,
};

struct attempt {
    uint64_t token;
    struct id execution, job_id;
    struct id round; /* zero: the run begins it */
    uint32_t number;
    uint32_t job_version;
    enum run_trigger trigger;
    uint32_t check; /* enum check_flags; 0: it is a real run */
    bool pinned;    /* placement `all`: one of the runs that the slot has on each node */
    bool shares_id; /* on a host: other hosts have the same run */
    int64_t scheduled_ms;
    struct run_facts facts;
    uint64_t fencing_number; /* 0: it holds no lock */
    struct id call_id;       /* of a call, and of a replay of its run; otherwise zero */
    char call_group[CALL_GROUP_MAX + 1];
    char job_name[JOB_NAME_TEXT_SIZE];
    char team[JOB_NAME_TEXT_SIZE]; /* "": none */
    char *overrides;               /* JSON text; NULL: none */
    size_t overrides_size;
    struct buffer team_users; /* see team_files.h; empty: that rule does not apply */
    char *context;            /* of a notification, JSON text; NULL: none */
    size_t context_size;
    char *progress;        /* of the earlier attempts of a notification (progress.h); NULL: none */
    struct cJSON *command; /* for node_sandbox_explain, after start() has returned; NULL: none */
    /* Adds details to the events of the context, on the dispatcher's thread; NULL: none. The attempt frees the source.
     */
    enum status (*complete_message)(const void *source, struct cJSON *events, struct error *err);
    void *message_source;
    struct buffer variables;       /* rows of variables_take, until start() has returned */
    struct buffer values;          /* see run_values.h */
    struct buffer inputs;          /* on a node: run_values.used, until the config is filled in */
    struct dispatcher *dispatcher; /* NULL: no dispatcher had it */
    struct job *job;               /* a reference until start() has returned; NULL: none */
    int64_t timeout_ms;            /* 0: none */
    bool outlives_lease;           /* it continues if the node loses its lease */
    bool is_bound;                 /* likewise, because no other node may take it (state/runs/binding.h) */
    int64_t lease_extra_ms;        /* it continues for so long, even if it is bound (state/runs/leases.h) */
    uint32_t places;               /* see chronos_run */
    bool runs_alone;               /* an isolated executor gives it a process of its own */
    bool logs_output;              /* see exec/attempt/jobs_file/echo.h */
    bool has_teams;                /* the cluster has any */
    bool reports_spawn;            /* the loop wants to know `is_spawned` */
    /* It survived a restart of this node (reattach.h). An attempt that attaches uses `found`, its version and time. */
    bool is_found;
    struct buffer found; /* data of the plugin, with its version */
    uint32_t found_version;
    uint64_t found_session;      /* that the run had */
    int64_t found_started_ms;    /* 0: unknown */
    struct detaching *detaching; /* NULL: it ends with this node */
    const char *cluster_id;      /* borrowed; NULL: unknown */

    /* On a node: the command runs outside the sandbox as this user (as_cron_marks.h); "": it stays inside. */
    char outside_user[JOB_USER_SIZE];
    bool is_user_inherited;

    /* On a node: the dispatcher only writes `order`, and the loop sends that to a supervisor (exec/supervisor/). */
    bool is_supervised;
    struct buffer order;
    /* In that supervisor: the run as the node has prepared it; borrowed until start() has returned. NULL: none. */
    const struct prepared_run *prepared;

    /* [loop] */
    enum attempt_phase phase;
    struct attempt *same_run; /* an older attempt of the same run that the table still has */
    bool in_dispatcher;       /* until start() has returned, or the attempt was taken back */
    bool in_map;
    enum reason cancel; /* reason of the cancel that the executor got; NONE: none */
    /* The cluster has given up the attempt; it continues here, and its report comes late. */
    bool given_up;
    struct heap_node deadline; /* monotonic ms */
    bool deadline_is_last;     /* at this deadline the loop stops waiting for the executor */
    bool is_abandoned;         /* its isolated executor has not ended it in time (dispatcher_abandon) */
    bool ends_with_lease;      /* at its last deadline the process is killed, even with other runs in it */
    struct run_report report;  /* FINISHED: the report; its texts are borrowed from this struct and the capture */
    bool report_queued, is_outboxed;
    struct attempt *next_report;
    bool start_waits; /* it is in the list of start_reports.c */
    bool is_deferred; /* the loop has handled `waits` (deferred.c) */
    bool is_claim_requested;
    enum reason recall; /* why the executor was asked to give it back; NONE: it was not */
    uint64_t start_report_ms, finished_before;
    uint32_t start_report_delays;
    struct attempt *next_start;
    void (*tried)(void *arg, const struct run_report *report); /* NULL: no trial (run.h) */
    void *tried_arg;
    struct supervisor_link *supervisor; /* the one that has the attempt; NULL: none */
    struct output_stream_reader stream; /* of the output that it sends */
    struct buffer result_record;        /* that it has sent (report_record.h); empty: none */
    bool has_run_files;                 /* that its supervisor has left; the node removes them */
    bool is_carried;                    /* it began in an earlier session, and the next NODE_UP names it */
    struct supervised_run *supervised;  /* in the supervisor: its own data */

    /* The dispatcher sets it before `called`; other threads read it after that. NULL: the run has no secrets. */
    struct masker *masker;

    /* The dispatcher sets them before start(); the verdict reads them after the completion. */
    bool is_of_shell;
    bool is_of_program;         /* the command is an executor that is a program */
    bool warns_with_output;     /* as the next one */
    bool reports_last_line;     /* see struct program */
    bool is_remote;             /* that program is the executor `ssh` */
    bool observes_guards;       /* the script has got notices (guard_notice.h) */
    bool has_strict_notices;    /* likewise, from strict_run.h */
    bool has_default_directory; /* neither cwd nor the command chooses one */
    bool runs_ssh;              /* the work continues on the other machine if the command is stopped */
    enum script_errors script_errors;
    struct buffer kept_script;    /* see guard_keep_script; only until the first success of the job */
    struct buffer strict_command; /* for the error; empty: the command is not strict */

    /* For the dispatcher, under its lock. */
    struct attempt *queue_next, *queue_previous;
    struct attempt_queue *queue; /* NULL: none */
    struct config_files files;   /* without the lock while the attempt is in no queue */
    char *unread_file;           /* the file of the config that has prevented the start; NULL: none */
    int unread_errno;

    /* [lock] */
    struct attempt *next_posted;
    bool posted;  /* the loop has not handled the latest changes yet */
    bool called;  /* start() was called, so the executor knows the token */
    bool is_kept; /* `local/` has data that finds it after a restart */
    bool start_returned;
    bool waits;         /* the executor has deferred it, and has not begun its work (CHRONOS_DEFER) */
    bool needs_claim;   /* it must not begin yet (state/runs/claims.h); only the loop writes this */
    bool wants_claim;   /* the executor waits for that (CHRONOS_CLAIM) */
    bool is_spawned;    /* the process of a command exists */
    bool is_given_back; /* the plugin did not get the run, because its process had ended */
    bool completed;     /* it has ended: complete() was called, or start() failed */
    bool written_off;   /* the loop does not wait for it any more: a completion has no effect */
    int64_t started_ms;
    uint64_t started_ns, ended_ns;
    struct chronos_result result; /* its `message` is the next field */
    char message[ERROR_TEXT_SIZE];
    char cause[CHRONOS_CAUSE_MAX + 1];
    struct buffer outputs;       /* of a success: a list of values */
    struct buffer long_values;   /* as in struct run_report */
    bool are_long_values_stored; /* on a node: the state has them, so the report can follow */
    struct capture *capture;     /* NULL: no output yet */
    struct output_watch *watch;  /* NULL: likewise, or the job expects nothing of its output */
    struct guard_notices guards; /* what the script has reported, if it observes its guards */
    struct strict_notices strict_notices;
    struct last_line last_line; /* of a program */
    bool has_dropped_output;    /* for lack of memory */
};

static inline bool attempt_needs_lease(const struct attempt *attempt)
{
    const bool has_no_limit = attempt->is_bound && attempt->lease_extra_ms == 0;
    return !attempt->outlives_lease && !has_no_limit;
}

/* [loop] Whether the report of an ended attempt waits until its remote command must have stopped. */
static inline bool attempt_holds_report(const struct attempt *attempt)
{
    return attempt->phase == ATTEMPT_FINISHED && attempt->deadline.position != 0;
}

/* How long the start of an attempt may hang, as on a file system that does not respond. */
static inline int64_t attempt_start_limit_ms(const struct attempt *attempt)
{
    enum { HOUR_MS = 60 * 60 * 1000 };
    return attempt->timeout_ms > 0 ? attempt->timeout_ms : HOUR_MS;
}

struct attempts {
    const struct clock *clock;
    struct capture_budget *budget;
    size_t captured_max, tail_bytes;
    struct capture *unmasked; /* borrowed; also gets all output, with its secrets. NULL: none */
    pthread_mutex_t lock;
    /* Under `lock`. */
    struct attempt **slots; /* NULL: free */
    uint32_t capacity;
    struct attempt *posted, **posted_tail;
    struct attempt *direct; /* see attempts_add_direct; linked by next_posted */
    uint32_t direct_count;
    uint64_t direct_generation;
    void (*wake)(void *arg); /* notifies the loop; NULL: not any more */
    void *wake_arg;
    /* [loop] */
    uint32_t *free_slots, free_count;
    uint64_t generation;
    uint32_t count;
    struct map by_execution;
};

void attempts_init(struct attempts *attempts, const struct clock *clock, struct capture_budget *budget,
                   size_t captured_max, size_t tail_bytes, void (*wake)(void *arg), void *wake_arg);
void attempts_deinit(struct attempts *attempts); /* frees all attempts; no plugin may run any more */

/* [loop] */
must_use enum status attempts_add(struct attempts *attempts, const struct open_run *run, struct attempt **ret,
                                  struct error *err);
struct attempt *attempts_by_token(struct attempts *attempts, uint64_t token); /* NULL: unknown */
struct attempt *attempts_find(struct attempts *attempts, const struct id *execution, uint32_t number);
/* Older ones follow through same_run. */
struct attempt *attempts_newest(struct attempts *attempts, const struct id *execution);
void attempt_move(struct attempt *attempt, enum attempt_phase phase); /* asserts that the change is possible */
/* Makes the attempt GONE: only its token stays. */
void attempts_forget(struct attempts *attempts, struct attempt *attempt);
/* Frees a GONE attempt once no dispatcher or executor has it. */
void attempts_reap(struct attempts *attempts, struct attempt *attempt);
/* The oldest attempt with unhandled changes; NULL: none. */
struct attempt *attempts_take_posted(struct attempts *attempts);
/* Stops waiting for the attempt. False: it has just ended, and the loop will be notified. */
bool attempts_write_off(struct attempts *attempts, struct attempt *attempt);
void attempts_grant_claim(struct attempts *attempts, struct attempt *attempt);
/* Makes a deferred attempt need a claim. False: it has just begun. */
bool attempts_yield_claim(struct attempts *attempts, struct attempt *attempt);
/* The current times and flags. Once `completed` is set, they do not change. */
struct attempt_times {
    bool called, start_returned, is_given_back, completed, waits, wants_claim, is_spawned;
    int64_t started_ms;
    uint64_t started_ns, ended_ns;
};
struct attempt_times attempts_times(struct attempts *attempts, const struct attempt *attempt);
/* The output so far, with a reference; NULL: none. */
struct capture *attempts_capture(struct attempts *attempts, const struct attempt *attempt);
/* As attempts_capture, but creates an empty capture if the attempt has no output yet. NULL: out of memory. */
struct capture *attempts_open_capture(struct attempts *attempts, struct attempt *attempt);
/* The same after closing it, with the end that the masker has held back. */
struct capture *attempts_close_capture(struct attempts *attempts, const struct attempt *attempt);
struct detach_news attempts_detach_news(struct attempts *attempts,
                                        const struct attempt *attempt); /* needs `detaching` */
/* For an attempt that no executor of this process has: it counts as completed, and is posted. */
void attempts_end(struct attempts *attempts, struct attempt *attempt);
void attempts_stop_posting(struct attempts *attempts);

/* [any] Adds a direct attempt, which the calling thread owns in place of the loop. The loop never sees it, so the owner
 * polls attempts_times. The attempt takes the reference in its member `job`. */
must_use enum status attempts_add_direct(struct attempts *attempts, const struct open_run *run, struct attempt **ret,
                                         struct error *err);
/* [any] The owner gives up a direct attempt that has gone to a dispatcher or has failed. The table frees it once no
 * executor has it. */
void attempts_release_direct(struct attempts *attempts, struct attempt *attempt);
bool attempt_is_direct(const struct attempt *attempt);

/* [any] Wakes the loop without a change of an attempt. */
void attempts_wake(struct attempts *attempts);

/* [dispatcher] Call these around start(). A start that failed completes the attempt: `message` is cut to
 * ERROR_TEXT_SIZE. */
void attempts_call_begins(struct attempts *attempts, struct attempt *attempt);
/* The same for an attempt that has started in another process, at these times of the table's clock. */
void attempts_call_began(struct attempts *attempts, struct attempt *attempt, int64_t started_ms, uint64_t started_ns);
void attempts_call_ended(struct attempts *attempts, struct attempt *attempt);
/* True if the plugin completed the attempt although start() failed. */
bool attempts_call_failed(struct attempts *attempts, struct attempt *attempt, enum chronos_retry retry,
                          const char *message);

/* start() was not called after all. */
void attempts_call_given_back(struct attempts *attempts, struct attempt *attempt);

/* [any] A process of the executor has ended: completes its runs as lost. *ret_suspects gets the runs that may have
 * caused it: the one with end->run_token, or all if that is 0. Returns their number; without memory 0. Free the list.
 * Runs without a job do not count, and runs that can be detached only by their token. */
uint32_t attempts_lose(struct attempts *attempts, const struct dispatcher *dispatcher, const struct plugin_end *end,
                       struct id **ret_suspects);
/* "" if the run is unknown. */
void attempts_name_job(struct attempts *attempts, uint64_t token, char *out, size_t out_size);

/* [any] Calls of the executor; they return ABI status codes. */
int32_t attempts_complete(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token,
                          const struct chronos_result *result);
/* `waits` true: only during start(). False: the run starts now. */
int32_t attempts_defer(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token, bool waits);
/* CHRONOS_CLAIM. */
int32_t attempts_claim(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token);
void attempts_note_spawn(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token);
/* CHRONOS_DETACH; the host has checked the sizes. */
int32_t attempts_commit(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token,
                        uint32_t version, struct bytes handle);
int32_t attempts_waits(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token, const char *why);
/* Notes that data of the run is kept. False: the run has completed. */
bool attempts_note_kept(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token,
                        struct id *ret_execution, uint32_t *ret_number);
int32_t attempts_output(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token, int32_t stream,
                        const void *data, uint64_t size);
/* Appends masked output that the executor sends elsewhere; `data` NULL ends the stream. NOTFOUND: there are no secrets.
 */
int32_t attempts_mask(struct attempts *attempts, const struct dispatcher *dispatcher, uint64_t token, int32_t stream,
                      const struct bytes *data, struct buffer *out);
/* Masks the secrets of all active runs of the executor in a text, such as a log line. */
void attempts_clean(struct attempts *attempts, const struct dispatcher *dispatcher, char *text, size_t capacity);

#endif
