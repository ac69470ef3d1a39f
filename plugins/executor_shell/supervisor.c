#include "supervisor.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <chronos/ext/draft/secrets.h>
#include <chronos/plugin_error.h>
#include <chronos/plugin_log.h>

#include "../as_cron/as_cron_marks.h"
#include "../plugin_thread.h"
#include "common/cgroup_home.h"
#include "drain_link.h"
#include "guardian_link.h"
#include "outcome.h"
#include "run_table.h"
#include "spawn_files.h"

enum {
    READ_SIZE = 64 * 1024,
    EVENTS_MAX = 128,
    RETRY_MS = 20,         /* wait after a full socket of the guardian, or a lack of system resources */
    STUCK_MS = 200,        /* timeout after which unanswered spawns leave the window */
    LINGER_MS = 250,       /* how long to wait for output of background children after the first process has ended */
    IDLE_CHECK_MS = 10000, /* of the connection to a root guardian */
    DRAIN_MAX = 2 << 20    /* a pipe holds at most 1 MiB, so further output comes from background children */
};

struct supervisor {
    const struct chronos_host *host;
    struct guardian_link guardian;
    struct drain_link drain;
    struct syslog_writer *syslog;
    struct cgroup_home cgroups; /* exist from the guardian's start to its end */
    char no_cgroups[320];       /* why runs have no cgroups; "": they have */
    pthread_t thread;
    int epoll_fd, wake_fd;

    pthread_mutex_t lock; /* protects the next five members, and the posted_ members of runs */
    struct run_table table;
    struct run_list inbox;
    struct run *cancel_inbox;
    bool stopping;
    bool woken;

    /* Used only by the thread: */
    struct run_list waiting; /* runs to send to the guardian */
    struct run_list timed;   /* cancelled or lingering runs */
    struct run_list running; /* all other runs that were sent */
    struct run_list done;    /* runs to free when no event of this turn can refer to them */
    uint32_t unanswered;     /* number of spawns without a report */
    int64_t sent_ns;         /* of the spawn that has filled the window */
    bool send_blocked;
    bool cgroups_told, run_without_told; /* already logged */
    char buffer[READ_SIZE + 1];
};

/* epoll's data points to these for events that do not belong to an output_pipe. */
static char wake_mark, guardian_mark;

static int64_t now_ns(const struct supervisor *s)
{
    return s->host->ops->now(s->host, CHRONOS_CLOCK_MONOTONIC);
}

static bool is_root(const struct supervisor *s)
{
    return s->guardian.root.path != NULL;
}

/* ---- The end of a run ---- */

/* Removes the pipe from epoll explicitly: a child between fork and exec may have a copy of the descriptor, which would
 * still cause events. */
static void close_pipe(const struct supervisor *s, struct output_pipe *pipe)
{
    if (pipe->fd >= 0) {
        (void)epoll_ctl(s->epoll_fd, EPOLL_CTL_DEL, pipe->fd, NULL);
        (void)close(pipe->fd);
        pipe->fd = -1;
    }
}

/* Keeps the pipe open, because a background program must be able to write to it. */
static void leave_pipe(struct supervisor *s, struct output_pipe *pipe)
{
    if (pipe->fd < 0) {
        return;
    }
    (void)epoll_ctl(s->epoll_fd, EPOLL_CTL_DEL, pipe->fd, NULL);
    if (!drain_link_take(&s->drain, pipe->fd)) {
        plugin_log(s->host, CHRONOS_LOG_WARN,
                   "%d background programs wait for a reader of their output already; another one gets none",
                   (int)DRAIN_WAITING_MAX);
    }
    pipe->fd = -1;
}

static struct run_list *list_of(struct supervisor *s, const struct run *run)
{
    if (run->state == RUN_WAITING) {
        return &s->waiting;
    }
    return run->deadline_ns != 0 || run->pending_signal != 0 ? &s->timed : &s->running;
}

static void forget(struct supervisor *s, struct run *run)
{
    (void)pthread_mutex_lock(&s->lock);
    run_table_remove(&s->table, run);
    for (struct run **at = &s->cancel_inbox; run->cancel_posted && *at != NULL; at = &(*at)->cancel_next) {
        if (*at == run) {
            *at = run->cancel_next;
            break;
        }
    }
    (void)pthread_mutex_unlock(&s->lock);
}

