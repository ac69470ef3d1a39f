#include "lib/base/process/start.h"

#include <limits.h>
#include <signal.h>
#include <stddef.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SIGNALS_MAX = 64 };

static struct process_start start;

static uint64_t bit_of(int number)
{
    return UINT64_C(1) << (number - 1);
}

void process_start_record(void)
{
    struct rlimit limit = {0};
    sigset_t blocked;
    start = (struct process_start){.umask = (uint32_t)umask(0)};
    (void)umask((mode_t)start.umask);
    (void)getrlimit(RLIMIT_NOFILE, &limit); /* cannot fail for this limit */
    start.open_files = limit.rlim_cur;
    (void)sigemptyset(&blocked);
    (void)sigprocmask(SIG_SETMASK, NULL, &blocked);
    for (int number = 1; number <= SIGNALS_MAX; number++) {
        struct sigaction action;
        if (sigaction(number, NULL, &action) != 0) /* fails for the two signals that the C library reserves */
            continue;
        start.ignored_signals |= action.sa_handler == SIG_IGN ? bit_of(number) : 0;
        start.blocked_signals |= sigismember(&blocked, number) == 1 ? bit_of(number) : 0;
    }
}

void process_start_set(const struct process_start *given)
{
    start = *given;
}

const struct process_start *process_start_get(void)
{
    return &start;
}

void process_start_restore(void)
{
    struct rlimit limit;
    sigset_t blocked;
    (void)umask((mode_t)start.umask);
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = start.open_files;
        (void)setrlimit(RLIMIT_NOFILE, &limit); /* always below the hard limit */
    }
    (void)sigemptyset(&blocked);
    for (int number = 1; number <= SIGNALS_MAX; number++) {
        if (number == SIGKILL || number == SIGSTOP)
            continue;
        (void)signal(number, (start.ignored_signals & bit_of(number)) != 0
                                 ? SIG_IGN
                                 : SIG_DFL); /* fails for signals that the C library reserves */
        if ((start.blocked_signals & bit_of(number)) != 0)
            (void)sigaddset(&blocked, number);
    }
    (void)sigprocmask(SIG_SETMASK, &blocked, NULL);
}

void process_start_again(char **argv)
{
    char path[PATH_MAX] = "";
    process_start_restore();

    /* The real path keeps the name of the process. It is gone if an upgrade has replaced the file. */
    if (readlink("/proc/self/exe", path, sizeof path - 1) > 0)
        (void)execv(path, argv);
    (void)execv("/proc/self/exe", argv);
}
