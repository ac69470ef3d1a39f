/* Applies the reports of the guardian to their runs, and handles its death. */
#include <stdio.h>
#include <string.h>

#include <chronos/plugin_log.h>

#include "../as_cron/as_cron_marks.h"
#include "supervisor_internal.h"

enum { LINGER_MS = 250 }; /* how long to wait for output of background children after the first process has ended */

static void report_refused(struct supervisor *s, struct run *run, const struct guardian_report *report)
{
    char message[MESSAGE_SIZE];
    struct chronos_result result = outcome_of_refusal(run, report, message);

    run_finish(s, run, &result);
}

static void report_exited(struct supervisor *s, struct run *run, const struct guardian_report *report)
{
    run->exit = *report;
    run_pipe_drain(s, &run->pipes[0]);
    run_pipe_drain(s, &run->pipes[1]);
    if (run_pipes_at_end(run)) {
        run_finish_exited(s, run);
        return;
    }
    /* A background child has the pipe open: wait a moment for its output, then continue without it. */
    run_list_remove(supervisor_list_of(s, run), run);
    run->state = RUN_LINGERING;
    run->pending_signal = 0;
    run->deadline_ns = supervisor_now_ns(s) + (int64_t)LINGER_MS * 1000000;
    run_list_append(&s->timed, run);
}

static void report_root_ready(struct supervisor *s, const struct guardian_report *report)
{
    s->guardian.pid = report->pid;
    s->guardian.root.is_ready = report->token == GUARDIAN_PROTOCOL;
    if (!s->guardian.root.is_ready) {
        run_fail_waiting(s, CAUSE_OTHER_VERSION,
                         "the command did not start, because Chronos was upgraded; restart the service");
        supervisor_stop_guardian(s);
        return;
    }
    guardian_send_guard_file(&s->guardian);
}

/* The guardian's first report. */
static void report_ready(struct supervisor *s, const struct guardian_report *report)
{
    if (supervisor_is_root(s)) {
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

static void report_started(struct supervisor *s, struct run *run, const struct guardian_report *report)
{

    if (s->claims != NULL) {
        s->claims->spawned(s->host, run->token);
    }
    run->state = RUN_RUNNING;
    run->pid = report->pid;
    run_pipe_watch(s, &run->pipes[0]);
    run_pipe_watch(s, &run->pipes[1]);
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

/* At once, because the system does not reuse a group's id within milliseconds. */
static void kill_groups(const struct supervisor *s, const struct run_list *runs)
{
    for (const struct run *run = runs->first; run != NULL; run = run->next) {
        if (run->state != RUN_LINGERING && run->pid > 0) {
            guardian_kill_group(&s->guardian, run->pid);
        }
    }
}

/* The guardian died, and by PR_SET_PDEATHSIG the run's first process too. The result of the run is unknown. */
static void lose_run(struct supervisor *s, struct run *run)
{
    if (run->state == RUN_LINGERING) {
        run_finish_exited(s, run);
        return;
    }
    run_finish_with(s, run, CHRONOS_OUTCOME_LOST, CHRONOS_RETRY_BY_OUTCOME,
                    "the guardian process of the shell executor ended");
}

static void lose_guardian(struct supervisor *s)
{
    if (supervisor_is_root(s) && !s->guardian.root.is_ready) { /* it has refused the connection, and has no runs */
        supervisor_stop_guardian(s);
        return;
    }
    plugin_log(s->host, CHRONOS_LOG_ERROR,
               "the guardian process %d ended; its runs are lost, the next run starts another", (int)s->guardian.pid);

    /* The processes end first, because the host may repeat a lost run at once. */
    kill_groups(s, &s->running);
    kill_groups(s, &s->timed);
    supervisor_stop_guardian(s);

    while (s->running.first != NULL) {
        lose_run(s, s->running.first);
    }
    while (s->timed.first != NULL) {
        lose_run(s, s->timed.first);
    }
    s->unanswered = 0;
    s->send_blocked = false;
}

void guardian_reports_take(struct supervisor *s)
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
