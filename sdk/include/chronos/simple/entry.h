/* A private part of simple_executor.h: the functions that the host calls, and the threads behind them.
 *
 * Each started task has a worker, which completes it exactly once. A few workers stay for later tasks, because a new
 * thread costs more than a short run. */
#include "../simple_executor.h"

#ifndef CHRONOS_SIMPLE_ENTRY_H
#define CHRONOS_SIMPLE_ENTRY_H

#include <errno.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>
#ifdef __cpp_exceptions
#include <exception>
#endif

#include "copy.h"
#include "task.h"

enum { CHRONOS_SIMPLE_IDLE_MAX = 16 };

/* --- tasks --- */

/* The task borrows from `run`, which may come from an older or a newer host. */
static inline void chronos_simple_task_init(struct chronos_task *task, const struct chronos_simple_instance *instance,
                                            const struct chronos_run *run)
{
    memset(task, 0, offsetof(struct chronos_task, failure));
    memcpy(&task->run, run, run->struct_size < sizeof(*run) ? run->struct_size : sizeof(*run));
    task->run.struct_size = sizeof(task->run);
    task->result.struct_size = sizeof(task->result);
    task->result.outcome = CHRONOS_OUTCOME_SUCCESS;
    task->result.exit_code = -1;
    task->host = instance->host;
    task->component = instance->component;
}

static inline void chronos_simple_task_deinit(struct chronos_task *task)
{
    for (uint64_t i = 0; i < task->result.n_attributes; i++) {
        free((void *)(uintptr_t)task->outputs[i].key.data);
    }
    free(task->outputs);
}

/* Returns a task with its own copy of the run, in one allocation. NULL: out of memory. */
static inline struct chronos_task *chronos_simple_task_new(const struct chronos_simple_instance *instance,
                                                           const struct chronos_run *run)
{
    struct chronos_task borrowed;
    struct chronos_run unused;
    struct chronos_simple_block block = {NULL, sizeof(borrowed)};
    chronos_simple_task_init(&borrowed, instance, run);
    chronos_simple_copy_run(&block, &borrowed.run, &unused);

    struct chronos_task *task = (struct chronos_task *)malloc(block.size);
    if (task == NULL) {
        return NULL;
    }
    memcpy(task, &borrowed, offsetof(struct chronos_task, failure));
    block.memory = (char *)task;
    block.size = sizeof(*task);
    chronos_simple_copy_run(&block, &borrowed.run, &task->run);
    return task;
}

static inline void chronos_simple_call(void (*function)(struct chronos_task *task), struct chronos_task *task)
{
#ifdef __cpp_exceptions
    try {
        function(task);
    } catch (const std::exception &exception) {
        chronos_task_fail(task, "%s", exception.what());
    } catch (...) {
        chronos_task_fail(task, "the executor %s threw an exception that is no std::exception", task->component->id);
    }
#else
    function(task);
#endif
}

/* Returns whether an option has a placeholder that only a real run fills in. */
static inline bool chronos_simple_has_placeholder(const struct chronos_run *run)
{
    for (uint32_t i = 0; i < run->n_params; i++) {
        const char *value = (const char *)run->params[i].value.data;
        if (strstr(value, "${param:") != NULL || strstr(value, "${output:") != NULL) {
            return true;
        }
    }
    return false;
}

/* Calls the author's function, and reports its result. */
static inline void chronos_simple_perform(const struct chronos_simple_executor *executor, struct chronos_task *task)
{
    if (strcmp(task->run.trigger, CHRONOS_CHECK_TRIGGER) != 0) {
        chronos_simple_call(executor->run, task);
    } else if (executor->check != NULL) {
        task->result.retry = chronos_simple_has_placeholder(&task->run) ? CHRONOS_RETRY_YES : CHRONOS_RETRY_NO;
        chronos_simple_call(executor->check, task);
    } else {
        chronos_task_fail(task, "the executor %s does not check its target", executor->id);
    }

    /* A function that returns because of a cancellation has not done its work, so that is no success. */
    if (task->may_have_stopped_early && chronos_task_is_cancelled(task)) {
        task->result.outcome = CHRONOS_OUTCOME_CANCELLED;
    }
    (void)task->host->ops->complete(task->host, task->run.run_token, &task->result); /* it may be given up */
}

