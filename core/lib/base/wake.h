/* A mutex and a condition variable on the monotonic clock, for threads that wait for their queue. */
#ifndef CHRONOS_LIB_BASE_WAKE_H
#define CHRONOS_LIB_BASE_WAKE_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

struct wake {
    pthread_mutex_t mutex;
    pthread_cond_t condition;
    int event_fd; /* for wake_wait_or_read; -1: not used yet */
};

void wake_init(struct wake *wake);
void wake_deinit(struct wake *wake);
void wake_lock(struct wake *wake);
void wake_unlock(struct wake *wake);
/* Call these with the mutex held. The first wakes one thread. */
void wake_signal(struct wake *wake);
void wake_signal_all(struct wake *wake);
/* Waits for a signal, at most `ms` (negative: without a limit). Call it with the mutex held. May return early: check
 * the condition again. */
void wake_wait(struct wake *wake, int64_t ms);
/* The same, and returns when `fd` is readable; true: it is. Only one thread may wait so. */
bool wake_wait_or_read(struct wake *wake, int fd, int ms);

#endif
