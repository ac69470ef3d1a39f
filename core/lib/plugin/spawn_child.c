/* After the fork only async-signal-safe functions are allowed, because other threads may have held locks. */
#include "lib/plugin/spawn_child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chronos/child_process.h>

#include "lib/base/process/start.h"

enum { MS_PER_SECOND = 1000, FIRST_OTHER_FD = 3, EXIT_NOT_STARTED = 127 };

struct failure {
    enum spawn_stage stage;
    int sys_errno;
};

static _Noreturn void fail(int report_fd, enum spawn_stage stage, int sys_errno)
{
    const struct failure failure = {stage, sys_errno};
    ssize_t written = write(report_fd, &failure, sizeof failure);
    (void)written; /* if this fails, the exit code must do */
    _exit(EXIT_NOT_STARTED);
}

/* SIGXCPU at the soft limit of processor time tells why the program ended; SIGKILL follows a second later. */
static int limit(int resource, uint64_t value, uint64_t above)
{
    struct rlimit now, wanted = {.rlim_cur = value, .rlim_max = value + above};
    if (value == 0)
        return 0;
    if (getrlimit(resource, &now) == 0 && wanted.rlim_max > now.rlim_max)
        wanted.rlim_max = now.rlim_max;
    return setrlimit(resource, &wanted) == 0 ? 0 : errno;
}

static void set_limits(const struct spawn_start *start, int report_fd)
{
    /* Not RLIMIT_AS, because interpreters reserve far more addresses than they use. */
    int failed = limit(RLIMIT_DATA, start->memory_max, 0);
    if (failed == 0)
        failed = limit(RLIMIT_CPU, (start->cpu_ms_max + MS_PER_SECOND - 1) / MS_PER_SECOND, 1);
    if (failed == 0)
        failed = limit(RLIMIT_NOFILE, start->open_files_max, 0);
    errno = 0;
    if (failed == 0 && start->nice != 0 && nice(start->nice) == -1)
        failed = errno; /* -1 may also be the new value */
    if (failed != 0)
        fail(report_fd, SPAWN_LIMITS, failed);
}

static _Noreturn void run_child(const struct spawn_start *start, pid_t parent, int report_fd)
{
    (void)setpgid(0, 0); /* parent and child both call it, because either may run first */
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) /* it died before the line above */
        _exit(EXIT_NOT_STARTED);
    (void)prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
    for (int fd = 0; fd < FIRST_OTHER_FD; fd++)
        if (dup2(start->fds[fd], fd) < 0)
            fail(report_fd, SPAWN_FORK, errno);
    process_start_restore();
    child_close_from(FIRST_OTHER_FD, CHILD_CLOSE_AT_EXEC); /* libraries may have opened files without O_CLOEXEC */
    set_limits(start, report_fd);
    if (chdir(start->directory) != 0)
        fail(report_fd, SPAWN_DIRECTORY, errno);
    (void)execve(start->path, start->arguments, start->environment);
    fail(report_fd, SPAWN_EXEC, errno);
}

int spawn_child(const struct spawn_start *start, pid_t *ret_pid, enum spawn_stage *ret_stage)
{
    struct failure failure = {.stage = SPAWN_FORK};
    const pid_t parent = getpid();
    int report[2];
    if (pipe2(report, O_CLOEXEC) != 0) {
        *ret_stage = SPAWN_FORK;
        return errno;
    }
    int ignored; /* outside the cgroup, the process group must do */
    pid_t pid = child_fork_into(start->cgroup, &ignored);
    if (pid == 0)
        run_child(start, parent, report[1]);
    failure.sys_errno = pid < 0 ? errno : 0;
    (void)close(report[1]);
    if (pid > 0) {
        (void)setpgid(pid, pid); /* fails once the program runs: then the child has done it */
        ssize_t size;
        do /* the end of the file: execve() has closed the other end */
            size = read(report[0], &failure, sizeof failure);
        while (size < 0 && errno == EINTR);
        if (size > 0)
            (void)waitpid(pid, NULL, 0);
    }
    (void)close(report[0]);
    *ret_pid = pid;
    *ret_stage = failure.stage;
    return failure.sys_errno;
}
