/* Starts a supervisor: a grandchild of the keeper, in a session and a cgroup of its own. */
#include <errno.h>
#include <fcntl.h>
#include <linux/sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/supervisor/cgroup.h"
#include "agent/supervisor/supervise.h"
#include "lib/base/logging.h"
#include "lib/base/process/start.h"

enum { FIRST_FILE = 3, FILE_COUNT = 3 };

/* The C library does not know a child of clone3, so that child only calls fork(). */
static pid_t fork_into(int cgroup)
{
#if defined(SYS_clone3) && defined(CLONE_INTO_CGROUP) && !defined(__SANITIZE_THREAD__)
    struct clone_args args = {.flags = CLONE_INTO_CGROUP, .exit_signal = SIGCHLD, .cgroup = (uint64_t)cgroup};
    const long cloned = cgroup >= 0 ? syscall(SYS_clone3, &args, sizeof args) : -1;
    if (cloned >= 0)
        return (pid_t)cloned;
#endif
    const pid_t pid = fork();
    if (pid == 0 && cgroup >= 0)
        cgroup_enter(cgroup);
    return pid;
}

static void close_from(int first)
{
#ifdef SYS_close_range
    if (syscall(SYS_close_range, first, ~0U, 0) == 0)
        return;
#endif
    for (long fd = first, end = sysconf(_SC_OPEN_MAX); fd < end; fd++)
        (void)close((int)fd);
}

/* Keeps standard error and the files of the slot. False: no descriptors are left. */
static bool leave_descriptors(struct slot_files *files)
{
    int *const kept[FILE_COUNT] = {&files->result, &files->output, &files->control};
    for (int i = 0; i < FILE_COUNT; i++)
        if ((*kept[i] = fcntl(*kept[i], F_DUPFD_CLOEXEC, FIRST_FILE + FILE_COUNT)) < 0)
            return false;
    const int null = open("/dev/null", O_RDWR);
    if (null < 0 || dup2(null, STDIN_FILENO) < 0 || dup2(null, STDOUT_FILENO) < 0)
        return false;
    for (int i = 0; i < FILE_COUNT; i++)
        if ((*kept[i] = dup3(*kept[i], FIRST_FILE + i, O_CLOEXEC)) < 0)
            return false;
    close_from(FIRST_FILE + FILE_COUNT);
    return true;
}

/* Jobs get none of the keeper's signal handling, and its first limit of open files. */
static void reset_process(const struct supervisor_host *host)
{
    struct rlimit limit = {0};
    (void)getrlimit(RLIMIT_NOFILE, &limit); /* cannot fail */
    const uint64_t recorded = process_start_get()->open_files;
    process_start_set(
        &(struct process_start){.umask = host->umask, .open_files = recorded > 0 ? recorded : limit.rlim_cur});
    process_start_restore();
    (void)prctl(PR_SET_NAME, host->replaces_cron ? "chronos-line" : "chronos-run"); /* for end-runs */
    (void)prctl(PR_SET_DUMPABLE, 0);                            /* it has secrets, and may run as the user of jobs */
    log_setup(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, STDERR_FILENO); /* executors describe their setup at each start */
}

/* All that can fail happens before the second fork, so that the exit code says whether a supervisor runs. */
static _Noreturn void run_child(struct supervision *supervision)
{
    if (!leave_descriptors(&supervision->files) || chdir("/") != 0 || setsid() < 0)
        _exit(errno);
    const pid_t pid = fork();
    if (pid != 0)
        _exit(pid < 0 ? errno : 0);
    reset_process(supervision->host);
    supervise(supervision);
    _exit(0);
}

/* Returns an errno. */
static int spawn(struct supervision *supervision, int cgroup)
{
    sigset_t all, before;
    int status = 0;
    (void)sigfillset(&all);
    (void)sigprocmask(SIG_SETMASK, &all, &before); /* the keeper's handlers must not run in the child */
    const pid_t pid = fork_into(cgroup);
    if (pid == 0)
        run_child(supervision);
    const int cause = pid < 0 ? errno : waitpid(pid, &status, 0) == pid && WIFEXITED(status) ? WEXITSTATUS(status) : 0;
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    return cause;
}

enum status supervisor_start(struct supervisor_slot slot, const struct supervisor_host *host,
                             const struct run_assignment *assignment, int64_t lease_until_ms, int *ret_watch,
                             struct error *err)
{
    struct supervision supervision = {.host = host, .assignment = assignment, .lease_until_ms = lease_until_ms};
    enum status status = slot_open(slot, &supervision.files, err);
    if (status != STATUS_OK)
        return status;
    const int cgroup = cgroup_open_slot(host->cgroup, slot.number);
    const int watch = supervisor_watch(slot);
    const int cause = watch < 0 ? errno : spawn(&supervision, cgroup);
    slot_close(&supervision.files);
    if (cgroup >= 0)
        (void)close(cgroup);
    if (cause != 0) {
        if (watch >= 0)
            (void)close(watch);
        return error_set_errno(err, STATUS_IO, cause, "cannot start a supervisor");
    }
    *ret_watch = watch;
    return STATUS_OK;
}
