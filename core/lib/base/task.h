/* Runs long work on its own thread and reports the end on the owner's thread. */
#ifndef CHRONOS_LIB_BASE_TASK_H
#define CHRONOS_LIB_BASE_TASK_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

struct task {
    void (*run)(struct task *task);  /* called on the task's thread */
    void (*done)(struct task *task); /* called on the owner's thread */
    void (*notify)(void *arg);       /* called on the task's thread: the owner must then call task_look */
    void *notify_arg;
    pthread_t thread;
    bool is_running; /* used on the owner's thread */
    atomic_bool has_ended;
};

/* False: the system cannot start another thread. */
bool task_start(struct task *task, void (*notify)(void *arg), void *notify_arg, void (*run)(struct task *task),
                void (*done)(struct task *task));
/* Calls `done` if the work has ended; `done` may start the task again. */
void task_look(struct task *task);
/* Waits for the end of the work, then calls `done`; returns at once if nothing runs. Blocks. */
void task_wait(struct task *task);

#endif
