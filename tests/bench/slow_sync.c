/* Preloaded into a node: each sync takes at least SYNC_US microseconds, as on a volume in a cloud. */
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int sync_slowly(long call, int fd)
{
    const char *text = getenv("SYNC_US");
    struct timespec until;

    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    const long ns = until.tv_nsec + 1000 * (text != NULL ? atol(text) : 0);
    until = (struct timespec){.tv_sec = until.tv_sec + ns / 1000000000, .tv_nsec = ns % 1000000000};
    const int result = (int)syscall(call, fd);
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL) != 0) {
    }
    return result;
}

int fsync(int fd)
{
    return sync_slowly(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    return sync_slowly(SYS_fdatasync, fd);
}
