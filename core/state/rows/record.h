/* The rows of the replicated tables and their encoding (docs/internals/formats.md).
 *
 * Integers in rows are little-endian, integers in keys big-endian; times are int64 milliseconds since 1970 UTC. Each
 * row begins with a format byte; an unknown one is CORRUPT ("written by a newer version"). The numbers of the
 * enumerations are stored on disk: only append. "Borrowed" members point into the encoded row; state/table.h says how
 * long a row that was read lives. */
#ifndef CHRONOS_STATE_ROWS_RECORD_H
#define CHRONOS_STATE_ROWS_RECORD_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/id.h"
#include "lib/base/limits.h"
#include "state/rows/rules.h"

#define JOB_ID_PREFIX "job_"
#define EXECUTION_ID_PREFIX "exec_"

enum {
    COMMAND_NODES_MAX = 16,
    NODE_TEXT_SIZE = NODE_NAME_MAX + 1,
    EXECUTOR_TEXT_SIZE = 64,
    ZONE_TEXT_SIZE = 64,
    JOB_NAME_TEXT_SIZE = JOB_NAME_MAX + 1,
    ERROR_TEXT_SIZE = RUN_ERROR_MAX + 1,
    PRINCIPAL_TEXT_SIZE = TOKEN_NAME_MAX + 1,
    NODE_TAG_TEXT_SIZE = NODE_TAG_KEY_MAX + 1 + NODE_TAG_VALUE_MAX + 1
}; /* a tag is stored as "key=value"; a key has no "=" */

/* --- enumerations; users see these names --- */
#define RUN_STATUS_TABLE(X)                                                                                            \
    X(PENDING, "pending")                                                                                              \
    X(RUNNING, "running")                                                                                              \
    X(SUCCESS, "success")                                                                                              \
    X(FAILED, "failed") X(TIMEOUT, "timeout") X(CANCELLED, "cancelled") X(LOST, "lost") X(SKIPPED, "skipped")
#define RUN_TRIGGER_TABLE(X)                                                                                           \
    X(SCHEDULE, "schedule")                                                                                            \
    X(MANUAL, "manual")                                                                                                \
    X(CATCHUP, "catchup")                                                                                              \
    X(BACKFILL, "backfill")                                                                                            \
    X(DEPENDENCY, "dependency") X(REPLAY, "replay") X(NOTIFICATION, "notification") X(CALL, "call")
