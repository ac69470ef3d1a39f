/* A task waits only while a worker is busy, and each worker looks for a waiting task before it ends. */
#include "workers.h"

#include <limits.h>
#include <string.h>
#include <strings.h>

#include "../plugin_thread.h"

enum { MUST_WAIT = INT_MAX };

/* The threads that have something in common with a task. Its kind is job or notification. */
struct load {
    int of_server, of_kind, of_kind_and_server, of_team;
};

static struct load count_load(const struct workers *workers, const struct task *task)
{
    struct load load = {.of_server = 0};
    for (const struct worker *worker = workers->slots; worker < workers->slots + WORKERS_MAX; worker++) {
        const struct task *other = worker->task;
        if (other == NULL)
            continue;
        const bool has_same_server = strcasecmp(other->server, task->server) == 0;
        load.of_server += has_same_server;
        if ((other->team == NULL) != (task->team == NULL))
            continue;
        load.of_kind++;
        load.of_kind_and_server += has_same_server;
        if (task->team != NULL)
            load.of_team += strcmp(other->team, task->team) == 0;
    }
    return load;
}

/* Returns MUST_WAIT, or a number that is lower for a task that should begin earlier: first the notifications, by the
 * threads of their server, and then the jobs, by the threads of their team. */
static int rank_task(const struct workers *workers, const struct task *task)
{
    const struct load load = count_load(workers, task);
    if (load.of_server >= WORKERS_PER_SERVER)
        return MUST_WAIT;

    if (task->team == NULL) {
        const int limit = load.of_kind_and_server == 0 ? WORKERS_OF_NOTIFIERS : WORKERS_SHARED;
        return load.of_kind < limit ? load.of_server : MUST_WAIT;
    }

    const int limit = load.of_team == 0 ? WORKERS_OF_JOBS : WORKERS_SHARED;
    if (load.of_kind >= limit || load.of_kind_and_server >= WORKERS_PER_SERVER - 1)
        return MUST_WAIT;
    return WORKERS_PER_SERVER + load.of_team;
}

/* Takes the oldest task of the lowest rank. NULL: no task may begin. */
static struct task *take_waiting(struct workers *workers)
{
    struct task **best = NULL;
    int lowest = MUST_WAIT;
    for (struct task **at = &workers->waiting; *at != NULL; at = &(*at)->next) {
        const int rank = rank_task(workers, *at);
        if (rank < lowest) {
            lowest = rank;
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
    if (rank_task(workers, task) != MUST_WAIT)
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
