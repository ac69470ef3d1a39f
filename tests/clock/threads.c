#include "threads.h"

#include <dlfcn.h>
#include <errno.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "chance.h"

enum { THREADS_MAX = 1024, WATCHED_MAX = 4096, SECOND_NS = 1000000000, CLOCK_CALL_NS = 100, SIGNAL_SET_BYTES = 8 };
#define NEVER UINT64_MAX

struct thread {
    enum { THREAD_NONE, THREAD_READY, THREAD_WAITS, THREAD_ENDED } state;
    atomic_uint turn;  /* 1: this thread runs next */
    const void *event; /* address of what it waits for */
    uint64_t until_ns;
    struct pollfd *fds; /* the descriptors that it waits for */
    nfds_t fd_count;
    uint64_t processor_ns;
    bool is_late, is_detached;
    pthread_t id;
    void *(*run)(void *arg);
    void *arg;
};
static struct thread threads[THREADS_MAX], *threads_end; /* no thread has ever been at or behind the end */
static uint64_t dice, *now;
static uint64_t wall_offset_ns = UINT64_C(1900000000) * SECOND_NS; /* the wall clock begins in 2030 */
static _Thread_local struct thread *self;                          /* NULL: not ordered */
static const char descriptors;                                     /* the event of threads that wait for a descriptor */
static const char idleness;                                        /* the event of threads_settle */