/* Why a run has its status, or why a due time did not run, with a sentence for users. */
#define REASON_TABLE(X)                                                                                                \
    X(NONE, "", "")                                                                                                    \
    X(OVERLAP, "overlap", "Another run of the job was still running.")                                                 \
    X(MAX_CONCURRENT, "max_concurrent", "As many runs of the job as max_concurrent allows were already running.")      \
    X(SUPERSEDED, "superseded", "A newer run came before this one could start.")                                       \
    X(REPLACED, "replaced", "A newer run took its place.")                                                             \
    X(WAITING, "waiting", "Earlier runs of the job come first.")                                                       \
    X(CAPACITY, "capacity",                                                                                            \
      "No node has a free slot for this job: all slots are in use (executors.max_concurrent), or the last quarter "    \
      "is reserved for jobs and teams that use fewer.")                                                                \
    X(NO_NODE, "no_node", "Each node is down or drained, or lacks the executor, a tag or a key that the job needs.")   \
    X(RETRY, "retry", "The last attempt failed, and the next one waits.")                                              \
    X(NODE_LOSS, "node_loss", "The node of the run did not answer for too long.")                                      \
    X(NODE_RESTART, "node_restart", "The node of the run crashed and restarted.")                                      \
    X(USER, "user", "A user cancelled the run.")                                                                       \
    X(JOB_DELETED, "job_deleted", "A user deleted the job.")                                                           \
    X(SHUTDOWN, "shutdown", "The node was stopped before the run ended.")                                              \
    X(TIMEOUT, "timeout", "The run took longer than timeout.")                                                         \
    X(MISSED, "missed", "The job could not run in time, and Chronos did not make up for this due time.")               \
    X(CATCHUP_WINDOW, "catchup_window", "The run could not start within catchup_window.")                              \
    X(CATCHUP_LIMIT, "catchup_limit",                                                                                  \
      "The job could not run in time, and execute_all started only the newest catchup_limit runs.")                    \
    X(IGNORED, "ignore_missed", "The job could not run in time, and the job ignores missed runs.")                     \
    X(QUEUE_FULL, "queue_full", "1,000 runs of the job were already waiting.")                                         \
    X(EXECUTOR_FAILED, "executor_failed", "The plugin that runs the job stopped on its node.")                         \
    X(RESTORED, "restored", "The cluster was restored from a snapshot, and the old cluster may have done this work.")  \
    X(PAUSED, "paused", "A pause covers the job.")                                                                     \
    X(CALENDAR, "calendar", "The calendars of the job exclude this due time.")                                         \
    X(MAX_RUNS, "max_runs", "The job had as many runs as max_runs allows.")                                            \
    X(LOCK, "lock", "Other runs hold a lock that this one needs.")                                                     \
    X(JITTER, "jitter", "The job delays its start by up to jitter.")                                                   \
    X(FAILURES, "failures", "The job was disabled after too many failed runs in a row.")                               \
    X(NO_PING, "no_ping", "No ping came in time.")                                                                     \
    X(PING, "ping", "The job runs elsewhere, and no ping has come yet.")                                               \
    X(QUARANTINED, "quarantined", "The job is quarantined, because its runs crashed the plugin of its executor.")      \
    X(PARENT, "parent", "A job that this one depends on did not end as asked.")                                        \
    X(DISABLED, "disabled", "The job was disabled before the run could start.")                                        \
    X(CONNECTION, "connection",                                                                                        \
      "The request waits for a free connection (executors.http.max_connections and "                                   \
      "executors.http.max_connections_per_host), or for the probe of the circuit breaker.")                            \
    X(TEAM_LIMIT, "team_limit", "The team of the job has as many runs as its max_running allows.")                     \
    X(TEAM_NODES, "team_nodes", "No running node for this job has the node_tags of its team.")                         \
    X(NO_HOST, "no_host", "No host matches the placement of the job.")                                                 \
    X(HOST_ABSENT, "host_absent", "The host was not connected.")                                                       \
    X(HOST_DRAINING, "host_draining", "The host is drained and gets no new runs.")                                     \
    X(HOST_PAUSED, "host_paused", "The agent of the host is paused.")                                                  \
    X(HOST_LOST, "host_lost", "The host did not report the end of the run.")                                           \
    X(HOST_REMOVED, "host_removed", "The host was removed.")                                                           \
    X(SPREAD, "spread", "The host starts at its own offset within spread.")                                            \
    X(ROLLOUT, "rollout", "The rollout is paused, or other hosts come first (at_once, first).")                        \
    X(ROLLOUT_STOPPED, "rollout_stopped", "The rollout stopped, because other hosts failed (stop_after, first).")      \
    X(NOT_REPORTED, "not_reported", "The host is away or has not reported yet; it may have run the job.")              \
    X(HANDOVER, "handover", "The job waits until the hosts that had it have confirmed their last due time.")           \
    X(STOOD_DOWN, "stood_down", "The line is back with cron, or its owner has just changed it.")                       \
    X(HOST_RESTART, "host_restart", "The host restarted before the run ended.")                                        \
    X(APPROVAL, "approval", "The run waits until a person approves or refuses it.")                                    \
    X(REFUSED, "refused", "A person refused the run.")                                                                 \
    X(APPROVAL_TIMEOUT, "approval_timeout", "Nobody approved the run within approval.timeout.")                        \
    X(SKIPS_REST, "skips_rest", "The run had nothing to do (skip_exit_codes, guarded), so the jobs below get no run.") \
    X(ROUND_CANCELLED, "round_cancelled", "A user cancelled the round.")                                               \
    X(MARKED_DONE, "marked_done", "A user marked the step as done.")                                                   \
    X(DETACHED, "detached", "The node of the run went away, and the attempt waits for a node to attach.")              \
    X(NOT_ATTACHED, "not_attached",                                                                                    \
      "No node could attach to the attempt. Its result is unknown, and it may still run.")                             \
    X(VALUES_DIFFER, "values_differ", "The parents of the join have run with different values of a parameter.")        \
    X(REBOOTING, "rebooting", "The rollout waits until the host is back with a new boot id.")                          \
    X(NO_LINE, "no_line",                                                                                              \
      "No host has the adopted line for this time: it is deleted, or its hosts have other time zones.")                \
    X(CLOCK_AHEAD, "clock_ahead",                                                                                      \
      "A clock was ahead, so this due time was decided too early. A later result of the host replaces this one.")      \
    X(WITH_CRON, "with_cron",                                                                                          \
      "This due time was left to cron: the line was not marked yet, or the agent did not replace cron.")               \
    X(HOST_SILENT, "host_silent",                                                                                      \
      "The host has reported no result of the watched line. A later result replaces this one.")                        \
    X(LINE_IGNORED, "line_ignored",                                                                                    \
      "Cron ignores the watched line or its file. A problem of the host names the error.")                             \
    X(DECLINED, "declined", "A guard of the watched line kept its command from starting.")                             \
    X(NODE_ABSENT, "node_absent", "The node that is to run the job is restarting, is stopped or does not respond.")    \
    X(BOOTING, "booting",                                                                                              \
      "The run is late, and waits until its machine has finished booting, for at most two minutes.")                   \
    X(EXCLUDED_HOURS, "excluded_hours", "The calendars of the job exclude this hour, so the run starts later.")        \
    X(LATE_ORDER, "late_order",                                                                                        \
      "The run is late, and waits for the late commands that were due before it, for at most an hour.")                \
    X(MERGED, "merged", "The calendars of the job have moved this due time onto another one, which has got the run.")  \
    X(NO_BUSINESS_DAY, "no_business_day", "The month has fewer business days than the schedule counts.")
