#include "lib/plugin/loop.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/heap.h"
#include "lib/base/map.h"

enum { NS_PER_MS = 1000000, NS_PER_SECOND = 1000000000 };
/* Later times would overflow; it is about 100 years. */
#define DELAY_MAX_MS (INT64_C(100) * 366 * 24 * 3600 * 1000)

struct watch {
    int fd;
    uint32_t events; /* enum chronos_loop_event */
    chronos_loop_ready ready;
    void *arg;
};

struct timer {
    struct heap_node node; /* the first member; its key is the time in ns */
    uint64_t id;
    chronos_loop_due due;
    void *arg;
};

struct plugin_loop {
    const struct clock *clock;
    int epoll_fd, timer_fd;
    struct map watches; /* by descriptor */
    struct map timers;  /* by id */
    struct heap queue;  /* of the timers */
    uint64_t last_timer;
};

struct plugin_loop *plugin_loop_new(const struct clock *clock)
{
    struct plugin_loop *loop = calloc(1, sizeof *loop);
    struct epoll_event on_time = {.events = EPOLLIN, .data.ptr = NULL}; /* NULL stands for the timers */
    if (!loop)
        return NULL;
    loop->clock = clock;
    map_init(&loop->watches);
    map_init(&loop->timers);
    heap_init(&loop->queue);
    loop->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    loop->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    if (loop->epoll_fd < 0 || loop->timer_fd < 0 ||
        epoll_ctl(loop->epoll_fd, EPOLL_CTL_ADD, loop->timer_fd, &on_time) != 0) {
        plugin_loop_free(loop);
        return NULL;
    }
    return loop;
}

static void free_values(struct map *map)
{
    uint32_t cursor = 0;
    for (void *value = map_next(map, &cursor); value; value = map_next(map, &cursor))
        free(value);
    map_deinit(map);
}

void plugin_loop_free(struct plugin_loop *loop)
{
    if (!loop)
        return;
    if (loop->epoll_fd >= 0)
        (void)close(loop->epoll_fd);
    if (loop->timer_fd >= 0)
        (void)close(loop->timer_fd);
    heap_deinit(&loop->queue);
    free_values(&loop->watches);
    free_values(&loop->timers);
    free(loop);
}

int plugin_loop_fd(const struct plugin_loop *loop)
{
    return loop->epoll_fd;
}

/* -- descriptors --------------------------------------------------------------------------------------------------- */

static int32_t unwatch(struct plugin_loop *loop, int fd)
{
    /* Fails if the descriptor was closed, which has removed it. */
    (void)epoll_ctl(loop->epoll_fd, EPOLL_CTL_DEL, fd, NULL);
    free(map_remove(&loop->watches, &fd, sizeof fd));
    return CHRONOS_OK;
}

/* epoll forgets a descriptor that is closed. If its number is in use again, it has to be added again. */
static int register_events(int epoll_fd, int fd, struct epoll_event *event)
{
    if (epoll_ctl(epoll_fd, EPOLL_CTL_MOD, fd, event) == 0)
        return 0;
    return errno == ENOENT && epoll_ctl(epoll_fd, EPOLL_CTL_ADD, fd, event) == 0 ? 0 : errno;
}

static struct watch *watch_of(struct plugin_loop *loop, int fd)
{
    struct watch *watch = map_get(&loop->watches, &fd, sizeof fd);
    if (watch)
        return watch;
    watch = calloc(1, sizeof *watch);
    if (!watch)
        return NULL;
    watch->fd = fd;
    if (map_put(&loop->watches, &watch->fd, sizeof watch->fd, watch, NULL) == STATUS_OK)
        return watch;
    free(watch);
    return NULL;
}

int32_t plugin_loop_watch(struct plugin_loop *loop, int fd, uint32_t events, chronos_loop_ready ready, void *arg)
{
    if (events == 0)
        return unwatch(loop, fd);
    if ((events & ~(uint32_t)(CHRONOS_LOOP_READ | CHRONOS_LOOP_WRITE)) != 0 || !ready)
        return CHRONOS_INVALID;
    struct watch *watch = watch_of(loop, fd);
    if (!watch)
        return CHRONOS_NOMEM;
    struct epoll_event event = {
        .events = (events & CHRONOS_LOOP_READ ? EPOLLIN : 0u) | (events & CHRONOS_LOOP_WRITE ? EPOLLOUT : 0u),
        .data.ptr = watch};
    int failed = register_events(loop->epoll_fd, fd, &event);
    if (failed != 0) {
        (void)unwatch(loop, fd);
        return failed == ENOMEM || failed == ENOSPC ? CHRONOS_NOMEM : CHRONOS_INVALID;
    }
    watch->events = events;
    watch->ready = ready;
    watch->arg = arg;
    return CHRONOS_OK;
}

