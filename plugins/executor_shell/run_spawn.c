/* Sends waiting runs to the guardian, at most GUARDIAN_WINDOW at a time. */
#include <chronos/plugin_error.h>

#include "spawn_files.h"
#include "supervisor_internal.h"

enum { STUCK_MS = 200 }; /* timeout after which unanswered spawns leave the window */

static void sent(struct supervisor *s, struct run *run)
{
    run_list_remove(&s->waiting, run);
    run->state = RUN_SPAWNING;
    s->unanswered++;
    s->sent_ns = s->unanswered == GUARDIAN_WINDOW ? supervisor_now_ns(s) : 0;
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
    run_pipe_close(s, &run->pipes[0]);
    run_pipe_close(s, &run->pipes[1]);
    return 0;
}

static void spawn(struct supervisor *s, struct run *run)
{
    struct chronos_error err = {.struct_size = sizeof(err)};
    struct spawn_files files;

    if (!supervisor_ensure_guardian(s, &err)) {
        run_finish_with(s, run, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_BY_OUTCOME, err.msg);
        return;
    }
    int failed = send_spawn(s, run, &files);
    spawn_files_close(&files);
    if (failed != 0) {
        (void)plugin_error(&err, CHRONOS_IO, failed, "cannot create the pipes of a process");
        run_finish_with(s, run, CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_BY_OUTCOME, err.msg);
    }
}

bool run_spawn_waits_for_window(const struct supervisor *s)
{
    return s->waiting.first != NULL && s->unanswered >= GUARDIAN_WINDOW;
}

void run_spawn_waiting(struct supervisor *s)
{
    /* The guardian reports a spawn after its exec, which never comes if the directory is on a hung mount. */
    if (run_spawn_waits_for_window(s) && supervisor_now_ns(s) - s->sent_ns >= (int64_t)STUCK_MS * 1000000) {
        s->unanswered = 0;
    }
    while (s->waiting.first != NULL && s->unanswered < GUARDIAN_WINDOW && !s->send_blocked) {
        spawn(s, s->waiting.first);
    }
}
