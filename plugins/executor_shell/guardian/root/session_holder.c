#include "session_holder.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <pam_session.h>

#include "../run_processes.h"
#include "run_record.h"

enum { NO_RESULT = -1, CHECK_MS = 20 /* the end of a grandchild causes no event */ };

/* Each side writes its member before it reads the other's, so one of them kills a command that is just starting. */
struct session_state {
    atomic_int cancel_signal; /* from the guardian; 0: none */
    atomic_int command;       /* from the holder; 0: not started */
    atomic_int status;        /* from the holder; a status of waitpid, or NO_RESULT */
};

/* ---- In the guardian ---- */

int session_holder_init(struct session_holder *holder, const char *run_name, const char *directory)
{
    struct session_state *state = mmap(NULL, sizeof(*state), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (state == MAP_FAILED) {
        return errno;
    }
    state->status = NO_RESULT;
    *holder = (struct session_holder){.state = state, .directory = directory, .is_alive = true};

    /* It begins with the run's name, so run_processes.c does not take its processes for strays. */
    char name[CGROUP_NAME_SIZE];
    (void)snprintf(name, sizeof(name), "%s-session", run_name);
    (void)run_cgroup_make(&holder->cgroup, name, NULL); /* on failure the holder stays in the guardian's cgroup */
    return 0;
}

void session_holder_detach(struct session_holder *holder)
{
    (void)madvise(holder->state, sizeof(*holder->state), MADV_DONTFORK);
    run_cgroup_close(&holder->cgroup);
}

void session_holder_deinit(struct session_holder *holder, pid_t pid, bool has_exited)
{
    if (holder->state == NULL) {
        return;
    }

    if (pid > 0 && !has_exited) {
        run_cgroup_signal(&holder->cgroup, pid, SIGKILL);
    }
    run_cgroup_end(&holder->cgroup, !has_exited);
    run_record_remove(holder->directory, holder->state->command);
    (void)munmap(holder->state, sizeof(*holder->state));
    *holder = (struct session_holder){.state = NULL};
}

void session_holder_cancel(const struct session_holder *holder, pid_t pid, int number)
{
    if (holder->state->cancel_signal != SIGKILL) {
        holder->state->cancel_signal = number;
    }
    (void)kill(pid, SIGCONT); /* somebody may have stopped it */
}

pid_t session_holder_command(const struct session_holder *holder)
{
    return holder->is_alive ? holder->state->command : 0;
}

bool session_holder_result(const struct session_holder *holder, int *ret_status)
{
    const int status = holder->state->status;
    if (status == NO_RESULT) {
        return false;
    }

    *ret_status = status;
    return true;
}

/* ---- In the holder ---- */

/* It finds processes that have left the run's cgroup by their parents, so it must come before ExecStopPost= kills
 * those. That program waits for the lock of GUARDIAN_CGROUPS_FD, which this process keeps until it exits. */
static void kill_command(const struct run_start *start, pid_t command)
{
    struct run_processes processes = {.mark = start->mark};

    process_table_expire();
    run_processes_signal(&processes, command, SIGKILL);
    run_processes_deinit(&processes);
    (void)kill(command, SIGKILL); /* even if the search has failed */
    run_cgroup_signal(start->cgroup, command, SIGKILL);
}

/* Reports the result of the command's first process, and leaves that process a zombie. False: it still runs. */
static bool report_result(struct session_state *state, pid_t command)
{
    siginfo_t info = {0};
    if (waitid(P_PID, (id_t)command, &info, WEXITED | WNOHANG | WNOWAIT) != 0) {
        return true; /* without a result, the guardian kills the run */
    }
    if (info.si_pid == 0) {
        return false;
    }

    state->status = info.si_code == CLD_EXITED ? W_EXITCODE(info.si_status, 0) : W_EXITCODE(0, info.si_status);
    return true;
}

/* Waits for the command's first process. After a cancellation it also waits for the others, which may need the session
 * to clean up. */
static void await_command(const struct run_start *start, pid_t command)
{
    const struct timespec pause = {.tv_nsec = CHECK_MS * 1000000L};
    struct session_state *state = start->holder->state;
    sigset_t child_signal;
    (void)sigemptyset(&child_signal);
    (void)sigaddset(&child_signal, SIGCHLD);

    for (bool is_orphan = false;;) {
        if (!is_orphan && getppid() != start->guardian) {
            is_orphan = true;
            kill_command(start, command);
        }

        if (!report_result(state, command)) {
            (void)sigwaitinfo(&child_signal, NULL);
            continue;
        }

        const bool is_cancelled = is_orphan || state->cancel_signal != 0;
        const bool has_cgroup = start->cgroup->name[0] != '\0';
        if (!is_cancelled || !has_cgroup) {
            return;
        }
        if (!run_cgroup_is_populated(start->cgroup)) {
            return;
        }
        (void)sigtimedwait(&child_signal, NULL, &pause);
    }
}

/* As fork. */
static pid_t fork_command(struct run_start *start)
{
    const pid_t holder = getpid();
    int outside = run_cgroup_reopen(start->cgroup);
    if (outside != 0) {
        run_child_tell(start, GUARDIAN_STAGE_CGROUP, outside);
    }

    /* The command must not be able to report its own end. */
    (void)madvise(start->holder->state, sizeof(*start->holder->state), MADV_DONTFORK);
    const pid_t command = run_cgroup_fork(start->cgroup, &outside);
    if (command != 0) {
        return command;
    }

    if (outside != 0) {
        run_child_tell(start, GUARDIAN_STAGE_CGROUP, outside);
    }
    (void)setsid(); /* as under cron, so that `kill -- -$$` works */
    run_record_write(start->holder->directory, start->mark);
    start->guardian = holder;

    /* If the holder dies, the guardian or --end-runs finds the other processes by their parents, so this one must stay.
     */
    start->death_signal = SIGSTOP;
    return 0;
}

void session_holder_fork(struct run_start *start)
{
    struct session_state *state = start->holder->state;
    (void)prctl(PR_SET_NAME, "chronos-session");
    (void)signal(SIGCHLD, SIG_DFL);         /* a module of PAM may have changed it */
    (void)prctl(PR_SET_PDEATHSIG, SIGCHLD); /* wakes await_command */

    /* A signal that came while PAM was working would never reach the command. */
    const int cancellation = getppid() != start->guardian ? SIGKILL : state->cancel_signal;
    if (cancellation != 0) {
        state->status = W_EXITCODE(0, cancellation);
        pam_session_close();
        _exit(0);
    }

    const pid_t command = fork_command(start);
    if (command < 0) {
        const int failed = errno;
        pam_session_close();
        run_child_fail(start, GUARDIAN_STAGE_FORK, failed);
    }
    if (command == 0) {
        return;
    }

    state->command = command;
    if (state->cancel_signal == SIGKILL) {
        kill_command(start, command);
    }
    for (size_t i = 0; i < start->fd_count; i++) {
        (void)close(start->fds[i]);
    }
    (void)close(start->exec_fd);
    run_cgroup_close(start->cgroup);

    await_command(start, command);
    pam_session_close();
    (void)waitpid(command, NULL, 0); /* the guardian gets the command's usage with that of this process */
    _exit(0);
}
