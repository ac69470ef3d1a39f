#include "lib/base/task.h"

static void *run(void *arg)
{
    struct task *task = arg;
    void (*notify)(void *) = task->notify;
    void *notify_arg = task->notify_arg;
    task->run(task);
    atomic_store(&task->has_ended, true);
    notify(notify_arg);
    return NULL;
}

bool task_start(struct task *task, void (*notify)(void *arg), void *notify_arg, void (*work)(struct task *task),
                void (*done)(struct task *task))
{
    task->run = work;
    task->done = done;
    task->notify = notify;
    task->notify_arg = notify_arg;
    atomic_store(&task->has_ended, false);
    task->is_running = pthread_create(&task->thread, NULL, run, task) == 0;
    return task->is_running;
}

void task_wait(struct task *task)
{
    if (!task->is_running)
        return;
    (void)pthread_join(task->thread, NULL); /* cannot fail: this thread started it and joins it once */
    task->is_running = false;
    task->done(task);
}

void task_look(struct task *task)
{
    if (task->is_running && atomic_load(&task->has_ended))
        task_wait(task);
}
