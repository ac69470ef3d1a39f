/* Replaces core/lib/base/timer.c. libuv keeps the machine's time, so a step shortens each timer that is set. */
#include <stdlib.h>

#include "lib/base/timer.h"
#include "stepped.h"

enum { TIMERS_MAX = 256 };

struct timers {
    struct running_timer {
        uv_timer_t *timer;
        uint64_t due_in_ms;
    } items[TIMERS_MAX];
    size_t count;
};

/* The part of stepped_clock_passed_ms that the timers of this thread have seen. */
static _Thread_local int64_t followed_ms;

static void collect(uv_handle_t *handle, void *arg)
{
    struct timers *timers = arg;
    if (handle->type != UV_TIMER || !uv_is_active(handle))
        return;
    if (timers->count == TIMERS_MAX)
        abort();
    uv_timer_t *timer = (uv_timer_t *)handle;
    timers->items[timers->count++] = (struct running_timer){timer, uv_timer_get_due_in(timer)};
}

static int earliest_first(const void *a, const void *b)
{
    const uint64_t a_ms = ((const struct running_timer *)a)->due_in_ms;
    const uint64_t b_ms = ((const struct running_timer *)b)->due_in_ms;
    return (a_ms > b_ms) - (a_ms < b_ms);
}

static void follow_steps(uv_loop_t *loop, int64_t passed_ms)
{
    const uint64_t step_ms = (uint64_t)(passed_ms - followed_ms);
    if (step_ms == 0)
        return;
    followed_ms += (int64_t)step_ms;
    struct timers timers = {.count = 0};
    uv_walk(loop, collect, &timers);
    qsort(timers.items, timers.count, sizeof *timers.items, earliest_first);
    for (const struct running_timer *one = timers.items; one < timers.items + timers.count; one++) {
        const uint64_t left_ms = one->due_in_ms > step_ms ? one->due_in_ms - step_ms : 0;
        (void)uv_timer_start(one->timer, one->timer->timer_cb, left_ms, uv_timer_get_repeat(one->timer));
    }
}

void stepped_loop_step(uv_loop_t *loop, int64_t ms)
{
    stepped_clock_step(ms);
    follow_steps(loop, stepped_clock_passed_ms());
}

uint64_t timer_now_ms(const uv_loop_t *loop)
{
    return uv_now(loop) + (uint64_t)stepped_clock_passed_ms();
}

void timer_start(uv_timer_t *timer, uv_timer_cb fire, uint64_t after_ms, uint64_t repeat_ms)
{
    /* The caller has computed the wait from the time that it saw: only a later step may shorten this timer. */
    follow_steps(timer->loop, stepped_clock_seen_ms());
    (void)uv_timer_start(timer, fire, after_ms, repeat_ms);
}

static void on_look(uv_timer_t *look)
{
    follow_steps(look->loop, stepped_clock_passed_ms());
    stepped_clock_notify_watch();
}

void timer_run_loop(uv_loop_t *loop)
{
    uv_timer_t look;
    (void)uv_timer_init(loop, &look);
    timer_start(&look, on_look, STEPPED_LOOK_MS, STEPPED_LOOK_MS);
    uv_unref((uv_handle_t *)&look);
    (void)uv_run(loop, UV_RUN_DEFAULT);
    uv_close((uv_handle_t *)&look, NULL);
    (void)uv_run(loop, UV_RUN_DEFAULT);
}