/* --- workers --- */

/* Ends the worker's task, and returns its next one. NULL: the worker ends. */
static inline struct chronos_task *chronos_simple_next_task(struct chronos_simple_worker *worker)
{
    struct chronos_simple_instance *instance = worker->instance;
    (void)pthread_mutex_lock(&instance->mutex);
    free(worker->task);
    worker->task = NULL;
    if (worker->is_cancelled) {
        eventfd_t count;
        (void)eventfd_read(worker->cancel_fd, &count);
        worker->is_cancelled = false;
    }

    if (instance->idle_count < CHRONOS_SIMPLE_IDLE_MAX) {
        instance->idle_count++;
        while (worker->task == NULL && !instance->is_stopping) {
            (void)pthread_cond_wait(&worker->has_news, &instance->mutex);
        }
    }

    struct chronos_task *task = worker->task;
    worker->has_ended = task == NULL;
    (void)pthread_mutex_unlock(&instance->mutex);
    return task;
}

static inline void *chronos_simple_work(void *arg)
{
    struct chronos_simple_worker *worker = (struct chronos_simple_worker *)arg;
    for (struct chronos_task *task = worker->task; task != NULL; task = chronos_simple_next_task(worker)) {
        task->worker = worker;
        chronos_simple_perform(worker->instance->executor, task);
        chronos_simple_task_deinit(task);
    }
    return NULL;
}

static inline void chronos_simple_worker_free(struct chronos_simple_worker *worker)
{
    (void)pthread_cond_destroy(&worker->has_news);
    (void)close(worker->cancel_fd);
    free(worker);
}

/* Starts a new worker with this task. Returns 0, or an errno. */
static inline int chronos_simple_add_worker(struct chronos_simple_instance *instance, struct chronos_task *task)
{
    struct chronos_simple_worker *worker = (struct chronos_simple_worker *)calloc(1, sizeof(*worker));
    if (worker == NULL) {
        return ENOMEM;
    }
    worker->cancel_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (worker->cancel_fd < 0) {
        const int cause = errno;
        free(worker);
        return cause;
    }
    (void)pthread_cond_init(&worker->has_news, NULL); /* needs no resource that could run out */
    worker->instance = instance;
    worker->task = task;

    /* Signals belong to the host, so the thread inherits a mask that blocks all of them. */
    sigset_t all, before;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    const int cause = pthread_create(&worker->thread, NULL, chronos_simple_work, worker);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (cause != 0) {
        chronos_simple_worker_free(worker);
        return cause;
    }

    worker->next = instance->workers;
    instance->workers = worker;
    return 0;
}

/* Gives the task to an idle worker, and frees the workers that have ended. False: no worker is idle. */
static inline bool chronos_simple_reuse_worker(struct chronos_simple_instance *instance, struct chronos_task *task)
{
    struct chronos_simple_worker *idle = NULL;
    (void)pthread_mutex_lock(&instance->mutex);
    for (struct chronos_simple_worker **at = &instance->workers; *at != NULL;) {
        struct chronos_simple_worker *worker = *at;
        if (worker->has_ended) {
            *at = worker->next;
            (void)pthread_join(worker->thread, NULL);
            chronos_simple_worker_free(worker);
            continue;
        }
        if (worker->task == NULL) {
            idle = worker;
        }
        at = &worker->next;
    }

    if (idle != NULL) {
        idle->task = task;
        instance->idle_count--;
    }
    (void)pthread_mutex_unlock(&instance->mutex);
    if (idle != NULL) {
        (void)pthread_cond_signal(&idle->has_news);
    }
    return idle != NULL;
}

