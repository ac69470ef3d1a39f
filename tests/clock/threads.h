/* Runs the threads of a process one at a time. Which one runs, and what time it is, follows from a seed, so the same
 * seed gives the same run. Replaces the functions of libc with which threads wait, and those that tell the time.
 *
 * Time passes only while all threads wait. A process that did not call threads_begin sees no difference. */
#ifndef CHRONOS_TESTS_CLOCK_THREADS_H
#define CHRONOS_TESTS_CLOCK_THREADS_H

#include <poll.h>
#include <stdbool.h>
#include <stdint.h>

/* The process has only this thread. `now_ns` is borrowed and moves on: a later process can continue with it. */
void threads_begin(uint64_t seed, uint64_t *now_ns);
bool threads_are_ordered(void); /* the calling thread belongs to such a process */
uint64_t threads_chance(uint64_t below);
void threads_yield(void);            /* another thread may run now */
void threads_pause(uint64_t ns);     /* others run meanwhile */
void threads_tell_descriptors(void); /* one may have become readable */
void threads_settle(void);           /* returns when no other thread can run before more time has passed */
void threads_set_wall(uint64_t unix_ns);
/* poll(2) on the machine's time. No other thread runs meanwhile, and no simulated time passes. */
int threads_poll_machine(struct pollfd *fds, nfds_t count, int ms);

#endif