#define CONCURRENCY_TABLE(X)                                                                                           \
    X(FORBID, "forbid") X(ALLOW, "allow") X(REPLACE, "replace") X(QUEUE, "queue") X(QUEUE_ALL, "queue_all")
#define MISSED_POLICY_TABLE(X) X(EXECUTE_ONE, "execute_one") X(EXECUTE_ALL, "execute_all") X(IGNORE, "ignore")
#define NODE_LOSS_TABLE(X) X(RETRY, "retry") X(FAIL, "fail") X(RETRY_POLICY, "retry_policy")
enum { LEVEL_LOSS_COUNTS = 10 }; /* the feature level of RETRY_POLICY */
/* Which of the nodes with the executor and the tags run the job. */
#define PLACEMENT_TABLE(X) X(ANY, "any") X(LEADER, "leader") X(ALL, "all") X(SPREAD, "spread")

#define X(symbol, text) RUN_##symbol,
enum run_status { RUN_STATUS_TABLE(X) RUN_STATUS_COUNT };
#undef X
#define X(symbol, text) TRIGGER_##symbol,
enum run_trigger { RUN_TRIGGER_TABLE(X) RUN_TRIGGER_COUNT };
#undef X
#define X(symbol, text, sentence) REASON_##symbol,
enum reason { REASON_TABLE(X) REASON_COUNT };
#undef X
#define X(symbol, text) CONCURRENCY_##symbol,
enum concurrency { CONCURRENCY_TABLE(X) CONCURRENCY_COUNT };
#undef X
#define X(symbol, text) MISSED_POLICY_##symbol,
enum missed_policy { MISSED_POLICY_TABLE(X) MISSED_POLICY_COUNT };
#undef X
#define X(symbol, text) NODE_LOSS_##symbol,
enum node_loss_policy { NODE_LOSS_TABLE(X) NODE_LOSS_COUNT };
#undef X
#define X(symbol, text) PLACEMENT_##symbol,
enum placement { PLACEMENT_TABLE(X) PLACEMENT_COUNT };
#undef X

