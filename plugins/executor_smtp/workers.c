/* A task waits only while a worker is busy, and each worker looks for a waiting task before it ends. */
#include "workers.h"

#include <strings.h>

#include "../plugin_thread.h"

/* Returns the number of threads that the task's server has, or WORKERS_PER_SERVER if the task must wait. */
static int server_load(const struct workers *workers, const struct task *task)
{
    int total = 0, of_server = 0;
    for (const struct worker *worker = workers->slots; worker < workers->slots + WORKERS_MAX; worker++) {
        if (worker->task == NULL)
            continue;
        total++;
        of_server += strcasecmp(worker->task->server, task->server) == 0;
    }

    const int limit = of_server == 0 ? WORKERS_MAX : WORKERS_SHARED;
    return total < limit ? of_server : WORKERS_PER_SERVER;
}

/* Takes the oldest task of the server with the fewest threads. NULL: no task may begin. */
static struct task *take_waiting(struct workers *workers)
{
    struct task **best = NULL;
    int lowest = WORKERS_PER_SERVER;
    for (struct task **at = &workers->waiting; *at != NULL; at = &(*at)->next) {
        const int load = server_load(workers, *at);
        if (load < lowest) {
            lowest = load;
            best = at;
        }
    }
    if (best == NULL)
        return NULL;

    struct task *task = *best;
    *best = task->next;
    return task;
}

static void *worker_main(void *arg)
{
    struct worker *worker = arg;
    struct workers *workers = worker->workers;

    for (struct task *task = worker->task; task != NULL;) {
        workers->run(task);

        (void)pthread_mutex_lock(&workers->lock);
        worker->task = NULL;
        struct task *next = take_waiting(workers);
        worker->task = next;
        (void)pthread_mutex_unlock(&workers->lock);

        workers->release(task);
        task = next;
    }
    return NULL;
}

static void join_worker(const struct worker *worker)
{
    if (worker->workers != NULL)
        (void)pthread_join(worker->thread, NULL);
}

/* Starts a thread in a free slot, which must exist. */
static bool start_worker(struct workers *workers, struct task *task)
{
    struct worker *worker = workers->slots;
    while (worker->task != NULL)
        worker++;
    join_worker(worker);

    *worker = (struct worker){.workers = workers, .task = task};
    const int failed = plugin_thread_start(&worker->thread, worker_main, worker);
    if (failed)
        *worker = (struct worker){.workers = NULL};
    return !failed;
}

/* Returns the link to the waiting task with this token, or else the end of the list. */
static struct task **find_waiting(struct workers *workers, uint64_t token)
{
    struct task **at = &workers->waiting;
    while (*at != NULL && (*at)->token != token)
        at = &(*at)->next;
    return at;
}

bool workers_add(struct workers *workers, struct task *task)
{
    bool is_added = true;
    (void)pthread_mutex_lock(&workers->lock);
    if (server_load(workers, task) < WORKERS_PER_SERVER)
        is_added = start_worker(workers, task);
    else
        *find_waiting(workers, task->token) = task;
    (void)pthread_mutex_unlock(&workers->lock);
    return is_added;
}

struct task *workers_cancel(struct workers *workers, uint64_t token)
{
    (void)pthread_mutex_lock(&workers->lock);
    for (struct worker *worker = workers->slots; worker < workers->slots + WORKERS_MAX; worker++)
        if (worker->task != NULL && worker->task->token == token)
            worker->task->is_cancelled = true;

    struct task **at = find_waiting(workers, token);
    struct task *task = *at;
    if (task != NULL)
        *at = task->next;
    (void)pthread_mutex_unlock(&workers->lock);
    return task;
}

void workers_init(struct workers *workers, task_function *run, task_function *release)
{
    workers->run = run;
    workers->release = release;
    (void)pthread_mutex_init(&workers->lock, NULL);
}

void workers_deinit(struct workers *workers)
{
    workers->is_stopping = true;
    for (int i = 0; i < WORKERS_MAX; i++)
        join_worker(&workers->slots[i]);
    (void)pthread_mutex_destroy(&workers->lock);
}
