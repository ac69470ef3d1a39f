/* Runs on this node: starts what the applied state assigns to it, watches the runs, and reports how they ended.
 *
 * The runner acts on the current state, not on single changes. After every applied batch, and when it gets its
 * lease, it starts the open attempts of (this node, this session) that have not started, and cancels those that the
 * state marks. Replaying the log starts nothing, because the old session is over. If no leader answers, the node
 * ends its runs before its lease ends (lease.c), so that other nodes can take them. Each executor instance has a
 * dispatcher thread; completions and output come from any thread and are passed to the loop. The runner captures up
 * to output.captured_bytes of output in `local/`, which also has the outbox of reports that are not committed yet. */
#ifndef CHRONOS_NODE_RUNNER_RUNNER_H
#define CHRONOS_NODE_RUNNER_RUNNER_H

#include <uv.h>

#include "lib/base/histogram.h"
#include "lib/base/limits.h"
#include "lib/plugin/instance.h"
#include "replication/cluster/cluster.h"

struct runner;

struct scheduler;

struct runner_config {
    uv_loop_t *loop;
    const struct clock *clock;
    const char *node_id;
    const char *_Atomic const *public_url;  /* as in struct dispatcher_config */
    const char *data_dir;                   /* the runner uses its folder local/ */
    const struct plugin_component *backend; /* storage backend for local/ */
    const cJSON *backend_options;
    const struct plugin_component *const *executors; /* one instance is made of each */
    const cJSON *const *executor_options;            /* same order as `executors`; NULL element: {} */
    uint32_t executor_count;
    const char *const *tags;      /* "key=value", sorted; borrowed until runner_free */
    uint32_t tag_count;           /* at most NODE_TAGS_MAX */
    uint32_t max_concurrent;      /* attempts at once on this node */
    int64_t grace_ms;             /* between the cancel and the forced end of a run */
    int64_t lease_ms;             /* how long runs continue without an answer of the leader; 0: no lease */
    int64_t misfire_threshold_ms; /* for copies of autonomous jobs */
    uint32_t replicated_output_bytes;
    int64_t captured_output_bytes;
    int64_t output_retention_ms;
    int64_t min_free_bytes;                      /* storage.min_free */
    int64_t output_free_bytes;                   /* with less free space, long output is not stored */
    bool keeps_newest_output;                    /* of each job's newest success and failure, at any age */
    bool supervises_commands;                    /* so that they survive this process (supervised/supervised.h) */
    uint32_t trace_sample_rate;                  /* see trace_is_sampled; 0: no traces are sent */
    const struct keyring *keys;                  /* of secret variables; borrowed until runner_free; NULL: none */
    struct scheduler *scheduler;                 /* for its time zones; NULL: only UTC is known */
    const struct plugin_registry *registry;      /* for the advice in messages; needed with `scheduler` */
    const char *_Atomic const *default_timezone; /* of jobs; like `public_url` */
};

/* Opens local/ and makes the executor instances and their dispatchers. */
must_use enum status runner_new(const struct runner_config *config, struct runner **ret, struct error *err);
/* Connects the runner to the cluster. It first proposes the reports that an earlier session left in the outbox, then
 * a NODE_UP with a new random session. Only after that can the node get runs. */
void runner_attach(struct runner *runner, struct cluster *cluster);
/* The value for `runner` in cluster_config. */
struct runner_ops runner_ops(struct runner *runner);

/* The node's own row, for NODE_UP and the API. */
void runner_node(const struct runner *runner, struct node_row *ret);
/* Announces the row again if the keys for secrets have changed. The runner also checks that after each batch. */
void runner_follow_keys(struct runner *runner);
/* The same for the file of --jobs. */
void runner_announce_jobs(struct runner *runner, const char digest[NODE_JOBS_DIGEST_SIZE]);
/* Whether this node can run attempts of the executor now, as in its row. */
bool runner_offers(const struct runner *runner, const char *executor);
/* "ok", "wedged" (a call does not return), "failed" or "quarantined"; NULL: this node does not have the executor.
 * `reason` gets a sentence for a failed one, otherwise "". */
const char *runner_health(const struct runner *runner, const char *executor, char reason[RUN_ERROR_MAX + 1]);