const char *run_status_name(enum run_status status);
const char *run_trigger_name(enum run_trigger trigger);
const char *reason_name(enum reason reason);
const char *reason_sentence(enum reason reason); /* "" for NONE */
const char *concurrency_name(enum concurrency concurrency);
const char *missed_policy_name(enum missed_policy policy);
const char *node_loss_name(enum node_loss_policy policy);
const char *placement_name(enum placement placement);
bool run_status_parse(const char *text, enum run_status *ret);
bool run_status_terminal(enum run_status status);
bool run_status_is_failure(enum run_status status); /* FAILED, TIMEOUT, LOST */
/* The result of two runs in one round: a failure outweighs a cancelled run, that a success, and that a skipped run. */
enum run_status run_status_combine(enum run_status a, enum run_status b);
enum reason reason_parse(const char *name); /* NONE: NULL, or unknown */
bool reason_loses_time(enum reason reason); /* a due time that is skipped for it is lost, and not by plan */
bool reason_is_team(enum reason reason);    /* a setting of the job's team holds the run */
bool reason_is_overlap(enum reason reason); /* another run of the job does the work */
struct step_end step_end_of(uint64_t serial, enum run_status status, enum reason reason);
/* The time from which catchup_window counts, by the wall clock: the scheduled time, or the creation of a run that
 * repeats or follows another one and has the scheduled time of that. */
int64_t run_waits_since(enum run_trigger trigger, int64_t scheduled_ms, const struct id *execution);

/* Phases of an open run. Users see RUNNING as running, and the others as pending. */
enum run_phase {
    PHASE_WAITING = 1,  /* waits until other runs of its job end (replace, catch-up under forbid) */
    PHASE_READY = 2,    /* waits for a node */
    PHASE_ASSIGNED = 3, /* (node, session) is to start it */
    PHASE_RUNNING = 4,  /* the node has reported the start */
    PHASE_BACKOFF = 5,  /* waits until next_attempt_ms */
    PHASE_APPROVAL = 6, /* level 3: waits for a person, until next_attempt_ms unless that is 0 */
};

/* --- rows --- */

struct job_retry {
    uint32_t max_attempts; /* 1 = no retry */
    int64_t initial_interval_ms, max_interval_ms;
    uint32_t multiplier_thousandths, jitter_thousandths;
};
/* The delay before attempt `failures` + 1 (failures >= 1). Uses only integers; the jitter depends on the run's id,
 * so all nodes compute the same delay. */
int64_t job_retry_delay_ms(const struct job_retry *retry, uint32_t failures, const struct id *execution);

