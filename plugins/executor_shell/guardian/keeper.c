#include "guardian.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <chronos/child_process.h>

#include "../common/capabilities.h"
#include "../common/descriptors.h"
#include "../common/guardian_protocol.h"
#include "../common/keeper_protocol.h"
#include "process_title.h"

enum { KEEPER_FD = 3 };

/* ---- Requests ---- */

/* Runs in the child. Gives the guardian's descriptors their numbers; the guardian closes all others. */
static _Noreturn void become_guardian(const struct run_users *users, const int *fds, size_t fd_count)
{
    int socket = fcntl(fds[0], F_DUPFD, GUARDIAN_CGROUPS_FD + 1);
    int folder = fd_count > 1 ? fcntl(fds[1], F_DUPFD, GUARDIAN_CGROUPS_FD + 1) : STDIN_FILENO;

    if (socket < 0 || folder < 0 || dup2(socket, GUARDIAN_FD) < 0 || dup2(folder, GUARDIAN_CGROUPS_FD) < 0) {
        _exit(1);
    }
    (void)signal(SIGCHLD, SIG_DFL); /* cannot fail for this signal */
    process_title_set("guardian");
    guardian_run(users);
}

static void refuse(int socket, int sys_errno)
{
    struct guardian_report report = {.kind = GUARDIAN_READY, .sys_errno = sys_errno};

    /* If it fails, the socket closes, which the plugin notices. */
    (void)send(socket, &report, sizeof(report), MSG_NOSIGNAL | MSG_DONTWAIT);
}

static void start_guardian(const struct run_users *users, const struct keeper_request *request, const int *fds,
                           size_t fd_count)
{
    if (fd_count == 0) {
        return;
    }
    if (strncmp(request->version, CHRONOS_VERSION, sizeof(request->version)) != 0) {
        refuse(fds[0], EPROTO);
        return;
    }
    pid_t pid = fork();
    if (pid == 0) {
        become_guardian(users, fds, fd_count);
    }
    if (pid < 0) {
        refuse(fds[0], errno);
    }
}

/* `name` NULL: the user of jobs that name none. */
static void kill_group_as(const struct run_users *users, const char *name, pid_t group)
{
    static struct jobs_user user;

    if (fork() == 0) {
        bool is_found = name == NULL || jobs_user_read(&user, name) == 0;
        _exit(is_found && jobs_user_become(name == NULL ? users->own : &user) == 0 && kill(-group, SIGKILL) == 0 ? 0
                                                                                                                 : 1);
    }
}

/* Sends the signal as the users of jobs, so that the daemon cannot use it to kill other processes. */
static void kill_group(const struct run_users *users, pid_t group)
{
    if (group <= 1) {
        return;
    }
    kill_group_as(users, NULL, group);
    for (char *const *name = users->allowed; *name != NULL; name++) {
        kill_group_as(users, *name, group);
    }
}

static _Noreturn void loop(const struct run_users *users)
{
    for (;;) {
        struct keeper_request request;
        int fds[DESCRIPTORS_MAX];
        size_t fd_count = 0;
        ssize_t got = descriptors_receive(KEEPER_FD, &request, sizeof(request), 0, fds, &fd_count);

        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got <= 0) { /* the daemon has gone */
            _exit(0);
        }
        if (got == (ssize_t)sizeof(request) && request.kind == KEEPER_GUARDIAN) {
            start_guardian(users, &request, fds, fd_count);
        } else if (got == (ssize_t)sizeof(request) && request.kind == KEEPER_KILL) {
            kill_group(users, request.group);
        }
        for (size_t i = 0; i < fd_count; i++) {
            (void)close(fds[i]);
        }
    }
}

/* ---- Start ---- */

/* Prepares signals for guardians: blocks them and ignores none, because jobs would inherit that.
 * Handlers stay, because exec removes them: glibc needs its own for signal 33 to change the user in a
 * process with threads, and TSan has a thread. */
void guardian_block_signals(void)
{
    static const unsigned long kernel_action[8]; /* SIG_DFL without flags, in the kernel's own layout */
    sigset_t all;

    (void)sigfillset(&all);
    (void)sigprocmask(SIG_SETMASK, &all, NULL);
    for (int number = 1; number <= 64; number++) { /* includes the two that glibc reserves */
        unsigned long action[8] = {0};
        if (syscall(SYS_rt_sigaction, number, NULL, action, (size_t)8) == 0 && action[0] == (unsigned long)SIG_IGN) {
            (void)syscall(SYS_rt_sigaction, number, kernel_action, NULL, (size_t)8);
        }
    }
}

/* Puts /dev/null on 0-2 and the socket on 3, and closes everything else. */
static bool place_descriptors(int socket)
{
    int null = open("/dev/null", O_RDWR);

    for (int fd = 0; fd < KEEPER_FD; fd++) {
        if (null < 0 || dup2(null, fd) < 0) {
            return false;
        }
    }
    if (dup2(socket, KEEPER_FD) < 0) {
        return false;
    }
    child_close_from(KEEPER_FD + 1, CHILD_CLOSE_NOW);
    return true;
}

static _Noreturn void keeper_main(const struct run_users *users, pid_t daemon, int socket)
{
    guardian_block_signals();
    (void)signal(SIGCHLD, SIG_IGN); /* the kernel reaps guardians */
    (void)setsid();                 /* Ctrl-C at the daemon's terminal must not reach the keeper */
    process_title_set("keeper");
    if (capabilities_keep() != 0 || prctl(PR_SET_DUMPABLE, 0) != 0 || !place_descriptors(socket) || chdir("/") != 0) {
        _exit(1);
    }
    /* PR_SET_PDEATHSIG is needed too, because a program that a plugin started may keep the socket open after the
     * daemon's end. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != daemon) {
        _exit(1);
    }
    loop(users);
}

int keeper_start(const struct run_users *users)
{
    int ends[2];
    pid_t daemon = getpid();

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        return -1;
    }
    int socket = fcntl(ends[1], F_DUPFD_CLOEXEC, KEEPER_FD + 1);
    int kept = fcntl(ends[0], F_DUPFD, KEEPER_FD); /* the daemon's end, which must stay open after its exec */
    pid_t pid = socket < 0 || kept < 0 ? -1 : fork();
    if (pid == 0) {
        keeper_main(users, daemon, socket);
    }
    int saved = errno;
    (void)close(ends[0]);
    (void)close(ends[1]);
    (void)close(socket);
    if (pid < 0) {
        (void)close(kept);
    }
    errno = saved;
    return pid < 0 ? -1 : kept;
}