/* Starts no more runs, and tells the cluster that this node is stopping: the leader gives it no runs, and those not
 * yet started are given back. Waits up to timeout_ms for running attempts, cancels the rest (SHUTDOWN), reports
 * them, and stores everything. Calls both functions once, on the loop. First `withdrawn`: the leader gives this node
 * no more runs, or the cluster did not commit that in time. Then `drained`: everything is done. A leader transfers
 * leadership between the two, because until then it gives runs to other nodes. */
void runner_drain(struct runner *runner, int64_t timeout_ms, void (*withdrawn)(void *arg), void (*drained)(void *arg),
                  void *arg);
/* Call it before runner_drain if the node restarts. Supervised commands then continue, and nothing waits for them. */
void runner_keep_commands(struct runner *runner);
void runner_log_awaited(const struct runner *runner); /* names the first jobs that a stop waits for */
/* Call it after `drained`, and after the cluster has stopped. Without runner_drain (after a failed start), run the
 * loop once more afterwards, to close the handles. */
void runner_free(struct runner *runner);

/* Reads the output of an attempt on this node from `offset` on, also of a running one. Appends at most `max` bytes
 * to `out`. NOT_FOUND: this node keeps none; output that fits into the report is only in the run's record.
 * *ret_total: bytes that can be read now; *ret_done: the output is complete. Loop thread. */
must_use enum status runner_output(struct runner *runner, const struct id *execution, uint32_t attempt, uint64_t offset,
                                   size_t max, struct buffer *out, uint64_t *ret_total, bool *ret_done,
                                   struct error *err);
/* An offset of OUTPUT_RECENT_AT plus a position reads the recent output (exec/attempt/capture.h) instead. *ret_total is
 * then OUTPUT_RECENT_AT plus the result of capture_read_recent. */
#define OUTPUT_RECENT_AT ((uint64_t)3 << 61)
#define OUTPUT_POSITION_MAX ((uint64_t)1 << 60)
/* Appends the encoded marks of that output (output_marks.h), also if only the run's record has the text.
 * NOT_FOUND: this node has none. Loop thread. */
must_use enum status runner_output_marks(struct runner *runner, const struct id *execution, uint32_t attempt,
                                         struct buffer *out, struct error *err);

enum output_pressure {
    OUTPUT_HAS_ROOM,
    OUTPUT_IS_TIGHT,  /* the disk is close to storage.min_free */
    OUTPUT_GIVES_WAY, /* and this process has deleted output early because of that */
};
enum output_pressure runner_output_pressure(const struct runner *runner);

/* --- attempts on hosts; loop thread --- */

struct open_run;
struct run_assignment;
/* Makes the assignment (exec/attempt/assignment.h) of an attempt of this run, from the applied state. It has the
 * variables that the job names, decrypted; those whose tags the job lacks are withheld. Sets no `is_on_all`. It is the
 * same for all hosts of the run, except for agents before 0.10.0 (exec/attempt/strict_run.h). *ret borrows from
 * `memory`, which this function initialises; free it with runner_assignment_deinit. An error (the version is gone,
 * TOO_LARGE) fails the attempt. */
must_use enum status runner_assignment(struct runner *runner, const struct open_run *run, uint32_t attempt,
                                       bool is_for_old_agent, struct run_assignment *ret, struct buffer *memory,
                                       struct error *err);
void runner_assignment_deinit(struct buffer *memory); /* wipes it */

/* The output of an attempt on a host, which runner_output and runner_output_marks serve under `id` and `attempt`. The
 * id must begin with the time of the run's id (its first 6 bytes), because retention reads it.
 *
 * Takes the bytes of the output stream (exec/attempt/output_stream.h) at `offset`; the first call opens the output.
 * Bytes that it has already are skipped, so an agent may begin again at 0. The text is limited by
 * output.captured_bytes, and all open outputs have a budget of memory, beyond which their middle is left out. INVALID:
 * a gap, a damaged stream or too much text. TOO_MANY: too many outputs are open. After an error the caller may still
 * store what there is. */
must_use enum status runner_host_output_append(struct runner *runner, const struct id *id, uint32_t attempt,
                                               uint64_t offset, struct bytes data, struct error *err);
/* Takes recent output (exec/attempt/capture.h) that begins at `position`. No effect unless the output is open. */
void runner_host_output_recent(struct runner *runner, const struct id *id, uint32_t attempt, uint64_t position,
                               struct bytes data);
