/* The clocks of the machine, and the waits that end by them. Node, agent and chronosctl read the time only here, and
 * set timers only here or in lib/base/timer.h (the test lint.clock checks it). Tests link tests/clock/ in place of both
 * files and step the time; the released programs have no switch for that. Any thread. */
#ifndef CHRONOS_LIB_BASE_SYSTEM_CLOCK_H
#define CHRONOS_LIB_BASE_SYSTEM_CLOCK_H

#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

int64_t clock_wall_ms(void); /* since 1970 UTC; an operator or NTP can set it */
uint64_t clock_monotonic_ns(void);
uint64_t clock_boot_ns(void); /* monotonic, and counts the time of a suspend */

static inline int64_t clock_monotonic_ms(void)
{
    return (int64_t)(clock_monotonic_ns() / 1000000);
}

static inline int64_t clock_boot_ms(void)
{
    return (int64_t)(clock_boot_ns() / 1000000);
}

/* poll(2), for at most `timeout_ms` of the monotonic clock; negative: without a limit. With no descriptors it sleeps.
 */
int clock_poll(struct pollfd *fds, nfds_t count, int64_t timeout_ms);
/* Waits for a condition variable of CLOCK_MONOTONIC, at most `timeout_ms`. May return early. */
void clock_wait_condition(pthread_cond_t *condition, pthread_mutex_t *mutex, int64_t timeout_ms);

/* A descriptor that becomes readable when the wall clock is set. The caller closes it. -1: see errno. */
int clock_watch_open(void);
/* Reads that descriptor and watches again. True: the clock was set. */
bool clock_watch_take(int fd);

#endif