static void call_ready(const struct watch *watch, uint32_t found)
{
    bool is_broken = found & (EPOLLERR | EPOLLHUP);
    uint32_t events = (is_broken || found & EPOLLIN ? CHRONOS_LOOP_READ : 0u) |
                      (is_broken || found & EPOLLOUT ? CHRONOS_LOOP_WRITE : 0u);
    watch->ready(watch->arg, watch->fd, events & watch->events); /* may free the watch */
}

/* -- timers -------------------------------------------------------------------------------------------------------- */

static int64_t now_ns(const struct plugin_loop *loop)
{
    return (int64_t)clock_read_monotonic_ns(loop->clock);
}

/* The host's clock decides, and the descriptor only wakes the thread: if it comes too early, it is set again. */
static void set_alarm(struct plugin_loop *loop)
{
    struct itimerspec alarm = {.it_value = {0}}; /* off */
    const struct heap_node *first = heap_peek(&loop->queue);
    if (first) {
        int64_t wait_ns = first->key - now_ns(loop);
        wait_ns = wait_ns > 0 ? wait_ns : 1;
        alarm.it_value = (struct timespec){.tv_sec = wait_ns / NS_PER_SECOND, .tv_nsec = wait_ns % NS_PER_SECOND};
    }
    (void)timerfd_settime(loop->timer_fd, 0, &alarm, NULL); /* cannot fail for a valid time */
}

int32_t plugin_loop_start_timer(struct plugin_loop *loop, uint64_t delay_ms, chronos_loop_due due, void *arg,
                                uint64_t *ret_timer)
{
    if (!due)
        return CHRONOS_INVALID;
    struct timer *timer = calloc(1, sizeof *timer);
    if (!timer)
        return CHRONOS_NOMEM;
    *timer = (struct timer){.id = ++loop->last_timer, .due = due, .arg = arg};
    int64_t delay_ns = (int64_t)(delay_ms < DELAY_MAX_MS ? delay_ms : DELAY_MAX_MS) * NS_PER_MS;
    if (map_put(&loop->timers, &timer->id, sizeof timer->id, timer, NULL) != STATUS_OK) {
        free(timer);
        return CHRONOS_NOMEM;
    }
    if (heap_set(&loop->queue, &timer->node, now_ns(loop) + delay_ns) != STATUS_OK) {
        free(map_remove(&loop->timers, &timer->id, sizeof timer->id));
        return CHRONOS_NOMEM;
    }
    set_alarm(loop);
    *ret_timer = timer->id;
    return CHRONOS_OK;
}

int32_t plugin_loop_stop_timer(struct plugin_loop *loop, uint64_t id)
{
    struct timer *timer = map_remove(&loop->timers, &id, sizeof id);
    if (!timer)
        return CHRONOS_NOTFOUND;
    heap_remove(&loop->queue, &timer->node);
    free(timer);
    set_alarm(loop);
    return CHRONOS_OK;
}

static void call_due(struct plugin_loop *loop)
{
    const struct heap_node *first = heap_peek(&loop->queue);
    if (!first || first->key > now_ns(loop)) {
        set_alarm(loop);
        return;
    }
    const struct timer timer = *(const struct timer *)first;
    (void)plugin_loop_stop_timer(loop, timer.id); /* sets the alarm for the next one */
    timer.due(timer.arg);
}

/* One callback at a time, so that nothing which a callback ends is used afterwards. */
void plugin_loop_run(struct plugin_loop *loop)
{
    struct epoll_event event;
    if (epoll_wait(loop->epoll_fd, &event, 1, 0) != 1)
        return;
    if (event.data.ptr)
        call_ready(event.data.ptr, event.events);
    else
        call_due(loop);
}
