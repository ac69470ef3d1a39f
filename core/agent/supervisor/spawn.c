/* Starts a supervisor: a new process image (agent/image.h) that is no child of the keeper, in a session and a cgroup of
 * its own. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chronos/child_process.h>

#include "agent/image.h"
#include "agent/supervisor/cgroup.h"
#include "agent/supervisor/order.h"
#include "agent/supervisor/supervise.h"
#include "lib/base/fd.h"
#include "lib/base/logging.h"
#include "lib/base/process/start.h"
#include "lib/base/system_clock.h"

enum { FIRST_FILE = 3, FILE_COUNT = 4, LOADED_FD = FIRST_FILE + FILE_COUNT + 1, LOAD_TRIES = 50, LOAD_PAUSE_MS = 1000 };

/* Keeps standard error and the files of the slot. False: no descriptors are left. */
static bool leave_descriptors(struct slot_files *files)
{
    int *const kept[FILE_COUNT] = {&files->result, &files->output, &files->control, &files->recent};
    for (int i = 0; i < FILE_COUNT; i++)
        if ((*kept[i] = fcntl(*kept[i], F_DUPFD_CLOEXEC, FIRST_FILE + FILE_COUNT)) < 0)
            return false;
    const int null = open("/dev/null", O_RDWR);
    if (null < 0 || dup2(null, STDIN_FILENO) < 0 || dup2(null, STDOUT_FILENO) < 0)
        return false;
    for (int i = 0; i < FILE_COUNT; i++)
        if ((*kept[i] = dup2(*kept[i], FIRST_FILE + i)) < 0)
            return false;
    child_close_from(FIRST_FILE + FILE_COUNT, CHILD_CLOSE_NOW);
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

_Noreturn void supervisor_main(void)
{
    static struct buffer order = {.limit = SUPERVISION_SIZE_MAX};
    if (!image_read_order(&order))
        _exit(1);
    const struct supervision *supervision = supervision_decode(buffer_bytes(&order));
    if (supervision == NULL)
        _exit(1);

    for (int i = 0; i < FILE_COUNT; i++)
        (void)fcntl(FIRST_FILE + i, F_SETFD, FD_CLOEXEC);
    reset_process(supervision->host);

    /* Without this byte the parent tries again, so nothing may start before it is written. */
    if (!fd_write_all(LOADED_FD, (struct bytes){"y", 1}))
        _exit(1);
    (void)close(LOADED_FD);

    supervise(supervision);
    _exit(0);
}

/* False: the new image has certainly started nothing. */
static bool try_to_load(struct bytes order)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return false;

    const pid_t pid = fork();
    if (pid == 0) {
        (void)dup2(ends[1], LOADED_FD);
        (void)fcntl(LOADED_FD, F_SETFD, 0);
        image_execute(SUPERVISOR_ROLE, order);
        _exit(1);
    }
    (void)close(ends[1]);

    char byte;
    const bool has_failed = fd_read_full(ends[0], &byte, 1) == 0;
    (void)close(ends[0]);
    if (has_failed && pid > 0)
        (void)waitpid(pid, NULL, 0);
    return !has_failed;
}

/* A package manager may remove a library of the agent some seconds before it unpacks the successor. */
static void load_supervisor(const struct supervision *supervision)
{
    static struct buffer order = {.limit = SUPERVISION_SIZE_MAX};
    reset_process(supervision->host);
    supervision_encode(supervision, &order);

    for (int tries = 0; tries < LOAD_TRIES && order.failed == STATUS_OK; tries++) {
        if (try_to_load(buffer_bytes(&order)))
            return;
        (void)clock_poll(NULL, 0, LOAD_PAUSE_MS);
    }
}

/* All that can fail happens before the second fork, so that the exit code says whether a supervisor runs. */
static _Noreturn void run_child(struct supervision *supervision)
{
    if (!leave_descriptors(&supervision->files) || chdir("/") != 0 || setsid() < 0)
        _exit(errno);
    const pid_t pid = fork();
    if (pid != 0)
        _exit(pid < 0 ? errno : 0);
    load_supervisor(supervision);
    _exit(0);
}

/* Returns an errno. */
static int spawn(struct supervision *supervision, int cgroup)
{
    sigset_t all, before;
    int status = 0;
    (void)sigfillset(&all);
    (void)sigprocmask(SIG_SETMASK, &all, &before); /* the keeper's handlers must not run in the child */
    int ignored;                                   /* a child that cannot enter the cgroup stays where it is */
    const pid_t pid = child_fork_into(cgroup, &ignored);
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
