/* The clocks and timers of lib/base/system_clock.h and lib/base/timer.h, for tests: they run as the machine's do, and a
 * test can step them. A program gets them by linking chronos_stepped_clock.
 *
 * STEPPED_CLOCK in the environment names a file with struct stepped_offsets, which tests/support/clock.py writes.
 * All processes that name the same file have the same time. Without it, only stepped_clock_step moves the time. */
#ifndef CHRONOS_TESTS_CLOCK_STEPPED_H
#define CHRONOS_TESTS_CLOCK_STEPPED_H

#include <stdint.h>
#include <uv.h>

enum { STEPPED_LOOK_MS = 10 }; /* a thread that waits notices a step after this time */

struct stepped_offsets {
    _Atomic int64_t passed_ms; /* added to all clocks; only grows */
    _Atomic int64_t set_ms;    /* added to the wall clock alone */
    _Atomic int64_t frozen_ms; /* not 0: the wall clock stands still at this time */
};

int64_t stepped_clock_passed_ms(void);
int64_t stepped_clock_seen_ms(void); /* what that was when the calling thread last read a clock */
/* The time passes at once. Not with STEPPED_CLOCK. */
void stepped_clock_step(int64_t ms);
/* The same, and the timers of the loop that became due fire in its next turn, the earliest first. Loop thread. */
void stepped_loop_step(uv_loop_t *loop, int64_t ms);
/* Makes the descriptor of clock_watch_open readable if the wall clock was set. */
void stepped_clock_notify_watch(void);

#endif
