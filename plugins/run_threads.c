#define _GNU_SOURCE 1 /* pthread_tryjoin_np */
#include "run_threads.h"

#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <chronos/plugin_error.h>

#include "plugin_thread.h"

enum { NS_PER_MS = 1000000, WAIT_MAX_MS = 60000 };

struct run_thread {
    struct run_thread *next;
    const struct run_kind *kind;
    const struct chronos_host *host;
    uint64_t token;
    void *job;
    struct run_outputs outputs;
    pthread_t thread;
    int wake_fd; /* an eventfd: readable after a cancel */
    pthread_mutex_t lock;
    bool is_cancelled;
    int64_t force_at_ns; /* valid if is_cancelled */
};

/* Only start, cancel and free use the list, and they never overlap. */
struct run_threads {
    const struct run_kind *kind;
    const struct chronos_host *host;
    struct run_thread *first;
};

/* ---- The thread of a run ---- */

void run_output(struct run_thread *run, int32_t stream, const void *data, size_t size)
{
    (void)run->host->ops->output(run->host, run->token, stream, data, size); /* TOOBIG: the host keeps the last bytes */
}

void run_say(struct run_thread *run, const char *text)
{
    run_output(run, CHRONOS_STREAM_STDERR, text, strlen(text));
}

int64_t run_now_ns(const struct run_thread *run)
{
    return run->host->ops->now(run->host, CHRONOS_CLOCK_MONOTONIC);
}

struct run_outputs *run_outputs_of(struct run_thread *run)
{
    return &run->outputs;
}

uint64_t run_token_of(const struct run_thread *run)
{
    return run->token;
}

const struct chronos_host *run_host(const struct run_thread *run)
{
    return run->host;
}

int run_wake_fd(const struct run_thread *run)
{
    return run->wake_fd;
}

void run_woken(struct run_thread *run)
{
    eventfd_t ignored;

    (void)eventfd_read(run->wake_fd, &ignored); /* EAGAIN: no wake-up is pending */
}

static enum run_wish wish_until(struct run_thread *run, int64_t *force_at_ns)
{
    (void)pthread_mutex_lock(&run->lock);
    bool is_cancelled = run->is_cancelled;
    *force_at_ns = is_cancelled ? run->force_at_ns : 0;
    (void)pthread_mutex_unlock(&run->lock);
    return !is_cancelled ? RUN_GO_ON : run_now_ns(run) >= *force_at_ns ? RUN_FORCE : RUN_CANCEL;
}

enum run_wish run_wish(struct run_thread *run)
{
    int64_t ignored;

    return wish_until(run, &ignored);
}

void run_wait(struct run_thread *run, int fd, short events, int64_t until_ns)
{
    struct pollfd fds[] = {{.fd = run->wake_fd, .events = POLLIN}, {.fd = fd, .events = events}};
    int64_t force_at_ns, left_ms = WAIT_MAX_MS;

    if (wish_until(run, &force_at_ns) == RUN_CANCEL && (until_ns == 0 || force_at_ns < until_ns)) {
        until_ns = force_at_ns;
    }
    if (until_ns != 0) {
        left_ms = (until_ns - run_now_ns(run)) / NS_PER_MS + 1;
    }
    left_ms = left_ms < 0 ? 0 : left_ms > WAIT_MAX_MS ? WAIT_MAX_MS : left_ms;
    if (poll(fds, 2, (int)left_ms) > 0 && fds[0].revents != 0) {
        run_woken(run);
    }
}

bool run_ends(struct run_end *end, int32_t outcome, const char *format, ...)
{
    va_list arguments;

    if (end->outcome == 0) {
        end->outcome = outcome;
        va_start(arguments, format);
        (void)vsnprintf(end->message, sizeof(end->message), format, arguments);
        va_end(arguments);
    }
    return false;
}

