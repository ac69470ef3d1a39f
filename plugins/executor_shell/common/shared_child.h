/* Starts a child that uses the memory of this process until it executes its program, like vfork(). That saves a copy of
 * the page tables, which costs as much as the rest of the start. */
#ifndef EXECUTOR_SHELL_SHARED_CHILD_H
#define EXECUTOR_SHELL_SHARED_CHILD_H

#include <sys/types.h>

/* `child` runs in the new process, on a stack of its own, and must end in an exec or _exit. What it writes to memory
 * stays. This thread waits until then, and cannot even handle signals. `cgroup`: a directory, or -1. -1 with errno on
 * failure; ENOSYS: use fork(). */
pid_t shared_child_start(int cgroup, void (*child)(void *arg), void *arg);

#endif
