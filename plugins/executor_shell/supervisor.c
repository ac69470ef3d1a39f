#include "supervisor.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <chronos/plugin_error.h>

#include "../plugin_thread.h"
#include "supervisor_internal.h"

enum {
    RETRY_MS = 20,        /* wait after a full socket of the guardian, or a lack of system resources */
    IDLE_CHECK_MS = 10000 /* of the connection to a root guardian */
};

/* epoll's data points to these for events that do not belong to an output_pipe. */
static char wake_mark, guardian_mark;

int64_t supervisor_now_ns(const struct supervisor *s)
{
    return s->host->ops->now(s->host, CHRONOS_CLOCK_MONOTONIC);
}

bool supervisor_is_root(const struct supervisor *s)
{
    return s->guardian.root.path != NULL;
}

/* ---- The guardian ---- */

bool supervisor_watch_guardian(struct supervisor *s)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = &guardian_mark};

    return epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, s->guardian.socket, &event) == 0;
}

void supervisor_stop_guardian(struct supervisor *s)
{
    drain_link_release(&s->drain);
    guardian_stop(&s->guardian);
    cgroup_home_close(&s->cgroups);
}

bool supervisor_ensure_guardian(struct supervisor *s, struct chronos_error *err)
{
    if (s->guardian.socket >= 0) {
        return true;
    }
    s->no_cgroups[0] = '\0';
    cgroup_home_open(&s->cgroups, s->no_cgroups, sizeof(s->no_cgroups));
    if (guardian_start(&s->guardian, s->cgroups.fd, err) != CHRONOS_OK) {
        cgroup_home_close(&s->cgroups);
        return false;
    }
    if (!supervisor_watch_guardian(s)) {
        (void)plugin_error_retryable(err, CHRONOS_IO, errno, "watch the guardian");
        supervisor_stop_guardian(s);
        return false;
    }
    guardian_send_guard_file(&s->guardian); /* before its first run */
    return true;
}

static void flush_drain(struct supervisor *s)
{
    struct chronos_error err = {.struct_size = sizeof(err)};

    if (s->drain.count > 0 && (s->drain.socket >= 0 || supervisor_ensure_guardian(s, &err))) {
        drain_link_flush(&s->drain, &s->guardian, false);
    }
}

/* ---- The thread ---- */

static int wait_ms(const struct supervisor *s)
{
    int64_t earliest = INT64_MAX;

    const bool awaits_guardian = run_spawn_waits_for_window(s) || s->guardian.root.wanted_ns != 0;
    if (s->send_blocked || s->drain.count > 0 || awaits_guardian) {
        return RETRY_MS;
    }
    for (const struct run *run = s->timed.first; run != NULL; run = run->next) {
        if (run->deadline_ns != 0 && run->deadline_ns < earliest) {
            earliest = run->deadline_ns;
        }
    }
    if (earliest == INT64_MAX) {
        return supervisor_is_root(s) && s->guardian.socket >= 0 ? IDLE_CHECK_MS : -1;
    }
    int64_t left = (earliest - supervisor_now_ns(s) + 999999) / 1000000;
    return left < 0 ? 0 : left > 60000 ? 60000 : (int)left;
}

/* The next cancellation, or NULL. First moves new runs to the thread's lists, under the same lock, so that the returned
 * run is in one of them. */
static struct run *take_posted(struct supervisor *s, int32_t *ret_reason, uint64_t *ret_grace_ms, bool *ret_stopping)
{
    (void)pthread_mutex_lock(&s->lock);
    *ret_stopping = s->stopping;
    s->woken = false;
    for (struct run *run = run_list_take(&s->inbox); run != NULL; run = run_list_take(&s->inbox)) {
        run_list_append(&s->waiting, run);
    }
    struct run *cancelled = s->cancel_inbox;
    if (cancelled != NULL) {
        s->cancel_inbox = cancelled->cancel_next;
        cancelled->cancel_posted = false;
        *ret_reason = cancelled->posted_reason;
        *ret_grace_ms = cancelled->posted_grace_ms;
    }
    (void)pthread_mutex_unlock(&s->lock);
    return cancelled;
}

