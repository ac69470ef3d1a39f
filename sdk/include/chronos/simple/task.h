/* A private part of simple_executor.h: the functions that the author of an executor calls. */
#include "../simple_executor.h"

#ifndef CHRONOS_SIMPLE_TASK_H
#define CHRONOS_SIMPLE_TASK_H

#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>

#include "../plugin_context.h"

/* A thread that performs one task after the other. */
struct chronos_simple_worker {
    struct chronos_simple_worker *next;
    struct chronos_simple_instance *instance;
    pthread_t thread;
    int cancel_fd; /* an eventfd, which is readable exactly while `is_cancelled` is set */

    /* Under the mutex of the instance: */
    pthread_cond_t has_news;
    struct chronos_task *task; /* NULL: the worker is idle, or has ended */
    bool is_cancelled, has_ended;
};

struct chronos_simple_instance {
    const struct chronos_simple_executor *executor;
    const struct chronos_component *component;
    const struct chronos_host *host;
    struct chronos_simple_worker *workers; /* only start, cancel and destroy use the list, and they never overlap */

    pthread_mutex_t mutex;
    unsigned idle_count;
    bool is_stopping;
};

/* --- results --- */

static inline void chronos_task_fail(struct chronos_task *task, const char *format, ...)
{
    if (task->result.outcome == CHRONOS_OUTCOME_FAILED) {
        return;
    }

    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(task->failure, sizeof(task->failure), format, arguments);
    va_end(arguments);
    task->result.outcome = CHRONOS_OUTCOME_FAILED;
    task->result.message = task->failure;
}

static inline void chronos_task_write(struct chronos_task *task, enum chronos_stream stream, const void *data,
                                      size_t size)
{
    /* The host counts what exceeds the limit of the output, so its status needs no reaction. */
    if (task->worker != NULL && size > 0) {
        (void)task->host->ops->output(task->host, task->run.run_token, (int32_t)stream, data, size);
    }
}

static inline void chronos_task_printf(struct chronos_task *task, const char *format, ...)
{
    char line[1024];
    va_list arguments;
    va_start(arguments, format);
    const int size = vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    if (size >= 0 && (size_t)size < sizeof(line)) {
        chronos_task_write(task, CHRONOS_STREAM_STDOUT, line, (size_t)size);
        return;
    }

    char *text = NULL;
    if (size > 0) {
        text = (char *)malloc((size_t)size + 1);
    }
    if (text == NULL) {
        task->result.flags |= CHRONOS_RESULT_OUTPUT_LOST;
        return;
    }

    va_start(arguments, format);
    (void)vsnprintf(text, (size_t)size + 1, format, arguments);
    va_end(arguments);
    chronos_task_write(task, CHRONOS_STREAM_STDOUT, text, (size_t)size);
    free(text);
}

/* Returns the output with this name, or a new one without data. NULL: out of memory. */
static inline struct chronos_kv *chronos_simple_output_of(struct chronos_task *task, const char *name)
{
    const size_t count = (size_t)task->result.n_attributes;
    for (size_t i = 0; i < count; i++) {
        if (strcmp((const char *)task->outputs[i].key.data, name) == 0) {
            return &task->outputs[i];
        }
    }

    struct chronos_kv *outputs = (struct chronos_kv *)realloc(task->outputs, (count + 1) * sizeof(*outputs));
    if (outputs == NULL) {
        return NULL;
    }
    task->outputs = outputs;
    task->result.attributes = outputs;
    task->result.n_attributes = count + 1;
    outputs[count].key.data = NULL;
    return &outputs[count];
}

/* The name and the value of an output share one allocation, which begins with the name. */
static inline void chronos_task_set_output(struct chronos_task *task, const char *name, const char *value)
{
    if (value == NULL) {
        chronos_task_fail(task, "the executor %s gave its output %s no value", task->component->id, name);
        return;
    }

    const size_t name_size = strlen(name), value_size = strlen(value);
    char *texts = (char *)malloc(name_size + value_size + 2);
    struct chronos_kv *output = NULL;
    if (texts != NULL) {
        output = chronos_simple_output_of(task, name);
    }
    if (output == NULL) {
        free(texts);
        chronos_task_fail(task, "no memory for the output %s", name);
        return;
    }

    memcpy(texts, name, name_size + 1);
    memcpy(texts + name_size + 1, value, value_size + 1);
    free((void *)(uintptr_t)output->key.data);
    output->key.data = texts;
    output->key.size = name_size;
    output->value.data = texts + name_size + 1;
    output->value.size = value_size;
}

