/* Replaces core/lib/base/system_clock.c. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/system_clock.h"
#include "stepped.h"

enum { NS_PER_MS = 1000000, NS_PER_SECOND = 1000000000 };

static struct stepped_offsets own_offsets, *offsets = &own_offsets;
static int watch_fd = -1;
static int64_t watched_set_ms;
static _Thread_local int64_t seen_ms;

/* The name lacks the prefix CHRONOS_, because the process of a plugin gets no such variables. */
__attribute__((constructor)) static void map_offsets(void)
{
    const char *path = getenv("STEPPED_CLOCK");
    if (path == NULL)
        return;
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    void *mapped = fd >= 0 ? mmap(NULL, sizeof *offsets, PROT_READ, MAP_SHARED, fd, 0) : MAP_FAILED;
    if (mapped == MAP_FAILED) {
        perror(path);
        abort();
    }
    (void)close(fd);
    offsets = mapped;
}

int64_t stepped_clock_passed_ms(void)
{
    seen_ms = offsets->passed_ms;
    return seen_ms;
}

int64_t stepped_clock_seen_ms(void)
{
    return seen_ms;
}

void stepped_clock_step(int64_t ms)
{
    offsets->passed_ms += ms;
}

static uint64_t machine_ns(clockid_t clock)
{
    struct timespec now;
    (void)clock_gettime(clock, &now);
    return (uint64_t)now.tv_sec * NS_PER_SECOND + (uint64_t)now.tv_nsec;
}

int64_t clock_wall_ms(void)
{
    if (offsets->frozen_ms != 0)
        return offsets->frozen_ms;
    return (int64_t)(machine_ns(CLOCK_REALTIME) / NS_PER_MS) + stepped_clock_passed_ms() + offsets->set_ms;
}

uint64_t clock_monotonic_ns(void)
{
    return machine_ns(CLOCK_MONOTONIC) + (uint64_t)stepped_clock_passed_ms() * NS_PER_MS;
}

uint64_t clock_boot_ns(void)
{
    return machine_ns(CLOCK_BOOTTIME) + (uint64_t)stepped_clock_passed_ms() * NS_PER_MS;
}

static int until_next_look_ms(int64_t left_ms)
{
    if (left_ms < 0)
        return 0;
    return left_ms < STEPPED_LOOK_MS ? (int)left_ms : STEPPED_LOOK_MS;
}

int clock_poll(struct pollfd *fds, nfds_t count, int64_t timeout_ms)
{
    if (timeout_ms < 0)
        return poll(fds, count, -1);
    const int64_t began_ms = clock_monotonic_ms();
    for (int64_t left_ms = timeout_ms;;) {
        const int ready = poll(fds, count, until_next_look_ms(left_ms));
        left_ms = timeout_ms - (clock_monotonic_ms() - began_ms);
        if (ready != 0 || left_ms <= 0)
            return ready;
    }
}

void clock_wait_condition(pthread_cond_t *condition, pthread_mutex_t *mutex, int64_t timeout_ms)
{
    const uint64_t until_ns = machine_ns(CLOCK_MONOTONIC) + (uint64_t)until_next_look_ms(timeout_ms) * NS_PER_MS;
    const struct timespec until = {(time_t)(until_ns / NS_PER_SECOND), (long)(until_ns % NS_PER_SECOND)};
    (void)pthread_cond_timedwait(condition, mutex, &until);
}

/* A process has one watch at a time. */
int clock_watch_open(void)
{
    watched_set_ms = offsets->set_ms;
    watch_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return watch_fd < 0 ? -1 : fcntl(watch_fd, F_DUPFD_CLOEXEC, 0); /* the caller closes only its own */
}

bool clock_watch_take(int fd)
{
    eventfd_t count;
    return eventfd_read(fd, &count) == 0;
}

void stepped_clock_notify_watch(void)
{
    const int64_t set_ms = offsets->set_ms;
    if (watch_fd >= 0 && set_ms != watched_set_ms)
        (void)eventfd_write(watch_fd, 1);
    watched_set_ms = set_ms;
}
