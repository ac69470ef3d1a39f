/* Preloaded into an agent under test, to simulate a reboot: the boot id comes from the file that CHRONOS_TEST_BOOT_ID
 * names. */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int open(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    const int mode = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(arguments, int) : 0;
    va_end(arguments);
    const char *other = strcmp(path, "/proc/sys/kernel/random/boot_id") == 0 ? getenv("CHRONOS_TEST_BOOT_ID") : NULL;
    return (int)syscall(SYS_openat, AT_FDCWD, other != NULL ? other : path, flags | O_LARGEFILE, mode);
}

int open64(const char *path, int flags, ...) __attribute__((alias("open")));