#define REAL(name)                                                                                                     \
    static __typeof__(&name) real;                                                                                     \
    if (real == NULL)                                                                                                  \
    real = (__typeof__(&name))dlsym(RTLD_NEXT, #name)

uint64_t threads_chance(uint64_t below)
{
    return chance(&dice, below);
}

bool threads_are_ordered(void)
{
    return self != NULL;
}

void threads_begin(uint64_t seed, uint64_t *now_ns)
{
    memset(threads, 0, sizeof threads);
    dice = seed;
    now = now_ns;
    self = &threads[0];
    threads_end = self + 1;
    self->state = THREAD_READY;
    self->id = pthread_self();
}

/* --- whose turn it is --- */

static void hand_over(struct thread *next)
{
    atomic_store(&next->turn, 1);
    (void)syscall(SYS_futex, &next->turn, FUTEX_WAKE_PRIVATE, 1, NULL, NULL, 0);
}

static void await_turn(void)
{
    while (atomic_exchange(&self->turn, 0) == 0)
        (void)syscall(SYS_futex, &self->turn, FUTEX_WAIT_PRIVATE, 0, NULL, NULL, 0);
}

/* Wakes the threads whose time has come. The result is the number of those that can run. */
static uint32_t count_ready(uint64_t *ret_soonest_ns)
{
    uint32_t ready = 0;
    *ret_soonest_ns = NEVER;
    for (struct thread *t = threads; t < threads_end; t++) {
        if (t->state == THREAD_WAITS && t->until_ns <= *now) {
            t->state = THREAD_READY;
            t->is_late = true;
        }
        ready += t->state == THREAD_READY;
        if (t->state == THREAD_WAITS && t->until_ns < *ret_soonest_ns)
            *ret_soonest_ns = t->until_ns;
    }
    return ready;
}

static void wake(const void *event, uint32_t most)
{
    for (struct thread *t = threads; t < threads_end && most > 0; t++) {
        if (t->state != THREAD_WAITS || t->event != event)
            continue;
        t->state = THREAD_READY;
        most--;
    }
}

/* Wakes the threads that have a descriptor with an event. */
static void look_at_descriptors(void)
{
    static struct pollfd all[WATCHED_MAX];
    static struct thread *owners[WATCHED_MAX];
    nfds_t count = 0;
    for (struct thread *t = threads; t < threads_end; t++) {
        for (nfds_t i = 0; t->state == THREAD_WAITS && t->event == &descriptors && i < t->fd_count; i++) {
            if (count == WATCHED_MAX)
                abort();
            owners[count] = t;
            all[count++] = t->fds[i];
        }
    }
    if (threads_poll_machine(all, count, 0) <= 0)
        return;
    for (nfds_t i = 0; i < count; i++)
        if (all[i].revents != 0)
            owners[i]->state = THREAD_READY;
}

static struct thread *choose(void)
{
    uint64_t soonest;
    uint32_t ready = count_ready(&soonest);
    if (ready == 0) {
        look_at_descriptors();
        ready = count_ready(&soonest);
    }
    if (ready == 0) {
        wake(&idleness, 1);
        ready = count_ready(&soonest);
    }
    if (ready == 0 && soonest == NEVER) {
        (void)fputs("all threads wait, and nothing will wake them\n", stderr);
        _exit(1);
    }
    if (ready == 0) {
        *now = soonest;
        ready = count_ready(&soonest);
    }
    uint64_t skip = ready > 1 ? threads_chance(ready) : 0;
    struct thread *t = threads;
    while (t->state != THREAD_READY || skip-- > 0)
        t++;
    return t;
}

static void pass_on(void)
{
    struct thread *next = choose();
    if (next == self)
        return;
    hand_over(next);
    await_turn();
}

/* False: the time came first. */
static bool wait_for(const void *event, uint64_t until_ns)
{
    self->event = event;
    self->until_ns = until_ns;
    self->is_late = false;
    self->state = THREAD_WAITS;
    pass_on();
    return !self->is_late;
}

void threads_yield(void)
{
    if (self != NULL)
        pass_on();
}

void threads_pause(uint64_t ns)
{
    (void)wait_for(NULL, *now + ns);
}

void threads_settle(void)
{
    (void)wait_for(&idleness, NEVER);
}

void threads_set_wall(uint64_t unix_ns)
{
    wall_offset_ns = unix_ns - *now;
}

void threads_tell_descriptors(void)
{
    wake(&descriptors, THREADS_MAX);
}

/* --- threads --- */

static void *run(void *arg)
{
    self = arg;
    await_turn();
    void *result = self->run(self->arg);
    self->state = self->is_detached ? THREAD_NONE : THREAD_ENDED;
    wake(self, THREADS_MAX);
    struct thread *next = choose();
    self = NULL; /* what libc does at the end of a thread needs no order */
    hand_over(next);
    return result;
}

int pthread_create(pthread_t *id, const pthread_attr_t *attributes, void *(*function)(void *), void *arg)
{
    REAL(pthread_create);
    struct thread *made = threads;
    if (self == NULL)
        return real(id, attributes, function, arg);
    while (made < threads + THREADS_MAX && made->state != THREAD_NONE)
        made++;
    if (made == threads + THREADS_MAX)
        return EAGAIN;
    *made = (struct thread){.state = THREAD_READY, .run = function, .arg = arg};
    threads_end = made < threads_end ? threads_end : made + 1;
    int failed = real(id, attributes, run, made);
    if (failed != 0)
        made->state = THREAD_NONE;
    else
        made->id = *id;
    return failed;
}

int pthread_join(pthread_t id, void **result)
{
    REAL(pthread_join);
    for (struct thread *t = threads; self != NULL && t < threads_end; t++) {
        if (t->state == THREAD_NONE || !pthread_equal(t->id, id))
            continue;
        while (t->state != THREAD_ENDED)
            (void)wait_for(t, NEVER);
        t->state = THREAD_NONE;
        break;
    }
    return real(id, result);
}

/* Only for a thread that has not run yet, or for the calling one. */
int pthread_detach(pthread_t id)
{
    REAL(pthread_detach);
    for (struct thread *t = threads; self != NULL && t < threads_end; t++)
        t->is_detached |= t->state == THREAD_READY && pthread_equal(t->id, id);
    return real(id);
}

int sched_yield(void)
{
    if (self == NULL)
        return (int)syscall(SYS_sched_yield);
    *now += CLOCK_CALL_NS;
    pass_on();
    return 0;
}

/* --- locks --- */

int pthread_mutex_lock(pthread_mutex_t *mutex)
{
    REAL(pthread_mutex_lock);
    int result;
    if (self == NULL)
        return real(mutex);
    while ((result = pthread_mutex_trylock(mutex)) == EBUSY)
        (void)wait_for(mutex, NEVER);
    return result;
}

int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    REAL(pthread_mutex_unlock);
    int result = real(mutex);
    if (self != NULL)
        wake(mutex, THREADS_MAX);
    return result;
}

int sem_wait(sem_t *semaphore)
{
    REAL(sem_wait);
    if (self == NULL)
        return real(semaphore);
    while (sem_trywait(semaphore) != 0)
        (void)wait_for(semaphore, NEVER);
    return 0;
}

int sem_post(sem_t *semaphore)
{
    REAL(sem_post);
    int result = real(semaphore);
    if (self != NULL)
        wake(semaphore, THREADS_MAX);
    return result;
}

/* --- conditions: only their address is used. A process without an order has one thread, which waits for none. --- */

static int wait_condition(const pthread_cond_t *condition, pthread_mutex_t *mutex, uint64_t until_ns)
{
    if (self == NULL)
        abort();
    (void)pthread_mutex_unlock(mutex);
    bool is_in_time = wait_for(condition, until_ns);
    int result = pthread_mutex_lock(mutex);
    return result != 0 || is_in_time ? result : ETIMEDOUT;
}

int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex)
{
    return wait_condition(condition, mutex, NEVER);
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *at)
{
    uint64_t until = (uint64_t)at->tv_sec * SECOND_NS + (uint64_t)at->tv_nsec;
    return wait_condition(condition, mutex, until >= wall_offset_ns ? until - wall_offset_ns : until);
}