/* Table `sched`, key = serial (8 bytes): what the scheduler needs, without JSON. */
struct job_spec {
    uint64_t serial; /* consecutive; apply sets it; never reused */
    struct id id;
    uint32_t version; /* of the job's document; each accepted edit adds 1 */
    bool enabled;
    enum concurrency concurrency;
    enum missed_policy missed_policy;
    enum node_loss_policy on_node_loss;
    uint8_t dst_gap, dst_overlap, day_match; /* see schedule.h */
    uint32_t max_concurrent;
    uint32_t catchup_limit;
    int64_t catchup_window_ms; /* 0: unlimited */
    int64_t timeout_ms;
    int64_t anchor_ms; /* for @every: when the job was created; if a clock was far ahead, its mark */
    struct job_retry retry;
    char name[JOB_NAME_TEXT_SIZE];
    char executor[EXECUTOR_TEXT_SIZE];
    char timezone[ZONE_TEXT_SIZE];
    uint32_t schedule_count;
    const char *schedules[JOB_SCHEDULES_MAX]; /* borrowed from the row, NUL-terminated */
    enum placement placement;
    uint32_t node_tag_count;
    const char *node_tags[NODE_TAGS_MAX]; /* tags that the node must have, sorted; borrowed likewise */
    struct job_rules rules;
};
void job_spec_encode(const struct job_spec *spec, struct buffer *out);
must_use enum status job_spec_decode(uint64_t serial, struct bytes row, struct job_spec *ret, struct error *err);
/* What job_spec_decode_brief reads of a spec. It takes a fraction of the time of job_spec_decode. */
struct job_brief {
    struct id id;
    bool enabled;
    char name[JOB_NAME_TEXT_SIZE];
};
must_use enum status job_spec_decode_brief(struct bytes row, struct job_brief *ret, struct error *err);

/* Table `marks`, key = serial: 64, 80, 82 or 90 bytes, written with every decision. */
struct job_marks {
    bool deleted;                /* the job is deleted, but still has open runs */
    enum run_status last_status; /* of the newest ended run that was not skipped; PENDING: none */
    uint16_t failures;           /* consecutive failed runs */
    uint32_t active;             /* open runs */
    uint32_t waiting;            /* open runs in PHASE_WAITING or PHASE_APPROVAL */
    uint32_t executions;         /* ended runs in `executions` */
    int64_t mark_ms;             /* every due time up to this time is decided */
    int64_t last_run_ms;         /* scheduled time of the newest ended run that was not skipped; 0: none */
    struct id newest;            /* the job's newest run; each run refers to the one before */
    struct id waiting_run;       /* policy `replace`: the waiting run */
    /* Feature level 2: */
    uint16_t flags;      /* what the end of a run must look at */
    int64_t success_ms;  /* end of the newest successful run; 0: none */
    int64_t duration_ms; /* of the newest ended run that had started, at least 1; 0: none */
    uint16_t asking;     /* level 3: open runs in PHASE_APPROVAL; the overlap policy leaves them out */
    /* Level 5; read it with marks_success_due_ms. 0: it follows from the last run, so a healthy job stores nothing. -1:
     * the job has had no success. */
    int64_t success_due_ms;
};
/* HAS_MORE: it depends on others or reports by ping, which its document does not show. IS_UNTOLD: no notifier has
 * reported the failures since the newest success, so the next one is not a repetition. IS_MEASURED: it has the tag
 * METRICS_TAG. IS_QUARANTINED: its runs crashed their executor, and none may start. */
enum {
    MARKS_HAS_RULES = 1,
    MARKS_HAS_DEPENDENTS = 2,
    MARKS_HAS_MORE = 4,
    MARKS_IS_UNTOLD = 8,
    MARKS_IS_MEASURED = 16,
    MARKS_IS_QUARANTINED = 32,
    MARKS_DISABLED_ITSELF = 64,    /* level 3: no person disabled it */
    MARKS_LAST_IS_TRIGGERED = 128, /* level 3: last_run_ms is the time of a person's trigger */
    MARKS_HAS_COPIES = 256,        /* level 3: it is autonomous, or agents may have decided times after its mark */
    MARKS_AWAITS_HANDOVER = 512,   /* level 3: no due time is decided until old copies are dropped */
    MARKS_HAS_USUAL = 1024,        /* level 3: it has rows of state/unusual/ */
    MARKS_COUNTS_FROM_END = 2048,  /* level 4, @after: the end of a run moves the mark; none is due while one is open */
    MARKS_LEFT_SANDBOX = 4096,     /* level 7: a copy of rules.has_left_sandbox */
    MARKS_FLAGS_ALL = 8191
};
#define METRICS_TAG "metrics=true" /* the metrics of these jobs come before those of others */
enum { JOB_MARKS_SIZE = 64, JOB_MARKS_SIZE_TAGGED = 80, JOB_MARKS_SIZE_ASKING = 82, JOB_MARKS_SIZE_MAX = 90 };
/* The newest due time for which the job has succeeded on all its hosts or nodes; 0: none. */
int64_t marks_success_due_ms(const struct job_marks *marks);
/* Call it after a change of `last_status` or `last_run_ms`. */
void marks_set_success_due(struct job_marks *marks, int64_t due_ms);
/* Returns the size of the row: JOB_MARKS_SIZE if nothing of level 2 is in it. */
size_t job_marks_encode(const struct job_marks *marks, uint8_t out[JOB_MARKS_SIZE_MAX]);
must_use enum status job_marks_decode(struct bytes row, struct job_marks *ret, struct error *err);

