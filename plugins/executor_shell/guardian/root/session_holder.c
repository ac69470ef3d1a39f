/* The root parent of a command, which holds its PAM session. The guardian takes this process for the run's first one.
 * All its signals stay blocked, so a cancellation ends the command first, and the session after it. */
#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <pam_session.h>

#include "../run_processes.h"
#include "root.h"

/* A signal that came while PAM was working would never reach the command. */
static int find_cancellation(void)
{
    sigset_t pending;
    (void)sigpending(&pending);

    for (int number = 1; number < SIGRTMIN; number++) {
        if (root_accepts_signal((uint32_t)number) && sigismember(&pending, number) == 1) {
            return number;
        }
    }
    return 0;
}

/* It finds processes that have left the run's cgroup by their parents, so it must come before ExecStopPost= kills
 * those. That program waits for the lock of GUARDIAN_CGROUPS_FD. */
static void kill_command(pid_t command)
{
    struct run_processes processes = {0};

    process_table_expire();
    run_processes_signal(&processes, command, SIGKILL);
    run_processes_deinit(&processes);
    (void)kill(command, SIGKILL); /* even if the search has failed */
}

/* Returns the status of waitpid. */
static int await_command(pid_t command, pid_t guardian)
{
    sigset_t child_signal;
    (void)sigemptyset(&child_signal);
    (void)sigaddset(&child_signal, SIGCHLD);

    for (;;) {
        if (getppid() != guardian) {
            kill_command(command);
        }

        int status = 0;
        const pid_t ended = waitpid(command, &status, WNOHANG);
        if (ended != 0) {
            return ended == command ? status : SIGKILL; /* an unknown result is no success */
        }
        (void)sigwaitinfo(&child_signal, NULL);
    }
}

static _Noreturn void end_by_signal(int number)
{
    sigset_t only;
    (void)sigemptyset(&only);
    (void)sigaddset(&only, number);

    (void)prctl(PR_SET_DUMPABLE, 0); /* only the command may leave a core dump */
    (void)signal(number, SIG_DFL);
    (void)sigprocmask(SIG_UNBLOCK, &only, NULL);
    (void)kill(getpid(), number);
    _exit(128 + number);
}

void session_holder_fork(struct run_start *start)
{
    (void)prctl(PR_SET_NAME, "chronos-session");
    (void)signal(SIGCHLD, SIG_DFL);         /* a module of PAM may have changed it */
    (void)prctl(PR_SET_PDEATHSIG, SIGCHLD); /* wakes await_command */

    const int cancellation = getppid() != start->guardian ? SIGKILL : find_cancellation();
    if (cancellation != 0) {
        pam_session_close();
        end_by_signal(cancellation);
    }

    const pid_t holder = getpid();
    const pid_t command = fork();
    if (command < 0) {
        const int failed = errno;
        pam_session_close();
        run_child_fail(start, GUARDIAN_STAGE_FORK, failed);
    }
    if (command == 0) {
        (void)setsid(); /* as under cron, so that `kill -- -$$` works */
        start->guardian = holder;
        return;
    }

    for (size_t i = 0; i < start->fd_count; i++) {
        (void)close(start->fds[i]);
    }
    (void)close(start->exec_fd);

    const int status = await_command(command, start->guardian);
    (void)close(GUARDIAN_CGROUPS_FD);
    pam_session_close();
    if (WIFSIGNALED(status)) {
        end_by_signal(WTERMSIG(status));
    }
    _exit(WEXITSTATUS(status));
}
