/* The attempts of a node's supervisor. Each stays until the node says that the cluster has its result. Main thread. */
#ifndef CHRONOS_EXEC_SUPERVISOR_PROGRAM_RUNS_H
#define CHRONOS_EXEC_SUPERVISOR_PROGRAM_RUNS_H

#include "exec/attempt/recent_pace.h"
#include "exec/supervisor/program/saver.h"
#include "exec/supervisor/watch.h"

struct run_list {
    struct supervised_run *first, *last;
};

struct runs {
    struct clock clock;
    struct capture_budget budget;
    struct attempts attempts;
    struct dispatcher *dispatcher;
    struct saver *saver;
    int64_t grace_ms, lease_grace_ms;
    int64_t lease_until_ms;
    bool has_node;

    struct run_list running;
    struct run_list ended; /* the node that is connected does not have their results */
    struct run_list told;
    int64_t check_ms; /* when a running one needs attention next */
    bool is_output_due;
    bool has_spawns; /* the node has yet to hear of a spawn */
    struct recent_pace pace;
};

void runs_init(struct runs *runs, const struct supervisor_setup *setup, void (*wake)(void *arg), void *arg);

/* The orders of the node, with the body of their message. */
void runs_start(struct runs *runs, struct reader *body);
void runs_cancel(struct runs *runs, struct reader *body);
void runs_forget(struct runs *runs, struct reader *body);
void runs_set_lease(struct runs *runs, int64_t until_ms);

void runs_cancel_all(struct runs *runs, enum reason reason);
/* Takes the results of the executor, and does what is due. Returns when it must be called again; INT64_MAX: never. */
int64_t runs_step(struct runs *runs);

/* Appends new output and results for the node. True: there is more, but `out` is long enough for now. */
bool runs_tell(struct runs *runs, struct buffer *out);
/* A node has connected: appends the list of the attempts. It then gets all output and results again. */
void runs_attach(struct runs *runs, struct buffer *out);
/* The node has gone: results are saved to the disk. */
void runs_detach(struct runs *runs);

#endif
