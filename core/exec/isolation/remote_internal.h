/* What the files of one remote (remote.h) share. */
#ifndef CHRONOS_EXEC_ISOLATION_REMOTE_INTERNAL_H
#define CHRONOS_EXEC_ISOLATION_REMOTE_INTERNAL_H

#include <stdatomic.h>

#include "exec/isolation/confinement.h"
#include "exec/isolation/plugin_process.h"
#include "exec/isolation/remote.h"
#include "lib/base/map.h"
#include "lib/base/wake.h"

enum { NS_PER_MS = 1000000, CAUSE_SIZE = 256 };

/* A call into the plugin; lives on the stack of its caller. Under `wake`. */
struct call {
    enum wire_kind kind;
    uint64_t run_token; /* 0: none */
    const char *job;    /* "": none */
    uint64_t since_ns;
    bool is_over, is_late;
    int32_t code, sys_errno;
    uint32_t flags;
    char message[ERROR_MESSAGE_SIZE];
};

/* The process makes calls of both queues at the same time. */
enum queue { QUEUE_RUNS, QUEUE_CHECKS, QUEUE_COUNT };

enum remote_state {
    REMOTE_STARTS, /* create() has not returned */
    REMOTE_WORKS,
    REMOTE_RESTS, /* no process */
};

/* A run that the process has got, and has not completed. */
struct held_run {
    uint64_t token;
    bool is_abandoned;
};

struct remote {
    const struct chronos_host *host;
    struct plugin_host_view node;
    _Atomic uint32_t *extensions;
    pthread_t thread;
    struct plugin_process process; /* of the thread, except for the socket and the id, which callers use */
    struct {
        pthread_mutex_t mutex; /* held during a whole call */
        struct buffer frame;
    } queues[QUEUE_COUNT];
    pthread_mutex_t sending;  /* whoever holds it may use the socket */
    enum log_level log_level; /* that the process knows; under `sending` */
    pthread_mutex_t confining;
    struct confinement *confinement; /* of the process, under `confining`; NULL: none */

    struct wake wake; /* for all fields below */
    enum remote_state state;
    bool has_tried, is_stopping, has_ended;
    bool is_retired;
    bool awaits_run; /* it was started for one run, which it has not got yet */
    bool is_cut_off; /* it is killed because of an abandoned run */
    struct map runs; /* by token. Only the thread removes one, and callers add one only while the process works */
    uint32_t abandoned_count;
    struct call *calls[QUEUE_COUNT]; /* NULL: none is made */
    uint64_t runs_queue_returned_ns;
    /* Facts about the end of the process that arrive before it ends. */
    bool has_note, has_failed;
    enum wire_kind noted_kind; /* 0: a thread of the plugin */
    uint64_t noted_token;
    char failure[CAUSE_SIZE];
    char reason[ERROR_MESSAGE_SIZE]; /* why the last process has ended */
};

/* --- remote.c; call these with `wake` held --- */

bool remote_add_run(struct remote *remote, uint64_t token); /* false: out of memory */
void remote_remove_run(struct remote *remote, uint64_t token);
void remote_remove_all_runs(struct remote *remote);
/* Whether the process is retired, and nothing needs it any more. */
bool remote_is_spent(const struct remote *remote);
/* Kills the process because of an abandoned run. The thread notices the end, and reports the runs. */
void remote_cut_off(struct remote *remote);

/* --- remote_calls.c --- */

bool remote_call_brings_run(const struct call *call);
/* Returns the time until this call counts as hanging. */
int64_t remote_time_left_ms(const struct remote *remote, const struct call *call, enum queue queue);
void remote_call_destroy(struct remote *remote);

/* --- remote_messages.c: the two functions of struct process_watcher, whose `arg` is the remote --- */

bool remote_take_frame(void *arg, struct wire_frame *frame);
void remote_take_line(void *arg, const char *text);

/* --- remote_end.c --- */

/* Ends the runs and calls of a process that has ended with `status`. A shared one starts again after `pause_ms`. */
void remote_report_end(struct remote *remote, enum process_state state, int status, int64_t pause_ms);

/* --- remote_thread.c --- */

void *remote_thread_main(void *arg); /* `arg` is the remote */

#endif