/* Every run completes here. */
static void finish(struct supervisor *s, struct run *run, const struct chronos_result *result)
{
    assert(run->state != RUN_DONE);
    run_list_remove(list_of(s, run), run);
    for (int i = 0; i < 2; i++) {
        if (run->state == RUN_LINGERING) {
            leave_pipe(s, &run->pipes[i]);
        } else {
            close_pipe(s, &run->pipes[i]);
        }
    }
    run->state = RUN_DONE;
    run_output_end(&run->output, run->pid, chronos_output_is_whole(result));
    forget(s, run);
    /* NOTFOUND: the host has given up the run in the meantime. */
    (void)s->host->ops->complete(s->host, run->token, result);
    run_list_append(&s->done, run);
}

static void finish_with(struct supervisor *s, struct run *run, int32_t outcome, int32_t retry, const char *message)
{
    struct chronos_result result = outcome_plain(outcome, retry, message);

    finish(s, run, &result);
}

/* A failure keeps its own message. */
static void add_outputs(struct supervisor *s, struct run *run, struct chronos_result *result, char *message)
{
    char ignored[MESSAGE_SIZE];
    const bool is_success = result->outcome == CHRONOS_OUTCOME_SUCCESS;
    static_assert(sizeof(s->buffer) > OUTPUTS_FILE_MAX && (int)MESSAGE_SIZE >= (int)OUTPUTS_PROBLEM_SIZE, "they fit");
    ssize_t size = pread(run->outputs_fd, s->buffer, sizeof(s->buffer), 0);

    if (run_outputs_read(&run->job.outputs, s->buffer, size > 0 ? (size_t)size : 0, is_success ? message : ignored)) {
        run_outputs_give(&run->job.outputs, result);
    } else if (is_success) {
        result->outcome = CHRONOS_OUTCOME_FAILED;
        result->message = message;
    }
}

static void finish_exited(struct supervisor *s, struct run *run)
{
    char message[MESSAGE_SIZE];
    struct chronos_result result = outcome_of_exit(run, message);

    if (run->outputs_fd >= 0) {
        add_outputs(s, run, &result, message);
    }
    finish(s, run, &result);
}

/* ---- Output ---- */

/* Reads once; false if there is nothing more at present. */
static bool read_pipe(struct supervisor *s, struct output_pipe *pipe, size_t *ret_size)
{
    ssize_t got;

    *ret_size = 0;
    if (pipe->fd < 0) {
        return false;
    }
    do {
        got = read(pipe->fd, s->buffer, READ_SIZE);
    } while (got < 0 && errno == EINTR);
    if (got > 0) {
        run_output_write(&pipe->run->output, pipe->stream, pipe->run->pid, s->buffer, (size_t)got);
        *ret_size = (size_t)got;
        return true;
    }
    if (got == 0 || errno != EAGAIN) {
        close_pipe(s, pipe);
    }
    return false;
}

static void drain_pipe(struct supervisor *s, struct output_pipe *pipe)
{
    size_t size, total = 0;

    while (total < DRAIN_MAX && read_pipe(s, pipe, &size)) {
        total += size;
    }
}

static bool pipes_at_end(const struct run *run)
{
    return run->pipes[0].fd < 0 && run->pipes[1].fd < 0;
}

static void pipe_ready(struct supervisor *s, struct output_pipe *pipe)
{
    struct run *run = pipe->run;
    size_t size;

    if (run->state == RUN_DONE) { /* the run has ended earlier in this turn */
        return;
    }
    (void)read_pipe(s, pipe, &size);
    if (run->state == RUN_LINGERING && pipes_at_end(run)) {
        finish_exited(s, run);
    }
}

/* ---- Reports of the guardian ---- */

static void report_refused(struct supervisor *s, struct run *run, const struct guardian_report *report)
{
    char message[MESSAGE_SIZE];
    struct chronos_result result = outcome_of_refusal(run, report, message);

    finish(s, run, &result);
}

