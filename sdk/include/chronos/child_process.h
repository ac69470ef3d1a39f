/* For plugins, not part of the ABI: starts a child in a cgroup, and drops inherited descriptors. Needs _GNU_SOURCE.
 *
 * All functions are safe between fork and exec. Each has a second way, because old kernels and seccomp filters (such as
 * RestrictNamespaces= of systemd) refuse clone3 and close_range. */
#ifndef CHRONOS_CHILD_PROCESS_H
#define CHRONOS_CHILD_PROCESS_H

#include <errno.h>
#include <fcntl.h>
#include <linux/sched.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Moves this process into the cgroup whose directory is open as `cgroup`. Returns 0 or an errno. */
static inline int child_enter_cgroup(int cgroup)
{
    const int fd = openat(cgroup, "cgroup.procs", O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return errno;

    const int failed = write(fd, "0", 1) < 0 ? errno : 0;
    (void)close(fd);
    return failed;
}

/* Works as fork(), but the child is in `cgroup`, unless that is -1. In the child, *ret_failed is the errno that has
 * kept it out, or 0. The C library may not know of the child, so the child may only make system calls and fork(). */
static inline pid_t child_fork_into(int cgroup, int *ret_failed)
{
    *ret_failed = 0;
#if defined(SYS_clone3) && defined(CLONE_INTO_CGROUP) && !defined(__SANITIZE_THREAD__) /* TSan's locks need fork() */
    /* Moving a process later waits for all CPUs, which takes milliseconds. */
    if (cgroup >= 0) {
        struct clone_args args;
        memset(&args, 0, sizeof args);
        args.flags = CLONE_INTO_CGROUP;
        args.exit_signal = SIGCHLD;
        args.cgroup = (uint64_t)cgroup;

        const pid_t cloned = (pid_t)syscall(SYS_clone3, &args, sizeof args);
        if (cloned >= 0 || errno == EAGAIN || errno == ENOMEM)
            return cloned;
    }
#endif

    const pid_t pid = fork();
    if (pid == 0 && cgroup >= 0)
        *ret_failed = child_enter_cgroup(cgroup);
    return pid;
}

/* The values are the flags of close_range(2). */
enum child_close { CHILD_CLOSE_NOW = 0, CHILD_CLOSE_AT_EXEC = 4 };

/* Closes `first` and all higher descriptors. Before Linux 5.11, it may reach only those below the process's limit. */
static inline void child_close_from(int first, enum child_close when)
{
#ifdef SYS_close_range
    if (syscall(SYS_close_range, (unsigned)first, ~0U, (unsigned)when) == 0)
        return;
#endif

    const long most = 1L << 20; /* A container can have a limit of 2^30, and that loop would take minutes. */
    const long limit = sysconf(_SC_OPEN_MAX);
    for (int fd = first; fd < limit && fd < most; fd++) {
        if (when == CHILD_CLOSE_NOW)
            (void)close(fd);
        else
            (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
    }
}

#endif
