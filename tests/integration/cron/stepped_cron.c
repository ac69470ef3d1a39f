/* Preloaded into a real cron: its time() and sleep() follow the clock that the test steps (tests/clock/stepped.h).
 * While it sleeps, /run/cron-sleeps has its process id and the time at which it wakes. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define EXPORTED __attribute__((visibility("default")))

static int64_t now_ms(void)
{
    static int fd = -1;
    int64_t offsets_ms[2];
    struct timespec now;
    if (fd < 0)
        fd = open("/srv/clock", O_RDONLY | O_CLOEXEC);
    if (pread(fd, offsets_ms, sizeof offsets_ms, 0) != sizeof offsets_ms || clock_gettime(CLOCK_REALTIME, &now) != 0)
        abort();
    return now.tv_sec * INT64_C(1000) + now.tv_nsec / 1000000 + offsets_ms[0] + offsets_ms[1];
}

EXPORTED time_t time(time_t *ret)
{
    const time_t now = (time_t)(now_ms() / 1000);
    if (ret != NULL)
        *ret = now;
    return now;
}

EXPORTED unsigned sleep(unsigned seconds)
{
    const time_t end = time(NULL) + (time_t)seconds;
    const int fd = open("/run/cron-sleeps", O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (dprintf(fd, "%10d %20lld\n", (int)getpid(), (long long)end) < 0 || close(fd) != 0)
        abort();
    sigset_t all, before;
    time_t now;
    (void)sigfillset(&all);
    (void)sigprocmask(SIG_SETMASK, &all, &before); /* so each signal ends the sleep */
    while ((now = time(NULL)) < end && ppoll(NULL, 0, &(struct timespec){.tv_nsec = 10 * 1000 * 1000}, &before) == 0)
        continue;
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    return now < end ? (unsigned)(end - now) : 0;
}