/* The caller holds the mutex. */
static inline void chronos_simple_cancel_worker(struct chronos_simple_worker *worker)
{
    worker->is_cancelled = true;
    (void)eventfd_write(worker->cancel_fd, 1);
}

/* --- the executor --- */

static inline int32_t chronos_simple_validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    const struct chronos_simple_instance *instance = (const struct chronos_simple_instance *)self;
    struct chronos_task task;
    chronos_simple_task_init(&task, instance, run);
    chronos_simple_call(instance->executor->validate, &task);
    chronos_simple_task_deinit(&task);
    if (task.result.outcome == CHRONOS_OUTCOME_SUCCESS) {
        return CHRONOS_OK;
    }
    return plugin_error(err, CHRONOS_INVALID, 0, "%s", task.failure);
}

static inline int32_t chronos_simple_start(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    struct chronos_simple_instance *instance = (struct chronos_simple_instance *)self;
    struct chronos_task *task = chronos_simple_task_new(instance, run);
    if (task == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a run");
    }
    if (chronos_simple_reuse_worker(instance, task)) {
        return CHRONOS_OK;
    }

    const int cause = chronos_simple_add_worker(instance, task);
    if (cause != 0) {
        free(task);
        return plugin_error_retryable(err, CHRONOS_BUSY, cause, "cannot start a thread for the run");
    }
    return CHRONOS_OK;
}

static inline void chronos_simple_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    struct chronos_simple_instance *instance = (struct chronos_simple_instance *)self;
    (void)reason;
    (void)grace_ms; /* A thread cannot be ended by force. */

    (void)pthread_mutex_lock(&instance->mutex);
    for (struct chronos_simple_worker *worker = instance->workers; worker != NULL; worker = worker->next) {
        if (worker->task != NULL && worker->task->run.run_token == run_token) {
            chronos_simple_cancel_worker(worker);
        }
    }
    (void)pthread_mutex_unlock(&instance->mutex);
}

static inline int32_t chronos_simple_create(const struct chronos_simple_executor *executor,
                                            const struct chronos_component *component, const struct chronos_host *host,
                                            void **self, struct chronos_error *err)
{
    if (executor->run == NULL) {
        return plugin_error(err, CHRONOS_MISUSE, 0, "CHRONOS_SIMPLE_EXECUTOR needs a function in .run");
    }
    struct chronos_simple_instance *instance = (struct chronos_simple_instance *)calloc(1, sizeof(*instance));
    if (instance == NULL) {
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the executor");
    }

    instance->executor = executor;
    instance->component = component;
    instance->host = host;
    (void)pthread_mutex_init(&instance->mutex, NULL); /* needs no resource that could run out */
    *self = instance;
    return CHRONOS_OK;
}

/* Cancels all tasks, and waits until their functions have returned. */
static inline void chronos_simple_destroy(void *self)
{
    struct chronos_simple_instance *instance = (struct chronos_simple_instance *)self;
    (void)pthread_mutex_lock(&instance->mutex);
    instance->is_stopping = true;
    for (struct chronos_simple_worker *worker = instance->workers; worker != NULL; worker = worker->next) {
        chronos_simple_cancel_worker(worker);
        (void)pthread_cond_signal(&worker->has_news);
    }
    (void)pthread_mutex_unlock(&instance->mutex);

    while (instance->workers != NULL) {
        struct chronos_simple_worker *worker = instance->workers;
        instance->workers = worker->next;
        (void)pthread_join(worker->thread, NULL);
        chronos_simple_worker_free(worker);
    }
    (void)pthread_mutex_destroy(&instance->mutex);
    free(instance);
}

static inline const void *chronos_simple_get_extension(void *self, const char *id)
{
    const struct chronos_simple_instance *instance = (const struct chronos_simple_instance *)self;
    const bool is_offered = instance->executor->check != NULL && strcmp(id, CHRONOS_CHECK) == 0;
    return is_offered ? instance : NULL;
}

