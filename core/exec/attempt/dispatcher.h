/* One thread per executor instance, which makes all calls to start, cancel and drain runs, so that the loop never
 * waits for a plugin (docs/reference/plugins.md, "Threads"). */
#ifndef CHRONOS_EXEC_ATTEMPT_DISPATCHER_H
#define CHRONOS_EXEC_ATTEMPT_DISPATCHER_H

#include "lib/plugin/instance.h"
#include "lib/plugin/processes.h"
#include "exec/attempt/attempts.h"

enum { SLOW_CALL_MS = 50 }; /* slower calls into a plugin are logged */

struct dispatcher;
struct program;

/* See attempt.prepared. */
struct prepared_run {
    struct chronos_run run;
    int64_t started_ms;
    uint64_t started_ns;
};

struct dispatcher_config {
    const struct plugin_component *component;
    const cJSON *options;
    struct plugin_params *resolved; /* in place of `options`, as for plugin_instance_new_resolved; NULL: none */
    const struct clock *clock;
    const char *node_id;
    /* For links in messages. The text may change, and each stays valid. Both pointers may be NULL. */
    const char *_Atomic const *public_url;
    uint64_t output_limit;
    int64_t grace_ms;           /* between a cancel and the forced end; only the executor `ssh` needs it beforehand */
    uint32_t trace_sample_rate; /* see trace_is_sampled */
    const struct keyring *keys; /* of secret variables; NULL: none */
    struct attempts *attempts;
    /* [any] Keeps data that finds a run after a restart; returns an ABI status code. NULL: runs are not found again. */
    int32_t (*keep)(struct dispatcher *dispatcher, uint64_t token, uint32_t version, struct bytes data);
    void *keep_arg;
    /* Writes attempt->order, in place of the start() of a supervised attempt. False: out of memory. */
    bool (*write_order)(struct attempt *attempt, const struct chronos_run *run);
};

must_use enum status dispatcher_new(const struct dispatcher_config *config, struct dispatcher **ret, struct error *err);
/* Ends the thread and the instance. False: a call into the plugin does not return, and the log names it; then
 * everything that it can reach must stay, including the table of attempts. Accepts NULL. */
bool dispatcher_free(struct dispatcher *dispatcher);

/* Lets a dispatcher of the shell executor also start the attempts of a program (lib/plugin/program.h), which it knows
 * by job.executor. `options` are those of the node. Call it before the first start; the program is borrowed. */
must_use enum status dispatcher_add_program(struct dispatcher *dispatcher, const struct program *program,
                                            const cJSON *options, struct error *err);
const struct program *dispatcher_program_at(const struct dispatcher *dispatcher, uint32_t index); /* NULL: no more */
const struct program *dispatcher_find_program(const struct dispatcher *dispatcher, const char *executor); /* or NULL */

const struct plugin_component *dispatcher_component(const struct dispatcher *dispatcher);
const struct dispatcher_config *dispatcher_config(const struct dispatcher *dispatcher);
const struct chronos_reattach *dispatcher_reattach(const struct dispatcher *dispatcher); /* NULL: it does not */
/* The executor has CHRONOS_DETACH. Of an isolated one it is known once its process has worked. */
bool dispatcher_detaches(const struct dispatcher *dispatcher);
bool dispatcher_claims(const struct dispatcher *dispatcher); /* the executor has CHRONOS_CLAIM */
const struct plugin_instance *dispatcher_instance(const struct dispatcher *dispatcher);

/* Loop thread. The owner of a direct attempt (attempts.h) may also start, take back and cancel that attempt. */
bool dispatcher_start(struct dispatcher *dispatcher, struct attempt *attempt); /* false: the queue is full */
/* As dispatcher_start, but the attempt waits until dispatcher_start_held. */
bool dispatcher_hold(struct dispatcher *dispatcher, struct attempt *attempt);
void dispatcher_start_held(struct dispatcher *dispatcher, struct attempt *attempt);
/* The held attempt behind `after`, or the oldest if that is NULL. NULL: there is none. */
struct attempt *dispatcher_next_held(const struct dispatcher *dispatcher, const struct attempt *after);
/* Calls granted() of CHRONOS_CLAIM for this attempt; one call may stand for several. */
void dispatcher_notify_granted(struct dispatcher *dispatcher, uint64_t token);
/* False: start() was or is being called. */
bool dispatcher_take_back(struct dispatcher *dispatcher, struct attempt *attempt);
/* Takes back any waiting attempt; NULL: none. */
struct attempt *dispatcher_take_back_any(struct dispatcher *dispatcher);
void dispatcher_cancel(struct dispatcher *dispatcher, uint64_t token, enum chronos_cancel_reason reason,
                       int64_t grace_ms);
/* Ends a run that survived a restart of this node (CHRONOS_REATTACH). Copies the data. */
void dispatcher_discard(struct dispatcher *dispatcher, uint32_t version, struct bytes data);
/* The calls of CHRONOS_DETACH, in order with the cancels. */
void dispatcher_committed(struct dispatcher *dispatcher, uint64_t token);
void dispatcher_detach(struct dispatcher *dispatcher, uint64_t token);
void dispatcher_release(struct dispatcher *dispatcher, const struct run_handle *handle); /* copies it */
void dispatcher_drain(struct dispatcher *dispatcher, int64_t grace_ms);

struct dispatcher_look {
    uint64_t busy_ns;  /* duration of the current call; 0: none */
    const char *call;  /* the function that is running: "start" */
    uint64_t starting; /* token of the attempt that is being started; 0: none */
    uint32_t queued;   /* number of waiting starts */
    bool idle;         /* nothing waits, and no call is running */
};
struct dispatcher_look dispatcher_look(struct dispatcher *dispatcher);
/* The plugin has reported that the instance has failed permanently. `message` gets the reason, also for the end of its
 * last process. */
bool dispatcher_failed(struct dispatcher *dispatcher, char message[ERROR_TEXT_SIZE]);

/* Whether the attempt works in a process of its plugin, and ends with that process. */
bool dispatcher_can_abandon(const struct attempt *attempt);
/* Gives up such an attempt, which the plugin does not end (plugin_processes). It completes when its work has ended. */
enum abandon_result dispatcher_abandon(struct attempt *attempt, bool at_once);

/* For isolated plugins. Down: the shared process has ended, or has not started yet; the dispatcher starts no run. */
bool dispatcher_is_down(struct dispatcher *dispatcher);
struct dispatcher_end {
    char function[16];   /* that has ended the process; "": not known */
    struct id *suspects; /* runs that may have caused the end; free() */
    uint32_t count;
};
/* Takes the next end of a process that was shared or had suspects. False: there is none. */
bool dispatcher_take_end(struct dispatcher *dispatcher, struct dispatcher_end *ret);

#endif