static void report_exited(struct supervisor *s, struct run *run, const struct guardian_report *report)
{
    run->exit = *report;
    drain_pipe(s, &run->pipes[0]);
    drain_pipe(s, &run->pipes[1]);
    if (pipes_at_end(run)) {
        finish_exited(s, run);
        return;
    }
    /* A background child has the pipe open: wait a moment for its output, then continue without it. */
    run_list_remove(list_of(s, run), run);
    run->state = RUN_LINGERING;
    run->pending_signal = 0;
    run->deadline_ns = now_ns(s) + (int64_t)LINGER_MS * 1000000;
    run_list_append(&s->timed, run);
}

static void fail_waiting(struct supervisor *s, const char *cause, const char *message)
{
    struct chronos_result result = outcome_plain(CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_BY_OUTCOME, message);

    result.cause = cause;
    while (s->waiting.first != NULL) {
        finish(s, s->waiting.first, &result);
    }
}

static void stop_guardian(struct supervisor *s)
{
    drain_link_release(&s->drain);
    guardian_stop(&s->guardian);
    cgroup_home_close(&s->cgroups);
}

static void report_root_ready(struct supervisor *s, const struct guardian_report *report)
{
    s->guardian.pid = report->pid;
    s->guardian.root.is_ready = report->token == GUARDIAN_PROTOCOL;
    if (!s->guardian.root.is_ready) {
        fail_waiting(s, CAUSE_OTHER_VERSION,
                     "the command did not start, because Chronos was upgraded; restart the service");
        stop_guardian(s);
    }
}

/* The guardian's first report. */
static void report_ready(struct supervisor *s, const struct guardian_report *report)
{
    if (is_root(s)) {
        report_root_ready(s, report);
        return;
    }
    if (s->cgroups.fd >= 0 && report->cgroup_errno != 0) {
        (void)snprintf(s->no_cgroups, sizeof(s->no_cgroups), "move a process below %.200s: %s", s->cgroups.path,
                       strerror(report->cgroup_errno));
    }
    if (s->cgroups_told) {
        return;
    }
    s->cgroups_told = true;
    if (s->no_cgroups[0] == '\0') {
        bool limits = s->cgroups.no_limits[0] == '\0';
        /* Each supervisor of the node has its own directory beside this one. */
        const int parent_size = (int)(strrchr(s->cgroups.path, '/') - s->cgroups.path);
        plugin_log(s->host, CHRONOS_LOG_INFO, "each run has a cgroup below %.*s: a cancel ends all its programs%s%s",
                   parent_size < 200 ? parent_size : 200, s->cgroups.path,
                   limits ? ", and limits apply to all of them together"
                          : "; limits of memory and processes apply to each process: ",
                   s->cgroups.no_limits);
    } else {
        plugin_log(s->host, CHRONOS_LOG_INFO,
                   "runs have no cgroups: a daemon that a run starts may survive a cancel (%s)", s->no_cgroups);
    }
}

/* Called when the program has started, so that syslog gets its process id with the first line. */
static void watch_pipe(struct supervisor *s, struct output_pipe *pipe)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = pipe};

    if (pipe->fd >= 0 && epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, pipe->fd, &event) != 0) {
        plugin_log(s->host, CHRONOS_LOG_ERROR, "the output of process %d is lost: %s", (int)pipe->run->pid,
                   strerror(errno));
        leave_pipe(s, pipe);
    }
}

static void report_started(struct supervisor *s, struct run *run, const struct guardian_report *report)
{

    run->state = RUN_RUNNING;
    run->pid = report->pid;
    watch_pipe(s, &run->pipes[0]);
    watch_pipe(s, &run->pipes[1]);
    if (report->cgroup_errno != 0 && !s->run_without_told) {
        plugin_log(s->host, CHRONOS_LOG_WARN, "process %d has no cgroup of its own: %s; further cases are not logged",
                   (int)report->pid, strerror(report->cgroup_errno));
        s->run_without_told = true;
    }
}

static void report_tree(struct run *run, const struct guardian_report *report)
{
    struct guardian_tree_piece piece;
    memcpy(&piece, report, sizeof(piece));

    const size_t used = strlen(run->tree), size = strnlen(piece.text, sizeof(piece.text));
    if (used + size < sizeof(run->tree)) {
        memcpy(run->tree + used, piece.text, size);
        run->tree[used + size] = '\0';
    }
}