/* Takes new runs and cancellations; false: the instance must end. */
static bool take_inbox(struct supervisor *s)
{
    int32_t reason;
    uint64_t grace_ms;
    bool stopping;

    for (;;) {
        struct run *cancelled = take_posted(s, &reason, &grace_ms, &stopping);
        if (cancelled == NULL) {
            return !stopping;
        }
        run_cancel(s, cancelled, reason, grace_ms);
    }
}

static void free_run(struct run *run)
{
    if (run->outputs_fd >= 0) {
        (void)close(run->outputs_fd);
    }
    run_output_deinit(&run->output);
    shell_job_deinit(&run->job);
    free(run);
}

static void free_done(struct supervisor *s)
{
    for (struct run *run = run_list_take(&s->done); run != NULL; run = run_list_take(&s->done)) {
        free_run(run);
    }
}

static void dispatch(struct supervisor *s, void *mark)
{
    uint64_t count;

    if (mark == &wake_mark) {
        ssize_t got = read(s->wake_fd, &count, sizeof(count));
        (void)got; /* only resets the event: every turn checks for new work */
    } else if (mark == &guardian_mark) {
        guardian_reports_take(s);
    } else {
        run_pipe_ready(s, mark);
    }
}

/* The host destroys an instance when it has completed or given up every run: these are the latter. */
static void end_all(struct supervisor *s)
{
    struct run_list *lists[] = {&s->waiting, &s->running, &s->timed};

    for (struct run *run = s->timed.first, *next; run != NULL; run = next) {
        next = run->next;
        if (run->state == RUN_LINGERING) {
            run_finish_exited(s, run);
        }
    }
    drain_link_flush(&s->drain, &s->guardian, true);
    supervisor_stop_guardian(s);
    drain_link_deinit(&s->drain);
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        while (lists[i]->first != NULL) {
            run_finish_with(s, lists[i]->first, CHRONOS_OUTCOME_LOST, CHRONOS_RETRY_BY_OUTCOME,
                            "the shell executor was stopped");
        }
    }
    free_done(s);
}

static void *thread_main(void *arg)
{
    struct supervisor *s = arg;
    struct epoll_event events[EVENTS_MAX];

    (void)pthread_setname_np(pthread_self(), "shell"); /* a name for debugging tools */
    for (;;) {
        int count = epoll_wait(s->epoll_fd, events, EVENTS_MAX, wait_ms(s));
        s->send_blocked = false;
        for (int i = 0; i < count; i++) {
            dispatch(s, events[i].data.ptr);
        }
        if (!take_inbox(s)) {
            break;
        }
        run_check_deadlines(s);
        if (supervisor_is_root(s)) {
            root_link_tend(s);
        }
        if (!supervisor_is_root(s) || s->guardian.root.is_ready) {
            run_spawn_waiting(s);
            flush_drain(s);
        }
        free_done(s);
    }
    end_all(s);
    return NULL;
}

/* ---- From the dispatcher ---- */

static void wake(struct supervisor *s)
{
    uint64_t one = 1;
    ssize_t put = write(s->wake_fd, &one, sizeof(one));

    (void)put; /* EAGAIN: the thread is awake already */
}

int32_t supervisor_start(struct supervisor *s, uint64_t token, struct shell_job *job, struct chronos_error *err)
{
    struct run *run = calloc(1, sizeof(*run));

    if (run == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a run");
    }
    run->token = token;
    run->job = *job;
    run->output = (struct run_output){.host = s->host,
                                      .syslog = job->to_syslog ? s->syslog : NULL,
                                      .token = token,
                                      .is_separate = job->is_separate,
                                      .begun = -1};
    (void)snprintf(run->output.name, sizeof(run->output.name), "%s", job->name);
    run->pipes[0].fd = run->pipes[1].fd = run->outputs_fd = -1;
    *job = (struct shell_job){0};
    (void)pthread_mutex_lock(&s->lock);
    run_table_add(&s->table, run);
    run_list_append(&s->inbox, run);
    bool sleeping = !s->woken;
    s->woken = true;
    (void)pthread_mutex_unlock(&s->lock);
    if (sleeping) {
        wake(s);
    }
    return CHRONOS_OK;
}