/* Who has last asked for a job to be disabled. A source records that itself (state/sources/sources.h). Stored. */
enum disabled_by { DISABLED_BY_UNKNOWN, DISABLED_BY_PERSON, DISABLED_BY_FILE };

/* Table `jobs`, key = id (16 bytes): a header, and the user's document, normalised, WITHOUT enabled, id, version and
 * times: "{"name":...}". Readers put these fields in front. */
struct job_row {
    uint64_t serial;
    uint32_t version;
    bool enabled;
    int64_t created_ms, updated_ms;
    struct bytes document; /* borrowed */
    /* Feature level 2 */
    struct bytes updated_by;              /* a text: name of the token; empty: none, or not known; borrowed */
    enum disabled_reason disabled_reason; /* NONE: it is enabled, or a user disabled it at level 1 */
    int64_t disabled_ms;                  /* when the job disabled itself, which makes no new version; 0: it did not */
    /* Feature level 5 */
    struct bytes revision; /* a text: that of the deployment that made this version; empty: none; borrowed */
    /* Feature level 10 */
    enum disabled_by disabled_by;
};
void job_row_encode(const struct job_row *row, struct buffer *out);
must_use enum status job_row_decode(struct bytes row, struct job_row *ret, struct error *err);

/* What an attempt has used (level 3). 0: unknown; a known time is at least 1. */
struct run_usage {
    int64_t cpu_ms, peak_memory_bytes;
};

/* One attempt that has ended. */
struct attempt_record {
    uint32_t attempt;
    char node[NODE_TEXT_SIZE];
    int64_t started_ms, completed_ms; /* started 0: the attempt never started */
    enum run_status outcome;
    int32_t exit_code, status_code; /* none: -1; status_code 0: a request without a response */
    char error[ERROR_TEXT_SIZE];
    char cause[RUN_CAUSE_MAX + 1]; /* level 3: as in struct run_report */
    bool is_output_lost;
    bool has_output_bytes; /* level 3: a report has ended it */
    int64_t output_bytes;
    struct run_usage usage; /* that of the newest attempt is the run's */
};