static void take_report(struct supervisor *s, const struct guardian_report *report)
{
    if (report->kind == GUARDIAN_READY) {
        if (report->token == GUARDIAN_PROTOCOL) {
            guardian_send_guard_file(&s->guardian);
        }
        report_ready(s, report);
        return;
    }
    (void)pthread_mutex_lock(&s->lock);
    struct run *run = run_table_find(&s->table, report->token);
    (void)pthread_mutex_unlock(&s->lock);

    const bool answers_spawn = report->kind == GUARDIAN_STARTED || report->kind == GUARDIAN_REFUSED;
    if (answers_spawn && s->unanswered > 0) {
        s->unanswered--;
    }
    if (run == NULL) {
        return;
    }
    switch (report->kind) {
    case GUARDIAN_STARTED:
        report_started(s, run, report);
        break;
    case GUARDIAN_REFUSED:
        report_refused(s, run, report);
        break;
    case GUARDIAN_TREE:
        report_tree(run, report);
        break;
    case GUARDIAN_EXITED:
        report_exited(s, run, report);
        break;
    default:
        break;
    }
}

/* The guardian died, and by PR_SET_PDEATHSIG the run's first process too. The result of the run is unknown. */
static void lose_run(struct supervisor *s, struct run *run)
{
    if (run->state == RUN_LINGERING) {
        finish_exited(s, run);
        return;
    }
    if (run->pid > 0) {
        /* At once, because the system does not reuse a group's id within milliseconds. */
        guardian_kill_group(&s->guardian, run->pid);
    }
    finish_with(s, run, CHRONOS_OUTCOME_LOST, CHRONOS_RETRY_BY_OUTCOME,
                "the guardian process of the shell executor ended");
}

static void lose_guardian(struct supervisor *s)
{
    if (is_root(s) && !s->guardian.root.is_ready) { /* it has refused the connection, and has no runs */
        stop_guardian(s);
        return;
    }
    plugin_log(s->host, CHRONOS_LOG_ERROR,
               "the guardian process %d ended; its runs are lost, the next run starts another", (int)s->guardian.pid);
    while (s->running.first != NULL) {
        lose_run(s, s->running.first);
    }
    while (s->timed.first != NULL) {
        lose_run(s, s->timed.first);
    }
    stop_guardian(s);
    s->unanswered = 0;
    s->send_blocked = false;
}

static void guardian_ready(struct supervisor *s)
{
    struct guardian_report reports[GUARDIAN_REPORTS_MAX];

    for (int i = 0; i < EVENTS_MAX && s->guardian.socket >= 0; i++) {
        int got = guardian_receive(&s->guardian, reports);
        if (got < 0) {
            lose_guardian(s);
        } else if (got == 0) {
            return;
        }
        s->send_blocked = false;
        for (int n = 0; n < got; n++) {
            take_report(s, &reports[n]);
        }
    }
}

/* ---- Spawning ---- */

static bool ensure_guardian(struct supervisor *s, struct chronos_error *err)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = &guardian_mark};

    if (s->guardian.socket >= 0) {
        return true;
    }
    s->no_cgroups[0] = '\0';
    cgroup_home_open(&s->cgroups, s->no_cgroups, sizeof(s->no_cgroups));
    if (guardian_start(&s->guardian, s->cgroups.fd, err) != CHRONOS_OK) {
        cgroup_home_close(&s->cgroups);
        return false;
    }
    if (epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, s->guardian.socket, &event) != 0) {
        (void)plugin_error_retryable(err, CHRONOS_IO, errno, "watch the guardian");
        stop_guardian(s);
        return false;
    }
    return true;
}

