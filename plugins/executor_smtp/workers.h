/* Gives each mail a thread, within limits that keep a hanging server from holding up another. Jobs have
 * threads of their own, and leave one connection to each server for notifications. A thread ends when no
 * waiting mail may begin. The calls of these functions never overlap. */
#ifndef EXECUTOR_SMTP_WORKERS_H
#define EXECUTOR_SMTP_WORKERS_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum {
    WORKERS_PER_SERVER = 3,                      /* Microsoft 365 refuses more connections for a mailbox */
    WORKERS_SHARED = 32,                         /* from this number on, only a server without a thread gets one */
    WORKERS_OF_NOTIFIERS = WORKERS_SHARED + 100, /* a cluster has at most 100 notifiers */
    WORKERS_OF_JOBS = WORKERS_SHARED + 32,       /* beyond the shared ones, only a team without a thread gets one */
    WORKERS_MAX = WORKERS_OF_NOTIFIERS + WORKERS_OF_JOBS,
};

struct task {
    struct task *next;
    uint64_t token;
    const char *server;
    const char *team; /* of a job, or ""; NULL: a notification */
    atomic_bool is_cancelled;
};

typedef void task_function(struct task *task);

struct workers {
    task_function *run, *release;
    atomic_bool is_stopping;
    pthread_mutex_t lock; /* protects `waiting`, and the `task` of each worker */
    struct task *waiting; /* oldest first */
    struct worker {
        struct workers *workers; /* NULL: there is no thread to join */
        pthread_t thread;
        struct task *task; /* NULL: the thread ends or has ended */
    } slots[WORKERS_MAX];
};

/* `workers` is zeroed. A worker calls `run` and then `release` once for each task. */
void workers_init(struct workers *workers, task_function *run, task_function *release);
/* Sets `is_stopping`, and waits until each task has run. */
void workers_deinit(struct workers *workers);
/* False: the system has no thread left, and the caller keeps the task. */
bool workers_add(struct workers *workers, struct task *task);
/* Gives a waiting task back to the caller. For a running task, it sets `is_cancelled` and returns NULL. */
struct task *workers_cancel(struct workers *workers, uint64_t token);

#endif
