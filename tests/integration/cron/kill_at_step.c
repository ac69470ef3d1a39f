/* Preloaded into `chronos-agent run`: kills the keeper before a call that changes a file. In `chronos --config`, it
 * kills the node before a sync of its log, or with $KILL_AT_ANY_CALL before any of those calls.
 *
 * The file $KILL_AT holds the step: a number, which counts those calls since the file appeared, or the name of one.
 * The keeper renames it to $KILL_AT.done, with the name of the call appended. Its calls around the beginning of a
 * minute belong to runs, and do not count. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define EXPORTED __attribute__((visibility("default")))

static pid_t keeper;
static bool is_node, counts_any_call;
static char armed[512], done[520];
static long (*real_syscall)(long number, ...);

__attribute__((constructor)) static void begin(int argc, char **argv)
{
    void *address = dlsym(RTLD_NEXT, "syscall");
    memcpy(&real_syscall, &address, sizeof address);
    is_node = argc >= 2 && strcmp(argv[1], "--config") == 0;
    if (argc < 2 || (!is_node && strcmp(argv[1], "run") != 0) || getenv("KILL_AT") == NULL)
        return;
    keeper = getpid();
    counts_any_call = getenv("KILL_AT_ANY_CALL") != NULL;
    (void)snprintf(armed, sizeof armed, "%s", getenv("KILL_AT"));
    (void)snprintf(done, sizeof done, "%s.done", armed);
}

static void step(const char *name)
{
    static long count;
    char wanted[32] = "";
    const int cause = errno, second = (int)(time(NULL) % 60);
    const bool counts = is_node ? counts_any_call || strcmp(name, "fdatasync") == 0 : second >= 5 && second < 50;
    const int fd = getpid() == keeper && counts ? open(armed, O_RDWR | O_CLOEXEC) : -1;
    if (fd >= 0 && read(fd, wanted, sizeof wanted - 1) > 0 &&
        (strcmp(wanted, name) == 0 || strtol(wanted, NULL, 10) == ++count)) {
        (void)dprintf(fd, " %s", name);
        if (real_syscall(SYS_renameat2, AT_FDCWD, armed, AT_FDCWD, done, 0) == 0)
            (void)raise(SIGKILL);
    }
    if (fd >= 0)
        (void)close(fd);
    errno = cause;
}

EXPORTED int fsync(int fd)
{
    step("fsync");
    return (int)real_syscall(SYS_fsync, fd);
}

EXPORTED int fdatasync(int fd)
{
    step("fdatasync");
    return (int)real_syscall(SYS_fdatasync, fd);
}

EXPORTED int flock(int fd, int operation)
{
    step("flock");
    return (int)real_syscall(SYS_flock, fd, operation);
}

EXPORTED int fchown(int fd, uid_t user, gid_t group)
{
    step("fchown");
    return (int)real_syscall(SYS_fchown, fd, user, group);
}

EXPORTED int fchmod(int fd, mode_t mode)
{
    step("fchmod");
    return (int)real_syscall(SYS_fchmod, fd, mode);
}

EXPORTED int unlinkat(int folder, const char *name, int flags)
{
    step("unlinkat");
    return (int)real_syscall(SYS_unlinkat, folder, name, flags);
}

EXPORTED int rename(const char *from, const char *to)
{
    step("rename");
    return (int)real_syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
}

EXPORTED long syscall(long number, ...)
{
    long word[6];
    va_list list;
    va_start(list, number);
    for (int i = 0; i < 6; i++)
        word[i] = va_arg(list, long);
    va_end(list);
    if (number == SYS_renameat2)
        step("exchange");
    const long result = real_syscall(number, word[0], word[1], word[2], word[3], word[4], word[5]);
    if (number == SYS_renameat2)
        step("exchanged");
    return result;
}