static void *thread_main(void *arg)
{
    struct run_thread *run = arg;
    struct run_end end = {.exit_code = -1};

    run->kind->work(run->job, run, &end);
    struct chronos_result result = {.struct_size = sizeof(result),
                                    .outcome = end.outcome,
                                    .exit_code = end.exit_code,
                                    .retry = end.retry,
                                    .message = end.message[0] != '\0' ? end.message : NULL,
                                    .cause = end.cause,
                                    .flags = end.is_output_lost ? CHRONOS_RESULT_OUTPUT_LOST : 0};
    run_outputs_give(&run->outputs, &result);
    (void)run->host->ops->complete(run->host, run->token, &result); /* NOTFOUND: the host has given up the run */
    return NULL;
}

/* ---- From the dispatcher ---- */

static void release(struct run_thread *run)
{
    run->kind->release(run->job);
    run_outputs_deinit(&run->outputs);
    (void)close(run->wake_fd); /* closing -1 does no harm */
    (void)pthread_mutex_destroy(&run->lock);
    free(run);
}

/* pthread_tryjoin_np joins only threads that have ended, pthread_join all. */
static void collect(struct run_threads *threads, int (*join)(pthread_t, void **))
{
    for (struct run_thread **at = &threads->first, *run = *at; run != NULL; run = *at) {
        if (join(run->thread, NULL) != 0) {
            at = &run->next;
            continue;
        }
        *at = run->next;
        release(run);
    }
}

int32_t run_threads_start(void *self, const struct chronos_run *given, struct chronos_error *err)
{
    struct run_threads *threads = self;

    collect(threads, pthread_tryjoin_np);
    struct run_thread *run = calloc(1, sizeof(*run));

    if (run == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a run");
    }
    int32_t status = run_outputs_init(&run->outputs, given)
                         ? threads->kind->copy(given, &run->job, err)
                         : plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a run");
    if (status != CHRONOS_OK) {
        run_outputs_deinit(&run->outputs);
        free(run);
        return status;
    }
    run->kind = threads->kind;
    run->host = threads->host;
    run->token = given->run_token;
    run->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    (void)pthread_mutex_init(&run->lock, NULL);
    if (run->wake_fd < 0 || plugin_thread_start(&run->thread, thread_main, run) != 0) {
        release(run);
        return plugin_error_retryable(err, CHRONOS_BUSY, 0, "no descriptor or thread is left for a run");
    }
    run->next = threads->first;
    threads->first = run;
    return CHRONOS_OK;
}

/* A later cancel can only shorten the grace period. */
static void cancel(struct run_thread *run, uint64_t grace_ms)
{
    int64_t force_at_ns = run_now_ns(run) + (int64_t)(grace_ms < UINT32_MAX ? grace_ms : UINT32_MAX) * NS_PER_MS;

    (void)pthread_mutex_lock(&run->lock);
    if (!run->is_cancelled || force_at_ns < run->force_at_ns) {
        run->force_at_ns = force_at_ns;
    }
    run->is_cancelled = true;
    (void)pthread_mutex_unlock(&run->lock);
    (void)eventfd_write(run->wake_fd, 1);
}

void run_threads_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    (void)reason; /* every run ends in the same way */
    for (struct run_thread *run = ((struct run_threads *)self)->first; run != NULL; run = run->next) {
        if (run->token == run_token) {
            cancel(run, grace_ms);
        }
    }
}

int32_t run_threads_new(const struct run_kind *kind, const struct chronos_host *host, void **self,
                        struct chronos_error *err)
{
    struct run_threads *threads = calloc(1, sizeof(*threads));

    if (threads == NULL) {
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the %s executor", kind->name);
    }
    threads->kind = kind;
    threads->host = host;
    *self = threads;
    return CHRONOS_OK;
}

void run_threads_free(void *self)
{
    struct run_threads *threads = self;

    for (struct run_thread *run = threads->first; run != NULL; run = run->next) {
        cancel(run, 0);
    }
    collect(threads, pthread_join);
    free(threads);
}
