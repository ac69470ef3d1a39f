#include "shared_child.h"

#include <errno.h>
#include <linux/sched.h>
#include <sched.h>
#include <signal.h>
#include <stdalign.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define IS_SANITIZED 1 /* sanitizers describe the memory of one process */
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define IS_SANITIZED 1
#endif
#endif

#if defined(__x86_64__) && defined(SYS_clone3) && defined(CLONE_INTO_CGROUP) && !defined(IS_SANITIZED)

enum { STACK_SIZE = 64 * 1024 };

/* A function of libc cannot do this: the child would return from it on the parent's stack, and clone() takes no
 * cgroup. */
static long clone_and_call(const struct clone_args *args, void (*child)(void *arg), void *arg)
{
    long result = SYS_clone3;

    __asm__ volatile("syscall\n\t"
                     "test %%rax, %%rax\n\t"
                     "jnz 1f\n\t"
                     "mov %[arg], %%rdi\n\t"
                     "call *%[child]\n\t"
                     "hlt\n"
                     "1:"
                     : "+a"(result)
                     : "D"(args), "S"(sizeof(*args)), [child] "r"(child), [arg] "r"(arg)
                     : "rcx", "r11", "cc", "memory");
    return result;
}

pid_t shared_child_start(int cgroup, void (*child)(void *arg), void *arg)
{
    alignas(16) char stack[STACK_SIZE];
    struct clone_args args = {.flags = CLONE_VM | CLONE_VFORK,
                              .exit_signal = SIGCHLD,
                              .stack = (uint64_t)(uintptr_t)stack,
                              .stack_size = sizeof(stack)};

    if (cgroup >= 0) {
        args.flags |= CLONE_INTO_CGROUP;
        args.cgroup = (uint64_t)cgroup;
    }
    long result = clone_and_call(&args, child, arg);
    if (result < 0) {
        errno = (int)-result;
        return -1;
    }
    return (pid_t)result;
}

#else

pid_t shared_child_start(int cgroup, void (*child)(void *arg), void *arg)
{
    (void)cgroup;
    (void)child;
    (void)arg;
    errno = ENOSYS;
    return -1;
}

#endif
