/* What Chronos uses and glibc 2.17 lacks. The build of the archives puts this before each file. */
#ifndef CHRONOS_OLD_GLIBC_MISSING_H
#define CHRONOS_OLD_GLIBC_MISSING_H

#include <linux/memfd.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SYS_clone3 __NR_clone3
#define SYS_close_range __NR_close_range
#define SYS_pidfd_open __NR_pidfd_open
#ifndef SYS_renameat2
#define SYS_renameat2 __NR_renameat2
#endif

static inline void explicit_bzero(void *memory, size_t size)
{
    memset(memory, 0, size);
    __asm__ volatile("" : : "r"(memory) : "memory"); /* the compiler must assume that this reads the zeros */
}

static inline ssize_t getrandom(void *out, size_t size, unsigned flags)
{
    return syscall(__NR_getrandom, out, size, flags);
}

static inline pid_t gettid(void)
{
    return (pid_t)syscall(__NR_gettid);
}

static inline int memfd_create(const char *name, unsigned flags)
{
    return (int)syscall(__NR_memfd_create, name, flags);
}

#endif