/* Ends the text of an open output, of which the job has written `written` bytes. No effect unless it is open. */
void runner_host_output_close(struct runner *runner, const struct id *id, uint32_t attempt, uint64_t written);
/* Before output of the run is stored. False: shares.output_bytes of its team is used up; do not store it. `job` counts
 * if the state lacks the run, as with one that an agent has decided. */
must_use bool runner_take_output_share(struct runner *runner, const struct id *run, const struct id *job,
                                       uint64_t size);
/* Ends the output and stores it in local/, for as long as `run` exists. Calls `done` once, on the loop, not during this
 * call, and at the latest before `drained`. is_stored: it is durable. If not (a full disk), zero the output_digest of a
 * truncated report. After an error `done` is not called, and the output is dropped. NOT_FOUND: it is not open.
 * NO_SPACE. SHUTTING_DOWN: the agent should send it to another node. */
must_use enum status runner_host_output_store(struct runner *runner, const struct id *id, uint32_t attempt,
                                              const struct id *run,
                                              void (*done)(void *arg, uint64_t token, bool is_stored), void *arg,
                                              uint64_t token, struct error *err);
/* Ends an open output without storing its text: the report has all of it, or the link is closed. Each output that was
 * opened needs this call or runner_host_output_store. No effect if it is not open. */
void runner_host_output_drop(struct runner *runner, const struct id *id, uint32_t attempt);

/* --- runs without a job --- */

struct run_report;
struct scope;
struct team;
/* A config that this node runs once, without a job. The cluster does not know the run. */
struct trial {
    struct id id; /* the executor gets it as that of the run and of the job */
    const char *name;
    struct bytes document; /* of a job: its executor and config count */
    struct bytes context;  /* the events of a notification, as take_message writes them; empty: it is none */
    int64_t timeout_ms;
    const struct team *team;   /* of the caller; NULL: none */
    const struct scope *scope; /* of the caller, for variables with tags; NULL: all jobs */
    bool must_leave_sandbox;   /* it stands for a saved job with job_must_leave_sandbox */
    /* Of a check (checks.h), in place of `document`, `timeout_ms` and `scope`; otherwise zero: */
    uint32_t check;
    struct job *job;
    struct bytes values;
    /* Called once, on the loop, not during runner_try. The report is borrowed; kind REPORT_RELEASED: it did not start.
     */
    void (*ended)(void *arg, const struct run_report *report);
    void *arg;
};
must_use enum status runner_try(struct runner *runner, const struct trial *trial, struct error *err);

struct runner_stats {
    uint32_t active, queued;
    uint64_t started, finished, output_bytes, output_dropped_bytes; /* counters since the start */
    uint64_t wedged_instances;                                      /* current number */
    struct histogram start_late;                                    /* started_at - scheduled_time */
};
void runner_stats_get(const struct runner *runner, struct runner_stats *ret);

/* Strikes that jobs got since the start, because their runs crashed an executor of this node. Returns the name of the
 * executor; NULL: there are fewer. */
const char *runner_strikes(const struct runner *runner, uint32_t at, uint64_t *ret_count);

/* Checks a job's executor config against the plugin's schema and with the plugin itself, which may take long. Call
 * it on a thread of a pool ([pool]) that ends before the runner; on the loop only if the plugin promises to be
 * quick. */
must_use enum status runner_validate(const struct runner *runner, const char *executor,
                                     const struct chronos_param *params, uint32_t count, const char *job_name,
                                     struct error *err);
/* Whether this node's rules allow a stored job, by CHRONOS_REVIEW. INVALID with a message: they do not. BUSY: ask again
 * soon. OK also if the plugin has no such rules. `config` (NULL: {}) is that of the job's document; its secrets are
 * read. Blocks for small files; one call at a time, on a pool as runner_validate. */
must_use enum status runner_review(const struct runner *runner, const char *executor, const cJSON *config,
                                   const char *job_name, struct error *err);
/* The plugin has CHRONOS_DETACH. False for an unknown executor. */
bool runner_detaches(const struct runner *runner, const char *executor);
/* The plugin has CHRONOS_QUICK_VALIDATE. False for an unknown executor. */
bool runner_validates_quickly(const struct runner *runner, const char *executor);

#endif
