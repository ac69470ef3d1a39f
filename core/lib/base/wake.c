#include "lib/base/wake.h"

#include <assert.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/system_clock.h"

void wake_init(struct wake *wake)
{
    pthread_condattr_t monotonic;
    wake->event_fd = -1;
    int failed = pthread_mutex_init(&wake->mutex, NULL);
    failed |= pthread_condattr_init(&monotonic);
    failed |= pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    failed |= pthread_cond_init(&wake->condition, &monotonic);
    (void)pthread_condattr_destroy(&monotonic); /* frees nothing */
    assert(failed == 0);                        /* in glibc these calls need no resources */
}

void wake_deinit(struct wake *wake)
{
    if (wake->event_fd >= 0)
        (void)close(wake->event_fd);
    /* Fails only while a thread waits, which is a bug that TSan reports. */
    (void)pthread_cond_destroy(&wake->condition);
    (void)pthread_mutex_destroy(&wake->mutex);
}

void wake_lock(struct wake *wake)
{
    (void)pthread_mutex_lock(&wake->mutex); /* a default mutex fails only when misused */
}

void wake_unlock(struct wake *wake)
{
    (void)pthread_mutex_unlock(&wake->mutex);
}

static void signal_event(const struct wake *wake)
{
    if (wake->event_fd >= 0)
        (void)eventfd_write(wake->event_fd, 1); /* fails only when it was written 2^64 times */
}

void wake_signal(struct wake *wake)
{
    signal_event(wake);
    (void)pthread_cond_signal(&wake->condition);
}

void wake_signal_all(struct wake *wake)
{
    signal_event(wake);
    (void)pthread_cond_broadcast(&wake->condition);
}

void wake_wait(struct wake *wake, int64_t ms)
{
    if (ms < 0)
        (void)pthread_cond_wait(&wake->condition, &wake->mutex);
    else
        clock_wait_condition(&wake->condition, &wake->mutex, ms);
}

bool wake_wait_or_read(struct wake *wake, int fd, int ms)
{
    enum { WITHOUT_EVENTS_MS = 100 };
    eventfd_t count;
    if (wake->event_fd < 0)
        wake->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    struct pollfd ready[] = {{.fd = wake->event_fd, .events = POLLIN}, {.fd = fd, .events = POLLIN}};
    if (wake->event_fd < 0 && ms != 0) /* no descriptor is left */
        ms = WITHOUT_EVENTS_MS;
    wake_unlock(wake);
    (void)clock_poll(ready, 2, ms); /* after a signal the caller comes again */
    wake_lock(wake);
    if (ready[0].revents != 0)
        (void)eventfd_read(wake->event_fd, &count); /* it is readable */
    return ready[1].revents != 0;
}