/* --- the descriptor --- */

struct chronos_simple_descriptor {
    struct chronos_plugin plugin;
    struct chronos_component component;
    const struct chronos_component *components[2];
    struct chronos_executor_ops ops;
    char name[80]; /* longer than the host's limit, so that the host refuses a long id instead of getting a cut one */
};

/* Fills a zeroed descriptor, except for the options and `create`. */
static inline void chronos_simple_describe(const struct chronos_simple_executor *executor,
                                           struct chronos_simple_descriptor *out)
{
    out->ops.struct_size = sizeof(out->ops);
    out->ops.validate = executor->validate != NULL ? chronos_simple_validate : NULL;
    out->ops.start = chronos_simple_start;
    out->ops.cancel = chronos_simple_cancel;

    out->component.struct_size = sizeof(out->component);
    out->component.kind = CHRONOS_KIND_EXECUTOR;
    out->component.id = executor->id != NULL ? executor->id : "";
    out->component.summary = executor->summary != NULL ? executor->summary : out->component.id;
    out->component.shorthand = executor->shorthand;
    out->component.option_stride = sizeof(struct chronos_option);
    out->component.ops = &out->ops;
    out->component.destroy = chronos_simple_destroy;
    out->component.get_extension = chronos_simple_get_extension;
    out->components[0] = &out->component;

    (void)snprintf(out->name, sizeof(out->name), "executor_%s", out->component.id);
    out->plugin.magic = CHRONOS_PLUGIN_MAGIC;
    out->plugin.struct_size = sizeof(out->plugin);
    out->plugin.abi_major = CHRONOS_ABI_MAJOR;
    out->plugin.abi_minor = CHRONOS_ABI_MINOR;
    out->plugin.host_minor_min = 1; /* for outputs, and for the flags CHRONOS_OPTION_VALUES_... */
    out->plugin.features = CHRONOS_FEATURES_THIS;
    out->plugin.name = out->name;
    out->plugin.version = executor->version != NULL ? executor->version : "0";
    out->plugin.vendor = "";
    out->plugin.build_info = "simple_executor.h";
    out->plugin.components = out->components;
}

/* The last line takes the semicolon behind the macro. C++ would warn of each member that the author leaves out. */
/* clang-format off */
#define CHRONOS_SIMPLE_DEFINE(option_array, ...)                                                                       \
    _Pragma("GCC diagnostic push")                                                                                     \
    _Pragma("GCC diagnostic ignored \"-Wmissing-field-initializers\"")                                                 \
    static const struct chronos_simple_executor chronos_simple_given = {__VA_ARGS__};                                  \
    _Pragma("GCC diagnostic pop")                                                                                      \
    static struct chronos_simple_descriptor chronos_simple_own;                                                        \
    static int32_t chronos_simple_create_own(const struct chronos_host *host, void **self, struct chronos_error *err)  \
    {                                                                                                                  \
        return chronos_simple_create(&chronos_simple_given, &chronos_simple_own.component, host, self, err);           \
    }                                                                                                                  \
    static void chronos_simple_describe_own(void)                                                                      \
    {                                                                                                                  \
        chronos_simple_describe(&chronos_simple_given, &chronos_simple_own);                                           \
        chronos_simple_own.component.options = option_array;                                                           \
        chronos_simple_own.component.n_options = sizeof(option_array) / sizeof(struct chronos_option);                 \
        chronos_simple_own.component.create = chronos_simple_create_own;                                               \
    }                                                                                                                  \
    const struct chronos_plugin *chronos_plugin_v1(void)                                                               \
    {                                                                                                                  \
        static pthread_once_t once = PTHREAD_ONCE_INIT;                                                                \
        (void)pthread_once(&once, chronos_simple_describe_own);                                                        \
        return &chronos_simple_own.plugin;                                                                             \
    }                                                                                                                  \
    struct chronos_simple_executor
/* clang-format on */

#endif
