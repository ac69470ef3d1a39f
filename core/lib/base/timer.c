#include "lib/base/timer.h"

uint64_t timer_now_ms(const uv_loop_t *loop)
{
    return uv_now(loop);
}

void timer_start(uv_timer_t *timer, uv_timer_cb fire, uint64_t after_ms, uint64_t repeat_ms)
{
    (void)uv_timer_start(timer, fire, after_ms, repeat_ms); /* fails only for a timer that is closing */
}

void timer_run_loop(uv_loop_t *loop)
{
    (void)uv_run(loop, UV_RUN_DEFAULT);
}
