/* For executors whose runs wait for a server: a thread for each run, its cancellation, and its end. */
#ifndef PLUGINS_RUN_THREADS_H
#define PLUGINS_RUN_THREADS_H

#include <stdbool.h>

#include <chronos/plugin.h>

#include "run_outputs.h"

struct run_thread;

enum { RUN_MESSAGE_SIZE = 512 };
struct run_end {
    int32_t outcome; /* enum chronos_outcome */
    int32_t exit_code;
    int32_t retry;                  /* enum chronos_retry */
    char message[RUN_MESSAGE_SIZE]; /* "": none */
    const char *cause;              /* a constant; NULL: none */
    bool is_output_lost;
};

struct run_kind {
    const char *name; /* for messages: "SQL" */
    /* [executor] Copies what a run needs. After an error nothing may remain. */
    int32_t (*copy)(const struct chronos_run *run, void **ret, struct chronos_error *err);
    void (*work)(void *job, struct run_thread *thread, struct run_end *ret); /* the thread of the run */
    void (*release)(void *job);
};

/* `self` is a struct run_threads. The types are those of a component and its chronos_executor_ops, which can have these
 * functions themselves. */
int32_t run_threads_new(const struct run_kind *kind, const struct chronos_host *host, void **self,
                        struct chronos_error *err);
void run_threads_free(void *self); /* cancels all runs without a grace period, and waits for them */
int32_t run_threads_start(void *self, const struct chronos_run *run, struct chronos_error *err);
void run_threads_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms);

/* For the thread of the run. */
void run_output(struct run_thread *thread, int32_t stream, const void *data, size_t size);
void run_say(struct run_thread *thread, const char *text);     /* to standard error */
int64_t run_now_ns(const struct run_thread *thread);           /* monotonic */
struct run_outputs *run_outputs_of(struct run_thread *thread); /* for the result of a success */
uint64_t run_token_of(const struct run_thread *thread);
const struct chronos_host *run_host(const struct run_thread *thread);

enum run_wish {
    RUN_GO_ON,
    RUN_CANCEL, /* end politely */
    RUN_FORCE   /* the grace period is over */
};
enum run_wish run_wish(struct run_thread *thread);
/* Waits for `events` of `fd` (-1: none) until `until_ns` (0: without end), or until run_wish has another answer. */
void run_wait(struct run_thread *thread, int fd, short events, int64_t until_ns);
/* For a library that waits by itself: the descriptor is readable after a cancel, until run_woken(). */
int run_wake_fd(const struct run_thread *thread);
void run_woken(struct run_thread *thread);

/* Sets the end of a run unless it has one. Always false, so that a step can end with it. */
bool run_ends(struct run_end *end, int32_t outcome, const char *format, ...) __attribute__((format(printf, 3, 4)));

#endif