/* --- options --- */

/* Returns an option that the job does not set: one of the node, or NULL. */
static inline const char *chronos_simple_other_option(struct chronos_task *task, const char *name, uint32_t index)
{
    const struct chronos_option *option = NULL;
    for (uint32_t i = 0; i < task->component->n_options; i++) {
        if (strcmp(task->component->options[i].name, name) == 0) {
            option = &task->component->options[i];
        }
    }
    if (option == NULL) {
        chronos_task_fail(task, "the executor %s reads the option \"%s\", but does not declare it", task->component->id,
                          name);
        return index == 0 ? "" : NULL;
    }

    char element[256];
    if ((option->flags & CHRONOS_OPTION_LIST) != 0) {
        (void)snprintf(element, sizeof(element), "%s/%u", name, (unsigned)index);
        name = element;
    } else if (index > 0) {
        return NULL;
    }

    const char *value = NULL;
    const int32_t status = task->host->ops->config_string(task->host, name, &value);
    return status == CHRONOS_OK ? value : NULL;
}

static inline const char *chronos_task_option_at(struct chronos_task *task, const char *name, uint32_t index)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < task->run.n_params; i++) {
        if (strcmp(task->run.params[i].name, name) != 0) {
            continue;
        }
        if (count == index) {
            return (const char *)task->run.params[i].value.data;
        }
        count++;
    }
    return count == 0 ? chronos_simple_other_option(task, name, index) : NULL;
}

static inline const char *chronos_task_option(struct chronos_task *task, const char *name)
{
    return chronos_task_option_at(task, name, 0);
}

static inline int64_t chronos_task_number(struct chronos_task *task, const char *name)
{
    const char *text = chronos_task_option(task, name);
    if (text == NULL) {
        return 0;
    }
    return strcmp(text, "true") == 0 ? 1 : strtoll(text, NULL, 10);
}

static inline const char *chronos_task_message(const struct chronos_task *task, const char *key)
{
    return plugin_context_get(&task->run, key);
}

/* --- cancellation --- */

static inline bool chronos_task_is_cancelled(struct chronos_task *task)
{
    struct chronos_simple_worker *worker = task->worker;
    if (worker == NULL) {
        return false;
    }

    (void)pthread_mutex_lock(&worker->instance->mutex);
    const bool is_cancelled = worker->is_cancelled;
    (void)pthread_mutex_unlock(&worker->instance->mutex);
    if (is_cancelled) {
        task->may_have_stopped_early = true;
    }
    return is_cancelled;
}

static inline int chronos_task_cancel_fd(struct chronos_task *task)
{
    task->may_have_stopped_early = true;
    return task->worker != NULL ? task->worker->cancel_fd : -1;
}

static inline bool chronos_task_sleep(struct chronos_task *task, int64_t ms)
{
    const struct chronos_host *host = task->host;
    while (ms > 0 && task->worker != NULL) {
        struct pollfd cancel = {task->worker->cancel_fd, POLLIN, 0};
        const int part_ms = ms < INT_MAX ? (int)ms : INT_MAX;
        const int64_t began_ns = host->ops->now(host, CHRONOS_CLOCK_MONOTONIC);
        const int ready = poll(&cancel, 1, part_ms);
        if (ready > 0) {
            break;
        }

        if (ready == 0) {
            ms -= part_ms;
        } else { /* The C library has signals of its own, which no thread can block. */
            ms -= (host->ops->now(host, CHRONOS_CLOCK_MONOTONIC) - began_ns) / 1000000;
        }
    }
    return !chronos_task_is_cancelled(task);
}

#endif