/* Table `open`, key = execution id (16 bytes): a run that has not ended. */
struct open_run {
    struct id execution;
    struct id previous; /* the job's previous run; zero: none */
    uint64_t serial;
    struct id job;
    uint32_t job_version;
    char job_name[JOB_NAME_TEXT_SIZE];
    char executor[EXECUTOR_TEXT_SIZE]; /* from the job version with which the run was created */
    enum run_phase phase;
    enum run_trigger trigger;
    enum reason reason;
    int64_t scheduled_ms;
    /* Stamp of the creation; at level 2, for a run that waited for others of its job: when its turn came. */
    int64_t created_ms;
    int64_t started_ms;         /* of the first attempt that started; 0: none */
    int64_t attempt_started_ms; /* of the newest attempt; 0: not started */
    int64_t next_attempt_ms;    /* for PHASE_BACKOFF */
    uint32_t attempt;           /* number of the newest attempt; 0: none */
    uint32_t failures;          /* attempts that count towards max_attempts */
    uint32_t takeovers;
    bool pinned;               /* placement `all`: once the run has a `node`, it runs on no other */
    char node[NODE_TEXT_SIZE]; /* of the newest attempt, or the node that the run is pinned to */
    uint64_t session;
    enum reason cancel;     /* not NONE (USER, REPLACED, JOB_DELETED): the node is to cancel the run */
    struct bytes overrides; /* a JSON object that overrides the job's config (manual trigger); empty: none; borrowed */
    uint32_t history_count;
    struct attempt_record history[ATTEMPTS_KEPT];
    struct run_extras extras;
};
/* No node has the attempt: `session` is 0, `node` is the last one that had it, and the phase stays. */
bool run_is_detached(const struct open_run *run);
const struct id *run_round(const struct open_run *run);
bool run_is_old(const struct open_run *run); /* a backfill or a replay of an older time, or a step of one */
/* A step of a backfill, catch-up or replay, or a run with approval: it waits for the other runs of its job, and none
 * replaces it. */
bool run_keeps_turn(const struct open_run *run);
/* Such a run, unless it only has RUN_QUEUES: under `forbid`, due times wait for it and are not skipped. */
bool run_delays_due_times(const struct open_run *run);
void open_run_encode(const struct open_run *run, struct buffer *out);
enum run_phase open_row_phase(struct bytes row); /* reads only the phase; 0: the row is damaged */
/* Unlike the reads of a view, this and execution_row_decode leave shared parameters empty. */
must_use enum status open_run_decode(const struct id *key, struct bytes row, struct open_run *ret, struct error *err);

/* Level 10: what the machine of a failed run has found in an output that the state has only partly
 * (lib/base/text/error_line.h). 0: unknown. */
struct output_hashes {
    int64_t cause; /* error_fingerprint of its error line */
    int64_t lines; /* output_fingerprint */
};

/* Table `executions`, key = execution id: an ended run. `json` is the response of the API. */
struct execution_row {
    enum run_status status;
    enum run_trigger trigger;
    uint64_t serial;
    struct id previous;
    int64_t scheduled_ms, completed_ms;
    struct bytes json; /* borrowed */
    /* Feature level 2: as in struct open_run, for a replay, and as in struct run_extras; borrowed. */
    struct bytes overrides, link;
    struct id round;                   /* feature level 3; zero: the run may have begun its round */
    struct bytes params, triggered_by; /* feature level 3: as in struct run_extras; borrowed */
    struct bytes only_hosts;           /* feature level 4, likewise */
    bool is_narrowed;                  /* feature level 4: STEP_IS_NARROWED */
    bool lacks_values;                 /* feature level 4: as in struct run_extras */
    bool is_counted_skip;              /* feature level 5: it is skipped, and history_row.skips counts it */
    struct shared_params shared;       /* feature level 4: with a number, `json` lacks "params"; see ended.h */
    struct output_hashes hashes;
};
/* The run had a config of its own, or may have had one. So it stands for no other run of its job. */
static inline bool execution_has_own_work(const struct execution_row *run)
{
    return run->overrides.size > 0 || run->lacks_values;
}
static inline bool run_has_own_work(const struct open_run *run)
{
    return run->overrides.size > 0 || run->extras.lacks_values;
}
void execution_row_encode(const struct execution_row *row, struct buffer *out);
must_use enum status execution_row_decode(struct bytes row, struct execution_row *ret, struct error *err);
/* Writes an open run as JSON, with the same fields as an ended one. clock_behind_ms: see state_get_clock_behind. */
void open_run_json(const struct open_run *run, int64_t clock_behind_ms, struct buffer *out);

/* Table `failed`: an index of the runs that failed, timed out or were lost. */
struct failed_row {
    enum run_status status;
    uint64_t serial;
};

