#include "lib/base/system_clock.h"

#include <errno.h>
#include <limits.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

enum { NS_PER_MS = 1000000, NS_PER_SECOND = 1000000000 };

static struct timespec read_clock(clockid_t clock)
{
    struct timespec now;
    (void)clock_gettime(clock, &now); /* cannot fail for these clocks */
    return now;
}

static uint64_t read_ns(clockid_t clock)
{
    const struct timespec now = read_clock(clock);
    return (uint64_t)now.tv_sec * NS_PER_SECOND + (uint64_t)now.tv_nsec;
}

int64_t clock_wall_ms(void)
{
    const struct timespec now = read_clock(CLOCK_REALTIME);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / NS_PER_MS;
}

uint64_t clock_monotonic_ns(void)
{
    return read_ns(CLOCK_MONOTONIC);
}

uint64_t clock_boot_ns(void)
{
    return read_ns(CLOCK_BOOTTIME);
}

int clock_poll(struct pollfd *fds, nfds_t count, int64_t timeout_ms)
{
    if (timeout_ms < 0)
        return poll(fds, count, -1);
    return poll(fds, count, timeout_ms < INT_MAX ? (int)timeout_ms : INT_MAX);
}

void clock_wait_condition(pthread_cond_t *condition, pthread_mutex_t *mutex, int64_t timeout_ms)
{
    struct timespec until = read_clock(CLOCK_MONOTONIC);
    until.tv_sec += (time_t)(timeout_ms / 1000);
    until.tv_nsec += (long)(timeout_ms % 1000) * NS_PER_MS;
    if (until.tv_nsec >= NS_PER_SECOND) {
        until.tv_nsec -= NS_PER_SECOND;
        until.tv_sec++;
    }
    (void)pthread_cond_timedwait(condition, mutex, &until);
}

/* If this fails, the owner notices a step at its next timer. */
static void watch(int fd)
{
    const struct itimerspec far = {.it_value = {.tv_sec = INT32_MAX}};
    (void)timerfd_settime(fd, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, &far, NULL);
}

int clock_watch_open(void)
{
    const int fd = timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    if (fd >= 0)
        watch(fd);
    return fd;
}

bool clock_watch_take(int fd)
{
    uint64_t expirations;
    const bool was_set = read(fd, &expirations, sizeof expirations) < 0 && errno == ECANCELED;
    watch(fd);
    return was_set;
}
