/* Executors run jobs. A token identifies each run, and calls pass only data that can be serialised, so that the same
 * plugin works inside the daemon and in a helper process. */
#ifndef CHRONOS_EXECUTOR_H
#define CHRONOS_EXECUTOR_H

#include "abi.h"

#ifdef __cplusplus
extern "C" {
#endif

enum chronos_outcome {
    CHRONOS_OUTCOME_SUCCESS = 1,
    CHRONOS_OUTCOME_FAILED = 2,
    CHRONOS_OUTCOME_CANCELLED = 3, /* it ended because of cancel() */
    CHRONOS_OUTCOME_TIMEOUT = 4,   /* a limit of the executor itself was reached */
    CHRONOS_OUTCOME_LOST = 5       /* nobody knows how it ended */
};

enum chronos_retry {
    CHRONOS_RETRY_BY_OUTCOME = 0, /* FAILED and TIMEOUT are retried, others are not */
    CHRONOS_RETRY_YES = 1,
    CHRONOS_RETRY_NO = 2
};

enum chronos_cancel_reason {
    CHRONOS_CANCEL_USER = 1,
    CHRONOS_CANCEL_TIMEOUT = 2,
    CHRONOS_CANCEL_REPLACED = 3,
    CHRONOS_CANCEL_SHUTDOWN = 4,
    CHRONOS_CANCEL_LEASE = 5,
    CHRONOS_CANCEL_DELETED = 6
};

/* One value of a job's config. `name` has dots for groups ("auth.type"), lists repeat the name, maps set `key`. */
struct chronos_param {
    const char *name;
    const char *key; /* NULL unless the option is a MAP */
    int32_t type;    /* enum chronos_option_type */
    uint32_t reserved;
    /* Text, followed by a NUL that the size does not include. STRING, ENUM, JSON: as written; INT, NUMBER, DURATION
     * (ms), SIZE (bytes): decimal; BOOL: "true" or "false". Secret references are resolved. */
    struct chronos_bytes value;
};

/* One attempt of a run. Everything is borrowed until start() or validate() returns. */
struct chronos_run {
    uint32_t struct_size;
    uint32_t attempt; /* from 1 */
    uint32_t max_attempts;
    uint32_t n_params;
    uint64_t run_token; /* identifies the run in this process; never reused */
    int64_t scheduled_unix_ns;
    /* From the start, monotonic; 0: none. Only for information: the host enforces it with cancel. */
    uint64_t timeout_ns;
    uint64_t job_version;
    const char *job_id;
    const char *job_name;
    const char *execution_id;
    const char *node_id;
    const char *trigger;         /* "schedule", "manual", "catchup" ... */
    const char *traceparent;     /* W3C trace context; may be "" */
    const char *idempotency_key; /* the same for all attempts of the run, on every node */
    const struct chronos_param *params;
    uint64_t output_limit; /* number of output bytes that are kept */
    /* What a notification tells; for other runs n_context is 0. First the whole message ("subject", "text",
     * "total", "json", "notifier"), then its events: each begins with the key "event". Keys and values are text,
     * followed by a NUL that the size does not include. See plugin_context.h. */
    const struct chronos_kv *context;
    uint64_t n_context;
};

struct chronos_result {
    uint32_t struct_size;
    int32_t outcome;                     /* enum chronos_outcome */
    int32_t exit_code;                   /* of a process; -1: none */
    int32_t term_signal;                 /* signal that ended the process; 0: none */
    int32_t status_code;                 /* of a protocol such as HTTP; 0: none; -1: a request without a response */
    int32_t retry;                       /* enum chronos_retry */
    int64_t retry_after_ms;              /* 0: the job's own delay */
    const char *message;                 /* why it failed: one sentence, cut after 512 bytes; may be NULL */
    const struct chronos_kv *attributes; /* reserved: NULL, 0 */
    uint64_t n_attributes;
};

struct chronos_executor_ops {
    uint32_t struct_size;
    uint32_t reserved0;

    /* [pool] Optional. Checks a job's parameters when the job is saved, beyond the rules of the options. Pure, no I/O.
     * Also [loop] if the plugin promises CHRONOS_QUICK_VALIDATE, see below. In `run` only params, n_params and the
     * job's name and id are set. INVALID with a message refuses the job. */
    int32_t (*validate)(void *self, const struct chronos_run *run, struct chronos_error *err);
    /* [executor] Starts the attempt and returns at once. OK: the plugin must call the host's complete() exactly once,
     * from any thread, even before start has returned. Error: it must not call complete(). Never return CANCELLED; set
     * RETRYABLE in err->flags if a later attempt may succeed. */
    int32_t (*start)(void *self, const struct chronos_run *run, struct chronos_error *err);
    /* [executor] Asks an attempt to end: gently at once, by force after grace_ms. Returns at once. May be repeated, may
     * come with an unknown token, which is ignored, and may come during the completion. The run still completes once,
     * with its real result. */
    void (*cancel)(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms);
    /* [executor] Optional. No further start follows. After the grace period the host cancels the remaining runs, then
     * calls destroy. */
    void (*drain)(void *self, uint64_t grace_ms);
};

/* An extension. If get_extension(self, CHRONOS_QUICK_VALIDATE) returns a table, the plugin promises that validate() is
 * fast: its time is proportional to the size of the parameters, usually a few microseconds, and it never waits for a
 * contended lock, a file or another thread. Then the host may call validate() on [loop], the one thread that serves all
 * clients, instead of [pool]. */
#define CHRONOS_QUICK_VALIDATE "chronos.executor.quick-validate/1"
struct chronos_quick_validate {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
};

/* An extension, for executors with rules of their own node, which can change while jobs are stored. The host calls
 * review() for each stored job after its start, and logs each refusal with the job's name. */
#define CHRONOS_REVIEW "chronos.executor.review/1"
struct chronos_review {
    uint32_t struct_size;
    uint32_t reserved0; /* zero */
    /* [pool] One call at a time. `run` has what validate() gets, with resolved secrets. INVALID with a message: this
     * node refuses to run the job. BUSY: the answer is not known yet, and the host asks again soon. */
    int32_t (*review)(void *self, const struct chronos_run *run, struct chronos_error *err);
};

#ifdef __cplusplus
}
#endif

#endif