/* Table `ranges`, key = serial and first due time: due times that were due and did not run. */
struct dropped_range {
    uint64_t serial;
    int64_t first_ms, last_ms;
    uint64_t count;
    int64_t
        through_ms; /* level 2: nothing later than this was decided with it; a next range may continue it; 0: none */
    bool at_least;  /* the count is a minimum */
    enum reason reason;
    int64_t decided_ms;
};

enum { NODE_JOBS_DIGEST_SIZE = 17 };

/* Table `nodes`, key = name. */
enum { NODE_EXECUTORS_MAX = 32 };
enum { NODE_KEYS_SIZE = SECRET_KEYS_MAX * 17 + 1, NODE_HOST_NAME_SIZE = 65, NODE_REPLACED_SIZE = 8 * NODE_TEXT_SIZE };
enum { NODE_USERS_SIZE = 2048 };
struct node_row {
    char name[NODE_TEXT_SIZE];
    uint64_t session;
    uint32_t capacity; /* number of attempts that it runs at once */
    int64_t since_ms;
    int64_t lease_ms; /* how long the node continues its runs without an answer of a leader; 0: without limit */
    char version[32];
    uint32_t executor_count;
    char executors[NODE_EXECUTORS_MAX][EXECUTOR_TEXT_SIZE];
    uint32_t tag_count;
    char tags[NODE_TAGS_MAX][NODE_TAG_TEXT_SIZE]; /* sorted */
    uint32_t detaching; /* level 3, 0 below it: bit i is set if attempts of executors[i] can outlive the node */
    /* Level 5: */
    char keys[NODE_KEYS_SIZE];               /* keyring_names of its keys for secrets */
    int64_t drained_ms;                      /* state/nodes/maintenance.h: when its drain began; 0: it takes runs */
    char jobs_digest[NODE_JOBS_DIGEST_SIZE]; /* of its file of --jobs; "": none, or not announced yet */
    /* Level 6: */
    char host_name[NODE_HOST_NAME_SIZE];
    char replaced[NODE_REPLACED_SIZE]; /* state/nodes/replacement.h: other names, each followed by a space */
    /* Level 7: */
    char users[NODE_USERS_SIZE]; /* state/consent/consent.h */
    /* Level 7, written by the leader (state/homes/failover.h): */
    int64_t absent_ms;                    /* wall clock: since when it is down, once that has lasted a lease; or 0 */
    struct failover_after failover_after; /* scheduler.failover_after */
    /* Level 9: */
    uint32_t unconfined; /* bit i is set if the plugin of executors[i] can read the node's data, for lack of Landlock */
};
void node_row_encode(const struct node_row *node, struct buffer *out);
must_use enum status node_row_decode(struct bytes row, struct node_row *ret, struct error *err);

/* Table `idempotency`, key = digest of (principal, method, path, key): a request that took effect, and its result. */
enum { IDEMPOTENCY_DIGEST_SIZE = 32 };
struct idempotency_row {
    char principal[PRINCIPAL_TEXT_SIZE];      /* name of the token; "": no authentication */
    uint8_t request[IDEMPOTENCY_DIGEST_SIZE]; /* digest of the request */
    uint16_t http_status;                     /* status of the response */
    struct id resource;                       /* id of the job or execution */
    int64_t created_ms; /* IDEMPOTENCY_KEPT_HOURS before its end, so that of a hook lies ahead at first */
};
/* With the id of its job, the principal of a hook. No token or person has a colon in its name. */
#define HOOK_PRINCIPAL "hook:"
bool principal_is_hook(const char *principal);
void idempotency_row_encode(const struct idempotency_row *row, struct buffer *out);
must_use enum status idempotency_row_decode(struct bytes row, struct idempotency_row *ret, struct error *err);
/* Whether the key has expired at `now_ms` (log time). */
bool idempotency_is_over(int64_t created_ms, int64_t now_ms);

#endif
