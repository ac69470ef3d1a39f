/* Loads the scheduler's index on its own thread, while the start continues with what does not need it. */
#ifndef CHRONOS_NODE_DAEMON_SCHEDULER_LOADING_H
#define CHRONOS_NODE_DAEMON_SCHEDULER_LOADING_H

#include <pthread.h>

#include "state/scheduler/scheduler.h"

struct scheduler_loading {
    struct scheduler *scheduler; /* no other thread may use it before scheduler_loading_wait has returned */
    const struct state *state;   /* must not change meanwhile */
    pthread_t thread;
    bool is_running;
    enum status status;
    struct error err;
};

/* Without another thread it loads at once. */
void scheduler_loading_start(struct scheduler_loading *loading, struct scheduler *scheduler, const struct state *state);
must_use enum status scheduler_loading_wait(struct scheduler_loading *loading, struct error *err);

#endif
