/* The stepped clock without the machine's time, so that a test can stop one millisecond before a deadline. The linker
 * puts these functions in place of those that the server calls (CMakeLists.txt). */
#include "harness.h"
#include "stepped.h"

enum { BEGIN_MS = 1000000, NS_PER_MS = 1000000 };

uint64_t __wrap_timer_now_ms(const uv_loop_t *loop);
uint64_t __wrap_clock_monotonic_ns(void);

uint64_t __wrap_timer_now_ms(const uv_loop_t *loop)
{
    (void)loop;
    return BEGIN_MS + (uint64_t)stepped_clock_passed_ms();
}

uint64_t __wrap_clock_monotonic_ns(void)
{
    return (BEGIN_MS + (uint64_t)stepped_clock_passed_ms()) * NS_PER_MS;
}

void harness_pass(struct harness *h, int64_t ms)
{
    harness_settle(h);
    stepped_loop_step(&h->loop, ms);
    harness_settle(h);
}