/* Has the connection to a root guardian while runs or pipes need it, and for a while after. */
static void tend_root_guardian(struct supervisor *s)
{
    struct root_link *link = &s->guardian.root;
    const int64_t now = now_ns(s);
    const bool is_wanted = s->waiting.first != NULL || s->drain.count > 0;
    const bool has_runs = is_wanted || s->running.first != NULL || s->timed.first != NULL;

    if (s->guardian.socket >= 0 && root_link_hangs_up(link, has_runs, now)) {
        stop_guardian(s);
    }

    char why[MESSAGE_SIZE];
    const enum root_link_news news = root_link_tend(link, &s->guardian.socket, is_wanted, now, why, sizeof(why));
    if (news == ROOT_LINK_GAVE_UP) {
        fail_waiting(s, NULL, why);
        drain_link_deinit(&s->drain);
    }
    if (news != ROOT_LINK_CONNECTED) {
        return;
    }

    struct epoll_event event = {.events = EPOLLIN, .data.ptr = &guardian_mark};
    if (epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, s->guardian.socket, &event) != 0) {
        link->failure = errno;
        stop_guardian(s);
    }
}

static void sent(struct supervisor *s, struct run *run)
{
    run_list_remove(&s->waiting, run);
    run->state = RUN_SPAWNING;
    s->unanswered++;
    s->sent_ns = s->unanswered == GUARDIAN_WINDOW ? now_ns(s) : 0;
    run_list_append(&s->running, run);
}

/* 0: the run needs no further work here. Otherwise an errno: the run cannot start. */
static int send_spawn(struct supervisor *s, struct run *run, struct spawn_files *files)
{
    int failed = spawn_files_open(files, run);

    if (failed != 0) {
        return failed;
    }
    if (guardian_send_spawn(&s->guardian, run->token, run->job.spec, run->job.spec_size, files->fds, files->count) ==
        0) {
        sent(s, run);
        return 0;
    }
    /* EAGAIN: try later. Other errors: the guardian has gone, the socket's event reports it, and the next guardian gets
     * the run. */
    s->send_blocked = true;
    close_pipe(s, &run->pipes[0]);
    close_pipe(s, &run->pipes[1]);
    return 0;
}

static void spawn(struct supervisor *s, struct run *run)
{
    struct chronos_error err = {.struct_size = sizeof(err)};
    struct spawn_files files;

    if (!ensure_guardian(s, &err)) {
        finish_with(s, run, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_BY_OUTCOME, err.msg);
        return;
    }
    int failed = send_spawn(s, run, &files);
    spawn_files_close(&files);
    if (failed != 0) {
        (void)plugin_error(&err, CHRONOS_IO, failed, "cannot create the pipes of a process");
        finish_with(s, run, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_BY_OUTCOME, err.msg);
    }
}

static bool waits_for_window(const struct supervisor *s)
{
    return s->waiting.first != NULL && s->unanswered >= GUARDIAN_WINDOW;
}

static void spawn_waiting(struct supervisor *s)
{
    /* The guardian reports a spawn after its exec, which never comes if the directory is on a hung mount. */
    if (waits_for_window(s) && now_ns(s) - s->sent_ns >= (int64_t)STUCK_MS * 1000000) {
        s->unanswered = 0;
    }
    while (s->waiting.first != NULL && s->unanswered < GUARDIAN_WINDOW && !s->send_blocked) {
        spawn(s, s->waiting.first);
    }
}

static void flush_drain(struct supervisor *s)
{
    struct chronos_error err = {.struct_size = sizeof(err)};

    if (s->drain.count > 0 && (s->drain.socket >= 0 || ensure_guardian(s, &err))) {
        drain_link_flush(&s->drain, &s->guardian, false);
    }
}

/* ---- Cancelling ---- */

static void send_signal(struct supervisor *s, struct run *run)
{
    struct guardian_request request = {
        .token = run->token,
        .kind = run->cancel_reason == CHRONOS_CANCEL_TIMEOUT ? GUARDIAN_SIGNAL_HUNG : GUARDIAN_SIGNAL,
        .signal = (uint32_t)run->pending_signal};
    int failed = guardian_send(&s->guardian, &request, NULL, 0);

    if (failed == EAGAIN) {
        s->send_blocked = true; /* the signal stays pending */
        return;
    }
    run_list_remove(list_of(s, run), run);
    run->pending_signal = 0; /* after another error the guardian and its runs have gone */
    run_list_append(list_of(s, run), run);
}

