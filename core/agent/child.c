#include "agent/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <chronos/child_process.h>

#include "agent/sockets.h"

/* The child must not keep the keeper's lock, link or pipes open. */
static bool detach(int answer, pid_t keeper)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != keeper || dup2(answer, CHILD_ANSWER_FD) < 0)
        return false;
    (void)fcntl(CHILD_ANSWER_FD, F_SETFD, FD_CLOEXEC);
    child_close_from(CHILD_ANSWER_FD + 1, CHILD_CLOSE_NOW);
    return true;
}

pid_t child_start(int *ret_pipe)
{
    const pid_t own = getpid();
    int ends[2] = {-1, -1};
    const pid_t pid = pipe2(ends, O_CLOEXEC) == 0 && fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0 ? fork() : -1;
    const int cause = errno;
    if (pid == 0 && !detach(ends[1], own))
        _exit(1);
    if (pid == 0)
        return 0;
    fd_close(&ends[1]);
    if (pid < 0)
        fd_close(&ends[0]);
    *ret_pipe = ends[0];
    errno = cause;
    return pid;
}
