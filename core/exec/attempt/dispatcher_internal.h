/* What the thread of a dispatcher (dispatcher.c) shares with the start of an attempt (dispatcher_start.c). */
#ifndef CHRONOS_EXEC_ATTEMPT_DISPATCHER_INTERNAL_H
#define CHRONOS_EXEC_ATTEMPT_DISPATCHER_INTERNAL_H

#include "exec/attempt/dispatcher.h"
#include "exec/attempt/program_command.h"
#include "lib/base/wake.h"

struct attempt_queue {
    struct attempt *head, *tail;
};

struct dispatcher {
    struct dispatcher_config config;
    struct plugin_instance *instance;
    int loop_fd; /* see plugin_instance_loop_fd */
    const struct chronos_executor_ops *ops;
    const struct chronos_detach *detach; /* of a plugin in this process; NULL: none */
    struct offered_program *programs;
    uint32_t program_count;
    const struct chronos_claim *claim; /* likewise */
    pthread_t thread;
    struct wake wake;
    /* Protected by the mutex. */
    struct attempt_queue starts, set_aside; /* the second ones wait for a file */
    struct attempt_queue held;              /* only the loop uses it */
    uint32_t queued;                        /* in all three */
    bool is_grant_queued;                   /* `cancels` has a call of granted() */
    int64_t files_look_ms;                  /* monotonic */
    struct short_call *cancels;             /* handled before starts */
    uint32_t cancel_first, cancel_count, cancel_capacity;
    bool drain_wanted, draining, stopping;
    bool is_abandoned, is_destroying, exited;
    uint64_t drain_grace_ms;
    uint64_t busy_since_ns; /* 0: no call is running */
    const char *call;
    uint64_t starting;           /* token; 0: none */
    bool is_down;                /* the shared process of an isolated plugin */
    struct dispatcher_end *ends; /* that the loop has not taken yet */
    uint32_t end_count, end_capacity;
    bool failed;
    char failed_message[ERROR_TEXT_SIZE];
};

static inline const struct chronos_detach *dispatcher_detach_table(const struct dispatcher *dispatcher)
{
    return dispatcher->config.component->isolated != NULL ? plugin_instance_detach(dispatcher->instance)
                                                          : dispatcher->detach;
}

/* Needs an isolated plugin. */
static inline const struct plugin_processes *dispatcher_processes(const struct dispatcher *dispatcher)
{
    return dispatcher->config.component->get_extension(dispatcher->instance->self, PLUGIN_PROCESSES);
}

static inline bool attempt_attaches(const struct attempt *attempt)
{
    return attempt->detaching != NULL && attempt->detaching->attaches;
}

struct offered_program *dispatcher_find_offered(const struct dispatcher *dispatcher,
                                                const char *executor); /* or NULL */

/* --- on the dispatcher's thread; after each start, the attempt may be freed --- */

/* Resolves the config, and gives the run to the plugin or a supervisor. False: the attempt waits for a file. */
bool dispatcher_call_start(struct dispatcher *dispatcher, struct attempt *attempt);
void dispatcher_start_prepared(struct dispatcher *dispatcher, struct attempt *attempt); /* see attempt.prepared */
void dispatcher_fail_start(struct dispatcher *dispatcher, struct attempt *attempt, enum chronos_retry retry,
                           const char *message);
void dispatcher_call_discard(const struct dispatcher *dispatcher, uint32_t version, struct bytes data);

#endif
