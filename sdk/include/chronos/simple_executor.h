/* For plugins, not part of the ABI: an executor that consists of one blocking function, in C99 or C++.
 *
 *     static void greet(struct chronos_task *task)
 *     {
 *         chronos_task_printf(task, "Hello, %s!\n", chronos_task_option(task, "name"));
 *     }
 *
 *     static const struct chronos_option options[] = {
 *         {.name = "name", .type = CHRONOS_OPTION_STRING, .flags = CHRONOS_OPTION_PER_JOB, .def = "world"},
 *     };
 *
 *     CHRONOS_SIMPLE_EXECUTOR(options, .id = "hello", .version = "1.0.0", .summary = "Says hello", .run = greet);
 *
 * The code of this header is compiled into the plugin; build it with -pthread. It needs a host with ABI 1.1.
 *
 * Each call of `run` or `check` has a thread to itself, in which all signals are blocked. Several calls can be active
 * at once, so protect what they share. A later call may get the same thread. Only that thread may use the task, and
 * only until the function returns. In C++, an exception that leaves the function fails the task. */
#ifndef CHRONOS_SIMPLE_EXECUTOR_H
#define CHRONOS_SIMPLE_EXECUTOR_H

#include <stdbool.h>

#include "ext/check.h"
#include "plugin.h"
#include "plugin_error.h"

struct chronos_simple_worker;

/* One call of a function of the executor. */
struct chronos_task {
    /* The job's name, the run's id, `idempotency_key` and so on; also for plugin_values.h and plugin_context.h. */
    struct chronos_run run;
    /* The function may set `retry`, `retry_after_ms`, `exit_code`, `status_code` and `cause`, a string literal. */
    struct chronos_result result;
    const struct chronos_host *host; /* for the log and for extensions */

    /* The other members are private. */
    const struct chronos_component *component;
    struct chronos_simple_worker *worker; /* NULL in `validate` */
    struct chronos_kv *outputs;
    bool may_have_stopped_early; /* the function has learned of a cancellation, or has the descriptor for that */
    char failure[512];
};

/* The arguments of CHRONOS_SIMPLE_EXECUTOR. C++ needs them in this order. Only `id` and `run` are required. */
struct chronos_simple_executor {
    const char *id; /* what a job names: [a-z0-9_-]{1,54}. The plugin's name is "executor_" and the id */
    const char *version;
    const char *summary;   /* one line, for lists and forms */
    const char *shorthand; /* see chronos_component */

    /* Does the work of one attempt. The attempt succeeds if the function returns without chronos_task_fail. */
    void (*run)(struct chronos_task *task);
    /* For `chronosctl job check`: finds out within 10 s whether `run` could work, and changes nothing at the target.
     * chronos_task_fail means "cannot start", or "unknown" if `result.retry` is set to CHRONOS_RETRY_YES.
     * ${param:...} and ${output:...} stay in the options as text; for such a job, a failure means "unknown". */
    void (*check)(struct chronos_task *task);
    /* Refuses a job with chronos_task_fail when it is saved; begin the sentence with the option, as in "port: ...".
     * Runs on a thread of the host, so it must not wait or do I/O. References such as ${env:NAME} are unresolved. */
    void (*validate)(struct chronos_task *task);
};

/* Defines the plugin, in one of its files. `option_array` is an array of struct chronos_option, or NULL. */
#define CHRONOS_SIMPLE_EXECUTOR(option_array, ...) CHRONOS_SIMPLE_DEFINE(option_array, __VA_ARGS__)

/* --- options --- */

/* Returns the value of an option of the job or of the node, in the form of chronos_param.value, or NULL if it is not
 * set and has no default. A name that the executor does not declare fails the task, and gives "". */
static inline const char *chronos_task_option(struct chronos_task *task, const char *name);
/* Returns an element of a LIST, or NULL behind the last one. The members of a MAP are in task->run.params. */
static inline const char *chronos_task_option_at(struct chronos_task *task, const char *name, uint32_t index);
/* Returns an INT, a DURATION in milliseconds, a SIZE in bytes, or a BOOL as 1 or 0. 0: the option is not set. */
static inline int64_t chronos_task_number(struct chronos_task *task, const char *name);
/* Returns a part of a notification, such as "subject", "text" or "json". NULL: there is no such part, or the run is no
 * notification. */
static inline const char *chronos_task_message(const struct chronos_task *task, const char *key);

/* --- results --- */

/* These add to the run's output; printf writes to standard output. The host masks secrets. */
static inline void chronos_task_printf(struct chronos_task *task, const char *format, ...) CHRONOS_FORMAT(2, 3);
static inline void chronos_task_write(struct chronos_task *task, enum chronos_stream stream, const void *data,
                                      size_t size);
/* Sets a named value for later steps of a pipeline, and copies both texts. The host ignores it unless the job lists
 * the name under `outputs`. */
static inline void chronos_task_set_output(struct chronos_task *task, const char *name, const char *value);
/* Fails the task with a sentence that says what happened and what to do. The function continues until it returns. Of
 * several failures, the first one counts. */
static inline void chronos_task_fail(struct chronos_task *task, const char *format, ...) CHRONOS_FORMAT(2, 3);

/* --- cancellation ---
 *
 * A user, a timeout or the end of the node can cancel a task. The function should then clean up and return. The run
 * ends as cancelled if the function could know of the cancellation from one of these three functions.
 *
 * Nothing interrupts a function that ignores them. If it returns in time, its own result counts. Otherwise the host
 * kills the plugin's process when its other runs have ended. With `isolation: in_process`, the function keeps running,
 * even beside a retry. */

static inline bool chronos_task_is_cancelled(struct chronos_task *task);
/* Returns a descriptor for poll() that becomes readable when the task is cancelled. Do not read or close it. */
static inline int chronos_task_cancel_fd(struct chronos_task *task);
/* Waits for so many milliseconds. False: the task is cancelled, which ends the wait. */
static inline bool chronos_task_sleep(struct chronos_task *task, int64_t ms);

#include "simple/entry.h"

#endif