void supervisor_cancel(struct supervisor *s, uint64_t token, int32_t reason, uint64_t grace_ms)
{
    (void)pthread_mutex_lock(&s->lock);
    struct run *run = run_table_find(&s->table, token);
    if (run != NULL) {
        bool sooner = !run->cancel_posted || grace_ms < run->posted_grace_ms;
        run->posted_grace_ms = sooner ? grace_ms : run->posted_grace_ms;
        run->posted_reason = run->cancel_posted ? run->posted_reason : reason;
        if (!run->cancel_posted) {
            run->cancel_posted = true;
            run->cancel_next = s->cancel_inbox;
            s->cancel_inbox = run;
        }
    }
    (void)pthread_mutex_unlock(&s->lock);
    if (run != NULL) {
        wake(s);
    }
}

/* ---- Setup ---- */

static int32_t open_events(struct supervisor *s, struct chronos_error *err)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = &wake_mark};

    s->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    s->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (s->epoll_fd < 0 || s->wake_fd < 0 || epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, s->wake_fd, &event) != 0) {
        return plugin_error(err, CHRONOS_IO, errno, "set up the shell executor");
    }
    return CHRONOS_OK;
}

static void close_events(struct supervisor *s)
{
    if (s->epoll_fd >= 0) {
        (void)close(s->epoll_fd);
    }
    if (s->wake_fd >= 0) {
        (void)close(s->wake_fd);
    }
}

/* Starts the guardian at once, so that a problem appears at the start of the node and not with the first job. */
static int32_t start_both(struct supervisor *s, struct chronos_error *err)
{
    if (!supervisor_is_root(s) && !supervisor_ensure_guardian(s, err)) {
        return err->code;
    }
    int failed = plugin_thread_start(&s->thread, thread_main, s);
    if (failed != 0) {
        supervisor_stop_guardian(s);
        return plugin_error(err, CHRONOS_IO, failed, "start the shell executor's thread");
    }
    return CHRONOS_OK;
}

/* On success, the supervisor owns `guardian`. */
static int32_t create(const struct chronos_host *host, const struct guardian_link *guardian, const char *syslog_path,
                      struct supervisor **ret, struct chronos_error *err)
{
    struct supervisor *s = calloc(1, sizeof(*s));

    if (s != NULL) {
        s->syslog = syslog_writer_new(host, syslog_path);
    }
    if (s == NULL || s->syslog == NULL) {
        free(s);
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the shell executor");
    }
    s->host = host;
    s->claims = host->ops->get_extension(host, CHRONOS_CLAIM);
    drain_link_init(&s->drain);
    s->guardian = *guardian;
    s->cgroups.fd = -1;
    int32_t status = open_events(s, err);
    if (status != CHRONOS_OK) {
        goto fail_events;
    }
    (void)pthread_mutex_init(&s->lock, NULL);
    status = start_both(s, err);
    if (status != CHRONOS_OK) {
        goto fail_lock;
    }
    *ret = s;
    return CHRONOS_OK;

fail_lock:
    (void)pthread_mutex_destroy(&s->lock);
fail_events:
    close_events(s);
    syslog_writer_free(s->syslog);
    free(s);
    return status;
}

int32_t supervisor_new(const struct chronos_host *host, const char *guardian_path, const char *syslog_path,
                       struct supervisor **ret, struct chronos_error *err)
{
    struct guardian_link guardian;
    int32_t status = guardian_link_init(&guardian, guardian_path, err);
    if (status != CHRONOS_OK) {
        return status;
    }

    status = create(host, &guardian, syslog_path, ret, err);
    if (status != CHRONOS_OK) {
        guardian_link_deinit(&guardian);
    }
    return status;
}

int32_t supervisor_new_root(const struct chronos_host *host, const char *socket_path, const char *syslog_path,
                            struct supervisor **ret, struct chronos_error *err)
{
    struct guardian_link guardian;

    guardian_link_init_root(&guardian, socket_path);
    return create(host, &guardian, syslog_path, ret, err);
}

const struct keeper_link *supervisor_keeper(const struct supervisor *s)
{
    return &s->guardian.keeper;
}

void supervisor_free(struct supervisor *s)
{
    (void)pthread_mutex_lock(&s->lock);
    s->stopping = true;
    (void)pthread_mutex_unlock(&s->lock);
    wake(s);
    (void)pthread_join(s->thread, NULL);
    (void)pthread_mutex_destroy(&s->lock);
    close_events(s);
    guardian_link_deinit(&s->guardian);
    syslog_writer_free(s->syslog);
    free(s);
}