int pthread_cond_signal(pthread_cond_t *condition)
{
    wake(condition, 1);
    return 0;
}

int pthread_cond_broadcast(pthread_cond_t *condition)
{
    wake(condition, THREADS_MAX);
    return 0;
}

/* --- descriptors --- */

int threads_poll_machine(struct pollfd *fds, nfds_t count, int ms)
{
    const struct timespec wait = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L};
    return ppoll(fds, count, ms < 0 ? NULL : &wait, NULL);
}

static void wait_for_descriptors(struct pollfd *fds, nfds_t count, uint64_t until_ns)
{
    self->fds = fds;
    self->fd_count = count;
    (void)wait_for(&descriptors, until_ns);
}

int poll(struct pollfd *fds, nfds_t count, int ms)
{
    if (self == NULL)
        return threads_poll_machine(fds, count, ms);
    const uint64_t until = ms < 0 ? NEVER : *now + (uint64_t)ms * 1000000;
    for (;;) {
        const int ready = threads_poll_machine(fds, count, 0);
        if (ready != 0 || *now >= until)
            return ready;
        wait_for_descriptors(fds, count, until);
    }
}

/* With _FORTIFY_SOURCE, a call of poll may become this one. */
int __poll_chk(struct pollfd *fds, nfds_t count, int ms, size_t size);
int __poll_chk(struct pollfd *fds, nfds_t count, int ms, size_t size)
{
    (void)size;
    return poll(fds, count, ms);
}

int epoll_pwait(int epoll, struct epoll_event *events, int count, int ms, const sigset_t *mask)
{
    if (self == NULL)
        return (int)syscall(SYS_epoll_pwait, epoll, events, count, ms, mask, SIGNAL_SET_BYTES);
    uint64_t until = ms < 0 ? NEVER : *now + (uint64_t)ms * 1000000;
    for (;;) {
        int ready = (int)syscall(SYS_epoll_pwait, epoll, events, count, 0, mask, SIGNAL_SET_BYTES);
        if (ready != 0 || *now >= until)
            return ready;
        wait_for_descriptors(&(struct pollfd){.fd = epoll, .events = POLLIN}, 1, until);
    }
}

int epoll_wait(int epoll, struct epoll_event *events, int count, int ms)
{
    return epoll_pwait(epoll, events, count, ms, NULL);
}

/* --- time --- */

int clock_gettime(clockid_t clock, struct timespec *ret)
{
    if (self == NULL)
        return (int)syscall(SYS_clock_gettime, clock, ret);
    bool is_wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
    uint64_t ns = (*now += CLOCK_CALL_NS) + (is_wall ? wall_offset_ns : 0);
    self->processor_ns += CLOCK_CALL_NS;
    if (clock == CLOCK_THREAD_CPUTIME_ID)
        ns = self->processor_ns;
    *ret = (struct timespec){.tv_sec = (time_t)(ns / SECOND_NS), .tv_nsec = (long)(ns % SECOND_NS)};
    return 0;
}

int gettimeofday(struct timeval *restrict ret, void *restrict zone)
{
    struct timespec at;
    (void)zone;
    int result = clock_gettime(CLOCK_REALTIME, &at);
    *ret = (struct timeval){.tv_sec = at.tv_sec, .tv_usec = at.tv_nsec / 1000};
    return result;
}

time_t time(time_t *ret)
{
    struct timespec at;
    (void)clock_gettime(CLOCK_REALTIME, &at);
    if (ret != NULL)
        *ret = at.tv_sec;
    return at.tv_sec;
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *wanted, struct timespec *left)
{
    if (self == NULL)
        return syscall(SYS_clock_nanosleep, clock, flags, wanted, left) == 0 ? 0 : errno;
    uint64_t ns = (uint64_t)wanted->tv_sec * SECOND_NS + (uint64_t)wanted->tv_nsec;
    if ((flags & TIMER_ABSTIME) != 0)
        ns -= clock == CLOCK_REALTIME ? wall_offset_ns + *now : *now;
    threads_pause(ns);
    return 0;
}

int nanosleep(const struct timespec *wanted, struct timespec *left)
{
    int failed = clock_nanosleep(CLOCK_MONOTONIC, 0, wanted, left);
    errno = failed;
    return failed == 0 ? 0 : -1;
}

int usleep(useconds_t us)
{
    return nanosleep(&(struct timespec){.tv_sec = us / 1000000, .tv_nsec = (long)(us % 1000000) * 1000}, NULL);
}

/* --- random numbers --- */

ssize_t getrandom(void *out, size_t size, unsigned int flags)
{
    if (self == NULL)
        return syscall(SYS_getrandom, out, size, flags);
    for (size_t i = 0; i < size; i++)
        ((uint8_t *)out)[i] = (uint8_t)threads_chance(256);
    return (ssize_t)size;
}