static void cancel_run(struct supervisor *s, struct run *run, int32_t reason, uint64_t grace_ms)
{
    int64_t kill_at = now_ns(s) + (int64_t)(grace_ms > 86400000 ? 86400000 : grace_ms) * 1000000;

    if (run->state == RUN_WAITING) {
        finish_with(s, run, CHRONOS_OUTCOME_CANCELLED, CHRONOS_RETRY_BY_OUTCOME, "cancelled before it started");
        return;
    }
    if (run->state == RUN_LINGERING || (run->cancel_reason != 0 && run->deadline_ns == 0)) {
        return; /* the run has ended, or SIGKILL is pending */
    }
    if (run->cancel_reason != 0) { /* a repeated cancellation, perhaps with less grace */
        run->deadline_ns = kill_at < run->deadline_ns ? kill_at : run->deadline_ns;
        return;
    }
    run_list_remove(list_of(s, run), run);
    run->cancel_reason = reason != 0 ? reason : -1;
    run->was_cancelled_before_exec = run->state == RUN_SPAWNING;
    run->pending_signal = grace_ms == 0 ? SIGKILL : run->job.kill_signal;
    run->deadline_ns = grace_ms == 0 ? 0 : kill_at;
    run_list_append(list_of(s, run), run);
    send_signal(s, run);
}

static void check_deadline(struct supervisor *s, struct run *run, int64_t now)
{
    if (run->deadline_ns != 0 && run->deadline_ns <= now) {
        if (run->state == RUN_LINGERING) {
            drain_pipe(s, &run->pipes[0]);
            drain_pipe(s, &run->pipes[1]);
            finish_exited(s, run);
            return;
        }
        run->pending_signal = SIGKILL; /* the grace period has ended */
        run->deadline_ns = 0;
    }
    if (run->pending_signal != 0) {
        send_signal(s, run);
    }
}

static void check_deadlines(struct supervisor *s)
{
    int64_t now = s->timed.first == NULL ? 0 : now_ns(s);

    for (struct run *run = s->timed.first, *next; run != NULL; run = next) {
        next = run->next;
        check_deadline(s, run, now);
    }
}

/* ---- The thread ---- */

static int wait_ms(const struct supervisor *s)
{
    int64_t earliest = INT64_MAX;

    const bool awaits_guardian = waits_for_window(s) || s->guardian.root.wanted_ns != 0;
    if (s->send_blocked || s->drain.count > 0 || awaits_guardian) {
        return RETRY_MS;
    }
    for (const struct run *run = s->timed.first; run != NULL; run = run->next) {
        if (run->deadline_ns != 0 && run->deadline_ns < earliest) {
            earliest = run->deadline_ns;
        }
    }
    if (earliest == INT64_MAX) {
        return is_root(s) && s->guardian.socket >= 0 ? IDLE_CHECK_MS : -1;
    }
    int64_t left = (earliest - now_ns(s) + 999999) / 1000000;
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
        cancel_run(s, cancelled, reason, grace_ms);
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
        guardian_ready(s);
    } else {
        pipe_ready(s, mark);
    }
}

/* The host destroys an instance when it has completed or given up every run: these are the latter. */
static void end_all(struct supervisor *s)
{
    struct run_list *lists[] = {&s->waiting, &s->running, &s->timed};

    for (struct run *run = s->timed.first, *next; run != NULL; run = next) {
        next = run->next;
        if (run->state == RUN_LINGERING) {
            finish_exited(s, run);
        }
    }
    drain_link_flush(&s->drain, &s->guardian, true);
    stop_guardian(s);
    drain_link_deinit(&s->drain);
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        while (lists[i]->first != NULL) {
            finish_with(s, lists[i]->first, CHRONOS_OUTCOME_LOST, CHRONOS_RETRY_BY_OUTCOME,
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
        check_deadlines(s);
        if (is_root(s)) {
            tend_root_guardian(s);
        }
        if (!is_root(s) || s->guardian.root.is_ready) {
            spawn_waiting(s);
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
    if (!is_root(s) && !ensure_guardian(s, err)) {
        return err->code;
    }
    int failed = plugin_thread_start(&s->thread, thread_main, s);
    if (failed != 0) {
        stop_guardian(s);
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
