/* The timers of a libuv loop, on the monotonic clock of lib/base/system_clock.h. Make, stop and close a timer with
 * libuv. Loop thread. */
#ifndef CHRONOS_LIB_BASE_TIMER_H
#define CHRONOS_LIB_BASE_TIMER_H

#include <stdint.h>
#include <uv.h>

/* The time at which this turn of the loop began, or of the last uv_update_time. */
uint64_t timer_now_ms(const uv_loop_t *loop);
/* Calls `fire` at timer_now_ms + `after_ms`, and then every `repeat_ms` unless that is 0. Replaces the earlier setting
 * of the timer. No effect on a timer that is closing. */
void timer_start(uv_timer_t *timer, uv_timer_cb fire, uint64_t after_ms, uint64_t repeat_ms);
/* Runs the loop until it has no active handle. */
void timer_run_loop(uv_loop_t *loop);

#endif
